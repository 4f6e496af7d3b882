//! The scenario file in which a failure was found. A bug can be fixed in its settings, so a
//! regression test follows their changes.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use super::Failure;
use crate::check::{Scenario, is_path, nodes_of};
use crate::document::{Problem, STDIN, split};

/// What a failure notes of its scenario.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Origin {
    /// The path as it was given, with the variant.
    file: String,
    /// The settings of that file, before `--set` and `--randomize`.
    settings: Value,
    /// The settings that these have replaced. They do not follow the file.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    fixed: Vec<String>,
}

/// The parts of the name of a setting for `--set`: `config.acks`, `nodes.c1.role.client.contact`.
type Name = Vec<String>;

/// A setting with its new value; `None` for the default.
type Change = (Name, Option<Value>);

/// A failure with the changes that its scenario has had since.
#[derive(Debug)]
pub struct Followed {
    pub failure: Failure,
    /// The arguments of `--set` that lead from the stored run to this one.
    pub sets: Vec<String>,
    /// What has changed, in words; `None` if nothing has.
    pub sentence: Option<String>,
}

impl Origin {
    /// `None` for a scenario of the catalog, which a user does not change.
    pub(super) fn of(scenario: &Scenario, system: &str) -> Option<Self> {
        let file = scenario.argument();
        if !is_path(file) || file == STDIN {
            return None;
        }
        let mut written = scenario.registry.parse(file, scenario.source()).ok()?;
        if let Some(variant) = &scenario.variant {
            written = written.at_variant(&variant.name).ok()?;
        }
        let settings = settings_of(&written, system)?;
        let replaced = changes(&settings, &settings_of(scenario, system)?);
        let mut fixed: Vec<String> = replaced.iter().map(|(name, _)| name.join(".")).collect();
        // A seed can draw the value that the file has.
        let drawn = scenario.drawn.iter().map(|path| match split(path).as_slice() {
            [first, _, rest @ ..] if first == "systems" => rest.join("."),
            _ => path.clone(),
        });
        fixed.extend(drawn.filter(|name| GROUPS.iter().any(|group| name.starts_with(group))));
        fixed.sort_unstable();
        fixed.dedup();
        Some(Self { file: file.to_owned(), settings, fixed })
    }

    fn is_fixed(&self, name: &Name) -> bool {
        self.fixed.iter().any(|fixed| split(fixed).iter().zip(name).all(|(one, own)| one == own))
    }
}

/// The objects with the settings of a whole system.
const GROUPS: [&str; 3] = ["config", "network", "disk"];

/// The settings of a system by their names. Those of a node are its role.
fn settings_of(scenario: &Scenario, system: &str) -> Option<Value> {
    let index = scenario.system(system).ok()?;
    let file = scenario.value();
    let nodes = nodes_of(&scenario.file, index).ok()?;
    let has_options = |role: &Value| {
        role.as_object().into_iter().flat_map(Map::values).any(|options| *options != json!({}))
    };
    let nodes = nodes.iter().filter(|node| has_options(node.role));
    let nodes: Map<_, _> =
        nodes.map(|node| (node.name.clone(), json!({"role": node.role}))).collect();
    let mut settings = json!({
        "config": file["systems"][index]["config"],
        "network": file["network"],
        "disk": file["disk"],
        "nodes": nodes,
    });
    settings.as_object_mut()?.retain(|_, group| group.as_object().is_some_and(|it| !it.is_empty()));
    Some(settings)
}

/// The values that differ. An object is compared member by member.
fn changes(before: &Value, after: &Value) -> Vec<Change> {
    let old = leaves(before, &[]);
    let new = leaves(after, &[]);
    let gone = old.iter().filter(|(name, _)| new.iter().all(|(other, _)| other != name));
    let set = new.iter().filter(|leaf| !old.contains(leaf));
    let gone = gone.map(|(name, _)| (name.clone(), None));
    gone.chain(set.map(|(name, value)| (name.clone(), Some((*value).clone())))).collect()
}

fn leaves<'v>(value: &'v Value, name: &[String]) -> Vec<(Name, &'v Value)> {
    match value {
        Value::Object(members) if !members.is_empty() || name.is_empty() => {
            let inner = |(key, inner): (&String, &'v Value)| {
                leaves(inner, &[name, std::slice::from_ref(key)].concat())
            };
            members.iter().flat_map(inner).collect()
        }
        _ => vec![(name.to_vec(), value)],
    }
}

fn at<'v>(settings: &'v Value, name: &[String]) -> &'v Value {
    name.iter().fold(settings, |value, key| &value[key])
}

