//! Checks that a failed master has been replaced by the end of the run.
//!
//! Redis doesn't guarantee this, so a violation also says which rule has prevented the failover.
//! `known_limits/no_failover.rs` decides whether a real Sentinel would have been stuck as well.

use sim_engine::{
    Delivery, End, Instant, Invariant, Look, Meaning, NodeId, Reads, Recovery, VecMap, Violation,
};

use super::FAILED_MASTER_REPLACED;
use super::silence::PING_DELAY;
use crate::redis::RedisNode;
use crate::redis::admin::Admin;
use crate::redis::config::RedisConfig;
use crate::redis::events::{FAILOVERS, OPINIONS, SentinelEvent};
use crate::redis::evidence::server;
use crate::redis::facts::Fact;
use crate::redis::message::{ALL_HELLOS, PING_REPLIES, TRANSACTIONS, VOTE_REQUESTS, VOTES};
use crate::redis::sentinel::evidence::pongs::Pongs;
use crate::redis::sentinel::evidence::{PATIENCE, quorum, running, settings, votes_needed};
use crate::redis::sentinel::known_limits::no_failover::{Causes, MissedFailover};
use crate::redis::sentinel::{Phase, Sentinel};
use crate::redis::state::SubjectKind;

/// At the end no Sentinel waits for the replacement of a failed master. A violation names the rule
/// that prevented the failover.
#[derive(Clone, Debug, Default)]
pub struct FailedMasterReplaced {
    /// For each Sentinel whose last attempt found no replica, why it ruled out each of them.
    exclusions: VecMap<NodeId, String>,
    pongs: Pongs,
    causes: Causes,
    exercised: u64,
}

impl FailedMasterReplaced {
    /// Among the Sentinels that have waited too long for a failover, returns the one that has come
    /// closest to it. What stops that Sentinel is the most useful thing to report.
    fn furthest_waiting<'a>(
        &self,
        end: &End<'_, RedisNode>,
        sentinels: &[&'a Sentinel],
    ) -> Option<&'a Sentinel> {
        // A master that is still running has only failed if none of the Sentinels hears from it.
        let is_unanimous = sentinels.iter().all(|sentinel| self.is_waiting(end, sentinel));
        let waiting = sentinels.iter().copied().filter(|sentinel| {
            let is_master_down = end.memory(sentinel.master().node).is_none();
            self.is_waiting(end, sentinel) && (is_unanimous || is_master_down)
        });

        waiting.max_by_key(|sentinel| {
            let can_act = sentinel.tilt_since.is_none();
            (can_act, sentinel.failover().phase, sentinel.is_odown(), agreeing(sentinel))
        })
    }

    /// Returns `true` if the master of a Sentinel has been silent, down or loading for longer than
    /// a failover takes.
    fn is_waiting(&self, end: &End<'_, RedisNode>, sentinel: &Sentinel) -> bool {
        let is_replaced = sentinel.failover().phase >= Phase::ReconfSlaves;
        if is_replaced || has_only_late_replies(end, sentinel) {
            return false;
        }

        // The delivered replies show a silence even if the Sentinel hasn't noticed it.
        let master = sentinel.master();
        let down_after = settings(end, sentinel).sentinel.down_after;
        let silence = end.at.since(self.pongs.silent_since(sentinel.id, master.node));
        let is_silent = silence > down_after + PING_DELAY + PATIENCE;

        // The times that a Sentinel stores are by its own clock.
        let now = end.machine(sentinel.id).time_of_day;
        let too_long_loading_at = master.loading_since.map(|since| since + down_after);
        let down_since = master.down_since.or(too_long_loading_at);
        let is_down = down_since.is_some_and(|since| now.since(since) > PATIENCE);

        // In TILT, a silent master doesn't become SDOWN.
        let is_ignored = sentinel.tilt_since.is_some_and(|since| now.since(since) > PATIENCE)
            && master.link.silent_for(now) > down_after + PATIENCE;

        is_silent || is_down || is_ignored
    }
}

