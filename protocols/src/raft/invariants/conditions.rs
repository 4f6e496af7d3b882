//! The conditions under which Raft makes progress after a recovery (section 5.4.3 of the paper: "as
//! long as the system satisfies the timing requirement").

use sim_engine::{Duration, NodeId, Phase};

use super::timing::Timing;
use crate::kit::{
    RecoveringService, impairment, left_behind, outside_disturbance, partial_connection,
    reply_limit, too_slow,
};
use crate::raft::RaftNode;
use crate::raft::config::Profile;
use crate::raft::server::Server;
use crate::raft::state::Membership;

pub(super) type Recovery<'a> = sim_engine::Recovery<'a, RaftNode>;

fn server<'a>(recovery: &Recovery<'a>, id: NodeId) -> Option<&'a Server> {
    recovery.memory(id)?.server()
}

/// The running server with the most up-to-date log.
fn newest<'a>(recovery: &Recovery<'a>) -> Option<&'a Server> {
    let servers = recovery.node_list().ids().filter_map(|id| server(recovery, id));
    servers.max_by_key(|server| (server.durable.log.last_term(), server.durable.log.last_index()))
}

/// The configuration of the most up-to-date log. Other servers may lag.
pub(super) fn latest_members<'a>(recovery: &Recovery<'a>) -> Option<&'a Membership> {
    Some(&newest(recovery)?.configs.latest().1)
}

/// The configuration that remains once a leader has left the latest one, if that is automatic.
fn final_members(recovery: &Recovery<'_>) -> Option<Membership> {
    let latest = latest_members(recovery)?;
    if latest.auto_leave() { latest.left().ok() } else { Some(latest.clone()) }
}

/// Beyond an election, a stable leader requires that no removed server deposes it.
pub(super) fn unstable_leader(recovery: &Recovery<'_>) -> Option<String> {
    no_election(recovery).or_else(|| {
        let config = recovery.config();
        let is_protected =
            config.keeps_leader() || config.pre_vote && config.profile == Profile::Paper;
        if is_protected {
            return None;
        }
        let name = recovery.node_list().name(outsider(recovery)?);
        Some(format!("{name} is removed and can disrupt elections without CheckQuorum"))
    })
}

/// Replies to clients require a stable leader whose majority soon has its log.
impl RecoveringService for Server {
    fn members(recovery: &Recovery<'_>) -> Vec<NodeId> {
        final_members(recovery).map_or_else(Vec::new, |members| members.all_nodes())
    }

    fn suspension(recovery: &Recovery<'_>) -> Option<String> {
        unstable_leader(recovery)
            .or_else(|| Some(Timing::of(recovery).obstacle_to_clients()?.why))
            .or_else(|| lagging_majority(recovery))
            .or_else(|| too_slow("a reply", Timing::of(recovery).search(), reply_limit(recovery)))
    }

    fn hindrance(recovery: &Recovery<'_>) -> Option<String> {
        let voters = latest_members(recovery)?.voters();
        let (core, others): (Vec<NodeId>, Vec<NodeId>) =
            voters.iter().partition(|id| recovery.window.core.contains(id));
        outside_disturbance(recovery, &core, &others)
    }
}

/// An election requires a majority of voters that run with working disks and are connected in both
/// directions, no other server with partial connectivity, and messages that are fast compared to
/// election timeouts.
pub(super) fn no_election(recovery: &Recovery<'_>) -> Option<String> {
    let Some(members) = latest_members(recovery) else {
        return Some("no server is running".to_owned());
    };
    let timing = Timing::of(recovery);
    let outgoing = members.is_joint().then_some(members.outgoing());
    let election = backoff(recovery) + timing.usual_election();
    disturbance(recovery, members.voters())
        .or_else(|| disturbance(recovery, outgoing?))
        .or_else(|| Some(timing.obstacle_to_elections()?.why))
        .or_else(|| too_slow("an election", election, recovery.window.length()))
        .or_else(|| unapplied_configuration(recovery))
        .or_else(|| missed_configuration(recovery))
        .or_else(|| outrun_candidates(recovery))
        .or_else(|| race_for_terms(recovery))
}

