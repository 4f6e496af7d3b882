//! Splits each outage into its waits and faults. `docs/reference/outages.md` has the method.
//!
//! - A **part** is an interval of an outage with one **reason**. The parts cover the outage.
//! - The **walk** goes backward from the reply that ends the outage, from each event to its cause,
//!   and **claims** the time that it passes for a reason. A **hop** is a message on that way.
//! - A **change** is an event after which an attempt can succeed, such as a new leader. There the
//!   walk leaves the causes of the attempt, and begins a new **leg**.
//! - A **hindrance** is a fault, or the time in which a node is down.
//! - An **obstacle** is what a protocol declares when it cannot go on: a **lack** of voters or
//!   replicas, or a **rule** that refuses. The time in which one lasts is a **standstill**.

mod endless;
mod faults;
mod landmarks;
mod majority;
mod reason;
mod standstill;
#[cfg(test)]
mod tests;
mod validity;
mod walk;

pub(crate) use landmarks::is_open_lack;
pub(crate) use reason::{Kind, Reason};

use sim_engine::{Ending, Key, Operation, Outage, TraceEvent};

use self::landmarks::Landmarks;
use self::walk::Walk;
use super::{Op, Scene, Window};
use crate::report::Report;
use crate::sort::Sort;

/// An interval of an outage with one reason.
#[derive(Clone, Debug)]
pub(crate) struct Part {
    pub(crate) span: Window,
    pub(crate) reason: Reason,
}

impl Part {
    /// Replaces a period of this part by another one.
    fn around(self, inner: Self) -> Vec<Self> {
        let earlier = Self { span: Window { to: inner.span.from, ..self.span }, ..self.clone() };
        let later = Self { span: Window { from: inner.span.to, ..self.span }, ..self };
        [earlier, inner, later].into_iter().filter(|part| part.span.nanos() > 0).collect()
    }
}

/// All the time of an outage with one reason.
#[derive(Clone, Debug)]
pub(crate) struct Share<'p> {
    pub(crate) nanos: u64,
    pub(crate) reason: &'p Reason,
}

/// An outage, with parts that cover it without a gap.
#[derive(Clone, Debug)]
pub(crate) struct Explained {
    pub(crate) outage: Outage,
    pub(crate) parts: Vec<Part>,
}

impl Explained {
    /// The reasons in the order of their first parts.
    pub(crate) fn shares(&self) -> Vec<Share<'_>> {
        let mut shares: Vec<Share<'_>> = Vec::new();
        for part in &self.parts {
            match shares.iter_mut().find(|share| *share.reason == part.reason) {
                Some(share) => share.nanos += part.span.nanos(),
                None => shares.push(Share { nanos: part.span.nanos(), reason: &part.reason }),
            }
        }
        shares
    }
}

/// The outages of a run, by time.
pub(crate) fn of(report: &Report) -> Vec<Explained> {
    let outages = report.outcome.outages(&report.trace, report.refusals);
    if outages.is_empty() {
        return Vec::new();
    }
    explain(&Scene::of(report), outages)
}

pub(super) fn explain(scene: &Scene<'_>, mut outages: Vec<Outage>) -> Vec<Explained> {
    outages.order_by(|outage| outage.time.start);
    let landmarks = Landmarks::of(scene);
    let explained = |outage: Outage| {
        let span = Window { from: outage.time.start, to: outage.time.end };
        if scene.is_outlined(span.from, span.to) {
            let clause = "this part of the run was recorded only in outline";
            let parts = vec![Part { span, reason: Reason::new(Kind::Unknown, clause) }];
            return Explained { outage, parts };
        }
        let mut walk = Walk::new(scene, &landmarks, &outage);
        match first_served(scene, &outage) {
            Some(reply) => walk.follow(Some(reply)),
            None => standstill::explain_end(&mut walk),
        }
        Explained { parts: walk.finish(), outage }
    };
    outages.into_iter().map(explained).collect()
}

/// The reply that shows that the outage is over: the first success of the kind of operation that
/// has suffered last. Others may be served by another shard, or without a quorum.
fn first_served<'a>(scene: &Scene<'a>, outage: &Outage) -> Option<&'a TraceEvent> {
    let first = scene.ops.partition_point(|op| op.from < outage.time.start);
    let mut own = scene.ops[first..].iter().filter(|op| op.client == outage.client);
    let success = |op: &Op<'a>| match op.end {
        Some((at, reply, Ending::Ok(_))) if at >= outage.time.end => Some(reply),
        _ => None,
    };
    let has_suffered =
        |op: &&Op<'a>| success(op).is_some() || !matches!(op.end, Some((.., Ending::Ok(_))));
    let during = own.clone().take_while(|op| op.from < outage.time.end);
    let wanted = during.filter(has_suffered).last().map(|op| kind_of(op.operation));
    let alike = own.clone().filter(|op| Some(kind_of(op.operation)) == wanted).find_map(success);
    let reply = if outage.has_ended { alike.or_else(|| own.find_map(success))? } else { alike? };
    scene.causes.get(&reply).copied()
}

/// Whether it only reads, and its key.
fn kind_of(operation: &Operation) -> (bool, Option<Key>) {
    match *operation {
        Operation::Read { key } => (true, Some(key)),
        Operation::Write { key, .. }
        | Operation::Append { key, .. }
        | Operation::Cas { key, .. }
        | Operation::Increment { key } => (false, Some(key)),
        _ => (false, None),
    }
}
