//! Single messages that arrive after their sender or receiver has moved on.

use serde_json::json;

use super::Draw;
use super::steps::step;

/// The share of seeds with late messages.
const PERCENT: u32 = 30;
/// The most messages of a run that are held.
const HOLDS_MAX: u64 = 24;

impl Draw<'_> {
    /// Holds messages at random times. The other faults of the seed cause the changes that release
    /// them; those that are left arrive when the faults end.
    pub(super) fn late_messages(&mut self, servers: &[String]) {
        let (from, until) = self.window();
        if until <= from + 1 || !self.is(PERCENT) {
            return;
        }
        // Only its file says which faults a program of a user survives.
        let kinds = self.scenario.value()["chaos"]["kinds"].as_array();
        let is_in_file = kinds.is_some_and(|kinds| kinds.iter().any(|kind| kind == "reorder"));
        let is_wanted = self.entry.survives.is_empty() && is_in_file;
        if !is_wanted && !self.may_inject(&["reorder"]) {
            return;
        }
        // Without a kind, the most frequent messages are held.
        let mut kinds = self.entry.messages.to_vec();
        kinds.retain(|_| self.is(33));
        for _ in 0..self.rng.between(HOLDS_MAX / 4, HOLDS_MAX) {
            let at = self.rng.between(from, until - 2);
            let change = if self.is(67) { "return" } else { "change" };
            let mut hold = json!({ "count": 1, "until": change });
            if let Some(kind) = self.pick(&kinds)
                && self.is(67)
            {
                hold["kind"] = json!(kind);
            }
            if self.is(50) {
                hold["to"] = json!(self.office());
            } else if let Some(server) = self.pick(servers)
                && self.is(50)
            {
                hold["to"] = json!(server);
            }
            self.steps.push(step(at, &json!({ "hold": hold })));
        }
        self.steps.push(step(until - 1, &json!({ "release": {} })));
    }
}
