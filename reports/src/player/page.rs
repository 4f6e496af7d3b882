//! The frame of a web page, in the colors of the figures.

use crate::lang::{self, translate};
pub(super) use crate::svg::escaped;
use crate::svg::page_style;

/// A complete document.
pub fn page(title: &str, style: &str, body: &str) -> String {
    let common = common_style();
    page_with_style(title, &format!("{common}{style}"), body)
}

/// The colors and rules that every page has.
pub(super) fn common_style() -> String {
    let colors = page_style();
    let rules = include_str!("../../web/page.css");
    format!("{colors}{rules}")
}

/// A page that has only this style, because it loads the common one from a file.
pub(super) fn page_with_style(title: &str, style: &str, body: &str) -> String {
    let title = translated(title);
    let language = lang::current().map_or("en", |language| language.tag);
    format!(
        "<!doctype html>\n<html lang=\"{language}\">\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <link rel=\"icon\" href=\"data:,\">\n<title>{title}</title>\n\
         <style>\n{style}</style>\n<body>\n{body}</html>\n"
    )
}

/// The translation of a text, for an element or an attribute.
pub(super) fn translated(text: &str) -> String {
    escaped(&translate(text))
}

/// Translates the strings of `words.js` that are values of properties.
pub(super) fn words() -> String {
    let mut parts = include_str!("../../web/words.js").split(": \"");
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |script, part| {
        let (text, rest) = part.split_once('"').unwrap_or((part, ""));
        // A scenario file can bring translations: none may end the script.
        let text = serde_json::json!(lang::template(text)).to_string().replace('<', "\\u003c");
        script + ": " + &text + rest
    })
}
