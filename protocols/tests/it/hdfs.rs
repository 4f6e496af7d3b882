//! HDFS: how long a failover takes with the defaults, and random faults with short timeouts.

use std::collections::BTreeMap;

use protocols::compiled::Compiled;
use protocols::hdfs::{Admin, FencingMethod, Hdfs, HdfsConfig, HdfsRole};
use protocols::kit::ClientSettings;
use sim_engine::faults::{Crash, CrashOf};
use sim_engine::{
    Action, Chaos, ChaosKind, Delay, DiskSpec, Duration, Fault, Instant, Link, Mutant, NodeId,
    NodeList, NodeSpec, Operation, Outcome, PlannedOperation, Protocol, Role, Selector, Span, Spec,
    Status, Step,
};

const FIRST_CLIENT: u16 = 8;

/// The smallest deployment that survives the loss of any machine, with two clients.
fn node_list() -> NodeList<HdfsRole> {
    let groups = [
        ("nn", 2, HdfsRole::NameNode {}),
        ("jn", 3, HdfsRole::JournalNode {}),
        ("zk", 3, HdfsRole::Zookeeper {}),
        ("c", 2, HdfsRole::Client(ClientSettings::default())),
    ];
    let node_specs = groups.iter().flat_map(|(prefix, count, role)| {
        (1..=*count).map(move |number| NodeSpec {
            name: format!("{prefix}{number}"),
            kind: role.kind().to_owned(),
            is_client: role.is_client(),
            role: role.clone(),
            place: None,
        })
    });
    NodeList::new(node_specs.collect())
}

fn at(millis: u64) -> Instant {
    Instant::ZERO + Duration::millis(millis)
}

fn count(outcome: &Outcome, fact: &str) -> u64 {
    outcome.milestones.get(fact).copied().unwrap_or(0)
}

/// A run with the defaults that ends `millis` after an action at 20 s.
fn after(action: &Action<Admin>, fencing_method: FencingMethod, millis: u64) -> Outcome {
    let mut config = HdfsConfig::default();
    config.fencing_method = fencing_method;
    let spec = Spec {
        steps: vec![Step::at(at(20_000), action.clone())],
        link: Link::clean(Delay::Fixed(Duration::millis(1))),
        invariants: Hdfs::invariants(),
        ..Spec::new(1, config, node_list(), Duration::millis(20_000 + millis))
    };
    Hdfs::execute(spec, None).0
}

fn command(command: Admin) -> Action<Admin> {
    Action::Admin { nodes: Selector::Leader, command }
}

fn power_failure() -> Action<Admin> {
    Action::Fault(Fault::Crash(Crash { nodes: vec![Selector::Leader], of: CrashOf::Machine }))
}

#[test]
fn failover_begins_after_a_check_a_session_or_a_timeout() {
    // A session expires at a tick, 10 s after the last ping, which comes every 3.3 s.
    for (action, earliest, latest) in [
        (command(Admin::Kill), 1, 1_100),
        (power_failure(), 6_600, 12_100),
        (command(Admin::Hang), 45_000, 46_100),
    ] {
        let begun =
            |millis| count(&after(&action, FencingMethod::ShellTrue, millis), "fencing-began");
        assert_eq!((begun(earliest), begun(latest)), (0, 1), "{action:?}");
        let outcome = after(&action, FencingMethod::ShellTrue, latest + 6_100);
        assert_eq!(count(&outcome, "became-active"), 2, "{action:?}");
    }
}

#[test]
fn sshfence_kills_a_name_node_but_cannot_fence_a_dead_machine() {
    let hung = after(&command(Admin::Hang), FencingMethod::Sshfence, 60_000);
    assert_eq!((count(&hung, "killed"), count(&hung, "became-active")), (1, 2));
    let dead = after(&power_failure(), FencingMethod::Sshfence, 600_000);
    assert_eq!(count(&dead, "became-active"), 1);
    assert!(count(&dead, "fencing-failed") > 10);
}

