//! Operations, actions, checks, minimizing, replay, `explore` and regressions, on async servers.

use std::collections::BTreeSet;
use std::process::Command;
use std::time::Duration;

use partitura_tokio::{Call, Cluster, Draw, Method, Node, Process, Reply, TestError};

use crate::{failure, folder};

/// Its request and its response are not `Clone`.
const ADD: Method<Amount, Amount> = Method::new("add");

#[derive(Debug)]
struct Amount(i64);

/// A counter on the server with the role `store`. The operator lets it compact its records.
async fn counter(node: Node) {
    let store = node.servers_with("store")[0];
    if node.role() == "store" {
        tokio::spawn(keep_sum(node.clone()));
    }
    loop {
        let request = node.request().await;
        let node = node.clone();
        tokio::spawn(async move {
            let Amount(sum) = node.call(store, ADD, Amount(request.call().argument(0))).await;
            node.reply(request, Reply::Value(Some(sum)));
        });
    }
}

async fn keep_sum(node: Node) {
    let disk = node.disk::<i64>();
    let mut sum = disk.records().last().copied().unwrap_or(0);
    loop {
        node.expose("sum", sum);
        tokio::select! {
            biased;
            _ = node.action() => {
                disk.delete(|earlier| *earlier < sum);
                if node.is_mutant("compaction-forgets") {
                    sum = 0;
                }
            }
            (Amount(amount), caller) = node.accept(ADD) => {
                sum += amount;
                disk.write(sum);
                if !node.is_mutant("no-sync") {
                    disk.sync().await;
                }
                caller.respond(Amount(sum));
            }
        }
    }
}

#[expect(clippy::unnecessary_wraps, reason = "`None` would be a refusal")]
fn add(sum: &mut i64, call: Call) -> Option<Reply> {
    *sum += call.argument::<i64>(0);
    Some(Reply::Value(Some(*sum)))
}

fn test() -> Cluster<Process> {
    let test = partitura_tokio::cluster(2, counter).role("store", 2..=2).clients(2);
    let test = test.operation("add", Draw::unique).model(0, add).action("compact", |_| "");
    test.set("chaos.within=800ms").set("duration=3s").seeds(0..10).out(folder())
}

/// The file that a test has written.
fn file_of(result: Result<(), TestError>) -> std::path::PathBuf {
    let Err(TestError::Failed { failures, .. }) = result else { panic!("{result:?}") };
    failures[0].clone()
}

