//! The items that the engine, the kit and the derives have gained.

use partitura::kit::{self, ElectionSafety, LostWrites, Service, name_setting};
use sim_engine::{
    Duration, EventId, Evidence, Instant, Key, Meaning, Node, NodeId, NodeList, OperationRecord,
    Protocol, Selector, Setting, Spelling, Spellings, Unit, Wait,
};

use crate::db173ab::service::Store;

pub const THAT_NODE: &str = Selector::THAT_NODE;
pub const SPELLING: Spelling =
    Spelling::new("tickTime", "tick", Unit::Millis).assuming("3000").implying(("mode", "fast"));

#[derive(kit::Settings)]
#[setting(errors_name_options)]
pub struct Config {
    #[setting(default = 20s, range = 10ms..=600s, random("600ms", "1s"))]
    #[spelling("timeout.ms", Millis, assumed)]
    #[spelling("timeout", Seconds, implies = ("mode", "fast"))]
    pub timeout: Duration,
    #[setting(default = 3, positive, random("1", "3"), drawn_before = timeout)]
    #[spelling("retries", Number, assumed = "5")]
    pub retries: u32,
    #[setting(range = 2ms.., fixed = "it only delays the start")]
    pub delay: Option<Duration>,
    #[setting(fixed = "it is a group", options = Inner::OPTIONS)]
    pub inner: Inner,
}

#[derive(protocols::kit::Settings)]
#[setting(group = "inner")]
pub struct Inner {
    #[setting(default = 2, range = 1..=100)]
    #[spelling("quorum", Number)]
    pub quorum: u16,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
#[timer(of = Store)]
pub enum Alarm {
    #[timer(deadline = "{node} waits for a heartbeat")]
    Election,
    #[timer(attempt = "{node} waits for a reply", by = client_retry)]
    Call,
    #[timer(pause = "{node} waits to try again")]
    Backoff,
    Tick,
}

pub fn derived(times: &kit::ClientTimes) -> Result<Option<Wait>, String> {
    let _: (&'static [Setting], &'static [Spelling]) = (Config::SETTINGS, Config::OPTIONS);
    let config = Config::default();
    config.check_ranges()?;
    config.inner.check_ranges()?;
    let wait: Option<Wait> = Alarm::Call.wait(times);
    Ok(wait.map(|wait| kit::by_setting!(wait, Store, times.client_give_up)))
}

pub fn spelled(wait: Wait, spelling: &Spelling) -> Wait {
    let _: Option<&'static str> = spelling.assumed;
    let _: Option<(&'static str, &'static str)> = spelling.implies;
    let _: (&Option<(&'static str, String)>, bool) = (&wait.embedded_setting, wait.lacks_majority);
    name_setting(wait, &Spellings::NONE, "timeout", Duration::millis(1))
}

pub fn meanings(id: NodeId, event: EventId, key: Key, record: &OperationRecord) -> Vec<Meaning> {
    let side: Evidence = Evidence::new(id, event, "commits").about_write(key, 1);
    let _: (NodeId, EventId, &String) = (side.node, side.event, &side.value);
    let _: Option<(Key, i64)> = side.write;
    vec![
        Meaning::from(side),
        Meaning::Evidence(Box::new(Evidence::of_operation(record))),
        Meaning::AddsVersions,
        Meaning::Commands { nodes: vec![id], command: String::new() },
        Meaning::ViolatedAt(Instant::ZERO),
    ]
}

pub fn disks<P: Protocol, R>(nodes: &NodeList<R>, id: NodeId) -> (&'static [&'static str], bool) {
    (P::RELY_ON_DISKS, nodes.is_powered_off(id))
}

pub fn listens<N: Node, S: Service>(node: (&N, N::Port), server: (&S, S::Port)) -> [bool; 2] {
    [node.0.listens(node.1), server.0.listens(server.1)]
}

pub fn invariants(lost: &mut LostWrites, safety: &ElectionSafety, event: EventId) -> Vec<Meaning> {
    lost.date(Some((event, Instant::ZERO)));
    safety.violation_meanings()
}
