//! Hello messages: Sentinels find each other, and agree on the master.
//!
//! They contain no opinions and no votes. Of two configurations the one with the greater epoch
//! wins.

use sim_engine::NodeId;

use super::instance::{Monitored, about};
use super::mutants::{ACCEPT_OLD_CONFIG, FORGET_OLD_MASTER, IGNORE_SENTINELS, KEEP_OLD_ADDRESS};
use super::{Peer, Replica, Sentinel};
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::message::Message;
use crate::redis::process::ProcessFact;
use crate::redis::state::{Hello, ReplicaInfo, Subject, SubjectKind};
use crate::redis::{Cx, Out};

impl Sentinel {
    /// Returns the master that this Sentinel names to clients and in hello messages
    /// (`sentinelGetCurrentMasterAddress`).
    ///
    /// This is the monitored master, except at the leader of a failover. That Sentinel monitors
    /// the old master until the replicas have moved, but names the new one as soon as it has
    /// reported its role, so that clients can write again.
    pub fn current_master(&self) -> NodeId {
        match self.failover.promoted {
            Some(promoted) if self.failover.is_announced => promoted,
            _ => self.master.node,
        }
    }

    /// Returns the hello message with the own configuration (`sentinelSendHello`).
    pub(super) fn hello(&self, cx: &Cx<'_>) -> Hello {
        Hello {
            address: cx.node_list().address(self.id),
            master_address: self.address_of(self.current_master()),
            id: cx.node_list().wipes(self.id),
            sentinel: self.id,
            epoch: self.current_epoch,
            master: self.current_master(),
            config_epoch: self.config_epoch,
        }
    }

    /// Publishes the configuration everywhere at the next tick.
    pub(super) fn publish_soon(&mut self) {
        let replicas = self.replicas.iter_mut().map(|replica| &mut replica.instance);
        let sentinels = self.sentinels.iter_mut().map(|peer| &mut peer.instance);
        for instance in std::iter::once(&mut self.master).chain(replicas).chain(sentinels) {
            instance.link.publish_soon();
        }
    }

    /// Processes the hello message of another Sentinel.
    pub(super) fn on_hello(&mut self, cx: &mut Cx<'_>, hello: &Hello, out: &mut Out) {
        // A Sentinel subscribes to the channel on which it publishes.
        if hello.sentinel == self.id {
            return;
        }

        self.note_peer(cx, hello, out);
        // The next own failover must have a greater epoch than each configuration so far.
        self.raise_epoch(hello.epoch, out);

        // A Sentinel that has missed a failover still announces the old master, with an older
        // epoch. A newer configuration is adopted without a vote (`sentinelProcessHelloMessage`).
        if cx.mutant(ACCEPT_OLD_CONFIG) {
            // Bug: the message that arrives last wins.
        } else if hello.config_epoch <= self.config_epoch {
            return;
        }

        self.config_epoch = hello.config_epoch;
        let master = self.master.node;
        if (hello.master, hello.master_address) != (master, self.master.link.address) {
            let of = Subject { kind: SubjectKind::Sentinel, node: hello.sentinel, master };
            out.emit(about("+config-update-from", of));
            self.switch_master(cx, hello.master, hello.master_address, out);
        }
    }

