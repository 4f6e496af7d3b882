//! A member: it spreads updates and detects failures, both in rounds.

mod epidemic;
mod swim;

use sim_engine::{Effects, Event, Never, Node, NodeId, NodeView, RoleClass, Standing, StepContext};

use super::config::{Admin, GossipConfig, Role};
use super::facts::Fact;
use super::message::{Alarm, Health, Message};
use epidemic::Epidemic;
use swim::Swim;

type Cx<'a> = StepContext<'a, Member>;
type Out = Effects<Member>;

/// A member. It has no disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Member {
    pub(super) epidemic: Epidemic,
    pub(super) swim: Option<Swim>,
}

impl Member {
    /// For the protocols that embed SWIM.
    pub(crate) fn is_dead(&self, member: NodeId) -> bool {
        self.swim.as_ref().is_some_and(|swim| swim.status(member).health == Health::Dead)
    }

    /// Forgets that a member is dead, for one that joins only now.
    pub(crate) fn admit(&mut self, member: NodeId) {
        if let Some(swim) = &mut self.swim {
            swim.admit(member);
        }
    }
}

fn peers(cx: &Cx<'_>) -> Vec<NodeId> {
    cx.node_list().ids().filter(|id| *id != cx.id()).collect()
}

impl Node for Member {
    type Config = GossipConfig;
    type Role = Role;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = ();
    type Command = Never;
    type Admin = Admin;
    type Fact = Fact;

    fn boot(cx: &Cx<'_>, (): &()) -> Self {
        Self { epidemic: Epidemic::default(), swim: cx.config().swim.then(Swim::default) }
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: Event<Self>, out: &mut Out) {
        if matches!(event, Event::Started | Event::Timer(Alarm::Round)) {
            out.set_timer(Alarm::Round, cx.config().round);
        }
        self.epidemic.step(cx, &event, out);
        if let Some(swim) = &mut self.swim {
            swim.step(cx, &event, out);
        }
    }

    fn standing(&self) -> Standing {
        let (role, class, epoch) = match &self.swim {
            Some(swim) if swim.suspects() => ("suspecting", RoleClass::Candidate, 2),
            Some(_) => ("server", RoleClass::Follower, 0),
            None if self.epidemic.versions.is_empty() => ("uninformed", RoleClass::Follower, 0),
            None if self.epidemic.rumors.is_empty() => ("informed", RoleClass::Decided, 1),
            None => ("spreading", RoleClass::Candidate, 2),
        };
        Standing { role, class, leads: false, epoch }
    }

    fn view(&self) -> NodeView {
        NodeView { cells: Vec::new(), rows: self.swim.as_ref().map_or_else(Vec::new, Swim::rows) }
    }
}
