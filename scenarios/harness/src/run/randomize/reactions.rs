//! Faults and commands that follow a fact, a change of state or a message at once.
//!
//! An election or a recovery takes a small part of a run, so faults at random times rarely hit it.
//! Here each name of a fact is as likely to be selected, however rarely it occurs.

use std::ops::Range;

use serde_json::{Value, json};
use sim_engine::{Duration, Selector};

use super::Draw;

const NODE: &str = Selector::THAT_NODE;

/// The most triggers in a run.
const TRIGGERS_MAX: u64 = 14;

/// What follows a trigger at the node where it occurs.
#[derive(Clone, Copy, Debug)]
enum Reaction {
    Crash,
    CrashInStep,
    /// All servers lose power: only what is on disk remains.
    Blackout,
    Pause,
    /// It loses its links to all servers, and to some clients.
    Isolation,
    /// It reaches only some servers, so that its messages have different effects on them.
    PartialCut,
    /// Its next messages arrive much later.
    LateMessages,
    Command,
}

const REACTIONS: [Reaction; 10] = [
    Reaction::Crash,
    Reaction::Crash,
    Reaction::CrashInStep,
    Reaction::Blackout,
    Reaction::Pause,
    Reaction::Isolation,
    Reaction::PartialCut,
    Reaction::LateMessages,
    Reaction::Command,
    Reaction::Command,
];

impl Reaction {
    const fn takes_down(self) -> bool {
        matches!(self, Self::Crash | Self::CrashInStep | Self::Blackout)
    }

    /// The kinds of random faults that it amounts to.
    const fn kinds(self) -> &'static [&'static str] {
        match self {
            Self::Crash => &["crash", "kill-process"],
            Self::CrashInStep => &["crash-in-step"],
            Self::Blackout => &["crash"],
            Self::Pause => &["pause"],
            Self::Isolation | Self::PartialCut => &["cut"],
            Self::LateMessages => &["reorder"],
            Self::Command => &[],
        }
    }
}

impl Draw<'_> {
    /// In most seeds, up to three kinds of reactions to several triggers.
    pub(super) fn reactions(&mut self, servers: &[String]) {
        if !self.is(60) {
            return;
        }
        let count = self.rng.between(1, 3);
        let is_limited = self.is_down_limited(servers);
        let mut possible = REACTIONS.to_vec();
        possible.retain(|reaction| match reaction {
            Reaction::Blackout if is_limited => false,
            _ if !self.keeps("kinds") => true,
            Reaction::Command => !self.commands.is_empty(),
            _ => reaction.kinds().iter().all(|kind| self.survives.contains(kind)),
        });
        let mut reactions: Vec<Reaction> =
            (0..count).filter_map(|_| self.pick(&possible).copied()).collect();
        reactions.retain(|reaction| self.may_inject(reaction.kinds()));
        if reactions.iter().any(|it| it.takes_down()) && !self.reserve_crashes(servers) {
            reactions.retain(|reaction| !reaction.takes_down());
        }
        let whole = self.times.from.as_nanos()..self.times.until.as_nanos();
        let triggers = self.rng.between(3, TRIGGERS_MAX);
        let share = self.reserved_until().as_nanos().saturating_sub(whole.start) / triggers;
        for begin in (0..triggers).map(|n| whole.start + n * share) {
            let Some(&reaction) = self.pick(&reactions) else { return };
            let is_alone = is_limited && reaction.takes_down();
            let period = if is_alone { begin..begin + share } else { whole.clone() };
            let steps = self.reaction(reaction, period, is_alone, servers);
            self.steps.extend(steps.unwrap_or_default());
        }
    }

    /// The steps of one reaction, within a period in nanoseconds. If it `is_alone`, it affects one
    /// node, once.
    fn reaction(
        &mut self,
        reaction: Reaction,
        period: Range<u64>,
        is_alone: bool,
        servers: &[String],
    ) -> Option<Vec<Value>> {
        let after = self.reaction_time();
        let mut lasts = self.length();
        if is_alone {
            lasts = lasts.min(micros((period.end - period.start) / 2));
        }
        let before = period.end.checked_sub((after + lasts).as_nanos())?;
        let from = period.start;
        let window = before.checked_sub(from)?;
        let armed = micros(from + self.rng.between(0, window * 3 / 4));
        let mut step = json!({
            "when": self.trigger()?, "before": micros(before), "after": after, "may_miss": true,
            "do": self.action(reaction, is_alone, servers)?,
        });
        let mut end = None;
        match reaction {
            Reaction::LateMessages => {
                end = Some(json!({ "after": lasts, "may_miss": true, "do": { "release": {} } }));
            }
            Reaction::Command => {}
            _ => step["lasts"] = json!(lasts),
        }
        if end.is_none() && !is_alone && self.is(50) {
            step["repeat"] = json!({ "times": self.rng.between(2, 5) });
        }
        Some([json!({ "at": armed }), step].into_iter().chain(end).collect())
    }

    fn trigger(&mut self) -> Option<Value> {
        let entry = self.entry;
        if self.is(70) {
            let count = if self.is(75) { 1 } else { 2 };
            return Some(json!({ "fact": { "name": self.pick(entry.facts)?, "count": count } }));
        }
        if self.is(67) {
            return Some(json!({ "delivered": { "kind": self.pick(entry.messages)? } }));
        }
        // A node that has the state already is the first occurrence.
        let role = self.pick(entry.roles).filter(|role| **role != "client")?;
        Some(json!({ "role": { "role": role, "count": 2 } }))
    }

    /// No time, or up to that of two round trips.
    fn reaction_time(&mut self) -> Duration {
        let delays = if self.is(40) {
            0
        } else if self.is(50) {
            1
        } else {
            4
        };
        let longest = self.scenario.file.network.delay.longest().times(delays);
        micros(self.rng.between(0, longest.as_nanos()))
    }

    /// The time of a message, or that of a random fault.
    fn length(&mut self) -> Duration {
        let nanos = if self.is(33) {
            self.rng.between(0, self.scenario.file.network.delay.longest().as_nanos())
        } else {
            let span = self.fault_lengths();
            self.rng.between(span.min.as_nanos(), span.max.as_nanos())
        };
        micros(nanos).max(Duration::micros(1))
    }

    fn action(&mut self, reaction: Reaction, is_alone: bool, servers: &[String]) -> Option<Value> {
        let node = if is_alone || self.is(75) { NODE } else { self.office() };
        let is_machine = self.is(50);
        let of = self.crash_of(is_machine);
        Some(match reaction {
            Reaction::Crash => json!({ "crash": { "node": node, "of": of } }),
            Reaction::CrashInStep => {
                json!({ "crash-in-step": { "node": node, "of": of, "after": self.effects() } })
            }
            Reaction::Blackout => json!({ "crash": { "node": servers } }),
            Reaction::Pause => json!({ "pause": { "node": node } }),
            Reaction::Isolation if self.is(67) => self.cut_with_clients(node),
            Reaction::Isolation => json!({ "cut": { "from": node, "to": servers, "both": true } }),
            Reaction::PartialCut => {
                let some: Vec<&String> = servers.iter().filter(|_| self.is(50)).collect();
                some.first()?;
                json!({ "cut": { "from": node, "to": some, "both": self.is(50) } })
            }
            Reaction::LateMessages => {
                let side = if self.is(50) { "from" } else { "to" };
                json!({ "hold": { side: node, "count": self.rng.between(1, 4) } })
            }
            Reaction::Command => self.command(node, servers)?,
        })
    }
}

/// Whole microseconds read better in files.
const fn micros(nanos: u64) -> Duration {
    Duration::micros(nanos / 1_000)
}