    /// Adds the sender of a hello message. It replaces a peer with its ID or with its address.
    fn note_peer(&mut self, cx: &Cx<'_>, hello: &Hello, out: &mut Out) {
        let Hello { sentinel: node, address, id, .. } = *hello;
        assert_ne!(node, self.id, "a Sentinel is not its own peer");
        let known = self.peer_mut(node);
        let is_unknown = known.is_none();
        if is_unknown && cx.mutant(IGNORE_SENTINELS) {
            return;
        }
        // A server can relay a message long after its sender has changed.
        let has_moved = known.as_ref().is_some_and(|peer| peer.instance.link.address < address);
        let has_new_id = known.as_ref().is_some_and(|peer| peer.id < id);
        if !is_unknown && !has_moved && !has_new_id {
            return;
        }
        if let Some(peer) = known {
            peer.instance.link.close(out);
        }
        self.vanished += usize::from(has_moved && has_new_id);
        if cx.mutant(KEEP_OLD_ADDRESS) && !has_new_id && has_moved {
            self.vanished += 1;
        }
        let instance = Monitored::new(node, address, SubjectKind::Sentinel, cx.local_now());
        out.emit(if is_unknown || has_new_id {
            about("+sentinel", instance.subject(self.master.node))
        } else {
            ProcessFact::AddressUpdated { peer: node }.into()
        });
        self.sentinels.retain(|peer| peer.instance.node != node);
        self.sentinels.push(Peer::new(instance, id));
        // The peers define the majority, so a restart must not forget one.
        self.save(out);
    }

    pub(super) fn peer_mut(&mut self, node: NodeId) -> Option<&mut Peer> {
        self.sentinels.iter_mut().find(|peer| peer.instance.node == node)
    }

    /// Monitors another master. The old one and all replicas become its replicas. The answers of
    /// other Sentinels remain, so that the new master can be ODOWN early.
    pub(super) fn switch_master(&mut self, cx: &Cx<'_>, to: NodeId, address: u32, out: &mut Out) {
        let from = self.master.node;
        let epoch = self.config_epoch;
        // The old master returns as a master. It is converted only if it is still monitored
        // (`sentinelResetMasterAndChangeAddress`).
        let old_master = if cx.mutant(FORGET_OLD_MASTER) { None } else { Some(&self.master) };
        let servers = self.replicas.iter().map(|replica| &replica.instance).chain(old_master);
        let new = |server: &Monitored| {
            let address = server.link.address;
            Replica::new(Monitored::new(server.node, address, SubjectKind::Slave, cx.local_now()))
        };
        let replicas = servers.filter(|server| server.node != to).map(new).collect();
        self.reset(cx, to, out);
        self.master.link.address = address;
        self.replicas = replicas;
        assert_eq!(self.current_master(), to, "a switch ends the own failover");
        // Subscribers receive the events after the configuration is on disk.
        self.save(out);
        out.emit(Fact::Sentinel(SentinelEvent::SwitchMaster { from, to, epoch }));
        for link in &self.subscribers {
            out.transmit(*link, Message::SwitchMaster(to));
        }
        for replica in &self.replicas {
            out.emit(about("+slave", replica.instance.subject(to)));
        }
    }

    /// Forgets the replicas and everything about the master but its epochs.
    pub(super) fn reset(&mut self, cx: &Cx<'_>, master: NodeId, out: &mut Out) {
        let now = cx.local_now();
        for replica in &mut self.replicas {
            replica.instance.link.close(out);
        }
        self.replicas.clear();
        self.master.link.close(out);
        // The times of the last `INFO` and of the last connection attempt remain.
        let kept = (self.master.info.at, self.master.link.last_attempt);
        self.master = Monitored::new(master, self.master.link.address, SubjectKind::Master, now);
        (self.master.info.at, self.master.link.last_attempt) = kept;
        self.is_odown = false;
        self.failover = super::Failover::new(now);
        // `leader_epoch` remains, so this does not free the vote (`sentinelResetMaster`).
        self.vote = None;
    }

    /// Adds a replica. Redis also keeps its old address, as a replica that stays down.
    pub(super) fn add_replica(&mut self, cx: &Cx<'_>, replica: &ReplicaInfo, out: &mut Out) {
        let ReplicaInfo { node, address, .. } = *replica;
        let instance = Monitored::new(node, address, SubjectKind::Slave, cx.local_now());
        out.emit(about("+slave", instance.subject(self.master.node)));
        self.replicas.retain(|known| known.instance.node != node);
        self.replicas.push(Replica::new(instance));
    }
}
