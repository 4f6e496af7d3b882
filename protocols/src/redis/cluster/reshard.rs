//! The resharding tool. It keeps nothing on disk: after a crash the slot stays open until the same
//! command runs again.

use sim_engine::{Duration, Event, NodeId};

use super::facts::ClusterFact;
use super::mutants::CLOSE_EARLY;
use super::node::ONLY_MASTERS;
use crate::redis::message::Message;
use crate::redis::roles::Port;
use crate::redis::state::Reply;
use crate::redis::state::cluster::{ClusterCommand, Reshard, SlotState};
use crate::redis::{Cx, EventOf, Out};

/// The default of `--cluster-timeout`.
const TIMEOUT: Duration = Duration::secs(60);

/// The migration of a slot, and the command that waits for its reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Resharding {
    task: Reshard,
    source: NodeId,
    target: NodeId,
    step: Step,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Step {
    Importing,
    Migrating,
    ListKeys,
    /// With `true`, they replace those of the target.
    MoveKeys(Vec<Reply>, bool),
    /// The target comes first: its new epoch spreads the change even if the tool crashes then.
    AssignAtTarget,
    AssignAtSource,
}

impl Resharding {
    pub(super) fn begin(cx: &Cx<'_>, task: Reshard, out: &mut Out) -> Option<Self> {
        let find =
            |name| cx.node_list().find(name).filter(|it| !cx.node_list().node_spec(*it).is_client);
        let Some((source, target)) = find(&task.from).zip(find(&task.to)) else {
            return fail("`from` and `to` must name servers".to_owned(), out);
        };
        out.dial(target, Port::Migration);
        Some(Self { task, source, target, step: Step::Importing })
    }

    /// The number of the step, its receiver and its command.
    fn command(&self) -> (u32, NodeId, ClusterCommand) {
        let Reshard { slot, from, to, pipeline, .. } = self.task.clone();
        let set = |state, node| ClusterCommand::SetSlot(slot, state, node);
        match &self.step {
            Step::Importing => (1, self.target, set(SlotState::Importing, from)),
            Step::Migrating => (2, self.source, set(SlotState::Migrating, to)),
            Step::ListKeys => {
                (3, self.source, ClusterCommand::GetKeys(slot, pipeline.map_or(10, u16::from)))
            }
            Step::MoveKeys(keys, replaces) => {
                let keys = keys.iter().filter_map(|key| key.to_string().parse().ok()).collect();
                let timeout = TIMEOUT;
                let replaces = *replaces;
                (
                    4,
                    self.source,
                    ClusterCommand::Migrate { to, keys, timeout, replaces, copies: false },
                )
            }
            Step::AssignAtTarget => (5, self.target, set(SlotState::Node, to)),
            Step::AssignAtSource => (6, self.source, set(SlotState::Node, to)),
        }
    }

    /// Sends the command of the current step once its server is connected, and begins the next step
    /// at the reply. Returns `None` when the tool ends.
    pub(super) fn step(mut self, cx: &Cx<'_>, event: EventOf, out: &mut Out) -> Option<Self> {
        let (step, at, command) = self.command();
        match event {
            Event::LinkUp(link) if link.peer == at => {
                out.transmit(link, Message::Command { number: 0, command: command.into() });
            }
            Event::LinkDown { link, .. } if link.peer == at => {
                return fail(format!("no connection to {}", cx.node_list().name(at)), out);
            }
            Event::Received { link, message: Message::Reply { reply, .. } } if link.peer == at => {
                out.close(link);

                // A source that has lost its last slot is a replica by now.
                let is_replica =
                    |why: &String| self.step == Step::AssignAtSource && why.contains(ONLY_MASTERS);
                self.step = match (reply.error_text().filter(|why| !is_replica(why)), &self.step) {
                    (Some(why), Step::MoveKeys(keys, false))
                        if why.contains("BUSYKEY") && self.task.replace =>
                    {
                        Step::MoveKeys(keys.clone(), true)
                    }
                    // An earlier run ended before the last step.
                    (Some(why), _) if why.contains("already the owner") => Step::AssignAtSource,
                    (Some(why), _) => return fail(why, out),
                    (None, _) => {
                        ClusterFact::ReshardStep { step, at, command: command.to_string() }
                            .emit(out);
                        self.next(cx, reply, out)?
                    }
                };

                out.dial(self.command().1, Port::Migration);
            }
            _ => {}
        }
        Some(self)
    }

    /// Returns the step that follows a successful `reply`, or `None` after the last one
    /// (`clusterManagerMoveSlot` in `redis-cli`).
    ///
    /// The slot changes its owner only when the source has no key of it left: no client would be
    /// sent to such a key again.
    fn next(&self, cx: &Cx<'_>, reply: Reply, out: &mut Out) -> Option<Step> {
        if cx.mutant(CLOSE_EARLY) && matches!(self.step, Step::MoveKeys(..)) {
            // Bug: only the first batch of keys moves.
            return Some(Step::AssignAtTarget);
        }

        match self.step {
            // Open the slot, at the target first: it must accept what the source redirects.
            Step::Importing => Some(Step::Migrating),

            // List and move batches of keys, until the list is empty.
            Step::Migrating | Step::MoveKeys(..) => Some(Step::ListKeys),
            Step::ListKeys => match reply {
                Reply::List(keys) if !keys.is_empty() => Some(Step::MoveKeys(keys, false)),
                _ => Some(Step::AssignAtTarget),
            },

            // Assign the slot to the target, at both ends.
            Step::AssignAtTarget => Some(Step::AssignAtSource),
            Step::AssignAtSource => {
                ClusterFact::ReshardDone { slot: self.task.slot.into(), to: self.target }.emit(out);
                None
            }
        }
    }
}

fn fail(why: String, out: &mut Out) -> Option<Resharding> {
    ClusterFact::ReshardFailed { why }.emit(out);
    None
}
