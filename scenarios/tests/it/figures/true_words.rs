//! What figures and stories say agrees with their run.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use reports::figure::{Options, render};
use reports::{Report, terminal};
use scenarios::prepare;
use scenarios::registry::shipped;

use crate::figures::layout::without_lesson;
use crate::support::folder::{Folder, assert_result};

fn report(name: &str, mutant: Option<&str>) -> Report {
    let scenario = shipped().load(name).unwrap();
    let prepared = prepare(&scenario, scenario.systems()[0], mutant).unwrap();
    partitura::internal::run::recorded(&prepared, scenario.seed(), String::new())
}

fn figure(name: &str) -> String {
    render(&report(name, None), &Options::default()).svg
}

#[test]
fn an_entry_in_a_snapshot_is_not_lost() {
    for name in ["zab-leader-loses-quorum", "zab-sync-strategies@far-behind"] {
        let svg = figure(name);
        assert!(svg.contains(">snapshot<") && !svg.contains("was committed and is"), "{name}");
    }
    assert!(figure("zab-leader-loses-quorum").contains("1.3 was never committed"));
}

#[test]
fn a_table_tells_equal_values_apart_and_shows_the_last_write() {
    let svg = render(&without_lesson("raft-crash-2-local-append"), &Options::default()).svg;
    assert!(svg.contains("x+1 of T1 was never") && svg.contains("Logs at the crash"));
}

#[test]
fn a_violation_is_at_its_wrong_reply() {
    let report = without_lesson("waro-availability");
    let mut steps = reports::Story::of(&report).steps;
    assert!(steps.pop().unwrap().sentence.starts_with("At the end"));
    let last = steps.pop().unwrap();
    assert!(last.sentence.starts_with("Violation: no order"), "{last:?}");
    assert_eq!(last.node, report.trace.node_list.find("c2"));
    assert!(last.at < report.trace.end);
    assert!(render(&report, &Options::default()).svg.contains("c2: read x, ! wrong: 1"));
}

#[test]
fn the_causes_of_a_violation_have_the_faults_that_it_needs() {
    let voter = report("raft-vote-survives-crash", Some("vote-not-durable"));
    let causes = reports::why(&voter.trace, "vote-uniqueness").join("\n");
    assert!(causes.contains("s2 loses power") && causes.contains("s2 restarts"), "{causes}");
    let skeen = report("txn3-partition-diverges@skeen", None);
    let causes = reports::why(&skeen.trace, "agreement").join("\n");
    assert!(causes.contains("The scenario drops a message from"), "{causes}");
    let split = report("sen-partition-split-brain", None);
    let causes = reports::why(&split.trace, "acknowledged-writes-survive").join("\n");
    assert!(causes.contains("is partitioned") && causes.contains("heals"), "{causes}");
}

#[test]
fn among_random_faults_a_loss_is_told_when_it_is_complete_and_with_the_faults_in_force() {
    let report = report("sentinel-chaos@quorum-1", None);
    let causes = reports::why(&report.trace, "acknowledged-writes-survive");
    assert!(causes.iter().any(|cause| cause.contains("is partitioned")), "{causes:#?}");
    let loss = reports::Story::of(&report).steps.pop().unwrap();
    assert!(loss.sentence.contains("writes are lost") && loss.at < report.trace.end, "{loss:?}");
    let millis = (loss.at.nanos() + 500_000) / 1_000_000;
    let seconds = format!("{}.{:03}", millis / 1_000, millis % 1_000);
    let when = format!("{} s: ", seconds.trim_end_matches('0').trim_end_matches('.'));
    assert!(causes.last().unwrap().starts_with(&when), "{when} {causes:#?}");
}

/// The master crashes last. Eight pauses of the replica come before, and change nothing.
fn incident() -> String {
    let fault = r#""do": {"pause": {"node": "r2"}}, "lasts": "1ms", "may_miss": true"#;
    let pause = |second| format!(r#"{{"at": "{second}s", {fault}}},"#);
    let pauses: String = (1..=8).map(pause).collect();
    format!(
        r#"{{"format": 2, "name": "own", "family": "own", "title": "Own", "lesson": "Mine.",
        "systems": [{{"name": "s", "protocol": "redis-replication"}}],
        "nodes": [{{"name": "app", "role": {{"client": {{"contact": "r1"}}}}}},
          {{"name": "r1", "role": {{"server": {{}}}}}},
          {{"name": "r2", "role": {{"server": {{}}}}}}],
        "workload": [{{"clients": "client", "every": "1s", "keys": ["x"], "mix": {{"write": 1}}}}],
        "duration": "20s",
        "steps": [{pauses} {{"at": "10500ms", "do": {{"crash": {{"node": "r1"}}}}}}]}}"#
    )
}

