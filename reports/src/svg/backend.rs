//! Text and colors of the theme for the SVG backend of plotters.

use std::collections::BTreeSet;

use plotters::prelude::{DrawingArea, SVGBackend, Text};
use plotters::style::text_anchor::{HPos, Pos, VPos};
use plotters::style::{IntoFont, RGBColor, TextStyle};

use super::{Token, tokens};

/// The backend divides font sizes by 1.24: these become 12 and 16 pixels.
pub(crate) const SMALL: f64 = 14.88;
pub(crate) const LARGE: f64 = 19.84;

pub(crate) type Area<'a> = DrawingArea<SVGBackend<'a>, plotters::coord::Shift>;

/// Writes text, vertically centered.
pub(crate) fn words(
    area: &Area<'_>,
    text: &str,
    at: (i32, i32),
    (size, ink, edge): (f64, Token, HPos),
) -> Result<(), Box<dyn std::error::Error>> {
    let font = ("sans-serif", size).into_font();
    let ink = color(ink);
    let style = TextStyle::from(font).color(&ink).pos(Pos::new(edge, VPos::Center));
    // The backend escapes markup, but leaves control characters.
    let text: String = crate::lang::translate(text).chars().map(super::allowed).collect();
    area.draw(&Text::new(text, at, style))?;
    Ok(())
}

/// The color of a token in the light theme.
pub(crate) fn color(token: Token) -> RGBColor {
    let hex = |from: usize| {
        let digits = token.light().get(from..from + 2).unwrap_or_default();
        u8::from_str_radix(digits, 16).unwrap_or(0)
    };
    RGBColor(hex(1), hex(3), hex(5))
}

/// Adds the name of its token to each color, for the dark theme.
pub(crate) fn themed(svg: &str) -> String {
    let mut out = svg.to_owned();
    let mut known = BTreeSet::new();
    for token in tokens().filter(|token| known.insert(token.light())) {
        for what in ["fill", "stroke"] {
            let color = format!("{what}=\"{}\"", token.light());
            out = out.replace(&color, &format!("{color} data-{what}=\"{}\"", token.name()));
        }
    }
    out
}
