//! Embedded nodes: pairs of puppets in one process.

use std::fmt;

use serde::Deserialize;
use sim_engine::embed::{self, Embedding, PerEmbedded, Projection};
use sim_engine::{
    Action, Delay, Detail, DiskSpec, Durable, Duration, Effects, Event, Fact, Invariant, Link,
    Look, Moment, Never, Node, NodeId, NodeList, NodeView, Operation, Outcome, Payload, Recording,
    Rng, RoleClass, Selector, Simulation, Spec, Standing, Status, Step, StepContext, Ticket, Timer,
    TimerSlot, Trace, Violation,
};

use crate::common::{
    Act, Alarm, Do, Kind, News, Note, Notebook, Puppet, at, crash, lines, node_list,
};

/// A value of one member of the pair.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize)]
struct On<T>(u8, T);

impl<T: fmt::Display> fmt::Display for On<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.0, self.1)
    }
}

impl Payload for On<Note> {
    fn kind(&self) -> &'static str {
        self.1.kind()
    }
    fn bytes(&self) -> u32 {
        self.1.bytes()
    }
    fn epoch(&self) -> Option<u64> {
        None
    }
}

impl Fact for On<News> {
    fn name(&self) -> &'static str {
        self.1.name()
    }
    fn details(&self) -> Vec<(&'static str, Detail)> {
        [("member", Detail::Number(self.0.into()))].into_iter().chain(self.1.details()).collect()
    }
    fn weight(&self) -> u8 {
        10
    }
    fn caption(&self) -> Option<sim_engine::Caption> {
        None
    }
}

impl sim_engine::Admin for On<Do> {}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct PairTimer(u8, Alarm);

impl Timer for PairTimer {
    const PLAIN: u16 = 0;

    fn slot(self) -> TimerSlot {
        match self.1.slot() {
            TimerSlot::Plain(slot) => TimerSlot::Keyed(slot, self.0.into()),
            TimerSlot::Keyed(slot, key) => TimerSlot::Keyed(slot + 2, key << 1 | u64::from(self.0)),
        }
    }
    fn name(self) -> &'static str {
        self.1.name()
    }
    fn named(_: &str) -> Option<Self> {
        None
    }
}

/// The writes of both members, on one disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct PairDisk([Notebook; 2]);

impl Durable for PairDisk {
    type Delta = On<u32>;
    type Initial = ();

    fn apply(&mut self, On(member, note): &On<u32>) {
        self.0[usize::from(*member)].apply(note);
    }
    fn bytes(On(_, note): &On<u32>) -> u32 {
        Notebook::bytes(note)
    }
    fn tear(On(member, note): &On<u32>, rng: &mut Rng) -> Option<On<u32>> {
        Notebook::tear(note, rng).map(|left| On(*member, left))
    }
    fn initial((): &(), _: &dyn Fn(&str) -> Option<NodeId>) -> Result<Self, String> {
        Ok(Self::default())
    }
}

/// The index of a member.
#[derive(Clone, Copy, Debug)]
struct Member(u8);

impl Embedding for Member {
    type Host = Pair;
    type Embedded = Puppet;

    fn message(&self, message: Note) -> On<Note> {
        On(self.0, message)
    }
    fn port(&self, port: Never) -> Never {
        port
    }
    fn timer(&self, timer: Alarm) -> PairTimer {
        PairTimer(self.0, timer)
    }
    fn delta(&self, delta: u32) -> On<u32> {
        On(self.0, delta)
    }
    fn fact(&self, fact: News) -> On<News> {
        On(self.0, fact)
    }
}

/// Two puppets in one process.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Pair {
    puppets: [Puppet; 2],
    tickets: Vec<(Ticket, u8)>,
    last_stepped: u8,
}

impl Pair {
    fn feed(
        &mut self,
        cx: &mut StepContext<'_, Self>,
        member: u8,
        event: Event<Puppet>,
        out: &mut Effects<Self>,
    ) {
        self.last_stepped = member;
        let config = cx.config();
        let node_list = cx.node_list();
        let puppet = &mut self.puppets[usize::from(member)];
        let tickets =
            embed::step(&Member(member), puppet, &mut cx.nested(config, node_list), event, out);
        self.tickets.extend(tickets.into_iter().map(|ticket| (ticket, member)));
    }
}