#[test]
fn an_incident_begins_with_its_outage_and_lacks_no_fault() {
    let folder = Folder::new("true-words-incident");
    let (_, out, _) = folder.file("own.json", &incident()).texts("own.json --no-files");
    let (story, _) = out.split_once("✓ held").unwrap();
    let outage = story.find("app is not served for").unwrap();
    assert!(outage < story.find("acknowledged writes lost:").unwrap(), "{out}");
    let pauses = "1000 ms  r2 is paused for 1 ms. This happens 8 times, last at 8000 ms.";
    assert!(story[outage..].contains(pauses) && story.contains("r1, the master, crashes"), "{out}");
    let (_, rows, _) = folder.texts("own.json --no-files --rows");
    for second in 1..=8 {
        assert!(rows.contains(&format!(" {second}000 ms  r2 ")), "{second}: {rows}");
    }
    assert!(rows.contains("r1 loses power"), "{rows}");
}

#[test]
fn a_loss_is_marked_where_the_last_copy_goes_and_its_writes_have_no_tick() {
    let report = report("pb-async-loss", None);
    let steps = reports::Story::of(&report).steps;
    let loss = steps.iter().find(|step| step.sentence.contains("acknowledged writes")).unwrap();
    assert_eq!(loss.node, report.trace.node_list.find("B"));
    let svg = render(&report, &Options::default()).svg;
    assert!(svg.contains("c1: write x=1, ✓ ok"));
    assert!(svg.contains("c1: write x=2, ! ok, but lost"));
    assert!(svg.contains("c1: write x=3, ! ok, but lost"));
}

#[test]
fn marks_of_roles_and_waits_are_about_the_right_node() {
    assert!(!figure("sen-old-master-returns").contains("still master"));
    assert!(!figure("rcl-no-failover").contains("until CLUSTERDOWN"));
    let returns = render(&without_lesson("zab-client-returns"), &Options::default()).svg;
    assert!(!returns.contains(">630 ms"));
    assert!(!figure("sen-leader-vote-majority").contains("in flight"));
    let reordered = render(&without_lesson("raft-reordered-appends"), &Options::default()).svg;
    assert!(reordered.contains("s3 has not started"));
}

