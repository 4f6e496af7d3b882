//! `FAILOVER` is refused only for a cause, and hands over to its target (`failoverCommand`).

use sim_engine::{Duration, Instant, Look, Moment, NodeId, VecMap, Violation};

use super::stepped;
use crate::redis::admin::Admin;
use crate::redis::facts::is_reply_to;
use crate::redis::{Fact, ProcessFact, RedisNode};

/// What the commands and the facts of a server show since its start.
#[derive(Clone, Debug, Default)]
pub(super) struct Failovers {
    requests: Vec<Request>,
    is_master: bool,
    /// Whether each connected replica is online.
    replicas: VecMap<NodeId, bool>,
    stage: Stage,
    /// When the last `FAILOVER` was accepted.
    accepted_at: Instant,
}

#[derive(Clone, Debug)]
struct Request {
    /// The command, as its reply quotes it.
    line: String,
    target: Option<String>,
    has_valid_options: bool,
}

#[derive(Clone, Copy, Debug, Default)]
enum Stage {
    #[default]
    Idle,
    /// The master waits for this replica, or for any.
    Waiting(Option<NodeId>),
    /// It has followed its successor. The failover may have ended.
    HandingOver,
}

impl Failovers {
    pub(super) fn note_command(&mut self, command: &Admin) {
        let Admin::Failover { to, timeout, force } = command else { return };
        let may_force = to.is_some() && timeout.is_some();
        self.requests.push(Request {
            line: command.to_string(),
            target: to.clone(),
            has_valid_options: *timeout != Some(Duration::ZERO) && (may_force || !*force),
        });
    }

    pub(super) fn look(
        &mut self,
        look: &Look<'_, RedisNode>,
        started_at: Instant,
    ) -> Result<(), Violation> {
        if look.config().cluster.enabled {
            return Ok(());
        }
        if look.moment == Moment::Boot {
            self.is_master = stepped(look).is_some_and(|server| server.master().is_none());
        }
        for (event, fact) in look.facts() {
            if !self.requests.is_empty()
                && !self.may_lack_evidence(look, fact, started_at)
                && let Some(why) = self.defect(look, fact)
            {
                return Err(Violation::new(why, [event]));
            }
            self.note_fact(look.at, fact);
        }
        Ok(())
    }

    /// A failed sync can discard the earlier facts by which this one is judged.
    ///
    /// A refusal or the start of a failover is therefore not judged after any disk error since the
    /// start of the server. The target is not judged if the error occurs during that failover.
    fn may_lack_evidence(&self, look: &Look<'_, RedisNode>, fact: &Fact, start: Instant) -> bool {
        let machine = look.machine(look.node);
        match fact {
            Fact::Reply { .. } => false,
            Fact::Demoted { .. } => machine.had_disk_error(self.accepted_at),
            _ => machine.had_disk_error(start),
        }
    }

    fn note_fact(&mut self, at: Instant, fact: &Fact) {
        match fact {
            Fact::Continue { to: replica, .. } | Fact::ReplicaOnline { replica } => {
                self.replicas.insert(*replica, true);
            }
            Fact::FullResync { to, .. } => {
                self.replicas.insert(*to, false);
            }
            Fact::ReplicaLost { replica } => {
                self.replicas.remove(replica);
            }
            Fact::Promoted { .. } => self.is_master = true,
            Fact::Demoted { .. } | Fact::ReplicaOf { .. } => {
                self.is_master = false;
                if matches!(self.stage, Stage::Waiting(_)) {
                    self.stage = Stage::HandingOver;
                }
            }
            Fact::FailoverRequested { target } => {
                self.stage = Stage::Waiting(*target);
                self.accepted_at = at;
            }
            Fact::LinkUp { .. } | Fact::Process(ProcessFact::FailoverAborted) => {
                self.stage = Stage::Idle;
            }
            _ => {}
        }
    }

    fn defect(&self, look: &Look<'_, RedisNode>, fact: &Fact) -> Option<String> {
        let name = look.node_list().name(look.node);
        let accepted = || format!("{name} accepts a FAILOVER that it must refuse");
        match (fact, self.stage) {
            (Fact::FailoverRequested { .. }, Stage::Waiting(_)) => Some(accepted()),
            (Fact::FailoverRequested { target }, _) => {
                (!self.can_hand_over(*target)).then(accepted)
            }
            (Fact::Reply { text }, _) => (!self.request(text)?.has_valid_options).then(accepted),
            (Fact::CommandRefused { text, why }, Stage::Idle)
                if why.starts_with("ERR FAILOVER") =>
            {
                let request = self.request(text)?;
                let target = match &request.target {
                    Some(target) => Some(look.node_list().find(target)?),
                    None => None,
                };
                let is_possible = request.has_valid_options && self.can_hand_over(target);
                is_possible.then(|| format!("{name} refuses FAILOVER without a cause"))
            }
            (Fact::Demoted { to }, Stage::Waiting(Some(target))) if *to != target => {
                let other = look.node_list().name(*to);
                Some(format!("{name} hands over to {other}, which is not the target of FAILOVER"))
            }
            _ => None,
        }
    }

    /// Returns the command of a reply, unless it is ambiguous: a timeout below 1 ms reads as 0.
    fn request(&self, reply: &str) -> Option<&Request> {
        let mut matching = self.requests.iter().filter(|it| is_reply_to(reply, &it.line));
        let first = matching.next()?;
        matching.all(|it| it.has_valid_options == first.has_valid_options).then_some(first)
    }

    fn can_hand_over(&self, target: Option<NodeId>) -> bool {
        let is_online = |node: NodeId| self.replicas.get(&node) == Some(&true);
        self.is_master && !self.replicas.is_empty() && target.is_none_or(is_online)
    }
}
