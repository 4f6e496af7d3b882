//! The derive macros of facts, messages, timers and settings.

use protocols::kit::{self, ClientTimers};
use sim_engine::{
    Caption, Detail, Duration, Fact as _, Mark, NodeId, Payload, Setting, Timer as _, TimerSlot,
    Topics,
};

const ELECTIONS: Topics = Topics::one(0);

#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
enum Inner {
    #[fact(weight = 30, mark = Mark::Majority)]
    Committed { index: u64 },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
enum Fact {
    #[fact(weight = 85, caption = "{node} has {votes} votes in term {term}.", topics = ELECTIONS)]
    BecameLeader {
        term: u64,
        #[fact(hidden)]
        votes: u32,
    },
    #[fact(name = if *pre { "pre-vote" } else { "vote" }, names("vote", "pre-vote"))]
    #[fact(weight = if *pre { 0 } else { 60 }, caption = vote_caption(*to))]
    Vote { pre: bool, to: NodeId },
    #[fact(inner)]
    Inner(Inner),
}

fn vote_caption(to: NodeId) -> Option<Caption> {
    let values = vec![("to", Detail::Node(to))];
    (to.number() > 0).then_some(Caption { template: "vote for {to}", values })
}

#[test]
fn facts_have_names_details_and_captions() {
    assert_eq!(Fact::NAMES, ["became-leader", "vote", "pre-vote", "committed"]);
    let leader = Fact::BecameLeader { term: 2, votes: 3 };
    assert_eq!((leader.name(), leader.weight(), leader.topics()), ("became-leader", 85, ELECTIONS));
    assert_eq!(leader.details(), [("term", Detail::Number(2))]);
    let values = leader.caption().expect("a caption").values;
    assert_eq!(values, [("term", Detail::Number(2)), ("votes", Detail::Number(3))]);
    let vote = Fact::Vote { pre: true, to: NodeId::new(1) };
    assert_eq!((vote.name(), vote.weight(), vote.mark()), ("pre-vote", 0, Mark::None));
    assert_eq!(vote.caption().expect("a caption").template, "vote for {to}");
    let inner = Fact::Inner(Inner::Committed { index: 7 });
    assert_eq!((inner.name(), inner.weight(), inner.mark()), ("committed", 30, Mark::Majority));
    assert_eq!(inner.details(), [("index", Detail::Number(7))]);
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Append {
    term: u64,
    entries: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
enum Message {
    #[message(label = "vote {term}", epoch = term)]
    Vote { term: u64, granted: bool },
    #[message(label = format_args!("Append ×{}", it.entries.len()), bytes = 40 + it.bytes())]
    #[message(epoch = it.term, routine = it.entries.is_empty())]
    Append(Append),
    #[message(routine)]
    Ping,
}

impl Append {
    fn bytes(&self) -> u32 {
        u32::try_from(self.entries.len()).unwrap_or(u32::MAX)
    }
}

#[test]
fn messages_have_labels_sizes_and_epochs() {
    assert_eq!(Message::KINDS, ["Vote", "Append", "Ping"]);
    let vote = Message::Vote { term: 4, granted: true };
    assert_eq!((vote.kind(), vote.to_string().as_str()), ("Vote", "vote 4"));
    assert_eq!((vote.bytes(), vote.epoch(), vote.is_routine()), (32, Some(4), false));
    let append = Message::Append(Append { term: 5, entries: vec![1, 2] });
    assert_eq!((append.to_string().as_str(), append.bytes()), ("Append ×2", 42));
    assert_eq!((append.epoch(), append.is_routine()), (Some(5), false));
    assert_eq!((Message::Ping.to_string().as_str(), Message::Ping.is_routine()), ("Ping", true));
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
enum Alarm {
    Election,
    Resend(u64),
    Retry,
    GiveUp,
}

#[test]
fn timers_have_slots_and_names() {
    assert_eq!(Alarm::NAMES, ["election", "resend", "retry", "give-up"]);
    assert_eq!(Alarm::PLAIN, 3);
    assert_eq!(Alarm::GIVE_UP.slot(), TimerSlot::Plain(2));
    assert_eq!(Alarm::Resend(9).slot(), TimerSlot::Keyed(0, 9));
    assert_eq!(Alarm::named("resend"), Some(Alarm::Resend(0)));
    assert_eq!((Alarm::named("retry"), Alarm::named("other")), (Some(Alarm::RETRY), None));
    assert_eq!(Alarm::Election.name(), "election");
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, kit::Settings)]
struct Config {
    #[setting(default = 2s, range = 10ms..=60s, random("50ms", "1s"))]
    #[spelling("tickTime", Millis, assumed)]
    #[spelling("tick-seconds", Seconds, assumed = "3")]
    tick: Duration,
    #[setting(positive, fixed = "it is a limit")]
    limit: Option<u16>,
    #[setting(random("{}"), drawn_before = limit, options = Probe::OPTIONS)]
    probe: Probe,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, kit::Settings)]
#[setting(group = "probe", errors_name_options)]
struct Probe {
    #[setting(default = 3, range = 1..)]
    #[spelling("probe-retries", Number, assumed)]
    retries: u8,
    #[setting(default = 150ms, range = ..=1s)]
    timeout: Duration,
}

#[test]
fn settings_have_defaults_and_tables() {
    let probe = Probe { retries: 3, timeout: Duration::millis(150) };
    assert_eq!(Config::default(), Config { tick: Duration::secs(2), limit: None, probe });
    let drawn = [
        Setting::one_of("tick", &["50ms", "1s"]),
        Setting::one_of("probe", &["{}"]),
        Setting::fixed("limit", "it is a limit"),
    ];
    assert_eq!(Config::SETTINGS, drawn);
    let options = Config::OPTIONS.iter().map(|known| (known.option, known.setting, known.assumed));
    let expected = [
        ("tickTime", "tick", Some("2000")),
        ("tick-seconds", "tick", Some("3")),
        ("probe-retries", "probe.retries", Some("3")),
    ];
    assert_eq!(options.collect::<Vec<_>>(), expected);
}

#[test]
fn settings_outside_of_their_ranges_are_rejected() {
    let usual = Config::default();
    assert_eq!(usual.check_ranges(), Ok(()));
    assert_eq!(Config { tick: Duration::secs(60), ..usual }.check_ranges(), Ok(()));

    let tick = Duration::millis(9);
    let error = Config { tick, ..usual }.check_ranges().unwrap_err();
    assert_eq!(error, format!("`tick` must be between 10ms and 60s; found {tick}"));
    let error = Config { limit: Some(0), ..usual }.check_ranges().unwrap_err();
    assert_eq!(error, "`limit` must be greater than 0");
    let error = Probe { retries: 0, ..usual.probe }.check_ranges().unwrap_err();
    assert_eq!(error, "`probe-retries` must be at least 1");
    let error = Probe { timeout: Duration::secs(2), ..usual.probe }.check_ranges().unwrap_err();
    assert_eq!(error, "`probe.timeout` must be at most 1s");
}
