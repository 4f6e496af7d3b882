//! Liveness properties: the progress of Raft after a majority has recovered (section 5.4.3 of the
//! paper: "as long as the system satisfies the timing requirement").

use std::sync::Arc;

use sim_engine::{Duration, Invariant, Look, NodeId, Phase, Reads, Recovery, Violation};

use super::server;
use crate::kit::{RecoveringService, RecoveryWatch, impairment, too_slow, with_clients};
use crate::raft::config::{Profile, RaftConfig};
use crate::raft::facts::Fact;
use crate::raft::server::Role;
use crate::raft::server::Server;
use crate::raft::state::Membership;
use crate::raft::{RaftNode, topics};

/// Time limit of an election in maximum election timeouts, including split votes.
const ELECTIONS: u64 = 6;
/// The tolerated message loss per million.
const LOSS_MAX: u32 = 50_000;

/// The configuration of the most up-to-date log, if it is not joint. Other servers may lag.
pub(super) fn settled_members(recovery: &Recovery<'_, RaftNode>) -> Option<Arc<Membership>> {
    let servers = recovery.node_list().ids().filter_map(|id| recovery.memory(id)?.server());
    let newest = servers.max_by_key(|it| (it.durable.log.last_term(), it.durable.log.last_index()));
    let (_, members) = newest?.configs.latest();
    (!members.is_joint()).then(|| Arc::clone(members))
}

/// Raft requires a majority of voters that run with working disks and are connected in both
/// directions, no other server with partial connectivity, and messages that are fast compared to
/// election timeouts.
impl RecoveringService for Server {
    fn members(recovery: &Recovery<'_, RaftNode>) -> Vec<NodeId> {
        settled_members(recovery).map_or_else(Vec::new, |members| members.all_nodes())
    }

    fn suspension(recovery: &Recovery<'_, RaftNode>) -> Option<String> {
        let Some(members) = settled_members(recovery) else {
            return Some("the configuration is changing".to_owned());
        };
        removed(recovery, &members)
            .or_else(|| disturbance(recovery, members.voters()))
            .or_else(|| slow_timing(recovery))
            .or_else(|| unapplied_configuration(recovery))
    }
}

/// In etcd a configuration takes effect when it is applied, and votes carry no commit index. A
/// server that misses the commit can need the vote of a longer log that cannot win either
/// (etcd-io/etcd#12359). Applies only if no server can win an election.
fn unapplied_configuration(recovery: &Recovery<'_, RaftNode>) -> Option<String> {
    if recovery.config().profile != Profile::Etcd || recovery.phase != Phase::Ends {
        return None;
    }
    let server = |id| recovery.memory(id)?.server();
    let core = || recovery.window.core.iter().filter_map(|id| Some((*id, server(*id)?)));
    let can_win = core().any(|(id, candidate)| {
        let (term, index) = (candidate.durable.log.last_term(), candidate.durable.log.last_index());
        let votes = |voter| {
            recovery.are_connected(id, voter)
                && server(voter).is_some_and(|it| it.durable.log.is_up_to_date(term, index))
        };
        candidate.members.is_voter(id) && candidate.members.is_quorum(votes)
    });
    let (id, _) = core().find(|(_, it)| it.configs.latest().0 > it.commit && !can_win)?;
    let name = recovery.node_list().name(id);
    Some(format!(
        "{name} has not applied its last configuration, and no server can win an election"
    ))
}

/// A removed server that can disrupt elections.
fn removed(recovery: &Recovery<'_, RaftNode>, members: &Membership) -> Option<String> {
    let is_removed = |id: &NodeId| match recovery.memory(*id) {
        Some(RaftNode::Server(server)) => server.is_promotable() && !members.is_voter(*id),
        Some(RaftNode::Client(_)) | None => false,
    };
    let id = recovery.node_list().ids().find(is_removed)?;
    let name = recovery.node_list().name(id);
    (!recovery.config().check_quorum)
        .then(|| format!("{name} is removed and can disrupt elections without CheckQuorum"))
}

/// What is wrong with the voters and their connections.
fn disturbance(recovery: &Recovery<'_, RaftNode>, voters: &[NodeId]) -> Option<String> {
    let (core, others): (Vec<NodeId>, Vec<NodeId>) =
        voters.iter().partition(|id| recovery.window.core.contains(id));
    if core.len() * 2 <= voters.len() {
        let (n, of) = (core.len(), voters.len());
        return Some(format!("only {n} of {of} servers recovered, not a majority"));
    }
    if let Some(why) = impairment(recovery, &core) {
        return Some(why);
    }
    let core = with_clients(recovery, &core);
    let is_impaired = |one: NodeId, two: NodeId| !recovery.are_connected(one, two);
    let is_whole =
        |id: NodeId| recovery.is_well(id) && core.iter().all(|member| !is_impaired(id, *member));
    let is_silent = |id: NodeId| core.iter().all(|member| recovery.is_silent_for(id, *member));
    let partial = others.iter().find(|id| !is_whole(**id) && !is_silent(**id))?;
    Some(format!("{} is only partially connected", recovery.node_list().name(*partial)))
}