#[test]
fn checks_see_exposed_values_and_records() -> Result<(), TestError> {
    let test = test().after_each_step("sum-is-durable", |world| {
        let Some(sum) = world.server(2).and_then(|store| store.exposed::<i64>("sum")) else {
            return;
        };
        let disk: BTreeSet<&i64> = world.disk(2).iter().filter_map(|record| record.get()).collect();
        assert!(*sum == 0 || disk.last() >= Some(&&*sum));
    });
    test.set(r#"chaos.kinds=["partition","duplicate","loss","pause","slow-disk"]"#).run()
}

#[test]
fn the_counter_survives_random_faults() -> Result<(), TestError> {
    test().run()
}

#[test]
fn an_action_stays_in_a_minimized_failure() {
    let text = failure(test().mutant("compaction-forgets").run());
    assert!(
        text.contains("`linearizability` is violated") && text.contains(r#"command "compact""#),
        "{text}"
    );
}

#[test]
fn explore_finds_a_missing_sync_and_nothing_else() {
    let short = || test().set("duration=300ms");
    short().explore(1).unwrap();
    let text = failure(short().mutant("no-sync").explore(1));
    assert!(text.contains("`linearizability` is violated"), "{text}");
}

#[test]
#[ignore = "it fails; the next test runs it"]
fn without_sync() -> Result<(), TestError> {
    test().mutant("no-sync").run()
}

#[test]
fn a_failure_has_a_proof_and_repeats_in_another_process() {
    let run = |variables: &[(&str, &str)]| {
        let mut test = Command::new(std::env::current_exe().unwrap());
        test.args(["--ignored", "--exact", "harness::without_sync"]).envs(variables.to_vec());
        let output = test.output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    let found = run(&[]);
    let (_, command) = found.split_once("PARTITURA_REPLAY=").expect(&found);
    let file = command.split_inclusive(".json").next().unwrap().trim_start_matches('\'');
    let figure = std::fs::read_to_string(file.replace(".json", ".svg")).unwrap();
    assert!(figure.contains("n2 loses what is not on disk"), "{figure}");
    let replayed = run(&[("PARTITURA_REPLAY", file)]);
    for words in ["fails again", "add Amount(", "synced on disk"] {
        assert!(replayed.contains(words), "{words}: {replayed}");
    }
}

#[test]
fn a_failure_file_is_a_regression_test() -> Result<(), TestError> {
    // An earlier build may have left the file of another seed.
    let _absent = std::fs::remove_dir_all(folder());
    let file = file_of(test().mutant("no-sync").run());
    test().regressions(file.parent().unwrap())
}

/// Learns the highest number that a client has caused, if it `gossips`.
async fn gossiper(node: Node, gossips: bool) {
    const HIGHEST: Method<u64, ()> = Method::new("highest");
    let mut highest = 0;
    let mut ticks = tokio::time::interval(Duration::from_millis(200));
    loop {
        node.expose("highest", highest);
        tokio::select! {
            biased;
            _ = ticks.tick(), if gossips => {
                (1..=3).for_each(|peer| node.send(peer, HIGHEST, highest));
            }
            (number, _) = node.accept(HIGHEST) => highest = highest.max(number),
            request = node.request() => {
                highest += 1;
                node.reply(request, Reply::Done);
            }
        }
    }
}

fn converging(gossips: bool) -> Cluster<Process> {
    let test =
        partitura_tokio::cluster(3, move |node| gossiper(node, gossips)).operation("raise", |_| "");
    let test = test.after_faults("servers-agree", |world| {
        let highest = |id| world.server(id).and_then(|server| server.exposed::<u64>("highest"));
        assert!(highest(1) == highest(2) && highest(2) == highest(3), "the numbers differ");
    });
    test.set(r#"chaos.kinds=["partition"]"#).seeds(0..5).out(folder())
}

#[test]
fn a_check_after_the_faults_waits_for_the_clients_to_stop() {
    converging(true).run().unwrap();
    let _absent = std::fs::remove_dir_all(folder());
    let error = failure(converging(false).run());
    assert!(error.contains("`servers-agree` is violated"), "{error}");
    // The minimized failure has the true cause, so the correct servers pass it.
    converging(true).regressions(folder()).unwrap();
}

#[test]
#[ignore = "slow; `.ci/run thorough` runs it"]
fn sampled_a_check_after_the_faults_also_fails_with_random_settings() {
    for seed in 0..4 {
        let error = failure(converging(false).randomize().seeds(seed..seed + 1).run());
        assert!(error.contains("`servers-agree`"), "{error}");
    }
}

#[test]
fn the_clients_also_stop_at_the_check_of_a_scripted_recovery() {
    let step = r#"steps=[{"at": "1s", "do": {"recover": {"node": "all nodes", "within": "2s"}}}]"#;
    converging(true).set("chaos=null").set(step).run().unwrap();
    let error = failure(converging(false).set("chaos=null").set(step).run());
    assert!(error.contains("`servers-agree` is violated"), "{error}");
}

/// A server that gets ready before the second check at 3 s, or long after it.
fn getting_ready(is_slow: bool) -> Cluster<Process> {
    let server = move |node: Node| async move {
        let ready = Duration::from_millis(if is_slow { 5_000 } else { 2_500 });
        let work = async {
            tokio::time::sleep(ready).await;
            node.expose("ready", true);
        };
        let service = async {
            loop {
                let request = node.request().await;
                node.reply(request, Reply::Done);
            }
        };
        tokio::join!(work, service);
    };
    let test = partitura_tokio::cluster(1, server).operation("ping", |_| "");
    let test = test.after_faults("ready", |world| {
        let ready = world.server(1).and_then(|server| server.exposed::<bool>("ready"));
        assert!(ready.is_some(), "the server is not ready");
    });
    let test =
        test.set(r#"chaos.kinds=["duplicate"]"#).set("chaos.until=1s").set("chaos.within=1s");
    test.set("duration=20s").seeds(0..3).out(folder())
}

#[test]
fn the_second_check_comes_a_second_later_however_long_the_run_is() {
    getting_ready(false).run().unwrap();
    let error = failure(getting_ready(true).run());
    assert!(error.contains("`ready` is violated"), "{error}");
}

#[test]
fn a_fault_before_the_second_check_leaves_it_unjudged() {
    let crash = r#"steps=[{"at": "2200ms", "lasts": "10ms", "do": {"crash": {"node": "n1"}}}]"#;
    let result = getting_ready(false).set(crash).run();
    assert!(matches!(result, Err(TestError::Undecided { .. })), "{result:?}");
}

#[test]
fn the_last_change_of_the_value_that_a_check_names_has_a_row() {
    let main = |node: Node| async move {
        for round in 0..30 {
            let members = if node.id() == 2 && round >= 7 { vec![2] } else { vec![1, 2] };
            node.expose("members", members);
            node.expose("round", round);
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        Ok(())
    };
    let cluster = crate::calm(2, main).at_end("members-stay", |world| {
        for (id, server) in world.up() {
            let members = server.exposed::<Vec<i32>>("members").unwrap();
            assert!(members.len() == 2, "n{id} has removed a peer");
        }
    });
    let text = failure(cluster.run());
    assert!(text.contains("[1, 2] → [2]"), "{text}");
}
