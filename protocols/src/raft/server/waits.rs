//! What a server waits for, for the explanation of outages.

use sim_engine::{NodeId, Wait, WaitKind};

use super::{Cx, Role, Server};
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
            _ => None,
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
