//! What invariants learn without asking a node: deliveries, processors and clocks.

use sim_engine::faults::{ClockChange, ClockFault, HostCondition, HostFault, Shift};
use sim_engine::{
    Delivery, Duration, End, Fault, Invariant, Look, NodeId, Simulation, Step, Violation,
};

use crate::common::{Act, Do, Puppet, at, crash, inject, spec, tell, whom};

/// Reports what it has seen as a violation at the end.
#[derive(Debug, Default)]
struct Witness {
    seen: Vec<String>,
}

impl Invariant<Puppet> for Witness {
    fn name(&self) -> &'static str {
        "witness"
    }

    fn look(&mut self, _: &Look<'_, Puppet>) -> Result<(), Violation> {
        Ok(())
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, Puppet>) {
        let ahead = delivery.machine(delivery.to).time_of_day.since(delivery.at);
        self.seen.push(format!("{:?} at {}, clock {ahead} ahead", delivery.message, delivery.at));
    }

    fn at_end(&mut self, end: &End<'_, Puppet>) -> Result<(), Violation> {
        let machine = end.machine(NodeId::new(1));
        let stalled = [40, 41].map(|ms| machine.was_stalled(at(ms)));
        let wrong = [40, 41].map(|ms| machine.had_clock_fault(at(ms)));
        self.seen.push(format!("stalled {stalled:?}, clock fault {wrong:?}"));
        Err(Violation::new(self.seen.join("; "), []))
    }

    fn exercised(&self) -> u64 {
        1
    }
}

/// What the invariant sees if `n0` sends to `n1` at 20 ms, during a fault from 10 to 40 ms.
fn seen(fault: Step<Do>) -> String {
    let mut spec = spec(2, 0);
    let fault = Step { lasts: Some(Duration::millis(30)), ..fault };
    spec.steps = vec![fault, tell(20, "n0", [Act::Send(1, 7)])];
    spec.invariants = vec![Box::new(Witness::default())];
    let (mut outcome, _) = Simulation::new(spec).run();
    outcome.invariants.remove(0).violation.map(|violation| violation.why).unwrap_or_default()
}

#[test]
fn lost_message_is_no_delivery() {
    assert_eq!(seen(crash(10, "n1")), "stalled [false, false], clock fault [false, false]");
}

#[test]
fn paused_node_receives_when_it_resumes() {
    let pause = HostFault { nodes: vec![whom("n1")], condition: HostCondition::Pause };
    assert_eq!(
        seen(inject(10, Fault::Host(pause))),
        "Word(7) at 40 ms, clock 0 ms ahead; stalled [true, false], clock fault [false, false]"
    );
}

#[test]
fn wrong_clock_is_visible_and_remembered() {
    let change = ClockChange::Offset { by: Shift::Ahead(Duration::millis(3)) };
    let offset = ClockFault { nodes: vec![whom("n1")], change };
    assert_eq!(
        seen(inject(10, Fault::Clock(offset))),
        "Word(7) at 25 ms, clock 3 ms ahead; stalled [false, false], clock fault [true, false]"
    );
}
