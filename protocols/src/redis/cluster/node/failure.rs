//! Failure detection: PFAIL is the opinion of one node, FAIL that of a majority of the masters.

use sim_engine::{Duration, Instant, NodeId};

use super::{Member, node_timeout};
use crate::redis::cluster::facts::ClusterFact;
use crate::redis::cluster::mutants::{
    FAIL_AMONG_REACHABLE, KEEP_FAIL, KEEP_REPORTS, ONE_REPORT, SILENT_REPLICA,
};
use crate::redis::message::Message;
use crate::redis::state::Change;
use crate::redis::state::cluster::Gossip;
use crate::redis::{Cx, Out, waits};

impl Member {
    pub(super) fn is_failing(&self, node: NodeId) -> bool {
        self.pfail.contains(&node) || self.fail.contains_key(&node)
    }

    pub(super) fn detect_failures(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if self.ticks.is_multiple_of(10) {
            self.expire_reports(cx);
        }
        let timeout = node_timeout(cx);
        for (&peer, ping) in self.pings.iter() {
            if cx.monotonic().since(ping.silent_since) > timeout && !self.is_failing(peer) {
                self.pfail.insert(peer);
                self.health = None;
                out.explain_wait(|| {
                    let silent = cx.monotonic().since(ping.silent_since);
                    self.conf().has_slots(peer).then(|| waits::for_pong(cx.config(), peer, silent))
                });
                let agree = self.agreement(peer);
                let masters = self.conf().size;
                let fact = if self.is_master() {
                    ClusterFact::Pfail {
                        peer,
                        timeout,
                        agree,
                        masters,
                        has_slots: self.conf().has_slots(peer),
                    }
                } else {
                    ClusterFact::PfailAtReplica {
                        peer,
                        agree,
                        masters,
                        is_own: self.master() == Some(peer),
                    }
                };
                fact.emit(out);
            }
        }
    }

    fn expire_reports(&mut self, cx: &Cx<'_>) {
        if !cx.mutant(KEEP_REPORTS) {
            self.reports.expire(cx.monotonic(), node_timeout(cx).times(2));
        }
    }

    /// The number of masters that are known to suspect a node.
    fn agreement(&self, peer: NodeId) -> u32 {
        self.reports.count(peer) + u32::from(self.is_master() && self.is_failing(peer))
    }

    /// Records which nodes a master suspects, and marks those FAIL that a majority now suspects
    /// (`clusterProcessGossipSection`). An entry without a flag withdraws its report.
    pub(super) fn on_reports(&mut self, cx: &Cx<'_>, from: NodeId, gossip: &Gossip, out: &mut Out) {
        let mut healthy = self.reports.suspects(&gossip.drawn);
        healthy.retain(|node| gossip.failing.binary_search(node).is_err());
        if healthy.is_empty() && gossip.failing.is_empty() {
            return;
        }

        let mut failing = gossip.failing.clone();
        failing.retain(|node| *node != self.id && self.conf().knows(*node));
        let withdrawn = self.reports.set(from, &healthy, None);
        let added = self.reports.set(from, &failing, Some(cx.monotonic()));

        // A large cluster would emit one fact for each pair of nodes.
        if self.is_small() {
            for peer in withdrawn {
                ClusterFact::FailReportWithdrawn { peer, from }.emit(out);
            }
            for peer in added {
                self.describe_report(cx, from, peer).emit(out);
            }
        }

        failing.retain(|peer| self.has_quorum(cx, *peer));
        if !failing.is_empty() {
            // Reports from different outages must not add up to a majority
            // (`clusterNodeFailureReportsCount`).
            self.expire_reports(cx);
            failing.retain(|peer| self.has_quorum(cx, *peer));
        }
        for peer in failing {
            self.declare_failure(cx, peer, out);
        }
    }

    /// Returns the fact that the master `from` has begun to suspect `peer`.
    fn describe_report(&self, cx: &Cx<'_>, from: NodeId, peer: NodeId) -> ClusterFact {
        let agree = self.agreement(peer);
        let masters = self.conf().size;
        let is_open = self.pfail.contains(&peer) && !self.has_quorum(cx, peer);
        ClusterFact::FailReport { peer, from, agree, masters, is_open }
    }

    /// The number of masters of which a majority must suspect a node.
    fn reporters_total(&self, cx: &Cx<'_>) -> u32 {
        if cx.mutant(FAIL_AMONG_REACHABLE) {
            return self.reachable_masters();
        }
        self.conf().size
    }