/// The time for which the streams of etcd stay stalled after the faults have ended.
pub(super) fn backoff(recovery: &Recovery<'_>) -> Duration {
    if recovery.config().stream_timeout().is_none() {
        return Duration::ZERO;
    }
    let core = &recovery.window.core;
    let routes = core.iter().flat_map(|from| core.iter().map(move |to| [*from, *to]));
    let last = routes.filter_map(|[from, to]| recovery.blocked_until(from, to)).max();
    last.map_or(Duration::ZERO, |until| until.since(recovery.window.since))
}

/// A removed server that has not learned of its removal, and therefore starts elections.
pub(super) fn outsider(recovery: &Recovery<'_>) -> Option<NodeId> {
    outsiders(recovery).next().map(|server| server.id)
}

fn outsiders<'a>(recovery: &Recovery<'a>) -> impl Iterator<Item = &'a Server> {
    let members = latest_members(recovery);
    let is_removed = move |id| members.is_some_and(|members| !members.is_voter(id));
    let servers = recovery.node_list().ids().filter_map(|id| server(recovery, id));
    servers.filter(move |server| server.is_promotable() && is_removed(server.id))
}

/// No command is committed before a majority has all earlier entries. Their transfer may take half
/// of the time limit at most, as new commands arrive meanwhile.
fn lagging_majority(recovery: &Recovery<'_>) -> Option<String> {
    if recovery.phase != Phase::Begins {
        return None;
    }
    let stored = latest_members(recovery)?.committed(|id| {
        if recovery.window.core.contains(&id) { common_prefix(recovery, id) } else { 0 }
    });
    let missing = newest(recovery)?.durable.log.last_index().saturating_sub(stored);
    let need = Timing::of(recovery).replication(missing).times(2);
    too_slow("the transfer of the log", need, recovery.window.length())
}

/// The last index up to which the disk of a server has the most up-to-date log.
pub(super) fn common_prefix(recovery: &Recovery<'_>, id: NodeId) -> u64 {
    let Some(newest) = newest(recovery) else { return 0 };
    let wanted = &newest.durable.log;
    let log = &recovery.durable(id).log;
    let mut indexes = (wanted.start().index..=wanted.last_index().min(log.last_index())).rev();
    let is_common = |index: &u64| log.term_at(*index) == wanted.term_at(*index);
    // A snapshot replaces the entries before the start of the log.
    indexes.find(is_common).unwrap_or(wanted.start().index)
}

/// In etcd a configuration takes effect when it is applied, and votes carry no commit index. A
/// server that misses the commit can need the vote of a longer log that cannot win either
/// (etcd-io/etcd#12359). Applies only if no server can win an election.
fn unapplied_configuration(recovery: &Recovery<'_>) -> Option<String> {
    if recovery.config().profile != Profile::Etcd || recovery.phase != Phase::Ends {
        return None;
    }
    if recovered(recovery).any(|candidate| can_win(candidate, recovery, |_| true)) {
        return None;
    }
    let behind = recovered(recovery).find(|server| server.configs.latest().0 > server.commit)?;
    let name = recovery.node_list().name(behind.id);
    Some(format!(
        "{name} has not applied its last configuration, and no server can win an election"
    ))
}

/// A leader can be lost before the others have the same configuration as it has. A candidate then
/// needs the votes of a majority in its own. This only applies at the end, because the missing
/// entries may still arrive.
fn missed_configuration(recovery: &Recovery<'_>) -> Option<String> {
    if recovery.phase != Phase::Ends {
        return None;
    }

    let has_recovered = |voter: &Server| recovery.window.core.contains(&voter.id);
    let can_lead = |it: &Server| it.is_promotable() && has_votes(it, recovery, has_recovered);
    if recovered(recovery).any(can_lead) {
        return None;
    }

    let (index, members) = newest(recovery)?.configs.latest();
    // It either lacks that entry, or has a later configuration from a deposed leader.
    let differs = |it: &&Server| common_prefix(recovery, it.id) < it.configs.latest().0.max(*index);
    let voter = recovered(recovery).filter(differs).find(|it| members.is_voter(it.id))?;
    let name = recovery.node_list().name(voter.id);
    Some(format!("{name} has a different configuration, and no recovered server can be elected"))
}

