//! The defaults of format 1 that have changed. A converted scenario states them, and so keeps its
//! runs. There is one: `doubt_timeout` of three-phase commit, which is 200 ms in format 2.

use std::ops::Range;

use serde_json::Value;

use crate::document::Found;

const PROTOCOL: &str = "three-phase-commit";
/// It has the same setting, still with the old default.
const SIBLING: &str = "two-phase-commit";
const KEY: &str = "doubt_timeout";
const VALUE: &str = "100ms";

/// A change of a text.
#[derive(Debug)]
pub(super) struct Edit {
    pub(super) range: Range<usize>,
    pub(super) new: String,
}

/// Finds the configurations that rely on an old default.
#[derive(Debug)]
pub(super) struct OldDefaults<'t> {
    text: &'t str,
    systems: &'t [Value],
    /// True if a variant changes a system to the protocol.
    has_switch: bool,
    /// The configuration of the current system: values are visited before their object.
    config: Option<Range<usize>>,
}

impl<'t> OldDefaults<'t> {
    pub(super) fn new(text: &'t str, scenario: &'t Value) -> Self {
        let variants = scenario["variants"].as_array().into_iter().flatten();
        let changes = variants.filter_map(|variant| variant["set"].as_object());
        let has_switch = changes.flat_map(|set| set.values()).any(|value| value == PROTOCOL);
        let systems = scenario["systems"].as_array().map_or(&[][..], Vec::as_slice);
        Self { text, systems, has_switch, config: None }
    }

    /// The edit of the value at `path` of the scenario. `is_change` if a variant sets it.
    pub(super) fn visit(
        &mut self,
        found: &Found<'_>,
        path: &[&str],
        is_change: bool,
    ) -> Option<Edit> {
        match path {
            ["config"] if self.is_shared_config_affected() => self.state_default(&found.value),
            ["systems", name, "config"] if is_change => {
                let named = || self.systems.iter().find(|system| system["name"] == *name);
                let system =
                    name.parse().map_or_else(|_| named(), |at: usize| self.systems.get(at));
                self.is_affected(system?).then(|| self.state_default(&found.value))?
            }
            ["systems", _, "config"] => {
                self.config = Some(found.value.clone());
                None
            }
            ["systems", _] => {
                let config = self.config.take();
                if !self.is_affected(&self.json(&found.value)) {
                    return None;
                }
                match config {
                    Some(config) => self.state_default(&config),
                    None => {
                        self.append(&found.value, "config", &format!(r#"{{ "{KEY}": "{VALUE}" }}"#))
                    }
                }
            }
            _ => None,
        }
    }

    fn is_affected(&self, system: &Value) -> bool {
        system["protocol"] == PROTOCOL || (self.has_switch && system["protocol"] == SIBLING)
    }

    /// True if a configuration for all systems needs the old default, and all of them accept it.
    fn is_shared_config_affected(&self) -> bool {
        let has_setting =
            |system: &Value| system["protocol"] == PROTOCOL || system["protocol"] == SIBLING;
        self.systems.iter().all(has_setting)
            && self.systems.iter().any(|system| self.is_affected(system))
    }

    fn state_default(&self, config: &Range<usize>) -> Option<Edit> {
        self.append(config, KEY, &format!("\"{VALUE}\""))
    }

    /// Adds a last member to an object that lacks it.
    fn append(&self, object: &Range<usize>, key: &str, value: &str) -> Option<Edit> {
        let Value::Object(members) = self.json(object) else { return None };
        if members.contains_key(key) {
            return None;
        }
        let end = self.text[..object.end - 1].trim_end().len();
        let comma = if members.is_empty() { "" } else { ", " };
        Some(Edit { range: end..end, new: format!("{comma}\"{key}\": {value}") })
    }

    fn json(&self, range: &Range<usize>) -> Value {
        serde_json::from_str(&self.text[range.clone()]).unwrap_or_default()
    }
}
