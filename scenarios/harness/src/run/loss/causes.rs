//! Explains an outage that is too long, from what the clients waited for and from experiments.

use reports::Report;
use reports::formats::{OutageReason, outage_reasons};
use reports::times::spoken;
use serde_json::Value;
use sim_engine::{Duration, Instant, NodeId, Outage, Outcome, Recording};

use super::layout::stated_setting;
use crate::check::Scenario;
use crate::document::Problem;
use crate::run::outline::abridged;
use crate::run::prepared::{Prepared, prepare, run};
use crate::run::standalone::without;

/// One seed of one loss, which can be run with different files.
pub(super) struct Trial<'s> {
    pub(super) scenario: &'s Scenario,
    pub(super) system: &'s str,
    pub(super) seed: u64,
    pub(super) within: Duration,
    /// The client whose outages matter. `None` stands for all.
    pub(super) client: Option<NodeId>,
}

/// The longest outage of a run.
pub(super) struct Explained {
    length: Duration,
    has_ended: bool,
    /// What accounts for most of it, as clauses.
    pub(super) causes: Vec<String>,
}

impl Trial<'_> {
    fn prepare(&self, file: &Value) -> Result<Prepared, Problem> {
        prepare(&self.scenario.of_file(file)?, self.system, None)
    }

    pub(super) fn outcome(&self, file: &Value) -> Result<Outcome, Problem> {
        Ok(run(&self.prepare(file)?, self.seed, Recording::Nothing).outcome)
    }

    /// Says how long the outage of a file is, and what accounts for most of it.
    pub(super) fn explain(&self, file: &Value, lost: &[String]) -> Result<String, Problem> {
        let Explained { length, has_ended, causes } = self.longest_outage(file, lost, share_of)?;
        let harm = if has_ended { "are not served for" } else { "are still not served after" };
        let excess = format!("clients {harm} {length}, but `survives` allows {}", self.within);
        Ok([vec![spoken(&excess)], causes].concat().join("; "))
    }

    /// Finds the longest outage of a file. `describe` words each of its reasons.
    pub(super) fn longest_outage(
        &self,
        file: &Value,
        lost: &[String],
        describe: fn(&OutageReason) -> String,
    ) -> Result<Explained, Problem> {
        let report = abridged(&self.prepare(file)?, self.seed, String::new());
        let longest = self.longest(report.outcome.outages(&report.trace, report.refusals));
        let longest = longest.as_ref();

        let length = longest.map(Outage::length).unwrap_or_default();
        let has_ended = longest.is_some_and(|outage| outage.time.end < report.trace.end);
        let mut clauses = Vec::new();

        // A node that waits names its setting. For other outages, experiments find it.
        let reasons = longest.map(|outage| main_reasons(&report, outage)).unwrap_or_default();
        if let Some(server) = self.blamed_contact(file, lost) {
            clauses.push(format!("`keeps_contact` ties a client to {server}"));
        } else if self.is_due_to_retries(file) {
            clauses.push("a client's `retry` and `give_up` settings cause this".to_owned());
        } else {
            clauses.extend(reasons.iter().map(describe));

            // A request is only blocked by one rule at a time, but another could block it too.
            if reasons.iter().all(|reason| reason.setting.is_none() || reason.is_blocked) {
                let is_named = |name: &String| reasons.iter().any(|it| has_setting(it, name));
                let (confirmed, others): (Vec<_>, Vec<_>) =
                    self.blamed_settings(file, length).into_iter().partition(is_named);

                // A setting that helps instead of the named one can be a safeguard.
                if !confirmed.is_empty() || reasons.iter().all(|it| it.setting.is_none()) {
                    clauses.extend(
                        others.iter().map(|name| format!("the `{name}` setting causes this")),
                    );
                }
            }
        }
        Ok(Explained { length, has_ended, causes: clauses })
    }

    /// A few words on the longest outage of a file, preferably with a setting.
    pub(super) fn brief_cause(&self, file: &Value) -> Result<Option<String>, Problem> {
        let report = abridged(&self.prepare(file)?, self.seed, String::new());
        let longest = self.longest(report.outcome.outages(&report.trace, report.refusals));
        let Some(outage) = longest else { return Ok(None) };
        let reasons = main_reasons(&report, &outage);

        let of_setting = reasons.iter().find_map(|reason| {
            let verb = if reason.is_blocked { "blocked by" } else { "waits for" };
            Some(format!("{verb} {}", reason.setting.as_ref()?.split(", ").next()?))
        });

        if of_setting.is_some() {
            return Ok(of_setting);
        }

        // The row already says that the network is cut, so experiments have to find more.
        if let Some(reason) = reasons.into_iter().find(|reason| reason.fault.is_none()) {
            return Ok(Some(reason.clause));
        }
        let Some(name) = self.blamed_settings(file, outage.length()).into_iter().next() else {
            return Ok(None);
        };
        let system = self.scenario.system(self.system)?;
        let stated = stated_setting(self.scenario, system, &name);
        Ok(stated.map(|(option, value)| format!("caused by {option} {value}")))
    }

    fn longest(&self, outages: Vec<Outage>) -> Option<Outage> {
        let own = outages.into_iter().filter(|it| self.client.is_none_or(|own| own == it.client));
        own.max_by_key(Outage::length)
    }

    /// The lost server that a client insists on, if the outage is short enough without that.
    fn blamed_contact(&self, file: &Value, lost: &[String]) -> Option<String> {
        let mut file = file.clone();
        let mut contact = None;
        edit_clients(&mut file, |client| {
            let server = lost.iter().find(|name| client["contact"] == **name);
            if server.is_some() && client["keeps_contact"] == true {
                client["keeps_contact"] = Value::Bool(false);
                contact = server.cloned();
            }
        });
        contact.filter(|_| self.outage(&file).is_some_and(|length| length <= self.within))
    }

    /// True if the outage is short enough once all clients retry as usual.
    fn is_due_to_retries(&self, file: &Value) -> bool {
        let mut usual = file.clone();
        edit_clients(&mut usual, |client| *client = without(client, &["retry", "give_up"]));
        usual != *file && self.outage(&usual).is_some_and(|length| length <= self.within)
    }

    /// The settings that make an outage of this length too long. Returning one of them to its
    /// default at least halves the outage or ends the excess, or else each is enough to cause it.
    fn blamed_settings(&self, file: &Value, length: Duration) -> Vec<String> {
        // Other settings change the timing, which can hide a deliberate bug by chance.
        if file["systems"][0]["mutant"].is_string() {
            return Vec::new();
        }

        let harmless = self.within.max(Duration::nanos(length.as_nanos() / 2));
        let helps_without = |names: &[String]| {
            let mut file = file.clone();
            for name in names {
                remove_setting(&mut file["systems"][0]["config"], name);
            }
            self.outage(&file).map(|length| length <= harmless)
        };

        let names = setting_names(&file["systems"][0]["config"]);
        let mut blamed = names.clone();
        blamed.retain(|name| helps_without(std::slice::from_ref(name)) == Some(true));

        if blamed.is_empty() && helps_without(&names) == Some(true) {
            blamed.clone_from(&names);
            blamed.retain(|name| {
                let others: Vec<String> = names.iter().filter(|it| *it != name).cloned().collect();
                helps_without(&others) == Some(false)
            });
        }
        blamed
    }

    /// The longest outage in the run of a file. Returns `None` if the file is invalid.
    fn outage(&self, file: &Value) -> Option<Duration> {
        let prepared = self.prepare(file).ok()?;
        let ran = run(&prepared, self.seed, Recording::Nothing);
        let longest = self.longest(ran.outcome.outages(&ran.trace, prepared.refusals));
        Some(longest.as_ref().map(Outage::length).unwrap_or_default())
    }
}