fn short_times(seed: u64) -> HdfsConfig {
    let mut config = HdfsConfig::default();
    config.write_timeout = Duration::millis(600);
    config.recovery_timeout = Duration::millis(800);
    config.tail_edits_period = Duration::millis(300);
    config.log_roll_period = Duration::millis(if seed % 4 < 2 { 300 } else { 3_000 });
    config.fencing_method =
        if seed.is_multiple_of(3) { FencingMethod::Sshfence } else { FencingMethod::ShellTrue };
    config.graceful_fence_timeout = Duration::millis(100);
    config.ssh_connect_timeout = Duration::millis(200);
    config.zookeeper_session_timeout = Duration::millis(500);
    config.health_check_interval = Duration::millis(50);
    config.health_rpc_timeout = Duration::millis(300);
    config.restart_delay = Duration::millis(100);
    config.client_retry = Duration::millis(100);
    config.client_give_up = Duration::millis(600);
    config
}

/// Twenty seconds of random faults, and a recovery.
fn under_chaos(seed: u64, mutant: Option<Mutant>) -> Outcome {
    let node_list = node_list();
    let config = short_times(seed);
    let link = Link::clean(Delay::Uniform { min: Duration::millis(1), max: Duration::millis(8) });
    let sync = Delay::Uniform { min: Duration::micros(200), max: Duration::millis(8) };
    let disk = DiskSpec { sync };
    let within = Hdfs::recovery_time(&config, &node_list, &link, disk).expect("the times fit");
    let survived = ChaosKind::ALL.into_iter().filter(|kind| Hdfs::SURVIVES.contains(&kind.name()));
    let chaos = Chaos {
        from: at(500),
        until: at(20_000),
        kinds: if seed.is_multiple_of(2) { ChaosKind::USUAL.to_vec() } else { survived.collect() },
        every: Span { min: Duration::millis(50), max: Duration::millis(600) },
        lasts: Span { min: Duration::millis(50), max: Duration::millis(1_500) },
        down_max: 3,
        knobs: BTreeMap::new(),
        core: None,
        within: Some(within),
    };
    let duration = Duration::secs(21) + within;
    let key = "x".parse().expect("a short key");
    let operations = (0..duration.as_millis() / 100).map(|number| PlannedOperation {
        at: at(number * 100),
        client: NodeId::new(FIRST_CLIENT + u16::from(number.is_multiple_of(2))),
        operation: if number.is_multiple_of(5) {
            Operation::Read { key }
        } else {
            Operation::Write { key, value: number.cast_signed() }
        },
    });
    let mut steps = chaos.draw(seed, &node_list);
    // One NameNode may stay out of service for good.
    match seed % 5 {
        0 => steps.push(Step::at(at(19_900), command(Admin::Kill))),
        1 => steps.push(Step::at(at(19_900), command(Admin::Hang))),
        _ => {}
    }
    let spec = Spec {
        steps,
        operations: operations.collect(),
        mutant,
        link,
        disk,
        invariants: Hdfs::invariants(),
        ..Spec::new(seed, config, node_list, duration)
    };
    Hdfs::execute(spec, None).0
}

#[test]
fn invariants_hold_under_random_faults() {
    let mut held = BTreeMap::new();
    for seed in 10..30 {
        for invariant in under_chaos(seed, None).invariants {
            assert_eq!(invariant.violation, None, "seed {seed}");
            *held.entry(invariant.name).or_insert(0) +=
                u32::from(invariant.status() == Status::Held);
        }
    }
    for name in ["one-writer-per-epoch", "segments-agree", "acknowledged-edits-survive"] {
        assert!(held[name] >= 14, "{held:?}");
    }
    assert!(held["requests-answered"] >= 14, "{held:?}");
}

#[test]
fn random_faults_find_a_lagging_standby_and_a_stuck_controller() {
    for (mutant, invariant) in [
        ("active-without-catch-up", "acknowledged-edits-survive"),
        ("no-retry-after-failed-fencing", "requests-answered"),
    ] {
        let violates = |seed| {
            let results = under_chaos(seed, Some(Mutant(mutant))).invariants;
            results.iter().any(|result| result.name == invariant && result.violation.is_some())
        };
        // These seeds use `sshfence`.
        assert!((0..300).step_by(3).any(violates), "{mutant}");
    }
}
