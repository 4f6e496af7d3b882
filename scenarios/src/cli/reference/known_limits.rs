//! The page of known limits, from their declarations in the protocols.

use sim_engine::Limit;

use super::{Page, Row, Section};
use crate::cli::commands::explain::capitalized;
use crate::registry;

const INTRO: &str = "\
A known limit is a reason why a correct system can violate an invariant. See \
[Exemptions](exemptions.md) for the rules that apply to all of them. The [findings](../findings/README.md) \
describe some of them at length.

A limit counts as *seen* if the replies of a real server show it. For Redis, \
[`.ci/real`](real-systems.md#scenarios-on-real-servers) plays the linked scenarios, and writes the \
replies to `comparison.txt`. Some depend on a race, so you may have to repeat them. A *one-time \
experiment* also ran on real servers, but the repository has no scenario that repeats it. We \
haven't tried the versions that an entry doesn't name. **If a limit isn't marked as seen, we've \
only read about it in source code or papers.** Function names are those of the real system.

Each example shows its limit in a simulation, and a test replays them all. The paths start at the \
root of the repository.";

const WEAK_SETTINGS: &str = "\
These are not known limits, because a setting of the scenario gives the guarantee up. A list in \
`exemptions` doesn't accept them. Change the setting, or list the invariant in `may-violate`.";

/// One section for each protocol, and one for weak settings. A limit that several protocols have is
/// listed under the first.
pub(super) fn page() -> Page {
    let mut listed: Vec<&str> = Vec::new();
    let mut sections = Vec::new();
    let mut weak_settings = Vec::new();
    for entry in registry::ALL.iter() {
        let mut rows = Vec::new();
        for limit in entry.limits {
            if listed.contains(&limit.name) {
                continue;
            }
            listed.push(limit.name);
            let list = if limit.settings.is_empty() { &mut rows } else { &mut weak_settings };
            list.push(row(limit, entry.name));
        }

        if !rows.is_empty() {
            sections.push(section(entry.name, &format!("known limit of {}", entry.name), rows));
        }
    }
    let weak_settings = section("Weak settings", "weak setting", weak_settings);
    sections.push(Section { intro: WEAK_SETTINGS.to_owned(), ..weak_settings });

    let title = "Known limits".to_owned();
    Page { name: "known-limits", title, intro: INTRO.to_owned(), sections }
}

fn section(heading: &'static str, kind: &str, rows: Vec<Row>) -> Section {
    Section { heading, form_name: "invariants", is_prose: true, ..Section::new(kind, rows) }
}

fn row(limit: &Limit, protocol: &str) -> Row {
    let mut sentences = vec![capitalized(limit.reason)];
    sentences.extend(evidence(limit));
    sentences.extend(limit.note.map(str::to_owned));
    if !limit.settings.is_empty() {
        sentences.push(format!("In `{protocol}`, it depends on {}.", code_list(limit.settings)));
    }

    let others = other_protocols(limit, protocol);
    if !others.is_empty() {
        sentences.push(format!("It also applies to {}.", code_list(&others)));
    }

    sentences.push(match limit.example {
        Some(command) => format!("Example: `partitura {command}`."),
        None => "No stored run shows it.".to_owned(),
    });
    Row { form: code_list(limit.invariants), ..Row::new(limit.name, &sentences.join(" ")) }
}

fn other_protocols(limit: &Limit, protocol: &str) -> Vec<&'static str> {
    let having = registry::ALL.iter().filter(|entry| entry.limits.contains(limit));
    having.map(|entry| entry.name).filter(|name| *name != protocol).collect()
}

/// The sentence about the real servers that have shown a limit.
fn evidence(limit: &Limit) -> Option<String> {
    let servers = limit.seen_on?;
    Some(match limit.witness {
        Some(path) => format!("Seen on [{servers}](../../{path})."),
        None => format!("Seen on {servers}, in a one-time experiment."),
    })
}

fn code_list(names: &[&str]) -> String {
    format!("`{}`", names.join("`, `"))
}
