//! Random steps: commands of administrators, and faults that aim at one server and at single kinds
//! of messages. Uniform faults rarely delay the one message that matters, or crash the server that
//! is just handling it.

use serde_json::{Value, json};

use super::Draw;

/// The kinds of faults that a protocol must survive for aimed faults.
pub(super) const AIMED: [&str; 3] = ["cut", "reorder", "crash-in-step"];

/// The largest number of aimed faults in a run.
const EPISODES_MAX: u64 = 12;

fn millis(n: u64) -> String {
    format!("{n}ms")
}

fn step(at: u64, action: &Value) -> Value {
    json!({ "at": millis(at), "may_miss": true, "do": action })
}

fn lasting(at: u64, lasts: u64, action: &Value) -> Value {
    let mut step = step(at, action);
    step["lasts"] = json!(millis(lasts));
    step
}

impl Draw<'_> {
    /// The begin and the end of random faults in milliseconds.
    fn window(&self) -> (u64, u64) {
        (self.chaos.from.as_nanos() / 1_000_000, self.chaos.until.as_nanos() / 1_000_000)
    }

    /// A command that is repeated while faults last. `None` if the protocol has no commands.
    pub(super) fn command(&mut self, servers: &[String]) -> Option<Value> {
        let mut text = (*self.pick(self.entry.commands)?).to_owned();
        while text.contains("{server}") {
            text = text.replacen("{server}", self.pick(servers)?, 1);
        }
        let command: Value = serde_json::from_str(&text).ok()?;
        let (from, until) = self.window();
        let at = self.rng.between(from, from.midpoint(until));
        let times = self.rng.between(2, 8);
        let every = self.rng.between(1, ((until - at) / times).max(1));
        let mut step = step(at, &json!({ "admin": { "node": "server", "command": command } }));
        step["repeat"] = json!({ "every": millis(every), "times": times });
        Some(step)
    }

    /// Episodes of equal length. In each, some messages are held; they arrive just when a server is
    /// cut off, and that server crashes in the middle of a step after it is connected again.
    pub(super) fn aimed_faults(&mut self, servers: &[String]) -> Vec<Value> {
        let (from, until) = self.window();
        let episodes = self.rng.between(3, EPISODES_MAX);
        let length = (until - from) / episodes;
        if length < 10 {
            return Vec::new();
        }
        let mut late = self.entry.messages.to_vec();
        late.retain(|_| self.is(20));
        let (cuts, crashes) = (self.is(75), self.is(50));
        let mut steps = Vec::new();
        for begin in (0..episodes).map(|n| from + n * length) {
            let cut_at = begin + self.rng.between(1, length / 2);
            let healed_at = cut_at + self.rng.between(1, length * 2 / 5);
            let end = begin + length - 1;
            for kind in &late {
                let count = self.rng.between(1, 3);
                steps.push(step(begin, &json!({ "hold": { "kind": kind, "count": count } })));
                steps.push(step(cut_at, &json!({ "release": { "kind": kind } })));
            }
            let target = self.pick(servers).filter(|_| self.is(33));
            let target = target.map_or("leader", String::as_str);
            let bind = json!({ "target": target });
            steps.push(json!({ "at": millis(cut_at), "may_miss": true, "bind": bind }));
            if cuts {
                let cut = json!({ "from": servers, "to": "target", "both": self.is(75) });
                steps.push(lasting(cut_at, healed_at - cut_at, &json!({ "cut": cut })));
            }
            if crashes && healed_at < end {
                let faults = self.crash_in_step().into_iter();
                steps.extend(faults.map(|fault| lasting(healed_at, end - healed_at, &fault)));
            }
        }
        steps
    }

    /// A crash of the target while it handles a kind of message, which can tear its last write.
    fn crash_in_step(&mut self) -> Vec<Value> {
        let of = if self.is(50) { "process" } else { "machine" };
        let (on, after) = (self.pick(self.entry.messages), self.rng.between(1, 2));
        let crash = json!({ "node": "target", "of": of, "on": on, "after": after });
        let tears = of == "machine" && self.entry.survives.contains(&"torn-write") && self.is(50);
        let tear = tears.then(|| json!({ "torn-write": { "node": "target" } }));
        tear.into_iter().chain([json!({ "crash-in-step": crash })]).collect()
    }
}
