//! What a seed must leave as it is: each `--set`, and in an aimed search the kinds of faults, their
//! length and `down_max`.

use serde_json::json;
use sim_engine::{ChaosKind, Duration};

use super::{Draw, Scope};
use crate::check::Scenario;
use crate::document::{Part, Path};
use crate::file::{ChaosTimes, SpanFile};
use crate::run::protocol::Entry;

/// A kind of fault, and those that do no other kind of harm.
const RELATIVES: &[(&str, &[&str])] = &[
    ("partition", &["cut"]),
    ("crash", &["kill-process", "crash-in-step"]),
    ("kill-process", &["crash-in-step"]),
    ("delay", &["reorder"]),
];

/// The paths that `--set` has changed. An option of the real system stands for its setting, too.
pub(super) fn overridden(scenario: &Scenario, entry: &Entry) -> Vec<String> {
    let mut paths = Vec::new();
    for path in scenario.document.overridden().map(dotted) {
        if let Some((owner, option)) = path.split_once(".config.") {
            let member = option.split_once('.').map(|(_, member)| member);
            let spelling = entry.spellings.find(option).or_else(|| entry.spellings.find(member?));
            paths.extend(spelling.map(|it| format!("{owner}.config.{}", it.setting)));
        }
        paths.push(path);
    }
    paths
}

fn dotted(path: &Path) -> String {
    let parts = path.parts().iter().map(|part| match part {
        Part::Key(key) => key.clone(),
        Part::Index(index) => index.to_string(),
    });
    parts.collect::<Vec<_>>().join(".")
}

impl Draw<'_> {
    /// True if a `--set` has changed this field, a part of it, or one that contains it.
    pub(super) fn is_overridden(&self, path: &str) -> bool {
        let overlaps = |set: &String| set.split('.').zip(path.split('.')).all(|(a, b)| a == b);
        self.overridden.iter().any(overlaps)
    }

    /// True if this field of `chaos` limits the drawn steps, too.
    pub(super) fn keeps(&self, field: &str) -> bool {
        self.scope == Scope::Aimed || self.is_overridden(&format!("chaos.{field}"))
    }

    /// The kinds of faults that the seed may draw.
    pub(super) fn allowed_kinds(&self) -> Vec<&'static str> {
        let survived = self.strict.and_then(|strict| strict.faults).unwrap_or(self.entry.survives);
        if self.scope == Scope::Settings && !self.keeps("kinds") {
            return survived.to_vec();
        }
        let is_named = |kind: &str| self.chaos.kinds.iter().any(|named| named == kind);
        let is_allowed = |kind: &&str| {
            let is_relative = RELATIVES.iter().any(|(of, all)| is_named(of) && all.contains(kind));
            // Only its file says which faults a program of a user survives.
            if survived.is_empty() {
                return is_named(kind) || is_relative;
            }
            let is_survived =
                survived.contains(kind) && !self.entry.beyond_assumptions.contains(kind);
            is_named(kind) || is_survived && (is_relative || !self.keeps("kinds"))
        };
        ChaosKind::ALL.into_iter().map(ChaosKind::name).filter(is_allowed).collect()
    }

    /// What a drawn crash ends. A file that only kills processes loses no unsynced writes.
    pub(super) fn crash_of(&self, is_machine: bool) -> &'static str {
        let has_machines = !self.keeps("kinds") || self.survives.contains(&"crash");
        if is_machine && has_machines { "machine" } else { "process" }
    }

    /// True if the drawn steps may take down only one node at a time.
    pub(super) fn is_down_limited(&self, servers: &[String]) -> bool {
        self.keeps("down_max") && usize::from(self.chaos.down_max) < servers.len()
    }

    /// Takes that node from those of the random faults. Only one series of steps can have it.
    pub(super) fn reserve_crashes(&mut self, servers: &[String]) -> bool {
        if !self.is_down_limited(servers) {
            return true;
        }
        self.chaos.down_max > 0 && !std::mem::replace(&mut self.has_reserved_crashes, true)
    }

    /// The end of the time in which the drawn steps have that node. If it is the only one, the
    /// random faults get the second half: a trigger may never occur, and a seed must not be idle.
    pub(super) fn reserved_until(&self) -> Duration {
        if !self.has_reserved_crashes || self.chaos.down_max > 1 {
            return self.times.until;
        }
        Duration::millis(self.times.from.as_millis().midpoint(self.times.until.as_millis()))
    }

    /// Keeps the random faults from taking down that node, too.
    pub(super) fn leave_reserved_node(&mut self) {
        if self.chaos.down_max > 1 {
            return self.force("chaos.down_max", json!(self.chaos.down_max - 1));
        }
        let ChaosTimes { until, every, lasts, .. } = self.times;
        let half = |time: Duration| Duration::nanos(time.as_nanos().div_ceil(2));
        self.force("chaos.from", json!(self.reserved_until()));
        self.force("chaos.until", json!(until));
        self.force("chaos.lasts", json!(lasts));
        self.change("chaos.every", json!({ "min": half(every.min), "max": half(every.max) }));
    }

    /// How long a drawn fault may last. No kind outlasts what `chaos.tune` gives to any.
    pub(super) fn fault_lengths(&self) -> SpanFile {
        let tuned = self.chaos.tune.values().filter_map(|knobs| knobs.lasts);
        let all = tuned.filter(|_| self.keeps("lasts")).chain([self.times.lasts]);
        all.min_by_key(|span| span.max).unwrap_or(self.times.lasts)
    }
}
