//! Files of format 1 work without a conversion by the user.

use scenarios::registry::shipped;
use scenarios::{Run, prepare, run};
use serde_json::{Value, json};
use sim_engine::Recording;

use super::{Printed, Release, column};
use crate::support::folder::Folder;

/// The changed words in the recorded results, independent of the table of the program.
const WORDS: &str = "partitura-sweep/1=partitura-sweep/2 promise=invariant promises=invariants \
    promise_by_fault=invariant_by_fault armed=injected acted=effective breaks=violates look=mark \
    monotony=monotonicity committed-never-truncated=committed-log-append-only \
    commit-legality=current-term-commit leader-emerges=election-liveness \
    rejoin-keeps-term=no-disruptive-rejoin leader-hears-majority=isolated-leader-steps-down \
    terms-are-stood-for=term-begins-with-election votes-are-given=vote-granting \
    config-safety=quorum-overlap fresh-reads=no-stale-reads finality=integrity \
    unanimity=commit-validity money-conserved=total-balance";

/// Replaces whole strings of a JSON text.
pub(super) fn with_current_names(text: &str) -> String {
    WORDS.split_whitespace().fold(text.to_owned(), |text, pair| {
        let (old, new) = pair.split_once('=').unwrap();
        text.replace(&format!("\"{old}\""), &format!("\"{new}\""))
    })
}

/// A run whose result has been corrected, with its changes from `docs/upgrading.md`.
struct Corrected {
    argument: &'static str,
    changes: &'static [&'static str],
}

/// These runs rely on a follower that campaigns during a lease which it has confirmed.
const EARLY_ELECTIONS: [Corrected; 4] = [
    Corrected { argument: "raft-pause-and-lease.json", changes: &["steps.5.at=514ms"] },
    Corrected {
        argument: "raft-pause-and-lease.json@clock-goes-on",
        changes: &["steps.5.at=514ms"],
    },
    Corrected { argument: "raft-read-paths.json@lease", changes: &["steps.7.at=514ms"] },
    Corrected { argument: "raft-read-paths.json@fast-clocks", changes: &["steps.7.at=412ms"] },
];

/// This run waits for `voted-no` from a participant that has voted yes.
const LATE_REFUSAL: Corrected = Corrected {
    argument: "txn3-partition-diverges.json",
    changes: &["steps.2.when.fact.name=cannot-pre-commit", "expect.reaches.1=cannot-pre-commit"],
};

/// The changes that restore the recorded result of a run.
pub(super) fn corrections(argument: &str) -> &'static [&'static str] {
    let mut all = EARLY_ELECTIONS.iter().chain([&LATE_REFUSAL]);
    let found = all.find(|run| argument.strip_prefix("scenarios/") == Some(run.argument));
    found.map_or(&[], |run| run.changes)
}

fn release() -> Release {
    Release::all().into_iter().find(Release::has_format_1).unwrap()
}

fn note(file: &str) -> String {
    format!("note: {file} has format 1; `partitura upgrade {file}` converts it\n")
}

fn run_unchanged(corrected: &Corrected, mutant: Option<&str>) -> Run {
    let file = release().path(&format!("scenarios/{}", corrected.argument));
    let scenario = shipped().load(&file).unwrap();
    let prepared = prepare(&scenario, scenario.systems()[0], mutant).unwrap();
    run(&prepared, scenario.seed(), Recording::Nothing)
}

#[test]
fn corrected_runs_have_the_documented_causes_and_changes() {
    for corrected in &EARLY_ELECTIONS {
        let argument = corrected.argument;
        assert!(!run_unchanged(corrected, None).unmet().is_empty(), "{argument}");
        assert_eq!(run_unchanged(corrected, Some("votes-in-lease")).unmet(), [""; 0], "{argument}");
    }
    let facts = run_unchanged(&LATE_REFUSAL, None).outcome.milestones;
    assert_eq!([facts.get("voted-no"), facts.get("cannot-pre-commit")], [None, Some(&1)]);
    let page =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/upgrading.md"));
    let page = page.unwrap();
    for change in EARLY_ELECTIONS.iter().chain([&LATE_REFUSAL]).flat_map(|run| run.changes) {
        assert!(page.contains(change), "{change}");
    }
}

