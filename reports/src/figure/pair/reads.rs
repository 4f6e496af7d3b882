//! Quorum reads after a write: two runs side by side, the same operation at the same x.
//!
//! A quorum read is a message of a client to several servers, whose replies carry versions.

use sim_engine::{Ending, EventId, EventKind, Instant, NodeId, Operation};

use super::fan::Fan;
use super::page::{self, NOTE, text};
use super::panel::Panel;
use super::read_sets::{self, place_replies};
use super::runs::Pair;
use crate::figure::captions::{MARGIN, hidden_count};
use crate::figure::layout::{
    Anchor, BarStyle, Head, Layout, LegendMark, OP_HALF, OpEnd, Shape, epoch_sign,
};
use crate::figure::marks::clients::ending;
use crate::preset::Preset;
use crate::story::{Op, Scene, words};
use crate::svg::{Font, Px, Segment, Token, count_px};

/// The maximum number of reads, and of rounds in an operation.
const READS_MAX: usize = 2;
const ROUNDS_MAX: usize = 2;
/// The distance of two rounds of an operation.
const ROUND: Px = 620;

/// An operation with its rounds of messages.
struct Access<'s> {
    op: &'s Op<'s>,
    rounds: Vec<Fan<'s>>,
}

impl<'s> Access<'s> {
    fn of(scene: &'s Scene<'s>, op: &'s Op<'s>) -> Option<Self> {
        let during = op.invoked..end(op).1;
        let rounds = Fan::all(scene, |sent| sent.from == op.client && during.contains(&sent.id));
        let is_to_many = rounds.first()?.0.len() > 1;
        (is_to_many && rounds.len() <= ROUNDS_MAX).then_some(Self { op, rounds })
    }

    /// The servers whose replies to the first round count, with their versions.
    fn versions(&self, scene: &'s Scene<'s>) -> Vec<(NodeId, u64)> {
        let until = self.rounds.get(1).map_or(end(self.op).1, |next| next.first().id);
        let replies = self.rounds[0].replies(scene, until);
        replies.iter().filter_map(|reply| Some((reply.from, reply.epoch?))).collect()
    }

    /// The highest version that the operation has read or written.
    fn version(&self, scene: &'s Scene<'s>) -> u64 {
        let read = self.versions(scene).into_iter().map(|(_, version)| version);
        read.chain(self.rounds.iter().filter_map(|round| round.first().epoch)).max().unwrap_or(0)
    }
}

fn end(op: &Op<'_>) -> (Instant, EventId) {
    op.end.map_or((Instant::NEVER, EventId(u64::MAX)), |(at, event, _)| (at, event))
}

/// The last write, and the last reads after it that do not overlap. `None` unless one client writes
/// one key, so that a version identifies a value, and these operations explain every change.
fn accesses<'s>(scene: &'s Scene<'s>) -> Option<Vec<Access<'s>>> {
    let write = scene.ops.iter().rfind(|op| matches!(op.operation, Operation::Write { .. }))?;
    let Operation::Write { key: written, .. } = write.operation else { return None };
    let is_one_register = scene.ops.iter().all(|op| match op.operation {
        Operation::Write { key, .. } => key == written && op.client == write.client,
        other => matches!(other, Operation::Read { key } if key == written),
    });
    let mut ops = vec![write];
    for op in scene.ops.iter().rev().take_while(|op| op.invoked > write.invoked) {
        if ops.len() <= READS_MAX && ops.get(1).is_none_or(|next| end(op).0 < next.from) {
            ops.insert(1, op);
        }
    }
    let all: Vec<_> = ops.iter().map(|op| Access::of(scene, op)).collect::<Option<_>>()?;
    let rounds = all.iter().flat_map(|access| &access.rounds);
    let deliveries: Vec<_> = rounds.flat_map(|round| round.deliveries(scene)).collect();
    let is_explained = scene.events().filter(|event| event.id > write.invoked).all(|event| {
        !matches!(event.what, EventKind::StateChanged(_))
            || event.cause.is_some_and(|cause| deliveries.contains(&cause))
    });
    let are_reads = all.windows(2).all(|two| {
        matches!(two[1].op.end, Some((_, _, Ending::Ok(_))))
            && !two[1].versions(scene).is_empty()
            && two[0].rounds.iter().all(|round| round.settled(scene) <= two[1].op.from)
    });
    (is_one_register && is_explained && are_reads && all.len() > 1).then_some(all)
}

