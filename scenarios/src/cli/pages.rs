//! The generated pages in `docs/`.

use std::fmt::Write;

use partitura::run::Entry;
use sim_engine::{MutantClass, MutantInfo};

use super::index;
use super::index::Indexed;
use crate::cli::commands::explain::{capitalized, shown_mutant, violated_in};
use crate::registry;

const NOTE: &str = "<!-- Generated: `REWRITE=1 cargo test -p scenarios readme` -->\n";

/// The file names and texts of the generated pages in `docs/`.
pub fn pages() -> [(&'static str, String); 3] {
    let all = index::all();
    [
        ("scenarios.md", scenarios(&all)),
        ("invariants.md", invariants(&all)),
        ("mutants.md", mutants(&all)),
    ]
}

fn scenarios(all: &[Indexed]) -> String {
    let mut out = format!(
        "{NOTE}# Scenarios\n\nRun one with `partitura NAME`, a variant with \
         `partitura NAME@VARIANT`.\n\
         `partitura show NAME` prints the lesson, the nodes and the steps.\n"
    );
    for protocol in
        registry::ALL.iter().filter(|protocol| protocol.name != partitura::file::EXTERNAL)
    {
        let row = |one: &Indexed| {
            let variants = all.iter().filter_map(|other| {
                let variant = other.name.strip_prefix(&one.name)?.strip_prefix('@')?;
                Some(format!("`@{variant}`"))
            });
            let variants = variants.collect::<Vec<_>>().join(", ");
            [format!("`{}`", one.name), one.title.clone(), variants]
        };
        let is_listed =
            |one: &&Indexed| one.protocols[0] == protocol.name && !one.name.contains('@');
        let rows = all.iter().filter(is_listed).map(row);
        table(&mut out, protocol, ["scenario", "what it shows", "variants"], rows);
    }
    out
}

fn invariants(all: &[Indexed]) -> String {
    let mut out = format!(
        "{NOTE}# Invariants\n\nThey are checked after every step of a run. The last column names a \
         scenario that violates the invariant on purpose.\n"
    );
    for protocol in registry::ALL.iter() {
        let rows = protocol.invariants.iter().map(|info| {
            let scenario = violated_in(all, info.name, &[protocol.name]);
            [format!("`{}`", info.name), info.statement.to_owned(), code(scenario)]
        });
        table(&mut out, protocol, ["invariant", "what must hold", "violated in"], rows);
    }
    out
}

fn mutants(all: &[Indexed]) -> String {
    let mut out = format!(
        "{NOTE}# Mutants\n\nA mutant is a protocol with one intentional bug.\n\
         `partitura mutants` checks that each one violates an invariant.\n"
    );
    for protocol in registry::ALL.iter().filter(|protocol| !protocol.mutants.is_empty()) {
        let rows = protocol.mutants.iter().map(|info| {
            let scenario = shown_mutant(all, info.mutant.0, protocol.name);
            [format!("`{}`", info.mutant.0), info.about.to_owned(), violates(info), code(scenario)]
        });
        table(&mut out, protocol, ["mutant", "what it changes", "may violate", "scenario"], rows);
    }
    out
}

fn violates(info: &MutantInfo) -> String {
    match info.class {
        MutantClass::Equivalent(reason) => format!("nothing: {reason}"),
        MutantClass::Bug | MutantClass::ExpectedFinding => {
            info.violates.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
        }
    }
}

fn code(name: Option<String>) -> String {
    name.map(|name| format!("`{name}`")).unwrap_or_default()
}

fn table<const N: usize>(
    out: &mut String,
    protocol: &Entry,
    head: [&str; N],
    rows: impl Iterator<Item = [String; N]>,
) {
    let line = "|---".repeat(N);
    let _infallible = writeln!(
        out,
        "\n## {}\n\n{}\n\n| {} |\n{line}|",
        protocol.name,
        capitalized(protocol.about),
        head.join(" | ")
    );
    for row in rows {
        let cells = row.map(|cell| cell.replace('|', "\\|")).join(" | ");
        let _infallible = writeln!(out, "| {cells} |");
    }
}
