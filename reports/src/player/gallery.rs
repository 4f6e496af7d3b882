//! The gallery: one page with the figures of many runs.

use std::fmt::Write;

use super::page::{escaped, page, translated};

/// A run in the gallery.
#[derive(Clone, Debug)]
pub struct Exhibit {
    /// The heading under which it is listed.
    pub group: String,
    /// The directory of its `figure.svg` and `report.html`, relative to the gallery.
    pub folder: String,
    /// The title of the run.
    pub title: String,
    /// The lesson.
    pub lesson: String,
    /// The command that repeats the run.
    pub command: String,
}

/// The page of all exhibits, by group.
pub fn gallery(exhibits: &[Exhibit]) -> String {
    let mut groups: Vec<&str> = Vec::new();
    for exhibit in exhibits {
        if !groups.contains(&exhibit.group.as_str()) {
            groups.push(&exhibit.group);
        }
    }
    let (mut links, mut sections) = (String::new(), String::new());
    for group in groups {
        let cards: Vec<String> =
            exhibits.iter().filter(|one| one.group == group).map(card).collect();
        let (group, count, cards) = (escaped(group), cards.len(), cards.concat());
        let _ = writeln!(links, "<a href=\"#{group}\">{group} ({count})</a>");
        let _ = writeln!(sections, "<h2 id=\"{group}\">{group}</h2>\n<div>\n{cards}</div>");
    }
    let title = "Partitura gallery";
    let [heading, about] =
        [title, "Each figure is one run. Open it to step through its events."].map(translated);
    let body = format!(
        "<header>\n<h1>{heading}</h1>\n<p>{about}</p>\n<nav>\n{links}</nav>\n</header>\n\
         <main>\n{sections}</main>\n"
    );
    page(title, include_str!("../../web/gallery.css"), &body)
}

fn card(exhibit: &Exhibit) -> String {
    let Exhibit { folder, title, lesson, command, .. } = exhibit;
    let [folder, title, lesson, command] =
        [folder, title, lesson, command].map(|text| escaped(text));
    let [player, figure] = ["Player", "Figure"].map(translated);
    format!(
        "<article>\n<h3>{title}</h3>\n<p>{lesson}</p>\n<code>{command}</code>\n\
         <p><a href=\"{folder}/report.html\">{player}</a> · \
         <a href=\"{folder}/figure.svg\">SVG</a></p>\n\
         <a href=\"{folder}/report.html\">\
         <img src=\"{folder}/figure.svg\" alt=\"{figure}: {title}\" loading=\"lazy\"></a>\n\
         </article>\n"
    )
}
