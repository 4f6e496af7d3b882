//! What is measured, by the same rules in a recording and in a run.

use std::collections::BTreeMap;

use reports::sort::Sort;

use super::ORDERED;
use super::plan::{Change, PROBE_INTERVAL, Plan, Play};
use crate::conform::micros::Micros;
use crate::conform::observed::{Observed, Seen};
use crate::conform::windows::MARGIN;

/// Waits of several periods: the event that ends one, and the event that begins it.
const WAITS: [(&str, &str); 3] = [
    ("script-failed", "script-status"),
    ("script-succeeded", "script-status"),
    ("advert-discarded", "preempt-delay-started"),
];

/// The router that the datagrams of the driver reach from a time on.
#[derive(Debug)]
struct Reach {
    at: Micros,
    router: Option<String>,
}

/// A recording or a run.
#[derive(Debug)]
pub(super) struct Course<'p> {
    plan: &'p Plan<'p>,
    events: Vec<Seen>,
    /// The times of the steps of the plan.
    steps: Vec<Micros>,
    reaches: Vec<Reach>,
    end: Micros,
}

impl<'p> Course<'p> {
    pub(super) fn recorded(plan: &'p Plan<'p>, events: Vec<Seen>) -> Self {
        let lines = plan.recording.file.events.iter().filter(|line| line.event == "client-reaches");
        let reaches = lines.map(|line| Reach {
            at: line.at,
            router: (line.details != "none").then(|| line.details.clone()),
        });
        let mut reaches: Vec<Reach> = reaches.collect();
        // The driver pauses its datagrams while it kills a machine, and notices the loss late.
        for step in &plan.steps {
            let Change::MachineDies(dead) = &step.change else { continue };
            let later = reaches.partition_point(|reach| reach.at <= step.at);
            if reaches[..later].last().is_some_and(|reach| reach.router.as_ref() == Some(dead)) {
                reaches.insert(later, Reach { at: step.at, router: None });
            }
        }
        let steps = plan.steps.iter().map(|step| step.at).collect();
        Self { plan, events, steps, reaches, end: plan.end }
    }

    pub(super) fn simulated(plan: &'p Plan<'p>, times: &Play, events: Vec<Seen>) -> Self {
        let (datagrams, events): (Vec<Seen>, Vec<Seen>) =
            events.into_iter().partition(|seen| seen.kind == "reached");
        // Each datagram stands for the time until the next one is due.
        let reaches = datagrams.into_iter().flat_map(|seen| {
            let silence = Reach { at: seen.at + PROBE_INTERVAL, router: None };
            [Reach { at: seen.at, router: Some(seen.source) }, silence]
        });
        let steps = times.steps.clone();
        let end = times.end - PROBE_INTERVAL;
        Self { plan, events, steps, reaches: reaches.collect(), end }
    }

    fn changes(&self) -> impl DoubleEndedIterator<Item = (Micros, &Change)> {
        self.steps.iter().zip(&self.plan.steps).map(|(at, step)| (*at, &step.change))
    }

    /// The router whose advert is the first to arrive after each heal.
    pub(super) fn first_advertisers(&self) -> Vec<String> {
        let heals = self.changes().filter(|(_, change)| matches!(change, Change::Heal(_)));
        let is_arrival = |seen: &Seen| seen.kind.ends_with("-advert-received");
        let first = |(at, _)| self.events.iter().find(|seen| seen.at >= at && is_arrival(seen));
        heals.filter_map(first).filter_map(|seen| seen.detail("from")).map(str::to_owned).collect()
    }

    pub(super) fn observed(&self) -> Observed {
        let mut observed = Observed::default();
        observed.results.insert("the client reaches".to_owned(), self.reached_routers());
        observed.replies.insert("longest time without service".to_owned(), self.longest_outage());
        observed.timers.extend(self.advert_interval().map(|it| ("advert interval".to_owned(), it)));
        for router in &self.plan.routers {
            self.measure_router(router, &mut observed);
        }
        let logged = self.events.iter().filter(|seen| ORDERED.contains(&seen.kind));
        Observed { events: logged.cloned().collect(), ..observed }
    }

