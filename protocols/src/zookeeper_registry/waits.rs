//! The settings behind the waits of ZooKeeper and of lookups, for the explanation of outages.

use sim_engine::{Wait, WaitKind};

use super::ZookeeperRegistry;
use super::config::ZookeeperRegistryConfig;
use crate::hosted::Basis;
use crate::kit::{by_setting, caption};

pub(super) fn for_lookup(config: &ZookeeperRegistryConfig) -> Wait {
    let wait = Wait::new(WaitKind::Attempt, caption!("{node} waits for a reply"));
    by_setting!(wait, ZookeeperRegistry, config.client_give_up)
}

pub(super) fn of_zookeeper(config: &ZookeeperRegistryConfig, wait: Wait) -> Wait {
    match Basis::of(&wait, &config.zookeeper()) {
        Some(Basis::Session) => by_setting!(wait, ZookeeperRegistry, config.session_timeout),
        Some(Basis::Tick) => by_setting!(wait, ZookeeperRegistry, config.tick_time),
        None => wait,
    }
}
