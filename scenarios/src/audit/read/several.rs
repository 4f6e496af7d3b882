//! Lists the deployments of a folder that has several, with the command for each.

use std::path::is_separator;

use partitura::Problem;

use super::files::Input;
use super::format::Format;
use super::sections::Section;

const LISTED_MAX: usize = 20;
/// How many levels of folders are searched.
const DEPTH_MAX: usize = 3;

/// Each deployment is given by its paths.
fn commands(deployments: &[Vec<String>]) -> String {
    let command = |paths: &Vec<String>| {
        let words = shlex::try_join(paths.iter().map(String::as_str)).unwrap_or_default();
        format!("  partitura audit {words}")
    };
    let mut lines: Vec<String> = deployments.iter().take(LISTED_MAX).map(command).collect();
    if deployments.len() > LISTED_MAX {
        lines.push(format!("  and {} more", deployments.len() - LISTED_MAX));
    }
    lines.join("\n")
}

pub(super) fn listed(deployments: &[Vec<String>]) -> Problem {
    Problem::new(format!("the input has {} deployments", deployments.len()))
        .hint(format!("audit each on its own:\n{}", commands(deployments)))
}

fn with_list(problem: Problem, opening: &str, deployments: &[Vec<String>]) -> Problem {
    let earlier = problem.hint.as_ref().map(|hint| format!("{hint}\n")).unwrap_or_default();
    problem.hint(format!("{earlier}{opening}\n{}", commands(deployments)))
}

/// Adds the other Compose files to the problem of one.
pub(super) fn beside_others(problem: Problem, path: &str, sections: &[Section<'_>]) -> Problem {
    let others: Vec<Vec<String>> = sections
        .iter()
        .filter(|section| section.format == Format::Yaml && section.path != path)
        .filter(|section| section.lines.iter().any(|line| line.text == "services:"))
        .map(|section| vec![section.path.to_owned()])
        .collect();
    if others.is_empty() {
        problem
    } else {
        with_list(problem, "The other Compose files can be audited on their own:", &others)
    }
}

/// Adds the folders that are deployments by themselves to the problem of the whole input.
pub(super) fn with_folders(
    problem: Problem,
    inputs: &[Input],
    is_deployment: fn(&[Input]) -> bool,
) -> Problem {
    let is_listed = problem.hint.as_ref().is_some_and(|hint| hint.contains("partitura audit"));
    if is_listed {
        return problem;
    }
    let found = folders(inputs, 1, is_deployment);
    if found.len() < 2 {
        problem
    } else {
        with_list(problem, "If these are several deployments, audit each on its own:", &found)
    }
}

fn folders(
    inputs: &[Input],
    depth: usize,
    is_deployment: fn(&[Input]) -> bool,
) -> Vec<Vec<String>> {
    let mut found = Vec::new();
    for part in inputs.chunk_by(|one, other| ancestor(one, depth) == ancestor(other, depth)) {
        let Some(folder) = part.first().and_then(|input| ancestor(input, depth)) else { continue };
        if is_deployment(part) {
            found.push(vec![folder.to_owned()]);
        } else if depth < DEPTH_MAX {
            found.extend(folders(part, depth + 1, is_deployment));
        }
    }
    found
}

/// The folder of a file that is `depth` levels below the given one.
fn ancestor(input: &Input, depth: usize) -> Option<&str> {
    let root = input.root.trim_end_matches(is_separator).len();
    let mut ends = input.path.match_indices(is_separator).filter(|&(end, _)| end > root);
    ends.nth(depth - 1).map(|(end, _)| &input.path[..end])
}
