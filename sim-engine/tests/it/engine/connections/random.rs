//! Random traffic under random schedules: links keep order, do not duplicate, and every message is
//! accounted for.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::faults::{
    Bandwidth, Clear, Corruption, CorruptionMode, Crash, CrashOf, Cut, Loss, Partition, Reordering,
    Restart,
};
use sim_engine::{
    Action, Delay, Direct, Disconnection, Duration, EventId, EventKind, Fault, FilterAction,
    LinkView, NodeId, Release, Selector, Simulation, Step, Trace, Trigger,
};

use super::caller::{self, Act, Do, Line, Over, tell};
use crate::common::{at, inject, step, whom};

const CALLERS: u64 = 3;
const NAMES: [&str; 3] = ["n0", "n1", "n2"];

/// A pseudorandom number less than `n`.
fn next(state: &mut u64, n: u64) -> u64 {
    *state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
    (*state >> 33) % n
}

fn any_node(state: &mut u64) -> (u16, &'static str) {
    let n = next(state, CALLERS);
    (u16::try_from(n).unwrap(), NAMES[usize::try_from(n).unwrap()])
}

fn any_link(state: &mut u64) -> Over {
    let port = if next(state, 4) == 0 { Line::Blue } else { Line::Red };
    Over(any_node(state).0, port, next(state, 2) == 0)
}

fn any_acts(state: &mut u64) -> Vec<Act> {
    let act = |state: &mut u64| match next(state, 20) {
        0..=3 => Act::Dial(any_node(state).0, Line::Red),
        4 => Act::Dial(any_node(state).0, Line::Blue),
        5 => Act::Close(any_link(state)),
        6..=8 => Act::Request(any_link(state), 1_000),
        9 => Act::TransmitNow(any_link(state), next(state, 900)),
        10 => Act::Write(1),
        11 => Act::Send(any_node(state).0, 5),
        _ => Act::Transmit(any_link(state), next(state, 900)),
    };
    (0..=next(state, 5)).map(|_| act(state)).collect()
}

fn any_fault(state: &mut u64) -> Fault<Selector> {
    let some = |state: &mut u64| (next(state, 2) == 0).then(|| vec![whom(any_node(state).1)]);
    let from = some(state);
    let to = some(state);
    let per_million = u32::try_from(next(state, 500_000)).unwrap();
    let one = vec![whom(any_node(state).1)];
    match next(state, 13) {
        0 | 1 => Fault::Partition(Partition { groups: vec![one] }),
        2 => Fault::Cut(Cut { from, to, both: false }),
        3 => Fault::Loss(Loss { from, to, per_million }),
        4 => {
            let by = Delay::Uniform { min: Duration::ZERO, max: Duration::millis(300) };
            Fault::Reorder(Reordering { from, to, per_million, by })
        }
        5 => {
            let mode = CorruptionMode::Checksum;
            Fault::Corrupt(Corruption { from, to, per_million, mode })
        }
        6 => {
            let bytes_per_second = 200 + next(state, 3_000);
            let queue_bytes = Some(64);
            Fault::Bandwidth(Bandwidth { from, to, bytes_per_second, queue_bytes })
        }
        7 => Fault::Crash(Crash { nodes: one, of: CrashOf::Machine }),
        8 => Fault::Crash(Crash { nodes: one, of: CrashOf::Process }),
        9 | 10 => Fault::Restart(Restart { nodes: NAMES.map(whom).to_vec() }),
        11 => Fault::Heal,
        _ => Fault::Clear(Clear::Everything),
    }
}

fn any_directive(state: &mut u64) -> Action<Do> {
    let kind = None;
    let from = None;
    let to = None;
    let count = Some(1 + u32::try_from(next(state, 4)).unwrap());
    match next(state, 5) {
        0 => Action::Direct(Direct {
            action: FilterAction::Hold,
            kind,
            from,
            to,
            count,
            until: None,
        }),
        1 => Action::Direct(Direct {
            action: FilterAction::Drop,
            kind,
            from,
            to,
            count,
            until: None,
        }),
        2 => Action::Direct(Direct {
            action: FilterAction::Deliver,
            kind,
            from,
            to,
            count,
            until: None,
        }),
        3 => Action::Release(Release { kind, from, to, count, drop: true }),
        _ => Action::Release(Release { kind, from, to, count: None, drop: false }),
    }
}

fn any_steps(seed: u64) -> Vec<Step<Do>> {
    let mut state = seed;
    let mut steps = Vec::new();
    // Open links first, so that faults can affect them.
    for name in NAMES {
        steps.push(tell(1, name, [Act::Dial(0, Line::Red), Act::Dial(1, Line::Red)]));
    }
    for ms in (20..4_000).step_by(7) {
        match next(&mut state, 30) {
            0 => steps.push(inject(ms, any_fault(&mut state))),
            1 => steps.push(step(Trigger::At(at(ms)), any_directive(&mut state))),
            _ => {
                let acts = any_acts(&mut state);
                steps.push(tell(ms, any_node(&mut state).1, acts));
            }
        }
    }
    steps
}