    /// Returns `true` if PFAIL becomes FAIL: this node suspects `peer`, and so does a majority of
    /// the masters (`markNodeAsFailingIfNeeded`). One bad link thus causes no failover.
    fn has_quorum(&self, cx: &Cx<'_>, peer: NodeId) -> bool {
        let majority = self.reporters_total(cx) / 2 + 1;
        let needed = if cx.mutant(ONE_REPORT) { 1 } else { majority };

        // Reports come from other masters; `expire_reports` drops them after two node timeouts.
        // The own suspicion counts only if this node is a master, but it is always required.
        let suspicions = self.reports.count(peer) + u32::from(self.is_master());
        suspicions >= needed && self.pfail.contains(&peer)
    }

    fn declare_failure(&mut self, cx: &Cx<'_>, peer: NodeId, out: &mut Out) {
        out.explain_wait(|| {
            let suspected_at = self.pings.get(&peer)?.silent_since + node_timeout(cx);
            let length = cx.monotonic().since(suspected_at);
            self.conf().has_slots(peer).then(|| waits::for_reports(cx.config(), peer, length))
        });
        self.mark_failed(cx, peer, out);
        // The voters need FAIL before an election. A replica sends it, too: the reports that it has
        // counted are those of masters.
        if self.is_master() || !cx.mutant(SILENT_REPLICA) {
            self.broadcast(&Message::Fail(peer), out);
        }
        let ages = self.reports.about(peer).map(|(_, at)| cx.monotonic().since(at));
        let reporters = self.reports.about(peer).map(|(reporter, _)| reporter);
        let fact = ClusterFact::Fail {
            peer,
            by: "quorum",
            reporters: reporters.chain(self.is_master().then_some(self.id)).collect(),
            agree: self.agreement(peer),
            masters: self.reporters_total(cx),
            oldest: ages.max().unwrap_or(Duration::ZERO),
            has_slots: self.conf().has_slots(peer),
        };
        fact.emit(out);
    }

    pub(super) fn on_fail(&mut self, cx: &Cx<'_>, from: NodeId, peer: NodeId, out: &mut Out) {
        // The sender has counted a majority, so FAIL applies even if the peer replies to this node.
        if peer != self.id && self.conf().knows(peer) && !self.fail.contains_key(&peer) {
            self.mark_failed(cx, peer, out);
            ClusterFact::FailReceived { peer, by: "received", from }.emit(out);
        }
    }

    fn mark_failed(&mut self, cx: &Cx<'_>, peer: NodeId, out: &mut Out) {
        assert_ne!(peer, self.id, "a node never marks itself as failed");
        self.pfail.remove(&peer);
        self.set_failed(peer, Some(cx.monotonic()), out);
    }

    /// Sets or clears FAIL. Redis writes the flag to `nodes.conf` without a sync.
    pub(super) fn set_failed(&mut self, peer: NodeId, since: Option<Instant>, out: &mut Out) {
        let before = match since {
            Some(since) => self.fail.insert(peer, since),
            None => self.fail.remove(&peer),
        };
        if before.is_some() != since.is_some() {
            out.persist_lazily(&mut self.disk, Change::Failed(peer, since.is_some()));
        }
        self.health = None;
    }

    /// A master with slots keeps FAIL for twice the node timeout, so that a replica can take over.
    pub(super) fn clear_failure(&mut self, cx: &Cx<'_>, peer: NodeId, out: &mut Out) {
        if self.pfail.remove(&peer) {
            self.health = None;
            assert!(!self.fail.contains_key(&peer), "PFAIL and FAIL exclude each other");
            ClusterFact::PfailCleared { peer }.emit(out);
        }
        if cx.mutant(KEEP_FAIL) {
            return;
        }
        let Some(since) = self.fail.get(&peer) else { return };
        // No election depends on the FAIL of a node without slots (`clearNodeFailureIfNeeded`).
        let reason = if self.conf().master(peer).is_some() {
            "replica is reachable again"
        } else if !self.conf().has_slots(peer) {
            "master without slots is reachable again"
        } else if cx.monotonic().since(*since) > node_timeout(cx).times(2) {
            let length = cx.monotonic().since(*since);
            out.explain_wait(|| waits::for_end_of_fail(cx.config(), peer, length));
            "master is reachable again and was not replaced"
        } else {
            return;
        };
        self.set_failed(peer, None, out);
        ClusterFact::FailCleared { peer, reason }.emit(out);
    }
}
