//! `partitura explain`: an invariant, a mutant, a fault, a term, a protocol, a scenario, or an
//! entry of the reference.

use clap::Args;
use partitura::internal::document::{Problem, suggest};
use partitura::internal::file::{Lang, RECOVERY_ACTIONS};
use reports::lang;
use sim_engine::{Fault, InvariantInfo, MutantClass, MutantInfo};

use super::list::{refusal, similar_terms};
use crate::cli::answer::Answer;
use crate::cli::contents::explanation::{self, Meaning, label};
use crate::cli::contents::index;
use crate::cli::contents::index::Indexed;
use crate::cli::glossary::{self, Term, is_chinese, plain};
use crate::cli::output::wrapped;
use crate::cli::program::fill_name;
use crate::cli::reference;
use crate::cli::reference::Page;
use crate::cli::reference::search::{self, Found};
use crate::lang::Translations;
use crate::registry;

#[derive(Debug, Args)]
pub(crate) struct ExplainArguments {
    /// A term, invariant, mutant, fault, setting, command, fact, error reply or measurement
    /// [default: list names]
    // Only the first word can begin with a hyphen, as `-odown` does. A list of such values would
    // take the options after it for words.
    #[arg(value_name = "NAME", allow_hyphen_values = true)]
    name: Option<String>,
    /// Further words of the name
    #[arg(value_name = "WORD")]
    words: Vec<String>,
    /// Language of the answer: en or zh [default: that of the name]
    #[arg(long, value_enum, hide_possible_values = true)]
    lang: Option<Lang>,
}

/// The most scenarios in the answer for words that are no name.
const SCENARIOS_MAX: usize = 3;

pub(crate) fn answer(arguments: &ExplainArguments) -> Result<Answer, Problem> {
    let words: Vec<String> = arguments.name.iter().chain(&arguments.words).cloned().collect();
    let name = words.join(" ");
    let language = arguments.lang.unwrap_or(if is_chinese(&name) { Lang::Zh } else { Lang::En });
    let _language = Translations::load(language, &[])?.enter_command("explain", None);
    if words.is_empty() {
        return Ok(Answer { out: names(), ..Answer::default() });
    }
    let pages = reference::pages();
    let mut texts = named(&name, &pages);
    if texts.is_empty() {
        texts.push(format!("{}\n", label(&format!("Related to `{name}`"))));
        match related(&words, &pages) {
            Ok(found) => texts.extend(found),
            Err(problem) => return refusal(problem),
        }
    }
    Ok(Answer { out: texts.join("\n"), ..Answer::default() })
}

/// Everything that has this name.
fn named(name: &str, pages: &[Page]) -> Vec<String> {
    let all = index::all();
    let mut meanings = meanings(name, &all);
    let entries = search::find(pages, name).into_iter();
    // A fault has been explained with its scenario.
    let is_fault = faults().any(|(fault, _)| plain(fault) == plain(name));
    let entries = entries.filter(|found| !is_fault || found.kinds != ["fault"]);
    meanings.extend(entries.map(|found| {
        let members = search::members(pages, &found.row);
        of_entry(found, &members)
    }));
    let term = glossary::find(name).map(explanation::of_term);
    term.into_iter().chain(meanings.iter().map(Meaning::text)).collect()
}

/// The terms that have the words as a keyword, or else a term among them and the best scenarios.
fn related(words: &[String], pages: &[Page]) -> Result<Vec<String>, Problem> {
    let name = words.join(" ");
    let terms = glossary::related(&name);
    if !terms.is_empty() {
        return Ok(terms.into_iter().map(explanation::of_term).collect());
    }
    let known = known();
    let hint = suggest(&name, known.iter().map(String::as_str).chain(search::names(pages)));
    // Chinese words that differ in one character are other words, not misspelled ones.
    let is_misspelled = hint.is_some() && !is_chinese(&name);
    let found = if is_misspelled { None } else { index::search(words, None).ok() };
    let Some(found) = found else {
        let hint = hint.or_else(|| similar_terms(&name));
        let hint = hint.unwrap_or_else(|| fill_name(&label("`partitura explain` lists names")));
        return Err(Problem::new(format!("unknown name `{name}`")).hint(hint));
    };
    let scenarios = found.iter().take(SCENARIOS_MAX).map(|one| of_scenario(one).text());
    Ok(glossary::within(&name).map(explanation::of_term).into_iter().chain(scenarios).collect())
}