/// etcd ignores a request for a vote with an old term (`raft.Step`). A server with an old
/// configuration raises the terms of the voters that it knows as fast as a candidate that it does
/// not know raises its own. Applies only if every server that could win is behind in such a race.
fn outrun_candidates(recovery: &Recovery<'_>) -> Option<String> {
    if recovery.config().profile != Profile::Etcd || recovery.config().pre_vote {
        return None;
    }
    let rival_of = |candidate: &Server| {
        let is_not_ahead = |voter: &Server| voter.durable.term <= candidate.durable.term;
        // A leader can still reach a rival that is a member, so that counts only at the end.
        let members = recovered(recovery).filter(|member| {
            recovery.phase == Phase::Ends
                && member.is_promotable()
                && member.durable.term > candidate.durable.term
        });
        let mut rivals = outsiders(recovery).chain(members);
        let rival = rivals.find(|rival| !rival.members.is_voter(candidate.id))?;
        if can_win(candidate, recovery, is_not_ahead) { None } else { Some(rival) }
    };
    let eligible = recovered(recovery).filter(|candidate| can_win(candidate, recovery, |_| true));
    let rivals: Vec<&Server> = eligible.map(rival_of).collect::<Option<_>>()?;
    let name = recovery.node_list().name(rivals.first()?.id);
    Some(format!("{name} has old members and keeps the voters in later terms than candidates"))
}

/// A server sends no requests to a candidate that isn't a voter in its configuration, so that
/// candidate only learns its term from a refusal. An election is slow if every server that could
/// win needs the vote of such a rival. With PreVote, rivals don't raise their terms.
fn race_for_terms(recovery: &Recovery<'_>) -> Option<String> {
    if recovery.config().pre_vote {
        return None;
    }

    let rivals_of = |candidate: &Server| {
        let is_rival = |voter: &&Server| {
            voter.id != candidate.id
                && voter.is_promotable()
                && !voter.members.is_voter(candidate.id)
        };
        let count = recovered(recovery).filter(is_rival).count();
        let is_delayed = count > 0 && !has_votes(candidate, recovery, |voter| !is_rival(&voter));
        is_delayed.then_some(count)
    };
    let can_lead = |it: &&Server| it.is_promotable() && has_votes(it, recovery, |_| true);
    let counts: Vec<usize> =
        recovered(recovery).filter(can_lead).map(rivals_of).collect::<Option<_>>()?;

    match Timing::of(recovery).unlucky_race(counts.into_iter().min()?) {
        Some(race) => too_slow("an election", backoff(recovery) + race, recovery.window.length()),
        None => {
            Some("a server with a different configuration can outrun every candidate".to_owned())
        }
    }
}

fn recovered<'a>(recovery: &Recovery<'a>) -> impl Iterator<Item = &'a Server> {
    recovery.window.core.iter().filter_map(|id| server(recovery, *id))
}

/// Returns `true` if a candidate is a voter, and gets enough votes from the voters that `listen`.
fn can_win(candidate: &Server, recovery: &Recovery<'_>, listen: impl Fn(&Server) -> bool) -> bool {
    candidate.members.is_voter(candidate.id) && has_votes(candidate, recovery, listen)
}

/// Returns `true` if the log of a candidate suffices for a quorum of the voters that `listen`.
fn has_votes(
    candidate: &Server,
    recovery: &Recovery<'_>,
    listen: impl Fn(&Server) -> bool,
) -> bool {
    let log = &candidate.durable.log;
    let grants = |voter: &Server| {
        listen(voter) && voter.durable.log.is_up_to_date(log.last_term(), log.last_index())
    };
    let votes =
        |id| recovery.are_connected(candidate.id, id) && server(recovery, id).is_some_and(grants);
    candidate.members.is_quorum(votes)
}

/// What is wrong with the voters and their connections.
fn disturbance(recovery: &Recovery<'_>, voters: &[NodeId]) -> Option<String> {
    let (core, others): (Vec<NodeId>, Vec<NodeId>) =
        voters.iter().partition(|id| recovery.window.core.contains(id));
    if core.len() * 2 <= voters.len() {
        let n = core.len();
        let of = voters.len();
        return left_behind(recovery, voters.iter().copied(), "servers")
            .or_else(|| Some(format!("only {n} of {of} servers recovered, not a majority")));
    }
    impairment(recovery, &core).or_else(|| partial_connection(recovery, &core, &others))
}
