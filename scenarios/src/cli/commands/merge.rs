//! `partitura merge`: combines the summaries of shards.

use std::path::{Path, PathBuf};

use reports::sweep::{FORMAT, SweepSummary, append};
use serde_json::Value;

use crate::check::read_at_most;
use crate::cli::answer::{Answer, io_problem};
use crate::cli::args::MergeArguments;
use crate::cli::commands::summaries::{Printing, add_files, code, printed};
use crate::cli::files;
use crate::document::Problem;
use crate::sweep::{Extent, judge_sweep};

/// The summary of a whole suite has several megabytes.
const BYTES_MAX: usize = 64 << 20;

pub(crate) fn answer(arguments: &MergeArguments) -> Result<Answer, Problem> {
    let printing = Printing::new(arguments.format, arguments.junit.as_deref())?;
    let mut parts = Vec::new();
    for file in &arguments.files {
        parts.extend(summaries(file)?);
    }
    let wholes = merged(parts)?;
    if let Some(folder) = &arguments.out {
        let mut all = files::Files::default();
        add_files(&wholes, "", &mut all);
        all.write(folder).map_err(|error| io_problem(folder, &error))?;
    }
    let folder = |file: &String| Path::new(file).parent().map(Path::to_owned);
    let folders: Vec<PathBuf> = arguments.files.iter().filter_map(folder).collect();
    let out = printed(&wholes, &printing, &folders, 1)?;
    Ok(Answer { code: code(&wholes, Extent::Whole), ..out })
}

/// The summaries in a file: one, or a list.
fn summaries(file: &str) -> Result<Vec<SweepSummary>, Problem> {
    let problem = |what: String| Problem { origin: Some(file.to_owned()), ..Problem::new(what) };
    let value: Value = serde_json::from_str(&read_at_most(file, BYTES_MAX)?)
        .map_err(|error| problem(format!("not JSON: {error}")))?;
    let list = value.as_array().filter(|list| !list.is_empty()).cloned();
    let list = list.unwrap_or_else(|| vec![value]);
    let summary = |value: Value| match value["format"].as_str() {
        Some(FORMAT) => serde_json::from_value(value).map_err(|error| problem(error.to_string())),
        Some(other) => Err(problem(format!("unsupported format `{other}`; expected `{FORMAT}`"))),
        None => Err(problem("not the summary of a sweep".to_owned())
            .hint("`partitura sweep` writes it to `summary.json`".to_owned())),
    };
    list.into_iter().map(summary).collect()
}

/// Combines the parts of each sweep, in the order of their first parts.
fn merged(parts: Vec<SweepSummary>) -> Result<Vec<SweepSummary>, Problem> {
    let mut sweeps: Vec<Vec<SweepSummary>> = Vec::new();
    for part in parts {
        let key = |one: &SweepSummary| (one.label(), one.fingerprint.clone());
        let same = sweeps.iter_mut().find(|sweep| sweep[0].label() == part.label());
        match same {
            Some(sweep) if key(&sweep[0]) == key(&part) => sweep.push(part),
            Some(_) => {
                let what = format!("the files contain different scenarios named {}", part.label());
                return Err(Problem::new(what)
                    .hint("run all shards with the same scenario file".to_owned()));
            }
            None => sweeps.push(vec![part]),
        }
    }
    sweeps.into_iter().map(whole).collect()
}

fn whole(mut parts: Vec<SweepSummary>) -> Result<SweepSummary, Problem> {
    parts.sort_by_key(|part| part.seeds.from);
    let label = parts[0].label();
    let all = parts.iter().find_map(|part| part.whole);
    let mut next = all.map_or(parts[0].seeds.from, |all| all.from);
    let end = all.map(|all| all.to);
    for part in &parts {
        let seeds = part.seeds;
        if seeds.from > next {
            return Err(Problem::new(format!(
                "seeds {next}..{} of {label} are missing",
                seeds.from
            )));
        }
        if seeds.from < next {
            let to = next.min(seeds.to);
            return Err(Problem::new(format!(
                "seeds {}..{to} of {label} are contained twice",
                seeds.from
            )));
        }
        next = seeds.to;
    }
    if let Some(end) = end.filter(|end| next < *end) {
        return Err(Problem::new(format!("seeds {next}..{end} of {label} are missing")));
    }
    let mut parts = parts.into_iter();
    let Some(mut whole) = parts.next() else { unreachable!("a sweep has a part") };
    parts.for_each(|part| append(&mut whole, &part));
    whole.whole = None;
    judge_sweep(&mut whole, Extent::Whole);
    Ok(whole)
}
