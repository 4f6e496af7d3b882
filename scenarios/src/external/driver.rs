//! Runs a simulation in slices of a millisecond. Between them, crashes and pauses become signals,
//! simulated time waits for the wall clock, and the output of timers enters the network.
//!
//! The run waits only while a program may have a timer. The slices are no events, so they leave the
//! digest unchanged.
#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "programs use real time")]

use std::time;

use sim_engine::{
    Action, Duration, Inconclusive, Instant, NodeId, Outcome, Simulation, Spec, Trace, Trigger,
};

use super::client::Client;
use super::config::{Clock, servers};
use super::node::{Proxy, Session, SharedSession, Timer};
use super::pace::LAG_MAX;
use super::{invariants, record, results};

const SLICE: Duration = Duration::millis(1);
const WALL_SLICE: time::Duration = time::Duration::from_millis(1);
/// How often a run that waits for the wall clock checks whether it still has to.
const EXAMINATION_INTERVAL: Duration = Duration::millis(5);

/// Executes a run. Also returns what each server wrote to stderr, and the results.
pub(crate) fn drive(
    mut spec: Spec<Proxy>,
    mut reseed: Option<(Instant, u64)>,
) -> (Outcome, Trace, Vec<(String, Vec<u8>)>) {
    let shared = SharedSession::default();
    spec.config.session = shared.clone();
    let until = spec.until;
    let clock = spec.config.clock;
    let servers = servers(&spec.node_list);
    let reported = invariants::reported(&spec.config);
    let mut unused = invariants::ALL.to_vec();
    unused.retain(|info| !reported.contains(info));
    let earliest_end = earliest_end(&spec);
    prepare(&mut shared.lock(), &spec);
    let mut simulation = Simulation::new(spec);
    let mut now = Instant::ZERO;
    while simulation.run_until(now) && now < until && !shared.lock().has_failed {
        let mut session = shared.lock();
        if now > earliest_end && session.is_ready && session.clients.values().all(Client::is_done) {
            break;
        }
        session.services.now = now;
        session.measure_lag(clock);
        apply_faults(&mut session, &simulation, &servers);
        let is_paced = session.servers.values().any(|server| server.needs_wall_clock(clock));
        let mut due = session.pace.due;
        let wall = time::Instant::now();
        let lag = due.elapsed();
        if is_paced {
            session.tally.paced_ms += SLICE.as_millis();
            due += WALL_SLICE + lag.saturating_sub(LAG_MAX);
            std::thread::sleep(due.saturating_duration_since(wall));
        } else if lag >= WALL_SLICE {
            due = wall;
        }
        session.pace.due = due;
        if is_paced && now.nanos().is_multiple_of(EXAMINATION_INTERVAL.as_nanos()) {
            reexamine(&mut session);
        }
        let is_polled = clock != Clock::Virtual && (is_paced || lag >= WALL_SLICE);
        let active = if is_polled {
            poll(&mut session, is_paced.then(|| due + LAG_MAX / 2))
        } else {
            vec![]
        };
        drop(session);
        for id in active {
            simulation.interrupt(id, Timer::Own);
        }
        now = until.min(now + SLICE);
        if let Some((at, seed)) = reseed.take_if(|(at, _)| *at <= now) {
            simulation.run_until(at);
            simulation.reseed_after(at, seed);
        }
    }
    for id in servers {
        shared.lock().kill(id);
    }
    let (mut outcome, mut trace) = simulation.finish();
    outcome.invariants.retain(|result| unused.iter().all(|info| info.name != result.name));
    let mut session = shared.lock();
    let results = results::text(&session, &outcome.history, &trace, clock);
    record::correct(&session, &mut outcome, &mut trace);
    add_doubts(&session, &mut outcome);
    let logs = std::mem::take(&mut session.logs).into_iter();
    let logs = logs.map(|(id, log)| (trace.node_list.name(id).to_owned(), log));
    let logs = logs.chain([(results::LOG.to_owned(), results.into_bytes())]).collect();
    (outcome, trace, logs)
}

/// Notes why the checks of a run can't be decided, if that is so.
fn add_doubts(session: &Session, outcome: &mut Outcome) {
    if session.tally.unserved_checks > 0 {
        outcome.measurements.counts.insert("unserved_checks", session.tally.unserved_checks);
        outcome.inconclusive = Some(Inconclusive::Unserved);
    }

    let has_doubts = !session.tally.doubts.is_empty();
    if has_doubts && let Some(lag) = session.pace.lag {
        let millis = lag.as_millis().try_into().unwrap_or(u64::MAX);
        outcome.measurements.counts.insert("lag_ms", millis);
        outcome.inconclusive = Some(Inconclusive::Lag(Duration::millis(millis)));
    }
}

/// Tells the nodes what the engine does not.
fn prepare(session: &mut Session, spec: &Spec<Proxy>) {
    session.services.network_delay = spec.link.delay.longest();
    let mut operations = spec.operations.clone();
    operations.sort_by_key(|planned| planned.at);
    for planned in operations {
        session.clients.entry(planned.client).or_default().planned.push_back(planned);
    }
}

/// Returns the time after which a run only waits for its final requests. Its duration allows for
/// their timeouts, and would otherwise be spent waiting for the wall clock.
fn earliest_end(spec: &Spec<Proxy>) -> Instant {
    let requests = spec.config.requests_until.map_or(Instant::NEVER, |end| Instant::ZERO + end);
    let steps = spec.steps.iter().map(|step| match (&step.trigger, &step.action, step.repeat) {
        (Trigger::At(at), Action::Fault(_), None) => {
            *at + step.after + step.lasts.unwrap_or_default()
        }
        _ => Instant::NEVER,
    });
    steps.fold(requests, Instant::max)
}

fn apply_faults(session: &mut Session, simulation: &Simulation<Proxy>, servers: &[NodeId]) {
    for &id in servers {
        if !simulation.is_node_up(id) {
            session.kill(id);
        } else if let Some(server) = session.servers.get_mut(&id) {
            server.process.set_paused(simulation.is_node_paused(id));
        }
    }
}

/// Stops at the first server that still needs the wall clock.
fn reexamine(session: &mut Session) {
    for server in session.servers.values_mut().take_while(|server| !server.has_own_timer) {
        server.process.reexamine();
        if server.process.may_wake() {
            break;
        }
    }
}

/// Returns the servers with new output.
fn poll(session: &mut Session, deadline: Option<time::Instant>) -> Vec<NodeId> {
    // Real timers do not wait for a late run, and their retries would make it later still.
    let has_real_timers = session.servers.values().any(|it| it.has_own_timer);
    let deadline = if has_real_timers { deadline } else { None };
    let mut active = Vec::new();
    for (id, server) in &mut session.servers {
        server.process.deadline = deadline;
        active.extend(server.process.poll().then_some(*id));
    }
    active
}
