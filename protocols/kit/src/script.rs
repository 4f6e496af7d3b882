//! Nodes for scripts.

use sim_engine::{NodeList, NodeSpec};

use super::role::{ClientSettings, Role};

/// Returns the nodes for `nodes <servers> [<clients>]`: servers `1`, `2` ... and clients `c1`, `c2`
/// ...
pub fn script_nodes(words: &[&str]) -> Result<NodeList<Role>, String> {
    script_nodes_with(words, &Role::Server {}, &Role::Client(ClientSettings::default()))
}

/// Returns the same nodes with roles of the protocol.
pub fn script_nodes_with<R: sim_engine::Role>(
    words: &[&str],
    server: &R,
    client: &R,
) -> Result<NodeList<R>, String> {
    let usage = || "write `nodes <servers> [<clients>] [quiet]`".to_owned();
    let number = |word: &str| word.parse::<u16>().map_err(|_| usage());
    let (servers, clients) = match words {
        [servers] => (number(servers)?, 0),
        [servers, clients] => (number(servers)?, number(clients)?),
        _ => return Err(usage()),
    };
    if servers == 0 {
        return Err(usage());
    }
    let server = |n| script_node(format!("{n}"), server.clone());
    let client = |n| script_node(format!("c{n}"), client.clone());
    Ok(NodeList::new((1..=servers).map(server).chain((1..=clients).map(client)).collect()))
}

/// Returns one node of a script.
pub fn script_node<R: sim_engine::Role>(name: String, role: R) -> NodeSpec<R> {
    NodeSpec { name, kind: role.kind().to_owned(), is_client: role.is_client(), role, place: None }
}
