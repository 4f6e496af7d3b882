//! Compares a recording with the runs.

use std::ops::Range;

use reports::sweep::Seeds;
use serde::Serialize;

use super::driver::EventKind;
use super::edges;
use super::micros::Micros;
use super::observed::Observed;
use super::order::{Match, Order, compare, order_of};
use super::recording::Recording;
use super::results::{ResultLine, results};
use super::settings::ignored_options;
use super::stage::Stage;
use super::violations::{self, ViolationLine};
use super::windows::{self, Lateness, RUNS_MIN, Window, windows};

/// What is compared, independent of how the recording is played.
#[derive(Debug)]
pub(super) struct Subject<'r> {
    pub(super) recording: &'r Recording,
    /// The members with their situations. Members in the same one are interchangeable.
    pub(super) members: Vec<(&'r str, String)>,
    /// The time and the name of each driver action.
    pub(super) actions: Vec<(Micros, &'static str)>,
    /// The events whose order within a member is compared.
    pub(super) ordered: &'static [&'static str],
    /// The actions and replies of the recording that the runs do not contain.
    pub(super) not_played: Vec<String>,
    pub(super) lateness: Lateness,
}

/// Whether a recording conforms.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Conformance {
    Conforms,
    /// Too few runs are like the recording, or a part of it was not played.
    Undecided,
    /// The recording contains nothing that runs can be compared with.
    NothingCompared,
    Differs,
}

/// The result of the comparison.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Conformity {
    pub(crate) format: &'static str,
    /// The case and the run: `etcd-kill-leader-n3-prevote-3`.
    pub(crate) recording: String,
    pub(crate) system: String,
    /// The options of the recording that have no effect on the runs.
    pub(crate) ignored_options: Vec<String>,
    /// The entries of its `observations` that are not compared with the runs.
    pub(crate) ignored_observations: Vec<String>,
    pub(crate) seeds: Seeds,
    /// The number of runs in which all members have the recorded order.
    pub(crate) runs_with_the_same_orders: usize,
    pub(crate) processes: Vec<ProcessLine>,
    pub(crate) edges: Vec<EdgeLine>,
    pub(crate) windows: Vec<Window>,
    pub(crate) results: Vec<ResultLine>,
    pub(crate) violations: Vec<ViolationLine>,
    pub(crate) not_played: Vec<String>,
    pub(crate) verdict: Conformance,
    pub(crate) conforms: bool,
}

impl Conformity {
    /// The result before anything is compared. `compared` names the observations that will be.
    pub(super) fn new(recording: &Recording, compared: &[&str], seeds: &Range<u64>) -> Self {
        let observations = recording.file.observations.keys();
        let ignored = observations.filter(|name| !compared.contains(&name.as_str()));
        Self {
            format: "partitura-conform/1",
            recording: format!("{}-{}", recording.file.case, recording.file.run),
            system: recording.file.system.clone(),
            ignored_options: ignored_options(recording),
            ignored_observations: ignored.cloned().collect(),
            seeds: Seeds { from: seeds.start, to: seeds.end, run: seeds.end - seeds.start },
            runs_with_the_same_orders: 0,
            processes: Vec::new(),
            edges: Vec::new(),
            windows: Vec::new(),
            results: Vec::new(),
            violations: Vec::new(),
            not_played: Vec::new(),
            verdict: Conformance::NothingCompared,
            conforms: false,
        }
    }

    pub(super) fn decide(&mut self, verdict: Conformance) {
        (self.verdict, self.conforms) = (verdict, verdict == Conformance::Conforms);
    }

    /// True if a comparison has failed.
    pub(super) fn differs(&self) -> bool {
        self.processes.iter().any(|line| line.order != "equal")
            || self.edges.iter().any(|edge| !edge.ok)
            || self.windows.iter().any(|window| !window.inside && !window.is_undecided())
            || self.results.iter().any(|line| !line.ok)
    }
}

/// The order of one member.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct ProcessLine {
    pub(crate) name: String,
    /// `equal` or `differs`.
    pub(crate) order: &'static str,
    /// The number of runs with this order. If there is none, an order is `equal` if each piece of
    /// it occurs in a run.
    pub(crate) runs: usize,
    pub(crate) first_difference: Option<String>,
}

/// A cause and its effect.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct EdgeLine {
    pub(crate) from: &'static str,
    pub(crate) to: &'static str,
    pub(crate) ok: bool,
    /// The first effect without a cause.
    pub(crate) why: Option<String>,
}

/// Compares the recorded observations with those of all runs.
pub(super) fn judge(
    subject: &Subject<'_>,
    recorded: &Observed,
    runs: &[Observed],
    seeds: &Range<u64>,
) -> Conformity {
    let recording = subject.recording;
    let table = recording.table;
    let (processes, runs_with_the_same_orders) = processes(subject, recorded, runs);
    let edges = table.edges.iter().map(|edge| {
        let in_runs = || runs.iter().find_map(|run| edges::violation(run, edge, table));
        let in_runs = || in_runs().map(|why| format!("in a run, {why}"));
        let why = edges::violation(recorded, edge, table).or_else(in_runs);
        EdgeLine { from: edge.from, to: edge.to, ok: why.is_none(), why }
    });
    let mut one = Conformity {
        runs_with_the_same_orders,
        processes,
        edges: edges.collect(),
        windows: windows(subject, recorded, runs),
        results: results(recorded, runs, table),
        violations: violations::of_all(runs),
        not_played: subject.not_played.clone(),
        ..Conformity::new(recording, &recorded.compared, seeds)
    };
    let is_empty = recorded.since_fault().next().is_none()
        && recorded.results.is_empty()
        && recorded.answers.is_empty()
        && one.windows.is_empty();
    // One run is enough to show a violation.
    one.decide(if one.violations.iter().any(|line| line.exemption.is_none()) {
        Conformance::Differs
    } else if !one.not_played.is_empty() {
        // Any difference can be due to the part that is missing.
        Conformance::Undecided
    } else if is_empty {
        Conformance::NothingCompared
    } else if runs.len() < RUNS_MIN {
        Conformance::Undecided
    } else if one.differs() {
        Conformance::Differs
    } else if one.windows.iter().any(Window::is_undecided) {
        Conformance::Undecided
    } else {
        Conformance::Conforms
    });
    one
}

