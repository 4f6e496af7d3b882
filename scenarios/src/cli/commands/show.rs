//! `partitura show`: describes a scenario.

use std::collections::BTreeSet;
use std::fmt::Write;

use partitura::Scenario;
use partitura::internal::check::nodes_of;
use partitura::internal::document::Problem;
use partitura::internal::file::words::{action, lasting, when};
use partitura::internal::file::{EXTERNAL, Holds, ScenarioFile, StepFile, SystemFile, VariantFile};
use partitura::internal::run::prepare;
use reports::lang::{current, padded, template, translate};
use serde_json::Value;

use crate::cli::answer::Answer;
use crate::cli::args::ShowArguments;
use crate::cli::output::wrapped;
use crate::cli::{input, output};
use crate::lang::Translations;
use crate::program_line::program_line;

/// The translation file for settings and steps. Its short templates would also fit titles.
const COMMAND: &str = "show";

pub(crate) fn answer(arguments: &ShowArguments) -> Result<Answer, Problem> {
    let of_failure = || input::failure(&arguments.name)?.scenario();
    let scenario =
        input::scenario(&arguments.name).or_else(|problem| of_failure().map_err(|_| problem))?;
    let sets = arguments.search.after(&[], &scenario)?;
    let scenario = scenario.with_sets(&sets)?;
    let translations = arguments.language.load()?;
    let _language = translations.enter(Some(&scenario));
    let mut out = match (arguments.source, &scenario.variant) {
        _ if arguments.expanded => partitura::internal::document::compact(&scenario.expanded()),
        (true, None) => scenario.source().to_owned(),
        // A variant has no file: print that of the scenario with the changes applied.
        (true, Some(_)) => output::pretty(scenario.value()),
        (false, _) => in_words(&scenario, &translations),
    };
    if let Some(seed) = arguments.seed {
        let _steps = translations.enter_command(COMMAND, Some(&scenario));
        out.push_str(&drawn_faults(&scenario, seed)?);
    }
    Ok(Answer { out, notes: warnings(&scenario), ..Answer::default() })
}

/// What `run` would reject or warn about. Showing such a file is still useful, so it's no error.
fn warnings(scenario: &Scenario) -> String {
    let mut notes = String::new();
    // Preparing a run of the user's programs could start them.
    let systems = scenario.file.systems.iter().filter(|it| it.protocol != EXTERNAL);
    for system in systems {
        match prepare(scenario, &system.name, None) {
            Ok(prepared) => input::note_warnings(&prepared),
            Err(problem) => {
                let _infallible = writeln!(notes, "warning: this scenario can't run: {problem}");
            }
        }
    }
    notes
}

fn in_words(scenario: &Scenario, translations: &Translations) -> String {
    let [title, lesson] = [scenario.title(), scenario.lesson()].map(translate);
    let mut out = format!("{title}\n\n{}\n\n", wrapped(&lesson, 0));
    for (head, words) in settings(scenario, translations) {
        let _infallible = writeln!(out, "  {}{}", padded(head, 10), wrapped(&words, 12));
    }
    for line in programs(scenario) {
        let _infallible = writeln!(out, "  {}{line}", padded("program", 10));
    }
    let file = &scenario.file;
    if !file.steps.is_empty() {
        out.extend(["\n", &translate("Steps"), "\n"]);
    }
    let lines = step_lines(scenario, translations);
    for (index, (step, line)) in file.steps.iter().zip(&lines).enumerate() {
        let _infallible = writeln!(out, "  {index:>2}  {line}");
        if let Some(say) = &step.say {
            let _infallible = writeln!(out, "      \"{}\"", wrapped(&template(say), 7));
        }
    }
    if !file.variants.is_empty() {
        out.extend(["\n", &translate("Variants"), "\n"]);
    }
    let width = file.variants.iter().map(|variant| variant.name.len()).max().unwrap_or(0);
    for VariantFile { name, title, .. } in &file.variants {
        let title = translate(title.as_deref().unwrap_or(&file.title));
        let _infallible = writeln!(out, "  {}@{name:width$}  {title}", file.name);
    }
    out
}