/// Changes the settings of each client in a file.
fn edit_clients(file: &mut Value, mut edit: impl FnMut(&mut Value)) {
    for list in ["/nodes", "/systems/0/nodes"] {
        let groups = file.pointer_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
        groups.filter_map(|group| group.pointer_mut("/role/client")).for_each(&mut edit);
    }
}

/// The names of the settings in `config`. Those in a group have a dot: `sentinel.down_after`.
pub(super) fn setting_names(config: &Value) -> Vec<String> {
    let mut names = Vec::new();
    for (name, value) in config.as_object().into_iter().flatten() {
        // A range is one setting, although it is written as an object.
        match value.as_object().filter(|members| !members.contains_key("min")) {
            Some(members) => names.extend(members.keys().map(|member| format!("{name}.{member}"))),
            None => names.push(name.clone()),
        }
    }
    names
}

fn remove_setting(config: &mut Value, name: &str) {
    match name.split_once('.') {
        Some((group, member)) => config[group] = without(&config[group], &[member]),
        None => *config = without(config, &[name]),
    }
}

/// The reason that accounts for most of an outage, and the longest one that names a setting.
fn main_reasons(report: &Report, outage: &Outage) -> Vec<OutageReason> {
    let client = report.trace.node_list.name(outage.client);
    let mut reasons = outage_reasons(report, Instant::ZERO).remove(client).unwrap_or_default();
    reasons.sort_by_key(|reason| std::cmp::Reverse(reason.length));

    // A short wait isn't the cause of a long outage, whatever its setting is.
    let is_telling =
        |it: &OutageReason| it.setting.is_some() && it.length.times(4) >= outage.length();
    let with_setting = reasons.iter().position(is_telling).filter(|position| *position > 0);
    let chosen = [0].into_iter().chain(with_setting);
    chosen.filter_map(|position| reasons.get(position).cloned()).collect()
}

/// True if a reason names this setting, which it does without the setting's group.
fn has_setting(reason: &OutageReason, setting: &str) -> bool {
    let named = reason.setting.as_deref().and_then(|it| it.split(' ').next());
    named == setting.rsplit('.').next()
}

/// Says what a node has waited for.
pub(super) fn wait_of(reason: &OutageReason) -> String {
    match &reason.setting {
        Some(setting) => format!("{}, because of `{setting}`", reason.clause),
        None => reason.clause.clone(),
    }
}

/// The same, with its share of the outage.
fn share_of(reason: &OutageReason) -> String {
    format!("{}, {}", spoken(&format!("for {} of that time", reason.length)), wait_of(reason))
}
