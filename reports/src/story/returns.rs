//! The role in which a node returns after a restart.

use sim_engine::{EventKind, Meaning, RoleClass, TraceEvent};

use super::{Scene, words};

/// The role after a restart, if the node leads or has led: `replica of a`. A lesson has its own
/// words for that.
pub(crate) fn role_after(scene: &Scene<'_>, restart: &TraceEvent) -> Option<String> {
    let node = restart.node.filter(|_| matches!(restart.what, EventKind::Started { .. }))?;
    let own = || scene.states.iter().filter(|state| state.node == node && state.from < state.to);
    let old = own().rfind(|state| state.from < restart.at)?.standing;
    // It may first load its data.
    let mut later = own().filter(|state| state.from >= restart.at);
    let new = later.find(|state| state.standing.class != RoleClass::Observer)?;
    let role = new.standing.role;
    let is_settled = matches!(new.standing.class, RoleClass::Leader | RoleClass::Follower);
    let is_same_life = scene
        .downs
        .iter()
        .all(|down| down.node != node || down.from <= restart.at || new.from < down.from);
    let is_kind = role == scene.trace.node_list.node_spec(node).kind;
    let is_news = (old.leads || new.standing.leads) && !is_kind;
    if scene.has_captions() || !is_settled || !is_same_life || !is_news {
        return None;
    }
    let leader = new.meanings.iter().find_map(|meaning| match meaning {
        Meaning::Replicates { leader } => Some(words::name(&scene.trace.node_list, *leader)),
        _ => None,
    });
    Some(leader.map_or_else(|| role.to_owned(), |leader| format!("{role} of {leader}")))
}
