//! Strict seeds: settings, commands and faults under which the system promises everything.
//!
//! A known limit can hide a bug with the same symptom. In these seeds no exemption applies, unless
//! the protocol declares that no choice of conditions avoids its limit.

use serde_json::{Value, json};
use sim_engine::Strict;

use super::Draw;
use crate::check::Scenario;
use crate::document::Problem;
use crate::run::prepared::Prepared;
use crate::run::protocol::Entry;

/// One seed of so many is strict.
const PERIOD: u64 = 5;

/// The conditions that a seed tries, in order; none unless it is strict. Those of a protocol take
/// turns at being the first.
pub(super) fn of_seed(scenario: &Scenario, entry: &Entry, seed: u64) -> Vec<&'static Strict> {
    if seed % PERIOD != PERIOD - 1 {
        return Vec::new();
    }
    let is_possible = |strict: &&Strict| {
        if strict.faults.is_some() && has_lasting_conditions(scenario.value()) {
            return false;
        }
        let paths = strict.fields.iter().map(|(path, _)| *path);
        let mut settings = paths.filter_map(|path| path.strip_prefix("config."));
        !settings.any(|setting| is_set_by_node(scenario.value(), setting))
    };
    let mut all: Vec<&Strict> = entry.strict.iter().filter(is_possible).collect();
    let turn = (seed / PERIOD).checked_rem(protocols_kit::to_u64(all.len())).unwrap_or(0);
    all.rotate_left(usize::try_from(turn).unwrap_or(0));
    all
}

/// True if the file loses messages or has rooms. No choice of faults makes its network timely.
fn has_lasting_conditions(file: &Value) -> bool {
    !file["network"]["loss"].is_null() || !file["topology"].is_null()
}

/// True if a node has its own value of a setting, which would take precedence over the strict one.
fn is_set_by_node(file: &Value, setting: &str) -> bool {
    let pointer = format!("/config/{}", setting.replace('.', "/"));
    let systems = file["systems"].as_array().into_iter().flatten();
    let lists = systems.map(|system| &system["nodes"]).chain([&file["nodes"]]);
    let groups = lists.filter_map(Value::as_array).flatten();
    let mut roles = groups.filter_map(|group| group["role"].as_object()).flatten();
    roles.any(|(_, settings)| settings.pointer(&pointer).is_some())
}

impl Draw<'_> {
    /// True if the faults of the seed are a choice of the protocol's. The steps and variants of the
    /// file could then contain others.
    pub(super) fn is_restricted(&self) -> bool {
        self.strict.is_some_and(|strict| strict.faults.is_some())
    }

    /// Delays beyond the timeouts are a fault, which the recovery adds. It must be an allowed one.
    pub(super) fn check_slowness(&mut self) -> Result<(), Problem> {
        let kinds = std::mem::take(&mut self.kinds);
        let are_allowed = kinds.iter().all(|kind| self.survives.contains(kind));
        if self.is_restricted() && !are_allowed {
            return Err(Problem::new("these settings do not promise everything"));
        }
        Ok(())
    }

    /// Refuses conditions that would undo a `--set`.
    pub(super) fn check_overrides(&self) -> Result<(), Problem> {
        let Some(strict) = self.strict else { return Ok(()) };
        let mut paths: Vec<_> = strict.fields.iter().flat_map(|it| self.paths_of(it.0)).collect();
        if self.is_restricted() {
            paths.extend(["steps", "chaos.kinds", "network", "disk"].map(str::to_owned));
        }
        paths.extend(self.is_calm().then(|| "chaos.core".to_owned()));
        if paths.iter().any(|path| self.is_overridden(path)) {
            return Err(Problem::new("these settings do not promise everything"));
        }
        Ok(())
    }

    /// Withdraws the exemptions of a strict seed. Refuses settings that need one.
    pub(super) fn apply_strictness(&self, prepared: &mut Prepared) -> Result<(), Problem> {
        let Some(strict) = self.strict else { return Ok(()) };
        prepared.strict = Some(strict);
        prepared.exemptions.retain(|exempt| !strict.promises.contains(&exempt.invariant));
        if !prepared.exemptions.is_empty() || prepared.no_progress.is_some() {
            return Err(Problem::new("these settings do not promise everything"));
        }
        Ok(())
    }

    /// True if only `chaos` may inject faults, so that its limits hold.
    pub(super) fn is_calm(&self) -> bool {
        self.strict.is_some_and(|strict| strict.is_calm)
    }

    /// True if the conditions of the seed set this field.
    pub(super) fn is_fixed(&self, path: &str) -> bool {
        self.strict.is_some_and(|strict| strict.fields.iter().any(|(fixed, _)| *fixed == path))
    }

    /// Sets the fields that the conditions name. They replace what was drawn.
    pub(super) fn fix_fields(&mut self) {
        let Some(strict) = self.strict else { return };
        let replicas = self.group_sizes("server").iter().sum::<usize>().saturating_sub(1);
        let sentinels = self.group_sizes("sentinel").iter().sum::<usize>();
        for (path, text) in strict.fields {
            let text = text.replace("{replicas}", &replicas.to_string());
            let text = text.replace("{sentinels}", &sentinels.to_string());
            let value = serde_json::from_str(&text).unwrap_or_else(|_| json!(text));
            for path in self.paths_of(path) {
                self.change(path, value.clone());
            }
        }
    }

    /// The paths in the file of `config.…`, of `role.…` in each group with that role, or of another
    /// field.
    fn paths_of(&self, path: &str) -> Vec<String> {
        if path.starts_with("config.") {
            return vec![format!("systems.{}.{path}", self.system)];
        }
        let Some(rest) = path.strip_prefix("role.") else { return vec![path.to_owned()] };
        let role = rest.split('.').next().unwrap_or(rest);
        let (list, groups) = self.groups();
        let indexed = groups.iter().enumerate();
        let with_role = indexed.filter(|(_, group)| !group["role"][role].is_null());
        with_role.map(|(index, _)| format!("{list}.{index}.{path}")).collect()
    }

    /// The drawn number of nodes in each group with this role.
    fn group_sizes(&self, role: &str) -> Vec<usize> {
        let (list, groups) = self.groups();
        let mut sizes = Vec::new();
        for (index, group) in groups.iter().enumerate() {
            if group["role"][role].is_null() {
                continue;
            }
            let path = format!("{list}.{index}.count");
            let drawn = self.changes.iter().find(|(changed, _)| *changed == path);
            let count = drawn.map_or(&group["count"], |(_, count)| count).as_u64();
            let counted = count.and_then(|count| usize::try_from(count).ok());
            sizes.push(counted.or(group["names"].as_array().map(Vec::len)).unwrap_or(1));
        }
        sizes
    }
}
