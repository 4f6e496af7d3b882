//! `check-history` on what other tools write: the workloads of Maelstrom, other names and
//! encodings, and histories that show nothing.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::fmt::Write;

use serde_json::Value;
use sim_engine::{Rng, RngPurpose};

use crate::support::folder::Folder;

/// A history without concurrency. A line is `PROCESS F ARGUMENT => TYPE RESULT`, and may end with
/// more keys after `|`.
fn history(lines: &str) -> String {
    let mut text = String::new();
    for line in lines.lines().map(str::trim) {
        let (line, more) = line.split_once(" | ").unwrap_or((line, ""));
        let (asked, ended) = line.split_once(" => ").unwrap();
        let [process, f, argument] = asked.splitn(3, ' ').collect::<Vec<_>>()[..] else { panic!() };
        let (kind, result) = ended.split_once(' ').unwrap_or((ended, argument));
        for (kind, value) in [("invoke", argument), (kind, result)] {
            writeln!(text, "{{:process {process} :type :{kind} :f :{f} :value {value} {more}}}")
                .unwrap();
        }
    }
    text
}

#[track_caller]
fn assert_text(text: &[u8], flags: &str, code: i32, part: &str) {
    let folder = Folder::new("history");
    std::fs::write(folder.0.join("h"), text).unwrap();
    let (found, out, notes) = folder.texts(&format!("check-history h {flags}"));
    let all = out + &notes;
    assert!(found == code && all.contains(part), "{flags}: {found}: {all}");
    assert!(!all.contains("budget"), "{all}");
}

#[track_caller]
fn assert_verdict(lines: &str, flags: &str, code: i32, part: &str) {
    assert_text(history(lines).as_bytes(), flags, code, part);
}

#[test]
fn reads_of_a_set_converge_in_any_order_but_not_without_an_element() {
    let start = "0 add 1 => ok\n1 add 2 => ok\n";
    let level = "--consistency convergence";
    assert_verdict(
        &format!("{start}0 read nil => ok [1 2]\n1 read nil => ok [2 1]"),
        level,
        0,
        "✓",
    );
    let lost = format!("{start}0 read nil => ok [2]\n1 read nil => ok [2]");
    assert_verdict(&lost, level, 1, "all processes have lost `insert 1 -> ok`");
    let stale = "0 write 1 => ok\n1 read nil => ok nil";
    assert_verdict(stale, "--consistency sequential", 0, "does not judge whether all have lost");
}

#[test]
fn convergence_finds_a_loss_or_says_what_it_leaves_open() {
    for (writes, value, model, code, part) in [
        ("0 append 1 => ok\n0 append 1 => ok", "[1]", "log", 1, "have lost"),
        ("0 append \"1\" => ok\n0 append \"11\" => ok", "\"11\"", "kv", 1, "too short"),
        ("0 add 1 => ok", "[1 9]", "set", 1, "9, which no operation has added"),
        ("0 write 1 => ok\n0 write 2 => ok", "1", "register", 0, "lets any write or removal win"),
    ] {
        let lines = format!("{writes}\n0 read nil => ok {value}\n1 read nil => ok {value}");
        assert_verdict(&lines, &format!("--consistency convergence --model {model}"), code, part);
    }
    let lines = "0 write [1 1] => ok\n2 write [2 1] => info
        0 read [1 nil] => ok [1 1]\n1 read [1 nil] => ok [1 1]";
    assert_verdict(lines, "--consistency convergence", 0, "1 of the written keys could not be");
}

#[test]
fn a_history_without_a_success_is_undecided() {
    for (lines, flags) in [
        ("0 write 1 => info\n1 read nil => fail", ""),
        ("0 write 1 => fail\n1 read nil => ok nil", "--ignore-nil-reads"),
        ("0 acquire nil => fail", "--consistency exclusion"),
        ("0 txn [[:append :x 1]] => info", ""),
        ("0 txn [[:append :x 1]] => info\n1 txn [] => ok", ""),
        ("0 broadcast 1 => info", ""),
        ("0 generate nil => fail", ""),
    ] {
        assert_verdict(lines, flags, 3, "No operation succeeded");
    }
}

