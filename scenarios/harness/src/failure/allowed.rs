//! The violations that the run of a failure may have beside its own. They are listed in `expect` of
//! its scenario: otherwise, a file could never pass in a system that guarantees less.

use reports::findings::Weight;
use serde_json::{Value, json};
use sim_engine::{Outcome, ViolationRecord};

use super::{Failure, Ready};
use crate::check::is_path;
use crate::run::{judge_violation, prepare};

impl Failure {
    /// The failure whose run may also violate these invariants, except for its own.
    pub(super) fn allowing(mut self, invariants: impl Iterator<Item = String>) -> Self {
        let mut allowed: Vec<String> = self.listed().into_iter().chain(invariants).collect();
        allowed.retain(|name| *name != self.invariant);
        allowed.sort_unstable();
        allowed.dedup();
        if !allowed.is_empty() {
            self.run["expect"]["may-violate"] = json!(allowed);
        }
        self
    }

    /// A violation of its own invariant, or else one of another that the run does not allow.
    pub(crate) fn any_violation(
        &self,
        ready: &Ready,
        outcome: Outcome,
    ) -> Option<(&'static str, ViolationRecord)> {
        let results = outcome.invariants.into_iter();
        let violated = results.filter_map(|result| Some((result.name, result.violation?)));
        let counts = |(name, violation): &(&str, ViolationRecord)| {
            let finding = judge_violation(&ready.prepared.expectation, name, violation);
            *name == self.invariant || finding.weight == Weight::Fails
        };
        violated.filter(counts).min_by_key(|(name, _)| *name != self.invariant)
    }

    /// The other invariants that a run violates without permission or a known limit, in the order
    /// of time.
    pub(super) fn other_violations(&self, outcome: &Outcome) -> impl Iterator<Item = &'static str> {
        let others = outcome.invariants.iter().filter(|result| result.name != self.invariant);
        let mut violated: Vec<_> =
            others.filter_map(|result| Some((result.name, result.violation.as_ref()?))).collect();
        violated.retain(|(_, violation)| violation.exemption.is_none());
        violated.sort_by_key(|(_, violation)| violation.at);
        let mut names: Vec<&'static str> = violated.into_iter().map(|(name, _)| name).collect();
        if !names.is_empty() {
            let allowed = [self.listed(), self.allowed_by_catalog().unwrap_or_default()].concat();
            names.retain(|name| allowed.iter().all(|allowed| allowed != name));
        }
        names.into_iter()
    }

    /// True if a violation with a known limit has been accepted.
    pub(super) fn accepts_limits(&self) -> bool {
        self.run["expect"]["exemptions"] == true
    }

    /// True if the file is there to show a known limit.
    pub(super) fn shows_known_limit(&self) -> bool {
        self.exemption.is_some() && !self.accepts_limits()
    }

    /// True if its violation may have been a known limit: files without a digest do not state that.
    pub(super) fn may_show_known_limit(&self) -> bool {
        self.digest.is_none() && !self.accepts_limits() && self.mutant().is_none()
    }

    fn listed(&self) -> Vec<String> {
        let names = self.run["expect"]["may-violate"].as_array().into_iter().flatten();
        names.filter_map(Value::as_str).map(str::to_owned).collect()
    }

    /// Files without a digest have no list either. Their scenario may be in the catalog.
    fn allowed_by_catalog(&self) -> Option<Vec<String>> {
        if self.digest.is_some() || self.registry.catalog().is_empty() || is_path(&self.scenario) {
            return None;
        }
        let scenario = self.registry.load(&self.scenario).ok()?;
        Some(prepare(&scenario, &self.system, None).ok()?.expectation.expected().may_violate)
    }
}
