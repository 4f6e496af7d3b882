//! Messages on the cluster bus: `clusterProcessPacket`.

use sim_engine::{LinkId, NodeId};

use super::Member;
use crate::redis::message::Message;
use crate::redis::roles::Port;
use crate::redis::state::cluster::{Edit, Header, Identity, Packet};
use crate::redis::{Cx, Out};

/// The state of the sender in a message on the bus.
pub(in crate::redis::cluster) fn header_of(message: &Message) -> Option<&Header> {
    match message {
        Message::BusPing(packet)
        | Message::BusPong(packet)
        | Message::Meet(packet)
        | Message::Announcement(packet) => Some(&packet.header),
        Message::AuthRequest(header) => Some(header),
        _ => None,
    }
}

impl Member {
    pub(super) fn header(&self, cx: &Cx<'_>) -> Header {
        assert_eq!(self.shard(), self.master().unwrap_or(self.id), "the claim follows the role");
        Header {
            id: self.conf().identity(self.id).id,
            no_failover: super::election::has_no_failover(cx),
            current_epoch: self.conf().current_epoch,
            claim: self.claim.clone(),
            is_master: self.is_master(),
            offset: self.server.cluster_offset(),
            is_manual: self.manual.is_some(),
        }
    }

    pub(super) fn packet(&self, cx: &mut Cx<'_>) -> Packet {
        Packet { header: self.header(cx), gossip: self.gossip(cx) }
    }

    /// Sends a message on the link that this node has dialed, if that is up.
    pub(super) fn send(&self, to: NodeId, message: Message, out: &mut Out) {
        let is_binding = matches!(message, Message::AuthRequest(_) | Message::AuthAck(_));
        assert!(!is_binding || !self.is_edited, "the epoch of a vote is saved before it is sent");
        if self.is_connected(to) {
            self.transmit(LinkId::dialed(to, Port::Bus), message, out);
        }
    }

    fn transmit(&self, link: LinkId<Port>, message: Message, out: &mut Out) {
        if self.is_small() {
            out.transmit(link, message);
        } else {
            out.send(link.peer, message);
        }
    }

    pub(super) fn broadcast(&self, message: &Message, out: &mut Out) {
        for peer in self.peers() {
            self.send(peer, message.clone(), out);
        }
    }

    /// Sends the own state without a request.
    pub(super) fn announce(&self, cx: &mut Cx<'_>, peers: Vec<NodeId>, out: &mut Out) {
        for peer in peers {
            self.send(peer, Message::Announcement(self.packet(cx).into()), out);
        }
    }

    pub(super) fn on_bus(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        message: &Message,
        out: &mut Out,
    ) {
        let is_other = |header: &Header| header.id != self.conf().identity(from).id;
        if !self.conf().knows(from) || header_of(message).is_some_and(is_other) {
            return self.on_unknown_sender(cx, from, message, out);
        }
        // Any message shows that the sender is up: its pong may wait behind other data.
        if let Some(ping) = self.pings.get_mut(&from) {
            ping.silent_since = cx.monotonic();
        }
        match message {
            Message::BusPing(packet) | Message::Meet(packet) => {
                self.on_header(from, &packet.header, out);
                self.reply(cx, from, out);
                if matches!(message, Message::BusPing(_)) {
                    self.note_address(cx, from, out);
                }
                self.on_packet(cx, from, packet, out);
            }
            Message::BusPong(packet) | Message::Announcement(packet) => {
                self.on_header(from, &packet.header, out);
                if matches!(message, Message::BusPong(_)) {
                    if self.handshakes.remove(&from).is_some() {
                        self.note_address(cx, from, out);
                    }
                    self.on_pong(cx, from, out);
                }
                self.on_packet(cx, from, packet, out);
            }
            Message::Fail(node) => self.on_fail(cx, from, *node, out),
            Message::AuthRequest(header) => {
                // The voter adopts the epoch of the request before it checks its last vote.
                self.on_header(from, header, out);
                self.on_vote_request(cx, from, header, out);
            }
            Message::AuthAck(epoch) => self.on_vote(cx, from, *epoch, out),
            Message::Update(claim) => self.on_update(cx, claim, out),
            Message::MfStart => self.pause_for(cx, from, out),
            _ => {}
        }
    }

    fn reply(&self, cx: &mut Cx<'_>, to: NodeId, out: &mut Out) {
        self.transmit(
            LinkId::accepted(to, Port::Bus),
            Message::BusPong(self.packet(cx).into()),
            out,
        );
    }

    /// Every ping gets a reply, but only `MEET` adds its sender to the cluster.
    fn on_unknown_sender(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        message: &Message,
        out: &mut Out,
    ) {
        match message {
            Message::BusPing(_) => self.reply(cx, from, out),
            Message::Meet(_) => {
                self.begin_handshake(cx, from, false);
                self.reply(cx, from, out);
            }
            Message::BusPong(packet) => self.on_new_id(cx, from, packet.header.id, out),
            _ => {}
        }
    }

    /// A pong has an ID that is not in the table.
    fn on_new_id(&mut self, cx: &Cx<'_>, from: NodeId, id: u32, out: &mut Out) {
        let is_met = self.handshakes.remove(&from).is_some() && !self.conf().has_slots(from);
        if self.conf().knows(from) && is_met && self.master() != Some(from) {
            self.remove_node(from, out);
        }
        if self.conf().knows(from) {
            self.lose_address(from, out);
        } else if is_met {
            let address = Some(cx.node_list().address(from));
            self.add_node(from, Identity { id, address }, out);
            self.on_pong(cx, from, out);
        }
    }

    fn on_header(&mut self, from: NodeId, header: &Header, out: &mut Out) {
        self.raise_current_epoch(header.current_epoch);
        if header.claim.epoch > self.conf().config_epoch(from) {
            self.edit(&Edit::ConfigEpoch(from, header.claim.epoch));
        }
        if header.claim.owner == self.claim.owner {
            self.offsets.insert(from, if header.no_failover { 0 } else { header.offset });
            if header.is_master && header.is_manual {
                self.on_master_paused(header.offset, out);
            }
        }
    }

    pub(super) fn raise_current_epoch(&mut self, epoch: u32) {
        if epoch > self.conf().current_epoch {
            self.edit(&Edit::CurrentEpoch(epoch));
        }
    }

    fn on_packet(&mut self, cx: &mut Cx<'_>, from: NodeId, packet: &Packet, out: &mut Out) {
        // The role comes first: the winner of an election is still a replica in the table.
        self.update_role(cx, from, &packet.header);
        self.compare_slots(cx, from, &packet.header, out);
        self.resolve_collision(cx, from, &packet.header, out);
        self.save(out);
        self.on_gossip(cx, from, packet, out);
    }
}