/// The layout, if the same clients write and read quorums in both runs.
pub(super) fn lay_out(pair: &Pair<'_>) -> Option<Layout> {
    let runs = [accesses(&pair.scenes[0])?, accesses(&pair.scenes[1])?];
    let clients = |run: usize| runs[run].iter().map(|it| it.op.client).collect::<Vec<_>>();
    let newest = runs[0][0].version(&pair.scenes[0]);
    let sign = epoch_sign(&pair.scenes[0], newest);
    if clients(0) != clients(1) || sign.is_empty() || newest != runs[1][0].version(&pair.scenes[1])
    {
        return None;
    }
    let how = format!(
        "{} creates {sign}. A line with dots is one read. The axis shows order, not time.",
        words::capital(&runs[0][0].op.operation.to_string())
    );
    let how = match pair.scenes[0].ops.len() - runs[0].len() {
        0 => how,
        hidden => format!("{how} {}", hidden_count(hidden, "operation")),
    };
    let (mut layout, top) = page::begin(pair, Preset::Figure.width(), &how);
    let lanes = lanes(pair, &clients(0), top + 430);
    let captions = pair.captions(|run, step| {
        (runs[run][0].op.from..pair.scenes[run].trace.end).contains(&step.at)
            && step.node.is_none_or(|node| lanes.iter().any(|(id, _)| *id == node))
    });
    let names = lanes.iter().map(|(id, _)| pair.scenes[0].trace.node_list.name(*id));
    let names = names.map(|name| Font::LANE.width(name)).fold(330, Px::max) + 110;
    let half = layout.width / 2 - 100;
    let mut bottom = top;
    for (run, (accesses, scene)) in runs.iter().zip(&pair.scenes).enumerate() {
        let x = MARGIN + half * count_px(run);
        let across = (x + names, x + half - 600);
        let panel = place_run(&mut layout, scene, accesses, lanes.clone(), across);
        let last = accesses.last()?;
        let reader = panel.name(last.op.client);
        let result = epoch_sign(scene, last.version(scene));
        let result = if result.is_empty() { "nothing" } else { &result };
        page::name_run(&mut layout, pair, run, (x, top), &format!("{reader} returns {result}"));
        panel.place_discs(&mut layout, &captions[0]);
        panel.place_discs(&mut layout, &captions[run + 1]);
        let below = read_sets::place(&mut layout, &panel, last.op, &last.versions(scene), newest);
        bottom = bottom.max(below);
    }
    let older = layout.plot.bars.iter().map(|bar| bar.epoch).filter(|epoch| *epoch < newest).max();
    let older = older.unwrap_or(0);
    let word = pair.scenes[0].trace.lexicon.epoch;
    let marks = vec![
        (LegendMark::Role(BarStyle::Solid, newest), format!("has {sign}")),
        (LegendMark::Role(BarStyle::Thin, older), format!("has an older {word}")),
        (LegendMark::Reply(newest, true), format!("replies with {sign}")),
        (LegendMark::Reply(older, false), format!("replies with an older {word}")),
        (LegendMark::Delivered, "write".to_owned()),
    ];
    Some(page::finish(layout, pair, &captions, marks, bottom))
}

/// The writer above the servers, the readers below.
fn lanes(pair: &Pair<'_>, clients: &[NodeId], top: Px) -> Vec<(NodeId, Px)> {
    let mut lanes = vec![(clients[0], top)];
    for node in pair.servers.iter().chain(clients) {
        let (last, y) = lanes[lanes.len() - 1];
        let is_border = clients.contains(&last) != clients.contains(node);
        if lanes.iter().all(|(id, _)| id != node) {
            lanes.push((*node, y + if is_border { 560 } else { 340 }));
        }
    }
    lanes
}

