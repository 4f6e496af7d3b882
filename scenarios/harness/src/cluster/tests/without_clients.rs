//! Actions, checks, wake-ups and crashes in a test without clients, and wrong uses of them.

use std::time::Duration;

use super::{Failed, folder};
use crate::cluster::{Call, Cluster, Context, Crash, Draw, Reply, Server, TestError, World};

const PERIOD: Duration = Duration::from_millis(70);

/// Wakes up periodically, and rings if an operator arms and then triggers it.
struct Alarm {
    due: Duration,
    last_crash: Option<Crash>,
    is_armed: bool,
    rings: bool,
}

impl Server for Alarm {
    type Message = ();
    type Record = ();

    fn boot(cx: &mut Context<Self>, _: Vec<()>) -> Self {
        let due = cx.now() + PERIOD;
        // The second call replaces the first one.
        cx.wake_at(cx.now());
        cx.wake_at(due);
        Self { due, last_crash: cx.last_crash(), is_armed: false, rings: false }
    }

    fn on_message(&mut self, _: &mut Context<Self>, _: u64, (): ()) {}

    fn on_wake(&mut self, cx: &mut Context<Self>) {
        assert!(cx.now() >= self.due, "an early wake-up");
        self.due = cx.now() + PERIOD;
        cx.wake_at(self.due);
        if cx.is_mutant("wake-at") {
            self.due = PERIOD;
            cx.wake_at(PERIOD);
        } else if cx.is_mutant("send") {
            cx.send(3, ());
        } else if cx.is_mutant("reply") {
            cx.reply(7, Reply::Done);
        } else if cx.is_mutant("start-sync") {
            cx.start_sync(0);
        }
    }

    fn on_action(&mut self, cx: &mut Context<Self>, action: Call) {
        if action.name() == "trigger" {
            self.rings |= self.is_armed;
        } else if action.argument::<u64>(0) == cx.id() {
            self.is_armed = true;
        }
    }
}

fn alarms() -> Cluster<Alarm> {
    Cluster::new(2).clients(0).seeds(0..4).out(folder())
}

#[test]
fn a_wake_up_is_on_time_also_after_faults_of_clocks() {
    let is_punctual = |world: &World<'_, Alarm>| {
        assert_eq!(world.up().count(), 2);
        for (_, alarm) in world.up() {
            assert!((world.now()..=world.now() + PERIOD).contains(&alarm.due));
        }
    };
    alarms().after_faults("punctual", is_punctual).run().unwrap();
    alarms().set(r#"chaos.kinds=["clock-drift","pause"]"#).run().unwrap();
}

#[test]
fn a_search_needs_no_clients() {
    alarms().set("duration=100ms").explore(1).unwrap();
}

#[test]
fn a_server_learns_the_kind_of_its_crash() {
    for (kind, crash) in [("crash", Crash::Machine), ("kill-process", Crash::Process)] {
        let alarms = alarms().set(&format!(r#"chaos.kinds=["{kind}"]"#));
        let checked = alarms.at_end("kind-of-crash", move |world| {
            let crashes: Vec<Crash> =
                world.up().filter_map(|(_, alarm)| alarm.last_crash).collect();
            assert!(!crashes.is_empty() && crashes.iter().all(|last| *last == crash));
        });
        checked.run().unwrap();
    }
}

#[test]
fn a_check_sees_a_server_that_is_down() {
    let alarms = alarms().set(r#"chaos.kinds=["crash"]"#).after_each_step("n2-is-up", |world| {
        assert!(!world.is_down(2), "n2 is down");
    });
    assert_eq!(Failed::of(&alarms).count("steps"), 1);
}

#[test]
fn actions_are_minimized_and_replayed_like_faults() {
    let alarms = alarms().action("arm", Draw::server).action("trigger", |_| "");
    let alarms = alarms.after_each_step("silent", |world| {
        assert!(world.up().all(|(_, alarm)| !alarm.rings), "an alarm rings");
    });
    let failed = Failed::of(&alarms);
    assert_eq!(failed.count("steps"), 2, "{}", failed.text);
    assert_eq!(failed.text.matches("server: admin command").count(), 2, "{}", failed.text);
    let replayed = alarms.regressions(folder()).unwrap_err().to_string();
    assert!(replayed.contains("`silent` is violated again"), "{replayed}");
}

#[test]
fn a_check_that_is_never_due_does_not_pass() {
    let unlimited = alarms().set("chaos.within=null").after_faults("never-due", |_| ());
    let error = unlimited.seeds(0..100).run().unwrap_err().to_string();
    assert!(error.contains("`never-due`"), "{error}");
}

#[test]
fn a_file_is_accepted_only_if_it_no_longer_fails() {
    let failing = alarms().after_each_step("early", |world| assert!(world.now() < PERIOD));
    let failed = Failed::of(&failing);
    assert!(matches!(failing.accept(&failed.file), Err(TestError::Failed { .. })));
    // The minimized run has no recovery, so it does not judge this check.
    let changed = alarms().after_faults("early", |_| ());
    assert!(matches!(changed.regressions(folder()), Err(TestError::Undecided { .. })));
    changed.accept(&failed.file).unwrap();
    changed.regressions(folder()).unwrap();
}

#[test]
fn an_invalid_test_names_the_call() {
    let invalid = [
        ("`Cluster::new`", Cluster::new(0)),
        ("`Cluster::operation`", alarms().operation("ring", |_| "")),
        ("`Cluster::model`", alarms().model((), |(), _| None)),
        ("`Cluster::action`", alarms().action("arm", |_| "long".repeat(20))),
        ("`Cluster::action`", alarms().action("arm", |_| 1).action("arm", |_| 2)),
        ("`Cluster::role`", alarms().role("bell", 2..=3)),
        ("`Cluster::role`", alarms().role("bell", 1..=2).role("siren", 2..=2)),
        ("`Cluster::at_end`", alarms().at_end("no-panic", |_| ())),
    ];
    for (call, cluster) in invalid {
        let Err(TestError::Invalid(problem)) = cluster.run() else { panic!("{call} is accepted") };
        assert!(problem.what.contains(call), "{problem}");
    }
}

#[test]
fn a_wrong_use_in_a_run_names_the_call() {
    let wrong = [
        ("`Context::wake_at`", alarms().mutant("wake-at")),
        ("`Context::send`", alarms().mutant("send")),
        ("`Context::reply`", alarms().mutant("reply")),
        ("`Server::on_synced`", alarms().mutant("start-sync")),
        ("`Server::on_request`", alarms().clients(1)),
        ("`Call::argument`", alarms().action("arm", |_| "all")),
        ("`Cluster::operation`", alarms().at_end("replied", |world| drop(world.replies()))),
        ("`World::is_down`", alarms().at_end("n3-is-up", |world| assert!(!world.is_down(3)))),
    ];
    for (call, cluster) in wrong {
        let failed = Failed::of(&cluster.seeds(0..1));
        assert!(failed.text.contains(call), "{call}: {}", failed.text);
    }
}
