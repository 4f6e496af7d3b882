//! The embedded ZooKeeper client of a server of another protocol. It makes one call at a time and
//! repeats it after a lost connection, as `KafkaZkClient` and Hadoop's `ActiveStandbyElector` do.

use std::collections::VecDeque;

use sim_engine::embed::Embedding;
use sim_engine::{Effects, Event, Node, NodeId, Protocol, StepContext};

use crate::embedded::Embedded;
use crate::kit::{Answer, ServiceNode};
use crate::zab::{
    Call, Command, Connector, Durable, Message, Outcome, Path, WatchKind, Zab, ZabConfig, ZabNode,
    ZabRole, Znode,
};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Znodes {
    client: Embedded<ZabNode>,
    calls: VecDeque<Call>,
    /// The first call waits for its reply.
    is_calling: bool,
}

/// What ZooKeeper has told the server.
#[derive(Clone, Debug)]
pub(crate) enum News {
    Read(Path, Option<Znode>),
    /// A write has taken effect, or has found another version or an existing znode.
    Written(Path),
    Children(Vec<Path>),
    Changed(Path),
    /// The session has expired or is closed. The calls in the queue are dropped.
    SessionExpired,
}

/// The content of a znode that names a node.
pub(crate) fn address(node: NodeId) -> i64 {
    i64::from(node.number())
}

/// The node that a znode names.
pub(crate) fn addressee(znode: Znode) -> Option<NodeId> {
    u16::try_from(znode.value).ok().map(NodeId::new)
}

impl Znodes {
    pub(crate) fn boot<H: Node>(
        cx: &StepContext<'_, H>,
        config: &ZabConfig,
        role: fn(&H::Role) -> ZabRole,
        durable: &Durable,
    ) -> Self {
        let client = Embedded::boot(cx, config, role, durable);
        Self { client, calls: VecDeque::new(), is_calling: false }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.calls.is_empty()
    }

    pub(crate) fn is_connected(&self) -> bool {
        self.connector().is_connected()
    }

    pub(crate) fn owns(&self, znode: Znode) -> bool {
        znode.owner.is_some() && znode.owner == self.connector().session()
    }

    pub(crate) fn read(&mut self, path: Path) {
        self.calls.push_back(Call::Read { path, kind: WatchKind::Exists, watch: false });
    }

    pub(crate) fn watch(&mut self, path: Path) {
        self.call_once(Call::Read { path, kind: WatchKind::Exists, watch: true });
    }

    pub(crate) fn children(&mut self, path: Path) {
        self.calls.push_back(Call::Read { path, kind: WatchKind::Children, watch: false });
    }

    pub(crate) fn watch_children(&mut self, path: Path) {
        self.call_once(Call::Read { path, kind: WatchKind::Children, watch: true });
    }

    fn call_once(&mut self, call: Call) {
        if !self.calls.iter().skip(1).any(|waiting| *waiting == call) {
            self.calls.push_back(call);
        }
    }

    /// Replaces this version of a znode, or creates it. Only the holder of a lock writes it, so
    /// a conflict in its session is with its own first attempt.
    pub(crate) fn write(&mut self, path: Path, value: i64, version: Option<u64>) {
        self.calls.push_back(match version {
            Some(_) => Call::Set { path, value, version },
            None => Call::Create { path, value, is_ephemeral: false, is_sequential: false },
        });
    }

    /// Creates a znode, or replaces any version of it.
    pub(crate) fn put(&mut self, path: Path, value: i64) {
        self.write(path, value, None);
        self.calls.push_back(Call::Set { path, value, version: None });
    }

    pub(crate) fn create_ephemeral(&mut self, path: Path, value: i64) {
        self.calls.push_back(Call::Create {
            path,
            value,
            is_ephemeral: true,
            is_sequential: false,
        });
    }

    pub(crate) fn delete(&mut self, path: Path) {
        self.calls.push_back(Call::Delete { path, version: None });
    }

    /// Ends the session, and with it the ephemeral znodes. A new one follows.
    pub(crate) fn close_session(&mut self) {
        self.calls.push_back(Call::Close);
    }

    fn connector(&self) -> &Connector {
        match &self.client.node {
            ServiceNode::Client(client) => client.router(),
            ServiceNode::Server(_) => unreachable!("its host is a client of ZooKeeper"),
        }
    }

    /// Sends the next call if that is possible.
    pub(crate) fn flush<E: Embedding<Embedded = ZabNode>>(
        &mut self,
        embedding: &E,
        cx: &mut StepContext<'_, E::Host>,
        config: &ZabConfig,
        out: &mut Effects<E::Host>,
    ) {
        if let Some(&call) = self.calls.front()
            && !self.is_calling
            && self.connector().is_connected()
        {
            self.is_calling = true;
            let event = Event::Admin(Command::Call(call));
            self.client.step(embedding, cx, config, event, out);
        }
    }

    pub(crate) fn step<E: Embedding<Embedded = ZabNode>>(
        &mut self,
        embedding: &E,
        cx: &mut StepContext<'_, E::Host>,
        config: &ZabConfig,
        event: Event<ZabNode>,
        out: &mut Effects<E::Host>,
    ) -> Option<News> {
        let is_reply =
            matches!(event, Event::Received { message: Message::ClientReply { .. }, .. });
        if is_reply && self.is_calling && self.calls.front() == Some(&Call::Close) {
            self.calls.clear();
            self.is_calling = false;
            self.client.step(embedding, cx, config, event, out);
            self.client.step(embedding, cx, config, Event::Started, out);
            return Some(News::SessionExpired);
        }
        let news = match &event {
            Event::Received { message, .. } => self.on_message(message),
            _ => None,
        };
        self.client.step(embedding, cx, config, event, out);
        self.is_calling &= self.connector().is_connected();
        news
    }

    fn on_message(&mut self, message: &Message) -> Option<News> {
        match message {
            // The server closes the connection of a session that has expired.
            Message::ClientReply { answer: Outcome::Answer(Answer::Refused(why)), .. }
                if !Zab::REFUSALS.contains(why) =>
            {
                None
            }
            Message::ClientReply { answer, .. } if self.is_calling => {
                self.is_calling = false;
                match (self.calls.pop_front()?, answer) {
                    (Call::Read { path, .. }, Outcome::Stat(znode)) => {
                        Some(News::Read(path, *znode))
                    }
                    (_, Outcome::Children(paths)) => Some(News::Children(paths.clone())),
                    (Call::Create { path, .. } | Call::Set { path, .. }, _) => {
                        Some(News::Written(path))
                    }
                    _ => None,
                }
            }
            Message::WatchEvent { watch: (_, path), .. } => Some(News::Changed(*path)),
            Message::Connected { session: None } => {
                self.calls.clear();
                Some(News::SessionExpired)
            }
            _ => None,
        }
    }
}
