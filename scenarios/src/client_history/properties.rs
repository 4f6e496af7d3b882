//! Seeded properties of the parsers, and small histories that are easy to misread.

use history_checkers::{Isolation, Verdict, linearizable};
use sim_engine::{Rng, RngPurpose};

use super::*;

fn pick<T: Copy>(rng: &mut Rng, all: &[T]) -> T {
    all[usize::try_from(rng.below(u64::try_from(all.len()).unwrap())).unwrap()]
}

/// One random history as EDN, `history.txt`, `jepsen.log` and JSON.
fn formats(seed: u64) -> [String; 4] {
    const VALUES: [[&str; 2]; 5] = [
        ["nil", "null"],
        ["2", "2.0"],
        ["\"节 - \\\"🧠\"", "\"节 - \\\"\\ud83e\\udde0\""],
        ["{:b 1.50, :a #{2 1}}", "{\"a\": [1, 2,], /* c */ \"b\": 15e-1}"],
        ["123456789012345678901234567890N", "123456789012345678901234567890"],
    ];
    let mut rng = Rng::new(seed, RngPurpose::Workload, 0);
    let [mut edn, mut lines, mut log, mut json] = [const { String::new() }; 4];
    for process in 0..=rng.below(6) {
        let f = pick(&mut rng, &["read", "write"]);
        let [value, as_json] = pick(&mut rng, &VALUES);
        for kind in ["invoke", pick(&mut rng, &["ok", "fail", "info"])] {
            let end = pick(&mut rng, &["\n", "\r\n"]);
            let line = format!("{process}\t:{kind}\t:{f}\t{value}{end}");
            let map =
                format!("{{:process {process} :type :{kind} :f :{f} :value {value} #_1}}{end}");
            let logged = format!("2024-01-01{{GMT}}\tINFO\t[jepsen worker 0] jepsen.print: {line}");
            let object =
                format!(r#"{{"process":{process},"type":"{kind}","f":"{f}","value":{as_json}}},"#);
            edn += &map;
            lines += &line;
            log += &logged;
            json += &object;
        }
    }
    [edn, lines, log, format!("// A history.\n[{json}]")]
}

#[test]
fn all_formats_and_their_exports_give_the_same_history() {
    for seed in 0..300 {
        let all = formats(seed).map(|text| read(&text, None, Model::Register).expect(&text));
        for recorded in &all {
            assert_eq!(recorded.history, all[0].history, "seed {seed}");
            let again = read(&recorded.edn().unwrap(), None, Model::Register).unwrap();
            assert_eq!(again.history, recorded.history, "seed {seed}");
        }
    }
}

#[test]
fn a_damaged_text_is_read_or_refused_at_one_of_its_lines() {
    for seed in 0..1_000 {
        let mut rng = Rng::new(seed, RngPurpose::Workload, 1);
        for text in formats(seed) {
            let mut letters: Vec<char> = text.chars().collect();
            let at = usize::try_from(rng.below(u64::try_from(letters.len()).unwrap())).unwrap();
            letters[at] = pick(&mut rng, &['#', '\\', '"', '{', ']', '^', ':', '节', ' ', '-']);
            let text = String::from_iter(letters);
            let place =
                read_with(&text, &Options::default()).err().and_then(|problem| problem.position);
            assert!(place.is_none_or(|place| place.line <= text.lines().count() + 1), "{text}");
        }
    }
}

#[test]
fn numbers_compare_by_value_with_all_digits() {
    let value = |text| read_value(text).unwrap();
    for [one, other] in [["2", "0.2e1"], ["-0.0", "0"], ["0.050", "5E-2"], ["1e30", "10e29M"]] {
        assert_eq!(value(one), value(other));
    }
    for [one, other] in [["1.5", "\"1.5\""], ["18446744073709551617", "18446744073709551616"]] {
        assert_ne!(value(one), value(other));
    }
}

/// Reads lines of `history.txt`, separated by `|`.
fn reading(lines: &str, options: &Options) -> Reading {
    read_with(&lines.replace('|', "\n"), options).unwrap()
}

fn verdict(reading: &Reading) -> Verdict {
    linearizable(reading.workload.model().unwrap(), &reading.recorded.history, 100_000).unwrap()
}

#[test]
fn models_are_inferred_and_nothing_is_dropped() {
    let written = "0 :invoke :write 1|0 :ok :write 1";
    let queued = "0 :invoke :enqueue 1|0 :ok :enqueue 1|0 :invoke :enqueue 2|0 :ok :enqueue 2";
    let keyed =
        "0 :invoke :write [:x 1]|0 :ok :write [:x 1]|0 :invoke :write [:y 2]|0 :ok :write [:y 2]";
    for (before, last, model, is_legal) in [
        (written, ":reader :invoke :read nil|:reader :ok :read 2", "register", false),
        (written, "1 :invoke :cas [1 2]|1 :fail :cas [1 2] :refused", "cas-register", true),
        (
            written,
            "1 :invoke :delete nil|1 :ok :delete nil|1 :invoke :read|1 :ok :read",
            "register",
            true,
        ),
        (keyed, "1 :invoke :read nil|1 :ok :read [:x 1]", "register", true),
        (queued, "1 :invoke :drain nil|1 :ok :drain [1 2]", "queue", true),
        (queued, "1 :invoke :drain nil|1 :ok :drain [2 1]", "queue", false),
        (queued, "1 :invoke :drain nil|1 :ok :drain [1]", "queue", false),
        ("0 :invoke :add 3|0 :ok :add 3", "1 :invoke :read nil|1 :ok :read #{3}", "set", true),
        ("0 :invoke :add 3|0 :ok :add 3", "1 :invoke :read nil|1 :ok :read 3", "counter", true),
    ] {
        let reading = reading(&format!("{before}|{last}"), &Options::default());
        assert_eq!(reading.workload.name(), model, "{last}");
        assert_eq!(verdict(&reading) == Verdict::Legal, is_legal, "{last}");
    }
}

#[test]
fn the_initial_value_holds_for_each_model() {
    for (model, initial) in [
        (Model::Register, "0"),
        (Model::Kv, "\"a\""),
        (Model::Counter, "7"),
        (Model::Set, "[1 2]"),
        (Model::Log, "[2 1]"),
    ] {
        let lines = format!("0 :invoke :read nil|0 :ok :read {initial}");
        let mut options =
            Options { workload: Some(Workload::Objects(model)), ..Options::default() };
        assert_eq!(verdict(&reading(&lines, &options)), Verdict::Illegal);
        options.initial = read_value(initial).ok();
        assert_eq!(verdict(&reading(&lines, &options)), Verdict::Legal, "{model:?}");
    }
}

#[test]
fn joined_logs_are_ordered_by_time() {
    let text = "{:process 0 :type :invoke :f :read :time 30}
{:process 0 :type :ok :f :read :value nil :time 40}
{:process 1 :type :invoke :f :write :value 1 :time 10} {:process 1 :type :ok :f :write :time 20}
{:process :nemesis :type :info :f :bump :value ##Inf}";
    let reading = reading(text, &Options::default());
    assert_eq!(verdict(&reading), Verdict::Illegal);
    assert_eq!((reading.remarks.warnings.len(), reading.remarks.ignored["nemesis event"]), (1, 1));
}

#[test]
fn write_skew_is_a_cycle_with_the_names_of_its_keys() {
    let lines = "0 :invoke :txn [[:r :x nil] [:w :y 1]]|1 :invoke :txn [[:r :y nil] [:w :x 1]]|\
                 0 :ok :txn [[:r :x nil] [:w :y 1]]|1 :ok :txn [[:r :y nil] [:w :x 1]]";
    let transactions = reading(lines, &Options::default()).transactions;
    assert_eq!(transactions.check(Isolation::SnapshotIsolation), Ok(()));
    assert_eq!(
        transactions.check(Isolation::Serializable).unwrap_err().to_string(),
        "G2-item: T0 read key x without T1's write, but T1 read key y without T0's write"
    );
}
