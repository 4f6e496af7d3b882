//! The captions and details of the events of Sentinels that need more than a template.

use sim_engine::{Caption, Detail, Duration};

use crate::redis::state::{Subject, SubjectKind};

/// The weight and the caption of an event that only names an instance.
pub(super) fn told(name: &str) -> Option<(u8, &'static str)> {
    Some(match name {
        "+slave" => (12, "{node} lists {of} as a replica of {master}."),
        "+sentinel" => (45, "{node} learns of {of} from a hello message, which contains no vote."),
        "+reset-master" => (60, "{node} forgets all replicas and other Sentinels."),
        "+failover-state-wait-promotion" => {
            (64, "{node} sends {of} REPLICAOF NO ONE and waits until INFO shows the new role.")
        }
        "+slave-reconf-sent" => (60, "{node} connects {of} to the new master."),
        "+fix-slave-config" => (70, "{of} follows another master. {node} connects it to {master}."),
        "master-loading" => (83, "{of} replies LOADING, which {node} counts as a valid reply."),
        _ => return None,
    })
}

pub(super) fn caption(template: &'static str, of: Subject) -> Caption {
    let values = vec![("of", Detail::Node(of.node)), ("master", Detail::Node(of.master))];
    Caption { template, values }
}

pub(super) fn text(text: &str) -> Vec<(&'static str, Detail)> {
    vec![("", Detail::Text(text.to_owned()))]
}

/// The command, and the reply as JSON.
pub(super) fn reply_details(command: &str, reply: &str) -> Vec<(&'static str, Detail)> {
    let quote = if reply.parse::<u64>().is_ok() || reply.starts_with('[') { "" } else { "\"" };
    text(&format!("{command} => {quote}{reply}{quote}"))
}

pub(super) fn number(number: u64) -> Vec<(&'static str, Detail)> {
    vec![("", Detail::Number(number))]
}

pub(super) fn elected_caption(votes: u32, known: u32, epoch: u64, is_forced: bool) -> Caption {
    let number = |n: u32| Detail::Number(u64::from(n));
    let epoch = ("epoch", Detail::Number(epoch));
    if is_forced {
        let template = "{node} leads the failover of epoch {epoch} without votes, by command.";
        Caption { template, values: vec![epoch] }
    } else {
        let template =
            "{node} has {votes} of {known} votes and leads the failover of epoch {epoch}.";
        Caption {
            template,
            values: vec![("votes", number(votes)), ("known", number(known)), epoch],
        }
    }
}

/// Names the rule if a restart of the master was too short for a failover.
pub(super) fn reboot_caption(of: Subject, was_down: bool, down_after: Duration) -> Option<Caption> {
    let template =
        "{of} has restarted within {down_after}. {node} did not consider it down: no failover.";
    let values = vec![("of", Detail::Node(of.node)), ("down_after", Detail::Time(down_after))];
    (!was_down && of.kind == SubjectKind::Master).then_some(Caption { template, values })
}
