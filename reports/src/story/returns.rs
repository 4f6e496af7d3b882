//! The role in which a node returns after a restart.

use sim_engine::{Duration, EventKind, Meaning, NodeId, RoleClass, TraceEvent};

use super::{Scene, StateSpan};
use crate::words;

/// A role that a node takes later is not that of its return.
const SETTLING_MAX: Duration = Duration::secs(2);

/// The role after a restart, if the node leads or has led: `replica of a`. A lesson has its own
/// words for that.
pub(crate) fn role_after(scene: &Scene<'_>, restart: &TraceEvent) -> Option<String> {
    if !matches!(restart.what, EventKind::Started { .. }) {
        return None;
    }
    let node = restart.node?;
    let own = || scene.states.iter().filter(|state| state.node == node && state.from < state.to);
    let old = own().rfind(|state| state.from < restart.at)?.standing;
    // It may first load its data, and look for its leader.
    let kind = &scene.trace.node_list.node_spec(node).kind;
    let is_settled = |state: &&StateSpan| {
        matches!(state.standing.class, RoleClass::Leader | RoleClass::Follower)
            && state.standing.role != kind
    };
    let later = own().filter(|state| state.from >= restart.at);
    let new = later.take_while(|state| state.from <= restart.at + SETTLING_MAX).find(is_settled)?;
    let role = new.standing.role;
    let is_same_life = scene
        .downs
        .iter()
        .all(|down| down.node != node || down.from <= restart.at || new.from < down.from);
    let is_news = old.leads || new.standing.leads;
    let mut meanwhile = own().filter(|state| (restart.at..new.from).contains(&state.from));
    // It has returned as a leader, and has only then learned of its successor.
    if !new.standing.leads && meanwhile.clone().any(|state| state.standing.leads) {
        return None;
    }

    // A coordinator has returned idle or with a decision. Its new role belongs to a later request.
    let is_idle_leader = |state: &StateSpan| {
        let standing = state.standing;
        standing.leads && (standing.role == kind || standing.class == RoleClass::Decided)
    };
    if meanwhile.clone().any(is_idle_leader) {
        return None;
    }

    // A controller can elect a node that was never a candidate.
    let is_appointed = new.from > restart.at && new.standing.epoch > old.epoch;
    let is_won = new.standing.class == RoleClass::Leader
        && (is_appointed || meanwhile.any(|state| state.standing.class == RoleClass::Candidate));
    if scene.has_captions() || !is_same_life || !is_news || is_won {
        return None;
    }
    let leader = new.replicated().map(|leader| words::name(&scene.trace.node_list, leader));
    Some(leader.map_or_else(|| role.to_owned(), |leader| format!("{role} of {leader}")))
}

impl StateSpan {
    /// The leader that its bar names.
    pub(crate) fn replicated(&self) -> Option<NodeId> {
        self.meanings.iter().find_map(|meaning| match meaning {
            Meaning::Replicates { leader } => Some(*leader),
            _ => None,
        })
    }
}
