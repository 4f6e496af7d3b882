//! What a server waits for, for the explanation of outages.

use sim_engine::{NodeId, Wait, WaitKind};

use super::{Cx, Out, Role, Server};
use crate::kit::{caption, lack_of_voters};
use crate::raft::config::Profile;
use crate::raft::roles::Alarm;

impl Server {
    pub(in crate::raft) fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<Wait> {
        let config = cx.config();
        let pause = |what| Wait::new(WaitKind::Pause, what);
        match alarm {
            Alarm::Election => Some(self.election_wait(cx)),
            Alarm::Heartbeat | Alarm::Tick if matches!(self.role, Role::Leader(_)) => {
                let wait = pause(caption!("{node} waits until its next heartbeat"));
                Some(match config.profile {
                    Profile::Etcd => {
                        wait.by_millis("heartbeat-interval", config.heartbeat_period())
                    }
                    Profile::Paper => wait.by_time("heartbeat_interval", config.heartbeat_period()),
                })
            }
            Alarm::Tick => Some(
                pause(caption!("{node} waits until its next tick"))
                    .by_millis("heartbeat-interval", config.heartbeat_period()),
            ),
            Alarm::CheckQuorum => Some(by_election_timeout(
                cx,
                Wait::new(WaitKind::Deadline, caption!("{node} waits for replies of a majority")),
            )),
            Alarm::Heartbeat | Alarm::Transfer | Alarm::Retry | Alarm::GiveUp => None,
        }
    }

    pub(super) fn election_wait(&self, cx: &Cx<'_>) -> Wait {
        let wait = match (&self.role, self.leader) {
            (Role::PreCandidate(_) | Role::Candidate(_), _) => {
                Wait::new(WaitKind::Attempt, caption!("{node} waits for votes"))
            }
            (_, Some(peer)) => Wait::new(
                WaitKind::Deadline,
                caption!("{node} waits for a heartbeat of {peer}", peer),
            ),
            (_, None) => Wait::new(WaitKind::Attempt, caption!("{node} waits for a leader")),
        };
        by_election_timeout(cx, wait)
    }

    /// A leader that has committed nothing for an election timeout names those that follow it.
    pub(super) fn explain_stall(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let is_behind = self.commit < self.durable.log.last_index();
        let earlier = leadership.stall.filter(|(commit, _)| *commit == self.commit);
        leadership.stall = is_behind.then(|| earlier.unwrap_or((self.commit, cx.monotonic())));
        out.explain_wait(|| {
            let Role::Leader(leadership) = &self.role else { return None };
            let (_, since) = leadership.stall?;
            let follows = |id| id == self.id || leadership.matched(self.id, id) > self.commit;
            let is_long = cx.monotonic().since(since) >= cx.config().election_timeout.min;
            (is_long && !self.members.is_quorum(follows)).then(|| self.lack_of_voters(follows))
        });
    }

    pub(super) fn lack_of_voters(&self, takes_part: impl Fn(NodeId) -> bool) -> Wait {
        let mut voters = self.other_voters();
        voters.push(self.id);
        voters.sort_unstable();
        lack_of_voters(voters, takes_part)
    }
}

fn by_election_timeout(cx: &Cx<'_>, wait: Wait) -> Wait {
    let timeout = cx.config().election_timeout;
    match cx.config().profile {
        Profile::Etcd => wait.by_millis("election-timeout", timeout.min),
        Profile::Paper => wait
            .by("election_timeout", &format!("{}..{}", timeout.min.exact(), timeout.max.exact())),
    }
}
