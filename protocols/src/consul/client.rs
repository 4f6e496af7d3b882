//! A client with its agent. Each lookup goes to a server.

use sim_engine::Ending;

use super::facts::Fact;
use super::message::{Query, Return, Timer};
use super::requests::Calls;
use super::serf::Serf;
use super::{Agent, Cx, Event, Out};
use crate::kit::{ClientOptions, Next, Pending, Router};
use crate::registry::{Admin, Consistency, reply};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Lookups {
    serf: Serf,
    calls: Calls,
}

fn mode(cx: &Cx<'_>) -> Consistency {
    cx.node_spec().role.consistency().unwrap_or(cx.config().consistency)
}

impl Router<Agent> for Lookups {
    fn boot(cx: &Cx<'_>, _: &ClientOptions) -> Self {
        Self { serf: Serf::boot(cx), calls: Calls::new(cx) }
    }

    fn send(&mut self, cx: &mut Cx<'_>, _: &Pending, out: &mut Out) {
        let has_limit = cx.config().age_limit(mode(cx)).is_some();
        let first_mode = if has_limit { Consistency::Stale } else { mode(cx) };
        self.calls.call(cx, &self.serf, Query::Lookup(first_mode), out);
    }

    fn wait(&self, cx: &Cx<'_>, timer: Timer) -> Option<sim_engine::Wait> {
        let Timer::Consul(alarm) = timer else { return None };
        alarm.wait(cx.config())
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        _: Option<&Pending>,
        event: Event,
        out: &mut Out,
    ) -> Next {
        if matches!(event, Event::Admin(Admin::Stop | Admin::Leave)) {
            out.halt();
        }
        let event = self.serf.step(cx, event, out);
        match event.and_then(|event| self.calls.step(cx, &self.serf, event, out)) {
            Some(Return::Instances { listed, age }) => {
                if let Some(limit) = cx.config().age_limit(mode(cx)).filter(|limit| age > *limit) {
                    out.emit(Fact::TooStale { age, limit });
                    self.calls.call(cx, &self.serf, Query::Lookup(Consistency::Default), out);
                    return Next::Wait;
                }
                Next::Finish(Ending::Ok(reply(cx.node_list(), &listed)))
            }
            Some(Return::NoLeader) => Next::Finish(Ending::Failed("no cluster leader")),
            Some(Return::LeadershipLost) => Next::Finish(Ending::Failed("leadership lost")),
            Some(Return::RpcFailed) => Next::Finish(Ending::Failed("rpc error")),
            Some(Return::Done) | None => Next::Wait,
        }
    }
}
