//! What a scenario expects of its runs, and which violations it accepts.

use reports::sweep::Expected;
use sim_engine::{Exemption, Instant, InvariantKind, Limit, Outcome, Strict, ViolationRecord};

use super::unserved::STUCK;
use crate::document::{Complaint, Path, quoted};
use crate::file::{ActionFile, Exemptions, ExpectFile};
use crate::run::names::known;
use crate::run::protocol::{Built, Draft};

/// The expected outcome of a run.
#[derive(Clone, Debug)]
pub struct Expectation {
    pub(in crate::run) expect: ExpectFile,
    /// The steps of the file in the order of the engine; random faults follow them.
    lines: Vec<Line>,
    pub(in crate::run) protocol: &'static str,
    /// The reasons of failed operations that are regular replies.
    pub(in crate::run) refusals: &'static [&'static str],
    /// True if the file has neither random faults nor a workload.
    pub(in crate::run) is_script: bool,
    pub(in crate::run) has_random_faults: bool,
    /// True if a `recover` step has a `within`.
    pub(in crate::run) has_timed_step: bool,
    /// The names of the liveness properties.
    pub(in crate::run) liveness: Vec<&'static str>,
    /// The commands of administrators, as the file has them.
    pub(in crate::run) commands: Vec<serde_json::Value>,
    /// The time after which a violation belongs to the epilogue, if the file has one.
    epilogue_start: Option<Instant>,
    pub(in crate::run) scope: Scope,
    /// Why the random faults of the file can't occur, if that is so.
    pub(in crate::run) why_no_faults: Option<String>,
    limits: Vec<Limit>,
    /// What the settings give up in each run.
    given_up: Vec<Exemption>,
    /// The part of it that the seed has drawn.
    drawn: Vec<Exemption>,
}

/// How far a seed departs from its file.
#[derive(Clone, Copy, Debug)]
pub(in crate::run) enum Scope {
    /// It has the settings, the workload and the kinds of faults of the file.
    File,
    /// A search adds faults. They can prevent what must happen, but excuse no violation.
    MoreFaults,
    /// It also draws the settings.
    Random,
    /// It draws them within these conditions, which avoid the known limits.
    Strict(&'static Strict),
}

impl Scope {
    pub(in crate::run) const fn draws_settings(self) -> bool {
        matches!(self, Self::Random | Self::Strict(_))
    }
}

/// The position of an engine step in the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "a step can have any combination of them")]
pub(crate) struct Line {
    pub(crate) index: usize,
    /// The name of its action.
    pub(crate) kind: &'static str,
    /// True if it may have no effect.
    pub(crate) may_miss: bool,
    /// True if a random fault can come first. A sweep still demands an effect in some seed.
    pub(crate) may_be_forestalled: bool,
    /// True if it has an effect whenever there is a leader.
    pub(crate) needs_leader: bool,
    /// True if its fault hits each message only with some probability.
    pub(crate) is_by_chance: bool,
}

impl Line {
    /// The path of the step in the file.
    pub(crate) fn name(&self) -> String {
        format!("steps[{}]", self.index)
    }

    /// True if it must have an effect in every run.
    pub(in crate::run) const fn is_required(&self) -> bool {
        !self.may_miss && !self.may_be_forestalled
    }
}

impl Expectation {
    /// Checks the names in `expect`, which is at `path` in the file.
    pub(crate) fn new(
        expect: &ExpectFile,
        path: &Path,
        draft: &Draft<'_>,
        built: &mut Built,
    ) -> Result<Self, Complaint> {
        let entry = draft.entry;
        let infos = built.invariants.unwrap_or(entry.invariants);
        let liveness = infos.iter().filter(|info| info.kind == InvariantKind::Liveness);
        let mut invariants: Vec<&'static str> = infos.iter().map(|info| info.name).collect();

        // The check at the end of a run reports this violation for any protocol.
        if !invariants.contains(&STUCK) {
            invariants.push(STUCK);
        }
        check_names(expect, path, &invariants, entry.facts)?;

        let file = draft.file;
        let mut commands = Vec::new();
        for step in &file.steps {
            if let ActionFile::Admin { command, .. } = &step.action {
                commands.push(command.clone());
            }
        }

        Ok(Self {
            expect: expect.clone(),
            lines: std::mem::take(&mut built.lines),
            protocol: entry.name,
            refusals: entry.refusals,
            is_script: file.chaos.is_none() && file.workload.is_empty(),
            has_random_faults: file.chaos.is_some(),
            commands,
            has_timed_step: file.chaos.is_none() && file.has_timed_recovery(),
            liveness: liveness.map(|info| info.name).collect(),
            epilogue_start: file.epilogue.as_ref().map(|_| Instant::ZERO + file.duration),
            scope: Scope::File,
            why_no_faults: None,
            limits: std::mem::take(&mut built.limits),
            given_up: built.exemptions.clone(),
            drawn: Vec::new(),
        })
    }