/// The faults that a step can inject, each with a description.
fn faults() -> impl Iterator<Item = (&'static str, &'static str)> {
    Fault::words().into_iter().filter(|(word, _)| !RECOVERY_ACTIONS.contains(word))
}

fn of_scenario(one: &Indexed) -> Meaning {
    Meaning {
        name: one.name.clone(),
        kinds: vec!["scenario".to_owned()],
        about: vec![one.title.clone(), one.lesson.clone()],
        shown: Some(("Run it", one.name.clone())),
    }
}

fn of_entry(Found { row, kinds, form_name }: Found, members: &[String]) -> Meaning {
    let names: Vec<&str> = [row.name.as_str()].into_iter().chain(row.spellings).collect();
    let form =
        if members.is_empty() { (form_name, row.form) } else { ("members", members.join(", ")) };
    let parts = [form, ("default", row.default)];
    let parts = parts.into_iter().filter(|(_, text)| !text.is_empty());
    let parts = parts.map(|(what, text)| format!("{what}: {}", without_links(&text)));
    Meaning {
        name: names.join(", "),
        kinds,
        about: [without_links(&row.about)].into_iter().chain(parts).collect(),
        shown: None,
    }
}

/// Keeps only the words of the links in a Markdown text.
fn without_links(text: &str) -> String {
    let mut text = text.to_owned();
    while let Some((before, after)) = text.split_once("](")
        && let (Some((start, words)), Some((_, rest))) =
            (before.rsplit_once('['), after.split_once(')'))
    {
        text = format!("{start}{words}{rest}");
    }
    text
}

fn meanings(name: &str, all: &[Indexed]) -> Vec<Meaning> {
    let name = plain(name);
    let mut meanings = invariant(&name, all);
    meanings.extend(mutants(&name, all));
    let faults = faults().filter(|(fault, _)| plain(fault) == name);
    meanings.extend(faults.map(|(fault, about)| {
        Meaning {
            name: fault.to_owned(),
            kinds: vec!["fault".to_owned()],
            about: vec![
                explanation::chinese(&format!("fault {fault}")).unwrap_or_else(|| about.to_owned()),
            ],
            shown: scenario_with(all, |one| one.faults.iter().any(|other| *other == fault))
                .map(|scenario| ("Shown by", scenario)),
        }
    }));
    let protocols = registry::ALL.iter().filter(|protocol| plain(protocol.name) == name);
    meanings.extend(protocols.map(|protocol| {
        Meaning {
            name: protocol.name.to_owned(),
            kinds: vec!["protocol".to_owned()],
            about: vec![protocol.about.to_owned()],
            shown: scenario_with(all, |one| one.protocols[0] == protocol.name)
                .map(|scenario| ("First scenario", scenario)),
        }
    }));
    meanings.extend(all.iter().filter(|one| plain(&one.name) == name).map(of_scenario));
    meanings
}

