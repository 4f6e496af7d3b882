//! A minimal SVG writer: one element per line, attributes in the given order.
//!
//! Lengths are tenths of a pixel, printed with at most one decimal.

pub(crate) mod backend;
mod geometry;
pub(crate) mod shapes;
pub(crate) mod sketch;
mod text;
mod theme;

pub(crate) use geometry::{Rect, Segment, clamp_px, count_px};
pub(crate) use text::{Font, cut, mono_width, with_least_size, wrap};
pub(crate) use theme::{HUES, Token, dark_style, darkened, page_style, tokens, without_rules};

use std::fmt::Write;

use crate::lang::{self, translate};

/// A length in tenths of a pixel.
pub(crate) type Px = i32;

/// No group sets these attributes, so an element without one has this value.
const DEFAULTS: [(&str, &str); 3] =
    [("font-weight", "400"), ("text-anchor", "start"), ("stroke-width", "1")];

/// An SVG document being written.
#[derive(Debug, Default)]
pub(crate) struct Svg {
    out: String,
}

/// A tag with its attributes.
#[derive(Clone, Debug)]
pub(crate) struct Element {
    tag: &'static str,
    attributes: String,
}

impl Element {
    pub(crate) fn new(tag: &'static str) -> Self {
        Self { tag, attributes: String::new() }
    }

    /// Adds an attribute with its value escaped, unless SVG has that value anyway.
    pub(crate) fn attr(mut self, name: &str, value: &str) -> Self {
        if DEFAULTS.contains(&(name, value)) {
            return self;
        }
        self.attributes.push(' ');
        self.attributes.push_str(name);
        self.attributes.push_str("=\"");
        escape_into(&mut self.attributes, value);
        self.attributes.push('"');
        self
    }

    /// Adds the fonts of a document, and its language unless that is English.
    pub(crate) fn fonts(self, families: &str) -> Self {
        let Some(language) = lang::current() else { return self.attr("font-family", families) };
        let last = format!("'{}', sans-serif", language.fonts.join("', '"));
        let families = families.replace("sans-serif", &last);
        self.attr("font-family", &families).attr("xml:lang", language.tag)
    }

    /// Adds a length.
    pub(crate) fn px(self, name: &str, value: Px) -> Self {
        self.attr(name, &px(value))
    }

    /// Fills with a color of the theme.
    pub(crate) fn fill(self, token: Token) -> Self {
        self.attr("fill", token.light()).attr("data-fill", token.name())
    }

    /// Draws the outline in a color of the theme.
    pub(crate) fn stroke(self, token: Token, width: Px) -> Self {
        self.attr("stroke", token.light())
            .attr("data-stroke", token.name())
            .px("stroke-width", width)
    }
}

impl Svg {
    /// Writes an element without content.
    pub(crate) fn put(&mut self, element: &Element) {
        self.out.push('<');
        self.out.push_str(element.tag);
        self.out.push_str(&element.attributes);
        self.out.push_str("/>\n");
    }

    /// Writes an element that holds the translation of a text.
    pub(crate) fn text(&mut self, element: &Element, text: &str) {
        self.begin(element);
        escape_into(&mut self.out, &translate(text));
        self.end(element.tag);
    }

    /// Opens an element that holds others.
    pub(crate) fn open(&mut self, element: &Element) {
        self.begin(element);
        self.out.push('\n');
    }

    /// Closes the element that was opened last.
    pub(crate) fn close(&mut self, tag: &str) {
        self.end(tag);
    }

    /// Opens a group with a title for tooltips and screen readers.
    pub(crate) fn group(&mut self, id: &str, class: &str, data: &[(&str, String)], title: &str) {
        let mut element = Element::new("g").attr("id", id).attr("class", class);
        for (name, value) in data {
            element = element.attr(name, value);
        }
        self.open(&element.attr("role", "img").attr("aria-label", &translate(title)));
        self.text(&Element::new("title"), title);
    }

    pub(crate) fn finish(self) -> String {
        self.out
    }

    fn begin(&mut self, element: &Element) {
        self.out.push('<');
        self.out.push_str(element.tag);
        self.out.push_str(&element.attributes);
        self.out.push('>');
    }

    fn end(&mut self, tag: &str) {
        self.out.push_str("</");
        self.out.push_str(tag);
        self.out.push_str(">\n");
    }
}

/// Formats a length: `12`, `12.5`, `-0.5`.
pub(crate) fn px(value: Px) -> String {
    let sign = if value < 0 { "-" } else { "" };
    let whole = value.unsigned_abs() / 10;
    let tenth = value.unsigned_abs() % 10;
    if tenth == 0 { format!("{sign}{whole}") } else { format!("{sign}{whole}.{tenth}") }
}

/// Path data of a polyline: `M1 2 L3 4`.
pub(crate) fn path(points: &[(Px, Px)], closed: bool) -> String {
    let mut data = String::new();
    for (i, (x, y)) in points.iter().enumerate() {
        let command = if i == 0 { "M" } else { " L" };
        let _ = write!(data, "{command}{} {}", px(*x), px(*y));
    }
    if closed {
        data.push_str(" Z");
    }
    data
}

pub(crate) fn escape_into(out: &mut String, text: &str) {
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            c => out.push(allowed(c)),
        }
    }
}

/// Text for an element or an attribute of SVG or HTML.
pub(crate) fn escaped(text: &str) -> String {
    let mut out = String::new();
    escape_into(&mut out, text);
    out
}

/// XML 1.0 does not allow most control characters, nor the last two of the basic plane.
fn allowed(c: char) -> char {
    if c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}') { ' ' } else { c }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_have_at_most_one_decimal() {
        assert_eq!([0, 5, -5, 120, 1_234].map(px), ["0", "0.5", "-0.5", "12", "123.4"]);
    }

    #[test]
    fn text_and_attributes_are_escaped() {
        let mut svg = Svg::default();
        svg.text(&Element::new("text").attr("id", "a\"b"), "1 < 2 & 3\u{7}");
        assert_eq!(svg.finish(), "<text id=\"a&quot;b\">1 &lt; 2 &amp; 3 </text>\n");
    }
}