    fn measure_router(&self, router: &str, observed: &mut Observed) {
        let is_own = |seen: &&Seen| seen.source == router;
        let adverts = self.events.iter().filter(is_own).filter(|seen| seen.kind == "advert");
        let mut priorities: Vec<&str> =
            adverts.filter_map(|seen| seen.detail("priority")).collect();
        priorities.dedup();
        let announces = self.events.iter().filter(is_own).any(|seen| seen.kind == "garp");
        observed.results.extend([
            (format!("priorities in the adverts of {router}"), priorities.join(", ")),
            (format!("{router} sends gratuitous ARPs"), announces.to_string()),
        ]);
        let own = self.events.iter().filter(is_own).filter(|seen| seen.kind != "advert");
        let own: Vec<&Seen> = own.collect();
        for (index, seen) in own.iter().enumerate() {
            let kind = seen.kind;
            let before = &own[..index];
            if kind == "master-down" {
                let start = self.timer_start(router, seen.at);
                note(&mut observed.timers, &format!("timer of {router}"), seen, start);
            }
            if let [.., first, burst] = before
                && (first.kind, burst.kind, kind) == ("became-master", "garp", "garp")
            {
                note(
                    &mut observed.replies,
                    &format!("second burst of {router}"),
                    seen,
                    Some(burst.at),
                );
            }
            let last_line = before.iter().rfind(|seen| seen.kind != "garp");
            if let Some(start) = last_line.filter(|start| WAITS.contains(&(kind, start.kind))) {
                let name = format!("{kind} of {router} after {}", start.kind);
                note(&mut observed.replies, &name, seen, Some(start.at));
            }
        }
    }

    /// The last event before `end` that has restarted the timer of a backup; `None` if it is in
    /// doubt.
    fn timer_start(&self, router: &str, end: Micros) -> Option<Micros> {
        let mut discarded = 0_u32;
        for seen in self.events.iter().rev().filter(|seen| seen.at <= end) {
            let is_advert = seen.kind == "advert" && seen.detail("priority") != Some("0");
            match seen.kind {
                "became-backup" | "priority-zero-received" if seen.source == router => {
                    return Some(seen.at);
                }
                "advert-discarded" if seen.source == router => discarded += 1,
                _ if !is_advert || seen.source == router => {}
                _ if self.meets_cut(seen) => return None,
                _ if self.is_cut(seen, router) => {}
                _ if discarded > 0 => discarded -= 1,
                // A later advert was still on its way.
                _ if seen.at + MARGIN <= end => return Some(seen.at),
                _ => {}
            }
        }
        None
    }

    /// True if an advert was on its way during a cut, so that it may or may not have arrived.
    fn meets_cut(&self, advert: &Seen) -> bool {
        self.changes().any(|(at, change)| match change {
            Change::Cut(_, took) => (at - MARGIN..=at + *took).contains(&advert.at),
            _ => false,
        })
    }

    /// True if an advert does not reach a router.
    fn is_cut(&self, advert: &Seen, router: &str) -> bool {
        let has = |side: &[String], name: &str| side.iter().any(|member| member == name);
        let mut changes = self.changes().rev().filter(|(at, _)| *at <= advert.at);
        let last = changes.find_map(|(_, change)| {
            let (Change::Cut(links, _) | Change::Heal(links)) = change else { return None };
            let joins = |one, other| has(&links.one, one) && has(&links.other, other);
            (joins(&advert.source, router) || joins(router, &advert.source)).then_some(change)
        });
        matches!(last, Some(Change::Cut(..)))
    }

    /// The median time between two adverts of the first master, before the first fault.
    fn advert_interval(&self) -> Option<Micros> {
        let adverts = self.events.iter().filter(|seen| seen.kind == "advert");
        let times: Vec<Micros> =
            adverts.map(|seen| seen.at).filter(|at| *at < Micros::ZERO).collect();
        let mut gaps: Vec<Micros> = times.windows(2).map(|pair| pair[1] - pair[0]).collect();
        gaps.order();
        gaps.get(gaps.len() / 2).copied()
    }

    fn reached_routers(&self) -> String {
        let mut routers: Vec<&str> =
            self.reaches.iter().filter_map(|reach| reach.router.as_deref()).collect();
        routers.dedup();
        routers.join(", then ")
    }

    /// The longest time after the first fault in which the datagrams reach no router.
    fn longest_outage(&self) -> Micros {
        let mut longest = Micros::ZERO;
        let mut since = None;
        for reach in &self.reaches {
            if reach.router.is_none() {
                since.get_or_insert(reach.at.max(Micros::ZERO));
            } else if let Some(since) = since.take() {
                longest = longest.max(reach.at - since);
            }
        }
        since.map_or(longest, |since| longest.max(self.end - since))
    }
}

/// Stores the time from `start` to an event. A repeated name gets a number.
fn note(times: &mut BTreeMap<String, Micros>, name: &str, end: &Seen, start: Option<Micros>) {
    let Some(start) = start else { return };
    let earlier = times.keys().filter(|key| key.starts_with(&format!("{name} #"))).count();
    times.insert(format!("{name} #{}", earlier + 1), end.at - start);
}