/// The number of parts of a name that select one setting: `network.delay` of `network.delay.min`.
fn whole_length(name: &Name) -> usize {
    name.len().min(if name[0] == "nodes" { 5 } else { 2 })
}

/// Replaces or removes a value below `object`. An object that this leaves empty is removed, too,
/// if it is deeper than `kept`.
fn put(object: &mut Value, name: &[String], value: Option<&Value>, kept: usize) {
    let Some((key, rest)) = name.split_first() else { return };
    if !object.is_object() && value.is_some() {
        *object = json!({});
    }
    let Some(members) = object.as_object_mut() else { return };
    match (value, members.get_mut(key)) {
        (Some(value), _) if rest.is_empty() => drop(members.insert(key.clone(), value.clone())),
        (Some(_), _) => put(&mut object[key], rest, value, kept.saturating_sub(1)),
        (None, Some(inner)) => {
            put(inner, rest, None, kept.saturating_sub(1));
            if rest.is_empty() || (kept == 0 && *inner == json!({})) {
                members.remove(key);
            }
        }
        (None, None) => {}
    }
}

fn listed<'c>(changed: impl IntoIterator<Item = &'c Change>) -> String {
    let words: Vec<String> = changed.into_iter().map(|it| format!("`{}`", in_words(it))).collect();
    words.join(", ")
}

fn in_words((name, value): &Change) -> String {
    let value = value.as_ref().unwrap_or(&Value::Null);
    // A text that `--set` would take for another value keeps its quotes.
    let text = value.as_str().filter(|text| serde_json::from_str::<Value>(text).is_err());
    format!("{}={}", name.join("."), text.map_or_else(|| value.to_string(), str::to_owned))
}

impl Failure {
    /// The failure with changes of its run, each `PATH=VALUE`. `null` restores a default.
    pub fn with_sets(mut self, sets: &[String]) -> Result<Self, Problem> {
        let before = self.settings_by_name();
        for words in sets {
            let removed = words.strip_suffix("=null").map(split);
            if let Some(name) = removed.filter(|name| self.stated(name).is_some()) {
                self.change(&(name, None));
            } else {
                self.run = self.scenario()?.with_sets(&[words])?.value().clone();
            }
        }
        // If this run is stored, a scenario with the old values differs from it.
        if let (Some((before, after)), Some(origin)) =
            (before.zip(self.settings_by_name()), &mut self.origin)
        {
            for (name, value) in changes(&before, &after) {
                put(&mut origin.settings, &name, value.as_ref(), 0);
            }
        }
        Ok(self)
    }

    fn settings_by_name(&self) -> Option<Value> {
        settings_of(&self.scenario().ok()?, &self.system)
    }

    /// The failure with the settings that its scenario has today. That is the one of its name among
    /// `known`, or else the file in which it was found.
    pub fn followed(self, known: &[Scenario]) -> Followed {
        let unchanged = |failure, sentence| Followed { failure, sets: Vec::new(), sentence };
        // A file with a mutant tests the invariant, not the settings.
        let origin = match &self.origin {
            Some(origin) if self.mutant().is_none() => origin.clone(),
            _ => return unchanged(self, None),
        };
        let is_own = |scenario: &Scenario| scenario.label() == self.scenario;
        let scenario = known.iter().find(|scenario| is_own(scenario)).cloned();
        let scenario = scenario.or_else(|| self.registry.load(&origin.file).ok().filter(is_own));
        let Some(today) = scenario.and_then(|scenario| settings_of(&scenario, &self.system)) else {
            let system = &self.system;
            let scenario = &self.scenario;
            let why = format!(
                "it runs as stored: there is no system `{system}` in a scenario `{scenario}`"
            );
            return unchanged(self, Some(why));
        };
        let mut changed = changes(&origin.settings, &today);
        changed.retain(|change| !origin.is_fixed(&change.0) && self.is_changed_by(change));
        if changed.is_empty() {
            return unchanged(self, None);
        }
        let restored = self.with_dropped_settings(&origin).unwrap_or_else(|| self.clone());
        let (fitting, misfit) = restored.fitting(&changed, &today);
        let left_out = misfit.map(|why| {
            let others = changed.iter().filter(|change| !fitting.contains(change));
            format!("{} does not fit the stored run: {why}", listed(others))
        });
        if fitting.is_empty() {
            return unchanged(
                self,
                left_out.map(|it| format!("the scenario has changed, but {it}")),
            );
        }
        let failure = restored.with_changes(&fitting, &today);
        let sets = self.sets_to(&failure);
        let start =
            format!("the scenario has changed to {}, and the run follows it", listed(&fitting));
        let sentence = left_out.map_or(start.clone(), |left_out| format!("{start}; {left_out}"));
        Followed { failure, sets, sentence: Some(sentence) }
    }

