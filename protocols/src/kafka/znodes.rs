//! The embedded ZooKeeper client of a broker. It makes one call at a time and repeats it after a
//! lost connection, as `KafkaZkClient.retryRequestsUntilConnected` does.

use std::collections::VecDeque;

use sim_engine::Protocol;

use super::disk::Disk;
use super::roles::KafkaRole;
use super::{Cx, Event, Out, Zookeeper};
use crate::embedded::Embedded;
use crate::kit::{Answer, ServiceNode};
use crate::zab::{
    Call, Command, Connector, Message, Outcome, Path, WatchKind, Zab, ZabNode, Znode,
};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Znodes {
    client: Embedded<ZabNode>,
    calls: VecDeque<Call>,
    /// The first call waits for its reply.
    is_calling: bool,
}

/// What ZooKeeper has told the broker.
#[derive(Clone, Copy, Debug)]
pub(super) enum News {
    Read(Path, Option<Znode>),
    /// A write has taken effect, or has found another version or an existing znode.
    Written(Path),
    Changed(Path),
    SessionExpired,
}

impl Znodes {
    pub(super) fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let config = cx.config().zookeeper();
        let client = Embedded::boot(cx, &config, KafkaRole::in_zookeeper, &disk.zookeeper);
        Self { client, calls: VecDeque::new(), is_calling: false }
    }

    pub(super) fn is_idle(&self) -> bool {
        self.calls.is_empty()
    }

    pub(super) fn owns(&self, znode: Znode) -> bool {
        znode.owner.is_some() && znode.owner == self.connector().session()
    }

    pub(super) fn read(&mut self, path: Path) {
        self.calls.push_back(Call::Read { path, kind: WatchKind::Exists, watch: false });
    }

    pub(super) fn watch(&mut self, path: Path) {
        let call = Call::Read { path, kind: WatchKind::Exists, watch: true };
        if !self.calls.iter().skip(1).any(|waiting| *waiting == call) {
            self.calls.push_back(call);
        }
    }

    /// Replaces this version of a znode, or creates it. Only the controller writes these znodes, so
    /// a conflict in its session is with its own first attempt.
    pub(super) fn write(&mut self, path: Path, value: i64, version: Option<u64>) {
        self.calls.push_back(match version {
            Some(_) => Call::Set { path, value, version },
            None => Call::Create { path, value, is_ephemeral: false, is_sequential: false },
        });
    }

    pub(super) fn create_ephemeral(&mut self, path: Path, value: i64) {
        self.calls.push_back(Call::Create {
            path,
            value,
            is_ephemeral: true,
            is_sequential: false,
        });
    }

    fn connector(&self) -> &Connector {
        match &self.client.node {
            ServiceNode::Client(client) => client.router(),
            ServiceNode::Server(_) => unreachable!("a broker is a client of ZooKeeper"),
        }
    }

    /// Sends the next call if that is possible.
    pub(super) fn flush(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if let Some(&call) = self.calls.front()
            && !self.is_calling
            && self.connector().is_connected()
        {
            self.is_calling = true;
            let event = sim_engine::Event::Admin(Command::Call(call));
            self.client.step(&Zookeeper, cx, &cx.config().zookeeper(), event, out);
        }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) -> Option<News> {
        let event = Zookeeper::event(event)?;
        let news = match &event {
            sim_engine::Event::Received { message, .. } => self.on_message(message),
            _ => None,
        };
        self.client.step(&Zookeeper, cx, &cx.config().zookeeper(), event, out);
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