impl Invariant<RedisNode> for FailedMasterReplaced {
    fn name(&self) -> &'static str {
        FAILED_MASTER_REPLACED.name
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::facts(OPINIONS.and(FAILOVERS)).and(Causes::READS)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(
            ALL_HELLOS.and(TRANSACTIONS).and(VOTE_REQUESTS).and(VOTES).and(PING_REPLIES),
        )
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        self.causes.delivered(delivery);
        self.pongs.note(delivery);
    }

    fn commanded(&mut self, _: Instant, _: NodeId, command: &Admin) {
        self.causes.commanded(command);
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        self.causes.look(look);

        for (_, fact) in look.facts() {
            self.causes.record(look, fact);
            self.pongs.record(look, fact);

            match fact {
                Fact::Sentinel(SentinelEvent::SubjectivelyDown { of, .. }) => {
                    self.exercised += u64::from(of.kind == SubjectKind::Master);
                }
                Fact::Sentinel(SentinelEvent::NoGoodSlave { why, .. }) => {
                    self.exclusions.insert(look.node, why.clone());
                }
                Fact::Sentinel(SentinelEvent::TryFailover { .. }) => {
                    self.exclusions.remove(&look.node);
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, RedisNode>) -> Result<(), Violation> {
        self.causes.recovery(recovery);
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, RedisNode>) -> Result<(), Violation> {
        let up_to_date = up_to_date_sentinels(end);
        let Some(waiting) = self.furthest_waiting(end, &up_to_date) else { return Ok(()) };

        let exclusions = up_to_date.iter().find_map(|sentinel| self.exclusions.get(&sentinel.id));
        let missed = MissedFailover {
            end,
            waiting,
            up_to_date: &up_to_date,
            pongs: &self.pongs,
            last_attempt_found_none: exclusions.is_some(),
        };

        let master = end.node_list().name(waiting.master().node);
        let cause = match self.causes.epoch_with_two_masters(&missed) {
            Some(epoch) => format!("failovers overlapped: epoch {epoch} has two masters"),
            None => obstacle(waiting, &settings(end, waiting), exclusions),
        };
        let why = format!("no failover of {master}: {cause}{}", tilt_remark(end, &up_to_date));

        Err(Violation { exemption: self.causes.limit(&missed), ..Violation::new(why, []) })
    }

    fn meanings(&self) -> Vec<Meaning> {
        vec![Meaning::AboutSuspicions]
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

/// Returns `true` if the master of a Sentinel works, and only a delay of the network hides that.
fn has_only_late_replies(end: &End<'_, RedisNode>, sentinel: &Sentinel) -> bool {
    let master = sentinel.master();
    let is_master = server(end.memory(master.node)).is_some_and(|it| it.master().is_none());
    let is_working = is_master && !end.machine(master.node).is_paused();
    let has_moved = master.link.address != end.node_list().address(master.node);

    is_working && !has_moved && end.is_only_delayed(sentinel.id, master.node)
}

/// Returns the running Sentinels that have the latest configuration. The others may still be
/// watching a master that has already been replaced.
fn up_to_date_sentinels<'a>(end: &End<'a, RedisNode>) -> Vec<&'a Sentinel> {
    let latest = running(end).map(Sentinel::config_epoch).max();
    running(end).filter(|sentinel| Some(sentinel.config_epoch()) == latest).collect()
}

/// Returns a remark that names the Sentinels in TILT, or nothing if there are none.
fn tilt_remark(end: &End<'_, RedisNode>, sentinels: &[&Sentinel]) -> String {
    let in_tilt = sentinels.iter().filter(|sentinel| sentinel.tilt_since.is_some());
    let names: Vec<_> = in_tilt.map(|sentinel| end.node_list().name(sentinel.id)).collect();
    if names.is_empty() { String::new() } else { format!("; in TILT: {}", names.join(", ")) }
}

/// Returns how many Sentinels consider the master down, as far as this one knows.
fn agreeing(sentinel: &Sentinel) -> usize {
    1 + sentinel.peers().iter().filter(|peer| peer.says_down).count()
}

/// Names the rule that prevents the failover.
fn obstacle(sentinel: &Sentinel, config: &RedisConfig, exclusions: Option<&String>) -> String {
    let known = sentinel.voters();
    let reachable = 1 + sentinel.peers().iter().filter(|peer| !peer.instance.is_down()).count();
    let quorum = quorum(config);
    let needed = votes_needed(sentinel, config);
    let agree = agreeing(sentinel);
    let phase = sentinel.failover().phase;

    if sentinel.tilt_since.is_some() {
        "a Sentinel decides nothing for 30 s after a pause or a jump of its clock".to_owned()
    } else if phase > Phase::SelectSlave {
        "a Sentinel is elected, but no replica has reported role:master to it yet".to_owned()
    } else if !sentinel.master().is_down() && sentinel.master().loading_since.is_none() {
        "it is silent, but not SDOWN".to_owned()
    } else if !sentinel.master().is_down() {
        "it replies LOADING, which counts as a valid reply".to_owned()
    } else if !sentinel.is_odown() {
        let s = if agree == 1 { "s" } else { "" };
        format!("{agree} of {known} known Sentinels consider{s} it down, the quorum is {quorum}")
    } else if reachable < needed {
        let are = if reachable == 1 { "is" } else { "are" };
        format!("{reachable} of {known} known Sentinels {are} reachable, {needed} must vote")
    } else if let Some(exclusions) = exclusions {
        format!("no replica may be promoted, {exclusions}")
    } else if phase == Phase::SelectSlave {
        "a Sentinel is elected, but has not selected a replica yet".to_owned()
    } else if phase == Phase::WaitStart {
        let epoch = sentinel.failover().epoch;
        format!("a candidate of epoch {epoch} still waits for {needed} of {known} votes")
    } else {
        let pause = config.sentinel.failover_timeout.times(2);
        format!("the last attempt did not finish, and the next one begins {pause} after it")
    }
}