    /// The expectation for a seed that the file does not describe. `drawn` is what its faults and
    /// settings give up.
    pub(in crate::run) fn beyond_the_file(mut self, scope: Scope, drawn: &[Exemption]) -> Self {
        self.scope = scope;
        self.drawn = drawn.to_vec();
        for line in &mut self.lines {
            line.may_miss = true;
        }
        self
    }

    /// The expectation for the runs that `explore` adds. They crash clients, so they can't be held
    /// to the file's operations.
    pub(crate) fn for_explored_runs(&self) -> Self {
        let mut explored = self.clone().beyond_the_file(Scope::MoreFaults, &[]);
        explored.expect.reaches.clear();
        explored.expect.never.clear();
        explored.expect.operations = ExpectFile::default().operations;
        explored
    }

    /// The fields that demand something of a run.
    pub(crate) fn stated(&self) -> Vec<&'static str> {
        // Without `..`, so that a new field does not compile until it is listed.
        let ExpectFile {
            holds: _,
            violates,
            may_violate: _,
            exemptions: _,
            reaches,
            never,
            operations,
            replies,
            nodes,
            measurements,
            survives: _,
        } = &self.expect;
        let any_count = operations.ok.or(operations.failed).or(operations.unknown);
        let fields = [
            ("expect.holds", self.expect.holds.names().is_empty()),
            ("expect.violates", violates.is_empty()),
            ("expect.reaches", reaches.is_empty()),
            ("expect.never", never.is_empty()),
            ("expect.operations", any_count.is_none()),
            ("expect.replies", replies.is_empty()),
            ("expect.nodes", nodes.is_empty()),
            ("expect.measurements", measurements.is_empty()),
        ];
        fields.into_iter().filter(|(_, is_empty)| !is_empty).map(|(field, _)| field).collect()
    }

    /// True if the file expects anything of its own. `exemptions` alone only allows violations.
    pub(in crate::run) fn has_own_expectations(&self) -> bool {
        let has_other = !self.expect.may_violate.is_empty() || self.expect.survives.is_some();
        has_other || !self.stated().is_empty()
    }

    /// True if the file expects something that only applies to its own workload and commands.
    pub(crate) fn describes_workload(&self) -> bool {
        let fields = ["expect.operations", "expect.replies", "expect.nodes", "expect.measurements"];
        self.stated().iter().any(|field| fields.contains(field))
    }

    /// True if it expects or accepts this violation of an invariant.
    pub(crate) fn allows(&self, invariant: &str, violation: &ViolationRecord) -> bool {
        self.may_violate(invariant) || self.accepts_cause(invariant, violation)
    }

    /// True if a violation was found after the end of the script.
    pub(in crate::run) fn is_of_epilogue(&self, violation: &ViolationRecord) -> bool {
        self.epilogue_start.is_some_and(|start| violation.at > start)
    }

    /// True if it accepts a violation of an invariant, whatever its cause is.
    pub(crate) fn may_violate(&self, invariant: &str) -> bool {
        if self.insists_on(invariant) {
            return false;
        }
        let mut named = self.expect.violates.iter().chain(&self.expect.may_violate);
        named.any(|name| name == invariant)
            || self.drawn.iter().any(|exempt| exempt.invariant == invariant)
    }

    /// True if an invariant must hold, whatever else the file accepts.
    fn insists_on(&self, invariant: &str) -> bool {
        let is_promised =
            matches!(self.scope, Scope::Strict(it) if it.promises.contains(&invariant));
        is_promised || self.is_in_holds(invariant)
    }

    pub(in crate::run) fn is_in_holds(&self, invariant: &str) -> bool {
        self.expect.holds.names().iter().any(|name| name == invariant)
    }

    /// True if a known limit or a weak setting has caused a violation, and that cause is accepted.
    fn accepts_cause(&self, invariant: &str, violation: &ViolationRecord) -> bool {
        if violation.exemption.is_none() || self.is_in_holds(invariant) {
            return false;
        }

        match (self.scope, &self.expect.exemptions) {
            (Scope::Strict(strict), _) => strict.limited.contains(&invariant),
            (Scope::Random, _) | (_, Exemptions::All) => true,
            (_, exemptions) => {
                let is_named = exemptions.names().iter().any(|name| name == invariant);
                is_named && !self.is_due_to_settings(violation)
            }
        }
    }

    /// True if other settings would avoid the limit that has caused a violation.
    fn is_due_to_settings(&self, violation: &ViolationRecord) -> bool {
        self.limits.iter().any(|it| Some(it.name) == violation.limit && !it.settings.is_empty())
    }