/// The history of all links, reconstructed from a trace. A link is identified by the event that
/// dialed it.
#[derive(Default)]
struct LinkHistory {
    /// The dial event of each open link, by node, peer, port and whether the node dialed.
    up: BTreeMap<(NodeId, NodeId, &'static str, bool), EventId>,
    /// Transmitted messages in order, by dial event and whether the dialer sent them.
    sent: BTreeMap<(EventId, bool), Vec<EventId>>,
    /// Received messages.
    got: BTreeMap<(EventId, bool), Vec<EventId>>,
    /// The link over which each message was sent, from the sender's view.
    over: BTreeMap<EventId, LinkView>,
    downs: BTreeMap<Disconnection, u64>,
    /// Dial events of links closed by the peer, and whether the dialer closed them.
    closed: Vec<(EventId, bool)>,
}

impl LinkHistory {
    fn of(trace: &Trace) -> Self {
        let mut history = Self::default();
        for event in &trace.events {
            let Some(node) = event.node else { continue };
            let key = |link: &LinkView| (node, link.peer, link.port, link.is_dialed);
            match &event.what {
                EventKind::LinkUp { link } => {
                    let older = history.up.insert(key(link), event.cause.unwrap());
                    assert_eq!(older, None, "a link is up twice: {event:?}");
                }
                EventKind::LinkDown { link, why } => {
                    let was_up = history.up.remove(&key(link));
                    assert_eq!(was_up.is_none(), *why == Disconnection::Refused, "{event:?}");
                    *history.downs.entry(*why).or_default() += 1;
                    if let (Some(dial), Disconnection::Closed) = (was_up, why) {
                        history.closed.push((dial, !link.is_dialed));
                    }
                }
                EventKind::LinkClosed { link } => {
                    history.up.remove(&key(link));
                }
                EventKind::Dialed { to, port } => {
                    history.up.remove(&(node, *to, port, true));
                }
                EventKind::Crashed { .. } => history.up.retain(|(end, ..), _| *end != node),
                EventKind::Sent { link: Some(link), .. } => {
                    history.over.insert(event.id, *link);
                    if let Some(dial) = history.up.get(&key(link)) {
                        history.sent.entry((*dial, link.is_dialed)).or_default().push(event.id);
                    }
                }
                EventKind::Delivered { message, from } => {
                    let Some(link) = history.over.get(message) else { continue };
                    let end = (node, *from, link.port, !link.is_dialed);
                    let dial = history
                        .up
                        .get(&end)
                        .unwrap_or_else(|| panic!("a message arrived on a closed link: {event:?}"));
                    history.got.entry((*dial, link.is_dialed)).or_default().push(*message);
                }
                _ => {}
            }
        }
        history
    }

    /// Checks that the messages received over each link are a prefix of those transmitted.
    fn check(&self) {
        for (dial, got) in &self.got {
            let sent = self.sent.get(dial).map(Vec::as_slice).unwrap_or_default();
            assert!(sent.starts_with(got), "over {dial:?} {got:?} received; transmitted: {sent:?}");
        }
        for dial in &self.closed {
            let sent = self.sent.get(dial);
            let got = self.got.get(dial);
            assert_eq!(sent, got, "{dial:?} was closed before all messages arrived");
        }
        let all: Vec<_> = self.got.values().flatten().collect();
        assert_eq!(all.iter().collect::<BTreeSet<_>>().len(), all.len(), "a message arrived twice");
    }
}

fn run(seed: u64) -> (sim_engine::Outcome, Trace) {
    let mut spec = caller::spec(3);
    spec.seed = seed;
    spec.link.delay = Delay::LogNormal { median: Duration::millis(3), p99: Duration::millis(60) };
    spec.disk.sync = Delay::Exponential { min: Duration::ZERO, mean: Duration::millis(4) };
    spec.steps = any_steps(seed);
    Simulation::new(spec).run()
}

#[test]
fn links_keep_order_and_account_for_every_message() {
    let mut downs = BTreeMap::new();
    let mut lost = BTreeMap::new();
    let mut closed_with_bytes = 0;
    let mut got = 0;
    for seed in 0..150 {
        let (outcome, trace) = run(seed);
        let counts = outcome.messages;
        let found = counts.delivered + counts.dropped + counts.in_flight;
        assert_eq!(counts.sent, found, "seed {seed}: {counts:?}");
        let history = LinkHistory::of(&trace);
        history.check();
        for (why, n) in &history.downs {
            *downs.entry(*why).or_insert(0) += n;
        }
        closed_with_bytes += history.closed.iter().filter(|d| history.got.contains_key(d)).count();
        got += history.got.values().map(Vec::len).sum::<usize>();
        for event in &trace.events {
            if let EventKind::Dropped { why, .. } = event.what {
                *lost.entry(why.words()).or_insert(0) += 1;
            }
        }
    }
    // Each outcome of a link occurred often.
    for why in [
        Disconnection::Refused,
        Disconnection::Closed,
        Disconnection::Reset,
        Disconnection::Superseded,
    ] {
        assert!(downs.get(&why).is_some_and(|n| *n > 50), "{why:?}: {downs:?}");
    }
    for why in ["link closed", "link reset", "link superseded", "no link", "sender lost power"] {
        assert!(lost.get(why).is_some_and(|n| *n > 10), "{why}: {lost:?}");
    }
    assert!(closed_with_bytes > 100 && got > 5_000, "{closed_with_bytes} {got}");
}

#[test]
fn same_seed_gives_same_run() {
    for seed in 0..10 {
        let (one, _) = run(seed);
        let (other, _) = run(seed);
        assert_eq!(one, other);
    }
}
