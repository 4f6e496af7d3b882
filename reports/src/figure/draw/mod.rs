//! Draws a layout; later elements cover earlier ones.

mod blocks;
mod insets;
mod lens;
mod marks;
mod node_faults;
mod panel;
mod plot;
mod rows;
mod shapes;

use sim_engine::VecMap;

use crate::figure::layout::{Layout, Plot};
use crate::preset::{SLIDE, SLIDE_TEXT};
use crate::svg::{Element, Font, Px, Rect, Svg, Token, dark_style, px, with_least_size};

const SANS: &str =
    "Inter, 'Segoe UI', Roboto, 'Helvetica Neue', Arial, 'Liberation Sans', sans-serif";
const MONO: &str = "'JetBrains Mono', 'SFMono-Regular', Consolas, 'DejaVu Sans Mono', monospace";

/// The SVG document during drawing, with the prefix of its ids.
struct Pen<'l> {
    svg: Svg,
    layout: &'l Layout,
    /// The plot that is being drawn: that of the layout, or of its lens.
    plot: &'l Plot,
    prefix: String,
    /// The ids and colors of the hatch patterns that have been used.
    hatches: VecMap<String, Token>,
}

/// Draws layouts below each other in one document.
pub(super) fn draw(pages: &[(&Layout, Px)], prefix: &str) -> String {
    let is_slide = pages.iter().any(|(layout, _)| layout.is_slide);
    with_least_size(if is_slide { SLIDE_TEXT } else { 0 }, || document(pages, prefix))
}

fn document(pages: &[(&Layout, Px)], prefix: &str) -> String {
    let Some((first, _)) = pages.first() else { return String::new() };
    let height = pages.iter().map(|(layout, y)| y + layout.height).max().unwrap_or(0);
    let mut pen = Pen {
        svg: Svg::default(),
        layout: first,
        plot: &first.plot,
        prefix: prefix.to_owned(),
        hatches: VecMap::new(),
    };
    pen.open(pages, height);
    for ((layout, y), n) in pages.iter().zip(0..) {
        (pen.layout, pen.plot) = (layout, &layout.plot);
        if n > 0 {
            pen.prefix = format!("{prefix}-{}", n + 1);
            let moved = Element::new("g").attr("transform", &format!("translate(0 {})", px(*y)));
            pen.svg.open(&moved);
        }
        pen.head();
        layout.sketch.draw(&mut pen.svg);
        pen.panel();
        pen.lens();
        pen.insets();
        pen.blocks();
        if n > 0 {
            pen.svg.close("g");
        }
    }
    pen.define_hatches();
    pen.svg.close("svg");
    // Inserted afterwards: the rules contain quotation marks, which the writer would escape.
    pen.svg.finish().replacen("<style></style>", &format!("<style>{}</style>", dark_style()), 1)
}

