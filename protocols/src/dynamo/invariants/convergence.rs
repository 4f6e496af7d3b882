//! The liveness property: all homes end up with the same versions.

use std::collections::BTreeMap;

use sim_engine::{
    Delivery, Duration, Excuse, Instant, InvariantInfo, InvariantKind, Key, Look, NodeId,
    Operation, OperationRecord, Reads, Recovery, Violation,
};

use super::partners::Partners;
use crate::dynamo::DynamoNode;
use crate::dynamo::config::DynamoConfig;
use crate::dynamo::facts::Fact;
use crate::dynamo::message::Message;
use crate::dynamo::server::Server;
use crate::dynamo::state::Siblings;
use crate::kit::time_bounds::{Delays, Replies};
use crate::kit::{
    RecoveringService, RecoveryInvariant, impairment, left_behind, servers, to_u64, too_slow,
};

/// The description.
pub(super) const INFO: InvariantInfo = InvariantInfo {
    name: "convergence",
    kind: InvariantKind::Liveness,
    statement: "with anti-entropy, all homes get the versions that exist when faults end; some \
                time after the last put they are equal, and no hint is left",
    short: "replicas converge after recovery",
};

/// Two homes miss each other for this many times the usual spreading time with a probability of
/// less than e^-20.
const UNLUCKY: u64 = 10;

fn replies(config: &DynamoConfig, delays: Delays) -> Replies {
    Replies::of_two_round_trips(config.client_times(), delays)
}

/// Returns the time until a version is on all homes; `None` without anti-entropy. It can become a
/// hint, wait for the handoff, and then pass from home to home.
fn spreading_time(config: &DynamoConfig, delays: Delays) -> Option<Duration> {
    let comparison = config.anti_entropy_interval?.times(2) + comparison_time(delays);
    Some(handoff_time(config, delays) + comparison.times(config.replicas - 1))
}

/// Returns the time that two homes need to descend their hash trees and exchange keys.
fn comparison_time(delays: Delays) -> Duration {
    delays.round_trip().times(3)
}

/// Returns the time until a version that can become a hint is on a home.
fn handoff_time(config: &DynamoConfig, delays: Delays) -> Duration {
    let handoff = config.stand_in_after + config.handoff_interval + delays.round_trip().times(2);
    handoff.times(config.sloppy_quorum.into())
}

/// Returns the time that both liveness properties need.
pub(in crate::dynamo) fn recovery_time(
    config: &DynamoConfig,
    delays: Delays,
) -> Result<Duration, &'static str> {
    let replies = replies(config, delays).recovery_time()?;
    Ok(replies.max(spreading_time(config, delays).unwrap_or(Duration::ZERO)))
}

/// Progress requires that enough homes run and are connected.
impl RecoveringService for Server {
    fn suspension(recovery: &Recovery<'_, DynamoNode>) -> Option<String> {
        let replies = replies(recovery.config(), Delays::usual(recovery));
        disturbance(recovery).or_else(|| replies.suspension(recovery))
    }
}

fn recovered_servers(recovery: &Recovery<'_, DynamoNode>) -> Vec<NodeId> {
    servers(recovery.node_list()).filter(|id| recovery.window.core.contains(id)).collect()
}

fn recovered_homes(recovery: &Recovery<'_, DynamoNode>) -> Vec<NodeId> {
    let mut homes = recovery.config().homes(recovery.node_list());
    homes.retain(|id| recovery.window.core.contains(id));
    homes
}

/// What is wrong with the servers and their connections.
fn disturbance(recovery: &Recovery<'_, DynamoNode>) -> Option<String> {
    let homes = to_u64(recovered_homes(recovery).len());
    let needed = recovery.config().write_quorum.max(recovery.config().read_quorum);
    if homes < needed {
        let why = format!("only {homes} homes recovered, and quorums need {needed}");
        return left_behind(recovery, servers(recovery.node_list()), "servers").or(Some(why));
    }
    impairment(recovery, &recovered_servers(recovery))
}

