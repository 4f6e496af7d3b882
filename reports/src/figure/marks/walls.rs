//! Draws partitions. If the lanes of each side are next to each other, a red *wall* runs between
//! the sides. Otherwise, each lane gets a thin *stripe* with the letter of its side.

use sim_engine::NodeId;

use crate::figure::layout::{
    ESSENTIAL, Frame, Home, Label, Lane, Mark, Rank, Stripe, Tag, Wall, along, group_of, mid,
};
use crate::sort::Sort;
use crate::story::{Condition, Sides, group_names, named, named_members, sides};
use crate::svg::{Font, Px, Rect, Token, count_px};
use crate::words;

const WALL_HEIGHT: Px = 100;
/// How far the shaded area of a partition reaches above the first lane and below the last.
const ABOVE_LANES: Px = 310;
const BELOW_LANES: Px = 300;
const WIDTH_MIN: Px = 10;

const STRIPE_HEIGHT: Px = 60;
const STRIPE_ABOVE_LANE: Px = 190;

/// The partitions with their labels.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut marks = Vec::new();
    for (wall, sides) in partitions(frame) {
        marks.extend(wall.stripes.iter().flat_map(letters).map(Mark::Label));
        marks.extend([label(frame, &wall, &sides).into(), Mark::Wall(wall)]);
    }
    marks
}

/// The visible partitions with their sides.
fn shown<'a>(frame: &Frame<'a>) -> Vec<(&'a Condition<'a>, Sides)> {
    let scene = frame.scene;
    let chosen = frame.chosen;
    let conditions = scene.conditions.iter().filter(|it| chosen.shows_span(it.from, it.to));

    // A lens omits a partition that lasts throughout and separates none of its lanes.
    let conditions = conditions.filter(|fault| {
        let changes_here = chosen.shows(fault.from) || fault.to.is_some_and(|to| chosen.shows(to));
        !chosen.is_lens() || changes_here || is_between_lanes(frame, fault)
    });
    conditions.filter_map(|condition| Some((condition, sides(scene, condition.view)?))).collect()
}

fn is_between_lanes(frame: &Frame<'_>, condition: &Condition<'_>) -> bool {
    sides(frame.scene, condition.view)
        .is_some_and(|sides| !wall_rows(frame, &sides.groups).is_empty())
}

/// The marks of the visible partitions, with their sides.
pub(super) fn partitions(frame: &Frame<'_>) -> Vec<(Wall, Sides)> {
    let mut all = Vec::new();
    let Some((first_lane, last_lane)) = frame.lanes.node_span() else { return all };
    let top = first_lane - ABOVE_LANES;
    let height = last_lane + BELOW_LANES - top;

    for ((condition, sides), number) in shown(frame).into_iter().zip(1..) {
        let (left, right) = frame.across(condition.from, condition.to);
        let span = Rect::new(left, top, (right - left).max(WIDTH_MIN), height);

        // If the sides are interleaved, they would need more than one wall between any two.
        let rows = wall_rows(frame, &sides.groups);
        let (walls, stripes) = if rows.len() >= sides.groups.len().max(2) {
            (Vec::new(), stripes(frame, &sides.groups, span))
        } else {
            let walls =
                rows.iter().map(|y| Rect { y: y - WALL_HEIGHT / 2, h: WALL_HEIGHT, ..span });
            (walls.collect(), Vec::new())
        };
        let heads = if sides.is_one_way { heads(frame, &sides, &walls) } else { Vec::new() };

        let ended = condition.to.filter(|to| *to <= frame.chosen.to);
        let until = ended.map_or_else(|| "the end".to_owned(), words::moment);
        let kind = if sides.is_one_way { "One-way cut" } else { "Partition" };
        let names = named(frame.scene, &sides);
        let title = format!("{kind} {names} from {} to {until}", words::moment(condition.from));

        let id = format!("fault-partition-{number}");
        let is_open = ended.is_none();
        let is_ongoing = condition.from < frame.chosen.from;
        all.push((Wall { id, span, walls, stripes, heads, is_ongoing, is_open, title }, sides));
    }
    all
}

/// The y of each wall that a partition into these groups needs.
fn wall_rows(frame: &Frame<'_>, groups: &[Vec<NodeId>]) -> Vec<Px> {
    let lanes = frame.lanes.list.iter();
    let with_clients = lanes.filter(|it| !it.is_client || groups.concat().contains(&it.node));
    let between_servers = borders(with_clients.clone().filter(|lane| !lane.is_client), groups);
    let between_all = borders(with_clients, groups);

    // A partition that isolates only clients gets its wall if they are all on one side.
    if between_servers.is_empty() && between_all.len() == 1 { between_all } else { between_servers }
}

/// The y between each two neighbors that are in different groups.
fn borders<'l>(lanes: impl Iterator<Item = &'l Lane> + Clone, groups: &[Vec<NodeId>]) -> Vec<Px> {
    let neighbors = lanes.clone().zip(lanes.skip(1));
    neighbors
        .filter(|(upper, lower)| group_of(groups, upper.node) != group_of(groups, lower.node))
        .map(|(upper, lower)| mid(upper.y, lower.y))
        .collect()
}

