//! Converts figures to PDF and PNG, with the fonts of this machine.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;

use partitura::internal::document::Problem;
use pdf_writer::{Content, Finish, Name, Pdf, Rect, Ref};
use reports::lang::Language;
use resvg::tiny_skia::{Pixmap, Transform};
use svg2pdf::usvg::fontdb::{Database, Family, Query};
use svg2pdf::{ConversionOptions, usvg};

/// A pixel of CSS in points.
const POINTS: f32 = 0.75;
/// A PNG has twice the pixels of its figure, as for a dense screen, but at most this many.
const PIXELS_MAX: f32 = 64e6;
/// The fonts that figures name; text in other fonts may not fit.
const FONTS: [&str; 6] =
    ["Inter", "Segoe UI", "Roboto", "Helvetica Neue", "Arial", "Liberation Sans"];

/// Sans-serif fonts with the signs ✓ and ✕.
const SIGN_FONTS: [&str; 4] =
    ["DejaVu Sans", "Segoe UI Symbol", "Arial Unicode MS", "Noto Sans Symbols 2"];

/// A format for programs that take no SVG.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cli) enum Picture {
    Png,
    Pdf,
}

impl Picture {
    pub(in crate::cli) const ALL: [(Self, &'static str); 2] =
        [(Self::Png, "png"), (Self::Pdf, "pdf")];

    pub(in crate::cli) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|(_, own)| *own == name).map(|(picture, _)| picture)
    }

    /// Converts a figure, in its light colors.
    pub(in crate::cli) fn of(self, svg: &str) -> Result<Vec<u8>, Problem> {
        match self {
            Self::Png => png(svg),
            Self::Pdf => pdf(&[svg.to_owned()]),
        }
    }
}

#[expect(clippy::float_arithmetic, reason = "the size of a picture is no part of a run")]
fn png(svg: &str) -> Result<Vec<u8>, Problem> {
    let tree = parse(svg, &options(&[svg])?)?;
    let size = tree.size();
    let scale = (PIXELS_MAX / (size.width() * size.height())).sqrt().min(2.0);
    let pixels = size.to_int_size().scale_by(scale);
    let pixmap = pixels.and_then(|pixels| Pixmap::new(pixels.width(), pixels.height()));
    let mut pixmap = pixmap.ok_or_else(|| failed("it has no valid size"))?;
    resvg::render(&tree, Transform::from_scale(scale, scale), &mut pixmap.as_mut());
    pixmap.encode_png().map_err(failed)
}

/// The PDF that comes with other files. If it cannot be made, those are written with a warning.
pub(in crate::cli) fn optional_pdf(name: &str, pictures: &[String]) -> Option<Vec<u8>> {
    let warn = |problem: Problem| {
        crate::cli::input::warn(&Problem {
            what: format!("{name} is not written: {}", problem.what),
            ..problem
        });
    };
    pdf(pictures).map_err(warn).ok()
}

/// A document with one page for each picture, in its size.
#[expect(clippy::float_arithmetic, reason = "the size of a picture is no part of a run")]
pub(in crate::cli) fn pdf(pictures: &[String]) -> Result<Vec<u8>, Problem> {
    let options = options(&pictures.iter().map(String::as_str).collect::<Vec<_>>())?;
    let mut pdf = Pdf::new();
    let mut ids = Ref::new(1);
    let root = ids.bump();
    let name = Name(b"Picture");
    let mut pages = Vec::new();
    for picture in pictures {
        let tree = parse(picture, &options)?;
        let (chunk, own) =
            svg2pdf::to_chunk(&tree, ConversionOptions::default()).map_err(failed)?;
        let mut renumbered = BTreeMap::new();
        pdf.extend(&chunk.renumber(|old| *renumbered.entry(old).or_insert_with(|| ids.bump())));
        let width = tree.size().width() * POINTS;
        let height = tree.size().height() * POINTS;
        let mut fill_page = Content::new();
        fill_page.transform([width, 0.0, 0.0, height, 0.0, 0.0]).x_object(name);
        let content = ids.bump();
        pdf.stream(content, &fill_page.finish());
        let id = ids.bump();
        let mut page = pdf.page(id);
        page.media_box(Rect::new(0.0, 0.0, width, height)).parent(root).contents(content);
        page.resources().x_objects().pair(name, renumbered[&own]);
        page.finish();
        pages.push(id);
    }
    pdf.pages(root).count(i32::try_from(pages.len()).map_err(failed)?).kids(pages);
    pdf.catalog(ids.bump()).pages(root);
    Ok(pdf.finish())
}

fn parse(svg: &str, options: &usvg::Options<'_>) -> Result<usvg::Tree, Problem> {
    usvg::Tree::from_str(&with_known_signs(svg, &options.fontdb), options).map_err(failed)
}

/// Without a font for ✓ and ✕, which would become boxes, takes signs that text fonts have.
fn with_known_signs(svg: &str, fonts: &Database) -> String {
    let families = SIGN_FONTS.map(Family::Name);
    if fonts.query(&Query { families: &families, ..Query::default() }).is_some() {
        return svg.to_owned();
    }
    svg.replace('✓', "√").replace('✕', "×")
}

fn options(pictures: &[&str]) -> Result<usvg::Options<'static>, Problem> {
    let mut fonts = Database::new();
    fonts.load_system_fonts();
    // A scenario can be written in Chinese, whatever the language of the program.
    let has_han = |picture: &&str| picture.contains(|c| ('\u{4e00}'..='\u{9fff}').contains(&c));
    let language = pictures.iter().any(has_han).then_some(Language::CHINESE);
    let names = language.map_or(FONTS.as_slice(), |language| language.fonts);
    let is_installed = |name: &&&str| {
        fonts.query(&Query { families: &[Family::Name(name)], ..Query::default() }).is_some()
    };
    // The converter would silently leave out all text.
    let Some(first) = names.iter().find(is_installed) else {
        return Err(failed("no suitable font is installed")
            .hint(format!("install one of {}", names.join(", "))));
    };
    fonts.set_sans_serif_family(*first);
    // Viewers draw the fill of a line as a hairline, which would join its dashes.
    let mut style = "line { fill: none }".to_owned();
    // For characters that the first font lacks, the converter would take any other one.
    style.extend(language.map(|_| format!("svg {{ font-family: '{}' }}", names.join("', '"))));
    Ok(usvg::Options {
        fontdb: Arc::new(fonts),
        style_sheet: Some(style),
        font_resolver: resolver(),
        ..usvg::Options::default()
    })
}

/// Prefers a sans-serif font for missing signs: the converter sets the whole label in that font.
fn resolver() -> usvg::FontResolver<'static> {
    let any = usvg::FontResolver::default_fallback_selector();
    let select_fallback: usvg::FallbackSelectionFn<'_> = Box::new(move |sign, tried, fonts| {
        let sans =
            fonts.query(&Query { families: &SIGN_FONTS.map(Family::Name), ..Query::default() });
        sans.filter(|id| "✓✕".contains(sign) && !tried.contains(id))
            .or_else(|| any(sign, tried, fonts))
    });
    usvg::FontResolver { select_fallback, ..usvg::FontResolver::default() }
}

fn failed(why: impl Display) -> Problem {
    Problem::new(format!("cannot convert the figure: {why}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signs_without_a_font_are_replaced() {
        assert_eq!(with_known_signs("✓ ok, ✕ lost", &Database::new()), "√ ok, × lost");
    }
}
