//! Message accounting under all network faults, and isolation of their random draws.

use std::collections::BTreeMap;

use sim_engine::faults::{
    Bandwidth, Corruption, CorruptionMode, Cut, HealLinks, Loss, Partition, Reordering,
};
use sim_engine::{Delay, Duration, Fault, Link, Selector, Simulation};

use crate::common::{Act, crash, inject, lines, restart, spec, tell, whom};

/// Deliveries of 80 messages from `n0` to each of two nodes, with loss and duplication.
fn deliveries(fault: Option<Fault<Selector>>) -> Vec<String> {
    let mut spec = spec(3, 0);
    let delay = Delay::Uniform { min: Duration::millis(1), max: Duration::millis(9) };
    spec.link = Link { delay, loss: 100_000, duplication: 100_000 };
    let words = (10..90).map(|ms| tell(ms, "n0", [Act::Send(1, 1), Act::Send(2, 2)]));
    spec.steps = fault.map(|fault| inject(5, fault)).into_iter().chain(words).collect();
    lines(&Simulation::new(spec).run().1)
}

#[test]
fn faults_without_effect_do_not_change_random_draws() {
    let baseline = deliveries(None);
    let from = Some(vec![whom("n1")]);
    let unrelated_cut = Fault::Cut(Cut { from, to: None, both: false });
    let from = None;
    let to = None;
    let by = Delay::Fixed(Duration::ZERO);
    let no_delay = Fault::Reorder(Reordering { from, to, per_million: 1_000_000, by });
    let from = None;
    let to = None;
    let mode = CorruptionMode::Checksum;
    let no_corruption = Fault::Corrupt(Corruption { from, to, per_million: 0, mode });
    for fault in [unrelated_cut, no_delay, no_corruption] {
        assert_eq!(deliveries(Some(fault.clone())), baseline, "{fault:?}");
    }
}

#[test]
fn reordering_and_corruption_do_not_affect_other_messages() {
    let baseline = deliveries(None);
    let from = None;
    let to = None;
    let by = Delay::Fixed(Duration::secs(3_600));
    let reordering = Fault::Reorder(Reordering { from, to, per_million: 300_000, by });
    let rest = deliveries(Some(reordering));
    assert!(
        rest.len() < baseline.len() && rest.iter().all(|line| baseline.contains(line)),
        "{rest:?}"
    );
    let from = None;
    let to = None;
    let mode = CorruptionMode::Checksum;
    let corruption = Fault::Corrupt(Corruption { from, to, per_million: 300_000, mode });
    let rest = deliveries(Some(corruption));
    let is_expected = |line: &&String| baseline.contains(line) || line.ends_with("corrupted");
    assert!(rest != baseline && rest.iter().filter(is_expected).count() == rest.len(), "{rest:?}");
}

/// A pseudorandom number less than `n`.
fn next(state: &mut u64, n: u64) -> u64 {
    *state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
    (*state >> 33) % n
}

/// A random network fault or recovery action.
fn any_fault(state: &mut u64) -> Fault<Selector> {
    let names = ["n0", "n1", "n2", "n3", "n4", "c0"];
    let some = |state: &mut u64| {
        let n = usize::try_from(next(state, 4)).unwrap();
        (n > 0).then(|| names[..n].iter().map(|name| whom(name)).collect::<Vec<_>>())
    };
    let from = some(state);
    let to = some(state);
    let both = next(state, 2) == 0;
    let per_million = u32::try_from(next(state, 1_000_001)).unwrap();
    match next(state, 9) {
        0 => Fault::Cut(Cut { from, to, both }),
        1 => Fault::HealLinks(HealLinks { from, to, both }),
        2 => {
            let min = Duration::nanos(1 + next(state, 1_000));
            let p99 = Duration::secs(1_000);
            Fault::Reorder(Reordering { from, to, per_million, by: Delay::Pareto { min, p99 } })
        }
        3 => {
            let mode = CorruptionMode::Checksum;
            Fault::Corrupt(Corruption { from, to, per_million, mode })
        }
        4 => {
            let mode = CorruptionMode::Mutate;
            Fault::Corrupt(Corruption { from, to, per_million, mode })
        }
        5 => {
            let queue_bytes = both.then(|| next(state, 100));
            let bytes_per_second = 1 + next(state, 5_000);
            Fault::Bandwidth(Bandwidth { from, to, bytes_per_second, queue_bytes })
        }
        6 => Fault::Loss(Loss { from, to, per_million: per_million / 4 }),
        7 => Fault::Partition(Partition { groups: vec![from.unwrap_or_default()] }),
        _ if both => Fault::Heal,
        _ => Fault::Clear(sim_engine::faults::Clear::Everything),
    }
}

#[test]
fn every_message_is_accounted_for_under_network_faults() {
    let mut effective = BTreeMap::new();
    for seed in 0..200 {
        let mut state = seed;
        let mut spec = spec(5, 1);
        spec.seed = seed;
        spec.link = Link {
            delay: Delay::LogNormal { median: Duration::millis(3), p99: Duration::millis(60) },
            loss: 10_000,
            duplication: 50_000,
        };
        let talk = (0..60).flat_map(|n| {
            let acts = [Act::Serve(1, 20), Act::Send(2, 7), Act::Serve(3, 5), Act::Send(5, 5)];
            [tell(5 + 15 * n, "n0", acts.clone()), tell(9 + 15 * n, "n4", acts)]
        });
        let faults = (0..30).map(|n| inject(10 + 30 * n, any_fault(&mut state)));
        spec.steps = faults.collect::<Vec<_>>().into_iter().chain(talk).collect();
        spec.steps.extend([crash(300, "n1"), restart(500, "n1")]);
        let (outcome, _) = Simulation::new(spec).run();
        let counts = outcome.messages;
        let found = counts.delivered + counts.dropped + counts.in_flight;
        assert_eq!(counts.sent, found, "seed {seed}: {counts:?}");
        for count in &outcome.faults {
            *effective.entry(count.kind).or_insert(0) += count.effective;
        }
    }
    for kind in ["cut", "heal", "reorder", "corrupt", "bandwidth", "loss", "partition", "clear"] {
        assert!(effective[kind] > 100, "{kind}: {effective:?}");
    }
}