#[test]
fn a_history_in_which_no_update_took_effect_is_undecided() {
    let transfer = "0 transfer {:from 0 :to 1 :amount 2} => info";
    let balances = "1 read nil => ok {0 5, 1 5}";
    for (lines, flags) in [
        ("0 write 1 => info\n1 read nil => ok nil", ""),
        ("0 write 1 => fail\n1 read nil => ok 7", "--initial 7"),
        ("0 write 1 => fail\n1 read nil => ok nil", "--consistency sequential"),
        ("0 cas [1 2] => fail\n1 read nil => ok nil", ""),
        ("0 add 1 => info\n1 read nil => ok []", "--model set"),
        ("0 add 1 => info\n1 read nil => ok 0", "--model counter"),
        ("0 enqueue 1 => info\n1 dequeue nil => ok nil", ""),
        (&format!("{transfer}\n{balances}\n{balances}"), ""),
        ("0 txn [[:append :x 1]] => info\n1 txn [[:r :x nil]] => ok [[:r :x []]]", ""),
        ("0 txn [[:w :x 1]] => fail\n1 txn [[:r :x nil]] => ok", ""),
    ] {
        assert_verdict(lines, flags, 3, "No update succeeded");
    }
}

#[test]
fn an_update_without_an_answer_promises_nothing_even_if_a_read_shows_it() {
    for lines in [
        "0 write 1 => info\n1 read nil => ok 1",
        "0 write 0 => info\n1 read nil => ok nil\n1 read nil => ok 0",
        "0 enqueue 1 => info\n1 dequeue nil => ok 1",
        "0 txn [[:append :x 1]] => info\n1 txn [[:r :x nil]] => ok [[:r :x [1]]]",
    ] {
        assert_verdict(lines, "", 3, "No update succeeded");
    }
    assert_verdict("0 write 1 => fail\n1 read nil => ok 0", "", 1, "illegal");
}

