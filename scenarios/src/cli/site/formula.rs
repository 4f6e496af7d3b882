//! Converts a formula in TeX to the markup that browsers show.

use pulldown_latex::config::DisplayMode;
use pulldown_latex::{Parser, RenderConfig, Storage, push_mathml};

/// The element `<math>` of a formula; `None` if the TeX is invalid.
pub(super) fn html(formula: &str, display_mode: DisplayMode) -> Option<String> {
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
