//! Order and determinism: a run depends only on scenario and seed, not on the recording.

use sim_engine::{
    Delay, Duration, EventKind, Link, Recording, Simulation, Spec, Stopped, TraceEvent,
};

use crate::common::{Act, Puppet, at, lines, play, spec, tell};

#[test]
fn simultaneous_messages_arrive_in_sending_order() {
    let (_, trace) = play(
        4,
        0,
        vec![
            tell(10, "n2", [Act::Send(0, 1)]),
            tell(10, "n1", [Act::Send(0, 2), Act::Send(0, 3)]),
            tell(10, "n3", [Act::Send(0, 4)]),
        ],
    );
    let expected = ["n2", "n1", "n1", "n3"]
        .iter()
        .zip(1..)
        .map(|(from, n)| format!("15 n0 gets Word {n} from {from}"));
    assert_eq!(lines(&trace), expected.collect::<Vec<_>>());
}

/// A run with random delays, loss and duplication.
fn random_run(seed: u64, recording: Recording) -> Spec<Puppet> {
    let mut spec = spec(5, 1);
    spec.seed = seed;
    spec.recording = recording;
    let delay = Delay::Uniform { min: Duration::millis(1), max: Duration::millis(9) };
    spec.link = Link { delay, loss: 10_000, duplication: 100_000 };
    spec.disk.sync = Delay::Exponential { min: Duration::ZERO, mean: Duration::millis(3) };
    spec.steps = (1..50)
        .flat_map(|n| {
            let acts =
                [Act::Serve(1, 9), Act::WriteAndTell(1), Act::Set(crate::common::Alarm::A, 7)];
            [tell(n, "n0", acts), tell(n, "n2", [Act::WriteLazily(2), Act::Serve(3, 9)])]
        })
        .collect();
    spec
}

#[test]
fn same_seed_gives_same_run() {
    let (first, first_trace) = Simulation::new(random_run(7, Recording::Everything)).run();
    let (second, second_trace) = Simulation::new(random_run(7, Recording::Everything)).run();
    assert_eq!(first, second);
    assert_eq!(first_trace.events, second_trace.events);
    assert!(first.messages.delivered > 500, "{:?}", first.messages);
}

#[test]
fn different_seeds_give_different_runs() {
    let digest = |seed| Simulation::new(random_run(seed, Recording::Nothing)).run().0.digest;
    assert_ne!(digest(7), digest(8));
}

#[test]
fn outcome_is_independent_of_recording() {
    let run = |recording| Simulation::new(random_run(3, recording)).run();
    let (outcome, _) = run(Recording::Everything);
    assert_eq!(run(Recording::Nothing).0, outcome);
    let (ring_outcome, ring) = run(Recording::Ring(50));
    assert_eq!(ring_outcome, outcome);
    assert_eq!(ring.events.len(), 50);
    assert!(ring.forgotten > 0);
    let (facts_outcome, _) = run(Recording::Facts(&["told"]));
    assert_eq!(facts_outcome, outcome);
}

#[test]
fn selected_facts_can_be_recorded() {
    const NAMES: &[&str] = &["told", "rang"];
    let run = |recording| Simulation::new(random_run(3, recording)).run().1.events;
    let is_selected = |event: &TraceEvent| match &event.what {
        EventKind::Fact(fact) => NAMES.contains(&fact.name),
        _ => false,
    };
    let facts: Vec<_> = run(Recording::Everything).into_iter().filter(is_selected).collect();
    assert!(!facts.is_empty());
    assert_eq!(run(Recording::Facts(NAMES)), facts);
}

#[test]
fn event_ids_are_independent_of_recording() {
    let run = |recording| Simulation::new(random_run(3, recording)).run().1;
    let everything = run(Recording::Everything);
    let ring = run(Recording::Ring(50));
    for event in &ring.events {
        let same = everything.events.iter().find(|other| {
            other.id == event.id
                && std::mem::discriminant(&other.what) == std::mem::discriminant(&event.what)
        });
        assert!(same.is_some_and(|same| same.at == event.at && same.node == event.node));
    }
    assert!(everything.events.is_sorted_by_key(|event| event.id));
}

#[test]
fn causes_precede_effects() {
    let trace = Simulation::new(random_run(3, Recording::Everything)).run().1;
    for event in &trace.events {
        assert!(event.cause.is_none_or(|cause| cause <= event.id), "{event:?}");
    }
}

#[test]
fn no_event_causes_itself() {
    let trace = Simulation::new(random_run(3, Recording::Everything)).run().1;
    let graph = sim_engine::CauseGraph::of(&trace);
    for event in &trace.events {
        let is_own = graph.causes_of(event.id).iter().any(|(cause, _)| *cause == event.id);
        assert!(!is_own, "{event:?}");
        let is_view = matches!(event.what, EventKind::Viewed(_));
        assert_eq!(event.cause == Some(event.id), is_view, "{event:?}");
    }
}

#[test]
fn run_ends_at_time_limit_or_event_limit_or_when_idle() {
    let mut quiet = spec(2, 0);
    quiet.steps = vec![tell(10, "n0", [Act::Send(1, 1)])];
    let (outcome, trace) = Simulation::new(quiet).run();
    assert_eq!((outcome.stopped, trace.end), (Stopped::Quiet, at(15)));
    assert_eq!(outcome.simulated, Duration::millis(15));

    let mut endless = spec(2, 0);
    endless.steps = vec![tell(10, "n0", [Act::Serve(1, u64::MAX)])];
    let (outcome, _) = Simulation::new(endless).run();
    assert_eq!((outcome.stopped, outcome.simulated), (Stopped::Time, Duration::secs(1)));

    let mut limited = spec(2, 0);
    limited.steps = vec![tell(10, "n0", [Act::Serve(1, u64::MAX)])];
    limited.events_max = 20;
    let (outcome, _) = Simulation::new(limited).run();
    assert_eq!((outcome.stopped, outcome.events), (Stopped::EventLimit, 20));
}

#[test]
fn reseeding_changes_only_later_events() {
    let new = || Simulation::new(random_run(7, Recording::Everything));
    let reseeded = |time, seed| {
        let mut simulation = new();
        simulation.reseed_after(time, seed);
        simulation.run().1.events
    };
    let original = new().run().1.events;
    let forked = reseeded(at(25), 8);
    let (first, _) = original.iter().zip(&forked).find(|(one, other)| one != other).unwrap();
    assert!(at(25) < first.at && first.at < at(35), "{first:?}");
    let other = Simulation::new(random_run(8, Recording::Everything)).run().1.events;
    assert_eq!(reseeded(at(0), 8), other);
}