#[test]
fn three_phase_commit_keeps_its_old_timeout() {
    let digest = |file: &Value| {
        let scenario = shipped().parse("a.json", &file.to_string()).unwrap();
        run(&prepare(&scenario, "a", None).unwrap(), 1, Recording::Nothing).outcome.digest
    };
    let mut file = json!({
        "name": "a", "family": "a", "title": "A", "lesson": "A.", "duration": "1s",
        "systems": [{"name": "a", "protocol": "three-phase-commit"}],
        "cast": [
            {"name": "c", "role": {"client": {}}},
            {"name": "co", "role": {"coordinator": {}}},
            {"count": 2, "role": {"participant": {}}},
        ],
        "operations": [
            {"at": "1ms", "client": "c", "operation": {"write": {"key": "x", "value": 1}}},
        ],
        "steps": [{"when": {"fact": {"name": "pre-committed"}}, "do": {"crash": {"node": "co"}}}],
    });
    let old = digest(&file);
    file["format"] = json!(2);
    file["nodes"] = file.as_object_mut().unwrap().remove("cast").unwrap();
    assert_ne!(digest(&file), old);
    file["systems"][0]["config"] = json!({"doubt_timeout": "100ms"});
    assert_eq!(digest(&file), old);
}

#[test]
fn each_command_reads_old_files_with_one_note() {
    let folder = release().copy();
    let scenario = "scenarios/txn2-deadlock.json";
    let failure = "failures/shrunk.json";
    let summary = "summaries/merged.json";
    let cases = [
        (scenario, "FILE@two-coordinators --no-files", 0, "across two coordinators"),
        (scenario, "show FILE", 0, "txn2-deadlock"),
        (scenario, "sweep FILE --seeds 1 --no-files", 0, "txn2-deadlock"),
        (scenario, "test FILE --seeds 1 --no-files", 0, "2 passed"),
        (scenario, "verify FILE --seeds 1", 0, "txn2-deadlock"),
        (failure, "replay FILE --no-files", 1, "`agreement` is violated again"),
        (failure, "why FILE --runs 1 --no-files", 0, "agreement"),
        (failure, "shrink FILE --out small.json", 0, "`agreement` is violated at"),
        (summary, "merge FILE", 0, "no-stale-reads"),
        (summary, "sweep raft-elect --seeds 1 --baseline FILE --out a", 0, "raft-elect"),
    ];
    for (file, words, code, expected) in cases {
        let printed = Printed::of(&folder, &words.replace("FILE", file));
        assert_eq!(printed.code, code, "{words}: {printed:?}");
        assert!(printed.out.contains(expected), "{words}: {printed:?}");
        assert!(printed.notes.starts_with(&note(file)), "{words}: {printed:?}");
        assert_eq!(printed.notes.matches("format 1").count(), 1, "{words}: {printed:?}");
    }
    let small = std::fs::read_to_string(folder.0.join("small.json")).unwrap();
    assert!(small.contains("partitura-failure/2") && !small.contains("\"cast\""), "{small}");
}

#[test]
fn old_regressions_are_replayed_and_named_in_one_note() {
    let scenario = "scenarios/txn2-deadlock.json";
    let words =
        format!("test {scenario} --seeds 1 --regressions failures --no-files --format json");
    let printed = Printed::of(&release().copy(), &words);
    let command =
        format!("`partitura upgrade failures/found.json failures/shrunk.json {scenario}`");
    assert_eq!(printed.notes, format!("note: 3 files have format 1; {command} converts them\n"));
    // The mutant violates its invariant, as it must. The other failure has not been fixed.
    assert_eq!(column(&printed.json()["problems"], "name"), ["failures/shrunk.json"]);
}

#[test]
fn upgraded_files_give_the_same_output_without_a_note() {
    let folder = release().copy();
    let cases = [
        ("scenarios/txn3-partition-diverges.json", "FILE --no-files --format json"),
        ("failures/found.json", "replay FILE --no-files --format json"),
        ("summaries/merged.json", "merge FILE --format json"),
    ];
    for (file, words) in cases {
        let words = words.replace("FILE", file);
        let before = Printed::of(&folder, &words);
        for result in ["upgraded", "up to date"] {
            let upgrade = Printed::of(&folder, &format!("upgrade {file}"));
            assert_eq!(upgrade.out, format!("{file}: {result}\n"), "{upgrade:?}");
        }
        let after = Printed::of(&folder, &words);
        assert_eq!(after.json(), before.json());
        assert_eq!(note(file) + &after.notes, before.notes);
    }
}