/// The programs that the scenario and its variants start, with their arguments.
fn programs(scenario: &Scenario) -> BTreeSet<String> {
    let variants = scenario.clone().with_variants().unwrap_or_default();
    let systems = std::iter::once(scenario).chain(&variants).flat_map(|one| &one.file.systems);
    let line = |system: &SystemFile| {
        let args = system.config["args"].as_array().into_iter().flatten();
        program_line(std::iter::once(&system.config["bin"]).chain(args).filter_map(Value::as_str))
    };
    systems.filter(|system| system.protocol == EXTERNAL).map(line).collect()
}

/// A line for each step.
fn step_lines(scenario: &Scenario, translations: &Translations) -> Vec<String> {
    let _language = translations.enter_command(COMMAND, Some(scenario));
    scenario.file.steps.iter().map(one_line).collect()
}

/// `at 60 ms: crash n1, for 200 ms`.
fn one_line(step: &StepFile) -> String {
    let moment = translated(&when(step));
    let deed = translated(&action(&step.action));
    let length = translated(&lasting(step));
    let colon = if current().is_some() { "：" } else { ": " };
    format!("{moment}{colon}{deed}{length}")
}

fn translated(text: &str) -> String {
    translate(text).into_owned()
}

/// Translates the clauses one by one, and joins them.
fn clauses(english: &[String]) -> String {
    let parts: Vec<String> = english.iter().map(String::as_str).map(translated).collect();
    parts.join(if current().is_some() { "；" } else { "; " })
}

/// The random faults of a seed. Systems with the same faults share one list.
fn drawn_faults(scenario: &Scenario, seed: u64) -> Result<String, Problem> {
    let mut lists: Vec<(Vec<&str>, String)> = Vec::new();
    for system in scenario.systems() {
        let steps = prepare(scenario, system, None)?.drawn(seed).steps;
        let line = |step: &StepFile| format!("      {}\n", one_line(step));
        let lines: String = steps.iter().map(line).collect();
        match lists.iter_mut().find(|(_, others)| *others == lines) {
            Some((systems, _)) => systems.push(system),
            None => lists.push((vec![system], lines)),
        }
    }
    let several = lists.len() > 1;
    let part = |(systems, lines): &(Vec<&str>, String)| {
        let of = if several { format!(" of {}", systems.join(", ")) } else { String::new() };
        let head = translated(&format!("Random faults of seed {seed}{of}"));
        if lines.is_empty() {
            return format!("\n{head}\n      {}\n", translate("none"));
        }
        format!("\n{head}\n{lines}")
    };
    Ok(lists.iter().map(part).collect())
}

/// The settings of a scenario: a heading and a text each.
fn settings(scenario: &Scenario, translations: &Translations) -> Vec<(&'static str, String)> {
    let _language = translations.enter_command(COMMAND, Some(scenario));
    let file = &scenario.file;
    let system = |system: &SystemFile| {
        if system.name == system.protocol {
            return system.name.clone();
        }
        format!("{} ({})", system.name, system.protocol)
    };
    let mut lines = vec![
        ("name", scenario.label()),
        ("systems", comma(file.systems.iter().map(system))),
        ("nodes", node_list(file)),
        ("network", translated(&network(file))),
        ("duration", translated(&format!("{}, seed {}", file.duration, file.seed))),
    ];
    for load in &file.workload {
        let until = load.until.unwrap_or(file.duration);
        let mix = comma(load.mix.iter().map(|(kind, weight)| format!("{kind} {weight}")));
        let who = load.clients.0.join(", ");
        let every = load.every.words();
        let words = format!("{who}: {mix}; {} to {until}, every {every}", load.from);
        lines.push(("workload", translated(&words)));
    }
    if let Some(chaos) = &file.chaos {
        let kinds = chaos.kinds.join(", ");
        let times = chaos.times(file.duration);
        let words = format!("random: {kinds}; {} to {}", times.from, times.until);
        lines.push(("faults", translated(&words)));
    }
    lines.push(("expects", expects(scenario)));
    lines
}

