//! A `Cluster` finds bugs that busy clients would hide, and its reports name the right message.

use std::time::Duration;

use partitura::cluster::{Cluster, Context, Operation, Reply, Request, Server, World};

fn cluster<S: Server>(servers: u16) -> Cluster<S> {
    Cluster::new(servers).out(env!("CARGO_TARGET_TMPDIR"))
}

fn failure<S: Server>(test: &Cluster<S>) -> String {
    test.run().expect_err("the test must fail").to_string()
}

/// n1 keeps a log and sends all of it to the others after each write, and again on each tick.
struct Mirror {
    log: Vec<Request>,
    last_request: Duration,
}

impl Mirror {
    fn broadcast(&self, cx: &mut Context<Self>) {
        for peer in [2, 3] {
            cx.send(peer, self.log.clone());
        }
    }

    fn read(&self, wanted: partitura::cluster::Key) -> Option<i64> {
        self.log.iter().rev().find_map(|request| match request.operation {
            Operation::Write { key, value } if key == wanted => Some(value),
            _ => None,
        })
    }
}

impl Server for Mirror {
    type Message = Vec<Request>;
    type Record = Request;
    const TICK: Duration = Duration::from_millis(100);

    fn boot(cx: &mut Context<Self>, log: Vec<Request>) -> Self {
        Self { log, last_request: cx.now() }
    }

    fn on_request(&mut self, cx: &mut Context<Self>, request: Request) {
        if cx.id() != 1 {
            return cx.redirect(request.id);
        }

        let was_idle = cx.now() > self.last_request + Duration::from_millis(1_500);
        if was_idle && cx.is_mutant("falls-asleep") {
            return;
        }
        self.last_request = cx.now();

        if let Operation::Read { key } = request.operation {
            return cx.reply(request.id, Reply::Value(self.read(key)));
        }

        self.log.push(request);
        cx.write(request);
        cx.sync();
        cx.reply(request.id, Reply::Done);
        self.broadcast(cx);
    }

    fn on_message(&mut self, cx: &mut Context<Self>, _: u64, log: Vec<Request>) {
        if log.len() > self.log.len() + 1 {
            cx.reached("closes-a-gap");
        }
        if log.len() > self.log.len() {
            self.log = log;
        }
    }

    fn on_tick(&mut self, cx: &mut Context<Self>) {
        if cx.id() == 1 && !cx.is_mutant("never-repeats") {
            self.broadcast(cx);
        }
    }
}

fn mirrors() -> Cluster<Mirror> {
    cluster(3).after_faults("all-catch-up", |world: &World<'_, Mirror>| {
        let lengths: Vec<usize> = world.up().map(|(_, mirror)| mirror.log.len()).collect();
        assert!(lengths.iter().all(|length| *length == lengths[0]), "the logs have {lengths:?}");
    })
}

#[test]
fn idle_clients_reveal_a_replica_that_only_a_new_write_repairs() {
    mirrors().run().unwrap();

    let buggy = mirrors().mutant("never-repeats");
    assert!(failure(&buggy).contains("`all-catch-up` is violated"));
    buggy.busy_clients().run().unwrap();
}

#[test]
fn the_failure_file_of_an_earlier_release_still_shows_its_mutant() {
    let releases = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/testdata/releases");
    for commit in ["50a90ed", "c17eda5"] {
        let folder = format!("{releases}/{commit}/cluster");
        mirrors().regressions(&folder).unwrap();

        let unchecked = cluster::<Mirror>(3).after_faults("all-catch-up", |_| ());
        let report = unchecked.regressions(&folder).unwrap_err().to_string();
        assert!(report.contains("no longer violates `all-catch-up`"), "{report}");
    }
}

