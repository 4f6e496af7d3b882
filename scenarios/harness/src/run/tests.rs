//! Converts faults of the engine to steps of files and back.

use sim_engine::faults::{
    Bandwidth, Clear, ClockChange, ClockFault, Corruption, CorruptionMode, Crash, CrashInStep,
    CrashOf, Cut, DelayFault, DiskCondition, DiskFault, Duplication, HealLinks, HostCondition,
    HostFault, Loss, Partition, Reordering, Restart, Shift,
};
use sim_engine::{
    Action, Delay, Duration, Fault, Instant, NodeId, NodeList, NodeSpec, Selector, Trigger,
};

use super::names::Names;
use super::steps::plan_steps;
use crate::fake::{self, SCENARIO};
use crate::file::step_of_fault;

/// The engine step for the only step of a file.
fn planned(step: &str) -> (Trigger, Option<Fault<Selector>>) {
    let sets = [format!("steps=[{step}]"), "expect={}".to_owned()];
    let scenario = fake::registry().parse("f.json", SCENARIO).unwrap().with_sets(&sets).unwrap();
    let node_spec = |name: &str| NodeSpec {
        name: name.to_owned(),
        kind: "server".to_owned(),
        role: (),
        place: None,
        is_client: false,
    };
    let node_list = NodeList::new(vec![node_spec("n1"), node_spec("n2")]);
    let names = Names::new(scenario.registry.find("fake").unwrap(), node_list, None, &|_| true);
    let steps = plan_steps(&scenario.file, "one", &names).map(|planned| planned.steps);
    let step = steps.unwrap_or_else(|why| panic!("{step}: {why:?}")).remove(0);
    let Action::Fault(fault) = step.action else { return (step.trigger, None) };
    (step.trigger, Some(fault))
}

/// The fault with names of nodes in place of their ids.
fn by_name(fault: &Fault<Selector>) -> Fault<Selector> {
    fn name(selector: &Selector) -> Selector {
        match selector {
            Selector::Node(id) => Selector::Named(format!("n{}", id.number() + 1)),
            Selector::Side(whom) => Selector::Side(Box::new(name(whom))),
            Selector::Leader
            | Selector::AFollower
            | Selector::Followers
            | Selector::Rest
            | Selector::AllNodes
            | Selector::Named(_) => selector.clone(),
        }
    }
    fault.resolve(&mut |selector| Ok::<_, ()>(vec![name(selector)])).unwrap()
}

fn n1() -> Vec<Selector> {
    vec![Selector::Node(NodeId::new(0))]
}

/// All forms of node and link faults.
fn faults() -> Vec<Fault<Selector>> {
    let n2 = || vec![Selector::Node(NodeId::new(1))];
    let delay = Delay::Fixed(Duration::nanos(1_234_567));
    let from = Some(n1());
    let to = None;
    let per_million = 123_456;
    let mut faults = vec![
        Fault::Partition(Partition { groups: vec![n1(), vec![Selector::Rest]] }),
        Fault::Heal,
        Fault::Cut(Cut { from: from.clone(), to: Some(n2()), both: true }),
        Fault::HealLinks(HealLinks { from: None, to: Some(n1()), both: false }),
        Fault::Crash(Crash { nodes: n1(), of: CrashOf::Machine }),
        Fault::Crash(Crash { nodes: n2(), of: CrashOf::Process }),
        Fault::Restart(Restart { nodes: vec![Selector::Side(Box::new(Selector::Leader))] }),
        Fault::Restart(Restart { nodes: vec![Selector::Side(Box::new(n2().remove(0)))] }),
        Fault::Delay(DelayFault { from: from.clone(), to: to.clone(), delay }),
        Fault::Loss(Loss { from: None, to: from.clone(), per_million }),
        Fault::Duplicate(Duplication { from: None, to: None, per_million }),
        Fault::Reorder(Reordering { from: from.clone(), to: None, per_million, by: delay }),
        Fault::Bandwidth(Bandwidth { from, to, bytes_per_second: 7, queue_bytes: Some(9) }),
    ];
    faults.extend(
        [CorruptionMode::Checksum, CorruptionMode::Mutate]
            .map(|mode| Fault::Corrupt(Corruption { from: None, to: None, per_million, mode })),
    );
    let clears = [
        Clear::Everything,
        Clear::Delay,
        Clear::Loss,
        Clear::Duplicate,
        Clear::Reorder,
        Clear::Corrupt,
        Clear::Bandwidth,
    ];
    faults.extend(clears.map(Fault::Clear));
    faults
}

/// All forms of disk faults.
fn faults_of_disks() -> Vec<Fault<Selector>> {
    let conditions = [
        DiskCondition::Slow { takes: Delay::Fixed(Duration::millis(3)) },
        DiskCondition::FailSync { count: 3 },
        DiskCondition::Lie,
        DiskCondition::Full,
        DiskCondition::Tear,
        DiskCondition::Rot,
        DiskCondition::Wipe,
        DiskCondition::Clear,
    ];
    conditions.map(|condition| Fault::Disk(DiskFault { nodes: n1(), condition })).to_vec()
}

/// All forms of CPU and clock faults.
fn faults_of_hosts() -> Vec<Fault<Selector>> {
    let conditions = [
        HostCondition::Pause,
        HostCondition::Resume,
        HostCondition::SlowCpu { takes: Delay::Fixed(Duration::micros(7)) },
        HostCondition::ClearCpu,
    ];
    let changes = [
        ClockChange::Offset { by: Shift::Ahead(Duration::nanos(1_234_567)) },
        ClockChange::Step { by: Shift::Behind(Duration::secs(3)) },
        ClockChange::Drift { ppm: -200 },
        ClockChange::Clear,
    ];
    let hosts = conditions.map(|condition| Fault::Host(HostFault { nodes: n1(), condition }));
    let clocks = changes.map(|change| Fault::Clock(ClockFault { nodes: n1(), change }));
    let on = Some("started".to_owned());
    let pending_crash = CrashInStep { nodes: n1(), of: CrashOf::Process, on, after: 2 };
    hosts.into_iter().chain(clocks).chain([Fault::CrashInStep(pending_crash)]).collect()
}

#[test]
fn fault_is_the_same_after_conversion_to_a_step() {
    let at = Instant::from_nanos(3_000_001);
    for fault in [faults(), faults_of_disks(), faults_of_hosts()].concat() {
        let step = step_of_fault((at, None), &fault, &|id| format!("n{}", id.number() + 1));
        let text = serde_json::to_string(&step).unwrap();
        assert_eq!(planned(&text), (Trigger::At(at), Some(by_name(&fault))), "{text}");
    }
}

#[test]
fn links_between_all_nodes_have_a_selector() {
    let fault = Fault::Cut(Cut { from: None, to: None, both: false });
    let step = step_of_fault((Instant::ZERO, None), &fault, &|_| unreachable!());
    let text = serde_json::to_string(&step).unwrap();
    assert_eq!(text, r#"{"at":"0ms","do":{"cut":{"from":"all nodes"}},"may_miss":true}"#);
}