impl Node for Pair {
    type Config = ();
    type Role = Kind;
    type Message = On<Note>;
    type Port = Never;
    type Timer = PairTimer;
    type Durable = PairDisk;
    type Command = Operation;
    type Admin = On<Do>;
    type Fact = On<News>;

    fn boot(cx: &StepContext<'_, Self>, durable: &PairDisk) -> Self {
        let puppet =
            |member: usize| embed::boot(cx, (cx.config(), cx.node_list()), &durable.0[member]);
        Self { puppets: [puppet(0), puppet(1)], tickets: Vec::new(), last_stepped: 0 }
    }

    fn step(
        &mut self,
        cx: &mut StepContext<'_, Self>,
        event: Event<Self>,
        out: &mut Effects<Self>,
    ) {
        match event {
            Event::Message { from, message: On(member, message) } => {
                self.feed(cx, member, Event::Message { from, message }, out);
            }
            Event::Timer(PairTimer(member, alarm)) => {
                self.feed(cx, member, Event::Timer(alarm), out);
            }
            Event::Admin(On(member, acts)) => self.feed(cx, member, Event::Admin(acts), out),
            Event::Synced(ticket) => {
                let owner = self.tickets.iter().find(|(known, _)| *known == ticket);
                self.feed(cx, owner.unwrap().1, Event::Synced(ticket), out);
            }
            Event::Started => {
                self.feed(cx, 0, Event::Started, out);
                self.feed(cx, 1, Event::Started, out);
            }
            Event::DiskFailed | Event::Command { .. } => {}
        }
    }

    fn standing(&self) -> Standing {
        Standing { role: "pair", class: RoleClass::Follower, leads: false, epoch: 0 }
    }

    fn view(&self) -> NodeView {
        NodeView::default()
    }
}

/// Finds one member of each pair for invariants.
#[derive(Debug)]
struct MemberProjection {
    member: u8,
    node_list: NodeList<Kind>,
}

impl fmt::Display for MemberProjection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "member {}", self.member)
    }
}

impl Projection for MemberProjection {
    type Host = Pair;
    type Embedded = Puppet;

    fn all((): &(), node_list: &NodeList<Kind>) -> Vec<Self> {
        [0, 1].map(|member| Self { member, node_list: node_list.clone() }).into()
    }
    fn config<'a>(&self, config: &'a ()) -> &'a () {
        config
    }
    fn node_list(&self) -> &NodeList<Kind> {
        &self.node_list
    }
    fn memory<'a>(&'a self, host: &'a Pair) -> Option<&'a Puppet> {
        host.puppets.get(usize::from(self.member))
    }
    fn durable<'a>(&'a self, durable: &'a PairDisk) -> &'a Notebook {
        &durable.0[usize::from(self.member)]
    }
    fn message(&self, On(member, message): &On<Note>) -> Option<Note> {
        (*member == self.member).then(|| message.clone())
    }
    fn delta(&self, On(member, delta): &On<u32>) -> Option<u32> {
        (*member == self.member).then_some(*delta)
    }
    fn fact(&self, On(member, fact): &On<News>) -> Option<News> {
        (*member == self.member).then(|| fact.clone())
    }
    fn took_part(&self, host: &Pair) -> bool {
        host.last_stepped == self.member
    }
    fn serves(&self, (): &(), _: &Operation) -> bool {
        true
    }
}

/// No member emits 13, and its part of the disk contains exactly its synced writes.
#[derive(Debug, Default)]
struct Orderly {
    synced: Vec<Vec<u32>>,
    told: u64,
}

impl Invariant<Puppet> for Orderly {
    fn name(&self) -> &'static str {
        "orderly"
    }

    fn look(&mut self, look: &Look<'_, Puppet>) -> Result<(), Violation> {
        self.synced.resize(look.node_list().len(), Vec::new());
        let mine = &mut self.synced[look.node.index()];
        mine.extend(look.synced);
        if look.durable(look.node).0 != *mine {
            return Err(Violation::new("the disk differs from what was synced", [look.event]));
        }
        if look.moment == Moment::Crash && look.memory(look.node).is_some() {
            return Err(Violation::new("a crashed node still has its memory", [look.event]));
        }
        for (event, fact) in look.facts() {
            self.told += u64::from(matches!(fact, News::Told(_)));
            if *fact == News::Told(13) {
                return Err(Violation::new("13 was emitted", [event]));
            }
        }
        Ok(())
    }

    fn suspension_reason(&self) -> Option<&str> {
        (self.told == 0).then_some("nothing was emitted")
    }

    fn exercised(&self) -> u64 {
        self.told
    }
}