#[test]
fn echoes_and_ids_are_judged() {
    assert_verdict(r#"0 echo "a" => ok {:type "echo_ok", :echo "a"}"#, "", 0, "model echo");
    assert_verdict(r#"0 echo "a" => ok {:echo "b"}"#, "", 1, r#"the echo of "a" is "b""#);
    assert_verdict("0 generate nil => ok 1\n1 generate nil => ok \"1\"", "", 0, "unique-ids");
    let twice = "0 generate nil => ok [1 2]\n1 generate nil => ok [1 2]";
    assert_verdict(twice, "", 1, "process 1 (line 4): generate -> [1 2]");
}

#[test]
fn only_the_final_reads_of_a_set_must_be_complete() {
    for (f, flags) in [("broadcast", ""), ("add", ""), ("add", "-w g-set")] {
        let start = format!("0 {f} 7 => ok\n2 {f} 8 => info\n1 read nil => ok []\n");
        let with = |last: &str| format!("{start}1 read nil => ok {last} | :final? true");
        assert_verdict(&with("[7]"), flags, 0, "✓");
        assert_verdict(&with("[8]"), flags, 1, "eventual-visibility");
        assert_verdict(&with("[7 9]"), flags, 1, "returns 9, which was not added");
    }
    let unmarked = "0 add 7 => ok\n1 read nil => ok []\n1 read nil => ok [7]";
    assert_verdict(unmarked, "", 1, "--model g-set");
    assert_verdict(unmarked, "--model g-set", 0, "✓");
    assert_verdict("1 read nil => ok []\n0 broadcast 7 => ok", "", 3, "after the last update");
    let stale = "0 broadcast 7 => ok\n1 read nil => ok []\n1 read nil => ok [7]";
    assert_verdict(stale, "--consistency linearizable", 1, "model set");
}

#[test]
fn a_final_read_of_a_counter_has_any_subset_of_the_unknown_additions() {
    let start = "0 add 5 => ok\n2 add -2 => info\n3 add 9 => fail\n1 read nil => ok 0\n";
    for (sum, code) in [(5, 0), (3, 0), (4, 1), (14, 1)] {
        let lines = format!("{start}1 read nil => ok {sum} | :final? true");
        assert_verdict(&lines, "", code, "pn-counter");
    }
}

#[test]
fn polls_are_judged_from_the_positions_of_their_consumers() {
    let start = r#"0 send [[:send "k" 10]] => ok [[:send "k" [0 10]]]
        0 send [[:send "k" 11]] => ok [[:send "k" [2 11]]]
        1 assign ["k"] => ok | :seek-to-beginning? true"#;
    let polls = |results: &[&str]| {
        let poll = |result| format!("\n1 poll [[:poll]] => ok [[:poll {{\"k\" {result}}}]]");
        results.iter().map(poll).fold(start.to_owned(), |lines, poll| lines + &poll)
    };
    assert_verdict(&polls(&["[[0 10]]", "[]", "[[2 11]]", "[]"]), "", 0, "model kafka");
    assert_verdict(&polls(&["[[2 11]]"]), "", 1, "lost-write");
    assert_verdict(&polls(&["[[0 10]]", "[[0 10] [2 11]]"]), "", 1, "nonmonotonic-poll");
    assert_verdict(&polls(&["[[0 10]]", "[]"]), "", 1, "eventual-visibility");
    assert_verdict(&polls(&["[[0 11]]"]), "", 1, "inconsistent-offsets");
    assert_verdict(&polls(&[]), "", 3, "No poll succeeded");
    let unsent = "0 send [[:send \"k\" 10]] => fail\n1 poll [[:poll]] => ok [[:poll {}]]";
    assert_verdict(unsent, "", 3, "No update succeeded");
}

#[test]
fn other_names_and_forms_of_operations_are_read() {
    let renamed = "0 write-set 1 => ok\n1 read-set nil => ok [1]";
    assert_verdict(renamed, "", 2, "--operation NAME=F");
    assert_verdict(renamed, "--operation write-set=add --operation :read-set=read", 0, "model set");
    assert_verdict(renamed, "--operation write-set=insret", 2, "`insert`");
    let flat = "0 write [:door 1] => ok\n1 cas [:door 1 2] => ok\n0 read [:door nil] => ok [:door";
    assert_verdict(&format!("{flat} 2]"), "", 0, "cas-register");
    assert_verdict(&format!("{flat} 1]"), "", 1, "(line 6): no order explains `read door -> 1`");
}

#[test]
fn only_the_bytes_of_an_operation_must_be_valid() {
    let log = |value: &[u8]| {
        let events = [&b"0\t:invoke\t:write\t"[..], value, b"\n0\t:ok\t:write\t", value].concat();
        [&b"WARN \xc4\xd4\xc1\xd1\n"[..], &events, b"\n"].concat()
    };
    assert_text(&log(b"1"), "", 0, "1 other line");
    assert_text(&log(b"\"\xc4\xd4\""), "", 2, "h:2:19: this operation is not UTF-8");
}

/// Fifteen clients on a register with unique values, and one stale read after `stale` events.
fn long_register(stale: usize) -> (String, usize) {
    let mut rng = Rng::new(1, RngPurpose::Workload, 0);
    let mut lines: Vec<String> = Vec::new();
    // Each client invokes, takes effect and returns in three turns.
    let mut clients = [(0, false, 0); 15];
    let mut register = 0;
    let mut stale_line = 0;
    for turn in 1..18_000 {
        let process = usize::try_from(rng.below(15)).unwrap();
        let (phase, is_write, value) = &mut clients[process];
        match *phase {
            0 => {
                *is_write = turn < 100 || rng.below(2) == 0;
                *value = turn;
                let call = if *is_write { format!("write\t{turn}") } else { "read\tnil".into() };
                lines.push(format!("{process}\t:invoke\t:{call}"));
            }
            1 if *is_write => register = *value,
            1 => *value = register,
            _ if *is_write => lines.push(format!("{process}\t:ok\t:write\t{value}")),
            _ => {
                let is_stale = stale_line == 0 && lines.len() > stale;
                lines.push(format!("{process}\t:ok\t:read\t{}", if is_stale { 1 } else { *value }));
                stale_line = if is_stale { lines.len() } else { stale_line };
            }
        }
        *phase = (*phase + 1) % 3;
    }
    (lines.join("\n"), stale_line)
}

#[test]
fn the_contradiction_of_a_long_history_is_located() {
    for stale in [500, 11_000] {
        let (text, line) = long_register(stale);
        let folder = Folder::new("history");
        let (code, out, _) =
            folder.file("h", &text).texts("check-history h --budget 5m --format json");
        let check: Value = out.parse().unwrap();
        assert_eq!((code, &check["refused"]["line"]), (1, &line.into()));
        assert_eq!(check["minimal"].as_array().unwrap().len(), 3);
    }
}
