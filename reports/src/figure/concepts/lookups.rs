//! One ring for each lookup: its path, and the fingers among which each node has chosen.

use sim_engine::{EventId, Meaning, NodeId, TraceEvent};

use super::circle::{Circle, Labels, TURN};
use super::placement::{Member, NODES_MAX, Placement, listed};
use super::{HEADING, REMARK, explain};
use crate::story::{Fate, Scene, words};
use crate::svg::shapes::line;
use crate::svg::sketch::{Point, Sketch, Style};
use crate::svg::{Font, Px, Rect, Segment, Token, count_px, cut};

/// A run with more lookups is about their statistics.
const LOOKUPS_MAX: usize = 3;
const FINGERS_MAX: usize = 6;
const RADIUS: Px = 950;
const MIDDLE: Px = 1_720;
const CELL: Px = 400;
const ROW: Px = 230;
const PATH: Token = Token::Epoch(0);

/// One step of a lookup.
struct Hop<'a> {
    event: &'a TraceEvent,
    from: NodeId,
    to: NodeId,
    position: u64,
    is_last: bool,
}

/// An entry of a routing table.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Finger {
    distance: u64,
    peer: NodeId,
}

/// A lookup with its ring.
struct Lookup<'a> {
    scene: &'a Scene<'a>,
    hops: Vec<&'a Hop<'a>>,
    /// The ring at the last hop.
    members: Vec<Member>,
    /// Also the nodes that have left it.
    known: Vec<Member>,
    circle: Circle,
}

pub(super) fn sketch(scene: &Scene<'_>, width: Px) -> Option<Sketch> {
    if scene.trace.node_list.len() > NODES_MAX {
        return None;
    }
    let hops: Vec<Hop<'_>> = scene.events().filter_map(|event| Hop::of(scene, event)).collect();
    let firsts: Vec<&Hop<'_>> =
        hops.iter().filter(|hop| scene.received(hop.event.id).is_none()).collect();
    if !(1..=LOOKUPS_MAX).contains(&firsts.len()) {
        return None;
    }
    let room = width / count_px(firsts.len());
    let mut sketch = Sketch::default();
    let mut has_fingers = false;
    for (first, n) in firsts.into_iter().zip(0..) {
        let lookup = Lookup::of(scene, first, &hops)?;
        has_fingers |= !first.fingers(scene).is_empty();
        sketch.insert(lookup.sketch(room), (room * n + room / 2, 0));
    }
    let y = sketch.height + 170;
    let x = explain(&mut sketch, (0, y), [Token::Highlight, Token::Warn], "key");
    if has_fingers {
        let x = explain(&mut sketch, (x, y), [PATH; 2], "finger in use");
        sketch.put(dotted((x, y), (x + 300, y)));
        sketch.write("fingers of the first node", (x + 370, y), REMARK);
    }
    sketch.height = y + 80;
    Some(sketch.of_class("concept lookups"))
}

fn dotted(from: Point, to: Point) -> crate::svg::Element {
    line(from, to).stroke(Token::Lane, 12).attr("stroke-dasharray", "2 3")
}

impl<'a> Hop<'a> {
    fn of(scene: &Scene<'a>, event: &'a TraceEvent) -> Option<Self> {
        let from = event.node?;
        scene.trace.meanings(event).iter().find_map(|meaning| match *meaning {
            Meaning::ForwardsLookup { position, to, is_last } => {
                Some(Self { event, from, to, position, is_last })
            }
            _ => None,
        })
    }

    /// What has become of its message.
    fn fate(&self, scene: &Scene<'_>) -> Option<Fate> {
        let mut sent = scene.messages.iter().filter(|message| message.cause == self.event.cause);
        sent.find(|message| message.to == self.to).map(|message| message.fate)
    }

    fn arrival(&self, scene: &Scene<'_>) -> Option<EventId> {
        let Fate::Arrived { event, .. } = self.fate(scene)? else { return None };
        Some(event)
    }

    fn is_lost(&self, scene: &Scene<'_>) -> bool {
        matches!(self.fate(scene), Some(Fate::Lost { .. }))
    }

