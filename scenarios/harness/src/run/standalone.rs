//! One system and one seed of a scenario as a file of its own.

use serde_json::{Value, json};

use super::prepared::Prepared;

impl Prepared {
    /// A scenario with the same run and no other system. It expects that all invariants hold.
    pub fn standalone(&self, seed: u64) -> Value {
        if let Some(searched) = self.searched(seed) {
            return searched.prepared.standalone(seed);
        }
        self.as_written(seed)
    }

    /// The same without what a search would draw for the seed.
    pub(super) fn as_written(&self, seed: u64) -> Value {
        let list = |name| self.value[name].as_array().into_iter().flatten();
        let name = json!(self.system);
        let system = list("systems").filter(|system| system["name"] == name).map(|system| {
            let mut system = without(system, &["expect", "mutant"]);
            if let Some(mutant) = self.mutant {
                system["mutant"] = json!(mutant.0);
            }
            system
        });
        let is_own = |step: &&Value| step["only"].as_array().is_none_or(|all| all.contains(&name));
        let mut file = without(&self.value, &["$schema", "variants", "expect", "charts", "figure"]);
        if let Some(times) = self.chaos_times {
            file["chaos"] = without(&file["chaos"], &["search", "extras"]);
            times.state_pace(&mut file["chaos"]);
        }
        file["title"] = json!(self.title);
        file["lesson"] = json!(self.lesson);
        file["seed"] = json!(seed);
        file["systems"] = system.collect();
        file["steps"] = list("steps").filter(is_own).map(|step| without(step, &["only"])).collect();
        file
    }
}

/// An object without these fields.
pub fn without(object: &Value, names: &[&str]) -> Value {
    let fields = object.as_object().into_iter().flatten();
    let kept = fields.filter(|(name, _)| !names.contains(&name.as_str()));
    kept.map(|(name, value)| (name, value.clone())).collect()
}
