//! What the clients of a service registry saw, beside the instances that ran at that time.

use std::collections::BTreeMap;
use std::ops::Range;

use sim_engine::{
    Duration, Ending, EventKind, Instant, Meaning, NodeId, OperationRecord, Outage, Reply, Trace,
    VecMap,
};

use super::total;
use crate::sort::IntoSet;

/// What a registry did for its clients and instances.
#[derive(Clone, Debug)]
pub(crate) struct Listings {
    pub(crate) clients: Vec<Lookups>,
    /// Those that begin after the first lookup.
    pub(crate) registrations: Vec<Registration>,
}

/// The lookups of one client. A result counts until the next one, an outage or its own crash.
#[derive(Clone, Debug)]
pub(crate) struct Lookups {
    pub(crate) client: NodeId,
    pub(crate) name: String,
    pub(crate) periods: Vec<(Seen, Range<Instant>)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Seen {
    List { has_dead: bool, lacks_live: bool },
    Nothing,
}

/// From the start of an instance until the registry confirms it.
#[derive(Clone, Debug)]
pub(crate) struct Registration {
    pub(crate) instance: NodeId,
    pub(crate) name: String,
    pub(crate) time: Range<Instant>,
    /// Otherwise the time ends with the instance or with the run.
    pub(crate) is_confirmed: bool,
}

/// One process of an instance.
struct Incarnation {
    number: i64,
    time: Range<Instant>,
    registration: Registration,
}

impl Listings {
    /// Returns `None` unless an instance registers and a client has operations.
    pub(crate) fn of(
        trace: &Trace,
        operations: &[OperationRecord],
        outages: &[Outage],
    ) -> Option<Self> {
        let first_lookup = operations.first()?.invoked_at;
        let incarnations = incarnations(trace);
        if incarnations.is_empty() {
            return None;
        }
        let clients = operations.iter().map(|record| record.client).into_set();
        let lookups = |client| Lookups::of(trace, client, operations, outages, &incarnations);
        let clients = clients.into_iter().map(lookups).collect();
        let later = incarnations.into_iter().filter(|process| process.time.start >= first_lookup);
        Some(Self { clients, registrations: later.map(|process| process.registration).collect() })
    }
}

fn incarnations(trace: &Trace) -> Vec<Incarnation> {
    let mut incarnations: Vec<Incarnation> = Vec::new();
    let mut running: VecMap<NodeId, usize> = VecMap::new();
    for event in &trace.events {
        let Some(instance) = event.node else { continue };
        if matches!(event.what, EventKind::Crashed { .. })
            && let Some(index) = running.remove(&instance)
        {
            let Incarnation { time, registration, .. } = &mut incarnations[index];
            time.end = event.at;
            registration.time.end = registration.time.end.min(event.at);
        }
        for meaning in trace.meanings(event) {
            if let Meaning::Registers { number } = *meaning {
                running.insert(instance, incarnations.len());
                let name = trace.node_list.name(instance).to_owned();
                let registration =
                    Registration { instance, name, time: event.at..trace.end, is_confirmed: false };
                incarnations.push(Incarnation {
                    number,
                    time: event.at..Instant::NEVER,
                    registration,
                });
            } else if let (Meaning::Registered, Some(index)) = (meaning, running.get(&instance)) {
                let registration = &mut incarnations[*index].registration;
                registration.time.end = registration.time.end.min(event.at);
                registration.is_confirmed = true;
            }
        }
    }
    incarnations
}

impl Lookups {
    fn of(
        trace: &Trace,
        client: NodeId,
        operations: &[OperationRecord],
        outages: &[Outage],
        incarnations: &[Incarnation],
    ) -> Self {
        let own = operations.iter().filter(|record| record.client == client);
        let results = own.filter_map(|record| {
            let ended = record.ended.as_ref()?;
            let Ending::Ok(Reply::List(numbers)) = &ended.ending else { return None };
            let running = || incarnations.iter().filter(|process| process.time.contains(&ended.at));
            let has_dead =
                numbers.iter().any(|number| running().all(|process| process.number != *number));
            let lacks_live = running().any(|process| !numbers.contains(&process.number));
            Some((ended.at, Seen::List { has_dead, lacks_live }))
        });
        let outages = || outages.iter().filter(|outage| outage.client == client);
        let is_served = |at: &Instant| outages().all(|outage| !outage.time.contains(at));
        let mut changes: BTreeMap<Instant, Seen> =
            results.filter(|(at, _)| is_served(at)).collect();
        changes.extend(outages().map(|outage| (outage.time.start, Seen::Nothing)));
        let events = trace.events.iter().filter(|event| event.node == Some(client));
        let crashes = events.filter(|event| matches!(event.what, EventKind::Crashed { .. }));
        changes.extend(crashes.map(|crash| (crash.at, Seen::Nothing)));
        let ends = changes.keys().copied().chain(outages().map(|outage| outage.time.end));
        let end = ends.max().unwrap_or_default();
        let mut periods: Vec<(Seen, Range<Instant>)> = Vec::new();
        for (at, seen) in changes {
            match periods.last_mut() {
                Some((last, _)) if *last == seen => continue,
                Some((_, time)) => time.end = at,
                None => {}
            }
            periods.push((seen, at..end));
        }
        Self { client, name: trace.node_list.name(client).to_owned(), periods }
    }

    fn time(&self, fits: fn(Seen) -> bool) -> Duration {
        total(self.periods.iter().filter(|(seen, _)| fits(*seen)).map(|(_, time)| time))
    }

    pub(crate) fn dead_listed(&self) -> Duration {
        self.time(|seen| matches!(seen, Seen::List { has_dead: true, .. }))
    }

    pub(crate) fn live_missing(&self) -> Duration {
        self.time(|seen| matches!(seen, Seen::List { lacks_live: true, .. }))
    }

    pub(crate) fn without_lookups(&self) -> Duration {
        self.time(|seen| seen == Seen::Nothing)
    }
}