impl Pen<'_> {
    /// Opens the root element with title, description, style and background.
    fn open(&mut self, pages: &[(&Layout, Px)], height: Px) {
        let layout = self.layout;
        let view = view_box(layout, height);
        let size = if layout.is_slide { SLIDE } else { (view.w, view.h) };
        let x = px(view.x);
        let y = px(view.y);
        let w = px(view.w);
        let h = px(view.h);
        let hidden: u64 = pages.iter().flat_map(|(page, _)| page.losses_hidden.values()).sum();
        let root = Element::new("svg")
            .attr("xmlns", "http://www.w3.org/2000/svg")
            .attr("viewBox", &format!("{x} {y} {w} {h}"))
            .px("width", size.0)
            .px("height", size.1)
            .attr("role", "img")
            .attr("aria-labelledby", &format!("{} {}", self.id("title"), self.id("desc")))
            .fonts(SANS)
            .attr("data-lost-hidden", &hidden.to_string());
        self.svg.open(&root);
        let title = Element::new("title").attr("id", &self.id("title"));
        let titles = pages.iter().map(|(page, _)| page.title.join(" "));
        let titles: Vec<String> = titles.filter(|title| !title.is_empty()).collect();
        self.svg.text(&title, &titles.join(" / "));
        let desc = Element::new("desc").attr("id", &self.id("desc"));
        let descriptions: Vec<&str> = pages.iter().map(|(page, _)| page.desc.as_str()).collect();
        self.svg.text(&desc, descriptions.join(" ").trim_end());
        self.svg.text(&Element::new("style"), "");
        self.svg.put(&rect_element(view).fill(Token::Bg));
    }

    fn id(&self, name: &str) -> String {
        let safe: String = name.chars().map(|c| if c.is_whitespace() { '-' } else { c }).collect();
        format!("{}-{safe}", self.prefix)
    }

    fn group(&mut self, id: &str, class: &str, title: &str) {
        let id = self.id(id);
        self.svg.group(&id, class, &[], title);
    }

    fn end_group(&mut self) {
        self.svg.close("g");
    }

    /// The value of `fill` for hatches in this color.
    fn hatched(&mut self, token: Token) -> String {
        let id = self.id(&format!("hatch-{}", token.name()));
        let fill = format!("url(#{id})");
        self.hatches.insert(id, token);
        fill
    }

    fn define_hatches(&mut self) {
        self.svg.open(&Element::new("defs"));
        for (id, token) in std::mem::take(&mut self.hatches) {
            self.define_hatch(&id, token);
        }
        self.svg.close("defs");
    }

    fn define_hatch(&mut self, id: &str, token: Token) {
        let (pitch, width) = if token == Token::Fault { (70, 11) } else { (60, 20) };
        let pattern = Element::new("pattern")
            .attr("id", id)
            .px("width", pitch)
            .px("height", pitch)
            .attr("patternUnits", "userSpaceOnUse")
            .attr("patternTransform", "rotate(45)");
        self.svg.open(&pattern);
        let mut line = Element::new("line")
            .attr("x1", "0")
            .attr("y1", "0")
            .attr("x2", "0")
            .px("y2", pitch)
            .stroke(token, width);
        if token == Token::Fault {
            line = line.attr("stroke-opacity", ".55");
        }
        self.svg.put(&line);
        self.svg.close("pattern");
    }

    fn head(&mut self) {
        let layout = self.layout;
        let mut y = 340;
        for line in &layout.title {
            self.write(line, (280, y), (Font::TITLE, Token::Ink), "start");
            y += 260;
        }
        for line in &layout.finding {
            self.write(line, (280, y - 20), (Font::FINDING, Token::Fault), "start");
            y += 260;
        }
        y -= 40;
        for line in &layout.subtitle {
            self.write(line, (280, y), (Font::SUBTITLE, Token::Muted), "start");
            y += 170;
        }
    }

    /// Writes text at a baseline.
    fn write(&mut self, text: &str, at: (Px, Px), (font, ink): (Font, Token), anchor: &str) {
        if text.is_empty() {
            return;
        }
        let element = text_element(at, font, ink, anchor);
        self.svg.text(&element, text);
    }

    fn line(&mut self, from: (Px, Px), to: (Px, Px), (ink, width): (Token, Px), dash: &str) {
        let element = line_element(from, to).stroke(ink, width);
        let element =
            if dash.is_empty() { element } else { element.attr("stroke-dasharray", dash) };
        self.svg.put(&element);
    }
}

/// The view box. A slide keeps its aspect ratio if the content is higher.
fn view_box(layout: &Layout, height: Px) -> Rect {
    if !layout.is_slide {
        return Rect::new(0, 0, layout.width, height);
    }
    let (w, h) = SLIDE;
    if height <= h {
        return Rect::new(0, 0, w, h);
    }
    let wide = height * 16 / 9 + 1;
    Rect::new((layout.width - wide) / 2, 0, wide, height)
}

fn text_element((x, y): (Px, Px), font: Font, ink: Token, anchor: &str) -> Element {
    Element::new("text")
        .px("x", x)
        .px("y", y)
        .px("font-size", font.written_size())
        .attr("font-weight", &font.weight.to_string())
        .attr("text-anchor", anchor)
        .fill(ink)
}

fn line_element((x1, y1): (Px, Px), (x2, y2): (Px, Px)) -> Element {
    Element::new("line").px("x1", x1).px("y1", y1).px("x2", x2).px("y2", y2)
}

fn rect_element(rect: Rect) -> Element {
    Element::new("rect").px("x", rect.x).px("y", rect.y).px("width", rect.w).px("height", rect.h)
}
