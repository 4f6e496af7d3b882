//! `consul leave`, and the return of a server that has left (`Server.Leave`, `handleLeftMember`,
//! `joinConsulServer`).
//!
//! Consul spreads both by gossip. Here the server repeats a request with each event of gossip.

use sim_engine::{Duration, NodeId};

use super::{RaftEvent, Server};
use crate::consul::facts::Fact;
use crate::consul::message::Message;
use crate::consul::{Cx, Event, Out};
use crate::raft;
use crate::registry::{Admin, servers};

/// The longest time for which a server waits for its removal (`raftRemoveGracePeriod`).
const GRACE_PERIOD: Duration = Duration::secs(5);

impl Server {
    /// Handles an event that concerns the set of voters. Returns `false` for any other.
    pub(super) fn changes_voters(&mut self, cx: &mut Cx<'_>, event: &Event, out: &mut Out) -> bool {
        if matches!(event, Event::Admin(Admin::Leave)) {
            self.leaves_since.get_or_insert(cx.monotonic());
            self.request_change(cx, out);
            return true;
        }
        let Event::Message { from, message } = event else { return false };
        match message {
            Message::Leave => self.remove(cx, *from, out),
            Message::Join => self.add(cx, *from, out),
            Message::Removed => {
                if self.leaves_since.is_some() {
                    exit(Fact::Left, out);
                }
            }
            // A follower does not receive the entry that removes it, so it campaigns after its
            // restart. No other message of a removed server counts.
            Message::Raft(message) if self.leadership.is_some() && !self.is_voter(*from) => {
                if matches!(message, raft::Message::RequestVote(_) | raft::Message::PreVote(_)) {
                    self.add(cx, *from, out);
                }
            }
            _ => return false,
        }
        true
    }

    /// Requests its own removal if it leaves, and its return if it has left before.
    pub(super) fn request_change(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let me = cx.id();
        let Some(since) = self.leaves_since else {
            if !self.is_voter(me) {
                send_to_servers(cx, &Message::Join, out);
            }
            return;
        };
        let is_last = self.raft().configuration().voters() == [me];
        if is_last || cx.monotonic().since(since) >= GRACE_PERIOD {
            exit(Fact::LeftAsVoter, out);
        } else if self.leadership.is_some() {
            self.remove(cx, me, out);
        } else {
            send_to_servers(cx, &Message::Leave, out);
        }
    }

    /// A leader commits its own removal, so it gets no message about it.
    pub(super) fn exit_if_removed(&self, cx: &Cx<'_>, out: &mut Out) {
        if self.leaves_since.is_some() && self.raft().has_removed(cx.id()) {
            exit(Fact::Left, out);
        }
    }

    fn is_voter(&self, server: NodeId) -> bool {
        self.raft().configuration().is_voter(server)
    }

    /// Raft refuses a change while another one is under way. The next request repeats it.
    fn remove(&mut self, cx: &mut Cx<'_>, server: NodeId, out: &mut Out) {
        if self.leadership.is_none() {
            return;
        }
        if self.is_voter(server) {
            let server = cx.node_list().name(server).to_owned();
            self.step_raft(cx, RaftEvent::Admin(raft::Admin::Remove { server }), out);
        } else if self.raft().has_removed(server) {
            out.send(server, Message::Removed);
        }
    }

    /// Consul adds it without a vote, which Autopilot grants later.
    fn add(&mut self, cx: &mut Cx<'_>, server: NodeId, out: &mut Out) {
        if self.is_voter(server) {
            return;
        }
        let Some(leadership) = &mut self.leadership else { return };
        leadership.on_reply(cx, server);
        let server = cx.node_list().name(server).to_owned();
        self.step_raft(cx, RaftEvent::Admin(raft::Admin::AddVoter { server }), out);
    }
}

fn send_to_servers(cx: &Cx<'_>, message: &Message, out: &mut Out) {
    for server in servers(cx.node_list()).filter(|server| *server != cx.id()) {
        out.send(server, message.clone());
    }
}

fn exit(fact: Fact, out: &mut Out) {
    out.emit_now(fact);
    out.halt();
}
