//! Replaces the options of real systems in a scenario by the settings that they stand for.

use reports::sort::Sort;
use serde_json::{Map, Value, json};
use sim_engine::{Duration, Spelling, Spellings, Unit};

use crate::document::{Complaint, Document, Path, Problem, suggest};
use crate::run::registry::Registry;

type Object = Map<String, Value>;

/// What happens if an option names a setting that already has a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Repeated {
    /// A file says the same thing twice.
    IsError,
    /// The option comes from a later change.
    Wins,
}

/// An option of a system whose value is outside of the range of its setting.
#[derive(Clone, Debug)]
pub(super) struct OutOfRange {
    pub(super) system: usize,
    /// The message, with the name and the unit of the option.
    pub(super) what: String,
}

/// Converts the settings of all systems and nodes. A value outside of its range is no error yet: a
/// later change can replace it, and its system may not run.
pub(super) fn respell(
    registry: &Registry,
    document: &mut Document,
    repeated: Repeated,
) -> Result<Vec<OutOfRange>, Problem> {
    let mut out_of_range = Vec::new();
    let systems = document.value["systems"].as_array().map_or(0, Vec::len);
    for index in 0..systems {
        let protocol = document.value["systems"][index]["protocol"].as_str();
        let Some(entry) = protocol.and_then(|name| registry.find(name)) else { continue };
        if !entry.spellings.options.is_empty() {
            let speller = Speller { table: &entry.spellings, repeated };
            let result = speller.system(&mut document.value, index);
            let written = result.map_err(|complaint| document.problem(complaint))?;
            let options = written.iter().filter(|option| !option.has_our_name);
            let missed = options.filter_map(|option| option.spelling.missed_range(&option.value));
            out_of_range.extend(missed.map(|what| OutOfRange { system: index, what }));
        }
    }
    Ok(out_of_range)
}

struct Speller<'t> {
    table: &'t Spellings,
    repeated: Repeated,
}

/// An option that was taken out of its object.
struct Written {
    spelling: &'static Spelling,
    has_our_name: bool,
    value: Value,
    path: Path,
}