    /// The routing table of its sender.
    fn fingers(&self, scene: &Scene<'_>) -> Vec<Finger> {
        let placement = Placement::before(scene, self.event);
        let own = placement.meanings().filter(|(node, _)| *node == self.from);
        let fingers = own.filter_map(|(_, meaning)| match *meaning {
            Meaning::Finger { distance, peer } => Some(Finger { distance, peer }),
            _ => None,
        });
        fingers.collect()
    }

    /// Of the fingers that lead to its receiver: the nearest for the owner, or else the farthest.
    fn finger_in_use(&self, fingers: &[Finger]) -> Option<Finger> {
        let mut fitting = fingers.iter().copied().filter(|finger| finger.peer == self.to);
        if self.is_last { fitting.next() } else { fitting.next_back() }
    }
}

impl<'a> Lookup<'a> {
    fn of(scene: &'a Scene<'a>, first: &'a Hop<'a>, all: &'a [Hop<'a>]) -> Option<Self> {
        let next = |hop: &&Hop<'_>| {
            let arrival = hop.arrival(scene)?;
            all.iter().find(|other| other.event.cause == Some(arrival))
        };
        let hops: Vec<&Hop<'_>> = std::iter::successors(Some(first), next).collect();
        let placement = Placement::before(scene, hops.last()?.event);
        let members = placement.members();
        let mut known = members.clone();
        for holding in scene.holdings.iter().filter(|holding| holding.at <= first.event.at) {
            let former =
                holding.ring_position().map(|position| Member { position, node: holding.node });
            let is_down = scene.is_down(holding.node, first.event.at);
            known.extend(former.filter(|member| is_down && !known.contains(member)));
        }
        let circle = Circle { center: (0, MIDDLE), radius: RADIUS, last: placement.last() };
        (!members.is_empty()).then_some(Self { scene, hops, members, known, circle })
    }

    fn point(&self, node: NodeId) -> Option<Point> {
        let member = self.known.iter().find(|member| member.node == node)?;
        Some(self.circle.point(member.position))
    }

    fn last(&self) -> &Hop<'_> {
        self.hops[self.hops.len() - 1]
    }

    /// The first node at or after the key.
    fn owner(&self) -> NodeId {
        let after = self.members.iter().find(|member| member.position >= self.last().position);
        after.unwrap_or(&self.members[0]).node
    }

    /// How the lookup has ended, and the color for it.
    fn ending(&self) -> (String, Token) {
        let last = self.last();
        let end = listed(self.scene, &[last.to]);
        let owner = listed(self.scene, &[self.owner()]);
        if last.is_lost(self.scene) {
            (format!("Lost on the way to {end}"), Token::Fault)
        } else if !last.is_last {
            ("Unfinished".to_owned(), Token::Muted)
        } else if last.to == self.owner() {
            let hops = self.hops.iter().filter(|hop| hop.from != hop.to).count();
            let hops = words::count(u64::try_from(hops).unwrap_or(0), "hop");
            (format!("{hops} to the owner {owner}"), Token::Muted)
        } else {
            (format!("Ends at {end}, but the owner is {owner}"), Token::Fault)
        }
    }

    /// The picture, with its middle at x = 0.
    fn sketch(&self, width: Px) -> Sketch {
        let mut sketch = Sketch::default();
        let first = self.hops[0];
        let heading = format!("Key {} at {}", first.position, words::moment(first.event.at));
        sketch.write(&heading, (0, 70), HEADING.centered());
        let (ending, ink) = self.ending();
        let ending = cut(&ending, Font::OP, width);
        sketch.write(&ending, (0, 250), Style::new(Font::OP, ink).centered());
        sketch.put(self.circle.arc(0, TURN, 0).stroke(Token::Lane, 14));
        self.circle.draw_direction(&mut sketch, 480);
        for finger in first.fingers(self.scene) {
            if let Some((from, to)) = self.point(first.from).zip(self.point(finger.peer)) {
                sketch.put(dotted(from, to));
            }
        }
        self.draw_members(&mut sketch);
        self.hops.iter().for_each(|hop| self.draw_hop(&mut sketch, hop));
        sketch.height = MIDDLE + RADIUS + 380;
        let table = self.tables();
        sketch.insert(table, (0, sketch.height));
        sketch
    }

    fn draw_members(&self, sketch: &mut Sketch) {
        let mut labels = Labels::default();
        let mut place = |position, text: &str| {
            let width = Font::CELL.width(text) + 80;
            let angle = self.circle.angle(position);
            let points = [110, 400].map(|outside| self.circle.at(angle, outside + width / 2));
            labels.place(&points, width, 170)
        };
        let key = self.last().position;
        let key_area = place(key, &key.to_string());
        if let Some(area) = key_area {
            let middle = (area.mid_x(), area.mid_y());
            sketch.line(self.circle.point(key), middle, Token::Warn, 14);
            sketch.tile(area, Token::Highlight, Token::Warn);
            sketch.write(&key.to_string(), middle, Style::new(Font::CELL, Token::Ink).centered());
        }
        sketch.disc(self.circle.point(key), 45, Token::Highlight, Token::Warn);
        for member in &self.known {
            let point = self.circle.point(member.position);
            let is_visited = self.hops.iter().any(|hop| [hop.from, hop.to].contains(&member.node));
            let mut ink = if is_visited { PATH } else { Token::Muted };
            if self.members.contains(member) {
                sketch.disc(point, 60, if is_visited { PATH } else { Token::Bg }, ink);
            } else {
                sketch.cross(point, 60);
                ink = Token::Fault;
            }
            let name = listed(self.scene, &[member.node]);
            if let Some(area) = place(member.position, &name) {
                let middle = (area.mid_x(), area.mid_y());
                sketch.write(&name, middle, Style::new(Font::CELL, ink).centered());
            }
        }
    }

    /// Draws an arrow that bends toward the center, so that a short one leaves the ring.
    fn draw_hop(&self, sketch: &mut Sketch, hop: &Hop<'_>) {
        let Some((from, to)) = self.point(hop.from).zip(self.point(hop.to)) else { return };
        if from == to {
            return;
        }
        let is_wrong = hop.is_lost(self.scene) || (hop.is_last && hop.to != self.owner());
        let ink = if is_wrong { Token::Fault } else { PATH };
        let control = Segment::new(Segment::new(from, to).at(500), self.circle.center).at(350);
        let shaft = Segment::new(control, Segment::new(control, to).near_end(75, 0));
        sketch.curve([from, control, shaft.near_end(90, 0)], ink, 26);
        sketch.tip(shaft, 120, ink);
    }

    /// One row with the fingers of each node on the path.
    fn tables(&self) -> Sketch {
        let mut sketch = Sketch::default();
        let first = self.hops[0].fingers(self.scene);
        if !(1..=FINGERS_MAX).contains(&first.len()) {
            return sketch;
        }
        let left = 250 - CELL * count_px(first.len()) / 2;
        sketch.write("finger", (left - 80, 80), REMARK.ending());
        for (finger, n) in first.iter().zip(0..) {
            let x = left + CELL * n + CELL / 2;
            sketch.write(&format!("+{}", finger.distance), (x, 80), REMARK.centered());
        }
        let mut y = 80;
        for hop in &self.hops {
            y += ROW;
            let name = listed(self.scene, &[hop.from]);
            sketch.write(&name, (left - 80, y), Style::new(Font::CELL, Token::Ink).ending());
            let fingers = hop.fingers(self.scene);
            for (finger, n) in fingers.iter().zip(0..) {
                let area = Rect::around(left + CELL * n + CELL / 2, y, CELL - 30, ROW - 30);
                let is_used = hop.finger_in_use(&fingers) == Some(*finger);
                let ground = if is_used { PATH } else { Token::Surf };
                sketch.tile(area, ground, if is_used { PATH } else { Token::Grid });
                let style = if is_used { Style::new(Font::CELL, Token::Onfill) } else { REMARK };
                // A node stands in for a finger that it does not know.
                let is_known = finger.peer != hop.from;
                let peer = if is_known { listed(self.scene, &[finger.peer]) } else { "–".into() };
                sketch.write(&cut(&peer, style.font, area.w), (area.mid_x(), y), style.centered());
            }
        }
        sketch.height = y + ROW / 2;
        sketch
    }
}