#[test]
fn clients_that_resume_after_the_check_must_be_served() {
    let buggy = mirrors().mutant("falls-asleep").set(r#"chaos.kinds=["duplicate"]"#);

    // Only the seeds that stop their clients have such a long pause this late.
    let late = buggy.set("chaos.until=1s").seeds(0..20);
    assert!(failure(&late).contains("`serves-again` is violated"));
    late.busy_clients().run().unwrap();
}

#[test]
fn the_second_try_of_a_check_does_not_hide_clients_that_are_not_served() {
    let mut tries = 0;
    let slow = cluster::<Mirror>(3).after_faults("passes-on-second-try", move |_| {
        tries += 1;
        assert!(tries > 1, "this is the first try");
    });
    let slow = slow.set(r#"chaos.kinds=["duplicate"]"#).busy_clients().seeds(0..1);

    slow.run().unwrap();

    // These clients give up before any reply, so none has an open operation at the check.
    let hasty = slow.set("config.client_retry=1ms").set("config.client_give_up=1ms");
    let report = failure(&hasty.without_minimizing());
    assert!(report.contains("`serves-again` is violated"), "{report}");
}

#[test]
fn the_clients_are_quiet_at_the_end_even_if_the_recovery_is_stretched() {
    let test = mirrors().seeds(0..40).at_end("clients-are-quiet", |world| {
        let last = world.up().map(|(_, mirror)| mirror.last_request).max().unwrap_or_default();
        assert!(world.now() >= last + Duration::from_millis(500), "a request came at {last:?}");
    });

    test.run().unwrap();
    test.set(r#"chaos.kinds=["duplicate"]"#).randomize().run().unwrap();
}

#[test]
fn a_failure_can_be_reported_without_minimizing_it() {
    let buggy = mirrors().mutant("never-repeats").seeds(0..30);
    assert!(failure(&buggy).contains("operations remain"));

    let text = failure(&buggy.without_minimizing());
    assert!(text.contains("`all-catch-up` is violated") && !text.contains("operations remain"));
}

#[test]
fn a_test_fails_if_no_seed_reaches_a_named_place() {
    let test = || mirrors().seeds(0..10).reaches("closes-a-gap");
    test().run().unwrap();

    let report = failure(&test().reaches("installs-snapshot"));
    assert!(report.contains("installs-snapshot") && !report.contains("closes-a-gap"), "{report}");
    assert!(failure(&test().seeds(0..1).reaches("a-typo")).contains("a-typo"));
    assert!(failure(&test().reaches("note")).contains("already in use"));
}

#[test]
fn a_recovery_that_does_not_fit_names_a_duration_that_does() {
    let test = || mirrors().seeds(0..3).set("chaos.within=3s");

    assert!(failure(&test().set("duration=9s")).contains(r#"set `duration` to "10s" or more"#));
    test().set("duration=10s").run().unwrap();
}

/// Ignores all requests until 1.4 s after the faults, which is still in time.
struct LateRiser;

impl Server for LateRiser {
    type Message = ();
    type Record = ();

    fn boot(_: &mut Context<Self>, _: Vec<()>) -> Self {
        Self
    }

    fn on_request(&mut self, cx: &mut Context<Self>, request: Request) {
        if cx.now() > Duration::from_millis(2_400) {
            cx.reply(request.id, Reply::Done);
        }
    }

    fn on_message(&mut self, _: &mut Context<Self>, _: u64, (): ()) {}
}

#[test]
fn clients_that_ran_out_of_operations_do_not_blame_a_slow_recovery() {
    let test = cluster::<LateRiser>(1).operation("ping", |_| "").after_faults("anything", |_| ());

    test.set("chaos.until=1s").set(r#"chaos.kinds=["duplicate"]"#).run().unwrap();
}

/// Takes 200 ms for each request, so its client falls behind the workload.
struct Slow {
    replies: Vec<(Duration, u64)>,
}

impl Server for Slow {
    type Message = ();
    type Record = ();

    fn boot(_: &mut Context<Self>, _: Vec<()>) -> Self {
        Self { replies: Vec::new() }
    }

    fn on_request(&mut self, cx: &mut Context<Self>, request: Request) {
        self.replies.push((cx.now() + Duration::from_millis(200), request.id));
    }

    fn on_message(&mut self, _: &mut Context<Self>, _: u64, (): ()) {}

    fn on_tick(&mut self, cx: &mut Context<Self>) {
        let due = self.replies.partition_point(|(at, _)| *at <= cx.now());
        for (_, request) in self.replies.drain(..due) {
            cx.reply(request, Reply::Done);
        }
    }
}

#[test]
fn no_overdue_operation_begins_once_the_check_is_due() {
    let test = cluster::<Slow>(1).clients(1).operation("ping", |_| "").seeds(0..30);

    let test = test.after_faults("nothing-is-pending", |world| {
        assert!(world.up().all(|(_, server)| server.replies.is_empty()), "a request is pending");
    });
    test.run().unwrap();
}

/// n1 sends two messages at once, and n2 panics on the second.
struct Ordered;

impl Server for Ordered {
    type Message = &'static str;
    type Record = ();
    const IS_ORDERED: bool = true;

    fn boot(_: &mut Context<Self>, _: Vec<()>) -> Self {
        Self
    }

    fn on_tick(&mut self, cx: &mut Context<Self>) {
        if cx.id() == 1 && cx.now() > Duration::from_millis(100) {
            cx.send(2, "hello");
            cx.send(2, "poison");
        }
    }

    fn on_message(&mut self, _: &mut Context<Self>, _: u64, word: &'static str) {
        assert!(word == "hello", "a bad word");
    }
}

#[test]
fn the_row_of_a_panic_names_the_ordered_message_that_caused_it() {
    for seed in 0..10 {
        let text = failure(&cluster::<Ordered>(2).clients(0).seeds(seed..seed + 1));

        let row = text.lines().find(|row| row.starts_with('!') && row.contains("n2 receives"));
        assert!(row.is_some_and(|row| row.contains("poison")), "seed {seed}: {text}");
    }
}

/// After a restart, two servers answer each message with two more.
struct Storm;

impl Server for Storm {
    type Message = &'static str;
    type Record = ();

    fn boot(cx: &mut Context<Self>, _: Vec<()>) -> Self {
        if cx.last_crash().is_some() {
            cx.send(cx.id() % 2 + 1, "refusal");
        }
        Self
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: u64, message: &'static str) {
        cx.send(from, message);
        cx.send(from, message);
    }
}

#[test]
fn a_storm_names_its_seed_its_message_and_a_command() {
    let test = cluster::<Storm>(2).clients(0).set(r#"chaos.kinds=["crash"]"#).seeds(7..8);

    let report = failure(&test);
    for part in ["seed 7", "refusal", "cargo test", ".seeds(7..8)"] {
        assert!(report.contains(part), "{part}: {report}");
    }
}
