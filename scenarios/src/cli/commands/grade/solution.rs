//! Grades one solution: loads its stages, and sweeps one after the other.

use std::fmt::Write;
use std::path::Path;

use partitura::internal::document::Problem;
use reports::program::PROGRAM;
use reports::sweep::{Judgment, LetThrough, SweepSummary};
use serde_json::json;

use super::{GradeArguments, advice};
use crate::cli::answer::{MET, OUR_BUG, UNDECIDED, UNMET};
use crate::cli::commands::assignment::{STAGES, STAGES_FOLDER, is_same_stage};
use crate::cli::commands::plan::{Case, Limits, Plan};
use crate::cli::commands::summaries::locate_failures;
use crate::cli::input;
use crate::cli::written::mishaps::Mishaps;
use crate::external::{count_endless_steps, take_start_failure};

/// What precedes the names of the stages that are not those of this release.
pub(super) const CHANGED: &str = "stages that differ from the shipped ones";

/// A stage with its scenarios.
pub(super) struct Stage {
    name: &'static str,
    cases: Vec<Case>,
    is_changed: bool,
}

/// The result of a stage.
pub(super) struct StageResult {
    pub(super) name: &'static str,
    pub(super) judgment: Judgment,
    /// The number of runs, or why the stage has not passed.
    pub(super) details: String,
}

/// The results of a solution.
#[derive(Default)]
pub(super) struct Grade {
    /// One for each selected stage, unless the grading was interrupted.
    pub(super) stages: Vec<StageResult>,
    /// The stages that differ from the shipped ones.
    pub(super) changed: Vec<&'static str>,
    /// Why the solution or its stages cannot be run.
    pub(super) problem: Option<Problem>,
    pub(super) is_interrupted: bool,
    summaries: Vec<SweepSummary>,
}

/// Grades the solution in a folder. The files of its failures go to `out`.
pub(super) fn grade(
    folder: &Path,
    out: &Path,
    arguments: &GradeArguments,
    mishaps: &mut Mishaps,
) -> Grade {
    let mut grade = Grade::default();
    if let Err(problem) = grade.run_stages(folder, out, arguments, mishaps) {
        for (file, _) in selected_stages(arguments).iter().skip(grade.stages.len()) {
            let name = file.trim_end_matches(".json");
            let details = problem.to_string();
            grade.stages.push(StageResult { name, judgment: Judgment::NotMet, details });
        }
        grade.problem = Some(problem);
    }
    mishaps.clear_notes();
    grade
}

/// The file name and the shipped text of each selected stage.
fn selected_stages(arguments: &GradeArguments) -> &'static [(&'static str, &'static str)] {
    match arguments.stage.map(usize::from) {
        Some(number) => &STAGES[number - 1..number],
        None => STAGES,
    }
}

/// Loads the selected stages with the changes `sets`, so that a wrong file is found before any run.
pub(super) fn load_stages(
    folder: &Path,
    sets: &[String],
    arguments: &GradeArguments,
) -> Result<Vec<Stage>, Problem> {
    let mut stages = Vec::new();
    for (file, shipped) in selected_stages(arguments) {
        let loaded = input::scenario(&folder.join(file).to_string_lossy())?;
        let is_changed = !is_same_stage(loaded.source(), shipped);

        let mut cases = Vec::new();
        for scenario in loaded.with_variants()? {
            cases.push(Case { sets: sets.to_vec(), ..Case::new(scenario.with_sets(sets)?, false) });
        }
        stages.push(Stage { name: file.trim_end_matches(".json"), cases, is_changed });
    }
    Ok(stages)
}

/// Returns the changes with which a stage runs the solution in a folder, from any other one.
pub(super) fn program(folder: &Path) -> Result<Vec<String>, Problem> {
    let script = folder.join("raft.py");
    if script.is_file() {
        let arguments = json!([script.to_string_lossy()]);
        return Ok(vec!["config.bin=python3".to_owned(), format!("config.args={arguments}")]);
    }
    if folder.join("go.mod").is_file() {
        let package = json!(folder.to_string_lossy());
        return Ok(vec![format!("config.bin={package}"), "config.args=[]".to_owned()]);
    }
    let what = format!("the folder `{}` has neither `raft.py` nor `go.mod`", folder.display());
    Err(Problem::new(what).hint(format!("name the one that `{PROGRAM} assignment` has written")))
}

/// Returns `true` if a scenario requires progress while servers are down.
fn loses_servers(case: &Case) -> bool {
    let systems = &case.scenario.file.systems;
    systems.iter().any(|system| system.config["majority_suffices"].as_bool() == Some(true))
}

