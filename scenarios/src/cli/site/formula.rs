//! Converts a formula in TeX to the markup that browsers show.

use pulldown_latex::config::DisplayMode;
use pulldown_latex::{Parser, RenderConfig, Storage, push_mathml};

/// The time to parse a formula grows with the square of its nesting.
const BYTES_MAX: usize = 2_000;
/// The commands that define macros. The library expands a recursive one without end.
const DEFINITIONS: [&str; 6] =
    ["def", "let", "futurelet", "newcommand", "renewcommand", "providecommand"];

/// The element `<math>` of a formula; `None` if the TeX is invalid, too long or defines a macro.
pub(super) fn html(formula: &str, display_mode: DisplayMode) -> Option<String> {
    let is_definition = |command: &str| DEFINITIONS.iter().any(|name| command.starts_with(name));
    if formula.len() > BYTES_MAX || formula.split('\\').skip(1).any(is_definition) {
        return None;
    }
    // The library does not escape the argument of `\text`, where `<` would begin a tag.
    let formula = formula.replace('<', r"\lt ");
    let storage = Storage::new();
    if Parser::new(&formula, &storage).any(|event| event.is_err()) {
        return None;
    }
    let config = RenderConfig { display_mode, ..RenderConfig::default() };
    let mut html = String::new();
    push_mathml(&mut html, Parser::new(&formula, &storage), config).ok()?;
    Some(html.replace(r"\lt ", "&lt;"))
}
