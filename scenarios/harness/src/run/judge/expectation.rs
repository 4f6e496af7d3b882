//! What a scenario expects of its runs, and which violations it accepts.

use reports::sweep::Expected;
use sim_engine::{Exemption, Instant, InvariantKind, Limit, Outcome, Strict, ViolationRecord};

use crate::document::{Complaint, Path, quoted};
use crate::file::{ActionFile, Exemptions, ExpectFile};
use crate::run::names::known;
use crate::run::protocol::{Built, Draft};

/// The fields that describe the workload and the settings of the file, and no others.
const OF_OWN_WORKLOAD: [&str; 4] =
    ["expect.operations", "expect.replies", "expect.nodes", "expect.measurements"];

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
    /// True if a step injects a fault.
    pub(in crate::run) has_own_faults: bool,
    /// The names of the liveness properties.
    pub(in crate::run) liveness: Vec<&'static str>,
    /// The commands of administrators, as the file has them.
    pub(in crate::run) commands: Vec<serde_json::Value>,
    /// The time after which a violation belongs to the epilogue, if the file has one.
    epilogue_start: Option<Instant>,
    pub(in crate::run) scope: Scope,
    /// The fields that the file states, but that do not apply to what a seed has drawn.
    dropped: Vec<&'static str>,
    /// Why the random faults of the file can't occur, if that is so.
    pub(in crate::run) why_no_faults: Option<String>,
    limits: Vec<Limit>,
    /// The settings of those limits that the file has changed from the system's defaults.
    changed_settings: Vec<&'static str>,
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
    /// `explore` adds a few faults. They can prevent what must happen, but excuse no violation.
    Explored,
    /// It draws its own operations, and can add other kinds of faults and commands.
    Wide { adds_faults: bool },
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