/// Each home catches up with the others, and hints are handed off. Once puts have ended, all homes
/// have the same versions.
#[derive(Debug, Default)]
pub struct Convergence {
    /// The versions on recovered homes, and in hints for them, when the recovery began.
    due: BTreeMap<Key, Siblings>,
    /// The versions that each recovered home had then.
    on_homes: BTreeMap<NodeId, BTreeMap<Key, Siblings>>,
    partners: Partners,
    /// When a put or its copy last reached a server. That can be long after its client gave up.
    last_put: Instant,
    /// When each hint last changed, by its server, its home and its key.
    hints_stored: BTreeMap<(NodeId, NodeId, Key), Instant>,
}

impl RecoveryInvariant<DynamoNode> for Convergence {
    const NAME: &'static str = INFO.name;
    const READS_DELIVERIES: bool = true;
    const READS: Reads = Reads::FACTS;

    fn suspension(recovery: &Recovery<'_, DynamoNode>) -> Option<String> {
        let need = spreading_time(recovery.config(), Delays::usual(recovery))?;
        let limit = recovery.window.length();
        disturbance(recovery).or_else(|| too_slow("anti-entropy", need, limit))
    }

    fn look(&mut self, look: &Look<'_, DynamoNode>, is_recovering: bool) {
        for (_, fact) in look.facts() {
            if is_recovering && let Fact::HintStored { home, key, .. } = fact {
                self.hints_stored.insert((look.node, *home, *key), look.at);
            }
        }
    }

    fn note_delivery(&mut self, delivery: &Delivery<'_, DynamoNode>, _: bool) {
        self.partners.note_delivery(delivery);
        if matches!(delivery.message, Message::Put { .. } | Message::Store { .. }) {
            self.last_put = delivery.at;
        }
    }

    fn begin(&mut self, recovery: &Recovery<'_, DynamoNode>) {
        self.due.clear();
        self.on_homes.clear();
        self.hints_stored.clear();
        let config = recovery.config();
        self.partners =
            Partners::since(recovery.at + handoff_time(config, Delays::usual(recovery)));

        // A home that has removed a tombstone cannot show that it had the deleted versions.
        let tombstones_expire = Instant::ZERO + config.tombstone_grace <= recovery.window.until;
        if config.anti_entropy_interval.is_none() || tombstones_expire {
            return;
        }
        let homes = recovered_homes(recovery);
        self.on_homes.extend(homes.iter().map(|id| (*id, recovery.durable(*id).keys.clone())));
        for server in recovered_servers(recovery) {
            let disk = recovery.durable(server);
            let hints = disk.hints.iter().filter(|((home, _), _)| homes.contains(home));
            for (key, siblings) in disk.keys.iter().chain(hints.map(|((_, key), hint)| (key, hint)))
            {
                self.due.entry(*key).or_default().merge(siblings, config.versions);
            }
        }
    }

    fn check(&self, recovery: &Recovery<'_, DynamoNode>) -> Result<u64, Violation> {
        recovery.excuse_losses();

        self.check_versions(recovery).inspect_err(|_| {
            if let Some(why) = self.bad_luck(recovery) {
                recovery.excuse(Excuse::Time(why));
            }
        })
    }
}

impl Convergence {
    /// Returns why the recovery needs more time, if two homes may have missed each other by chance.
    fn bad_luck(&self, recovery: &Recovery<'_, DynamoNode>) -> Option<String> {
        // Hints don't depend on partners.
        if self.check_hints(recovery).is_err() {
            return None;
        }

        let delays = Delays::usual(recovery);
        let homes = recovered_homes(recovery);
        let mut have_all_met = true;
        for (one, other) in homes.iter().flat_map(|one| homes.iter().map(move |it| (*one, *it))) {
            let began = self.partners.first_comparison(one, other);
            let have_met = began.is_some_and(|at| at + comparison_time(delays) <= recovery.at);
            have_all_met &= have_met || one == other;

            // Chance doesn't explain a comparison that has left a version behind.
            let offered = self.on_homes.get(&other).filter(|_| have_met);
            if offered.is_some_and(|versions| check_home(recovery, one, versions).is_err()) {
                return None;
            }
        }
        if have_all_met {
            return None;
        }

        let need = spreading_time(recovery.config(), delays)?.times(UNLUCKY);
        too_slow("anti-entropy", need, recovery.window.length())
    }

