//! What the name of a system stands for in each command.
//!
//! `deployments.json` has the names, and the glossary their translations. The scenarios of a system
//! follow from the table of families. If the catalog has none, its templates run.

use serde_json::Value;

use crate::catalog::{self, CatalogEntry};
use crate::cli::glossary;
use crate::family::{JUDGED, PRODUCTS, TEMPLATES, Template};
use crate::registry::shipped;

/// Terms whose lessons run one protocol, but which no setting turns that protocol into.
const OTHER_DESIGNS: &[&str] = &[
    "Byzantine fault",
    "causal consistency",
    "chained replication",
    "chunk",
    "compensating transaction",
];

/// The scenario of a system that a command needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cli) enum Wanted {
    FirstLesson,
    RandomFaults,
}

/// The system with this name, in English or Chinese.
pub(in crate::cli) fn find(word: &str) -> Option<&'static Template> {
    let registry = shipped();
    let name = registry.system_called(word).or_else(|| {
        glossary::named(word)?.all_names().find_map(|name| registry.system_called(name))
    })?;
    TEMPLATES.iter().chain(PRODUCTS).find(|template| template.name == name)
}

/// The name of the system that a word names, or to which it belongs as a term: `kafka` for `ISR`.
pub(in crate::cli) fn owner(word: &str) -> Option<&'static str> {
    if let Some(system) = find(word) {
        return Some(system.name);
    }
    let term = glossary::named(word)?;
    if OTHER_DESIGNS.contains(&term.names[0].as_str()) {
        return None;
    }

    let mut protocols = Vec::new();
    for lesson in &term.lessons {
        let name = lesson.split('@').next()?;
        protocols.extend(protocols_of(catalog::find(name)?));
    }
    protocols.dedup();
    let [only] = &protocols[..] else { return None };
    shipped().system_called(only)
}

/// The warning for a term in place of the name of its system, such as `pre-vote` for `raft`.
pub(in crate::cli) fn term_warning(word: &str, system: &str) -> Option<String> {
    if word.to_lowercase().starts_with("valkey") {
        return Some(format!("note: `{word}` runs the model of Redis, `{system}`\n"));
    }
    if find(word).is_some() {
        return None;
    }
    Some(format!("warning: `{word}` only selects `{system}`; its settings belong in `config`\n"))
}

/// The best lesson on a word of the glossary.
pub(in crate::cli) fn related_lesson(word: &str) -> Option<&'static str> {
    glossary::related(word).into_iter().find_map(|term| term.lessons.first()).map(String::as_str)
}

/// The scenario that `SYSTEM` or `SYSTEM-chaos` stands for. `None` for a name in the catalog.
pub(in crate::cli) fn scenario(word: &str, wanted: Wanted) -> Option<String> {
    if catalog::find(word).is_some() || partitura::internal::check::is_path(word) {
        return None;
    }
    let word = word.to_lowercase();
    let before_chaos = word.strip_suffix("-chaos");
    let system = find(before_chaos.unwrap_or(&word))?.name;

    // The catalog's scenarios of ZAB are those of ZooKeeper.
    let system = if system == "zookeeper" { "zab" } else { system };
    if before_chaos.is_some() || wanted == Wanted::RandomFaults {
        return Some(random_faults(system).map_or_else(|| format!("{system}-chaos"), String::from));
    }
    Some(first_lesson(system).unwrap_or(system).to_owned())
}

/// The text of the template that runs under this name, because the catalog has no such scenario.
pub(in crate::cli) fn template_text(name: &str) -> Option<&'static str> {
    if scenario(name, Wanted::FirstLesson)? != name {
        return None;
    }
    match name.strip_suffix("-chaos") {
        Some(system) => Some(find(system)?.chaos),
        None => Some(find(name)?.script),
    }
}

/// Says which scenario was chosen for a word.
pub(in crate::cli) fn note(word: &str, chosen: &str) -> String {
    let sentence = if catalog::find(chosen).is_some() {
        format!("note: `{word}` stands for the scenario `{chosen}`")
    } else {
        let arguments = chosen.replace("-chaos", " --chaos");
        format!("note: `{word}` stands for the file that `new {arguments}` writes")
    };
    format!("{}\n", reports::lang::translate(&sentence))
}

/// The first lesson of a protocol's family that runs only this protocol.
fn first_lesson(protocol: &str) -> Option<&'static str> {
    // Without a fault, the third phase has no visible use.
    if protocol == "three-phase-commit" {
        return Some("txn3-coordinator-crash");
    }
    let family = JUDGED.iter().find(|judged| judged.protocol == protocol)?.family;
    let mut lessons =
        catalog::ALL.iter().filter(|it| it.family == family && !it.name.ends_with("-chaos"));
    Some(lessons.find(|lesson| protocols_of(lesson) == [protocol])?.name)
}

/// The scenario of the catalog that runs a protocol under random faults.
fn random_faults(protocol: &str) -> Option<&'static str> {
    let judged = JUDGED.iter().find(|judged| judged.protocol == protocol)?;
    let entry = catalog::find(judged.scenario)?;
    (protocols_of(entry) == [protocol]).then_some(entry.name)
}

/// The protocols of the systems of a scenario, without direct repetitions.
fn protocols_of(entry: &CatalogEntry) -> Vec<String> {
    let file: Value = serde_json::from_str(entry.text).expect("a test reads the catalog");
    let systems = file["systems"].as_array().into_iter().flatten();
    let mut protocols: Vec<String> =
        systems.filter_map(|system| system["protocol"].as_str()).map(str::to_owned).collect();
    protocols.dedup();
    protocols
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::input;

    #[test]
    fn each_name_has_scenarios_of_its_own_protocol() {
        for template in TEMPLATES.iter().chain(PRODUCTS) {
            let own = shipped().parse("own.json", template.script).unwrap();
            for wanted in [Wanted::FirstLesson, Wanted::RandomFaults] {
                let name = scenario(template.name, wanted).expect(template.name);
                let file = input::scenario(&name).unwrap().file;
                assert_eq!(file.chaos.is_some(), wanted == Wanted::RandomFaults, "{name}");
                for system in &file.systems {
                    assert_eq!(system.protocol, own.file.systems[0].protocol, "{name}");
                }
            }
        }
    }

    #[test]
    fn a_term_stands_only_for_its_own_system() {
        assert_eq!(owner("ISR"), Some("kafka"));
        assert_eq!(owner("红锁"), Some("redlock"));
        for design in OTHER_DESIGNS {
            assert!(glossary::named(design).is_some(), "{design}");
            assert_eq!(owner(design), None, "{design}");
        }
    }
}
