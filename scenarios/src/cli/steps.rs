//! The files of `--preset steps`: one picture for each step, and a PDF of them all.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::path::Path;
use std::sync::Arc;

use partitura::document::Problem;
use pdf_writer::{Content, Finish, Name, Pdf, Rect, Ref};
use reports::Report;
use svg2pdf::usvg::fontdb::{Database, Family, Query};
use svg2pdf::{ConversionOptions, usvg};

use super::files::Files;

pub(super) const PDF: &str = "steps.pdf";
/// The size of a page in points.
const PAGE: (f32, f32) = (960.0, 540.0);
/// The fonts that figures name; text in other fonts may not fit.
const FONTS: [&str; 6] =
    ["Inter", "Segoe UI", "Roboto", "Helvetica Neue", "Arial", "Liberation Sans"];

/// Sans-serif fonts with the signs ✓ and ✕.
const SIGN_FONTS: [&str; 4] =
    ["DejaVu Sans", "Segoe UI Symbol", "Arial Unicode MS", "Noto Sans Symbols 2"];

/// Adds the pictures and the PDF to the files in `folder`.
pub(super) fn add(files: &mut Files, folder: &Path, report: &Report) -> Result<(), Problem> {
    let pictures = reports::figure::steps(report);
    let mut fonts = Database::new();
    fonts.load_system_fonts();
    files.add(folder.join(PDF), pdf(&pictures, fonts)?);
    for (picture, number) in pictures.into_iter().zip(1..) {
        files.add(folder.join(format!("step-{number}.svg")), picture);
    }
    Ok(())
}

/// A document with one page for each picture.
fn pdf(pictures: &[String], fonts: Database) -> Result<Vec<u8>, Problem> {
    let language = reports::lang::current();
    let names = language.map_or(FONTS.as_slice(), |language| language.fonts);
    let families: Vec<_> = names.iter().copied().map(Family::Name).collect();
    // The converter would silently leave out all text.
    if fonts.query(&Query { families: &families, ..Query::default() }).is_none() {
        return Err(failed("no suitable font is installed")
            .hint(format!("install one of {}", names.join(", "))));
    }
    // Viewers draw the fill of a line as a hairline, which would join its dashes.
    let mut style = "line { fill: none }".to_owned();
    // For characters that the first font lacks, the converter would take any other one.
    style.extend(language.map(|_| format!("svg {{ font-family: '{}' }}", names.join("', '"))));
    let options = usvg::Options {
        fontdb: Arc::new(fonts),
        style_sheet: Some(style),
        font_resolver: resolver(),
        ..usvg::Options::default()
    };
    let (mut pdf, mut ids) = (Pdf::new(), Ref::new(1));
    let (root, content, name) = (ids.bump(), ids.bump(), Name(b"Picture"));
    let mut fill_page = Content::new();
    fill_page.transform([PAGE.0, 0.0, 0.0, PAGE.1, 0.0, 0.0]).x_object(name);
    pdf.stream(content, &fill_page.finish());
    let mut pages = Vec::new();
    for picture in pictures {
        let tree = usvg::Tree::from_str(picture, &options).map_err(failed)?;
        let (chunk, own) =
            svg2pdf::to_chunk(&tree, ConversionOptions::default()).map_err(failed)?;
        let mut renumbered = BTreeMap::new();
        pdf.extend(&chunk.renumber(|old| *renumbered.entry(old).or_insert_with(|| ids.bump())));
        let id = ids.bump();
        let mut page = pdf.page(id);
        page.media_box(Rect::new(0.0, 0.0, PAGE.0, PAGE.1)).parent(root).contents(content);
        page.resources().x_objects().pair(name, renumbered[&own]);
        page.finish();
        pages.push(id);
    }
    pdf.pages(root).count(i32::try_from(pages.len()).map_err(failed)?).kids(pages);
    pdf.catalog(ids.bump()).pages(root);
    Ok(pdf.finish())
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
    Problem::new(format!("cannot write `{PDF}`: {why}"))
}
