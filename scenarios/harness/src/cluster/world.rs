//! What the checks of a test see.

use std::fmt;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use sim_engine::{End, Ending, History, Instant, Look, NodeId, Recovery, Reply};

use super::calls::Call;
use super::host::{Config, Host, HostNode, node_id};
use super::server::Server;
use super::values::Disk;

/// All servers of a run at one time.
pub struct World<'a, S> {
    pub(super) at: Instant,
    pub(super) nodes: &'a dyn Nodes<S>,
    pub(super) config: &'a Config,
    pub(super) occasion: Occasion<'a>,
}

/// The reason for a check.
#[derive(Clone, Copy)]
pub(super) enum Occasion<'a> {
    /// The server with this id has taken a step, or crashed.
    Step(u64),
    /// The run or a recovery ends, after this history.
    End(&'a History),
}

impl<S> fmt::Debug for World<'_, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("World").field("at", &self.at).finish_non_exhaustive()
    }
}

impl<S: Server> World<'_, S> {
    /// Returns the time since the start of the run.
    pub const fn now(&self) -> Duration {
        Duration::from_nanos(self.at.nanos())
    }

    /// Returns the ids of all servers, from 1.
    pub fn ids(&self) -> RangeInclusive<u64> {
        1..=u64::try_from(self.config.roles.len()).unwrap_or(u64::MAX)
    }

    /// Returns the servers that [`server`](Self::server) shows, with their ids.
    pub fn up(&self) -> impl Iterator<Item = (u64, &S)> {
        self.ids().filter_map(move |id| Some((id, self.server(id)?)))
    }

    /// Returns a server, unless it is down. A check [after each
    /// step](super::Cluster::after_each_step) does not see one that waits in
    /// [`sync`](super::Context::sync) either: real code would not have reached that state yet.
    #[track_caller]
    pub fn server(&self, id: u64) -> Option<&S> {
        let node = self.node("server", id);
        let host = self.nodes.host(node)?;
        match self.occasion {
            Occasion::Step(_) => host.settled(self.nodes.disk(node)),
            Occasion::End(_) => host.running(),
        }
    }

    /// Returns `true` if a server has crashed and not restarted.
    #[track_caller]
    pub fn is_down(&self, id: u64) -> bool {
        // At the start of a run, the servers boot in the order of their ids.
        let is_next = matches!(self.occasion, Occasion::Step(stepped) if stepped < id);
        let has_not_booted = is_next && self.at == Instant::ZERO;
        self.nodes.host(self.node("is_down", id)).is_none() && !has_not_booted
    }

    /// Returns the [role](super::Cluster::role) of a server.
    #[track_caller]
    pub fn role(&self, id: u64) -> &'static str {
        self.config.roles[self.node("role", id).index()]
    }

    /// Returns the durable records of a server, also of one that is down.
    #[track_caller]
    pub fn disk(&self, id: u64) -> Vec<&S::Record> {
        self.nodes.disk(self.node("disk", id)).0.iter().map(Arc::as_ref).collect()
    }

    /// Returns the test's [own operations](super::Cluster::operation) whose clients have got a
    /// reply, in the order in which they began.
    ///
    /// # Panics
    ///
    /// In a check after each step, and in a test without operations of its own.
    #[track_caller]
    pub fn replies(&self) -> Vec<(Call, &Reply)> {
        let Occasion::End(history) = self.occasion else {
            panic!("`World::replies` requires `Cluster::at_end` or `Cluster::after_faults`")
        };
        assert!(self.config.has_own_operations, "`World::replies` requires `Cluster::operation`");
        let replies = history.operations.iter().filter_map(|record| {
            let Ending::Ok(reply) = &record.ended.as_ref()?.ending else { return None };
            Some((Call::of(&record.operation)?, reply))
        });
        replies.collect()
    }

    /// The server that has just taken a step, if it is shown.
    pub(super) fn stepped(&self) -> Option<&S> {
        let Occasion::Step(id) = self.occasion else { return None };
        self.server(id)
    }

    #[track_caller]
    fn node(&self, method: &str, id: u64) -> NodeId {
        let last = self.config.roles.len();
        assert!(self.ids().contains(&id), "`World::{method}`: the ids are 1 to {last}; found {id}");
        node_id(id)
    }
}

/// The nodes, as the engine shows them to an invariant.
pub(super) trait Nodes<S> {
    /// `None` while the server is down.
    fn host(&self, node: NodeId) -> Option<&Host<S>>
    where
        S: Server;

    fn disk(&self, node: NodeId) -> &Disk<S>
    where
        S: Server;
}

macro_rules! nodes {
    ($($view:ident),*) => {$(
        impl<S: Server> Nodes<S> for $view<'_, HostNode<S>> {
            fn host(&self, node: NodeId) -> Option<&Host<S>> {
                self.memory(node)?.server()
            }

            fn disk(&self, node: NodeId) -> &Disk<S> {
                self.durable(node)
            }
        }
    )*};
}

nodes!(Look, Recovery, End);