/// Compares the orders of all members. Also returns the number of runs with all recorded orders.
fn processes(
    subject: &Subject<'_>,
    recorded: &Observed,
    runs: &[Observed],
) -> (Vec<ProcessLine>, usize) {
    let kinds = subject.ordered;
    let names: Vec<&str> = subject.members.iter().map(|(name, _)| *name).collect();
    let orders =
        |name: &&str| -> Vec<Order> { runs.iter().map(|run| order_of(run, name, kinds)).collect() };
    let simulated: Vec<Vec<Order>> = names.iter().map(orders).collect();
    let wanted: Vec<Order> = names.iter().map(|name| order_of(recorded, name, kinds)).collect();
    let is_same =
        |run: &usize| simulated.iter().zip(&wanted).all(|(own, order)| own[*run] == *order);
    let same = (0..runs.len()).filter(is_same).count();
    let lines = names.iter().enumerate().map(|(index, name)| {
        let is_alike = |other: &usize| subject.members[*other].1 == subject.members[index].1;
        let alike: Vec<&Order> =
            (0..names.len()).filter(is_alike).flat_map(|other| &simulated[other]).collect();
        line(name, &wanted[index], &compare(&wanted[index], &simulated[index], &alike), kinds)
    });
    (lines.collect(), same)
}

impl Stage<'_> {
    /// What is compared.
    pub(super) fn subject(&self) -> Subject<'_> {
        let names = self.recording.names();
        let actions = self.driver.actions.iter();
        Subject {
            recording: self.recording,
            members: names.into_iter().map(|name| (name, self.situation_of(name))).collect(),
            actions: actions.map(|action| (action.at, windows::name(&action.what))).collect(),
            ordered: self.recording.table.kinds,
            not_played: self.not_played.clone(),
            // These processes are ready when they write their first line.
            lateness: Lateness::default(),
        }
    }

    /// The situation of a member: its role and the actions that concern it. Members in the same
    /// situation are interchangeable.
    fn situation_of(&self, name: &str) -> String {
        let node = self.recording.file.nodes.iter().find(|node| node.name == name);
        let mut situation = node.and_then(|node| node.role.clone()).unwrap_or_default();
        let has = |side: &[String]| side.iter().any(|one| one == name);
        for action in &self.driver.actions {
            let code = match &action.what {
                EventKind::Start(node)
                | EventKind::Kill(node)
                | EventKind::Restart(node)
                | EventKind::Pause(node)
                | EventKind::Resume(node) => u64::from(node == name),
                EventKind::Cut(links) | EventKind::Heal(links) => {
                    links.iter().fold(1, |code, cut| {
                        let side = u64::from(has(&cut.one)) + 2 * u64::from(has(&cut.other));
                        u64::wrapping_mul(code, 3).wrapping_add(side)
                    })
                }
                // A command may name other members.
                EventKind::Command { node, words } => {
                    let is_named = words.split_whitespace().any(|word| word == name);
                    u64::from(node == name) + 2 * u64::from(is_named)
                }
            };
            situation = format!("{situation} {code}");
        }
        situation
    }
}

fn line(name: &str, wanted: &Order, found: &Match, kinds: &[&str]) -> ProcessLine {
    let word = |kind: Option<u8>| {
        kind.map_or_else(|| "the end".to_owned(), |kind| format!("`{}`", kinds[usize::from(kind)]))
    };
    let (order, runs, first_difference) = match found {
        Match::Whole(runs) => ("equal", *runs, None),
        Match::InPieces => ("equal", 0, None),
        Match::Differs { at, instead } => {
            let before = at.checked_sub(1).and_then(|before| wanted.get(before)).copied();
            let after = match before {
                Some(_) => format!("after {}", word(before)),
                None => "at the beginning".to_owned(),
            };
            let has = word(wanted.get(*at).copied());
            let runs = word(*instead);
            let what = format!(
                "{after} (number {at}) the recording has {has}, but no run does; the most \
                 similar runs have {runs}"
            );
            ("differs", 0, Some(what))
        }
    };
    ProcessLine { name: name.to_owned(), order, runs, first_difference }
}

impl Window {
    /// Describes the window in one line.
    pub(crate) fn sentence(&self, system: &str) -> String {
        let recorded = self
            .recorded_ms
            .map_or_else(|| "never".to_owned(), |time| format!("{} ms", time.round()));
        let simulated = self.simulated_ms.map_or_else(
            || "never".to_owned(),
            |spread| {
                let ms = Micros::round;
                format!(
                    "p5..p95 {}..{} ms, median {}, {}..{} in all",
                    ms(spread.p5),
                    ms(spread.p95),
                    ms(spread.p50),
                    ms(spread.min),
                    ms(spread.max)
                )
            },
        );
        let note = if self.start_up_ms.is_some() { " (start-up)" } else { "" };
        format!("{}{note}: {system} {recorded}; simulator {simulated}", self.event)
    }
}
