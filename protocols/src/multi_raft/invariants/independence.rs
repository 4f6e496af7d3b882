//! The invariant that groups do not affect each other.

use sim_engine::{
    Delivery, Duration, EventId, Instant, Invariant, Look, Moment, NodeId, Phase, Recovery,
    RoleClass, VecMap, Violation,
};

use crate::multi_raft::MultiRaftNode;
use crate::multi_raft::facts::Fact;
use crate::multi_raft::map::{GroupId, key_of};
use crate::multi_raft::message::Message;
use crate::multi_raft::roles::MultiRaftRole;
use crate::raft;
use crate::raft::facts::Upkeep;
use crate::raft::invariants::contacts::{Contacts, keeps_time, timeouts_before};

/// The number of maximum election timeouts without silence after which a group counts as stable.
const STABLE_TIMEOUTS: u64 = 2;
/// The maximum number of round trips of a command, including redirects and a map update.
const ROUNDS: u64 = 4;

/// A group with a healthy leader and a healthy majority is not affected by failures of other
/// groups: it keeps its leader and its term, and none of its commands waits for an election.
///
/// Checked during a recovery for the groups that were stable at its beginning, until a fault
/// affects their own replicas. At least one other group must have been unstable.
#[derive(Clone, Debug, Default)]
pub struct GroupsIndependent {
    /// The contacts between the replicas of each group.
    contacts: VecMap<GroupId, Contacts>,
    /// The groups that must stay stable.
    stable_groups: VecMap<GroupId, StableGroup>,
    exercised: u64,
}

/// A group that was stable at the beginning of a recovery.
#[derive(Clone, Debug)]
struct StableGroup {
    leader: NodeId,
    term: u64,
    /// The healthy replicas, including the leader.
    core: Vec<NodeId>,
    /// The replicas that cannot send.
    others: Vec<NodeId>,
    since: EventId,
    /// The begin of the recovery.
    began: Instant,
    /// The healthy replicas whose first sync in the recovery has not ended. It may have begun
    /// before, while their disk was slow.
    syncing: Vec<NodeId>,
    /// The end of the last such sync. Commands may wait until then.
    synced: Instant,
}

fn replica(node: Option<&MultiRaftNode>, group: GroupId) -> Option<&raft::Server> {
    match node? {
        MultiRaftNode::Server(server) => server.raft(group),
        MultiRaftNode::Client(_) => None,
    }
}

fn leads(server: &raft::Server) -> bool {
    server.standing().class == RoleClass::Leader
}

/// Returns the maximum interval between two heartbeats at a follower if none is lost.
fn heartbeat_limit(recovery: &Recovery<'_, MultiRaftNode>) -> Duration {
    recovery.config().raft.heartbeat_period() + recovery.usual_link().delay.longest()
}

impl GroupsIndependent {
    /// Returns the leader and the replicas of a group, if the group is stable.
    fn stable_group(
        &self,
        group: GroupId,
        recovery: &Recovery<'_, MultiRaftNode>,
    ) -> Option<StableGroup> {
        let config = recovery.config();
        let replicas = config.replica_ids(group, recovery.node_list());
        let (core, others): (Vec<NodeId>, Vec<NodeId>) =
            replicas.into_iter().partition(|id| recovery.window.core.contains(id));
        let memory = |id: &NodeId| replica(recovery.memory(*id), group);
        let leader = *core.iter().find(|id| memory(id).is_some_and(leads))?;
        let term = memory(&leader)?.standing().epoch;
        let settled = timeouts_before(recovery.at, STABLE_TIMEOUTS, &config.raft);
        let is_in_contact = |id: NodeId| {
            let contact = self.contacts.get(&group).and_then(|contacts| contacts.of(id, term));
            contact.is_some_and(|contact| {
                contact.has_heard(settled, recovery.at, &config.raft)
                    && contact.silence(recovery.at) <= heartbeat_limit(recovery)
            })
        };
        let follows = |id: &NodeId| {
            memory(id).is_some_and(|server| server.standing().epoch == term)
                && keeps_time(recovery.machine(*id), settled)
                && (*id == leader || is_in_contact(*id))
        };
        let syncing = core.clone();
        let began = recovery.at;
        let stable = StableGroup {
            leader,
            term,
            core,
            others,
            since: recovery.event,
            began,
            syncing,
            synced: began,
        };
        // Earlier messages of the silent replicas may still arrive.
        let is_older = |id: &NodeId| {
            recovery.durable(*id).groups.get(&group).is_none_or(|durable| durable.term <= term)
        };
        let is_stable = stable.core.len() > stable.others.len()
            && stable.core.iter().all(follows)
            && stable.others.iter().all(is_older);
        (is_stable && stable.is_well(recovery)).then_some(stable)
    }