/// The invariant with this name or title, once for each of its definitions.
fn invariant(name: &str, all: &[Indexed]) -> Vec<Meaning> {
    let is_named = |info: &&InvariantInfo| {
        plain(info.name) == name || plain(&lang::invariant_title(info.name)) == name
    };
    let mut found: Vec<(&InvariantInfo, Vec<&str>)> = Vec::new();
    for protocol in registry::ALL.iter() {
        for info in protocol.invariants.iter().filter(is_named) {
            match found.iter_mut().find(|(other, _)| other.statement == info.statement) {
                Some((_, protocols)) => protocols.push(protocol.name),
                None => found.push((info, vec![protocol.name])),
            }
        }
    }
    let meaning = |(info, protocols): (&InvariantInfo, Vec<&str>)| Meaning {
        name: info.name.to_owned(),
        kinds: vec![format!("invariant of {}", protocols.join(", "))],
        // Only the short form has a translation.
        about: lang::current()
            .map(|_| info.short)
            .into_iter()
            .chain([info.statement])
            .map(str::to_owned)
            .collect(),
        shown: violated_in(all, info.name, &protocols).map(|scenario| ("Violated in", scenario)),
    };
    found.into_iter().map(meaning).collect()
}

fn mutants(name: &str, all: &[Indexed]) -> Vec<Meaning> {
    let mut found: Vec<(&MutantInfo, Vec<&'static str>)> = Vec::new();
    for protocol in registry::ALL.iter() {
        for info in protocol.mutants.iter().filter(|info| plain(info.mutant.0) == name) {
            match found.iter_mut().find(|(other, _)| other.about == info.about) {
                Some((_, protocols)) => protocols.push(protocol.name),
                None => found.push((info, vec![protocol.name])),
            }
        }
    }
    let meaning = |(info, protocols): (&MutantInfo, Vec<&'static str>)| {
        let mutant = info.mutant.0;
        let violates = match info.class {
            MutantClass::Equivalent(reason) => format!("Violates no invariant: {reason}"),
            MutantClass::Bug | MutantClass::ExpectedFinding => {
                format!("Violates: {}", info.violates.join(", "))
            }
        };
        let shown = shown_mutant(all, mutant, protocols[0]).map(|one| ("Shown by", one));
        let search = || {
            let command = |name| format!("sweep {name} --seeds 0..1000 --mutant {mutant}");
            let name = searched_in(all, mutant, protocols[0]);
            name.map(|name| ("Search for a violation", command(name)))
        };
        Meaning {
            name: mutant.to_owned(),
            kinds: vec![format!("mutant of {}", protocols.join(", "))],
            about: vec![info.about.to_owned(), violates],
            shown: shown.or_else(search),
        }
    };
    found.into_iter().map(meaning).collect()
}

/// A scenario of one of the protocols that is expected to violate the invariant.
pub(crate) fn violated_in(all: &[Indexed], invariant: &str, protocols: &[&str]) -> Option<String> {
    scenario_with(all, |one| {
        one.violates.iter().any(|name| name == invariant)
            && protocols.contains(&one.protocols[0].as_str())
    })
}

/// A scenario of the protocol that runs the mutant.
pub(crate) fn shown_mutant(all: &[Indexed], mutant: &str, protocol: &str) -> Option<String> {
    scenario_with(all, |one| {
        one.mutants.iter().any(|name| name == mutant) && one.protocols[0] == protocol
    })
}

/// Mutants that the `-chaos` scenario of their protocol does not expose within 1,000 seeds.
const RARE: [(&str, &str); 6] = [
    ("heartbeat-full-commit", "raft-chaos@etcd"),
    ("learner-refuses", "raft-learner-must-vote"),
    ("silent-duplicate", "raft-chaos@patient-clients"),
    ("hand-over-unprepared", "txn2-chaos@last-agent"),
    ("no-collecting-record", "txn2-chaos@presumed-commit"),
    ("recovered-site-joins", "txn3-chaos@crashes-only"),
];

/// A scenario that exposes the mutant with some seeds.
fn searched_in(all: &[Indexed], mutant: &str, protocol: &str) -> Option<String> {
    let rare = RARE.iter().find(|(name, _)| *name == mutant);
    rare.map(|(_, scenario)| (*scenario).to_owned()).or_else(|| {
        scenario_with(all, |one| one.protocols[0] == protocol && one.name.ends_with("-chaos"))
    })
}

fn scenario_with(all: &[Indexed], is_match: impl Fn(&Indexed) -> bool) -> Option<String> {
    all.iter().find(|one| is_match(one)).map(|one| one.name.clone())
}

/// Makes a sentence of a description in a protocol.
pub(crate) fn capitalized(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    let end = if text.ends_with('.') { "" } else { "." };
    first.chain(letters).chain(end.chars()).collect()
}

/// All names by their kinds.
fn names() -> String {
    let list = |names: Vec<&str>| {
        let mut names = names;
        names.sort_unstable_by_key(|name| name.to_lowercase());
        names.dedup();
        names.join(", ")
    };
    let invariants = registry::ALL.iter().flat_map(|protocol| protocol.invariants);
    [
        ("Terms", list(glossary::all().map(usual_name).collect())),
        ("Invariants", list(invariants.map(|info| info.name).collect())),
        ("Faults", list(faults().map(|(name, _)| name).collect())),
        ("Mutants", list(crate::cli::args::names::mutants())),
    ]
    .map(|(kind, names)| format!("{}\n  {}\n", label(kind), wrapped(&names, 2)))
    .join("\n")
        + "\n"
        + &label("Settings, commands, facts, fields, selectors and measurements have names, too.")
        + "\n"
}

/// In the language of the output, if the term has a name in it.
fn usual_name(term: &Term) -> &str {
    lang::current().and(term.chinese.first()).unwrap_or(&term.names[0])
}

/// Every name that can be explained, for suggestions.
fn known() -> Vec<String> {
    let terms = glossary::all().flat_map(Term::all_names);
    let invariants = registry::ALL.iter().flat_map(|protocol| protocol.invariants);
    let protocols = registry::ALL.iter().map(|protocol| protocol.name);
    let scenarios = crate::catalog::ALL.iter().map(|entry| entry.name);
    let faults = faults().map(|(name, _)| name);
    let names = terms.chain(invariants.map(|info| info.name)).chain(faults).chain(protocols);
    names.chain(crate::cli::args::names::mutants()).chain(scenarios).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use protocols::atomic_commit::{ThreePhaseCommit, TwoPhaseCommit};
    use protocols::raft::Raft;
    use sim_engine::Protocol;

    use super::*;
    use crate::registry::shipped;

    #[test]
    fn every_drawn_fault_is_explained() {
        for kind in sim_engine::ChaosKind::ALL {
            let name = if kind.name() == "kill-process" { "crash" } else { kind.name() };
            assert!(faults().any(|(fault, _)| fault == name), "{name}");
        }
    }

    #[test]
    fn every_fault_is_explained_in_chinese() {
        let _language = Translations::load(Lang::Zh, &[]).unwrap().enter(None);
        for (fault, _) in faults() {
            assert!(explanation::chinese(&format!("fault {fault}")).is_some(), "{fault}");
        }
    }

    #[test]
    fn the_settings_of_the_main_systems_are_explained_in_chinese() {
        let _language = Translations::load(Lang::Zh, &[]).unwrap().enter_command("explain", None);
        let translated = ["raft", "zab", "redis-replication", "two-phase-commit", "quorum"];
        let pages = reference::pages();
        for page in pages.iter().filter(|page| translated.contains(&page.name)) {
            let settings = page.sections.iter().filter(|section| section.heading == "Settings");
            for row in settings.flat_map(|section| &section.rows) {
                let about = lang::template(&without_links(&row.about));
                assert!(is_chinese(&about), "add it to lang/zh/explain.json: {about}");
            }
        }
    }

    #[test]
    fn rare_mutants_and_their_scenarios_exist() {
        for (mutant, scenario) in RARE {
            let mut all = [Raft::MUTANTS, TwoPhaseCommit::MUTANTS, ThreePhaseCommit::MUTANTS]
                .into_iter()
                .flatten();
            assert!(all.any(|info| info.mutant.0 == mutant), "{mutant}");
            assert!(shipped().load(scenario).is_ok(), "{scenario}");
        }
    }
}