/// Places the lanes of a run. Each operation has an equal share of the width.
fn place_run<'s>(
    layout: &mut Layout,
    scene: &'s Scene<'s>,
    accesses: &[Access<'s>],
    lanes: Vec<(NodeId, Px)>,
    (left, right): (Px, Px),
) -> Panel<'s> {
    let share = (right - left) / count_px(accesses.len());
    let start = |index: usize| left + 200 + share * count_px(index);
    let mut knots = vec![(accesses[0].op.from, left), (scene.trace.end, right)];
    let mut fans = Vec::new();
    for (index, access) in accesses.iter().enumerate() {
        let rounds = access.rounds.iter().cloned().zip(0..);
        fans.extend(rounds.map(|(round, n)| (round, start(index) + 160 + ROUND * n)));
        if accesses.get(index + 1).is_none_or(|next| end(access.op).0 <= next.op.from) {
            knots.push((end(access.op).0, start(index) + share - 280));
        }
    }
    let panel = Panel::new(scene, lanes, knots, &fans);
    let newest = accesses[0].version(scene);
    panel.place_lanes(layout, Some(newest));
    for &(node, y) in &panel.lanes {
        let epoch = scene.standing(node, scene.trace.end).map_or(0, |standing| standing.epoch);
        let style = (Font::PILL, Token::of_epoch(epoch));
        layout.plot.tags.push(text(
            &epoch_sign(scene, epoch),
            (right + 60, y),
            Anchor::Start,
            style,
        ));
    }
    for (index, access) in accesses.iter().enumerate() {
        let before = accesses[..index].last().filter(|it| end(it.op).0 <= access.op.from);
        let (ending, words) = outcome(scene, access, before);
        let across = (start(index), panel.x(end(access.op).0));
        panel.place_op(layout, access.op, across, (ending, &words));
        place_rounds(layout, &panel, access, start(index) + 160, newest);
        if index > 1
            && let Some(before) = before
        {
            place_order(layout, &panel, [before.op, access.op], start(index));
        }
    }
    panel
}

/// The outcome of an operation. A read is stale if the operation before it had a later version.
fn outcome<'s>(
    scene: &'s Scene<'s>,
    access: &Access<'s>,
    before: Option<&Access<'s>>,
) -> (OpEnd, String) {
    let version = access.version(scene);
    let sign = epoch_sign(scene, version);
    let before = before.filter(|before| ending(before.op).0 == OpEnd::Ok);
    match ending(access.op) {
        (OpEnd::Ok, ..) if before.is_some_and(|before| before.version(scene) > version) => {
            (OpEnd::Failed, format!("✕ {sign}"))
        }
        (OpEnd::Ok, ..) => (OpEnd::Ok, sign),
        (ending, ..) if end(access.op).0 >= scene.trace.end => {
            let last = &access.rounds[access.rounds.len() - 1];
            let replies = last.replies(scene, end(access.op).1).len();
            (ending, format!("{replies} of {} replies: not complete", last.0.len()))
        }
        (ending, _, short) => (ending, short.chars().take(1).collect()),
    }
}

fn place_rounds<'s>(
    layout: &mut Layout,
    panel: &Panel<'s>,
    access: &Access<'s>,
    left: Px,
    newest: u64,
) {
    let is_read = matches!(access.op.operation, Operation::Read { .. });
    for (round, n) in access.rounds.iter().zip(0..) {
        let x = left + ROUND * n;
        if round.first().epoch.is_some() {
            panel.place_fan(layout, round, x, if is_read { "write back" } else { "" });
            continue;
        }
        let versions = access.versions(panel.scene).into_iter();
        let dots: Vec<_> = versions.filter_map(|(id, it)| Some((panel.y(id)?, it))).collect();
        if let Some(((first, _), y)) = dots.first().zip(panel.y(access.op.client)) {
            place_replies(layout, (x, y + (first - y).signum() * OP_HALF), &dots, newest);
        }
    }
}

/// Places an arrow from an operation to one that begins after its end, at `x`.
fn place_order(layout: &mut Layout, panel: &Panel<'_>, ops: [&Op<'_>; 2], x: Px) {
    let [Some(from), Some(to)] = ops.map(|op| panel.y(op.client)) else { return };
    if from < to {
        let corner = (x - 420, to);
        let down = Segment::new((corner.0, from + OP_HALF), corner);
        layout.plot.shapes.push(Shape::Line(down, Token::Muted, 17));
        page::arrow(layout, Segment::new(corner, (x, to)), (Head::Filled, Token::Muted), "then");
        layout.plot.tags.push(text("then", (corner.0 - 80, to), Anchor::End, NOTE));
    }
}
