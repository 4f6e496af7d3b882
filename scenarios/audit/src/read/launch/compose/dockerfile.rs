//! Follows the Dockerfile of a `build`: what it copies, sets, runs and starts.

use std::path::Path;

use partitura::Problem;

use super::beside;
use super::service::assign;
use crate::read::format::mentions_product;
use crate::read::launch::images::Image;
use crate::read::launch::machine::Machine;
use crate::read::launch::snippet::{Snippet, statements};
use crate::read::launch::variables::{Variables, assignment};
use crate::read::launch::yaml::Node;
use crate::read::paths::file_name;

/// What a container starts with.
#[derive(Default)]
pub(super) struct Start {
    pub(super) image: Snippet,
    pub(super) entrypoint: Vec<Snippet>,
    pub(super) command: Vec<Snippet>,
}

pub(super) fn build(build: &Node, machine: &mut Machine<'_, '_>) -> Result<Start, Problem> {
    let at = &build.at;
    let context = build.scalar().or(build.text("context"));
    let context = beside(at, context.map_or(".", |path| path.text.as_str()));
    let name = build.text("dockerfile").map_or("Dockerfile", |path| path.text.as_str());
    let Some(lines) = machine.store.open(at, &context.join(name))? else {
        let hint = "give the folder with the Compose file and all that it builds";
        return Err(at.problem("the Dockerfile of this service is not among the files", hint));
    };
    if let Some(arguments) = build.get("args") {
        assign(arguments, &Variables::default(), &mut machine.variables);
    }
    let mut start = Start::default();
    for statement in statements(&lines) {
        let Some((keyword, rest)) = statement.text.split_once(char::is_whitespace) else {
            continue;
        };
        let rest = statement.with(rest.trim());
        let expanded = rest.with(machine.variables.expand(&rest.text));
        machine.store.spend(&expanded, expanded.text.len())?;
        match keyword.to_ascii_uppercase().as_str() {
            "FROM" => {
                let image = operands(&expanded)?.into_iter().next().unwrap_or_default();
                machine.image = Some(Image::of(&image.text));
                start = Start { image, ..Start::default() };
            }
            "ARG" => {
                let mut words = expanded.split()?;
                words.retain(|word| {
                    assignment(&word.text)
                        .is_some_and(|(name, _)| machine.variables.get(name).is_none())
                });
                machine.variables.assign(&words);
            }
            "ENV" => match expanded.split()?.as_slice() {
                [name, value] if !name.text.contains('=') => {
                    machine.variables.set(&name.text, value.clone());
                }
                words => machine.variables.assign(words),
            },
            "WORKDIR" => machine.folder = machine.resolve(&expanded.text),
            "COPY" | "ADD" => copy(&operands(&expanded)?, &context, machine),
            "RUN" if mentions_product(&rest.text) || rest.text.contains(".conf") => {
                machine.run(&rest)?;
            }
            "ENTRYPOINT" => start.entrypoint = command(&rest),
            "CMD" => start.command = command(&rest),
            _ => {}
        }
    }
    // What ran during the build has ended.
    machine.drafts.clear();
    machine.has_client = false;
    machine.has_started = false;
    Ok(start)
}

fn json_list(text: &Snippet) -> Option<Vec<Snippet>> {
    let words: Vec<String> = serde_json::from_str(&text.text.replace("\\\n", "")).ok()?;
    Some(words.into_iter().map(|word| text.with(word)).collect())
}

fn operands(text: &Snippet) -> Result<Vec<Snippet>, Problem> {
    let mut words = json_list(text).map_or_else(|| text.split(), Ok)?;
    words.retain(|word| !word.text.starts_with("--"));
    Ok(words)
}

fn command(text: &Snippet) -> Vec<Snippet> {
    json_list(text).unwrap_or_else(|| vec![text.with("sh"), text.with("-c"), text.clone()])
}

fn copy(operands: &[Snippet], context: &Path, machine: &mut Machine<'_, '_>) {
    let Some((target, sources)) = operands.split_last() else { return };
    for source in sources {
        let name = file_name(&source.text);
        let path = context.join(source.text.trim_start_matches('/'));
        if name.contains('*') {
            machine.mount(source, path.parent().unwrap_or(context), &target.text, false);
            continue;
        }
        // The target can be a folder.
        machine.mount(source, &path, &format!("{}/{name}", target.text), false);
        machine.mount(source, &path, &target.text, false);
    }
}
