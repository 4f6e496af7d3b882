//! Recognizes a new master that a Sentinel has made a replica again.
//!
//! `REPLICAOF` carries no epoch, so a server also obeys a Sentinel whose configuration is outdated.
//! That can be the leader of an earlier failover that is still reconfiguring servers, or a Sentinel
//! that has missed the failover and tries to correct a "wrong" role.

use sim_engine::{Delivery, Instant, Look, NodeId, Reads, VecMap};

use super::reverted::{Assignment, assignment};
use crate::redis::RedisNode;
use crate::redis::facts::Fact;
use crate::redis::sentinel::evidence::hellos::{Hellos, View};
use crate::redis::sentinel::known_limits;

/// The `REPLICAOF` commands of Sentinels, as far as they have undone a promotion.
#[derive(Clone, Debug, Default)]
pub(crate) struct Demotions {
    /// The servers whose last change of role was a promotion by a Sentinel, and its time.
    promoted: VecMap<NodeId, Instant>,
    /// The last promotion by each Sentinel.
    choices: VecMap<NodeId, Choice>,
    /// The configuration epoch that had reached a Sentinel when it last sent `REPLICAOF` to a
    /// server, by Sentinel and server.
    known_epochs: VecMap<(NodeId, NodeId), u64>,
    /// The promoted servers that were then told to follow another master.
    demoted: VecMap<NodeId, Demotion>,
}

#[derive(Clone, Copy, Debug)]
enum Demotion {
    /// By a leader that had promoted another server earlier.
    ByEarlierLeader,
    /// By a Sentinel that knew no later configuration than this one.
    InEpoch(u64),
}

#[derive(Clone, Copy, Debug)]
struct Choice {
    server: NodeId,
    at: Instant,
}

impl Demotions {
    pub(crate) fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        let Some(assignment) = assignment(delivery.message) else { return };
        let server = delivery.to;
        self.demoted.remove(&server);

        let master = match assignment {
            Assignment::ReplicaOf(master) => master,
            Assignment::Master => {
                self.promoted.insert(server, delivery.at);
                self.choices.insert(delivery.from, Choice { server, at: delivery.at });
                return;
            }
        };

        // The server is told to follow a master, which only matters if it has been promoted.
        let Some(promoted_at) = self.promoted.remove(&server) else { return };
        if let Some(choice) = self.choices.get(&delivery.from)
            && choice.server == master
            && choice.at < promoted_at
        {
            self.demoted.insert(server, Demotion::ByEarlierLeader);
        } else if let Some(epoch) = self.known_epochs.get(&(delivery.from, server)) {
            self.demoted.insert(server, Demotion::InEpoch(*epoch));
        }
    }

    pub(crate) fn look(&mut self, look: &Look<'_, RedisNode>, hellos: &Hellos) {
        // A Sentinel reports each `REPLICAOF`, so the many other steps need not be read.
        if !look.has(Reads::FACTS) {
            return;
        }

        for (_, server, _) in look.sent().filter(|(.., sent)| assignment(sent).is_some()) {
            self.known_epochs.insert((look.node, server), hellos.known_epoch(look));
        }

        // A server can also change its role without a Sentinel, which makes its entry obsolete.
        // After a Sentinel's command, `delivered` has removed that entry already.
        for (_, fact) in look.facts() {
            match fact {
                Fact::Demoted { .. } | Fact::ReplicaOf { .. } => {
                    self.promoted.remove(&look.node);
                }
                Fact::Promoted { .. } => {
                    self.demoted.remove(&look.node);
                }
                _ => {}
            }
        }
    }

    /// The known limit by which a Sentinel has undone the promotion of this announced master.
    pub(crate) fn limit_of(&self, view: View) -> Option<&'static str> {
        match *self.demoted.get(&view.master)? {
            Demotion::ByEarlierLeader => Some(known_limits::OVERRULED.reason),
            Demotion::InEpoch(known) => {
                (known < view.epoch).then_some(known_limits::UNAWARE.reason)
            }
        }
    }
}
