//! Converts options of the recorded system to settings of the protocol.

use partitura::document::{Complaint, Path};
use serde_json::{Map, Value, json};
use sim_engine::{RecordedNode, Scale};

use super::recording::{MemberFile, Recording};
use super::replayed::stops_within_write;
use super::scene::read;

pub(super) fn settings(recording: &Recording) -> Result<Value, Complaint> {
    let mut config = Map::new();
    for (setting, value) in recording.table.settings {
        config.insert((*setting).to_owned(), read(value));
    }
    for option in recording.table.options {
        let Some(value) = recording.file.config.get(option.option) else { continue };
        let path = Path::root().key("config").key(option.option);
        let value = common(value, &path)?;
        let value = match option.scale {
            Scale::Same => value.clone(),
            Scale::Micros => json!(format!("{}us", value.as_u64().unwrap_or_default())),
            Scale::Bytes => {
                let what = "expected a size such as `512kb`";
                let bytes = value.as_str().and_then(Scale::bytes);
                json!(bytes.ok_or_else(|| Complaint::new(&path, what))?)
            }
            Scale::Seconds => {
                let what = "expected a whole number of seconds, at most one hour";
                let seconds = value.as_u64().filter(|seconds| *seconds <= 3600);
                json!(format!("{}s", seconds.ok_or_else(|| Complaint::new(&path, what))?))
            }
            Scale::Millis { percent } => {
                let millis = value.as_u64().filter(|millis| (1..=3_600_000).contains(millis));
                let what = "expected a whole number of milliseconds, at most one hour";
                let millis = millis.ok_or_else(|| Complaint::new(&path, what))?;
                json!(format!("{}us", millis * 10 * percent))
            }
        };
        match option.setting.split_once('.') {
            None => {
                config.insert(option.setting.to_owned(), value);
            }
            Some((outer, inner)) => {
                let group = config.entry(outer).or_insert_with(|| json!({}));
                group[inner] = value;
            }
        }
    }
    Ok(Value::Object(config))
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
    let Some(replay) = recording.table.replay else { return read(recording.table.member) };
    let options = recording.file.config.iter().filter_map(|(option, value)| {
        let own = if value.is_object() { value.get(&node.name)? } else { value };
        Some((option.as_str(), own.to_string()))
    });
    let id = node.id.as_str().filter(|_| !stops_within_write(recording));
    read(&(replay.role)(&RecordedNode {
        role: node.role.as_deref().unwrap_or_default(),
        id: id.and_then(|id| u64::from_str_radix(id.get(..16)?, 16).ok()),
        options: options.collect(),
    }))
}

/// Returns the options of a recording that have no effect on the runs.
pub(super) fn ignored_options(recording: &Recording) -> Vec<String> {
    let table = recording.table;
    let is_known = |name: &str| {
        table.options.iter().any(|option| option.option == name)
            || table.replay.is_some_and(|replay| replay.other_options.contains(&name))
    };
    let is_off = |value: &Value| *value == false || *value == "";
    let options = recording.file.config.iter();
    let ignored = options.filter(|(name, value)| !is_known(name) && !is_off(value));
    ignored.map(|(name, _)| name.clone()).collect()
}
