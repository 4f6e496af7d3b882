//! The conditions under which a cluster serves its clients after a recovery.

use sim_engine::{Duration, Ending, Instant, NodeId, OperationRecord, Phase, Reads, Recovery};

use super::recovery::{Times, instability};
use super::strangers::{Strangers, joins};
use crate::kit::{Precondition, impairment, left_behind, reply_limit, to_u64, too_slow};
use crate::redis::RedisNode;
use crate::redis::admin::Admin;
use crate::redis::cluster::client::CONNECTION_LOST;
use crate::redis::cluster::evidence::{Step, member, subcommand, views};
use crate::redis::cluster::layout::settings;
use crate::redis::cluster::node::{Member, NOT_SERVED, count};
use crate::redis::config::AppendFsync;
use crate::redis::invariants::{config_of, snapshot_time};
use crate::redis::roles::{RedisRole, servers};
use crate::redis::state::Refusal;
use crate::redis::state::cluster::{ClusterCommand, Migration, SLOTS, Slots};

/// Clients are served if each slot has a master. That depends on commands, which `Recovers` does
/// not see.
#[derive(Clone, Debug, Default)]
pub(super) struct ServedSlots {
    strangers: Strangers,
    /// Whether an administrator has sent `CLUSTER DELSLOTS` or `CLUSTER RESET`.
    has_deleted_slots: bool,
}

impl Precondition<RedisNode> for ServedSlots {
    const READS: Reads = Reads::INCARNATIONS;

    fn commanded(&mut self, at: Instant, node: NodeId, command: &Admin) {
        self.strangers.commanded(at, node, command);
        self.has_deleted_slots |= matches!(
            subcommand(command),
            Some(ClusterCommand::DelSlots(_) | ClusterCommand::Reset(_))
        );
    }

    fn look(&mut self, look: &Step<'_>) {
        self.strangers.look(look);
    }

    fn unmet(&self, recovery: &Recovery<'_, RedisNode>) -> Option<String> {
        let may_have_gaps = self.has_deleted_slots || begins_with_gaps(recovery);
        let reason = self.strangers.suspension(recovery).or_else(|| obstacle(recovery));
        reason.or_else(|| unserved_slot(recovery, may_have_gaps))
    }
}

/// Returns `true` if the scenario assigns slots, but not all of them.
fn begins_with_gaps(recovery: &Recovery<'_, RedisNode>) -> bool {
    let node_list = recovery.node_list();
    let slots = node_list.ids().filter_map(|id| settings(node_list, id)?.cluster.slots.as_ref());
    let assigned: usize = slots.map(Slots::len).sum();
    (1..usize::from(SLOTS)).contains(&assigned)
}

/// Returns the fault or the setting that keeps clients from the cluster.
fn obstacle(recovery: &Recovery<'_, RedisNode>) -> Option<String> {
    let node_list = recovery.node_list();
    let running: Vec<NodeId> = servers(node_list).filter(|id| recovery.is_up(*id)).collect();
    let syncs_writes = running
        .iter()
        .map(|id| config_of(*id, recovery))
        .any(|config| config.appendonly && config.appendfsync == AppendFsync::Always);
    let sync = if syncs_writes { recovery.usual_disk().sync.longest() } else { Duration::ZERO };
    let round_trip = recovery.usual_link().delay.longest().times(2);
    // After a timeout, a client connects to any node, and then to the owner.
    let operation = round_trip.times(4) + sync.times(3);
    let lost = servers(node_list).find(|id| !recovery.is_up(*id));
    // A client remembers one silent node, so it tries its old owner again after each other one.
    let down = to_u64(servers(node_list).count() - running.len());
    let of_client = |id: NodeId, role: &RedisRole| {
        let RedisRole::Client(client) = role else { return None };
        // A node that has restarted counts as silent once, when its old connection breaks.
        let restarted = if down > 0 { broken_connections(id, recovery) } else { 0 };
        let attempts = 2 * down.max(1) + to_u64(restarted.min(running.len()));
        let give_up = client.give_up.unwrap_or(recovery.config().client_give_up);
        let retry = client.retry.unwrap_or(recovery.config().client_retry);
        let contact = if client.keeps_contact { lost } else { None };
        too_slow("a connection", round_trip, recovery.config().connect_timeout(retry, round_trip))
            .or_else(|| too_slow("an operation", operation, give_up))
            .or_else(|| too_slow("a reply", give_up.times(attempts), reply_limit(recovery)))
            .or_else(|| contact.map(|id| format!("{} is down", node_list.name(id))))
    };
    instability(recovery)
        .or_else(|| impairment(recovery, &running))
        .or_else(|| node_list.iter().find_map(|(id, node_spec)| of_client(id, &node_spec.role)))
        .or_else(|| too_slow("rejoining", settling_time(recovery), recovery.window.length()))
}

