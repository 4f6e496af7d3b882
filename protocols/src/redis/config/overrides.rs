//! Settings of one server or Sentinel that differ from those of the system.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value};

use super::RedisConfig;

/// Some fields of the settings of the system: `{"sentinel": {"down_after": "5s"}}`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(rename = "RedisOverrides")]
pub struct Overrides(pub(in crate::redis) Map<String, Value>);

impl Overrides {
    /// Returns the settings with these changes, or why they are invalid.
    pub(in crate::redis) fn apply(&self, base: &RedisConfig) -> Result<RedisConfig, String> {
        let mut all = serde_json::to_value(base).map_err(|error| error.to_string())?;
        for (name, value) in &self.0 {
            match (&mut all[name], value) {
                (Value::Object(group), Value::Object(changes)) => group.extend(changes.clone()),
                (setting, _) => setting.clone_from(value),
            }
        }
        let mut config = RedisConfig::deserialize(&all).map_err(|error| error.to_string())?;
        config.cluster.enabled = base.cluster.enabled;
        config.check().and(config.sentinel.check()).and(config.cluster.check_ranges())?;
        Ok(config)
    }

    /// Returns a setting that a node of this kind does not read.
    pub(in crate::redis) fn foreign(&self, is_sentinel: bool) -> Option<&str> {
        if self.0.get("cluster").is_some_and(|cluster| cluster.get("replicas").is_some()) {
            return Some("cluster.replicas");
        }
        let is_foreign =
            |name: &&str| name.starts_with("client_") || (*name == "sentinel") != is_sentinel;
        self.0.keys().map(String::as_str).find(is_foreign)
    }
}
