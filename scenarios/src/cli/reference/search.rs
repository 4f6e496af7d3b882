//! Finds the entries of the reference that a name can mean.

use partitura::internal::run::Entry;

use super::{Names, Page, Row, Section, VALUES};
use crate::cli::glossary::plain;
use crate::registry;

/// An entry, with what it is on each page that has it.
#[derive(Debug)]
pub(in crate::cli) struct Found {
    pub(in crate::cli) row: Row,
    pub(in crate::cli) kinds: Vec<String>,
    pub(in crate::cli) form_name: &'static str,
}

/// The entries with this name or spelling; if there are none, those whose path ends with it.
pub(in crate::cli) fn find(pages: &[Page], name: &str) -> Vec<Found> {
    let name = name.strip_prefix("config.").unwrap_or(name);
    let wanted = letters(name.strip_suffix("_ms").unwrap_or(name));
    // A real system has further spellings of its options: `slave-priority`.
    let options = registry::ALL.iter().filter_map(|entry| entry.spellings.find(name));
    let options: Vec<&str> = options.map(|spelling| spelling.option).collect();
    let is_named = |row: &Row| {
        letters(&row.name) == wanted || row.spellings.iter().any(|option| options.contains(option))
    };
    let mut found = matching(pages, is_named);
    if found.is_empty() {
        found = matching(pages, |row| {
            row.name.rsplit('.').next().is_some_and(|last| letters(last) == wanted)
        });
    }
    if found.is_empty() {
        found = field(pages, name);
    }
    found.extend(left_out(name));
    found.extend(listed(name));
    found
}

/// A field of a scenario as errors spell it: `chaos.every`, `steps[0].when.fact`.
fn field(pages: &[Page], path: &str) -> Vec<Found> {
    let parts =
        path.split(['.', '[', ']']).filter(|part| !part.chars().all(|c| c.is_ascii_digit()));
    let parts: Vec<&str> = parts.collect();
    let Some(file) = pages.iter().find(|page| page.name == "scenario") else { return Vec::new() };
    let mut section = &file.sections[0];
    let mut rest = parts.as_slice();
    loop {
        let length = |row: &Row| row.name.split('.').count();
        let begins = |row: &&Row| {
            let own = row.name.split('.').map(|part| part.trim_end_matches("[]"));
            length(row) <= rest.len() && own.zip(rest).all(|(own, part)| own == *part)
        };
        let Some(row) = section.rows.iter().filter(begins).max_by_key(|row| length(row)) else {
            return Vec::new();
        };
        rest = &rest[length(row)..];
        if rest.is_empty() {
            let kinds = vec![section.kind.clone()];
            return vec![Found { row: row.clone(), kinds, form_name: section.form_name }];
        }
        match (section_of(file, row), row.name.as_str()) {
            (Some(inner), _) => section = inner,
            (None, "config") => return find(pages, &rest.join(".")),
            (None, _) => return Vec::new(),
        }
    }
}

/// The section of the scenario file that describes the value of a field.
fn section_of<'p>(file: &'p Page, row: &Row) -> Option<&'p Section> {
    let link = |section: &Section| format!("(scenario.md#{})", section.heading.to_lowercase());
    file.sections.iter().find(|section| row.form.contains(&link(section)))
}

/// The names of the fields of an object that has a section of its own.
pub(in crate::cli) fn members(pages: &[Page], row: &Row) -> Vec<String> {
    let section =
        pages.iter().find(|page| page.name == "scenario").and_then(|it| section_of(it, row));
    let names = section.into_iter().flat_map(|section| &section.rows).map(|row| row.name.clone());
    names.filter(|name| !name.contains('.')).collect()
}

/// All names and spellings, for suggestions.
pub(in crate::cli) fn names(pages: &[Page]) -> impl Iterator<Item = &str> {
    let rows = pages.iter().flat_map(|page| &page.sections).flat_map(|section| &section.rows);
    rows.flat_map(|row| row.spellings.iter().copied().chain([row.name.as_str()]))
}

/// `syncLimit` and `sync_limit` have the same ones.
fn letters(name: &str) -> String {
    plain(name).replace(' ', "")
}

fn matching(pages: &[Page], fits: impl Fn(&Row) -> bool) -> Vec<Found> {
    let mut all: Vec<Found> = Vec::new();
    for section in pages.iter().flat_map(|page| &page.sections) {
        for row in section.rows.iter().filter(|row| fits(row)) {
            match all.iter_mut().find(|found| found.row == *row) {
                Some(found) => found.kinds.push(section.kind.clone()),
                None => all.push(Found {
                    row: row.clone(),
                    kinds: vec![section.kind.clone()],
                    form_name: section.form_name,
                }),
            }
        }
    }
    all
}

/// An option of a real system that has no effect here.
fn left_out(name: &str) -> Option<Found> {
    let entry = registry::ALL.iter().find(|entry| entry.spellings.leaves_out(name))?;
    let kinds = vec![format!("option of {}", entry.spellings.system)];
    Some(Found { row: Row::new(name, "Partitura does not model it."), kinds, form_name: VALUES })
}

/// A message, a timer or a state. The reference only lists them, with their use in scenario files.
fn listed(name: &str) -> Vec<Found> {
    let lists: [(&str, &str, Names); 3] = [
        ("message", "Steps can wait for it, hold it or drop it.", |entry| entry.messages),
        ("timer", "Steps can fire it or shorten it.", |entry| entry.timers),
        ("state", "Steps can wait for it, and expectations can demand it.", |entry| entry.roles),
    ];
    let found = |(kind, about, names): (&str, &str, Names)| {
        let own = |entry: &Entry| names(entry).iter().find(|own| letters(own) == letters(name));
        let having = registry::ALL.iter().filter(|entry| own(entry).is_some());
        let protocols: Vec<&str> = having.map(|entry| entry.name).collect();
        let row = Row::new(registry::ALL.iter().find_map(own)?, about);
        Some(Found {
            row,
            kinds: vec![format!("{kind} of {}", protocols.join(", "))],
            form_name: VALUES,
        })
    };
    lists.into_iter().filter_map(found).collect()
}
