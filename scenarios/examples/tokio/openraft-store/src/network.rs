//! The three calls of Raft.
//!
//! [`Peer::divert`] avoids a bug of `openraft` 0.9.26. Its mutant leaves it out.

use std::error::Error;
use std::fmt::Debug;
use std::time::Duration;

use openraft::error::{
    Infallible, InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError,
};
use openraft::network::{Backoff, RPCOption};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{AnyError, EmptyNode, LogId, RaftNetwork, RaftNetworkFactory, Vote};
use partitura_tokio::{Method, Node};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender};
use tokio::time::timeout;

use crate::{Raft, Types};

/// What the peer returns, and what the caller gets.
type Answer<T, E = Infallible> = Result<T, RaftError<u64, E>>;
type Outcome<T, E = Infallible> = Result<T, RPCError<u64, EmptyNode, RaftError<u64, E>>>;

const APPEND: Method<AppendEntriesRequest<Types>, Answer<AppendEntriesResponse<u64>>> =
    Method::new("append").labeled(
        |request| format!("append T{} +{}", request.vote.leader_id.term, request.entries.len()),
        |answer| answer.as_ref().map_or("error".to_owned(), ToString::to_string),
    );
const VOTE: Method<VoteRequest<u64>, Answer<VoteResponse<u64>>> = Method::new("vote").labeled(
    |request| format!("vote T{}?", request.vote.leader_id.term),
    |answer| if answer.as_ref().is_ok_and(|vote| vote.vote_granted) { "yes" } else { "no" }.into(),
);
const INSTALL: Method<
    InstallSnapshotRequest<Types>,
    Answer<InstallSnapshotResponse<u64>, InstallSnapshotError>,
> = Method::new("install").labeled(|_| "snapshot".to_owned(), |_| "installed".to_owned());

/// Passes the calls of the other servers to Raft.
pub fn serve(node: &Node, raft: &Raft) {
    let own = raft.clone();
    node.serve(APPEND, move |request| {
        let raft = own.clone();
        async move { raft.append_entries(request).await }
    });
    let own = raft.clone();
    node.serve(VOTE, move |request| {
        let raft = own.clone();
        async move { raft.vote(request).await }
    });
    let own = raft.clone();
    node.serve(INSTALL, move |request| {
        let raft = own.clone();
        async move { raft.install_snapshot(request).await }
    });
}

/// Makes Raft accept the higher votes that its calls have met, by asking for its vote.
pub async fn step_down(raft: Raft, mut higher_votes: UnboundedReceiver<Vote<u64>>) {
    while let Some(vote) = higher_votes.recv().await {
        // Raft accepts a higher vote in an answer whatever the logs are, so this log must not lose.
        let longest_log = LogId::new(vote.leader_id, u64::MAX);
        // A leader refuses in its first moments. Its next heartbeat meets the vote again.
        drop(raft.vote(VoteRequest::new(vote, Some(longest_log))).await);
    }
}

pub struct Network {
    pub node: Node,
    pub higher_votes: UnboundedSender<Vote<u64>>,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, id: u64, _: &EmptyNode) -> Peer {
        Peer { node: self.node.clone(), id, higher_votes: self.higher_votes.clone() }
    }
}

pub struct Peer {
    node: Node,
    id: u64,
    higher_votes: UnboundedSender<Vote<u64>>,
}

impl Peer {
    /// Sends a higher vote to [`step_down`], and fails the call. A replication task that saw the
    /// vote would end, and a leader that gives a snapshot to an ended task stops.
    fn divert(&self, higher: Vote<u64>) -> Result<(), NetworkError> {
        if self.node.is_mutant("higher-vote-ends-replication") {
            return Ok(());
        }
        self.higher_votes.send(higher).expect("`step_down` runs as long as the server");
        Err(NetworkError::new(&AnyError::error("the peer has a higher vote")))
    }

    async fn call<Q, T, E>(
        &self,
        method: Method<Q, Answer<T, E>>,
        request: Q,
        option: RPCOption,
    ) -> Outcome<T, E>
    where
        Q: Debug + Send + 'static,
        T: Debug + Send + 'static,
        E: Error + Send + 'static,
    {
        let answer = timeout(option.hard_ttl(), self.node.call(self.id, method, request)).await;
        let answer = answer.map_err(|elapsed| NetworkError::new(&elapsed))?;
        answer.map_err(|error| RemoteError::new(self.id, error).into())
    }
}

impl RaftNetwork<Types> for Peer {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Outcome<AppendEntriesResponse<u64>> {
        let response = self.call(APPEND, request, option).await?;
        if let AppendEntriesResponse::HigherVote(higher) = response {
            self.divert(higher)?;
        }
        Ok(response)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        option: RPCOption,
    ) -> Outcome<VoteResponse<u64>> {
        self.call(VOTE, request, option).await
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        option: RPCOption,
    ) -> Outcome<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        let own_vote = request.vote;
        let response = self.call(INSTALL, request, option).await?;
        if response.vote > own_vote {
            self.divert(response.vote)?;
        }
        Ok(response)
    }

    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(Duration::from_millis(50)))
    }
}
