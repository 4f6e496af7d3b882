//! The commands of a set-up that a recording of Redis omits, although its nodes show their effect.

use super::driver::{DriverAction, EventKind};
use super::micros::Micros;
use super::recording::{MemberFile, Recording};

/// The commands that make replicas of nodes to which the driver has given none.
pub(super) fn omitted_commands(
    recording: &Recording,
    actions: &[DriverAction],
) -> Vec<DriverAction> {
    let each = recording.file.nodes.iter().map(|node| of_replica(recording, actions, node));
    each.flatten().flatten().collect()
}

fn of_replica(
    recording: &Recording,
    actions: &[DriverAction],
    replica: &MemberFile,
) -> Option<Vec<DriverAction>> {
    let master = replica.replica_of.as_ref()?;
    let name = &replica.name;
    let mut set_up = actions.iter().filter(|action| action.at < Micros::ZERO);
    let start = set_up.clone().find(|action| action.what == EventKind::Start(name.clone()))?;
    let is_commanded = set_up
        .any(|action| matches!(&action.what, EventKind::Command { node, .. } if node == name));
    let mut events = recording.file.events.iter();
    let request = events.find(|event| event.source == *name && event.event == "psync-request")?;
    if is_commanded || request.at >= Micros::ZERO {
        return None;
    }
    let command = |at, words: String| DriverAction {
        at,
        what: EventKind::Command { node: name.clone(), words },
        index: start.index,
    };
    if !recording.file.config.contains_key("cluster-enabled") {
        return Some(vec![command(request.at, format!("REPLICAOF {master}"))]);
    }
    Some(vec![
        command(start.at + Micros::millis(1), format!("CLUSTER MEET {master}")),
        command(request.at, format!("CLUSTER REPLICATE {master}")),
    ])
}
