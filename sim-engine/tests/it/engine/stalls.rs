//! Datagrams that travel in streams.

use sim_engine::faults::{Clear, Cut, Loss};
use sim_engine::{
    Delay, Duration, Effects, Event, Fault, Link, Never, Node, NodeId, NodeView, Operation,
    RoleClass, Simulation, Spec, Standing, Step, StepContext,
};

use crate::common::{
    Act, Alarm, Do, Kind, Note, balanced, crash, inject, lines, node_list, restart, tell, whom,
};

/// Sends the words that it is told to send, in streams that last 5 s without progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Streamer;

impl Node for Streamer {
    type Config = ();
    type Role = Kind;
    type Message = Note;
    type Port = Never;
    type Timer = Alarm;
    type Durable = ();
    type Command = Operation;
    type Admin = Do;
    type Fact = Never;

    fn stream_timeout((): &()) -> Option<Duration> {
        Some(Duration::secs(5))
    }

    fn boot(_: &StepContext<'_, Self>, (): &()) -> Self {
        Self
    }

    fn step(&mut self, _: &mut StepContext<'_, Self>, event: Event<Self>, out: &mut Effects<Self>) {
        let Event::Admin(Do(acts)) = event else { return };
        for act in acts {
            let Act::Send(to, word) = act else { panic!("a streamer only sends") };
            out.send(NodeId::new(to), Note::Word(word));
        }
    }

    fn standing(&self) -> Standing {
        Standing { role: "server", class: RoleClass::Follower, leads: false, epoch: 0 }
    }

    fn view(&self) -> NodeView {
        NodeView::default()
    }
}

/// All messages are lost until `until`. n0 sends a word at 100 ms, and another at 1 s.
fn play(until: u64, mut steps: Vec<Step<Do>>) -> Vec<String> {
    let mut spec: Spec<Streamer> = Spec::new(1, (), node_list(3, 0), Duration::secs(9));
    spec.link = Link::clean(Delay::Fixed(Duration::millis(5)));
    spec.recording = sim_engine::Recording::Everything;
    steps.extend([
        inject(0, Fault::Loss(Loss { from: None, to: None, per_million: 1_000_000 })),
        inject(until, Fault::Clear(Clear::Everything)),
        tell(100, "n0", [Act::Send(1, 1)]),
        tell(1_000, "n0", [Act::Send(1, 2)]),
    ]);
    spec.steps = steps;
    let (outcome, trace) = Simulation::new(spec).run();
    balanced(&outcome);
    lines(&trace)
}

#[test]
fn later_datagrams_wait_for_the_retransmission_of_a_lost_one() {
    // The attempts are at 100, 300, 700 and 1500 ms. Other receivers have their own streams.
    let lines = play(800, vec![tell(1_100, "n0", [Act::Send(2, 3)])]);
    assert_eq!(
        lines,
        [
            "1105 n2 gets Word 3 from n0",
            "1505 n1 gets Word 1 from n0",
            "1505 n1 gets Word 2 from n0"
        ]
    );
}

#[test]
fn a_stream_without_progress_is_replaced_and_loses_what_waits() {
    let lines = play(4_000, vec![tell(6_000, "n0", [Act::Send(1, 3)])]);
    assert!(lines[0].starts_with("5100 n0 loses Word 1 for n1"), "{lines:?}");
    assert!(lines[1].starts_with("5100 n0 loses Word 2 for n1"), "{lines:?}");
    assert_eq!(lines[2..], ["6005 n1 gets Word 3 from n0"]);
}

#[test]
fn a_crash_ends_the_stalls_of_its_node() {
    let lines = play(800, vec![crash(900, "n1"), restart(950, "n1")]);
    assert!(lines[1].starts_with("900 n0 loses Word 1 for n1"), "{lines:?}");
    assert_eq!(lines[2..], ["1005 n1 gets Word 2 from n0"]);
}

#[test]
fn a_stream_stalls_and_stays_closed_while_the_way_back_is_cut() {
    let cut = Fault::Cut(Cut { from: Some(vec![whom("n1")]), to: None, both: false });
    let lines = play(1, vec![inject(50, cut), tell(7_000, "n0", [Act::Send(1, 3)])]);
    assert_eq!(lines[0], "105 n1 gets Word 1 from n0");
    assert!(lines[1].starts_with("6000 n0 loses Word 2 for n1"), "{lines:?}");
    assert!(lines[2].starts_with("7000 n0 loses Word 3 for n1"), "{lines:?}");
}
