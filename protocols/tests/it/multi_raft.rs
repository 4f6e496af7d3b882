//! Several Raft groups: a crash affects only the groups of its server, and violations name the
//! group.

use std::collections::BTreeMap;

use protocols::compiled::Compiled;
use protocols::multi_raft::{
    ClientSettings, GroupId, MultiRaft, MultiRaftConfig, MultiRaftNode, MultiRaftRole,
    PartitionMap, Range,
};
use protocols::raft::{RaftConfig, Reads};
use sim_engine::{
    Action, Chaos, ChaosKind, Delay, DiskSpec, Duration, Fault, Instant, Link, Mutant, NodeId,
    NodeList, NodeSpec, Operation, Outcome, PlannedOperation, Protocol, Rng, RngPurpose, Role,
    Selector, Span, Spec, Status, Step,
    faults::{Crash, CrashOf, Recover},
};

const SERVERS: u16 = 5;
const CLIENTS: u16 = 3;
const KEYS: [&str; 4] = ["a", "k", "q", "z"];

/// Five servers, four groups of three replicas, and three clients, the last one with an outdated
/// map.
fn node_list() -> NodeList<MultiRaftRole> {
    let server = |n| (format!("n{n}"), MultiRaftRole::Server {});
    let client = |n| {
        let settings = ClientSettings { old_map: n == CLIENTS, ..ClientSettings::default() };
        (format!("c{n}"), MultiRaftRole::Client(settings))
    };
    let node_specs = (1..=SERVERS).map(server).chain((1..=CLIENTS).map(client));
    let node_spec = |(name, role): (String, MultiRaftRole)| NodeSpec {
        name,
        kind: role.kind().to_owned(),
        is_client: role.is_client(),
        role,
        place: None,
    };
    NodeList::new(node_specs.map(node_spec).collect())
}

fn config(raft: RaftConfig) -> MultiRaftConfig {
    let names = |numbers: [u16; 3]| numbers.map(|n| format!("n{n}")).to_vec();
    let range = |from: &str, group| Range { from: from.parse().ok(), group: GroupId::at(group) };
    let ranges = vec![range("", 0), range("h", 1), range("p", 2), range("t", 3)];
    MultiRaftConfig {
        raft,
        groups: [[1, 2, 3], [2, 3, 4], [3, 4, 5], [4, 5, 1]].map(names).to_vec(),
        map: PartitionMap { epoch: 2, ranges },
        old_map: Some(PartitionMap { epoch: 1, ranges: vec![range("", 0), range("p", 2)] }),
        first_leaders: true,
    }
}

/// Operations of all clients on keys of all groups, one every `every` milliseconds.
fn operations(seed: u64, every: u64, until: u64) -> Vec<PlannedOperation> {
    let mut rng = Rng::new(seed, RngPurpose::Workload, 0);
    let mut operation = |n: u16| {
        let key = KEYS[usize::try_from(rng.below(4)).expect("below four")];
        let key = key.parse().expect("a short key");
        match rng.below(3) {
            0 => Operation::Read { key },
            1 => Operation::Write { key, value: i64::from(n) },
            _ => Operation::Increment { key },
        }
    };
    let all =
        (0..u16::try_from(until / every).expect("few operations")).map(|n| PlannedOperation {
            at: Instant::ZERO + Duration::millis(u64::from(n) * every),
            client: NodeId::new(SERVERS + n % CLIENTS),
            operation: operation(n),
        });
    all.collect()
}

fn spec(seed: u64, raft: RaftConfig, mutant: Option<Mutant>) -> Spec<MultiRaftNode> {
    let delay = Delay::Uniform { min: Duration::millis(1), max: Duration::millis(10) };
    let sync = Delay::Uniform { min: Duration::micros(200), max: Duration::millis(8) };
    Spec {
        mutant,
        link: Link::clean(delay),
        disk: DiskSpec { sync },
        invariants: MultiRaft::invariants(),
        events_max: 400_000,
        ..Spec::new(seed, config(raft), node_list(), Duration::secs(10))
    }
}

/// Runs eight seconds with faults and two without.
fn chaos(seed: u64, mutant: Option<Mutant>) -> Outcome {
    let raft = match seed % 3 {
        0 => RaftConfig::paper(),
        1 => RaftConfig { pre_vote: true, check_quorum: true, ..RaftConfig::paper() },
        _ => RaftConfig { reads: Reads::ReadIndex, compact_after: 5, ..RaftConfig::paper() },
    };
    let chaos = Chaos {
        from: Instant::ZERO + Duration::millis(300),
        until: Instant::ZERO + Duration::secs(8),
        kinds: ChaosKind::USUAL.to_vec(),
        every: Span { min: Duration::millis(50), max: Duration::millis(500) },
        lasts: Span { min: Duration::millis(50), max: Duration::millis(900) },
        down_max: 2,
        knobs: BTreeMap::new(),
        core: None,
        within: Some(Duration::millis(1_900)),
    };
    let steps = chaos.draw(seed, &node_list());
    let operations = operations(seed, 30, 9_500);
    MultiRaft::execute(Spec { steps, operations, ..spec(seed, raft, mutant) }, None).0
}

/// Runs a single crash; the other servers must make progress.
fn one_crash(seed: u64, mutant: Option<Mutant>) -> Outcome {
    let server = |n: u64| Selector::Node(NodeId::new(u16::try_from(n).expect("few servers")));
    let victim = seed % u64::from(SERVERS);
    let crash = Crash { nodes: vec![server(victim)], of: CrashOf::Machine };
    let rest = (0..u64::from(SERVERS)).filter(|n| *n != victim).map(server).collect();
    let recover = Recover { nodes: rest, within: Some(Duration::millis(1_900)) };
    let at = Instant::ZERO + Duration::millis(1_500 + seed * 7);
    let steps = vec![
        Step::at(at, Action::Fault(Fault::Crash(crash))),
        Step::at(at, Action::Fault(Fault::Recover(recover))),
    ];
    let operations = operations(seed, 20, 4_000);
    MultiRaft::execute(Spec { steps, operations, ..spec(seed, RaftConfig::paper(), mutant) }, None)
        .0
}

fn exercised(outcome: &Outcome, name: &str) -> u64 {
    outcome.invariants.iter().find(|invariant| invariant.name == name).map_or(0, |p| p.exercised)
}

fn assert_no_violation(outcome: &Outcome, seed: u64) {
    for invariant in &outcome.invariants {
        assert_ne!(invariant.status(), Status::Violated, "seed {seed}: {invariant:#?}");
    }
}

#[test]
fn sampled_crash_interrupts_only_groups_led_by_the_server() {
    // `.ci/run thorough` runs the optimized test.
    let seeds = if cfg!(debug_assertions) { 5 } else { 25 };
    for seed in 0..seeds {
        let outcome = one_crash(seed, None);
        assert_no_violation(&outcome, seed);
        // The fifth server leads no group.
        let others = if seed % 5 == 4 { 0 } else { 3 };
        assert_eq!(exercised(&outcome, "groups-independent"), others, "seed {seed}");
    }
}

#[test]
fn violations_of_raft_invariants_name_the_group() {
    let mutant = Mutant("self-count-early");
    let violation = (0..20).find_map(|seed| {
        let outcome = chaos(seed, Some(mutant));
        let durability = outcome.invariants.into_iter().find(|p| p.name == "durability")?;
        Some(durability.violation?.why)
    });
    let why = violation.expect("a violation");
    assert!(["g1: ", "g2: ", "g3: ", "g4: "].iter().any(|group| why.starts_with(group)), "{why}");
}
