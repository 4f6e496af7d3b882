//! Support for test scripts: nodes and states as text.

use sim_engine::script::{Scripted, ScriptedNodes};
use sim_engine::{Duration, Node};

use super::config::ZabConfig;
use super::roles::{ClientSettings, ZabRole};
use super::{Zab, ZabNode};
use crate::kit::script_nodes_with;
use crate::zab::state::Durable;

impl Scripted for Zab {
    /// `nodes 3 1`: servers `1`, `2` ... and clients `c1`, `c2` ... Votes are sent without delay.
    fn node_list(words: &[&str]) -> Result<ScriptedNodes<ZabNode>, String> {
        let client = ZabRole::Client(ClientSettings::default());
        let config = ZabConfig { vote_delay: Duration::ZERO, ..ZabConfig::default() };
        Ok((config, script_nodes_with(words, &ZabRole::Server {}, &client)?))
    }

    fn summary(node: &ZabNode, _: &Durable) -> String {
        let role = node.standing().role;
        let Some(server) = node.server() else { return role.to_owned() };
        let zxids =
            server.durable.log.entries().iter().map(|entry| entry.payload().zxid.to_string());
        let log = zxids.collect::<Vec<_>>().join(" ");
        let epoch = server.durable.current_epoch;
        format!("{role:15}  epoch={epoch} log=[{log}] committed={}", server.committed)
    }
}
