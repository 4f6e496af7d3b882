//! The timers and idle times on the way back from the end of an outage.
//!
//! A node that repeats an attempt has its timer as the cause, but succeeds because something else
//! has changed meanwhile. There the way leaves the timer for that change: a new leader, a rule that
//! has ended its wait, or the end of a fault that was in the way of the attempt.

use sim_engine::{
    Caption, Detail, EventKind, Instant, Meaning, NodeId, NodePart, TraceEvent, WaitKind,
};

use super::Walk;
use crate::story::outages::faults::{Hindrance, Hop};
use crate::story::outages::landmarks::{Change, ended_rule, waits};
use crate::story::outages::{Kind, Reason, standstill};
use crate::story::{Fate, Window};

/// The pauses or attempts in a row that count for their timer.
const REPEATS_MAX: usize = 3;

/// The intervals of one timer in a row.
#[derive(Clone, Copy, Debug)]
pub(super) struct Repeats {
    count: usize,
    /// The begin of the latest one.
    last_since: Instant,
}

/// A timer or an idle time that precedes an attempt.
#[derive(Debug)]
struct Interval<'a> {
    node: NodeId,
    name: &'static str,
    kind: WaitKind,
    reason: Reason,
    since: Instant,
    until: Instant,
    /// The step that has begun it.
    begin: Option<&'a TraceEvent>,
}