    fn check_versions(&self, recovery: &Recovery<'_, DynamoNode>) -> Result<u64, Violation> {
        let equal_keys = if self.is_quiet(recovery) { check_equality(recovery)? } else { 0 };
        self.check_hints(recovery)?;
        for home in recovered_homes(recovery) {
            check_home(recovery, home, &self.due)?;
        }
        Ok(equal_keys.max(to_u64(self.due.len())))
    }

    /// Returns `true` if the last put has had the time to reach all homes.
    fn is_quiet(&self, recovery: &Recovery<'_, DynamoNode>) -> bool {
        let Some(need) = spreading_time(recovery.config(), Delays::usual(recovery)) else {
            return false;
        };
        let has_spread = |at: Instant| at + need <= recovery.at;
        let is_over = |record: &OperationRecord| {
            matches!(record.operation, Operation::Read { .. })
                || record.ended.as_ref().is_some_and(|ended| has_spread(ended.at))
        };
        has_spread(self.last_put) && recovery.history.operations.iter().all(is_over)
    }

    /// Checks that no recovered server has an old hint for a recovered home.
    fn check_hints(&self, recovery: &Recovery<'_, DynamoNode>) -> Result<(), Violation> {
        let Some(mut need) = spreading_time(recovery.config(), Delays::usual(recovery)) else {
            return Ok(());
        };

        // New hints can be unlucky at any time, so more time only helps if they get more, too.
        if recovery.usual_link().loss > 0 {
            need = need.max(Duration::nanos(recovery.window.length().as_nanos() / 2));
        }

        let homes = recovered_homes(recovery);
        for server in recovered_servers(recovery) {
            for &(home, key) in recovery.durable(server).hints.keys() {
                let stored = self.hints_stored.get(&(server, home, key));
                if homes.contains(&home) && stored.is_none_or(|at| *at + need <= recovery.at) {
                    let [name, home] = [server, home].map(|id| recovery.node_list().name(id));
                    let why = format!("{name} still has a hint of {key} for {home}");
                    return Err(Violation::new(why, [recovery.event]));
                }
            }
        }
        Ok(())
    }
}

/// Checks that all recovered homes have the same versions. Returns the number of their keys.
fn check_equality(recovery: &Recovery<'_, DynamoNode>) -> Result<u64, Violation> {
    let homes = recovered_homes(recovery);
    let Some((first, others)) = homes.split_first() else { return Ok(0) };
    let keys = &recovery.durable(*first).keys;
    if let Some(other) = others.iter().find(|id| recovery.durable(**id).keys != *keys) {
        let [one, two] = [first, other].map(|id| recovery.node_list().name(*id));
        let why = format!("{one} and {two} still have different versions");
        return Err(Violation::new(why, [recovery.event]));
    }
    Ok(to_u64(keys.len()))
}

/// Checks that a home has each of these versions, or one that replaces it.
fn check_home(
    recovery: &Recovery<'_, DynamoNode>,
    home: NodeId,
    versions: &BTreeMap<Key, Siblings>,
) -> Result<(), Violation> {
    for (key, due) in versions {
        let stored = recovery.durable(home).keys.get(key).cloned().unwrap_or_default();
        let mut merged = stored.clone();
        merged.merge(due, recovery.config().versions);
        if let Some(version) = merged.iter().find(|version| !stored.contains(version.dot)) {
            let name = recovery.node_list().name(home);
            let why = format!("{name} still lacks {key}={version}");
            return Err(Violation::new(why, [recovery.event]));
        }
    }
    Ok(())
}
