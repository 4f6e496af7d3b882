//! The frame of a web page, in the colors of the figures.

use crate::svg::{escape_into, page_style};

/// A complete document.
pub(super) fn page(title: &str, style: &str, body: &str) -> String {
    let (title, colors, common) =
        (escaped(title), page_style(), include_str!("../../web/page.css"));
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <link rel=\"icon\" href=\"data:,\">\n<title>{title}</title>\n\
         <style>\n{colors}{common}{style}</style>\n<body>\n{body}</html>\n"
    )
}

/// Text for an element or an attribute.
pub(super) fn escaped(text: &str) -> String {
    let mut out = String::new();
    escape_into(&mut out, text);
    out
}
