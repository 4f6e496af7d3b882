//! The HTML within the Markdown of a page. It stays text, except for folded solutions.

use pulldown_cmark::Event;

/// The HTML that a text can use: each opening tag with its closing one. They are written exactly
/// so, which excludes other attributes.
const TAGS: [(&str, Option<&str>); 4] = [
    ("<details>", Some("</details>")),
    ("<details open>", Some("</details>")),
    ("<summary>", Some("</summary>")),
    ("<br>", None),
];

/// A filter for the HTML of one page.
#[derive(Debug, Default)]
pub(super) struct Tags {
    /// The closing tag of each element that has begun.
    open: Vec<&'static str>,
}

impl Tags {
    /// Keeps the known tags, drops comments, and shows everything else as text.
    pub(super) fn add(&mut self, raw: &str, events: &mut Vec<Event<'_>>) {
        let mut rest = raw;
        while let Some(start) = rest.find('<') {
            events.push(Event::Text(rest[..start].to_owned().into()));
            rest = &rest[start..];
            if let Some((tag, closing)) = TAGS.into_iter().find(|(tag, _)| rest.starts_with(tag)) {
                events.push(Event::InlineHtml(tag.into()));
                self.open.extend(closing);
                rest = &rest[tag.len()..];
            } else if let Some(tag) = self.open.pop_if(|tag| rest.starts_with(*tag)) {
                events.push(Event::InlineHtml(tag.into()));
                rest = &rest[tag.len()..];
            } else if rest.starts_with("<!--") {
                rest = rest.split_once("-->").map_or("", |(_comment, after)| after);
            } else {
                events.push(Event::Text("<".into()));
                rest = &rest[1..];
            }
        }
        events.push(Event::Text(rest.to_owned().into()));
    }

    /// An element that a text leaves open must not enclose what the site adds.
    pub(super) fn close(&mut self, events: &mut Vec<Event<'_>>) {
        while let Some(tag) = self.open.pop() {
            events.push(Event::InlineHtml(tag.into()));
        }
    }
}
