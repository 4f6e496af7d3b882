//! A finished run with its descriptions: the input of every format.

use crate::findings::{self, Finding, Subject, Weight};
use sim_engine::{
    Ending, EventId, EventKind, InvariantInfo, Meaning, Outcome, Topology, Trace, TraceEvent,
    ViolationRecord,
};

use crate::figure_options::{FigureOptions, Script};
use crate::lang::{self, Language};
use crate::preset::{Detail, Preset};

/// A finished run of one system.
#[derive(Clone, Debug)]
pub struct Report {
    /// The scenario's name, with its variant: `split-brain`, `raft-prevote-rejoin@no-pre-vote`.
    pub scenario: String,
    /// The system's name: `raft`.
    pub system: String,
    /// The title of the scenario.
    pub title: String,
    /// The lesson in a sentence or two.
    pub lesson: String,
    /// The settings that matter: `5 nodes`, `election timeout 150–300 ms`.
    pub subtitle: Vec<String>,
    /// The mutant, if one was run.
    pub mutant: Option<String>,
    /// The changed values of the scenario: `network.delay=20ms`.
    pub changes: Vec<String>,
    /// The command that repeats the run.
    pub command: String,
    /// The outcome of the run.
    pub outcome: Outcome,
    /// The recorded events.
    pub trace: Trace,
    /// The checked invariants.
    pub invariants: Vec<InvariantInfo>,
    /// The reasons for which the system refuses an operation because of its state.
    pub refusals: &'static [&'static str],
    /// The rooms of the nodes, if the scenario has a topology.
    pub topology: Option<Topology>,
    /// Each way in which the run is not as it should be, including those that the scenario accepts.
    pub findings: Vec<Finding>,
    /// What the scenario says about the figure.
    pub figure: FigureOptions,
    /// The invariant whose violation is explained; the first violated one if `None`.
    pub subject: Option<String>,
    /// The written files, relative to the current directory.
    pub files: Vec<String>,
    /// The page for which the figure is laid out.
    pub preset: Preset,
    /// The content of the figure.
    pub detail: Detail,
    /// The second run of a poster.
    pub contrast: Option<Contrast>,
    /// Without it, the player cannot change the run.
    pub source: Option<Source>,
}

/// What the player needs to run a scenario again with more faults.
#[derive(Clone, Debug)]
pub struct Source {
    /// A scenario file with the system and the seed of the run.
    pub scenario: String,
    /// The simulator as WebAssembly, compressed with gzip; `None` if many pages share it.
    pub engine: Option<&'static [u8]>,
    /// The relative URL of the [`engine_script`](crate::player::engine_script), for a page that
    /// does not contain it. If it is empty, the page contains the engine whatever its size.
    pub engine_url: &'static str,
}

/// A run with the same seed and one change.
#[derive(Clone, Debug)]
pub struct Contrast {
    /// The other run.
    pub report: Box<Report>,
    /// True if this run is drawn above.
    pub comes_first: bool,
    /// What differs between the runs.
    pub change: Change,
}

/// The difference between two scenarios.
#[derive(Clone, Debug, Default)]
pub struct Change {
    /// The name of the value, if only one differs: `reads`.
    pub name: String,
    /// The value in each run, in the order of drawing.
    pub values: [String; 2],
}

impl Report {
    /// True if the run meets the scenario's expectation.
    pub fn is_met(&self) -> bool {
        findings::is_met(&self.findings)
    }

    /// Each way in which the run differs from the scenario's expectation, as a sentence.
    pub fn unmet(&self) -> Vec<String> {
        findings::unmet(&self.findings)
    }

    /// True if a limit, or a check that ended without a verdict, is all that keeps the run from
    /// being as expected.
    pub fn is_undecided(&self) -> bool {
        findings::is_undecided(&self.findings)
    }

    /// The finding on the violation of an invariant.
    pub(crate) fn finding_on(&self, invariant: &str) -> Option<&Finding> {
        let mut findings = self.findings.iter();
        findings.find(|finding| finding.subject == Subject::Violation && finding.name == invariant)
    }

    /// True if the violation of an invariant fails the run.
    pub(crate) fn is_failed_by(&self, invariant: &str) -> bool {
        self.finding_on(invariant).is_some_and(|finding| finding.weight == Weight::Fails)
    }

    /// The title of the run: the first unexpected violation, or else the title of the scenario. The
    /// latter describes the expected run, so any other run is named by its changes.
    pub fn headline(&self) -> String {
        if self.is_own_incident() {
            return self.title.clone();
        }
        let Some((name, violation)) = self.unexpected_violation() else {
            if self.is_met() || self.is_undecided() {
                return self.title.clone();
            }
            let changes = self.changes_text();
            let changes = changes.unwrap_or_else(|| format!("seed {}", self.outcome.seed));
            return format!("{} with {changes}", self.scenario);
        };
        match main_clause(&violation.why) {
            Some(clause) => format!("Violation: {}", crate::times::spoken(clause)),
            None => format!("{name} is violated"),
        }
    }

