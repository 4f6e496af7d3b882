//! The lanes of one run over an axis that shows order: bars, faults, messages and operations.

use sim_engine::{Instant, NodeId, Standing};

use super::fan::{Fan, arrival};
use super::page::{arrow, free, text};
use crate::figure::layout::{
    Anchor, Band, Bar, BarStyle, Disc, Head, Home, Layout, OP_HALF, OpBox, OpEnd, Tag, Wall,
    group_of, pill,
};
use crate::sort::Sort;
use crate::story::{Op, Scene, StoryStep, named, sides, words};
use crate::svg::{Font, Px, Rect, Segment, Token, clamp_px};

/// A part of a run on the page.
pub(super) struct Panel<'s> {
    pub(super) scene: &'s Scene<'s>,
    /// The nodes with their heights, from the top.
    pub(super) lanes: Vec<(NodeId, Px)>,
    /// Times with their x, both ascending. Between them the axis is linear.
    knots: Vec<(Instant, Px)>,
}

impl<'s> Panel<'s> {
    /// A panel through at least two knots. A fan that is given an x has no width on the axis.
    pub(super) fn new(
        scene: &'s Scene<'s>,
        lanes: Vec<(NodeId, Px)>,
        mut knots: Vec<(Instant, Px)>,
        fans: &[(Fan<'_>, Px)],
    ) -> Self {
        for (fan, x) in fans {
            knots.extend([(fan.first().sent_at, *x), (fan.settled(scene), *x)]);
        }
        knots.order_by(|(_, x)| *x);
        for i in (1..knots.len()).rev() {
            knots[i - 1].0 = knots[i - 1].0.min(knots[i].0);
        }
        Self { scene, lanes, knots }
    }

    pub(super) fn x(&self, at: Instant) -> Px {
        let next = self.knots.partition_point(|(knot, _)| *knot < at);
        let (from, left) = self.knots[next.saturating_sub(1)];
        if next == 0 {
            return left;
        }
        let Some((to, right)) = self.knots.get(next) else { return left };
        let part = (at - from).as_nanos() * 1_000 / (*to - from).as_nanos();
        left + clamp_px(i64::from(right - left) * part.cast_signed() / 1_000)
    }

    pub(super) fn y(&self, node: NodeId) -> Option<Px> {
        self.lanes.iter().find(|(id, _)| *id == node).map(|(_, y)| *y)
    }

    pub(super) fn name(&self, node: NodeId) -> String {
        words::name(&self.scene.trace.node_list, node)
    }

    /// The area of the lanes.
    pub(super) fn area(&self) -> Rect {
        let left = self.x(Instant::ZERO);
        let right = self.x(Instant::NEVER);
        let top = self.lanes[0].1;
        let bottom = self.lanes[self.lanes.len() - 1].1;
        Rect::new(left, top, right - left, bottom - top).grown(0, 160)
    }

    /// The box of an interval, if it is visible.
    fn span(&self, from: Instant, to: Option<Instant>, y: Px, half: Px) -> Option<Rect> {
        let left = self.x(from);
        let right = self.x(to.unwrap_or(Instant::NEVER));
        (left < right).then(|| Rect::new(left, y - half, right - left, 2 * half))
    }

    /// Places names, bars, crashes and partitions. Bars of the epoch `newest` are filled.
    pub(super) fn place_lanes(&self, layout: &mut Layout, newest: Option<u64>) {
        for &(node, y) in &self.lanes {
            let at = (self.area().x - 110, y);
            layout.plot.tags.push(text(
                &self.name(node),
                at,
                Anchor::End,
                (Font::LANE, Token::Ink),
            ));
            if !self.scene.is_client(node) {
                self.place_bars(layout, (node, y), newest);
                self.place_bands(layout, (node, y));
            }
        }
        self.place_walls(layout);
    }

    fn place_bars(&self, layout: &mut Layout, (node, y): (NodeId, Px), newest: Option<u64>) {
        let word = self.scene.trace.lexicon.epoch;
        for state in self.scene.states.iter().filter(|state| state.node == node) {
            let Standing { role, epoch, leads, .. } = state.standing;
            let style = BarStyle::of(state);
            let Some(rect) = self.span(state.from, Some(state.to), y, style.half()) else {
                continue;
            };
            let style = if newest == Some(epoch) { BarStyle::Solid } else { style };
            let title = format!("{} is {role}, {word} {epoch}", self.name(node));
            let id = format!("role-{}", layout.plot.bars.len() + 1);
            layout.plot.bars.push(Bar { id, rect, style, epoch, title });
            let label = format!("{} · {word} {epoch}", words::capital(role));
            let label = text(&label, (rect.x + 70, y), Anchor::Start, (Font::LABEL, Token::Onfill));
            if leads && rect.holds(label.rect) {
                layout.plot.tags.push(Tag { home: Home::Bar, ..label });
            }
        }
    }

    fn place_bands(&self, layout: &mut Layout, (node, y): (NodeId, Px)) {
        for down in self.scene.downs.iter().filter(|down| down.node == node) {
            let Some(rect) = self.span(down.from, down.to, y, 100) else { continue };
            layout.plot.bands.push(Band {
                id: format!("fault-crash-{}", layout.plot.bands.len() + 1),
                rect,
                is_open: rect.right() == self.area().right(),
                has_cross: rect.x > self.area().x,
                is_fault: true,
                title: format!("{} is down", self.name(node)),
            });
            let label = pill("DOWN".to_owned(), rect.mid_x() - 250, y, Font::PILL);
            if rect.holds(label.rect.grown(100, 0)) {
                let ink = Token::Fault;
                let edge = Some(Token::Fault);
                layout.plot.tags.push(Tag { home: Home::Band, ink, edge, ..label });
            }
        }
    }

    fn place_walls(&self, layout: &mut Layout) {
        let area = self.area();
        for fault in &self.scene.conditions {
            let span = self.span(fault.from, fault.to, area.mid_y(), area.h / 2);
            let Some((span, sides)) = span.zip(sides(self.scene, fault.view)) else { continue };
            let group = |(node, _): (NodeId, Px)| group_of(&sides.groups, node);
            let borders = self.lanes.windows(2).filter(|two| group(two[0]) != group(two[1]));
            let wall = |y: Px| Rect { y: y - 45, h: 90, ..span };
            layout.plot.walls.push(Wall {
                id: format!("fault-partition-{}", layout.plot.walls.len() + 1),
                span,
                walls: borders.map(|two| wall(two[0].1.midpoint(two[1].1))).collect(),
                stripes: Vec::new(),
                heads: Vec::new(),
                is_ongoing: false,
                is_open: span.right() == area.right(),
                title: format!("Partition {}", named(self.scene, &sides)),
            });
        }
    }

    /// Half the height of the mark on a lane at a time.
    fn half(&self, node: NodeId, at: Instant) -> Px {
        if self.scene.is_client(node) {
            return OP_HALF;
        }
        self.scene.state(node, at).map_or(0, |state| BarStyle::of(state).half())
    }

    /// Places a vertical line with a head at each receiver. Messages that do not get through end in
    /// a cross before the nearest of their receivers, or at each one if the line goes on.
    pub(super) fn place_fan(&self, layout: &mut Layout, fan: &Fan<'_>, x: Px, label: &str) {
        let first = fan.first();
        let settled = fan.settled(self.scene);
        let Some(start) = self.y(first.from) else { return };
        let own = self.scene.standing(first.from, first.sent_at).map(|standing| standing.epoch);
        let hue = Token::of_epoch(first.epoch.or(own).unwrap_or(0));
        let line_to = |y: Px, short: Px| {
            let sign = (y - start).signum();
            let edge = start + sign * self.half(first.from, first.sent_at);
            Segment::new((x, edge), (x, y - sign * short))
        };
        let mut missed = Vec::new();
        let mut reach = (start, start);
        for message in fan.0.iter().filter(|it| !self.scene.is_down(it.to, it.sent_at)) {
            let Some(y) = self.y(message.to) else { continue };
            reach = (reach.0.min(y), reach.1.max(y));
            if arrival(self.scene, message).is_some() {
                let title = format!("{} to {}", message.label, self.name(message.to));
                let line = line_to(y, self.half(message.to, settled));
                arrow(layout, line, (Head::Filled, hue), &title);
            } else {
                missed.push(message.to);
            }
        }
        let gaps = self.lanes.windows(2).map(|two| two[0].1.midpoint(two[1].1));
        let mut gaps: Vec<Px> = gaps.filter(|y| reach.0 < *y && *y < reach.1).collect();
        gaps.order_by(|y| (y - start).abs());
        let nearest = missed.iter().filter_map(|id| self.y(*id)).min_by_key(|y| (y - start).abs());
        let before = |y: Px| gaps.iter().rfind(|gap| (start.min(y)..start.max(y)).contains(gap));
        let mut reached = fan.0.iter().filter(|it| arrival(self.scene, it).is_some());
        let is_passed = nearest.is_some_and(|y| {
            reached
                .any(|it| self.y(it.to).is_some_and(|to| (to - y).signum() == (y - start).signum()))
        });
        if is_passed {
            for y in missed.iter().filter_map(|id| self.y(*id)) {
                arrow(layout, line_to(y, 0), (Head::Cross, hue), first.label);
            }
        } else if let Some(&y) = nearest.and_then(before) {
            missed.order();
            let names = words::ranges(&words::names(&self.scene.trace.node_list, &missed));
            let to = format!("to {}", names.join(", "));
            arrow(layout, line_to(y, 0), (Head::Cross, hue), &format!("{} {to}", first.label));
            let tag = pill(to, x + 70, y, Font::LABEL);
            layout.plot.tags.push(Tag { home: Home::Wall, ink: Token::Fault, ..tag });
        }
        if !label.is_empty() {
            place_beside(layout, &text(label, (x, 0), Anchor::Middle, (Font::LABEL, hue)), &gaps);
        }
    }

    /// Places the box of an operation with its outcome.
    pub(super) fn place_op(
        &self,
        layout: &mut Layout,
        op: &Op<'_>,
        (left, right): (Px, Px),
        (end, outcome): (OpEnd, &str),
    ) {
        let Some(y) = self.y(op.client) else { return };
        let rect = Rect::new(left, y - OP_HALF, right - left, 2 * OP_HALF);
        let title = format!("{}: {}, {outcome}", self.name(op.client), op.operation);
        let id = format!("op-{}", layout.plot.ops.len() + 1);
        layout.plot.ops.push(OpBox { id, rect, end, waits: None, is_stream: false, title });
        let tags = [
            text(&op.operation.to_string(), (left + 80, y), Anchor::Start, (Font::OP, Token::Ink)),
            text(outcome, (right - 90, y), Anchor::End, (Font::OP, end.token())),
        ];
        layout.plot.tags.extend(tags.map(|tag| Tag { home: Home::Op, ..tag }));
    }

    /// Places the numbers of steps near their events.
    pub(super) fn place_discs(&self, layout: &mut Layout, steps: &[StoryStep]) {
        let widest = self.lanes.windows(2).max_by_key(|two| two[1].1 - two[0].1);
        let between = widest.map_or(0, |two| two[0].1.midpoint(two[1].1));
        for step in steps {
            let is_earlier = step.at < self.knots[0].0;
            let x = self.x(step.at) - if is_earlier { 200 } else { 0 };
            let y = step.node.and_then(|node| self.y(node)).unwrap_or(between);
            let near = [0, 130, -130, 260, -260, 400, -400, 600, -600].into_iter().flat_map(|dx| {
                [0, 225, -225, 200, -200].map(|dy| Rect::around(x + dx, y + dy, 190, 190))
            });
            let (x, y) = free(layout, near).map_or((x, y), |rect| (rect.mid_x(), rect.mid_y()));
            layout.plot.discs.push(Disc {
                number: step.number,
                x,
                y,
                title: step.sentence.clone(),
            });
        }
    }
}

/// Moves a label from the middle of a vertical line to its side, at one of these heights.
fn place_beside(layout: &mut Layout, label: &Tag, heights: &[Px]) {
    let rect = label.rect;
    let aside = label.rect.w / 2 + 60;
    let positions = heights.iter().flat_map(|y| {
        [aside, -aside].map(|dx| Rect::around(rect.mid_x() + dx, *y, rect.w, rect.h))
    });
    match free(layout, positions) {
        Some(rect) => layout.plot.tags.push(Tag { rect, ..label.clone() }),
        None => layout.plot.omitted.push(label.text.clone()),
    }
}