    /// Names the settings behind the `exemption` of a violation, or those that give its invariant up
    /// in each run.
    pub(crate) fn blame_settings(
        &self,
        invariant: &str,
        exemption: Option<&str>,
    ) -> Option<String> {
        let given_up = self.given_up.iter().find(|exempt| exempt.invariant == invariant);
        let reason = exemption.or_else(|| Some(given_up?.reason))?;
        let limit = self.limits.iter().find(|it| it.reason == reason && !it.settings.is_empty())?;

        let explanation = limit.explanation.as_deref().unwrap_or(limit.reason);
        Some(reports::findings::given_up_sentence(&quoted(limit.settings), explanation))
    }

    /// The sentence about the setting or the known limit that has caused a violation.
    pub(crate) fn cause(&self, invariant: &str, exemption: Option<&str>) -> Option<String> {
        let setting = self.blame_settings(invariant, exemption);
        setting.or_else(|| Some(reports::findings::known_limit_sentence(exemption?, None)))
    }

    /// True if a line in `expect` would accept the violations of an invariant.
    pub(crate) fn can_accept(&self, invariant: &str) -> bool {
        !self.scope.draws_settings() && !self.is_in_holds(invariant)
    }

    /// True if a command of an administrator must not be refused.
    pub(in crate::run) fn requires_commands(&self) -> bool {
        self.lines.iter().any(|line| line.kind == "admin" && !line.may_miss)
    }

    /// The limits that the protocol declares.
    pub fn limits(&self) -> &[Limit] {
        &self.limits
    }

    /// The accepted exemptions of the violations in a run.
    pub(crate) fn exemptions(&self, outcome: &Outcome) -> Vec<Exemption> {
        let mut accepted = Vec::new();
        for result in &outcome.invariants {
            if let Some(violation) = &result.violation
                && let Some(reason) = violation.exemption
                && self.accepts_cause(result.name, violation)
            {
                accepted.push(Exemption { invariant: result.name, reason });
            }
        }
        accepted
    }

    /// The invariants that must be violated.
    pub fn violates(&self) -> &[String] {
        self.required(&self.expect.violates)
    }

    /// The invariants that must be judged, and hold.
    pub(crate) fn holds(&self) -> &[String] {
        self.required(self.expect.holds.names())
    }

    /// The facts that must be emitted.
    pub fn reaches(&self) -> &[String] {
        self.required(&self.expect.reaches)
    }

    /// Returns no names for a seed that the file does not describe: nothing must happen in it.
    const fn required<'n>(&self, names: &'n [String]) -> &'n [String] {
        if matches!(self.scope, Scope::File) { names } else { &[] }
    }

    /// The expected result of a sweep.
    pub(crate) fn expected(&self) -> Expected {
        let mut may_violate = self.expect.may_violate.clone();
        if !matches!(self.scope, Scope::File) {
            may_violate.extend_from_slice(&self.expect.violates);
            may_violate.extend(self.drawn.iter().map(|exempt| exempt.invariant.to_owned()));
        }
        may_violate.retain(|name| self.may_violate(name));

        Expected {
            holds: self.holds().to_vec(),
            violates: self.violates().to_vec(),
            may_violate,
            reaches: self.reaches().to_vec(),
            never: self.expect.never.clone(),
        }
    }

    /// The steps of the file in the order of the engine.
    pub(crate) fn lines(&self) -> &[Line] {
        &self.lines
    }
}

fn check_names(
    expect: &ExpectFile,
    path: &Path,
    invariants: &[&'static str],
    facts: &'static [&'static str],
) -> Result<(), Complaint> {
    let holds = expect.holds.names();
    for (field, names) in [
        ("holds", holds),
        ("violates", &expect.violates),
        ("may-violate", &expect.may_violate),
        ("exemptions", expect.exemptions.names()),
    ] {
        for (index, name) in names.iter().enumerate() {
            let path = path.key(field).index(index);
            if facts.contains(&name.as_str()) && !invariants.contains(&name.as_str()) {
                let what = format!("`{name}` is a fact, not an invariant");
                let hint = "list it in `reaches` or `never`".to_owned();
                return Err(Complaint::new(&path, what).hint(hint));
            }
            known(name, "invariant", invariants, &path)?;
        }
    }

    for (field, names) in [("reaches", &expect.reaches), ("never", &expect.never)] {
        for (index, name) in names.iter().enumerate() {
            let path = path.key(field).index(index);
            if invariants.contains(&name.as_str()) && !facts.contains(&name.as_str()) {
                let what = format!("`{name}` is an invariant, not a fact");
                let hint = "list it in `holds` or `violates`".to_owned();
                return Err(Complaint::new(&path, what).hint(hint));
            }
            known(name, "fact", facts, &path)?;
        }
    }

    for (index, name) in expect.violates.iter().enumerate() {
        if holds.contains(name) {
            let what = format!("`{name}` must not be in `holds` and `violates`");
            return Err(Complaint::new(&path.key("violates").index(index), what));
        }
    }
    Ok(())
}
