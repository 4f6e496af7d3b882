//! A picture with an origin of its own, which a page can place anywhere.

use super::shapes::{line, rect};
use super::{Element, Font, Px, Rect, Segment, Svg, Token, path, px};

/// A position: x and y.
pub(crate) type Point = (Px, Px);

/// Shapes and texts; later ones cover earlier ones.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sketch {
    pub(crate) height: Px,
    parts: Vec<Part>,
}

#[derive(Clone, Debug)]
enum Part {
    Shape(Element),
    /// It is translated when it is drawn.
    Text(Element, String),
    Group(Element, Vec<Self>),
}

/// The appearance of a text.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Style {
    pub(crate) font: Font,
    ink: Token,
    anchor: &'static str,
}

impl Style {
    /// A text that begins at its position.
    pub(crate) const fn new(font: Font, ink: Token) -> Self {
        Self { font, ink, anchor: "start" }
    }

    pub(crate) const fn centered(self) -> Self {
        Self { anchor: "middle", ..self }
    }

    pub(crate) const fn ending(self) -> Self {
        Self { anchor: "end", ..self }
    }
}

impl Sketch {
    pub(crate) fn put(&mut self, shape: Element) {
        self.parts.push(Part::Shape(shape));
    }

    /// Writes a line of text whose middle is at the height `y`.
    pub(crate) fn write(&mut self, text: &str, (x, y): Point, style: Style) {
        if text.is_empty() {
            return;
        }
        let element = Element::new("text")
            .px("x", x)
            .px("y", y + style.font.size * 35 / 100)
            .px("font-size", style.font.size)
            .attr("font-weight", &style.font.weight.to_string())
            .attr("text-anchor", style.anchor)
            .fill(style.ink);
        self.parts.push(Part::Text(element, text.to_owned()));
    }

    /// Writes lines below each other. Returns the height of the next one.
    pub(crate) fn paragraph(&mut self, lines: &[String], (x, mut y): Point, style: Style) -> Px {
        for text in lines {
            self.write(text, (x, y), style);
            y += style.font.leading();
        }
        y
    }

    /// Draws a rectangle with round corners.
    pub(crate) fn tile(&mut self, area: Rect, ground: Token, edge: Token) {
        self.put(rect(area).attr("rx", "3").fill(ground).stroke(edge, 12));
    }

    pub(crate) fn disc(&mut self, (x, y): Point, radius: Px, ground: Token, edge: Token) {
        let circle = Element::new("circle").px("cx", x).px("cy", y).px("r", radius);
        self.put(circle.fill(ground).stroke(edge, 14));
    }

    pub(crate) fn line(&mut self, from: Point, to: Point, ink: Token, width: Px) {
        self.put(line(from, to).stroke(ink, width));
    }

    /// Draws a curve from the first point to the last one, bent toward the second.
    pub(crate) fn curve(&mut self, points: [Point; 3], ink: Token, width: Px) {
        let [from, control, to] = points.map(|(x, y)| format!("{} {}", px(x), px(y)));
        let curve = Element::new("path").attr("d", &format!("M{from} Q{control} {to}"));
        self.put(curve.attr("fill", "none").stroke(ink, width));
    }

    /// Draws the head of an arrow at the end of a line.
    pub(crate) fn tip(&mut self, shaft: Segment, length: Px, ink: Token) {
        let half = length * 45 / 100;
        let corners =
            [shaft.near_end(0, 0), shaft.near_end(length, half), shaft.near_end(length, -half)];
        self.put(Element::new("path").attr("d", &path(&corners, true)).fill(ink));
    }

    pub(crate) fn cross(&mut self, (x, y): Point, arm: Px) {
        self.line((x - arm, y - arm), (x + arm, y + arm), Token::Fault, 22);
        self.line((x - arm, y + arm), (x + arm, y - arm), Token::Fault, 22);
    }

    /// Adds another sketch with its origin at a position, and grows to contain it.
    pub(crate) fn insert(&mut self, other: Self, (x, y): Point) {
        let group = Element::new("g").attr("transform", &format!("translate({} {})", px(x), px(y)));
        self.height = self.height.max(y + other.height);
        self.parts.push(Part::Group(group, other.parts));
    }

    /// The sketch as a group of a class, by which pages and tests find it.
    pub(crate) fn of_class(self, class: &str) -> Self {
        let group = Element::new("g").attr("class", class);
        Self { height: self.height, parts: vec![Part::Group(group, self.parts)] }
    }

    /// The sketch enlarged to this many tenths of its size.
    pub(crate) fn scaled(self, tenths: Px) -> Self {
        let group = Element::new("g").attr("transform", &format!("scale({})", px(tenths)));
        Self { height: self.height * tenths / 10, parts: vec![Part::Group(group, self.parts)] }
    }

    pub(crate) fn draw(&self, svg: &mut Svg) {
        draw(&self.parts, svg);
    }
}

fn draw(parts: &[Part], svg: &mut Svg) {
    for part in parts {
        match part {
            Part::Shape(shape) => svg.put(shape),
            Part::Text(element, text) => svg.text(element, text),
            Part::Group(group, parts) => {
                svg.open(group);
                draw(parts, svg);
                svg.close("g");
            }
        }
    }
}
