//! What happens in few seeds, because liveness can rarely be judged after it or most systems do
//! without it: an incident at one server, and a setting of one group of nodes.

use serde_json::{Value, json};

use super::Draw;

/// The share of seeds with an incident, and of those with a setting of some nodes.
const PERCENT: u32 = 15;
/// The time between the actions of an incident, in milliseconds.
const PAUSE: u64 = 50;

impl Draw<'_> {
    /// Adds the steps of an incident of the protocol, if the seed has one.
    pub(super) fn incident(&mut self, servers: &[String]) -> Option<()> {
        let is_limited = self.is_restricted() || self.keeps("kinds") || self.keeps("down_max");
        if self.entry.incidents.is_empty() || is_limited || self.keeps_workload || !self.is(PERCENT)
        {
            return None;
        }
        let text = self.pick(self.entry.incidents)?.replace("{target}", self.pick(servers)?);
        let text = text.replace("{server}", self.pick(servers)?);
        let actions: Vec<Value> = serde_json::from_str(&text).expect("an incident is a list");
        let (from, until) = self.window();
        let begin = self.rng.between(from, from.midpoint(until));
        let times = (0..).map(|n| begin + n * PAUSE);
        self.steps.extend(times.zip(&actions).map(|(at, action)| super::steps::step(at, action)));
        Some(())
    }

    /// Gives a group of nodes another value of one setting, if the protocol allows that.
    pub(super) fn own_setting(&mut self, group: &Value, path: &str) -> Option<()> {
        if !self.entry.spellings.has_node_settings || self.strict.is_some() {
            return None;
        }
        let kind = group["role"].as_object()?.keys().next()?;
        if !self.is(PERCENT) {
            return None;
        }
        let setting = self.pick(self.entry.settings)?;
        let of_system = format!("systems.{}.config.{}", self.system, setting.name);
        if self.has_varied_member(setting.name) || self.is_overridden(&of_system) {
            return None;
        }
        let text = self.pick(setting.values)?;
        let value = serde_json::from_str(text).unwrap_or_else(|_| json!(text));
        self.change(format!("{path}.role.{kind}.config.{}", setting.name), value);
        Some(())
    }
}
