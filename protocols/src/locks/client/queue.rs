//! ZooKeeper's lock recipe on the client of `zab`, with the recovery from lost connections.
//!
//! The recipe recognizes its znode by a GUID in the name. Sequential znodes have no prefix here, so
//! the client compares their `ephemeralOwner` with its session.

use sim_engine::Event;

use super::Progress;
use crate::embedded::Embedded;
use crate::kit::ServiceNode;
use crate::locks::durable::Disk;
use crate::locks::facts::Fact;
use crate::locks::message::znode;
use crate::locks::mutants::{EVENT_MEANS_HELD, WATCH_ALL};
use crate::locks::server::boot_zookeeper;
use crate::locks::state::key;
use crate::locks::{Cx, LockNode, Out, Zookeeper};
use crate::zab::{Call, Command, Connector, Message, Outcome, Path, WatchKind, ZabNode};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct QueuedLock {
    zookeeper: Embedded<ZabNode>,
    phase: Phase,
    /// Whether the call of this phase waits for its reply.
    is_calling: bool,
}

/// The next call, or what the client waits for. The first path is its own znode.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Phase {
    Idle,
    Create,
    CreateParent,
    /// A create has no reply. A later write is applied after it, if it is applied at all.
    Flush,
    Search,
    /// The znodes that may be the own one.
    Inspect(Vec<Path>),
    List(Path),
    Watch(Path, Path),
    Wait(Path, Path),
    /// `None` if the session has expired.
    Hold(Option<Path>),
    Delete(Option<Path>),
}

impl Phase {
    fn call(&self) -> Option<Call> {
        let path = Path::of(key("/lock"));
        let create =
            |is_own| Call::Create { path, value: 0, is_ephemeral: is_own, is_sequential: is_own };
        let exists = |path, watch| Call::Read { path, kind: WatchKind::Exists, watch };
        Some(match self {
            Self::Idle | Self::Wait(..) | Self::Hold(_) => return None,
            Self::Create => create(true),
            Self::CreateParent | Self::Flush => create(false),
            Self::Search | Self::List(_) => {
                Call::Read { path, kind: WatchKind::Children, watch: false }
            }
            Self::Inspect(znodes) => exists(*znodes.last()?, false),
            Self::Watch(_, before) => exists(*before, true),
            Self::Delete(own) => Call::Delete { path: (*own)?, version: None },
        })
    }

    fn inspect(znodes: &[Path]) -> Self {
        if znodes.is_empty() { Self::Create } else { Self::Inspect(znodes.to_vec()) }
    }
}

impl QueuedLock {
    pub(super) fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let zookeeper = boot_zookeeper(cx, disk);
        Self { zookeeper, phase: Phase::Idle, is_calling: false }
    }

    pub(super) fn acquire(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        self.phase = Phase::Create;
        self.call(cx, out);
    }

    pub(super) fn release(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if let Phase::Hold(own) = self.phase {
            self.phase = Phase::Delete(own);
            self.call(cx, out);
        }
    }

    fn connector(&self) -> &Connector {
        match &self.zookeeper.node {
            ServiceNode::Client(client) => client.router(),
            ServiceNode::Server(_) => unreachable!("a client of the lock is one of ZooKeeper"),
        }
    }

    fn call(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if !self.is_calling
            && self.connector().is_connected()
            && let Some(call) = self.phase.call()
        {
            self.is_calling = true;
            let event = Event::Admin(Command::Call(call));
            self.zookeeper.step(&Zookeeper, cx, &cx.config().zookeeper, event, out);
        }
    }

    pub(super) fn step(
        &mut self,
        cx: &mut Cx<'_>,
        event: Event<LockNode>,
        out: &mut Out,
    ) -> Option<Progress> {
        let event = Zookeeper::event(event)?;
        let held = matches!(self.phase, Phase::Hold(_));
        if let Event::Received { message, .. } = &event {
            self.on_message(cx, message, out);
        }
        self.zookeeper.step(&Zookeeper, cx, &cx.config().zookeeper, event, out);
        let is_connected = self.connector().is_connected();
        if !is_connected
            && std::mem::take(&mut self.is_calling)
            && self.phase == Phase::Create
            && cx.config().recognizes_own
        {
            self.phase = Phase::Flush;
        }
        self.call(cx, out);
        match self.phase {
            Phase::Hold(own) if !held => Some(Progress::Acquired { token: own?.child? }),
            Phase::Hold(_) if !is_connected => {
                Some(Progress::Lost { reason: "it is disconnected" })
            }
            Phase::Delete(None) => {
                self.phase = Phase::Idle;
                Some(Progress::Released)
            }
            _ => None,
        }
    }

    fn on_message(&mut self, cx: &Cx<'_>, message: &Message, out: &mut Out) {
        self.phase = match (message, &self.phase) {
            (Message::ClientReply { answer, .. }, _) if self.is_calling => {
                self.is_calling = false;
                self.after_reply(cx, answer, out)
            }
            (Message::WatchEvent { watch, .. }, &Phase::Wait(own, before)) if watch.1 == before => {
                // The client before this one may have left without ever holding the lock.
                if cx.mutant(EVENT_MEANS_HELD) { Phase::Hold(Some(own)) } else { Phase::List(own) }
            }
            // The session has expired, and its znode with it.
            (Message::Connected { session: None }, phase) => match phase {
                Phase::Idle => Phase::Idle,
                Phase::Hold(_) => Phase::Hold(None),
                Phase::Delete(_) => Phase::Delete(None),
                _ => Phase::Create,
            },
            _ => return,
        };
    }

    fn after_reply(&self, cx: &Cx<'_>, outcome: &Outcome, out: &mut Out) -> Phase {
        match (&self.phase, outcome) {
            (Phase::Create, Outcome::Created(own)) => Phase::List(*own),
            (Phase::Create, _) => Phase::CreateParent,
            (Phase::Flush, _) => Phase::Search,
            (Phase::Search, Outcome::Children(all)) => Phase::inspect(all),
            (Phase::Inspect(znodes), Outcome::Stat(stat)) => {
                let Some((last, others)) = znodes.split_last() else { return Phase::Create };
                if stat.is_none_or(|it| it.owner != self.connector().session()) {
                    return Phase::inspect(others);
                }
                out.emit(Fact::OwnZnodeFound { own: znode(last) });
                Phase::List(*last)
            }
            (Phase::List(own), Outcome::Children(all)) if all.contains(own) => {
                let mut lower = all.iter().filter(|it| *it < own);
                let before = if cx.mutant(WATCH_ALL) { lower.next() } else { lower.next_back() };
                before.map_or(Phase::Hold(Some(*own)), |before| Phase::Watch(*own, *before))
            }
            (Phase::Watch(own, before), Outcome::Stat(Some(_))) => {
                out.emit(Fact::LockQueued { own: znode(own), watched: znode(before) });
                Phase::Wait(*own, *before)
            }
            (Phase::Watch(own, _), _) => Phase::List(*own),
            (Phase::Delete(_), _) => Phase::Delete(None),
            _ => Phase::Create,
        }
    }
}
