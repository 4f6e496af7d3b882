//! Converts options of the recorded system to settings of the protocol.

use partitura::internal::document::{Complaint, Path};
use serde_json::{Map, Value};
use sim_engine::{Duration, RecordedNode, Spelling};

use super::recording::{MemberFile, Recording};
use super::replayed::stops_within_write;
use super::scene::{constant, read};

pub(super) fn settings(recording: &Recording) -> Result<Value, Complaint> {
    let mut config = Map::new();
    for (setting, value) in recording.table.settings {
        config.insert((*setting).to_owned(), constant(value));
    }
    for (name, value) in &recording.file.config {
        let Some(spelling) = spelling(recording, name) else { continue };
        let path = Path::root().key("config").key(name);
        let value = common(value, &path)?;
        let settings = spelling.assign(value, &mut config).map_err(|expected| {
            Complaint::new(&path, format!("expected {expected}; found `{value}`"))
        })?;
        if settings.iter().any(|setting| is_too_long(&config, setting)) {
            return Err(Complaint::new(&path, "expected at most one hour"));
        }
    }
    Ok(Value::Object(config))
}

/// Finds an option that becomes a setting of all nodes. Others are part of a role or of a client.
fn spelling(recording: &Recording, name: &str) -> Option<&'static Spelling> {
    let is_planned =
        |known: &Spelling| ["session_timeout", "initial_counter"].contains(&known.setting);
    recording.spellings.find(name).filter(|known| !is_staged(recording, name) && !is_planned(known))
}

fn is_staged(recording: &Recording, name: &str) -> bool {
    recording.table.replay.is_some_and(|replay| replay.other_options.contains(&name))
}

/// Runs last for some timeouts, so these need a limit.
fn is_too_long(config: &Map<String, Value>, setting: &str) -> bool {
    let pointer = format!("/{}", setting.replace('.', "/"));
    let config = Value::Object(config.clone());
    let value = config.pointer(&pointer).map(|value| value.get("min").unwrap_or(value));
    let length = value.and_then(Value::as_str).and_then(|text| text.parse::<Duration>().ok());
    length > Some(Duration::secs(3600))
}

/// Returns the value of an option for all nodes. Nodes without a value do not use the option.
fn common<'v>(value: &'v Value, path: &Path) -> Result<&'v Value, Complaint> {
    let mut values = value.as_object().into_iter().flat_map(Map::values);
    let first = values.next().unwrap_or(value);
    if values.all(|other| other == first) {
        return Ok(first);
    }
    Err(Complaint::new(path, "this option must have the same value for all nodes"))
}

/// Returns the role of a node in the scenario.
pub(super) fn role(recording: &Recording, node: &MemberFile) -> Value {
    let Some(replay) = recording.table.replay else { return constant(recording.table.member) };
    let options = recording.file.config.iter().filter_map(|(option, value)| {
        let own = if value.is_object() { value.get(&node.name)? } else { value };
        Some((option.as_str(), own.to_string()))
    });
    let id = if stops_within_write(recording) { None } else { node.id.as_str() };
    read(&(replay.role)(&RecordedNode {
        role: node.role.as_deref().unwrap_or_default(),
        id: id.and_then(|id| u64::from_str_radix(id.get(..16)?, 16).ok()),
        options: options.collect(),
    }))
}

/// Returns the options of a recording that have no effect on the runs.
pub(super) fn ignored_options(recording: &Recording) -> Vec<String> {
    let is_known = |name: &str| spelling(recording, name).is_some() || is_staged(recording, name);
    let is_off = |value: &Value| *value == false || *value == "";
    let options = recording.file.config.iter();
    let ignored = options.filter(|(name, value)| !is_known(name) && !is_off(value));
    ignored.map(|(name, _)| name.clone()).collect()
}