impl Grade {
    fn run_stages(
        &mut self,
        folder: &Path,
        out: &Path,
        arguments: &GradeArguments,
        mishaps: &mut Mishaps,
    ) -> Result<(), Problem> {
        let sets = program(folder)?;
        let stage_folder = arguments.stages.clone().unwrap_or_else(|| folder.join(STAGES_FOLDER));
        let stages = load_stages(&stage_folder, &sets, arguments)?;
        self.changed = stages.iter().filter(|it| it.is_changed).map(|it| it.name).collect();

        let earlier_loops = count_endless_steps();
        for stage in &stages {
            // Each further stage would probably wait for the same loop.
            let result = if count_endless_steps() > earlier_loops {
                let details = "not run after an endless loop; `--stage` runs it".to_owned();
                StageResult { name: stage.name, judgment: Judgment::Undecided, details }
            } else {
                self.run_stage(stage, out, arguments, mishaps)?
            };
            if self.is_interrupted {
                break;
            }
            self.stages.push(result);
        }
        Ok(())
    }

    /// Sweeps the scenarios of a stage until one does not pass.
    fn run_stage(
        &mut self,
        stage: &Stage,
        out: &Path,
        arguments: &GradeArguments,
        mishaps: &mut Mishaps,
    ) -> Result<StageResult, Problem> {
        let name = stage.name;
        let out = [out.join(name)];
        let mut runs = 0;
        for case in &stage.cases {
            let plan = Plan {
                cases: std::slice::from_ref(case),
                seeds: arguments.seeds,
                limits: Limits { jobs: arguments.jobs, ..Limits::default() },
                fails_fast: true,
                saves_expected: false,
                replayed: &[],
            };
            let swept = plan.run(Some(&out[0]), &[], mishaps);
            // Until this is taken, no other solution can start either.
            if let Some(problem) = take_start_failure() {
                return Err(problem);
            }
            let swept = swept?;
            self.is_interrupted = swept.is_interrupted;

            let summaries = locate_failures(&swept.explained(), &out);
            self.summaries.extend_from_slice(&summaries);
            if let Some(failed) = summaries.iter().find(|summary| !summary.is_met()) {
                let details = advice::explain(failed, loses_servers(case));
                return Ok(StageResult { name, judgment: failed.expectation, details });
            }
            runs += summaries.iter().map(|summary| summary.seeds.run).sum::<u64>();
        }
        Ok(StageResult { name, judgment: Judgment::Met, details: format!("runs: {runs}") })
    }

    /// The worst result of a stage.
    pub(super) fn judgment(&self) -> Judgment {
        self.stages.iter().map(|stage| stage.judgment).min().unwrap_or(Judgment::Undecided)
    }

    /// The exit code. A solution that cannot be run has failed.
    pub(super) fn code(&self) -> u8 {
        if self.summaries.iter().any(|summary| summary.panicked.is_some()) {
            return OUR_BUG;
        }
        match self.judgment() {
            Judgment::Met => MET,
            Judgment::Undecided => UNDECIDED,
            Judgment::NotMet => UNMET,
        }
    }

    /// The lines of all stages.
    pub(super) fn text(&self) -> String {
        let mut text = String::new();
        let mut previous = None;
        for StageResult { name, judgment, details } in &self.stages {
            // A problem fails all further stages, and the output of a compiler can be long.
            let is_repeated = *judgment == Judgment::NotMet && previous == Some(details);
            let shown = if is_repeated { "as above" } else { details };
            previous = Some(details);

            let (sign, word) = judgment.words();
            let _infallible = writeln!(text, "{sign} {name:<14} {word} · {shown}");
        }
        text
    }

    /// The number of passed stages, with all that qualifies it.
    pub(super) fn score(&self) -> String {
        let passed = self.stages.iter().filter(|stage| stage.judgment == Judgment::Met).count();
        let mut score = format!("stages passed: {passed} of {}", self.stages.len());
        if !self.changed.is_empty() {
            let _infallible = write!(score, " · {CHANGED}: {}", self.changed.join(", "));
        }

        // A sweep that has failed has let nothing through.
        let met: Vec<_> = self.summaries.iter().filter(|it| it.is_met()).cloned().collect();
        let mut let_through = LetThrough::of_sweeps(&met);
        // The task tells followers to refuse their clients. `requests-succeed` judges the leader.
        let_through.remove_unserved_clients();
        let_through.complete(&score).trim_end().to_owned()
    }

    /// The last line.
    pub(super) fn verdict(&self) -> String {
        let (sign, word) = self.judgment().words();
        format!("{sign} {word} · {}\n", self.score())
    }
}
