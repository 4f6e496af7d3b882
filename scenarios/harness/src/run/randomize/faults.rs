//! The kinds and the pace of random faults, and faults that last for a whole run.

use serde_json::json;
use sim_engine::Duration;

use super::steps::{lasting, step};
use super::{Draw, Scope};
use crate::file::SpanFile;

/// The factors of the shortest and the longest interval between faults, in percent of those of the
/// scenario, which fit the timeouts of its protocol.
const EVERY: &[(u64, u64)] = &[(50, 25), (100, 50), (300, 300)];
/// An aimed search is never milder than the file.
const FASTER: &[(u64, u64)] = &[(50, 25), (100, 50)];
/// The same for the durations of faults: too short to be detected, short, of any length, and long.
const LASTS: &[(u64, u64)] = &[(2, 5), (100, 33), (40, 300), (500, 150)];
/// How far all clocks drift, in parts per million.
const DRIFTS: &[i32] = &[10_000, 100_000, 200_000];

impl Draw<'_> {
    /// The faults of `chaos`: a quarter of the kinds, and those of the drawn steps.
    pub(super) fn random_faults(&mut self) {
        let of_steps = std::mem::take(&mut self.kinds);
        let mut kinds: Vec<&str> = self.survives.clone();
        kinds.retain(|kind| self.is(25) || of_steps.contains(kind));
        if kinds.is_empty() && self.is_restricted() {
            kinds.extend(self.pick(&self.survives.clone()));
        }
        if !kinds.is_empty() && !self.keeps("kinds") {
            self.change("chaos.kinds", json!(kinds));
        }
        let paces = if self.scope == Scope::Aimed { FASTER } else { EVERY };
        self.scale("chaos.every", self.times.every, paces);
        if !self.keeps("lasts") {
            self.scale("chaos.lasts", self.times.lasts, LASTS);
        }
        if self.has_reserved_crashes {
            self.leave_reserved_node();
        } else if !self.keeps("down_max") && self.is(50) {
            let most = self.rng.between(1, 3);
            self.change("chaos.down_max", json!(most));
        }
    }

    fn scale(&mut self, path: &str, usual: SpanFile, factors: &[(u64, u64)]) {
        let Some((of_min, of_max)) = self.pick(factors) else { return };
        if !self.is(60) {
            return;
        }
        let scaled = |time: Duration, percent: u64| {
            Duration::micros((time.as_nanos() / 100_000 * percent).max(1))
        };
        let min = scaled(usual.min, *of_min);
        let max = scaled(usual.max, *of_max).max(min);
        self.change(path, json!({ "min": min, "max": max }));
    }

    /// Each server's clock runs fast or slow while faults last. Single drifts rarely meet a slow
    /// holder of a lease together with a fast issuer.
    pub(super) fn drifting_clocks(&mut self, servers: &[String]) {
        if self.keeps("lasts") || !(self.is(15) && self.may_inject(&["clock-drift"])) {
            return;
        }
        let Some(drift) = self.pick(DRIFTS) else { return };
        let (_, until) = self.window();
        for server in servers {
            let ppm = if self.is(50) { *drift } else { -drift };
            let fault = json!({ "clock-drift": { "node": server, "ppm": ppm } });
            self.steps.push(lasting(0, until.max(1), &fault));
        }
    }

    /// One server does not recover. A return repairs what a failover has left undone, so only then
    /// must the others make progress on their own.
    pub(super) fn lasting_failure(&mut self, servers: &[String]) {
        let (from, until) = self.window();
        let has_core = self.chaos.core.is_some() || self.is_fixed("chaos.core");
        let is_limited = ["core", "lasts", "down_max"].iter().any(|field| self.keeps(field));
        if has_core || is_limited || servers.len() < 3 || until == 0 || !self.is(10) {
            return;
        }
        if self.is(50) && self.may_inject(&["cut"]) {
            // The leader must still lead when the recovery selects the others.
            let fault = json!({ "cut": { "from": "leader", "to": "rest", "both": true } });
            self.steps.push(step(until - 1, &fault));
            self.change("chaos.core", json!(["followers"]));
        } else if self.may_inject(&["crash", "kill-process"]) {
            let Some(victim) = self.pick(servers) else { return };
            let of = if self.is(50) { "machine" } else { "process" };
            let at = self.rng.between(from.min(until - 1), until - 1);
            self.steps.push(step(at, &json!({ "crash": { "node": victim, "of": of } })));
            let others = servers.iter().filter(|server| *server != victim);
            self.change("chaos.core", others.map(String::as_str).collect());
        }
    }
}
