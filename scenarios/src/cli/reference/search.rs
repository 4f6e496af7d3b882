//! Finds the entries of the reference that a name can mean.

use partitura::run::Entry;

use super::{Names, Page, Row, VALUES};
use crate::cli::index::plain;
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
    found.extend(left_out(name));
    found.extend(listed(name));
    found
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
