//! Gives the commands of administrators the types of their protocol.

use sim_engine::{Action, Admin, Node, Protocol, Step};

use super::command_nodes;
use super::incident::Spelling;
use super::names::Names;
use super::steps::AdminFile;
use crate::document::Complaint;

/// Returns the command of a step, if it is a text.
pub(super) fn spelling<P: Protocol>(
    index: usize,
    step: &Step<AdminFile>,
    names: &Names<'_>,
    config: &<P::Node as Node>::Config,
) -> Option<Spelling> {
    let Action::Admin { command: file, .. } = &step.action else { return None };
    let text = file.value.as_str().unwrap_or_default();
    let command = command_nodes::command(file, names, &mut Vec::new()).ok()?;

    let nodes = names.node_list.iter();
    let ignoring = nodes.filter(|(_, node)| P::ignores_command(config, &node.kind, &command));
    let ignored_by = ignoring.map(|(id, _)| id).collect();

    let mut spelling = Spelling::new(index, command, text, &names.node_list);
    spelling.ignored_by = ignored_by;
    Some(spelling)
}

/// Types the command of an administrator in a step.
pub(super) fn administered<A: Admin>(
    step: Step<AdminFile>,
    names: &Names<'_>,
    warnings: &mut Vec<Complaint>,
) -> Result<Step<A>, Complaint> {
    let action = match step.action {
        Action::Admin { nodes, command } => {
            Action::Admin { nodes, command: command_nodes::command(&command, names, warnings)? }
        }
        Action::Fault(fault) => Action::Fault(fault),
        Action::Client { client, operation } => Action::Client { client, operation },
        Action::Direct(direct) => Action::Direct(direct),
        Action::Release(release) => Action::Release(release),
        Action::Fire { nodes, timer } => Action::Fire { nodes, timer },
        Action::Start { nodes } => Action::Start { nodes },
        Action::Shorten(limit) => Action::Shorten(limit),
        Action::Intercept(interception) => Action::Intercept(interception),
        Action::Mark => Action::Mark,
    };
    Ok(Step {
        trigger: step.trigger,
        waits_until: step.waits_until,
        after: step.after,
        bind: step.bind,
        action,
        lasts: step.lasts,
        repeat: step.repeat,
        say: step.say,
        may_miss: step.may_miss,
        changes_addresses: step.changes_addresses,
    })
}
