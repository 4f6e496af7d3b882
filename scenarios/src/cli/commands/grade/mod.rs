//! `partitura grade`: sweeps the stages of the assignment with a solution, or with many.
//!
//! A stage is a scenario file. It passes if the file and all its variants pass in each seed, and it
//! ends at its first failure.

mod advice;
mod class;
mod junit;
mod solution;

use std::path::PathBuf;

use clap::{Args, value_parser};
use partitura::internal::document::Problem;

use crate::cli::answer::{Answer, UNDECIDED};
use crate::cli::args::ranges::SeedRange;
use crate::cli::interrupt;
use crate::cli::written::folder;
use crate::cli::written::mishaps::Mishaps;

#[derive(Debug, Args)]
pub(crate) struct GradeArguments {
    /// Folder that `assignment` has written, with your solution; or a folder of such folders
    #[arg(value_name = "DIR", default_value = ".")]
    folder: PathBuf,
    /// Run only this stage
    #[arg(long, value_name = "N", value_parser = value_parser!(u8).range(1..=4))]
    stage: Option<u8>,
    /// Seeds from A to B-1, for each scenario of a stage; N means 0..N
    #[arg(long, value_name = "A..B", allow_hyphen_values = true, default_value = "0..8")]
    seeds: SeedRange,
    /// Take the stages from this folder, such as a teacher's own copy [default: DIR/stages]
    #[arg(long, value_name = "DIR")]
    stages: Option<PathBuf>,
    /// Number of threads [default: number of CPUs]
    #[arg(long, value_name = "N", value_parser = value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    /// Write a JUnit report to FILE
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// Output directory for failure files and their figures
    #[arg(long, short, value_name = "DIR", default_value = "partitura-out/grade")]
    out: PathBuf,
}

pub(crate) fn answer(arguments: &GradeArguments) -> Result<Answer, Problem> {
    folder::check_path(&arguments.out)?;
    let submissions = class::find_submissions(arguments);
    if !submissions.is_empty() {
        return class::answer(&submissions, arguments);
    }

    let mut mishaps = Mishaps::default();
    let grade = solution::grade(&arguments.folder, &arguments.out, arguments, &mut mishaps);
    if grade.is_interrupted {
        return Ok(answer_interruption(grade.text()));
    }

    if let Some(file) = &arguments.junit {
        mishaps.keep(junit::write(file, vec![junit::suite("raft", &grade)]));
    }
    if let Some(problem) = grade.problem {
        return Err(problem);
    }
    let out = grade.text();
    let verdict = grade.verdict();
    Ok(mishaps.report(Answer { out, verdict, code: grade.code(), ..Answer::default() }))
}

/// The lines so far, without a grade.
fn answer_interruption(out: String) -> Answer {
    let notes = interrupt::NOTE.to_owned();
    Answer { out, notes, code: UNDECIDED, ..Answer::default() }
}
