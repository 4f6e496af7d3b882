//! The messages that a server must have received before it joins a leader, chooses an epoch or
//! begins it (`FastLeaderElection.checkLeader`, `Leader.getEpochToPropose` and `waitForEpochAck`).

use std::collections::BTreeSet;

use sim_engine::{Delivery, EventId, InvariantInfo, Look, NodeId, Reads, VecMap, Violation};

use super::epochs::EpochOrder;
use crate::kit::{Checked, FactInvariant};
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::facts::Fact;
use crate::zab::message::{Message, PeerState};
use crate::zab::roles::Ensemble;
use crate::zab::server::Phase;
use crate::zab::state::Zxid;

/// [`EpochOrder`], and the messages that lead to an epoch.
#[derive(Debug, Default)]
pub(super) struct Discovery {
    order: EpochOrder,
    attempts: VecMap<NodeId, Attempt>,
}

/// What a server has received since it began to look for a leader.
#[derive(Debug, Default)]
struct Attempt {
    /// The servers that have said that they lead.
    leaders: BTreeSet<NodeId>,
    /// Present from its own election on.
    candidacy: Option<Candidacy>,
}

#[derive(Debug)]
struct Candidacy {
    /// The current epoch and the last zxid with which the server was elected.
    history: (u64, Zxid),
    /// The highest accepted epoch that a learner has reported, with the delivery.
    reported: Option<(u64, EventId)>,
    /// The learners without a later history that have accepted the epoch for the first time.
    supporters: BTreeSet<NodeId>,
}

impl Candidacy {
    fn begin(zxid: Zxid, look: &Look<'_, ZabNode>) -> Option<Self> {
        // The disk lags behind the server's files while a write is not synced.
        let files = &look.memory(look.node)?.server()?.durable;
        let history = (files.current_epoch, zxid);
        Some(Self { history, reported: None, supporters: BTreeSet::new() })
    }

    fn check_phase(
        &self,
        phase: &str,
        epoch: u64,
        event: EventId,
        look: &Look<'_, ZabNode>,
    ) -> Result<(), Violation> {
        let name = look.node_list().name(look.node);
        if phase == Phase::Discovery.name()
            && let Some((accepted, report)) = self.reported
            && accepted >= epoch
        {
            let why = format!("{name} chose epoch {epoch}, but a learner had accepted {accepted}");
            return Err(Violation::new(why, [report, event]));
        }
        let supports = |id: NodeId| id == look.node || self.supporters.contains(&id);
        if phase == Phase::Synchronization.name()
            && !Ensemble::of(look.node_list()).is_quorum(supports)
        {
            let why = format!("{name} began epoch {epoch} before a quorum confirmed its history");
            return Err(Violation::new(why, [event]));
        }
        Ok(())
    }
}

impl Attempt {
    fn check(
        &mut self,
        fact: &Fact,
        event: EventId,
        look: &Look<'_, ZabNode>,
    ) -> Result<(), Violation> {
        match *fact {
            Fact::Looking { .. } => *self = Self::default(),
            Fact::Leading { zxid } => self.candidacy = Candidacy::begin(zxid, look),
            Fact::Following { leader, .. } if is_join(look) && !self.leaders.contains(&leader) => {
                let name = look.node_list().name(look.node);
                let leader = look.node_list().name(leader);
                let why = format!("{name} joined {leader}, which had not confirmed that it leads");
                return Err(Violation::new(why, [event]));
            }
            Fact::Phase { phase, epoch } => {
                let Some(candidacy) = &self.candidacy else { return Ok(()) };
                candidacy.check_phase(phase, epoch, event, look)?;
            }
            _ => {}
        }
        Ok(())
    }
}

/// A server joins an existing leader on a notification. The election of a new one ends on a timer.
fn is_join(look: &Look<'_, ZabNode>) -> bool {
    look.facts().any(|(_, fact)| matches!(fact, Fact::NotificationReceived { .. }))
}

impl Discovery {
    fn candidacy(&mut self, node: NodeId) -> Option<&mut Candidacy> {
        self.attempts.get_mut(&node)?.candidacy.as_mut()
    }
}

impl FactInvariant<ZabNode> for Discovery {
    const INFO: InvariantInfo = EpochOrder::INFO;
    const READS_DELIVERIES: bool = true;

    fn reads(config: &ZabConfig) -> Reads {
        EpochOrder::reads(config)
    }

    fn note_delivery(&mut self, delivery: &Delivery<'_, ZabNode>) {
        let Delivery { from, to, event, .. } = *delivery;
        match *delivery.message {
            Message::Notification(theirs) if theirs.state == PeerState::Leading => {
                self.attempts.entry(to).or_default().leaders.insert(from);
            }
            Message::FollowerInfo { accepted } => {
                let Some(candidacy) = self.candidacy(to) else { return };
                candidacy.reported = candidacy.reported.max(Some((accepted, event)));
            }
            Message::AckEpoch { current: Some(current), last, .. } => {
                let Some(candidacy) = self.candidacy(to) else { return };
                if (current, last) <= candidacy.history {
                    candidacy.supporters.insert(from);
                }
            }
            _ => {}
        }
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, ZabNode>) -> Checked {
        self.attempts.entry(look.node).or_default().check(fact, event, look)?;
        self.order.check(fact, event, look)
    }
}