fn tell(ms: u64, node: &str, member: u8, acts: impl Into<Vec<Act>>) -> Step<On<Do>> {
    let command = On(member, Do(acts.into()));
    Step::at(at(ms), Action::Admin { nodes: Selector::parse(node), command })
}

/// Runs two pairs; messages take 5 ms and syncs 10 ms.
fn play(steps: Vec<Step<On<Do>>>) -> (Outcome, Trace) {
    let mut spec = Spec::new(1, (), node_list(2, 0), Duration::secs(1));
    spec.link = Link::clean(Delay::Fixed(Duration::millis(5)));
    spec.disk = DiskSpec { sync: Delay::Fixed(Duration::millis(10)) };
    spec.recording = Recording::Everything;
    spec.invariants =
        vec![Box::new(PerEmbedded::<MemberProjection>::new(|| Box::<Orderly>::default()))];
    spec.steps = steps;
    Simulation::new(spec).run()
}

#[test]
fn embedded_nodes_share_disk_and_its_order() {
    let (_, trace) = play(vec![
        tell(10, "n0", 0, [Act::WriteAndTell(1)]),
        // This member has written nothing, but waits for the write of the other one.
        tell(10, "n0", 1, [Act::Send(1, 7), Act::SendNow(1, 8), Act::WriteAndTell(2)]),
        tell(50, "n0", 1, [Act::Send(1, 9)]),
    ]);
    // One sync covers both writes, and each member gets its own ticket.
    assert_eq!(
        lines(&trace),
        [
            "15 n1 gets 1:Word 8 from n0",
            "20 n0 on-disk member=0 1",
            "20 n0 on-disk member=1 2",
            "25 n1 gets 1:Word 7 from n0",
            "55 n1 gets 1:Word 9 from n0",
        ]
    );
}

#[test]
fn embedded_nodes_have_separate_disk_state_and_timers() {
    let (outcome, trace) = play(vec![
        tell(10, "n0", 0, [Act::Write(1), Act::Set(Alarm::A, 500), Act::Set(Alarm::For(3), 20)]),
        tell(10, "n0", 1, [Act::Write(2), Act::Set(Alarm::A, 30), Act::Set(Alarm::For(3), 40)]),
        tell(10, "n0", 1, [Act::Cancel(Alarm::For(3))]),
        crash(100, "n0"),
        crate::common::restart(200, "n0"),
        tell(300, "n0", 1, [Act::Halt]),
    ]);
    let told = lines(&trace);
    let expected = [
        "30 n0 rang member=0 For(3)",
        "40 n0 rang member=1 A",
        "100 n0 crashes and loses 0",
        "200 n0 woke member=0 [1]",
        "200 n0 woke member=1 [2]",
        "300 n0 exits",
    ];
    assert_eq!(told, expected);
    assert_eq!(outcome.invariants[0].violation, None);
}

#[test]
fn invariant_is_checked_for_each_embedded_node() {
    let quiet = play(vec![]).0;
    assert_eq!(quiet.invariants[0].status(), Status::Suspended);

    // Suspended for one member only: the result of the other one counts.
    let one = play(vec![tell(10, "n0", 1, [Act::Tell(1), Act::Write(5)])]).0;
    assert_eq!((one.invariants[0].status(), one.invariants[0].exercised), (Status::Held, 1));

    let both = play(vec![
        tell(10, "n0", 0, [Act::Tell(1), Act::Tell(2)]),
        tell(20, "n1", 1, [Act::Tell(3), Act::Tell(13)]),
    ]);
    let violation = both.0.invariants[0].violation.clone().unwrap();
    assert_eq!((violation.why.as_str(), violation.at), ("member 1: 13 was emitted", at(20)));
    assert_eq!(both.0.invariants[0].exercised, 4);
}
