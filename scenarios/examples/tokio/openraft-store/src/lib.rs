//! A key-value store on `openraft`, with its own runtime of tokio and its own random timeouts.

mod network;
mod storage;

use std::collections::BTreeSet;
use std::error::Error;
use std::io::Cursor;
use std::sync::Arc;

use openraft::error::{ClientWriteError, RaftError};
use openraft::{Config, EmptyNode, ServerState, SnapshotPolicy};
use partitura_tokio::{Key, Node, Operation, Reply, Request};
use tokio::sync::mpsc;

use network::Network;
pub use storage::Record;
use storage::Storage;

openraft::declare_raft_types!(pub Types: D = (Key, i64), R = (), Node = EmptyNode);

type Raft = openraft::Raft<Types>;

/// Runs one server, from the records on its disk.
pub async fn server(node: Node) -> Result<(), Box<dyn Error + Send + Sync>> {
    let config = Config {
        heartbeat_interval: 40,
        election_timeout_min: 100,
        election_timeout_max: 200,
        // A run has about 80 writes, and should see snapshots.
        snapshot_policy: SnapshotPolicy::LogsSinceLast(5),
        max_in_snapshot_log_to_keep: 0,
        ..Config::default()
    };
    let config = Arc::new(config.validate()?);
    let storage = Storage::recover(&node);
    let (higher_votes, met_votes) = mpsc::unbounded_channel();
    let network = Network { node: node.clone(), higher_votes };
    let raft = Raft::new(node.id(), config, network, storage.clone(), storage.clone()).await?;
    if !raft.is_initialized().await? {
        raft.initialize(BTreeSet::from_iter(node.servers())).await?;
    }
    network::serve(&node, &raft);
    tokio::spawn(network::step_down(raft.clone(), met_votes));
    tokio::spawn(watch(node.clone(), raft.clone()));
    loop {
        let request = node.request().await;
        tokio::spawn(answer(node.clone(), raft.clone(), storage.clone(), request));
    }
}

/// Shows the role and the log in figures, and makes a fatal error a violation.
async fn watch(node: Node, raft: Raft) {
    let mut changes = raft.metrics();
    while changes.changed().await.is_ok() {
        let metrics = changes.borrow();
        if let Err(error) = &metrics.running_state {
            panic!("openraft stops: {error}");
        }
        node.set_leads((metrics.state == ServerState::Leader).then_some(metrics.current_term));
        node.expose("last index", metrics.last_log_index);
        node.expose("applied", metrics.last_applied.map(|id| id.index));
    }
}

async fn answer(node: Node, raft: Raft, storage: Storage, request: Request) {
    if raft.metrics().borrow().state != ServerState::Leader {
        return node.redirect(request);
    }
    match request.operation {
        Operation::Write { key, value } => match raft.client_write((key, value)).await {
            Ok(_) => node.reply(request, Reply::Done),
            // Another leader can still commit the entry, so the result is unknown.
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_))) => {}
            Err(error) => panic!("{error}"),
        },
        Operation::Read { key } => match raft.ensure_linearizable().await {
            Ok(_) => node.reply(request, Reply::Value(storage.value(key))),
            Err(_) => node.redirect(request),
        },
        other => unreachable!("the clients do not invoke `{other}`"),
    }
}