/// What the proven cause of a violation is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    /// The design of the system.
    KnownLimit,
    /// A weak setting that is the system's default.
    DefaultSetting,
    /// A weak setting that the file has chosen.
    ChangedSetting,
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
        let invariants: Vec<&'static str> = infos.iter().map(|info| info.name).collect();
        check_names(expect, path, &invariants, entry.facts)?;

        let file = draft.file;
        let mut commands = Vec::new();
        let mut has_own_faults = false;
        for step in &file.steps {
            has_own_faults |= matches!(step.action, ActionFile::Fault(_));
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
            has_own_faults,
            liveness: liveness.map(|info| info.name).collect(),
            epilogue_start: file.epilogue.as_ref().map(|_| Instant::ZERO + file.duration),
            scope: Scope::File,
            dropped: Vec::new(),
            why_no_faults: None,
            limits: std::mem::take(&mut built.limits),
            changed_settings: std::mem::take(&mut built.changed_settings),
            given_up: built.exemptions.clone(),
            drawn: Vec::new(),
        })
    }

    /// The expectation for a seed that the file does not describe. `drawn` is what its faults and
    /// settings give up.
    pub(in crate::run) fn beyond_the_file(mut self, scope: Scope, drawn: &[Exemption]) -> Self {
        self.dropped = self.stated_of_workload();
        self.scope = scope;
        self.drawn = drawn.to_vec();
        for line in &mut self.lines {
            line.may_miss = true;
        }
        self
    }

    /// The expectation for the runs of `explore`, which judges only invariants.
    pub(crate) fn for_explored_runs(&self) -> Self {
        let mut explored = self.clone().beyond_the_file(Scope::Explored, &[]);
        explored.dropped = self.beyond_invariants();
        explored.expect.reaches.clear();
        explored.expect.never.clear();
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

    /// The fields of the file that a run with drawn settings or workloads does not check.
    pub fn dropped(&self) -> &[&'static str] {
        &self.dropped
    }

    /// The stated fields that the results of the invariants do not decide.
    pub(crate) fn beyond_invariants(&self) -> Vec<&'static str> {
        let mut fields = self.stated();
        fields.retain(|field| !["expect.holds", "expect.violates"].contains(field));
        fields
    }

    /// The stated fields that a seed with another workload cannot check.
    pub(crate) fn stated_of_workload(&self) -> Vec<&'static str> {
        let mut fields = self.stated();
        fields.retain(|field| OF_OWN_WORKLOAD.contains(field));
        fields
    }

    /// True if it expects or accepts this violation of an invariant.
    pub(crate) fn allows(&self, invariant: &str, violation: &ViolationRecord) -> bool {
        self.may_violate(invariant)
            || (violation.exemption.is_some() && self.accepts_limit(invariant, violation.limit))
            || self.is_explained_in_epilogue(invariant, violation)
    }

    /// True if a violation was found after the end of the script.
    pub(in crate::run) fn is_of_epilogue(&self, violation: &ViolationRecord) -> bool {
        self.epilogue_start.is_some_and(|start| violation.at > start)
    }

    /// True if a known limit or a setting explains a violation of the epilogue. The author of a
    /// script hasn't asked for that check, so it only fails a run for a bug, or because of `holds`.
    fn is_explained_in_epilogue(&self, invariant: &str, violation: &ViolationRecord) -> bool {
        let is_given_up = self.given_up.iter().any(|exempt| exempt.invariant == invariant);
        let is_explained = violation.exemption.is_some() || is_given_up;
        is_explained && self.is_of_epilogue(violation) && !self.is_in_holds(invariant)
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

    /// True if an invariant must hold, although the file may accept its violation elsewhere.
    fn insists_on(&self, invariant: &str) -> bool {
        match self.scope {
            Scope::File | Scope::Explored | Scope::Wide { .. } => self.is_in_holds(invariant),
            Scope::Random => false,
            Scope::Strict(strict) => strict.promises.contains(&invariant),
        }
    }

    pub(in crate::run) fn is_in_holds(&self, invariant: &str) -> bool {
        self.expect.holds.names().iter().any(|name| name == invariant)
    }

    /// True if it accepts a violation of an invariant that the limit with this name has caused.
    /// `docs/expectations.md` has these rules as a table.
    fn accepts_limit(&self, invariant: &str, limit: Option<&str>) -> bool {
        let cause = self.classify(limit);
        let (is_wide, adds_faults) = match self.scope {
            Scope::File | Scope::Explored => (false, false),
            Scope::Wide { adds_faults } => (true, adds_faults),
            Scope::Random => return true,
            Scope::Strict(strict) => return strict.limited.contains(&invariant),
        };

        // `holds` wins against the faults and the settings that the file itself has chosen.
        let is_own_doing = !adds_faults || cause == Cause::ChangedSetting;
        if is_own_doing && self.is_in_holds(invariant) {
            return false;
        }

        match (&self.expect.exemptions, cause) {
            (Exemptions::All, _) => true,
            (Exemptions::Named(names), Cause::KnownLimit) => {
                is_wide || names.iter().any(|name| name == invariant)
            }
            (Exemptions::None, Cause::KnownLimit | Cause::DefaultSetting) => is_wide,
            (Exemptions::Named(_), Cause::DefaultSetting) | (_, Cause::ChangedSetting) => false,
        }
    }

    fn classify(&self, name: Option<&str>) -> Cause {
        let limit = self.limits.iter().find(|limit| Some(limit.name) == name);
        let Some(limit) = limit.filter(|limit| !limit.settings.is_empty()) else {
            return Cause::KnownLimit;
        };
        let is_changed = limit.settings.iter().any(|name| self.changed_settings.contains(name));
        if is_changed { Cause::ChangedSetting } else { Cause::DefaultSetting }
    }

    /// Names the settings that give an invariant up, and says why. `exemption` is that of its
    /// violation.
    pub(crate) fn blame_settings(
        &self,
        invariant: &str,
        exemption: Option<&str>,
    ) -> Option<String> {
        let of_each_run = self.given_up.iter().find(|exempt| exempt.invariant == invariant);
        let reason = exemption.or(of_each_run.map(|exempt| exempt.reason))?;
        let limit = self.limits.iter().find(|it| it.reason == reason && !it.settings.is_empty())?;

        let explanation = limit.explanation.as_deref().unwrap_or(reason);
        Some(reports::findings::given_up_sentence(&quoted(limit.settings), explanation))
    }

    /// The sentence about the setting or the known limit that has caused a violation.
    pub(crate) fn cause(&self, invariant: &str, exemption: Option<&str>) -> Option<String> {
        let setting = self.blame_settings(invariant, exemption);
        setting.or_else(|| Some(reports::findings::known_limit_sentence(exemption?, None)))
    }

    /// True if the name of an invariant in `exemptions` would accept its known limits.
    pub(crate) fn can_exempt(&self, invariant: &str) -> bool {
        matches!(self.scope, Scope::File) && !self.is_in_holds(invariant)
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
                && (self.accepts_limit(result.name, violation.limit)
                    || self.is_explained_in_epilogue(result.name, violation))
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