/// The expectation. That of a variant replaces that of the scenario.
fn expects(scenario: &Scenario) -> String {
    let own = scenario.variant.as_ref().and_then(|variant| variant.expect.as_ref());
    let expect = own.unwrap_or(&scenario.file.expect);
    let mut words = vec![match &expect.holds {
        Holds::All if expect.violates.is_empty() => "all invariants hold".to_owned(),
        Holds::All => "all other invariants hold".to_owned(),
        Holds::Named(names) => format!("holds {}", names.join(", ")),
    }];
    for (head, names) in [
        ("violates", &expect.violates),
        ("may violate", &expect.may_violate),
        ("reaches", &expect.reaches),
        ("never", &expect.never),
    ] {
        if !names.is_empty() {
            words.push(format!("{head} {}", names.join(", ")));
        }
    }
    clauses(&words)
}

fn comma(words: impl Iterator<Item = String>) -> String {
    words.collect::<Vec<_>>().join(", ")
}

/// The nodes, grouped by role and place.
fn node_list(file: &ScenarioFile) -> String {
    let systems = file.systems.iter().enumerate();
    let own: Vec<String> = systems
        .clone()
        .filter(|(_, system)| system.nodes.is_some())
        .map(|(index, system)| format!("{}: {}", system.name, groups(file, index)))
        .collect();
    let mut common = systems.filter(|(_, system)| system.nodes.is_none());
    let common = common.next().map(|(index, _)| groups(file, index));
    // Continued below the first line.
    common.into_iter().chain(own).collect::<Vec<_>>().join("\n            ")
}

/// The nodes of a system, group by group.
fn groups(file: &ScenarioFile, system: usize) -> String {
    let node_specs = nodes_of(file, system).unwrap_or_default();
    let mut groups: Vec<(String, Vec<String>)> = Vec::new();
    for node_spec in &node_specs {
        let kind = node_spec.role.as_object().and_then(|role| role.keys().next());
        let kind = kind.map_or("node", String::as_str);
        let place = node_spec.place.map(|place| format!(" in {place}")).unwrap_or_default();
        let late = if node_spec.is_late { ", late" } else { "" };
        let kind = format!("{kind}{place}{late}");
        match groups.last_mut().filter(|(last, _)| *last == kind) {
            Some((_, names)) => names.push(node_spec.name.clone()),
            None => groups.push((kind, vec![node_spec.name.clone()])),
        }
    }
    let group = |(kind, names): (String, Vec<String>)| match names.as_slice() {
        [first, .., last] if names.len() > 4 => format!("{first} to {last} ({kind})"),
        _ => format!("{} ({kind})", names.join(", ")),
    };
    let words: Vec<String> = groups.into_iter().map(group).collect();
    clauses(&words)
}

fn network(file: &ScenarioFile) -> String {
    let mut words = format!("delay {}", file.network.delay.words());
    for (rate, what) in [(file.network.loss, "lost"), (file.network.duplication, "duplicated")] {
        if rate.0 > 0 {
            let _infallible = write!(words, ", {rate} {what}");
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use partitura::internal::file::Lang;

    use super::*;
    use crate::registry::shipped;

    #[test]
    fn lasting_and_repeated_steps_are_described() {
        for (step, words) in [
            (
                r#"{"at": "1ms", "lasts": "5ms", "do": {"cut": {"from": "n1"}}}"#,
                "at 1 ms: cut the links from n1, for 5 ms",
            ),
            (
                r#"{"at": "1ms", "lasts": "5ms", "repeat": {"every": "9ms", "times": 3},
                "do": {"crash": {"node": "n1"}}}"#,
                "at 1 ms: crash n1, for 5 ms, 3 times, every 9 ms",
            ),
            (
                r#"{"when": {"delivered": {"kind": "Request", "from": "c1", "count": 3}},
                    "after": "2ms", "repeat": {"times": 2}, "do": {"crash": {"node": "n1"}}}"#,
                "2 ms after Request from c1 to a node is delivered for the 3rd time: crash n1, \
                 the first 2 times",
            ),
        ] {
            let scenario = shipped()
                .load("raft-chaos")
                .unwrap()
                .with_sets(&[format!("steps=[{step}]")])
                .unwrap();
            let text = in_words(&scenario, &Translations::load(Lang::En, &[]).unwrap());
            assert!(text.contains(words), "{text}");
        }
    }
}
