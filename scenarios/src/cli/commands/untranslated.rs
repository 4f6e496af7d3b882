//! `partitura untranslated`: the texts that a language lacks, as a translation file to fill in.

use std::collections::BTreeSet;

use partitura::Scenario;
use partitura::internal::document::Problem;
use partitura::internal::file::Lang;
use partitura::internal::run::prepare;
use reports::figure::{self, Detail};
use reports::{Report, lang, player};
use serde_json::json;
use sim_engine::EventKind;

use crate::cli::answer::{Answer, MET, UNMET};
use crate::cli::args::language::LanguageArguments;
use crate::cli::commands::run::simulate::report_of;
use crate::cli::contents::index;
use crate::cli::written::chart_figure::Charted;
use crate::cli::written::comparison;
use crate::cli::{command, input, output};
use crate::compare::compared;
use crate::registry::shipped;

#[derive(Debug, clap::Args)]
pub(crate) struct UntranslatedArguments {
    /// Scenarios, each with its variants: NAME, NAME@VARIANT or a file [default: all; slow
    /// ones are not run]
    #[arg(value_name = "SCENARIO")]
    names: Vec<String>,
    /// Use the scenarios of this protocol
    #[arg(long, value_name = "PROTOCOL", conflicts_with = "names")]
    family: Option<String>,
    /// Also list the texts of the player, of slides and of `--detail full`
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    language: LanguageArguments,
}

pub(crate) fn answer(arguments: &UntranslatedArguments) -> Result<Answer, Problem> {
    if arguments.language.lang == Lang::En {
        let what = "`--lang` must name another language than English";
        return Err(Problem::new(what).hint("add `--lang zh`".to_owned()));
    }
    let translations = arguments.language.load()?;
    let mut texts = Vec::new();
    for scenario in scenarios(arguments)? {
        let _language = translations.enter(Some(&scenario));
        scenario.texts().map(lang::template).for_each(drop);
        if !scenario.is_slow() || !arguments.names.is_empty() {
            render(&scenario, arguments.all)?;
        }
        texts.extend(lang::untranslated());
    }
    // The order of the scenarios gives each text its context.
    let mut seen = BTreeSet::new();
    texts.retain(|text| seen.insert(text.clone()));
    let lines: Vec<String> = texts.iter().map(|it| format!("\n  {}: \"\"", json!(it))).collect();
    Ok(Answer {
        verdict: String::new(),
        out: format!("{{{}\n}}\n", lines.join(",")),
        notes: format!("untranslated texts: {}\n", texts.len()),
        code: if texts.is_empty() { MET } else { UNMET },
    })
}

fn scenarios(arguments: &UntranslatedArguments) -> Result<Vec<Scenario>, Problem> {
    if arguments.names.is_empty() {
        let found = index::matching(&[], arguments.family.as_deref())?;
        return found.iter().map(|one| shipped().load(&one.name)).collect();
    }
    let names = input::files_in(&arguments.names)?;
    let loaded = names.iter().map(|name| input::scenario(name)?.with_variants());
    Ok(loaded.collect::<Result<Vec<_>, _>>()?.concat())
}

/// Renders the reports of a scenario, so that their texts are looked up.
fn render(scenario: &Scenario, all: bool) -> Result<(), Problem> {
    let mut reports = Vec::new();
    for system in scenario.systems() {
        let prepared = prepare(scenario, system, None)?;
        reports.push(report_of(&prepared, scenario.seed(), command::command(scenario, &[])));
    }
    if reports.len() > 1 {
        comparison::files(&compared(scenario, &reports).unwrap_or_default());
    }
    if let Some(charted) = Charted::of(scenario, &reports)? {
        charted.svg(&reports, figure::Theme::Auto);
    }
    for report in reports {
        let captions = report.trace.events.iter().filter_map(|event| match &event.what {
            EventKind::Fact(fact) if fact.weight > 0 => Some(fact.caption.as_ref()?.template),
            _ => None,
        });
        let invariants = report.invariants.iter().map(|invariant| invariant.short);
        invariants.chain(captions).map(lang::template).for_each(drop);
        output::text(&report);
        output::figure(&report);
        if all {
            figure::steps(&report);
            player::html(&Report { detail: Detail::Full, ..report });
        }
    }
    Ok(())
}