impl Speller<'_> {
    /// Returns the options that the `config` of the system had.
    fn system(&self, scenario: &mut Value, index: usize) -> Result<Vec<Written>, Complaint> {
        let path = Path::root().key("systems").index(index);
        let system = &mut scenario["systems"][index];
        let written = match system.get_mut("config") {
            Some(Value::Object(config)) => self.config(config, Vec::new(), &path.key("config"))?,
            _ => Vec::new(),
        };
        if !self.table.has_node_settings {
            return Ok(written);
        }
        let (nodes, path) = if system["nodes"].is_array() {
            (system.get_mut("nodes"), path.key("nodes"))
        } else {
            (scenario.get_mut("nodes"), Path::root().key("nodes"))
        };
        for (index, group) in nodes.and_then(Value::as_array_mut).into_iter().flatten().enumerate()
        {
            let roles = group.get_mut("role").and_then(Value::as_object_mut).into_iter().flatten();
            for (kind, role) in roles.filter(|(kind, _)| *kind != "client") {
                if let Value::Object(role) = role {
                    self.role(role, &path.index(index).key("role").key(kind))?;
                }
            }
        }
        Ok(written)
    }

    /// Moves the settings among the fields of a role to its `config`.
    fn role(&self, role: &mut Object, path: &Path) -> Result<(), Complaint> {
        let written = self.take(role, path, &|_, _, _| false)?;
        if !written.is_empty() {
            role.entry("config").or_insert_with(|| json!({}));
        }
        if let Some(Value::Object(config)) = role.get_mut("config") {
            self.config(config, written, &path.key("config"))?;
        }
        Ok(())
    }

    fn config(
        &self,
        config: &mut Object,
        mut written: Vec<Written>,
        path: &Path,
    ) -> Result<Vec<Written>, Complaint> {
        let stays = |key: &str, spelling: &Spelling, value: &Value| {
            key == spelling.setting && is_ours(key, spelling, value)
        };
        // `--set` splits `zookeeper.snapCount` at its dots.
        let prefix = self.table.system.to_ascii_lowercase();
        if let Some(Value::Object(group)) = config.get_mut(&prefix) {
            *group = with_dotted_keys(std::mem::take(group));
            written.extend(self.take(group, &path.key(&prefix), &|_, _, _| false)?);
            if group.is_empty() {
                config.remove(&prefix);
            }
        }
        written.extend(self.take_split(config, &[], path)?);
        written.extend(self.take(config, path, &stays)?);
        for (name, group) in config.iter_mut() {
            let is_member = |spelling: &Spelling| {
                spelling.setting.split_once('.').is_some_and(|(group, _)| group == name)
            };
            if let Value::Object(group) = group
                && self.table.options.iter().any(is_member)
            {
                let stays = |key: &str, spelling: &Spelling, value: &Value| {
                    is_member(spelling) && is_ours(key, spelling, value)
                };
                written.extend(self.take(group, &path.key(name), &stays)?);
            }
        }
        // An earlier pass has left only our names, so another spelling is the later change.
        written.order_by(|option| !option.has_our_name);
        written.iter().try_for_each(|option| self.assign(option, config))?;
        Ok(written)
    }

    /// Removes the options whose names `--set` has split at their dots: `min.insync.replicas`.
    /// `object` is what follows the `parts` of such names.
    fn take_split(
        &self,
        object: &mut Object,
        parts: &[&str],
        path: &Path,
    ) -> Result<Vec<Written>, Complaint> {
        let mut written = Vec::new();
        for key in object.keys().cloned().collect::<Vec<_>>() {
            let parts = [parts, &[&key]].concat();
            let name = parts.join(".");
            let path = path.key(&key);
            if let Value::Object(group) = &mut object[&key] {
                let taken = self.take_split(group, &parts, &path)?;
                if group.is_empty() && !taken.is_empty() {
                    object.remove(&key);
                }
                written.extend(taken);
            } else if parts.len() > 1
                && let Some(spelling) = self.split_option(&name, parts[0], &path)?
                && let Some(value) = object.remove(&key)
            {
                written.push(Written { spelling, has_our_name: false, value, path });
            }
        }
        Ok(written)
    }

    /// Returns the option with this dotted name; `None` if the name can be the path of a setting.
    fn split_option(
        &self,
        name: &str,
        first_part: &str,
        path: &Path,
    ) -> Result<Option<&'static Spelling>, Complaint> {
        let options = self.table.options;
        let is_below = |dotted: &str| dotted.split_once('.').is_some_and(|(a, _)| a == first_part);
        if options.iter().any(|known| known.setting == name) {
            return Ok(None);
        }
        if self.table.leaves_out(name) {
            return Err(self.not_modeled(name, path));
        }
        let found = self.table.find(name);
        if found.is_none()
            && options.iter().any(|known| is_below(known.option))
            && !options.iter().any(|known| is_below(known.setting))
        {
            let what = format!("unknown option `{name}` of {}", self.table.system);
            let hint = suggest(name, options.iter().map(|known| known.option));
            return Err(Complaint::new(path, what).hint(hint));
        }
        Ok(found)
    }

    fn not_modeled(&self, option: &str, path: &Path) -> Complaint {
        let what = format!("`{option}` is an option of {} that is not modeled", self.table.system);
        let hint = "remove it; the results will not show its effects".to_owned();
        Complaint::new(path, what).hint(hint)
    }

    /// Removes the options from an object.
    fn take(
        &self,
        object: &mut Object,
        path: &Path,
        stays: &dyn Fn(&str, &Spelling, &Value) -> bool,
    ) -> Result<Vec<Written>, Complaint> {
        if let Some(key) = object.keys().find(|key| self.table.leaves_out(key)) {
            return Err(self.not_modeled(key, &path.key(key)));
        }
        let mut written = Vec::new();
        object.retain(|key, value| {
            let found = self.table.find(key).filter(|spelling| !stays(key, spelling, value));
            if let Some(spelling) = found {
                let has_our_name = key == spelling.field();
                let path = path.key(key);
                written.push(Written { spelling, has_our_name, value: value.take(), path });
            }
            found.is_none()
        });
        Ok(written)
    }

    fn assign(&self, option: &Written, config: &mut Object) -> Result<(), Complaint> {
        let Written { spelling, value, path, .. } = option;
        let before = Value::Object(config.clone());
        let settings = spelling.assign(value, config).map_err(|expected| {
            Complaint::new(path, format!("expected {expected}; found `{value}`"))
        })?;
        let has_value = |setting: &&&str| {
            setting.split('.').try_fold(&before, |group, key| group.get(key)).is_some()
        };
        match settings.iter().find(has_value) {
            Some(setting) if self.repeated == Repeated::IsError => {
                Err(Complaint::new(path, format!("this sets `{setting}` again"))
                    .hint("keep one of the two spellings".to_owned()))
            }
            _ => Ok(()),
        }
    }
}

/// Converts `{"a": {"b": 1}}` to `{"a.b": 1}`.
fn with_dotted_keys(object: Object) -> Object {
    let mut flat = Object::new();
    for (key, value) in object {
        match value {
            Value::Object(group) => {
                flat.extend(
                    group.into_iter().map(|(name, value)| (format!("{key}.{name}"), value)),
                );
            }
            value => drop(flat.insert(key, value)),
        }
    }
    flat
}

/// Returns `true` if a field has the name and the form of a setting.
fn is_ours(key: &str, spelling: &Spelling, value: &Value) -> bool {
    // A text for such a setting is in the form of the option: `1s` for a range of timeouts.
    let is_no_text = |converted: &Value| converted.is_number() || converted.is_object();
    key == spelling.field()
        && match (value, spelling.unit) {
            // Our name has our unit: 85 for `renewal_percent`, where the option has 0.85.
            (Value::Number(number), Unit::Custom(convert))
                if key != spelling.option && convert(&number.to_string()).is_err() =>
            {
                number.is_u64()
            }
            (Value::Number(_), unit) => {
                matches!(unit, Unit::Number | Unit::AtLeast(_) | Unit::Bytes)
            }
            (Value::String(text), Unit::Word) => *text == text.to_ascii_lowercase(),
            // `1m` is a size here.
            (Value::String(_), Unit::Bytes) => false,
            (Value::String(text), Unit::Custom(convert))
                if convert(text).is_ok_and(|all| all.iter().any(|(_, it)| is_no_text(it))) =>
            {
                false
            }
            (Value::String(text), _) => text.parse::<Duration>().is_ok(),
            _ => true,
        }
}
