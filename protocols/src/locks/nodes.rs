//! Checks that the nodes are those of the design.

use sim_engine::{NodeList, Protocol, SetupError, SetupPart};

use super::config::{Design, TIME_MIN};
use super::roles::{LockRole, of_kind};
use crate::embedded::converted;
use crate::redis::RedisReplication;
use crate::redis::state::Disk;

pub(super) fn check(design: Design, node_list: &NodeList<LockRole>) -> Result<(), SetupError> {
    let of_list = |what: &str| Err(SetupError::new(SetupPart::NodeList, what));
    let needed: &[&str] = match design {
        Design::Database => &["client", "database"],
        Design::SetnxExpire | Design::SetNxEx | Design::Redlock => &["client", "redis"],
        Design::Replicated => &["client", "redis", "sentinel"],
        Design::Zookeeper => &["client", "zookeeper"],
    };
    for (id, node_spec) in node_list.iter() {
        let what = match &node_spec.role {
            LockRole::Store {} => continue,
            LockRole::Client(jobs) if jobs.every.is_some_and(|every| every < TIME_MIN) => {
                format!("`every` must be at least {}", TIME_MIN.exact())
            }
            LockRole::Redis(it) if it.replica_of.is_some() && design != Design::Replicated => {
                "`replica_of` requires the `design` `replicated`".to_owned()
            }
            _ if needed.contains(&node_spec.kind.as_str()) => continue,
            _ => format!("this `design` accepts the roles `{}` and `store`", needed.join("`, `")),
        };
        return Err(SetupError::new(SetupPart::Role(id), what));
    }
    if let Some(kind) = needed.iter().find(|kind| of_kind(node_list, kind).next().is_none()) {
        return of_list(&format!("at least one node must have the role `{kind}`"));
    }
    if of_kind(node_list, "store").count() > 1 {
        return of_list("at most one node may have the role `store`");
    }
    let masters = node_list.iter().filter(|(_, it)| it.role.is_master()).count();
    if masters != 1 && !matches!(design, Design::Redlock | Design::Zookeeper) {
        return of_list(&format!("this `design` needs one master or database; found {masters}"));
    }
    if !needed.contains(&"redis") {
        return Ok(());
    }
    let disks = vec![Disk::default(); node_list.len()];
    RedisReplication::check_nodes(&converted(node_list, LockRole::in_redis), &disks)
}
