//! Text, lines and rectangles, and a page around them.

use super::{Element, Font, Px, Rect, Svg, Token, dark_style, px};

pub(crate) const SANS: &str =
    "Inter, 'Segoe UI', Roboto, 'Helvetica Neue', Arial, 'Liberation Sans', sans-serif";

/// A document with a title, a description and both themes.
pub(crate) fn page(size: (Px, Px), title: &str, about: &str, body: &str) -> String {
    scaled_page(size, size, title, about, body)
}

/// The same with a body of the size `content`, which is scaled to fit and centered.
pub(crate) fn scaled_page(
    (w, h): (Px, Px),
    content: (Px, Px),
    title: &str,
    about: &str,
    body: &str,
) -> String {
    let mut svg = Svg::default();
    let root = Element::new("svg").attr("xmlns", "http://www.w3.org/2000/svg").attr("role", "img");
    let root = root.attr("viewBox", &format!("0 0 {} {}", px(w), px(h)));
    svg.open(&root.px("width", w).px("height", h).fonts(SANS));
    svg.text(&Element::new("title"), title);
    svg.text(&Element::new("desc"), about);
    svg.put(&rect(Rect::new(0, 0, w, h)).fill(Token::Bg));
    let head = format!("{}<style>{}</style>\n", svg.finish(), dark_style());
    if content == (w, h) {
        return format!("{head}{body}</svg>\n");
    }
    let view = format!("0 0 {} {}", px(content.0), px(content.1));
    let mut inner = Svg::default();
    inner.open(&Element::new("svg").attr("viewBox", &view).px("width", w).px("height", h));
    format!("{head}{}{body}</svg>\n</svg>\n", inner.finish())
}

pub(crate) fn write(
    svg: &mut Svg,
    text: &str,
    (x, y): (Px, Px),
    (font, ink, anchor): (Font, Token, &str),
) {
    let element = Element::new("text")
        .px("x", x)
        .px("y", y)
        .px("font-size", font.size)
        .attr("font-weight", &font.weight.to_string())
        .attr("text-anchor", anchor)
        .fill(ink);
    svg.text(&element, text);
}

pub(crate) fn line((x1, y1): (Px, Px), (x2, y2): (Px, Px)) -> Element {
    Element::new("line").px("x1", x1).px("y1", y1).px("x2", x2).px("y2", y2)
}

pub(crate) fn rect(rect: Rect) -> Element {
    Element::new("rect").px("x", rect.x).px("y", rect.y).px("width", rect.w).px("height", rect.h)
}