#[test]
fn old_summary_gets_the_kinds_of_its_invariants() {
    let summary =
        Printed::of(&release().copy(), "merge summaries/merged.json --format json").json();
    let known = scenarios::registry::find("raft").unwrap().invariants;
    for tally in summary["invariants"].as_array().unwrap() {
        let info = known.iter().find(|info| tally["name"] == info.name).unwrap();
        assert_eq!(tally["kind"], info.kind.word());
    }
    assert!(column(&summary["invariants"], "kind").contains(&&json!("liveness")));
}

const OLD: &str = r#"{"name": "mine", "family": "raft", "title": "Mine", "lesson": "A test.",
  "systems": [{"name": "raft", "protocol": "raft"}], "duration": "1s",
  "cast": [{"count": 3, "role": {"server": {}}}],
  "steps": [{"at": "1ms", "do": {"look": {}}}, {"do": {"calm-disk": {"node": "n1"}}}],
  "expect": {"may-break": ["monotony", "durability"]},
  "variants": [{"name": "v", "set": {"cast.0.count": 5}}]
}"#;

#[test]
fn problems_point_at_the_text_as_written() {
    let cases = [
        (r#""count": 3"#, r#""count": "x""#, "mine.json:3:22: `cast[0].count`: invalid type"),
        (r#""n1""#, r#""n9""#, "mine.json:4:78: `steps[1].do.calm-disk.node`: "),
        ("durability", "durabilty", "mine.json:5:40: `expect.may-break[1]`: "),
        (": 5}", ": -5}", "mine.json:6:54: `variants[0].set.cast.0.count`: invalid value"),
        (r#""duration": "1s""#, r#""nodes": []"#, "mine.json: `nodes`: duplicate key\nhint: "),
    ];
    for (from, to, expected) in cases {
        let loaded = shipped().parse("mine.json", &OLD.replace(from, to));
        let prepared = loaded.and_then(|file| prepare(&file.at_variant("v")?, "raft", None));
        let problem = prepared.unwrap_err().to_string();
        assert!(problem.starts_with(expected), "{problem}");
    }
    assert_eq!(shipped().parse("mine.json", OLD).unwrap().source(), OLD);
}

#[test]
fn damaged_old_summary_is_refused() {
    let folder = Folder::new("old-summary");
    let mut summary: Value = release().json("summaries/merged.json");
    for damage in [json!(7), json!([7, {"name": 7}])] {
        summary["promises"] = damage;
        let printed = Printed::of(folder.file("a.json", &summary.to_string()), "merge a.json");
        assert_eq!(printed.code, 2);
        assert!(printed.notes.starts_with("error: a.json: invalid type"), "{printed:?}");
    }
}

#[test]
fn step_can_wait_for_the_old_name_of_a_state() {
    let steps = json!([{"when": {"role": {"role": "asking"}}, "do": {"look": {}}}]);
    let mut file: Value = release().json("scenarios/txn2-deadlock.json");
    file["steps"] = steps;
    let scenario = shipped().parse("a.json", &file.to_string()).unwrap();
    assert_eq!(
        scenario.value()["steps"],
        json!([{"when": {"role": {"role": "awaiting decision"}}}])
    );
    prepare(&scenario, scenario.systems()[0], None).unwrap();
}

#[test]
fn a_summary_names_the_variant_with_the_same_changes() {
    let release = release();
    for (name, variant) in [
        ("raft-leadership-transfer", "word-lost"),
        ("raft-read-paths", "without-asking"),
        ("raft-three-rooms", "data-centre-lost"),
    ] {
        let current = shipped().load(name).unwrap();
        let file = shipped().load(&release.path(&format!("scenarios/{name}.json"))).unwrap();
        let index = file.variants().iter().position(|own| *own == variant).unwrap();

        let mut summary: Value = release.json("summaries/merged.json");
        summary["scenario"] = json!(format!("{name}@{variant}"));
        let folder = Folder::new("old-variant");
        let folder = folder.file("a.json", &summary.to_string());
        let merged = Printed::of(folder, "merge a.json --format json").json();
        assert_eq!(merged["scenario"], format!("{name}@{}", current.variants()[index]));
    }
}
