//! All sets of replicas that could have answered a read, and what each would have returned.

use sim_engine::NodeId;

use super::page::{HEADING, NOTE, text};
use super::panel::Panel;
use crate::figure::layout::{Anchor, Layout, Shape, epoch_sign};
use crate::story::Op;
use crate::svg::{Font, Px, Rect, Segment, Token, count_px};

/// More sets are counted instead of drawn.
const DRAWN_MAX: usize = 10;
const ROW: Px = 230;

/// A replica with its version.
type Replica = (NodeId, u64);

/// All subsets of a size, in lexicographic order.
fn subsets(replicas: &[Replica], size: usize) -> Vec<Vec<Replica>> {
    if size == 0 {
        return vec![Vec::new()];
    }
    let beginning_at = |first: usize| {
        let rests = subsets(&replicas[first + 1..], size - 1).into_iter();
        rests.map(move |rest| [vec![replicas[first]], rest].concat())
    };
    (0..replicas.len()).flat_map(beginning_at).collect()
}

/// Places a line from `(x, y)` through a dot for each height and version.
pub(super) fn place_replies(
    layout: &mut Layout,
    (x, y): (Px, Px),
    dots: &[(Px, u64)],
    newest: u64,
) {
    let end = dots.iter().map(|(dot, _)| *dot).max_by_key(|dot| (dot - y).abs()).unwrap_or(y);
    layout.plot.shapes.push(Shape::Line(Segment::new((x, y), (x, end)), Token::Ink, 17));
    for &(y, epoch) in dots {
        layout.plot.shapes.push(Shape::Reply { at: (x, y), epoch, is_newest: epoch == newest });
    }
}

/// The read sets of one run.
struct Table<'t> {
    panel: &'t Panel<'t>,
    replicas: Vec<Replica>,
    sets: Vec<Vec<Replica>>,
    /// The replies that the reader received.
    actual: &'t [Replica],
    reader: String,
    newest: u64,
}

/// Places the sets that are as large as the `actual` one below a panel. Returns where they end.
pub(super) fn place(
    layout: &mut Layout,
    panel: &Panel<'_>,
    read: &Op<'_>,
    actual: &[Replica],
    newest: u64,
) -> Px {
    let scene = panel.scene;
    let servers = panel.lanes.iter().map(|(id, _)| *id).filter(|id| !scene.is_client(*id));
    let replicas: Vec<Replica> =
        servers.filter_map(|id| Some((id, scene.standing(id, read.from)?.epoch))).collect();
    let sets = subsets(&replicas, actual.len());
    let table = Table { panel, replicas, sets, actual, reader: panel.name(read.client), newest };
    let left = panel.area().x;
    let top = panel.area().bottom() + 330;
    layout.plot.tags.push(text(&table.heading(), (left, top), Anchor::Start, HEADING));
    if table.sets.len() <= DRAWN_MAX {
        table.place_sets(layout, top + 310)
    } else {
        table.place_counts(layout, top + 310)
    }
}

impl Table<'_> {
    fn copies(&self, set: &[Replica]) -> usize {
        set.iter().filter(|(_, version)| *version == self.newest).count()
    }

    /// The number of sets with this many copies of the newest version.
    fn with(&self, copies: usize) -> usize {
        self.sets.iter().filter(|set| self.copies(set) == copies).count()
    }

    fn heading(&self) -> String {
        let result = match (self.with(0), self.sets.len()) {
            (0, 1) => "the only read set finds it".to_owned(),
            (_, 1) => "the only read set misses it".to_owned(),
            (0, all) => format!("all {all} read sets find it"),
            (1, all) => format!("1 of {all} read sets misses it"),
            (some, all) => format!("{some} of {all} read sets miss it"),
        };
        let sign = epoch_sign(self.panel.scene, self.newest);
        let copies = self.copies(&self.replicas);
        let all = self.replicas.len();
        format!("{sign} on {copies} of {all} when {} reads: {result}", self.reader)
    }

    /// One column a set, with a frame around the actual one.
    fn place_sets(&self, layout: &mut Layout, top: Px) -> Px {
        let area = self.panel.area();
        let y = |id: NodeId| top + ROW * count_px(self.replicas.partition_point(|it| it.0 < id));
        for &(id, _) in &self.replicas {
            let at = (area.x - 110, y(id));
            layout.plot.tags.push(text(
                &self.panel.name(id),
                at,
                Anchor::End,
                (Font::OP, Token::Ink),
            ));
            let line = Segment::new((area.x, at.1), (area.right(), at.1));
            layout.plot.shapes.push(Shape::Line(line, Token::Grid, 10));
        }
        let results = top + ROW * count_px(self.replicas.len()) + 30;
        layout.plot.tags.push(text("result", (area.x - 110, results), Anchor::End, NOTE));
        let pitch = area.w / count_px(DRAWN_MAX);
        for (set, n) in self.sets.iter().zip(0..) {
            let x = area.x + pitch / 2 + pitch * n;
            let result = set.iter().map(|(_, version)| *version).max().unwrap_or(0);
            if set.iter().all(|replica| self.actual.contains(replica)) {
                let frame = Rect::new(x - 170, top - 140, 340, results - top + 270);
                layout.plot.shapes.push(if result == self.newest {
                    Shape::Frame(frame, Token::Bg, Token::Ink)
                } else {
                    Shape::Frame(frame, Token::FaultTint, Token::Fault)
                });
                layout.plot.tags.push(text(
                    &self.reader,
                    (x, results + 260),
                    Anchor::Middle,
                    HEADING,
                ));
            }
            let dots: Vec<_> = set.iter().map(|(id, version)| (y(*id), *version)).collect();
            place_replies(layout, (x, dots[0].0), &dots, self.newest);
            let sign = epoch_sign(self.panel.scene, result);
            let hue = Token::of_epoch(result);
            layout.plot.tags.push(text(&sign, (x, results), Anchor::Middle, (Font::CELL, hue)));
        }
        results + 450
    }

    /// One row for each number of copies that a set can have.
    fn place_counts(&self, layout: &mut Layout, top: Px) -> Px {
        let left = self.panel.area().x + 90;
        let size = self.actual.len();
        let mut y = top;
        let older = self.replicas.iter().map(|it| it.1).filter(|it| *it < self.newest).max();
        for copies in (0..=size).rev().filter(|copies| self.with(*copies) > 0) {
            for n in 0..size {
                let at = (left + 200 * count_px(n), y);
                let is_newest = n < copies;
                let epoch = if is_newest { self.newest } else { older.unwrap_or(0) };
                layout.plot.shapes.push(Shape::Reply { at, epoch, is_newest });
            }
            let count = format!("{} of {} sets", self.with(copies), self.sets.len());
            let (words, style) = if copies == self.copies(self.actual) {
                (format!("{count}, including that of {}", self.reader), (Font::OP, Token::Ink))
            } else {
                (count, NOTE)
            };
            layout.plot.tags.push(text(
                &words,
                (left + 200 * count_px(size), y),
                Anchor::Start,
                style,
            ));
            y += ROW;
        }
        y
    }
}