    fn with_changes(&self, changed: &[Change], today: &Value) -> Self {
        let mut failure = self.clone();
        for change @ (name, value) in changed {
            // A part of a value that the run lacks needs the other parts.
            let whole = &name[..whole_length(name)];
            if value.is_some() && failure.stated(whole).is_none() {
                failure.change(&(whole.to_vec(), Some(at(today, whole).clone())));
            } else {
                failure.change(change);
            }
        }
        failure
    }

    /// The changes with which the run stays valid, and why another one does not: a minimized run
    /// can have too few nodes for it.
    fn fitting(&self, changed: &[Change], today: &Value) -> (Vec<Change>, Option<String>) {
        let misfit = |changes: &[Change]| self.with_changes(changes, today).ready().err();
        let Some(problem) = misfit(changed) else { return (changed.to_vec(), None) };
        let mut fitting: Vec<Change> = Vec::new();
        // A change can need one that comes after it.
        for change in changed.iter().chain(changed) {
            if !fitting.contains(change) {
                fitting.push(change.clone());
                if misfit(&fitting).is_some() {
                    fitting.pop();
                }
            }
        }
        (fitting, Some(problem.what))
    }

    /// The run with the settings that minimizing has dropped, if it still has its violation. A fix
    /// can rely on them: `acks=all` needs `min.insync.replicas`.
    fn with_dropped_settings(&self, origin: &Origin) -> Option<Self> {
        let mut dropped: Vec<Name> = Vec::new();
        for (name, _) in leaves(&origin.settings["config"], &["config".to_owned()]) {
            let whole = name[..whole_length(&name)].to_vec();
            if self.stated(&whole).is_none() && !origin.is_fixed(&whole) && whole.len() > 1 {
                dropped.push(whole);
            }
        }
        dropped.dedup();
        // One of them can shift the timing of the run, so each is tried by itself.
        let mut restored = None;
        for name in dropped {
            let mut candidate = restored.clone().unwrap_or_else(|| self.clone());
            let value = at(&origin.settings, &name).clone();
            candidate.change(&(name, Some(value)));
            if candidate.find_violation().is_ok_and(|violation| violation.is_some()) {
                restored = Some(candidate);
            }
        }
        restored
    }

    /// The arguments of `--set` that turn this run into that of `other`.
    fn sets_to(&self, other: &Self) -> Vec<String> {
        let Some((before, after)) = self.settings_by_name().zip(other.settings_by_name()) else {
            return Vec::new();
        };
        // Each step of the command must leave a valid file, so a setting is replaced as a whole.
        let whole = |(name, _): Change| {
            let name = name[..whole_length(&name)].to_vec();
            let value = other.stated(&name).cloned();
            in_words(&(name, value))
        };
        let mut sets: Vec<String> = changes(&before, &after).into_iter().map(whole).collect();
        sets.sort_unstable();
        sets.dedup();
        sets
    }

    /// The JSON pointer of the object of the run that has a setting, and the name within it.
    fn locate<'n>(&self, name: &'n [String]) -> Option<(String, &'n [String])> {
        match name {
            [group, ..] if group == "config" => Some(("/systems/0".to_owned(), name)),
            [group, node, rest @ ..] if group == "nodes" => {
                let index =
                    self.run["nodes"].as_array()?.iter().position(|it| it["name"] == *node)?;
                Some((format!("/nodes/{index}"), rest))
            }
            _ => Some((String::new(), name)),
        }
    }

    fn stated(&self, name: &[String]) -> Option<&Value> {
        let (pointer, name) = self.locate(name)?;
        Some(at(self.run.pointer(&pointer)?, name)).filter(|value| !value.is_null())
    }

    fn is_changed_by(&self, (name, value): &Change) -> bool {
        self.locate(name).is_some() && self.stated(name) != value.as_ref()
    }

    fn change(&mut self, (name, value): &Change) {
        let Some((pointer, inner)) = self.locate(name) else { return };
        // A role stays, even without options.
        let kept = if name[0] == "nodes" { 2 } else { 0 };
        if let Some(object) = self.run.pointer_mut(&pointer) {
            put(object, inner, value.as_ref(), kept);
        }
    }
}
