//! The versions of a key as a graph, as in figure 3 of the Dynamo paper.

use crate::figure::layout::{Inset, Plot, Shape, Tag};
use crate::figure::marks::values::of_key;
use crate::story::versions::Version;
use crate::story::{Scene, words};
use crate::svg::{Font, Px, Rect, Segment, Token, count_px};

/// The most versions in a graph, and in one of its columns.
const VERSIONS_MAX: usize = 10;
const COLUMN_MAX: usize = 3;
const BOX_HEIGHT: Px = 400;
const ROW: Px = 500;
/// The minimum and the maximum room for the arrows between two columns.
const GAP_MIN: Px = 300;
const GAP_MAX: Px = 1_100;

/// A version at its position.
struct Placed<'a> {
    version: Version<'a>,
    rect: Rect,
}

/// The graph of the first key with concurrent versions, if it fits between two edges.
pub(crate) fn inset(scene: &Scene<'_>, (left, right): (Px, Px), top: Px) -> Option<Inset> {
    let stored = scene.contents.iter().flat_map(|content| &content.versions);
    let columns = stored.map(|version| columns(scene, version.key)).find(|columns| {
        let highest = columns.iter().map(Vec::len).max().unwrap_or(0);
        (2..=COLUMN_MAX).contains(&highest) && columns.concat().len() <= VERSIONS_MAX
    })?;
    let width_of = |version: &Version<'_>| {
        Font::NOTE.width(&vector(scene, version)).max(Font::CELL.width(&of_key(&[*version]))) + 240
    };
    let width = columns.iter().flatten().map(width_of).max()?;
    let count = count_px(columns.len());
    let gap = ((right - left - width * count) / (count - 1).max(1)).min(GAP_MAX);
    if gap < GAP_MIN {
        return None;
    }
    let rows = count_px(columns.iter().map(Vec::len).max()?);
    let first = top + 170;
    let mut plot = Plot::default();
    let mut placed = Vec::new();
    for (column, index) in columns.iter().zip(0..) {
        let x = left + (width + gap) * index;
        let upper = first + (rows - count_px(column.len())) * ROW / 2;
        for (version, row) in column.iter().copied().zip(0..) {
            placed
                .push(Placed { version, rect: Rect::new(x, upper + ROW * row, width, BOX_HEIGHT) });
        }
        if column.len() > 1 {
            let note = concurrency(scene, column);
            let half = note.rect.w / 2;
            plot.tags.push(centered(
                note,
                (x + width / 2).max(left + half),
                first + ROW * rows + 30,
            ));
        }
    }
    for one in &placed {
        add_box(&mut plot, scene, one);
        plot.shapes.extend(arrows_to(one, &placed));
    }
    let key = columns[0][0].key;
    let heading = format!(
        "Versions of {key} with their vectors. An arrow leads to a write that had seen the version."
    );
    Some(Inset { id: "versions", heading, top, bottom: first + ROW * rows + 120, plot })
}

/// The versions of a key. Each stands in the first column after all that its writer had seen.
fn columns<'a>(scene: &Scene<'a>, key: &str) -> Vec<Vec<Version<'a>>> {
    let mut rest: Vec<Version<'a>> = Vec::new();
    for version in scene.contents.iter().flat_map(|content| &content.versions) {
        if version.key == key && !rest.contains(version) {
            rest.push(*version);
        }
    }
    let mut columns = Vec::new();
    loop {
        let is_next = |version: &Version<'a>| !rest.iter().any(|other| version.has_seen(other));
        let (column, later): (Vec<_>, Vec<_>) = rest.iter().copied().partition(is_next);
        if column.is_empty() {
            return columns;
        }
        columns.push(column);
        rest = later;
    }
}

/// `[n1:2, n2:1]`.
fn vector(scene: &Scene<'_>, version: &Version<'_>) -> String {
    let entry = |(node, number)| format!("{}:{number}", words::name(&scene.trace.node_list, node));
    format!("[{}]", version.vector().into_iter().map(entry).collect::<Vec<_>>().join(", "))
}

/// What the replicas make of concurrent versions.
fn concurrency(scene: &Scene<'_>, column: &[Version<'_>]) -> Tag {
    let mut contents = scene.contents.iter();
    if contents.any(|content| column.iter().all(|version| content.versions.contains(version))) {
        Tag::new("concurrent: kept as siblings", Font::LABEL, Token::Ink)
    } else {
        Tag::new("concurrent, but never kept together", Font::LABEL, Token::Fault)
    }
}

fn centered(tag: Tag, x: Px, y: Px) -> Tag {
    Tag { rect: Rect::around(x, y, tag.rect.w, tag.rect.h), ..tag }
}

/// Adds the box of a version, in the hue of the lanes that store it alone.
fn add_box(plot: &mut Plot, scene: &Scene<'_>, &Placed { version, rect }: &Placed<'_>) {
    let alone = scene.contents.iter().find(|content| content.versions == [version]);
    let hue = if version.value.is_some() { alone.map_or(0, |content| content.number) } else { 0 };
    let ink = Token::of_epoch(hue);
    plot.shapes.push(Shape::Frame(rect, Token::tint_of_epoch(hue), ink));
    let value = Tag::new(of_key(&[version]), Font::CELL, ink);
    plot.tags.push(centered(value, rect.mid_x(), rect.y + 115));
    let vector = Tag::new(vector(scene, &version), Font::NOTE, Token::Ink);
    plot.tags.push(centered(vector, rect.mid_x(), rect.y + 285));
}

/// The arrows from the last versions that the writer of one had seen.
fn arrows_to(later: &Placed<'_>, all: &[Placed<'_>]) -> Vec<Shape> {
    let seen = all.iter().filter(|other| later.version.has_seen(&other.version));
    let last = seen.clone().filter(|one| !seen.clone().any(|it| it.version.has_seen(&one.version)));
    let arrow = |earlier: &Placed<'_>| {
        let from = earlier.rect;
        let to = later.rect;
        // Arrows from different rows end apart.
        let end = to.mid_y() + (from.mid_y() - to.mid_y()) / 5;
        Shape::Pointer(Segment::new((from.right(), from.mid_y()), (to.x - 10, end)))
    };
    last.map(arrow).collect()
}
