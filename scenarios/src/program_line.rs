//! A program with its arguments, for people who decide whether to run it.

use partitura::internal::output::command::quoted;

/// Quotes the words for a shell. Characters that could hide a part of the line are escaped.
pub(crate) fn program_line<'w>(words: impl Iterator<Item = &'w str>) -> String {
    let visible = |c: char| {
        if "\\'\"".contains(c) { c.to_string() } else { c.escape_debug().to_string() }
    };
    let line = words.map(quoted).collect::<Vec<_>>().join(" ");
    line.chars().map(visible).collect()
}