/// The number of operations of a client that have lost their connection during the recovery.
fn broken_connections(client: NodeId, recovery: &Recovery<'_, RedisNode>) -> usize {
    let own = recovery.history.operations.iter().filter(|record| record.client == client);
    let ends = own.filter_map(|record| record.ended.as_ref());
    let recent = ends.filter(|ended| ended.at >= recovery.window.since);
    recent.filter(|ended| ended.ending == Ending::Unknown(CONNECTION_LOST)).count()
}

/// Returns why a running node need not find a master for each slot.
///
/// A slot without an owner counts only at a node that has joined, and only if a command or the
/// scenario can have left such a gap. Different owners, or FAIL for a node that is up, count only
/// at the end of the recovery.
fn unserved_slot(recovery: &Recovery<'_, RedisNode>, may_have_gaps: bool) -> Option<String> {
    let views = views(recovery);
    let name = |id: NodeId| recovery.node_list().name(id);
    let is_over = recovery.phase == Phase::Ends;
    views.iter().find_map(|(id, view)| {
        let conf = view.conf();
        // Votes can split any number of times, so no time limit covers a failover.
        let mut owners = conf.map.parts(0..SLOTS).filter_map(|(_, owner)| owner);
        if let Some(owner) = owners.find(|owner| !recovery.is_up(*owner)) {
            let all = left_behind(recovery, servers(recovery.node_list()), "servers");
            return all.or_else(|| Some(format!("{} is down", name(owner))));
        }
        // `views-converge` and `members-rejoin` demand a cause for these two states.
        let is_disputed = || {
            views.iter().any(|(other, own)| own.conf().map.slots(*other) != conf.map.slots(*other))
        };
        let keeps_fail = view.fail.keys().any(|peer| recovery.is_up(*peer));
        let is_member = !is_alone(*id, view, recovery);
        let lacks_owner = conf.map.parts(0..SLOTS).any(|(_, owner)| owner.is_none());
        let has_gap = may_have_gaps && is_member && lacks_owner;
        // Only an administrator ends a migration whose target has lost the import.
        let is_one_sided = conf.open.iter().any(|(slot, migration)| {
            let Migration::Migrating(target) = migration else { return false };
            views.get(target).is_none_or(|target| !target.conf().is_importing(*slot))
        });
        let is_stale = is_over && is_member && (keeps_fail || is_disputed());
        if is_one_sided {
            return Some(format!("{} migrates a slot that its target does not import", name(*id)));
        }
        (has_gap || is_stale).then(|| format!("{} finds no master for some slots", name(*id)))
    })
}

/// Returns `true` for a server that has not joined yet.
fn is_alone(node: NodeId, view: &Member, recovery: &Recovery<'_, RedisNode>) -> bool {
    joins(node, recovery) && count(view.conf().nodes()) == 1
}

/// See [`Recovers::settling_time`](crate::kit::Recovers::settling_time).
pub(in crate::redis) fn settling_time(recovery: &Recovery<'_, RedisNode>) -> Duration {
    let times = Times::of(recovery);
    let needs_replicas =
        servers(recovery.node_list()).any(|id| config_of(id, recovery).min_replicas_to_write > 0);
    let need =
        if needs_replicas { times.rejoin(snapshot_time(recovery)) } else { times.readmission() };
    need.max(reply_limit(recovery))
}

/// Returns `true` if an operation can fail for this reason with the nodes that run.
///
/// That applies to an unknown outcome while a node is down, to `CLUSTERDOWN Hash slot not served`
/// while a node has not joined, and to `NOREPLICAS` while a master has too few replicas.
pub(in crate::redis) fn may_fail(
    recovery: &Recovery<'_, RedisNode>,
    record: &OperationRecord,
    reason: &str,
) -> bool {
    // A client dials any node that it knows, also one that stays down.
    let ending = record.ended.as_ref().map(|ended| &ended.ending);
    let has_lost_node = servers(recovery.node_list()).any(|node| !recovery.is_up(node));
    if has_lost_node && matches!(ending, Some(Ending::Unknown(_))) {
        return true;
    }
    let ids = recovery.node_list().ids();
    let mut nodes = ids.filter_map(|id| Some((id, member(recovery.memory(id))?)));
    if reason == NOT_SERVED {
        return nodes.any(|(id, view)| is_alone(id, view, recovery));
    }
    let lacks_replicas = |(id, view): (NodeId, &Member)| {
        let replicas = count(views(recovery).values().filter(|it| it.master() == Some(id)));
        view.conf().has_slots(id) && replicas < config_of(id, recovery).min_replicas_to_write
    };
    reason == Refusal::NoReplicas.text() && nodes.any(lacks_replicas)
}
