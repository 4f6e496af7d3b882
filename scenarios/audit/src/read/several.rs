//! Lists the deployments of a folder that has several, with the command for each.

use std::path::is_separator;

use partitura::Problem;
use reports::program::{PROGRAM, quoted};

use super::files::Input;
use super::format::{Format, mentions_product};
use super::paths::folder;
use super::sections::Section;

const LISTED_MAX: usize = 20;
const PATHS_MAX: usize = 4;
/// 100 columns, less a space and the continuation.
const LINE_MAX: usize = 97;
/// How many levels of folders are searched.
const DEPTH_MAX: usize = 3;

/// Why an input is not audited.
pub(super) enum Refusal {
    Plain(Problem),
    /// Its hint has the commands for parts of the input.
    Listed(Problem),
}

impl From<Problem> for Refusal {
    fn from(problem: Problem) -> Self {
        Self::Plain(problem)
    }
}

/// In a long list, a folder stands for its files unless it has some of another deployment.
fn arguments<'p>(paths: &'p [String], deployments: &[Vec<String>]) -> Vec<&'p str> {
    let others: Vec<&String> =
        deployments.iter().filter(|other| other.as_slice() != paths).flatten().collect();
    let mut arguments = Vec::new();
    for path in paths {
        let parent = folder(path);
        let is_own = others.iter().all(|other| !other.starts_with(parent));
        arguments.push(if is_own && paths.len() > PATHS_MAX { parent } else { path.as_str() });
    }
    arguments.dedup();
    arguments
}

/// A backslash continues a line that is full, except in the shells of Windows.
fn command_line(arguments: &[&str]) -> String {
    let mut lines = Vec::new();
    let mut line = format!("  {PROGRAM} audit");
    for argument in arguments {
        let word = quoted(argument);
        if line.len() + word.len() > LINE_MAX && !cfg!(windows) {
            lines.push(std::mem::replace(&mut line, "   ".to_owned()));
        }
        line.push(' ');
        line.push_str(&word);
    }
    lines.push(line);
    lines.join(" \\\n")
}

/// Each deployment is given by its paths.
fn commands(deployments: &[Vec<String>]) -> String {
    let command = |paths: &Vec<String>| command_line(&arguments(paths, deployments));
    let mut lines: Vec<String> = deployments.iter().take(LISTED_MAX).map(command).collect();
    if deployments.len() > LISTED_MAX {
        lines.push(format!("  and {} more", deployments.len() - LISTED_MAX));
    }
    lines.join("\n")
}

pub(super) fn listed(deployments: &[Vec<String>]) -> Refusal {
    let problem = Problem::new(format!("the input has {} deployments", deployments.len()));
    Refusal::Listed(problem.hint(format!("audit each on its own:\n{}", commands(deployments))))
}

fn with_list(problem: Problem, opening: &str, deployments: &[Vec<String>]) -> Problem {
    let earlier = problem.hint.as_ref().map(|hint| format!("{hint}\n")).unwrap_or_default();
    problem.hint(format!("{earlier}{opening}\n{}", commands(deployments)))
}

/// Adds the other Compose files to the problem of one.
pub(super) fn beside_others(problem: Problem, path: &str, sections: &[Section<'_>]) -> Refusal {
    let others: Vec<Vec<String>> = sections
        .iter()
        .filter(|section| section.format == Format::Yaml && section.path != path)
        .filter(|other| other.lines.iter().any(|line| line.indent == 0 && line.text == "services:"))
        .filter(|other| other.lines.iter().any(|line| mentions_product(line.text)))
        .map(|section| vec![section.path.to_owned()])
        .collect();
    if others.is_empty() {
        return Refusal::Plain(problem);
    }
    let opening = "The other Compose files can be audited on their own:";
    Refusal::Listed(with_list(problem, opening, &others))
}

/// Adds the folders that are deployments by themselves to the problem of the whole input.
pub(super) fn with_folders(
    refusal: Refusal,
    inputs: &[Input],
    is_deployment: fn(&[Input]) -> bool,
) -> Problem {
    let problem = match refusal {
        Refusal::Listed(problem) => return problem,
        Refusal::Plain(problem) => problem,
    };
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

#[cfg(test)]
mod tests {
    use super::commands;

    #[test]
    fn long_command_has_folders_and_continued_lines() {
        let files = |pattern: &str| -> Vec<String> {
            (0..12).map(|number| format!("{pattern}{number}.conf")).collect()
        };
        let text = commands(&[files("shop/etc/redis-"), files("shop/sentinel-")]);
        assert!(text.starts_with("  partitura audit shop/etc\n"), "{text}");
        if cfg!(windows) {
            assert_eq!(text.lines().count(), 2, "{text}");
        } else {
            assert!(text.contains(" \\\n") && text.lines().all(|line| line.len() <= 100), "{text}");
        }
    }
}
