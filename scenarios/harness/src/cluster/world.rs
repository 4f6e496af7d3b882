//! What the checks of a test see.

use std::any::Any;
use std::fmt;
use std::marker::PhantomData;
use std::ops::RangeInclusive;
use std::time::Duration;

use sim_engine::{End, Ending, History, Instant, Look, NodeId, Recovery, Reply};

use super::calls::Call;
use super::host::{Config, Host, HostNode, node_id};
use super::process::{typed_record, typed_server};
use super::server::Server;
use super::values::Disk;

/// All servers of a run at one time.
pub struct World<'a, S> {
    moment: Moment<'a>,
    servers: PhantomData<&'a S>,
}

/// A [`World`] without the type of its servers.
#[derive(Clone, Copy)]
pub(super) struct Moment<'a> {
    pub(super) at: Instant,
    pub(super) nodes: &'a dyn Nodes,
    pub(super) config: &'a Config,
    pub(super) occasion: Occasion<'a>,
}

impl<'a> Moment<'a> {
    #[inline]
    pub(super) fn server(self, id: u64) -> Option<&'a dyn Any> {
        match self.occasion {
            Occasion::Step(_) => self.nodes.settled(node_id(id)),
            Occasion::End(_) => self.nodes.host(node_id(id))?.running(),
        }
    }

    pub(super) fn is_down(self, id: u64) -> bool {
        // At the start of a run, the servers boot in the order of their ids.
        let is_next = matches!(self.occasion, Occasion::Step(stepped) if stepped < id);
        let has_not_booted = is_next && self.at == Instant::ZERO;
        self.nodes.host(node_id(id)).is_none() && !has_not_booted
    }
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
        f.debug_struct("World").field("at", &self.moment.at).finish_non_exhaustive()
    }
}

impl<'a, S: Server> World<'a, S> {
    pub(super) const fn of(moment: Moment<'a>) -> Self {
        Self { moment, servers: PhantomData }
    }

    /// Returns the time since the start of the run.
    pub const fn now(&self) -> Duration {
        Duration::from_nanos(self.moment.at.nanos())
    }

    /// Returns the ids of all servers, from 1.
    pub fn ids(&self) -> RangeInclusive<u64> {
        1..=u64::try_from(self.moment.config.roles.len()).unwrap_or(u64::MAX)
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
        self.check_id("server", id);
        self.moment.server(id).map(typed_server)
    }

    /// Returns `true` if a server has crashed and not restarted.
    #[track_caller]
    pub fn is_down(&self, id: u64) -> bool {
        self.check_id("is_down", id);
        self.moment.is_down(id)
    }

    /// Returns the [role](super::Cluster::role) of a server.
    #[track_caller]
    pub fn role(&self, id: u64) -> &'static str {
        self.check_id("role", id);
        self.moment.config.roles[node_id(id).index()]
    }

    /// Returns the durable records of a server, also of one that is down.
    #[track_caller]
    pub fn disk(&self, id: u64) -> Vec<&S::Record> {
        self.check_id("disk", id);
        let records = self.moment.nodes.disk(node_id(id)).records.iter();
        records.map(|record| &**typed_record::<S>(record)).collect()
    }

    /// Returns the test's [own operations](super::Cluster::operation) whose clients have got a
    /// reply, in the order in which they began.
    ///
    /// # Panics
    ///
    /// In a check after each step, and in a test without operations of its own.
    #[track_caller]
    pub fn replies(&self) -> Vec<(Call, &Reply)> {
        let Occasion::End(history) = self.moment.occasion else {
            panic!("`World::replies` requires `Cluster::at_end` or `Cluster::after_faults`")
        };
        assert!(
            self.moment.config.has_own_operations,
            "`World::replies` requires `Cluster::operation`"
        );
        let replies = history.operations.iter().filter_map(|record| {
            let Ending::Ok(reply) = &record.ended.as_ref()?.ending else { return None };
            Some((Call::of(&record.operation)?, reply))
        });
        replies.collect()
    }

    /// Calls `check` with the servers that are shown, unless the step was a crash.
    pub(super) fn with_servers(&self, check: impl FnOnce(&[&S])) {
        // An allocation for each step would take a twentieth of a run.
        const FEW: usize = 8;
        let Occasion::Step(stepped) = self.moment.occasion else { return };
        let server = |id| self.moment.server(id).map(typed_server::<S>);
        let Some(own) = server(stepped) else { return };
        let shown = self.ids().filter_map(|id| if id == stepped { Some(own) } else { server(id) });
        if self.moment.config.roles.len() > FEW {
            return check(&shown.collect::<Vec<_>>());
        }
        let mut servers = [own; FEW];
        let mut count = 0;
        for server in shown {
            servers[count] = server;
            count += 1;
        }
        check(&servers[..count]);
    }

    #[track_caller]
    fn check_id(&self, method: &str, id: u64) {
        let last = self.moment.config.roles.len();
        assert!(self.ids().contains(&id), "`World::{method}`: the ids are 1 to {last}; found {id}");
    }
}

/// The nodes, as the engine shows them to an invariant.
pub(super) trait Nodes {
    /// `None` while the server is down.
    fn host(&self, node: NodeId) -> Option<&Host>;

    fn disk(&self, node: NodeId) -> &Disk;

    fn settled(&self, node: NodeId) -> Option<&dyn Any> {
        self.host(node)?.settled(self.disk(node))
    }
}

macro_rules! nodes {
    ($($view:ident),*) => {$(
        impl Nodes for $view<'_, HostNode> {
            fn host(&self, node: NodeId) -> Option<&Host> {
                self.memory(node)?.server()
            }

            fn disk(&self, node: NodeId) -> &Disk {
                self.durable(node)
            }
        }
    )*};
}

nodes!(Look, Recovery, End);
