//! Random steps: commands of administrators, and faults that aim at one server and at single kinds
//! of messages. Uniform faults rarely delay the one message that matters, or crash the server that
//! is just handling it.

use serde_json::{Value, json};

use super::{Draw, Scope};

/// The kinds of faults that a protocol must survive for aimed faults.
const AIMED: [&str; 4] = ["cut", "reorder", "kill-process", "crash-in-step"];

/// The largest number of aimed faults in a run.
const EPISODES_MAX: u64 = 8;

/// The most effects before a crash in a step.
const EFFECTS_MAX: u64 = 256;

/// The optional parts of episodes.
struct Parts {
    /// False if the file has no fault of the network.
    cuts: bool,
    /// The kinds of messages that are held until just before the cut.
    late: Vec<&'static str>,
    /// The followers restart when the cut begins.
    restarts: bool,
    /// The target crashes in the middle of a step after the cut has healed.
    crashes: bool,
}

fn millis(n: u64) -> String {
    format!("{n}ms")
}

pub(super) fn step(at: u64, action: &Value) -> Value {
    json!({ "at": millis(at), "may_miss": true, "do": action })
}

pub(super) fn lasting(at: u64, lasts: u64, action: &Value) -> Value {
    let mut step = step(at, action);
    step["lasts"] = json!(millis(lasts));
    step
}