/// A stripe above each node, with the letter of its group.
fn stripes(frame: &Frame<'_>, groups: &[Vec<NodeId>], span: Rect) -> Vec<Stripe> {
    let nodes = frame.lanes.list.iter().filter(|lane| !lane.is_client);
    nodes
        .map(|lane| {
            let letter = ('A'..='Z').nth(group_of(groups, lane.node)).unwrap_or('Z');
            Stripe {
                rect: Rect { y: lane.y - STRIPE_ABOVE_LANE, h: STRIPE_HEIGHT, ..span },
                letter,
            }
        })
        .collect()
}

/// The arrow heads along the walls of a one-way cut: their x and y, and whether they point down.
/// They point in the direction in which messages are lost.
fn heads(frame: &Frame<'_>, sides: &Sides, walls: &[Rect]) -> Vec<(Px, Px, bool)> {
    const PITCH: Px = 600;
    const FROM_END: Px = 100;

    let [senders_y, receivers_y] = [0, 1].map(|side| {
        let ys: Vec<Px> = sides.groups[side].iter().filter_map(|id| frame.lanes.y(*id)).collect();
        ys.iter().sum::<Px>() / count_px(ys.len().max(1))
    });

    let mut heads = Vec::new();
    for wall in walls {
        let xs = (0..).map(|n| wall.x + PITCH / 2 + PITCH * n);
        let on_wall = xs.take_while(|x| x + FROM_END < wall.right());
        heads.extend(on_wall.map(|x| (x, wall.mid_y(), receivers_y > senders_y)));
    }
    heads
}

/// The letter of a stripe, repeated along it. Each copy can slide to the right to find room.
fn letters(stripe: &Stripe) -> impl Iterator<Item = Label> {
    const PITCH: usize = 2_000;
    const FROM_START: Px = 60;
    const FROM_END: Px = 160;
    const ABOVE_MIDDLE: Px = 15;
    const SLIDE: usize = 150;
    const SLIDES_MAX: usize = 8;

    let y = stripe.rect.mid_y() - ABOVE_MIDDLE;
    let end = stripe.rect.right() - FROM_END;
    (stripe.rect.x + FROM_START..end).step_by(PITCH).map(move |from| {
        let tag = Tag::new(stripe.letter, Font::PILL, Token::Fault).on(Home::Wall);
        let spots = (from..end).step_by(SLIDE).take(SLIDES_MAX).map(|x| (x, y, 0));
        Label::new(Rank::Partition).form(tag, spots, ESSENTIAL)
    })
}

/// Names a partition on its wall or near it.
fn label(frame: &Frame<'_>, wall: &Wall, sides: &Sides) -> Label {
    const FONT: Font = Font::new(115, 600);
    const BESIDE_WALL: Px = 160;
    const ABOVE_BOTTOM: Px = 95;
    const INSET: Px = 40;
    /// No line may cross the label.
    const COST_MAX: i64 = 100;

    let on: Vec<Px> = wall.walls.iter().map(|part| part.mid_y()).collect();
    let beside = on.iter().flat_map(|y| [y - BESIDE_WALL, y + BESIDE_WALL]);
    let near: Vec<Px> = beside.chain([wall.span.bottom() - ABOVE_BOTTOM]).collect();

    let groups =
        if wall.stripes.is_empty() { named(frame.scene, sides) } else { lettered(frame, sides) };
    let kind = if sides.is_one_way { "ONE-WAY CUT" } else { "NETWORK PARTITION" };
    let long = format!("{kind}  {groups}");
    let short = short_sides(frame, sides);

    // Each text with its rows, the best one first. Naming the groups matters more than the row.
    let mut forms = vec![(long.as_str(), &on), (&groups, &on), (&long, &near), (&groups, &near)];
    forms.extend(short.iter().flat_map(|text| [(text.as_str(), &on), (text, &near)]));
    // A lesson can omit the groups, as long as a wall shows the sides by itself.
    if frame.scene.lesson.omits("sides") && !on.is_empty() && !sides.is_one_way {
        forms = vec![(kind, &on), (kind, &near)];
    }
    forms.push(("PARTITION", &on));

    let across = (wall.span.x + INSET, wall.span.right() - INSET);
    forms.into_iter().fold(Label::new(Rank::Partition), |label, (text, rows)| {
        let tag = Tag::new(text, FONT, Token::Fault).outlined().on(Home::Wall);
        let width = tag.rect.w;
        label.form(tag, rows.iter().flat_map(|y| along(across, *y, width)), COST_MAX)
    })
}

/// The groups with the letters of their stripes: `A {n1, n4} | B {n2, n3}`.
fn lettered(frame: &Frame<'_>, sides: &Sides) -> String {
    let groups = group_names(frame.scene, sides).into_iter().zip('A'..='Z');
    let parts = groups.map(|(group, letter)| format!("{letter} {group}"));
    parts.collect::<Vec<_>>().join(" | ")
}

/// `{n4} | others`, if one group has at most two servers.
fn short_sides(frame: &Frame<'_>, sides: &Sides) -> Option<String> {
    let scene = frame.scene;
    let servers = |group: &[NodeId]| group.iter().filter(|id| !scene.is_client(**id)).count();
    let groups = sides.groups.iter().map(|group| named_members(scene, group));
    let mut least = groups.filter(|group| !group.is_empty()).min_by_key(|group| servers(group))?;
    if servers(&least) > 2 {
        return None;
    }

    least.order();
    let names = words::names(&frame.scene.trace.node_list, &least).join(", ");
    let fits = sides.groups.len() <= 2 && !sides.is_one_way;
    fits.then(|| format!("{{{names}}} | others"))
}
