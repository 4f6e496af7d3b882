//! Progress without servers that are down for good.

use std::collections::BTreeMap;
use std::time::Duration;

use super::{Failed, folder};
use crate::cluster::{Cluster, Context, Reply, Request, Server, TestError};

const MINORITY: &str = "a minority with the leader";
const TIMEOUT: Duration = Duration::from_millis(100);

/// The lowest server that is alive leads, if `QUORUM` servers are.
struct Member<const QUORUM: usize> {
    last_heard: BTreeMap<u64, Duration>,
    is_leader: bool,
}

impl<const QUORUM: usize> Server for Member<QUORUM> {
    type Message = ();
    type Record = ();

    const TICK: Duration = Duration::from_millis(50);

    fn boot(_: &mut Context<Self>, _: Vec<()>) -> Self {
        Self { last_heard: BTreeMap::new(), is_leader: false }
    }

    fn on_tick(&mut self, cx: &mut Context<Self>) {
        let id = cx.id();
        for peer in cx.servers().filter(|peer| *peer != id) {
            cx.send(peer, ());
        }

        self.last_heard.insert(id, cx.now());
        self.last_heard.retain(|_, at| cx.now() < *at + TIMEOUT);
        let is_lowest = self.last_heard.keys().next() == Some(&id);
        self.is_leader = is_lowest && self.last_heard.len() >= QUORUM;
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: u64, (): ()) {
        self.last_heard.insert(from, cx.now());
    }

    fn on_request(&mut self, cx: &mut Context<Self>, request: Request) {
        if self.is_leader { cx.reply(request.id, Reply::Done) } else { cx.redirect(request.id) }
    }

    fn leads(&self) -> Option<u64> {
        self.is_leader.then_some(1)
    }
}

fn members<const QUORUM: usize>(servers: u16) -> Cluster<Member<QUORUM>> {
    Cluster::new(servers).seeds(0..6).out(folder())
}

fn serving<const QUORUM: usize>(servers: u16) -> Cluster<Member<QUORUM>> {
    members(servers).operation("ping", |_| "")
}

fn with_check<S: Server>(cluster: Cluster<S>) -> Cluster<S> {
    cluster.after_faults("has-leader", |world| {
        assert!(world.up().any(|(_, server)| server.leads().is_some()));
    })
}

#[test]
fn a_bare_majority_that_serves_passes() -> Result<(), TestError> {
    serving::<2>(3).survives_loss_of(MINORITY).run()?;
    serving::<3>(5).clients(1).survives_loss_of(MINORITY).run()?;
    with_check(serving::<2>(3)).survives_loss_of("n1").run()
}

#[test]
fn a_quorum_of_all_servers_fails_only_if_the_test_demands_more() -> Result<(), TestError> {
    serving::<3>(3).run()?;

    let failed = Failed::of(&serving::<3>(3).clients(1).seeds(0..1).survives_loss_of(MINORITY));
    assert!(failed.text.contains("`serves-again` is violated"), "{}", failed.text);
    assert!(failed.text.contains("crash n1"), "{}", failed.text);

    // The minimized run passes once the quorum is repaired.
    serving::<2>(3).regressions(folder())
}

#[test]
fn a_standstill_without_a_fault_is_minimized_with_all_its_servers() -> Result<(), TestError> {
    let failed = Failed::of(&serving::<4>(3).clients(1).seeds(0..1));
    assert!(failed.text.contains("`serves-again` is violated"), "{}", failed.text);

    // With a server less, the minimized run would fail even with this quorum.
    serving::<3>(3).regressions(folder())
}

#[test]
fn a_check_after_the_faults_applies_to_the_survivors() {
    let cluster = with_check(members::<3>(3)).clients(0).seeds(0..1);
    let failed = Failed::of(&cluster.survives_loss_of("leader"));
    assert!(failed.text.contains("`has-leader` is violated"), "{}", failed.text);
}

#[test]
fn a_loss_that_tests_nothing_does_not_pass() {
    // A `Register` reports no leader.
    assert!(super::cluster().survives_loss_of("leader").run().is_err());

    for cluster in [
        serving::<2>(3).survives_loss_of("n4"),
        serving::<2>(3).survives_loss_of("n1").set(r#"chaos.core=["n2"]"#),
        members::<2>(3).clients(0).survives_loss_of("n1"),
    ] {
        assert!(matches!(cluster.run(), Err(TestError::Invalid(_))));
    }
}