impl Draw<'_> {
    /// The begin and the end of random faults in milliseconds.
    pub(super) fn window(&self) -> (u64, u64) {
        (self.times.from.as_nanos() / 1_000_000, self.times.until.as_nanos() / 1_000_000)
    }

    /// A command for `node`; `None` if the protocol has no commands.
    pub(super) fn command(&mut self, node: &str, servers: &[String]) -> Option<Value> {
        let mut text = (*self.pick(&self.commands.clone())?).to_owned();
        while text.contains("{server}") {
            text = text.replacen("{server}", self.pick(servers)?, 1);
        }
        let command: Value = serde_json::from_str(&text).ok()?;
        Some(json!({ "admin": { "node": node, "command": command } }))
    }

    /// In half of the seeds, commands that are repeated while faults last: a few, or a storm.
    pub(super) fn commands(&mut self, servers: &[String]) {
        if !self.is(50) {
            return;
        }
        let is_storm = self.is(40);
        // Commands about the same servers undo each other, so that each has an effect again.
        let focus: Vec<String> = (0..2).filter_map(|_| self.pick(servers).cloned()).collect();
        let (subjects, count, times) = if is_storm {
            (focus.as_slice(), self.rng.between(4, 10), 8..=24)
        } else {
            (servers, self.rng.between(1, 4), 2..=8)
        };
        // A command whose effect lasts into the recovery suspends liveness, so most end earlier.
        let (from, until) = self.window();
        let until = if self.is(75) { until - (until - from) / 4 } else { until };
        for _ in 0..count {
            let times = self.rng.between(*times.start(), *times.end());
            let step = self.repeated_command(subjects, times, until);
            self.steps.extend(step);
        }
    }

    fn repeated_command(&mut self, subjects: &[String], times: u64, until: u64) -> Option<Value> {
        // Only the leader accepts some commands, and others are meant for one server.
        let receiver = match self.pick(subjects) {
            Some(subject) if self.is(33) => subject.as_str(),
            _ => "server",
        };
        let command = self.command(receiver, subjects)?;
        let (from, _) = self.window();
        let at = self.rng.between(from, from.midpoint(until));
        let longest = ((until - at) / times).max(1);
        let every = self.rng.between(longest.div_ceil(4), longest);
        let mut step = step(at, &command);
        step["repeat"] = json!({ "every": millis(every), "times": times });
        Some(step)
    }

    /// Usually the leader. Some systems have further offices, such as that of a controller.
    pub(super) fn office(&mut self) -> &'static str {
        match self.pick(self.entry.roles) {
            Some(&state) if state != "client" && self.is(25) => state,
            _ => "leader",
        }
    }

    /// True for a program of a user, which does not say which of its servers leads.
    pub(super) fn is_of_program(&self) -> bool {
        self.entry.name == crate::file::EXTERNAL
    }

    /// A cut around a node and some of the clients. The others go on using the rest.
    pub(super) fn cut_with_clients(&mut self, node: &str) -> Value {
        let mut side = self.clients.clone();
        side.retain(|_| self.is(50));
        side.insert(0, node.to_owned());
        json!({ "cut": { "from": side, "to": "rest", "both": true } })
    }

    /// Episodes of equal length. Each seed selects the parts that its episodes have.
    pub(super) fn aimed_faults(&mut self, servers: &[String]) {
        let (from, until) = self.window();
        let episodes = self.rng.between(3, EPISODES_MAX);
        let length = (until - from) / episodes;
        let is_partial = self.keeps("kinds") || self.scope == Scope::Wide;
        if length < 100 || !(self.is(40) && (is_partial || self.may_inject(&AIMED))) {
            return;
        }
        let mut late = self.entry.messages.to_vec();
        let percent = if self.is(67) && self.may_inject(&["reorder"]) { 25 } else { 0 };
        late.retain(|_| self.is(percent));
        let restarts =
            self.is(25) && !self.is_down_limited(servers) && self.may_inject(&["kill-process"]);
        let crashes =
            self.is(67) && self.may_inject(&["crash-in-step"]) && self.reserve_crashes(servers);
        let parts = Parts { cuts: self.may_inject(&["cut"]), late, restarts, crashes };
        for n in 0..episodes {
            let steps = self.episode(from + n * length, length, &parts, servers);
            self.steps.extend(steps);
        }
    }

    /// A server, usually the leader, is cut off and receives a command meanwhile.
    fn episode(
        &mut self,
        begin: u64,
        length: u64,
        parts: &Parts,
        servers: &[String],
    ) -> Vec<Value> {
        let released = begin + self.rng.between(1, length * 2 / 5);
        let cut = released + self.rng.between(0, 5);
        let longest =
            if self.keeps("lasts") { self.fault_lengths().max.as_millis() } else { length };
        let longest = longest.max(2);
        let lasts = self.rng.between(length / 10, length / 2).min(longest);
        let mut steps = Vec::new();
        for kind in &parts.late {
            let count = self.rng.between(1, 3);
            steps.push(step(begin, &json!({ "hold": { "kind": kind, "count": count } })));
            steps.push(step(released, &json!({ "release": { "kind": kind } })));
        }
        let target = match self.pick(servers) {
            Some(server) if self.is(25) || self.is_of_program() => server,
            _ => self.office(),
        };
        steps.push(json!({ "at": millis(cut), "may_miss": true, "bind": { "target": target } }));
        let action = if self.is(50) {
            self.cut_with_clients("target")
        } else {
            json!({ "cut": { "from": servers, "to": "target", "both": self.is(50) } })
        };
        if parts.cuts {
            steps.push(lasting(cut, lasts, &action));
        }
        if parts.restarts {
            let others = sim_engine::Selector::ALL_BUT_LEADER;
            let crash = json!({ "crash": { "node": others, "of": "process" } });
            steps.push(lasting(cut, self.rng.between(1, 10), &crash));
        }
        if let Some(command) = self.command("target", servers)
            && self.is(50)
        {
            steps.push(step(cut + self.rng.between(1, lasts / 2), &command));
        }
        if parts.crashes && begin + length <= self.reserved_until().as_millis() {
            let healed = cut + lasts;
            let end = (begin + length - 1).min(healed + longest);
            steps.extend(self.crash_in_step().iter().map(|it| lasting(healed, end - healed, it)));
        }
        steps
    }

    /// The number of effects before a crash in a step: at least k with a probability of 1 / k.
    pub(super) fn effects(&mut self) -> u64 {
        EFFECTS_MAX / self.rng.between(1, EFFECTS_MAX)
    }

    /// A crash of the target while it handles a kind of message, which can tear its last write.
    fn crash_in_step(&mut self) -> Vec<Value> {
        let is_machine = !self.is(67);
        let of = self.crash_of(is_machine);
        let on = self.pick(self.entry.messages);
        let after = self.effects();
        let crash = json!({ "node": "target", "of": of, "on": on, "after": after });
        let tears = of == "machine" && self.survives.contains(&"torn-write") && self.is(50);
        let tear = tears.then(|| json!({ "torn-write": { "node": "target" } }));
        tear.into_iter().chain([json!({ "crash-in-step": crash })]).collect()
    }
}