    /// Checks that no command of a stable group took too long.
    fn check_commands(
        (group, stable): (GroupId, &StableGroup),
        recovery: &Recovery<'_, MultiRaftNode>,
    ) -> Result<(), Violation> {
        let config = recovery.config();
        let Some(limit) = command_limit(recovery, stable) else { return Ok(()) };
        let since = recovery.window.since.max(stable.synced);
        let until = recovery.window.until;
        for record in &recovery.history.operations {
            let is_own = key_of(&record.operation).map(|key| config.map.group_of(key));
            let end = record.ended.as_ref().map_or(until, |ended| ended.at);
            let waited = end.since(record.invoked_at.max(since));
            if is_own == Some(group) && end > since && waited > limit {
                let leader = recovery.node_list().name(stable.leader);
                let client = recovery.node_list().name(record.client);
                let why = format!(
                    "{group}: {client} waited {waited} for {}, although {leader} led a majority \
                     all the time",
                    record.operation
                );
                return Err(Violation::new(why, [record.invoked, recovery.event]));
            }
        }
        Ok(())
    }
}

/// Returns the maximum duration of a command: the client may contact every silent replica first.
/// `None` if the network is too slow to tell.
fn command_limit(recovery: &Recovery<'_, MultiRaftNode>, stable: &StableGroup) -> Option<Duration> {
    let config = &recovery.config().raft;
    let link = recovery.usual_link();
    let clients = recovery.node_list().iter().filter_map(|(_, node_spec)| match &node_spec.role {
        MultiRaftRole::Client(settings) => settings.retry,
        MultiRaftRole::Server {} => None,
    });
    let retry = clients.fold(config.client_retry, Duration::max);
    let round = link.delay.longest().times(2) + recovery.usual_disk().sync.longest().times(2);
    let silent = u64::try_from(stable.others.len()).unwrap_or(u64::MAX);
    // A request that a fault lost just before the recovery is repeated, too.
    (round.times(ROUNDS) <= config.client_retry)
        .then(|| retry.times(silent + 1) + round.times(ROUNDS))
}

impl StableGroup {
    fn note_sync(&mut self, look: &Look<'_, MultiRaftNode>) {
        if !look.synced.is_empty() && self.syncing.contains(&look.node) {
            self.syncing.retain(|id| *id != look.node);
            self.synced = look.at;
        }
    }

    /// Returns `true` if the replies of a majority have reached the leader without a gap. Otherwise
    /// CheckQuorum may depose it: replies were lost before the recovery, or wait for a slow disk.
    fn had_replies(&self, contacts: &Contacts, look: &Look<'_, MultiRaftNode>) -> bool {
        let config = &look.config().raft;
        let has_replied = |id: &&NodeId| {
            let contact = contacts.of(**id, self.term);
            **id == self.leader
                || contact.is_some_and(|contact| contact.has_replied(self.began, look.at, config))
        };
        let replied = self.core.iter().filter(has_replied).count();
        !config.check_quorum || replied * 2 > self.core.len() + self.others.len()
    }