/// Why delays, loss or time limits are insufficient for the settings, if so.
fn slow_timing(recovery: &Recovery<'_, RaftNode>) -> Option<String> {
    let (config, link) = (recovery.config(), recovery.usual_link());
    let round = link.delay.longest().times(2) + recovery.usual_disk().sync.longest();
    if round + config.heartbeat_interval > config.election_timeout.min {
        let least = config.election_timeout.min;
        return Some(format!(
            "a reply can take {round}, but the minimum election timeout is {least}"
        ));
    }
    let ticks = |length: Duration| length.as_nanos().checked_div(config.tick.as_nanos());
    if config.tick > Duration::ZERO
        && ticks(config.election_timeout.min) == ticks(config.election_timeout.max)
    {
        return Some("all election timeouts have the same number of ticks".to_owned());
    }
    if config.client_give_up <= config.client_retry {
        return Some("clients give up before they try a second server".to_owned());
    }
    let operation = round + link.delay.longest().times(2);
    if let Some(why) = too_slow("an operation", operation, config.client_give_up) {
        return Some(why);
    }
    if link.loss > LOSS_MAX {
        return Some("the message loss is too high".to_owned());
    }
    let time = recovery.window.until.since(recovery.window.since);
    let need = config.election_timeout.max.times(ELECTIONS);
    (time < need).then(|| format!("an election can take {need}, but the time limit is {time}"))
}

/// A majority follows a leader within the time limit.
#[derive(Clone, Debug, Default)]
pub(super) struct ElectionLiveness {
    watch: RecoveryWatch,
    has_leader: bool,
    exercised: u64,
}

impl ElectionLiveness {
    /// Returns true if a majority follows this leader.
    fn is_followed<'a>(memory: impl Fn(NodeId) -> Option<&'a RaftNode>, leader: NodeId) -> bool {
        let server = |id| memory(id)?.server();
        let Some(state) = server(leader) else { return false };
        if !matches!(state.role, Role::Leader(_)) {
            return false;
        }
        let term = state.durable.term;
        state.members.is_quorum(|id| {
            server(id)
                .is_some_and(|server| server.durable.term == term && server.leader == Some(leader))
        })
    }
}

impl Invariant<RaftNode> for ElectionLiveness {
    fn name(&self) -> &'static str {
        "election-liveness"
    }

    /// A server emits a fact when it follows a new leader.
    fn reads(&self, _: &RaftConfig) -> Reads {
        Reads::facts(topics::ROLES)
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        if self.watch.is_on() && !self.has_leader {
            let leader = server(look, look.node).and_then(|server| server.leader);
            self.has_leader =
                leader.is_some_and(|leader| Self::is_followed(|id| look.memory(id), leader));
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RaftNode>) -> Result<(), Violation> {
        // An established leader emits no new facts.
        let is_followed = |id: NodeId| Self::is_followed(|id| recovery.memory(id), id);
        let is_led = recovery.node_list().ids().any(is_followed);
        self.has_leader = is_led || self.has_leader && recovery.phase != Phase::Begins;
        if !self.watch.is_due(recovery) {
            return Ok(());
        }
        self.exercised += 1;
        if self.has_leader {
            return Ok(());
        }
        let since = self.watch.since();
        let why = format!("no majority followed a leader since the recovery at {since}");
        Err(Violation::new(why, [recovery.event]))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// Every recovered server learns about all commits before the recovery.
#[derive(Clone, Debug, Default)]
pub(super) struct FollowersCatchUp {
    watch: RecoveryWatch,
    committed: u64,
    target: u64,
    behind: u64,
    exercised: u64,
}

impl Invariant<RaftNode> for FollowersCatchUp {
    fn name(&self) -> &'static str {
        "followers-catch-up"
    }

    fn reads(&self, _: &RaftConfig) -> Reads {
        Reads::facts(topics::COMMITS)
    }

    fn look(&mut self, look: &Look<'_, RaftNode>) -> Result<(), Violation> {
        for (_, fact) in look.facts() {
            if let Fact::Committed { index, .. } = fact {
                self.committed = self.committed.max(*index);
            }
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RaftNode>) -> Result<(), Violation> {
        let commit_of = |id: &NodeId| Some(recovery.memory(*id)?.server()?.commit);
        let is_behind = |id: &&NodeId, target: u64| commit_of(id).is_some_and(|at| at < target);
        let is_due = self.watch.is_due(recovery);
        let is_member = |id: &NodeId| self.watch.members().contains(id);
        let core: Vec<NodeId> = recovery.window.core.iter().copied().filter(is_member).collect();
        if recovery.phase == Phase::Begins {
            self.target = self.committed;
            let behind = core.iter().filter(|id| is_behind(id, self.target)).count();
            self.behind = u64::try_from(behind).unwrap_or(u64::MAX);
        }
        if !is_due {
            return Ok(());
        }
        self.exercised += self.behind;
        let Some(id) = core.iter().find(|id| is_behind(id, self.target)) else { return Ok(()) };
        let (name, target) = (recovery.node_list().name(*id), self.target);
        let why = format!("{name} has not learned that log index {target} is committed");
        Err(Violation::new(why, [recovery.event]))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
