//! The waits that depend on the state of a node, for the explanation of outages.

use sim_engine::{Meaning, NodeId, Protocol, Wait, WaitKind};

use super::Vrrp;
use super::config::VrrpConfig;
use crate::kit::{by_setting, caption, name_setting};

/// Only in version 3 is the skew time a share of the interval.
pub(super) fn for_skew(config: &VrrpConfig) -> Wait {
    let what = caption!("{node} waits for its skew time after the master has resigned");
    let wait = Wait::new(WaitKind::Deadline, what);
    if config.vrrp_version == 3 { by_setting!(wait, Vrrp, config.advert_int) } else { wait }
}

pub(super) fn for_script(config: &VrrpConfig) -> Option<Wait> {
    let wait = Wait::new(WaitKind::Pause, caption!("{node} waits until its script runs again"));
    let interval = config.track_script?.interval;
    Some(name_setting(wait, &Vrrp::SPELLINGS, "track_script.interval", interval))
}

/// The script of a master has failed, but its weight lets no other router overtake it.
pub(super) fn for_higher_priority(weight: i16, own: u8, peer: NodeId, other: u8) -> Wait {
    let what = caption!(
        "{node} stays master without its service: priority {other} of {peer} does not beat {own}",
        own,
        other,
        peer
    );
    Wait::new(WaitKind::Lack, what).by("track_script.weight", &weight)
}

pub(super) fn for_daemon() -> Wait {
    let what = caption!("{node} gets the requests, but has neither keepalived nor the address");
    Wait::new(WaitKind::Lack, what)
}

pub(super) fn for_stale_entry(config: &VrrpConfig) -> Wait {
    by_setting!(for_first_probe(), Vrrp, config.base_reachable_time)
}

pub(super) fn for_first_probe() -> Wait {
    Wait::new(WaitKind::Deadline, caption!("{node} trusts its ARP entry"))
}

pub(super) fn for_arp_reply() -> Wait {
    Wait::new(WaitKind::Attempt, caption!("{node} waits for an ARP reply"))
}

pub(super) fn leftover(router: NodeId) -> Meaning {
    let begins = caption!("{router} keeps the address, since keepalived cannot remove it", router);
    Meaning::Fault { begins, ends: None }
}