    /// Returns `true` if the group has no fault: the healthy replicas and the clients are
    /// connected, and the others cannot send. With random message loss the result is always
    /// `false`.
    fn is_well(&self, recovery: &Recovery<'_, MultiRaftNode>) -> bool {
        let node_list = recovery.node_list();
        let clients =
            node_list.iter().filter(|(_, node_spec)| node_spec.is_client).map(|(id, _)| id);
        let all: Vec<NodeId> = self.core.iter().copied().chain(clients).collect();
        let are_connected = all.iter().all(|one| {
            self.core.iter().all(|two| one == two || recovery.are_connected(*one, *two))
        });
        let is_silent = |id: &NodeId| all.iter().all(|to| recovery.is_silent_for(*id, *to));
        // The last heartbeat before the faults ended may have been the last one from a silent
        // replica.
        let timeout = recovery.config().raft.shortest_timeout();
        are_connected
            && all.iter().all(|id| recovery.is_well(*id))
            && self.others.iter().all(is_silent)
            && recovery.usual_link().loss == 0
            && heartbeat_limit(recovery).times(2) <= timeout
    }
}

impl Invariant<MultiRaftNode> for GroupsIndependent {
    fn name(&self) -> &'static str {
        "groups-independent"
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, MultiRaftNode>) {
        if let Message::Raft { group, message } = delivery.message {
            let contacts = self.contacts.entry(*group).or_default();
            let config = &delivery.config().raft;
            contacts.record((delivery.from, delivery.to), message, delivery.at, config);
            contacts.record_leader(delivery.from, message, delivery.at, config);
        }
    }

    fn look(&mut self, look: &Look<'_, MultiRaftNode>) -> Result<(), Violation> {
        if look.moment == Moment::Crash {
            self.contacts.iter_mut().for_each(|(_, contacts)| contacts.interrupt(look.node));
        }
        if self.stable_groups.is_empty() {
            return Ok(());
        }
        self.stable_groups.iter_mut().for_each(|(_, stable)| stable.note_sync(look));
        for (_, fact) in look.facts() {
            if let Fact::Raft { group, fact: raft::Fact::Upkeep(upkeep) } = fact
                && matches!(upkeep, Upkeep::Transfer { .. } | Upkeep::MembersChanged { .. })
            {
                // An administrator requested the change.
                self.stable_groups.remove(group);
            }
        }
        self.stable_groups.retain(|group, stable| {
            let has_resigned = |leader: &raft::Server| !leads(leader);
            let contacts = self.contacts.get(group);
            !replica(look.memory(stable.leader), *group).is_some_and(has_resigned)
                || contacts.is_some_and(|contacts| stable.had_replies(contacts, look))
        });
        for (group, stable) in self.stable_groups.iter() {
            if !stable.core.contains(&look.node) {
                continue;
            }
            let Some(server) = replica(look.memory(look.node), *group) else { continue };
            let has_ended = look.node == stable.leader && !leads(server);
            if server.standing().epoch > stable.term || has_ended {
                let name = |id| look.node_list().name(id);
                let node = name(look.node);
                let leader = name(stable.leader);
                let term = stable.term;
                let why = format!(
                    "{group}: {node} left term {term}, although the group had no fault: \
                     {leader} was in contact with a majority all the time"
                );
                return Err(Violation::new(why, [stable.since, look.event]));
            }
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, MultiRaftNode>) -> Result<(), Violation> {
        if recovery.phase == Phase::Begins {
            let groups = recovery.config().groups();
            let stable =
                groups.filter_map(|group| Some((group, self.stable_group(group, recovery)?)));
            self.stable_groups = stable.collect();
            if self.stable_groups.len() == recovery.config().groups.len() {
                // All groups are stable, so nothing is tested.
                self.stable_groups.clear();
            }
        }
        self.stable_groups.retain(|_, stable| stable.is_well(recovery));
        if recovery.phase == Phase::Ends {
            for (group, stable) in std::mem::take(&mut self.stable_groups) {
                self.exercised += 1;
                Self::check_commands((group, &stable), recovery)?;
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