    /// `None` also for a report about one invariant, such as that of a failure file.
    pub(crate) fn script(&self) -> Option<&Script> {
        self.figure.script.as_ref().filter(|_| self.subject.is_none())
    }

    /// True for a script without a lesson. Its title names an incident, whatever the result is.
    pub(crate) fn is_own_incident(&self) -> bool {
        self.script().is_some_and(|script| !script.has_figure)
    }

    /// The first invariant with an unexpected violation, or else with any.
    pub fn first_violated(&self) -> Option<&'static str> {
        let unexpected = self.unexpected_violation().map(|(name, _)| name);
        unexpected.or_else(|| self.explained_violation().map(|(_, name)| name))
    }

    /// The part of the message of an unexpected violation that is in the headline.
    pub(crate) fn headline_clause(&self) -> Option<&str> {
        let (_, violation) = self.unexpected_violation().filter(|_| !self.is_own_incident())?;
        main_clause(&violation.why)
    }

    /// The message of an unexpected violation, if the headline has no room for it.
    pub(crate) fn finding(&self) -> Option<&str> {
        let why = self.unexpected_violation()?.1.why.as_str();
        main_clause(why).is_none().then_some(why)
    }

    /// The command with the options that select the page, content and language of the figure.
    pub(crate) fn full_command(&self) -> String {
        let preset = match self.preset {
            Preset::Figure => "",
            Preset::Readme => " --preset readme",
            Preset::Slide => " --preset slide",
            Preset::Steps => " --preset steps",
            Preset::Poster => " --preset poster",
        };
        let detail = if self.detail == Detail::Full { " --detail full" } else { "" };
        let is_chinese =
            lang::current().is_some_and(|language| language.tag == Language::CHINESE.tag);
        let language = if is_chinese { " --lang zh" } else { "" };
        format!("{}{preset}{detail}{language}", self.command)
    }

    /// The changed values and the mutant, if there are any.
    /// A value that is an object or a list is left to the command.
    pub fn changes_text(&self) -> Option<String> {
        let brief = |change: &String| match change.split_once('=') {
            Some((path, json)) if json.starts_with(['{', '[']) => format!("changed {path}"),
            _ => change.clone(),
        };
        let mutant = self.mutant.iter().map(|mutant| format!("mutant {mutant}"));
        let changes: Vec<String> = self.changes.iter().map(brief).chain(mutant).collect();
        (!changes.is_empty()).then(|| changes.join(", "))
    }

    /// The event of the violation that is explained, with its invariant.
    pub(crate) fn explained_violation(&self) -> Option<(&TraceEvent, &'static str)> {
        let is_subject = |name: &str| self.subject.as_deref().is_none_or(|subject| subject == name);
        violations(&self.trace).find(|(_, name)| is_subject(name))
    }

    /// The first violation that the scenario neither expects nor allows; that of `subject` if it is
    /// given.
    pub(crate) fn unexpected_violation(&self) -> Option<(&'static str, &ViolationRecord)> {
        let results = self.outcome.invariants.iter();
        let violations =
            results.filter_map(|result| Some((result.name, result.violation.as_ref()?)));
        let is_unmet = |name: &str| {
            self.subject.as_deref().is_none_or(|subject| subject == name) && self.is_failed_by(name)
        };
        let unexpected = violations.filter(|(name, _)| is_unmet(name));
        unexpected.min_by_key(|(_, violation)| violation.event)
    }

    /// The description of an invariant.
    pub(crate) fn info(&self, invariant: &str) -> Option<&InvariantInfo> {
        /// Only a run in which a node panics has this result.
        const ASSERTIONS: InvariantInfo = InvariantInfo {
            name: sim_engine::InvariantResult::ASSERTIONS,
            kind: sim_engine::InvariantKind::Safety,
            statement: "no node panics",
            short: "no node panics",
        };
        self.invariants.iter().chain([&ASSERTIONS]).find(|info| info.name == invariant)
    }

    /// The short form of an invariant: `at most one leader per term`.
    pub(crate) fn short(&self, invariant: &str) -> String {
        self.info(invariant)
            .map_or_else(|| invariant.replace('-', " "), |info| info.short.to_owned())
    }
}

/// The message of a violation as a title: whole if it is short, or else without its details. `None`
/// if two lines are not enough.
pub(crate) fn main_clause(why: &str) -> Option<&str> {
    const ONE_LINE: usize = 80;
    const TWO_LINES: usize = 150;
    let clause = why.split_once("; ").map_or(why, |(first, _)| first);
    let clause = clause.split_once(": `").map_or(clause, |(head, _)| head);
    let is_cut = why.len() > ONE_LINE && lang::can_shorten(why, clause);
    Some(if is_cut { clause } else { why }).filter(|title| title.len() <= TWO_LINES)
}

