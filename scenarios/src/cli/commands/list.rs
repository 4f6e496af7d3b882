//! `partitura list`: the scenarios of the catalog with their variants.

use std::fmt::Write;

use partitura::document::Problem;
use reports::lang::translate;
use serde::Serialize;

use crate::cli::answer::Answer;
use crate::cli::args::{Format, ListArguments};
use crate::cli::index::Indexed;
use crate::cli::{index, output};
use crate::registry;

#[derive(Serialize)]
struct Line {
    name: String,
    family: String,
    protocols: Vec<String>,
    systems: Vec<String>,
    title: String,
    lesson: String,
}

#[derive(Serialize)]
struct List {
    format: &'static str,
    scenarios: Vec<Line>,
}

pub(crate) fn answer(arguments: &ListArguments) -> Result<Answer, Problem> {
    let _language = arguments.language.load()?.enter(None);
    let found = index::matching(&arguments.words, arguments.family.as_deref())?;
    let out = match arguments.format {
        Format::Text => text_of(&found),
        Format::Json => {
            let scenarios = found.into_iter().map(line).collect();
            output::pretty(&List { format: "partitura-list/1", scenarios })
        }
    };
    Ok(Answer { out, ..Answer::default() })
}

fn line(one: Indexed) -> Line {
    let Indexed { name, family, systems, protocols, title, lesson, .. } = one;
    Line { name, family, protocols, systems, title, lesson }
}

fn text_of(found: &[Indexed]) -> String {
    let width = found.iter().map(|one| one.name.len()).max().unwrap_or(0);
    let mut out = String::new();
    for protocol in registry::ALL.iter().map(|protocol| protocol.name) {
        let mut group = found.iter().filter(|one| one.protocols[0] == protocol).peekable();
        if group.peek().is_some() {
            let gap = if out.is_empty() { "" } else { "\n" };
            let _infallible = writeln!(out, "{gap}{protocol}");
        }
        for one in group {
            let several = match one.systems.len() {
                1 => String::new(),
                _ => format!(" [{}]", one.systems.join(", ")),
            };
            let _infallible =
                writeln!(out, "  {:width$}  {}{several}", one.name, translate(&one.title));
        }
    }
    out
}
