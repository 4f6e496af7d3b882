//! The invariants.

use sim_engine::{
    Duration, EventId, Instant, Invariant, InvariantInfo, Look, NodeId, Recovery, Violation,
};

use super::message::Fact;
use super::server::Server;
use super::state::{CONTACT, Peer, Ring};
use crate::kit::{
    Checked, FactInvariant, RecoveryInvariant, each_fact, each_recovery, liveness, node_fault,
    safety, to_u64, too_slow, unsettled,
};

pub(super) const INFO: &[InvariantInfo] = &[
    LookupEndsAtOwner::INFO,
    liveness(
        RingConvergence::NAME,
        "one ring forms after recovery",
        "after faults end, the successor of each node becomes the next running node",
    ),
    liveness(
        LookupsComplete::NAME,
        "lookups complete after recovery",
        "after faults end, each lookup that had no reply at that time gets one",
    ),
];

pub(super) fn all() -> Vec<Box<dyn Invariant<Server>>> {
    vec![
        each_fact::<_, LookupEndsAtOwner>(),
        each_recovery::<_, RingConvergence>(),
        each_recovery::<_, LookupsComplete>(),
    ]
}

#[derive(Debug, Default)]
struct LookupEndsAtOwner {
    all: Option<Ring>,
}

impl FactInvariant<Server> for LookupEndsAtOwner {
    const INFO: InvariantInfo = safety(
        "lookup-ends-at-owner",
        "correct successors give correct lookups",
        "a lookup ends at the first running node at or after its key, with any fingers, if the \
         node before the last hop has the right successor",
    );

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, Server>) -> Checked {
        let Fact::LookupResolved { key, owner } = *fact else { return Ok(false) };
        let (config, nodes) = (look.config(), look.node_list());
        let all = self.all.get_or_insert_with(|| Ring::of(config, nodes, |_| true));
        let owner_of = |key| all.clockwise(key).find(|peer| look.memory(peer.node).is_some());
        let next = owner_of(Peer::of(look.node, config, nodes).id + 1);
        if look.memory(look.node).map(Server::successor) != next {
            return Ok(false);
        }
        let Some(right) = owner_of(key).filter(|it| it.node != owner) else { return Ok(true) };
        let (found, right) = (nodes.name(owner), nodes.name(right.node));
        let why = format!("the lookup of key {key} ends at {found}, but {right} owns it");
        Err(Violation::new(why, [event]))
    }
}

/// Returns a reason for suspension unless the ring can be stable `margin` before the time limit.
/// Each failed node can cost a timeout and a round for each finger; then one node joins in each
/// round.
fn unstable(recovery: &Recovery<'_, Server>, margin: Duration) -> Option<String> {
    let (config, n) = (recovery.config(), to_u64(recovery.node_list().len()));
    let round_trip = recovery.usual_link().delay.longest().times(2);
    let round = config.stabilize_interval + round_trip.times(2);
    let down = n - to_u64(recovery.window.core.len());
    let rounds = n + 2 + down * u64::from(config.bits);
    let need = config.timeout.times(2 + down) + round.times(rounds);
    node_fault(recovery, &[CONTACT])
        .or_else(|| too_slow("a round trip", round_trip, config.timeout))
        .or_else(|| unsettled(recovery, "stabilization", need + margin))
}

#[derive(Debug, Default)]
struct RingConvergence;

impl RecoveryInvariant<Server> for RingConvergence {
    const NAME: &'static str = "ring-convergence";

    fn suspension(recovery: &Recovery<'_, Server>) -> Option<String> {
        unstable(recovery, Duration::ZERO)
    }

    fn check(&self, recovery: &Recovery<'_, Server>) -> Result<u64, Violation> {
        let nodes = recovery.node_list();
        let Ring(ring) = Ring::of(recovery.config(), nodes, |id| recovery.is_up(*id));
        for (peer, next) in ring.iter().zip(ring.iter().cycle().skip(1)) {
            let successor = recovery.memory(peer.node).map(Server::successor);
            if let Some(wrong) = successor.filter(|it| it != next) {
                let [peer, wrong, next] = [peer, &wrong, next].map(|it| nodes.name(it.node));
                let why = format!("the successor of {peer} is {wrong} instead of {next}");
                return Err(Violation::new(why, [recovery.event]));
            }
        }
        Ok(to_u64(ring.len()))
    }
}

/// The lookups without a reply at the begin of the recovery: origin, key and time of the command.
#[derive(Debug, Default)]
struct LookupsComplete(Vec<(NodeId, u64, Instant)>);

fn open_lookups(recovery: &Recovery<'_, Server>) -> Vec<(NodeId, u64, Instant)> {
    let servers = recovery.window.core.iter().filter_map(|id| Some((*id, recovery.memory(*id)?)));
    servers.flat_map(|(id, it)| it.open.iter().map(move |(key, at)| (id, *key, *at))).collect()
}

impl RecoveryInvariant<Server> for LookupsComplete {
    const NAME: &'static str = "lookups-complete";

    /// The next attempt can visit every node.
    fn suspension(recovery: &Recovery<'_, Server>) -> Option<String> {
        let hops = to_u64(recovery.node_list().len()) + 1;
        let path = recovery.usual_link().delay.longest().times(hops);
        unstable(recovery, recovery.config().timeout + path)
    }

    fn begin(&mut self, recovery: &Recovery<'_, Server>) {
        self.0 = open_lookups(recovery);
    }

    fn check(&self, recovery: &Recovery<'_, Server>) -> Result<u64, Violation> {
        let stuck = open_lookups(recovery).into_iter().find(|it| self.0.contains(it));
        let Some((origin, key, _)) = stuck else { return Ok(to_u64(self.0.len())) };
        let origin = recovery.node_list().name(origin);
        let why = format!("{origin} has no reply to its lookup of key {key}");
        Err(Violation::new(why, [recovery.event]))
    }
}