/// The violations in a trace, in order, without an exempt one that a later one has replaced.
pub(crate) fn violations(trace: &Trace) -> impl Iterator<Item = (&TraceEvent, &'static str)> {
    let all = trace.events.iter().filter_map(|event| {
        let EventKind::Violated { invariant, .. } = event.what else { return None };
        Some((event, invariant))
    });
    all.clone()
        .filter(move |(event, name)| !all.clone().any(|it| it.1 == *name && it.0.id > event.id))
}

/// The reply from which on a history is inconsistent. The check finds it only after the run.
pub(crate) fn wrong_reply<'a>(trace: &'a Trace, violation: &TraceEvent) -> Option<&'a TraceEvent> {
    let EventKind::Violated { witness, .. } = &violation.what else { return None };
    let is_of_history = trace.meanings(violation).contains(&Meaning::InconsistentHistory);
    if !is_of_history {
        return None;
    }
    // A write that it contradicts can end later.
    let last = declared_end(trace, violation).or(witness.iter().max())?;
    let first = trace.events.partition_point(|event| event.id < *last);
    let mut events = trace.events[first..].iter().take_while(|event| event.id == *last);
    events.find(|event| matches!(event.what, EventKind::Finished { ending: Ending::Ok(_), .. }))
}

/// The earlier event with which a violation was complete, if it is found only after the run.
pub(crate) fn shows_at<'a>(trace: &'a Trace, violation: &TraceEvent) -> Option<&'a TraceEvent> {
    wrong_reply(trace, violation).or_else(|| {
        let declared = declared_end(trace, violation)?;
        trace.events.iter().find(|event| event.id == *declared)
    })
}

fn declared_end<'a>(trace: &'a Trace, violation: &TraceEvent) -> Option<&'a EventId> {
    trace.meanings(violation).iter().find_map(|meaning| match meaning {
        Meaning::ShowsAt(id) => Some(id),
        _ => None,
    })
}

/// The entry of [`Report::unmet`] for a violation. It is worded only here, so that a report finds
/// the entry of a violation without parsing any.
pub fn violation_sentence(invariant: &str, violation: &ViolationRecord) -> String {
    format!("`{invariant}` was violated at {}: {}", violation.at, violation.why)
}

#[cfg(test)]
mod tests {
    use sim_engine::{EventId, ViolationRecord};

    use super::{Finding, Report, Subject, Weight, violation_sentence};
    use crate::sample;
    use crate::sample::ms;

    fn make_unexpected(report: &mut Report, index: usize) {
        let result = &report.outcome.invariants[index];
        let why = violation_sentence(result.name, result.violation.as_ref().unwrap());
        report.findings.push(Finding::new(Subject::Violation, result.name, Weight::Fails, why));
    }

    #[test]
    fn an_unexpected_violation_is_the_headline() {
        let mut report = sample::split_brain();
        let mut violate = |index: usize, event, why: &str| {
            let at = ms(event);
            let why = why.to_owned();
            let witness = vec![];
            report.outcome.invariants[index].violation = Some(ViolationRecord {
                at,
                event: EventId(event),
                why,
                witness,
                exemption: None,
                limit: None,
            });
        };
        violate(0, 20, "n3 and n1 both became leader in term 2");
        violate(1, 10, "n2 differs");
        assert_eq!(report.headline(), report.title, "both violations are expected");
        make_unexpected(&mut report, 0);
        let title = "Violation: n3 and n1 both became leader in term 2";
        assert_eq!(report.headline(), title);
        make_unexpected(&mut report, 1);
        report.subject = Some("election-safety".to_owned());
        assert_eq!(report.headline(), title, "an earlier violation is not the subject");
        let detailed =
            "n3 and n1 both became leader in term 2; n3 lacks an entry that was committed earlier";
        report.outcome.invariants[0].violation.as_mut().unwrap().why = detailed.to_owned();
        make_unexpected(&mut report, 0);
        assert_eq!(report.headline(), title);
        let long = &"n3 and n1 both became leader, and ".repeat(5);
        report.outcome.invariants[0].violation.as_mut().unwrap().why.clone_from(long);
        make_unexpected(&mut report, 0);
        assert_eq!(report.headline(), "election-safety is violated");
        assert_eq!(report.finding(), Some(long.as_str()));
    }

    #[test]
    fn a_run_that_is_not_as_expected_is_named_by_its_changes() {
        let mut report = sample::split_brain();
        report.changes = vec!["nodes=7".to_owned()];
        assert_eq!(report.headline(), report.title, "the run is as expected");
        report.findings = vec![sample::deviation("no node emitted `stepped-down`")];
        assert_eq!(report.headline(), "split-brain with nodes=7");
        report.changes.clear();
        assert_eq!(report.headline(), "split-brain with seed 42");
    }
}
