//! The client: it caches the map and sends each request to an owner of the key.

use sim_engine::{Ending, Event};

use super::message::Message;
use super::mutants::KEEP_MAP;
use super::node::{Cx, Host, Out};
use super::roles::coordinator;
use super::state::Plan;
use crate::kit::{Answer, ClientOptions, EventOf, Next, Pending, Router, wrapped};

/// Routes by a map, which it fetches again after a refusal or a timeout.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct CachedMap {
    plan: Option<Plan>,
    /// The timeouts of the pending request. Each selects the next replica.
    timeouts: u64,
}

impl Router<Host> for CachedMap {
    fn boot(_: &Cx<'_>, _: &ClientOptions) -> Self {
        Self::default()
    }

    fn begin(&mut self, _: &Pending) {
        self.timeouts = 0;
    }

    fn timed_out(&mut self, _: &Pending) {
        self.timeouts += 1;
    }

    fn send(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        if self.plan.is_none() || self.timeouts > 0 {
            out.send(coordinator(cx.node_list()), Message::GetMap);
        }
        if let Some(plan) = &self.plan {
            let owners = plan.new.owners(pending.request.key());
            let owner = owners[wrapped(self.timeouts, owners.len())];
            out.send(owner, Message::Request(pending.request));
        }
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: EventOf<Host>,
        out: &mut Out,
    ) -> Next {
        let Event::Message { message, .. } = event else { return Next::Wait };
        let known = self.plan.as_ref().map_or(0, |plan| plan.stage.version);
        match message {
            Message::Map { .. } if known > 0 && cx.mutant(KEEP_MAP) => Next::Wait,
            Message::Map { plan } if plan.stage.version > known => {
                self.plan = Some(plan);
                Next::Send
            }
            Message::WrongOwner { version } if version > known => {
                out.send(coordinator(cx.node_list()), Message::GetMap);
                Next::Wait
            }
            Message::Response(it) if pending.is_some_and(|own| own.request.seq == it.seq) => {
                match it.answer {
                    Answer::Applied(reply) => Next::Finish(Ending::Ok(reply)),
                    Answer::Refused(why) => Next::Finish(Ending::Failed(why)),
                    Answer::Redirect(_) | Answer::Unknown(_) => Next::Wait,
                }
            }
            _ => Next::Wait,
        }
    }
}