#[test]
fn the_terminal_tells_each_new_leader_and_claims_no_recovery() {
    let told = |name| {
        let text = terminal(&report(name, None), false);
        text.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    let short = told("lease-length-tradeoff@short");
    let (_, after_crash) = short.split_once(" 41 s ").unwrap();
    assert!(after_crash.contains(" 42.04 s "), "{short}");
    assert!(told("sen-leader-vote-majority@two-of-five").contains("until its last attempt"));
    let empty = terminal(&without_lesson("sen-no-failover@empty-restart"), false);
    let empty = empty.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(empty.contains("one operation of c1 is") && !empty.contains("state on its disk"));
}

#[test]
fn invariants_that_held_take_one_line() {
    let text = terminal(&report("split-brain", None), false);
    assert_eq!(text.matches("✓ held").count(), 1, "{text}");
}

#[test]
fn texts_are_withdrawn_with_their_premise() {
    let folder = Folder::new("true-words-premise");
    for change in ["nodes=7", "config.read_quorum=4"] {
        let (_, out, _) = folder.texts(&format!("quorum-nwr-basic --no-files --set {change}"));
        assert!(out.starts_with(&format!("quorum-nwr-basic with {change}\n")), "{out}");
        assert!(!out.contains("3 + 3 > 5") && !out.contains("other three"), "{out}");
    }
    for change in [
        "raft-elect --set config.pre_vote=true",
        "raft-elect --mutant no-log-check",
        "raft-elect --set network.delay=20ms",
    ] {
        let (_, out, _) = folder.texts(&format!("{change} --no-files"));
        assert!(out.starts_with("raft-elect with ") && !out.contains("Each server waits"), "{out}");
    }
    assert_result(&folder, "quorum-nwr-basic --set duration=300ms", 0, "3 + 3 > 5");
    assert_result(&folder, "split-brain --set nodes=7", 0, "Raft split brain");
    assert_result(&folder, "split-brain --set nodes=3", 0, "Raft split brain");
    let other_contact = "split-brain --no-files --set nodes=7 --set nodes.2.role.client.contact=n3";
    let (_, out, _) = folder.texts(other_contact);
    assert!(out.starts_with("split-brain with "), "{out}");
}

#[test]
fn two_primaries_are_marked_where_the_second_begins() {
    assert!(figure("lease-dual-primary-without").contains("single-primary is violated at 440 ms"));
}

#[test]
fn keys_explain_the_marks_that_are_drawn() {
    let slots = figure("rcl-failover-three-rooms");
    assert!(slots.contains(">refuses commands<") && !slots.contains("to be final"));
    assert!(figure("raft-etcd-restart-keeps-members").contains("unsynced write, lost"));
    assert!(figure("zab-broadcast-commit").contains("1.2: epoch 1, counter 2"));
    assert!(figure("quorum-primary-selection").contains(">n1 (down)<"));
}

#[test]
fn a_busy_run_is_drawn_with_its_fault() {
    let scenario = shipped().load("one-partition-six-systems").unwrap();
    let quorum = prepare(&scenario, "quorum", None).unwrap();
    let report = partitura::internal::run::recorded(&quorum, scenario.seed(), String::new());
    assert!(render(&report, &Options::default()).svg.contains("fault-partition-1"));
}

#[test]
fn an_operation_that_ends_in_the_figure_counts_as_hidden() {
    assert!(figure("rrep-master-restart-new-replid").contains("operations are hidden"));
}

#[test]
fn odown_is_shown_from_the_election_that_it_starts() {
    let svg = figure("sen-no-failover");
    assert!(svg.contains(">ODOWN + election<") && !svg.contains(">election<"));
}

#[test]
fn the_legend_names_odown_once() {
    let svg = figure("sen-failover-end-to-end");
    assert!(svg.contains(">ODOWN + election<") && !svg.contains("election, ODOWN"));
}

#[test]
fn a_stale_read_after_the_wrong_one_has_no_tick() {
    let both = figure("cap-two-node-choice@ask-both");
    assert!(both.contains("ap: read x, ! wrong: 1") && both.contains("cp: read x, ! stale: 1"));
    assert!(figure("cap-two-node-choice").contains("cp: read x, ✓ 2"));
}

#[test]
fn an_entry_that_overwrites_a_committed_one_is_not_committed() {
    let svg = figure("raft-crash-7-two-leaders@stale-term-accepted");
    let (_, table) = svg.rsplit_once(">n4 has lost x=2<").unwrap();
    // x=1 in the logs of n1, n2 and n4, and the key of the legend.
    assert_eq!(table.matches(r#"stroke-dasharray="4 2.5""#).count(), 4);
}

#[test]
fn a_stale_read_that_a_server_returns_has_no_tick() {
    let stale = report("dyn-sloppy-quorum-hinted-handoff@stale-read", None);
    let whole = Report { detail: reports::figure::Detail::Full, ..stale };
    assert!(render(&whole, &Options::default()).svg.contains("c1: read x, ! wrong: 1"));
}

#[test]
fn tables_count_as_the_protocol_does() {
    let kafka = figure("kafka-idempotent-producer");
    assert!(kafka.contains(">offset<") && kafka.contains(">0<") && !kafka.contains(">index<"));
    assert!(figure("kafka-isolated-leader").contains("lost x=2 and "));
}

#[test]
fn a_violation_is_worded_for_its_case() {
    let folder = Folder::new("true-words-cases");
    let cases = [
        ("zab-discarded-write@still-visible", "n3 reaches log index 1 again"),
        ("zab-fresh-epoch@reused", "n3 has current epoch 1 on disk, but accepted epoch 0"),
        ("txn2-lost-commit@timeout", "s2 voted yes on T1 and decided to abort it on its own"),
        ("rcl-old-master-returns@same-epoch", "in epoch 1 with 0 of 3 votes from that epoch"),
        ("sen-minority-candidate@elected", "sentinel1 leads with 1 vote;"),
        ("sen-one-bad-link@no-quorum", "but no other Sentinel agrees"),
    ];
    for (name, words) in cases {
        assert_result(&folder, name, 0, words);
    }
}

#[test]
fn the_first_read_of_an_account_must_fit_its_initial_balance() {
    let folder = Folder::new("true-words-balance");
    assert_result(&folder, "txn2-no-record@commits", 0, "explains `read bob -> 500` of c2");
}

#[test]
fn a_write_that_the_last_server_has_skipped_is_lost() {
    let folder = Folder::new("true-words-skipped");
    let loss = "2 of 3 acknowledged writes are lost; redis2, the last server with them, failed";
    assert_result(&folder, "rrep-diverged-history@continued", 0, loss);
    assert!(figure("rrep-diverged-history@continued").contains("c3: write x=1, ! ok, but lost"));
}

#[test]
fn a_lost_write_is_marked_after_another_violation() {
    assert!(figure("sen-lagging-replica@promoted").contains("c1: write x=1, ! ok, but lost"));
    assert!(figure("rcl-isolated-master@serves").contains("c1: write b=1, ! ok, but lost"));
}
