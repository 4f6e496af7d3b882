//! `partitura assignment` and `grade`, and the invariants on the states that a program reports.

#![cfg(target_os = "linux")]

use crate::support::folder::{Folder, assert_result};

const SOLUTION: &str = include_str!("../../testdata/assignment/raft.py");

/// A change of the solution, with the stage that finds it and the invariants that it violates.
struct Mistake {
    right: &'static str,
    wrong: &'static str,
    stage: u8,
    violates: &'static [&'static str],
}

const VOTES_TWICE: Mistake = Mistake {
    right: "self.voted_for in (None, candidate)",
    wrong: "True",
    stage: 1,
    violates: &["vote-uniqueness"],
};

const MISTAKES: &[Mistake] = &[
    VOTES_TWICE,
    Mistake {
        right: "len(self.votes) >= self.majority",
        wrong: "True",
        stage: 1,
        violates: &["election-majority", "election-safety"],
    },
    Mistake {
        right: r#"prev = append["prev"]"#,
        wrong: r#"prev = append["prev"]; self.voted_for = None"#,
        stage: 1,
        violates: &["persistent-state"],
    },
    Mistake {
        right: r#"if self.role != "leader":"#,
        wrong: r#"if self.role != "leader" or command["type"] == "read":"#,
        stage: 2,
        violates: &["each-type-succeeds"],
    },
    Mistake { right: "0.05", wrong: "0.5", stage: 1, violates: &["election-liveness"] },
    Mistake {
        right: " and is_up_to_date",
        wrong: "",
        stage: 2,
        violates: &["election-restriction", "leader-completeness", "committed-log-append-only"],
    },
    Mistake {
        right: r#" or self.log[prev]["term"] != append["prev_term"]"#,
        wrong: "",
        stage: 2,
        violates: &["log-matching", "entries-from-leader", "state-machine-safety"],
    },
    Mistake {
        right: "self.log.append(",
        wrong: "self.log.insert(1, ",
        stage: 2,
        violates: &["leader-append-only"],
    },
    Mistake {
        right: r#"append["commit"]"#,
        wrong: "0",
        stage: 2,
        violates: &["followers-catch-up"],
    },
    Mistake { right: "[-self.majority]", wrong: "[-1]", stage: 2, violates: &["durability"] },
    Mistake { right: r#"saved["vote"]"#, wrong: "None", stage: 3, violates: &["persistent-state"] },
    Mistake {
        right: r#"saved["log"]"#,
        wrong: r#"saved["log"][:1]"#,
        stage: 3,
        violates: &["persistent-log"],
    },
    Mistake {
        right: r#" and self.log[index]["term"] == self.current_term"#,
        wrong: "",
        stage: 4,
        violates: &["current-term-commit"],
    },
];

/// The assignment, with the solution in which one text is replaced.
fn solved(right: &str, wrong: &str) -> Folder {
    assert!(SOLUTION.contains(right), "{right}");
    let folder = Folder::new("assignment");
    assert_eq!(folder.texts("assignment .").0, 0);
    folder.file("raft.py", &SOLUTION.replace(right, wrong));
    folder
}

#[test]
fn an_empty_skeleton_fails_each_stage_and_is_not_overwritten() {
    let has_go = crate::programs::virtual_clock::is_installed("go");
    for skeleton in ["python", "go"].into_iter().filter(|name| has_go || *name != "go") {
        let folder = Folder::new("assignment");
        assert_eq!(folder.texts(&format!("assignment own --skeleton {skeleton}")).0, 0);
        let (code, out, notes) = folder.texts("grade own --seeds 1");
        assert_eq!(code, 1, "{out}{notes}");
        assert_eq!(out.matches("failed · `election-liveness`").count(), 4, "{out}");
        assert_eq!(folder.texts("assignment own").0, 2);
    }
}

#[test]
fn a_solution_passes_each_stage() {
    let (code, out, notes) = solved("", "").texts("grade --seeds 1");
    assert!(code == 0 && out.contains("stages passed: 4 of 4"), "{out}{notes}");
}

#[test]
fn a_failure_names_its_rule_and_shows_the_wrong_step() {
    let folder = solved(VOTES_TWICE.right, VOTES_TWICE.wrong);
    let (code, out, _) = folder.texts("grade --stage 1 --junit grade.xml");
    assert!(code == 1 && out.contains("One vote per term."), "{out}");

    let read = |file: &str| std::fs::read_to_string(folder.0.join(file)).unwrap();
    let after = |words: &str| out.split_once(words).unwrap().1.lines().next().unwrap().trim();
    assert!(read("grade.xml").contains("<failure"));
    assert!(read(after("your run")).contains("stderr: grants the vote to"));
    assert_result(&folder, after("repeat    partitura"), 1, "is violated again");
}

#[test]
fn a_malformed_report_names_its_field() {
    let folder = solved(r#"self.role = "candidate""#, "self.role = 2");
    let words = "`role` must be `follower`, `candidate` or `leader`; found `2`";
    assert_result(&folder, "stages/1-elections.json", 1, words);
}

#[test]
fn a_pass_names_the_clients_that_were_never_served() {
    assert_result(&solved("", ""), "stages/2-replication.json", 0, "were never served: c");
}

#[test]
#[ignore = "sweeps the stages with each mistake"]
fn sampled_mistakes_violate_each_invariant() {
    for Mistake { right, wrong, stage, violates } in MISTAKES {
        let folder = solved(right, wrong);
        let file = &folder.names("stages")[usize::from(stage - 1)];
        let (_, out, _) = folder.texts(&format!("test stages/{file} --seeds 3 --no-files"));
        for name in *violates {
            assert!(out.contains(&format!("`{name}` was violated")), "{right}: {name}: {out}");
        }
    }
}
