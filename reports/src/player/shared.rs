//! The players of a gallery, which share their script and their style.

use std::fmt::Write;

use super::page::{common_style, escaped, page_with_style, translated};
use super::{ENGINE_LINK, STYLE, data_elements, packed, run_data_by_size, script};
use crate::figure::{self, Drawing};
use crate::lang::translate;
use crate::preset::{Options, Preset, Theme};
use crate::report::Report;
use crate::story::Story;

const SCRIPT_FILE: &str = "player.js";
const STYLE_FILE: &str = "player.css";
/// The title can be the answer to a question, and the script of the player loads later.
const HIDE_TITLE: &str = "document.documentElement.dataset.headline = document.title; \
                          if (/[#&]question=/.test(location.hash)) document.title = '…';";
/// A longer run keeps the events nearest to its story: long runs would be most of a gallery.
const RUN_BYTES_MAX: usize = 70_000;
/// More events rarely fit into these bytes, and packing them in vain takes long.
const EVENTS_MAX: usize = 3_000;
/// A run keeps this many events, whatever their size.
const EVENTS_MIN: usize = 500;
/// Higher levels take much longer and gain little.
const COMPRESSION_LEVEL: u8 = 5;

/// The paths and texts of the files that all players load.
pub(super) fn files() -> [(String, String); 2] {
    let style = common_style() + STYLE;
    [(SCRIPT_FILE.to_owned(), script()), (STYLE_FILE.to_owned(), style)]
}

/// A link to a page of a site.
#[derive(Clone, Debug)]
pub struct Link {
    /// The address, from the root of the site.
    pub path: String,
    /// The text, in the language of the site.
    pub title: String,
}

impl Link {
    /// The link with the same text to a page in the folder that this one leads to.
    #[must_use]
    pub fn join(&self, page: &str) -> Self {
        Self { path: format!("{}{page}", self.path), title: self.title.clone() }
    }
}

/// The place of a lesson in a course.
#[derive(Clone, Debug, Default)]
pub struct Place {
    /// The player of the lesson before it.
    pub previous: Option<Link>,
    /// The page of its chapter.
    pub chapter: Option<Link>,
    /// The player of the lesson after it.
    pub next: Option<Link>,
    /// The same player in the other language.
    pub twin: Option<Link>,
}

impl Place {
    fn html(&self, root: &str) -> String {
        let mut links = String::new();
        for (class, link) in [
            ("twin", &self.twin),
            ("previous", &self.previous),
            ("chapter", &self.chapter),
            ("next", &self.next),
        ] {
            if let Some(Link { path, title }) = link {
                let [path, title] = [path, title].map(|text| escaped(text));
                let _ = write!(links, "<a class=\"{class}\" href=\"{root}{path}\">{title}</a>");
            }
        }
        if links.is_empty() {
            return links;
        }
        format!("<nav id=\"course\" aria-label=\"{}\">{links}</nav>\n", translated("Course"))
    }
}

/// The player of a run with the links of its place, for a page two folders below the files of its
/// gallery.
pub fn course_player(report: &Report, place: &Place) -> String {
    let figure = figure::side_by_side(&[report], Preset::Figure, &[]).concat();
    let story = Story::of(report);
    player_page(report, place, &small_run(report, &story, &figure))
}

/// The figure of a run as SVG, and its [`course_player`]. They share one layout if they can.
pub fn figure_and_player(report: &Report, place: &Place) -> (String, String) {
    let drawing = if report.preset == Preset::Figure { Drawing::of(report) } else { None };
    let Some(Drawing { file, in_player, story }) = drawing else {
        let options = Options::on(report.preset).in_theme(Theme::Auto);
        return (figure::render(report, &options).svg, course_player(report, place));
    };
    (file, player_page(report, place, &small_run(report, &story, &in_player)))
}

fn player_page(report: &Report, place: &Place, packed_run: &str) -> String {
    let links = place.html("../../");
    let data = data_elements(report, packed_run);
    let notice = translated("This page needs the other files of its gallery.");
    let body = format!(
        "<script>{HIDE_TITLE}</script>\n\
         <link rel=\"stylesheet\" href=\"../../{STYLE_FILE}\">\n{links}\
         <p id=\"alone\" hidden>{notice}</p>\n{data}\
         <script src=\"../../{SCRIPT_FILE}\" onerror=\"alone.hidden = false\"></script>\n"
    );
    page_with_style(&report.headline(), "", &body)
}

/// The laboratory, in the root of a site. `data` is `LabData` of `web/types.d.ts`, as JSON.
pub fn laboratory_page(data: &str, twin: Option<Link>) -> String {
    let course = Link { path: "index.html".to_owned(), title: translate("Course").into_owned() };
    let links = Place { chapter: Some(course), twin, ..Place::default() }.html("");
    let data = super::laboratory_data(data);
    let body = format!(
        "<link rel=\"stylesheet\" href=\"{STYLE_FILE}\">\n{links}{data}\
         {ENGINE_LINK}\"engine.js\"></script>\n<script src=\"{SCRIPT_FILE}\"></script>\n"
    );
    page_with_style("Laboratory", "", &body)
}

/// The packed run, with as many events as fit.
fn small_run(report: &Report, story: &Story, figure: &str) -> String {
    let run_data = run_data_by_size(report, story, figure);
    let mut events_max = EVENTS_MAX;
    loop {
        let run = run_data(events_max);
        let events = run.events.count().min(events_max);
        let text = packed(&serde_json::to_string(&[run]).unwrap_or_default(), COMPRESSION_LEVEL);
        if text.len() <= RUN_BYTES_MAX || events <= EVENTS_MIN {
            return text;
        }
        // A part of the size does not depend on the events, so the aim is below the limit.
        let fitting = events.saturating_mul(RUN_BYTES_MAX / 10 * 9) / text.len();
        events_max = fitting.max(EVENTS_MIN);
    }
}