impl<'s, 'a> Walk<'s, 'a> {
    pub(super) fn on_timer(
        &mut self,
        fired: &TraceEvent,
        node: NodeId,
        name: &'static str,
        since: Instant,
    ) -> Option<&'a TraceEvent> {
        // A paused node acts on its timers when it resumes.
        let is_resumed =
            |it: &Hindrance<'_>| it.affects(node, NodePart::Pause) && it.to == fired.at;
        self.blame(Window { from: since, to: fired.at }, is_resumed, &Reason::work());
        if let Some(repeated) = self.last_repetition(fired, node, since) {
            return Some(repeated);
        }
        let is_set =
            |it: &TraceEvent| matches!(it.what, EventKind::TimerSet { timer, .. } if timer == name);
        let begin = self.last_of(node, since, fired.id, is_set);
        let declared = waits(self.scene, fired).find(|wait| wait.length.is_none());
        let kind = declared.map_or(WaitKind::Pause, |wait| wait.kind);
        let unknown = || {
            let values = vec![("timer", Detail::Text(name.to_owned()))];
            let what = Caption { template: "{node} waits for its {timer} timer", values };
            Reason::captioned(self.scene, Kind::Unknown, node, what)
        };
        let reason = declared.map_or_else(unknown, |wait| Reason::declared(self.scene, node, wait));
        if kind == WaitKind::Deadline {
            self.claim(since, reason);
            return begin;
        }
        self.on_interval(Interval { node, name, kind, reason, since, until: fired.at, begin })
    }

    /// If a timer gives up an operation that the client was still repeating, its length has held up
    /// nothing. Returns the other timer that has begun the last attempt.
    fn last_repetition(
        &self,
        fired: &TraceEvent,
        client: NodeId,
        since: Instant,
    ) -> Option<&'a TraceEvent> {
        let ends_operation = self.scene.events_at(fired.at).any(|event| {
            event.cause == Some(fired.id) && matches!(event.what, EventKind::Finished { .. })
        });
        if !ends_operation {
            return None;
        }
        let earlier = self.scene.events_back_from(fired.at).take_while(|event| event.at > since);
        let attempts = earlier.filter(|event| {
            let is_attempt = matches!(
                event.what,
                EventKind::Sent { routine: false, .. } | EventKind::Dialed { .. }
            );
            is_attempt && event.node == Some(client)
        });
        let mut causes = attempts.filter_map(|event| self.scene.causes.get(&event.cause?).copied());
        let repeated = causes.find(|cause| {
            let is_within = since < cause.at && cause.id < fired.id;
            is_within && matches!(cause.what, EventKind::TimerFired { .. })
        })?;
        // The way must not pass a change after that attempt.
        let rest = Window { from: repeated.at, to: fired.at };
        self.latest_change(client, rest).is_none().then_some(repeated)
    }

    pub(super) fn on_operation(
        &mut self,
        invoked: &TraceEvent,
        node: NodeId,
    ) -> Option<&'a TraceEvent> {
        let is_end = |it: &TraceEvent| matches!(it.what, EventKind::Finished { .. });
        let begin = self.last_of(node, invoked.at, invoked.id, is_end);
        let reason = Reason::idle(self.scene, node);
        let since = begin.map_or(self.outage.from, |end| end.at);
        let kind = WaitKind::Pause;
        self.on_interval(Interval {
            node,
            name: "operation",
            kind,
            reason,
            since,
            until: invoked.at,
            begin,
        })
    }

    /// The attempt after this interval has succeeded, or has led to the success.
    fn on_interval(&mut self, interval: Interval<'a>) -> Option<&'a TraceEvent> {
        let Interval { node, since, until, reason, .. } = interval;
        let change = self.latest_change(node, Window { from: since, to: until });
        let fault = self.latest_repair(node, since, change);
        if let Some(fault) = fault.filter(|it| change.is_none_or(|own| own.event.at < it.to)) {
            self.give_back(fault.to);
            self.claim(fault.to, reason);
            self.claim(fault.from, fault.reason.clone());
            return None;
        }
        if let Some(change) = change {
            self.claim(change.event.at, reason);
            return Some(self.leave_for(change));
        }
        let span = Window { from: since, to: until };
        if interval.kind == WaitKind::Attempt && self.blame_stalled_peer(node, span) {
            return interval.begin;
        }
        // What has happened after the outage does not count.
        let first = Repeats { count: 0, last_since: since };
        let repeats = self.leg.repeats.entry((node, interval.name)).or_insert(first);
        repeats.count += usize::from(since < self.now);
        let Repeats { count, last_since } = *repeats;
        match (count > REPEATS_MAX, self.scene.is_client(node)) {
            (true, true) => {
                let span = Window { from: since, to: self.now };
                let of_server =
                    standstill::of_attempt(self, span).filter(|it| it.reason.kind == Kind::Wait);
                self.claim(since, of_server.map_or_else(Reason::open, |found| found.reason));
            }
            (true, false) if interval.kind == WaitKind::Pause => {
                // Periodic work has gone on all the time, so only its last pause has held it up.
                self.give_back(last_since);
                return None;
            }
            // No timeout lets an attempt succeed for which nodes are missing.
            (is_futile, false) if interval.kind == WaitKind::Attempt => {
                let lack = standstill::lack_of(self.scene, node, Window { from: until, to: until });
                let otherwise = if is_futile { Reason::open() } else { reason };
                self.claim(since, lack.unwrap_or(otherwise));
            }
            // An attempt that has led to no success has another reason, if one is known.
            (false, true) if self.leg.is_guess || count > 1 => {
                let span = Window { from: since, to: self.now };
                let found = standstill::of_attempt(self, span);
                self.claim(found.as_ref().map_or(since, |found| found.until), reason.clone());
                self.claim(since, found.map_or(reason, |found| found.reason));
            }
            _ => self.claim(since, reason),
        }
        interval.begin
    }

    /// No shorter timeout helps while the asked node is in a slow sync that outlasts the attempt.
    /// Gives that time to its disk, and returns `true` if the whole attempt is explained.
    fn blame_stalled_peer(&mut self, node: NodeId, attempt: Window) -> bool {
        let stall = self.landmarks.slow_syncs.iter().find(|(peer, sync)| {
            let is_asked = self.leg.hops.contains(&Hop { from: node, to: *peer });
            is_asked && sync.from < attempt.to && attempt.to <= sync.to
        });
        let Some(&(peer, sync)) = stall else { return false };
        let stalled_at = sync.from.max(attempt.from);
        self.on_disk(peer, stalled_at, attempt.to);
        let is_whole = stalled_at.since(attempt.from).as_nanos() <= self.landmarks.transit_max;
        if is_whole {
            self.claim(attempt.from, Reason::work());
        }
        is_whole
    }

    pub(super) fn leave_for(&mut self, change: Change<'a>) -> &'a TraceEvent {
        self.give_back(change.event.at);
        let hops = std::mem::take(&mut self.leg.hops);
        self.begin_leg(change.event.at);
        if !change.is_new_leader {
            // The same attempt needs these messages, too.
            self.leg.hops = hops;
        }
        if ended_rule(self.scene, change.event).is_none() {
            self.passed.insert(change.event.id);
        }
        change.event
    }

    /// The last change since the begin of an interval that the attempt after it may have needed.
    /// What the node itself does from the end of the interval on is that attempt.
    pub(super) fn latest_change(&self, node: NodeId, interval: Window) -> Option<Change<'a>> {
        let changes = &self.landmarks.changes;
        let end = changes.partition_point(|change| change.event.at <= self.leg.began_at);
        let recent =
            changes[..end].iter().rev().take_while(|change| change.event.at > interval.from);
        let matters = |change: &&Change<'a>| {
            // A request can reach a new leader or primary through other nodes.
            let serves = change.is_new_leader
                || (self.scene.is_client(node) && matches!(change.event.what, EventKind::Fact(_)));
            let is_asked = |hop: &Hop| hop.to == change.node && (hop.from == node || serves);
            if change.node == node {
                change.event.at < interval.to
                    || (change.event.at == interval.to && self.is_commanded(change))
                    || self.is_fetched(change, interval.to)
            } else {
                let is_announced = change.event.at < interval.to && self.has_reached(change, node);
                // What a node does after its last answer has not helped.
                let last_visit = self.leg.last_visits.get(&change.node);
                let is_in_time = last_visit.is_none_or(|at| change.event.at <= *at);
                let is_needed = !change.is_candidacy && self.leg.hops.iter().any(is_asked);
                is_announced || (is_needed && is_in_time)
            }
        };
        recent.filter(|change| !self.passed.contains(&change.event.id)).find(matters).copied()
    }

    /// True if a command of an administrator has caused a change, and so no attempt of its node.
    fn is_commanded(&self, change: &Change<'_>) -> bool {
        let Some(cause) = change.event.cause else { return false };
        let meanings = self.scene.meanings(cause);
        meanings.iter().any(|meaning| matches!(meaning, Meaning::Commands { .. }))
    }

    /// True if a deadline of a node has ended while a peer was asking it again after its timer. The
    /// reply then carries that decision, although the timer is its cause.
    fn is_fetched(&self, change: &Change<'_>, fired_at: Instant) -> bool {
        let rule = ended_rule(self.scene, change.event);
        let round_trip = 2 * self.landmarks.transit_max;
        rule.is_some_and(|rule| rule.kind == WaitKind::Deadline)
            && change.event.at.since(fired_at).as_nanos() <= round_trip
            && self.leg.hops.iter().any(|hop| hop.to == change.node)
    }

    /// True if the step of an unblocking fact has sent a client a message that has arrived, such as
    /// `+switch-master`. The next attempt then needs no request to that node.
    fn has_reached(&self, change: &Change<'_>, client: NodeId) -> bool {
        if !matches!(change.event.what, EventKind::Fact(_)) || !self.scene.is_client(client) {
            return false;
        }
        let events = self.scene.events_between(change.event.at, change.event.at);
        events.filter_map(|event| self.scene.message(event.id)).any(|message| {
            (message.from, message.to) == (change.node, client)
                && matches!(message.fate, Fate::Arrived { at, .. } if at <= self.leg.began_at)
        })
    }

    /// The last fault that has ended since a time, and was in the way of the attempt. Beside a new
    /// leader, only the way to that one counts: other nodes may have taken part by chance.
    fn latest_repair(
        &self,
        node: NodeId,
        since: Instant,
        change: Option<Change<'_>>,
    ) -> Option<&'s Hindrance<'a>> {
        let has_leader = change.is_some_and(|change| change.is_new_leader);
        let needed = self.leg.hops.iter().filter(|hop| !has_leader || hop.from == node);
        let ended = self.landmarks.hindrances.iter().filter(|fault| {
            since < fault.to && fault.to <= self.leg.began_at && fault.from < self.now
        });
        ended.filter(|fault| needed.clone().any(|hop| fault.stops(*hop))).max_by_key(|it| it.to)
    }
}
