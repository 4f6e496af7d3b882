//! `partitura assignment` and `grade`, and the invariants on the states that a program reports.

#![cfg(target_os = "linux")]

use crate::support::folder::{Folder, assert_result};

pub(super) const SOLUTION: &str = include_str!("../../testdata/assignment/raft.py");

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
pub(super) fn solved(right: &str, wrong: &str) -> Folder {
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
    assert!(code == 0 && out.ends_with("stages passed: 4 of 4\n"), "{out}{notes}");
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

/// Only n1 starts elections.
fn with_fixed_leader() -> Folder {
    let right = r#"self.role = "candidate""#;
    solved(right, &format!("if self.node.name != 'n1': return\n        {right}"))
}

#[test]
fn a_bare_majority_must_elect_a_leader() {
    let needs_all = solved("len(self.votes) >= self.majority", "len(self.votes) == 3");
    for folder in [with_fixed_leader(), needs_all] {
        let words = "stages/1-elections.json@two-of-three";
        assert_result(&folder, words, 1, "although 2 of 3 servers were up and connected");
    }
}

#[test]
fn three_fixed_candidates_do_not_suffice() {
    let right = r#"self.role = "candidate""#;
    let folder = solved(right, &format!("if self.node.name > 'n2': return\n        {right}"));
    let words = "stages/2-replication.json@three-of-five";
    assert_result(&folder, words, 1, "violated election-liveness");
}

#[test]
fn an_early_reply_is_told_to_wait_for_the_commit() {
    let right = "self.log.append(";
    let wrong = format!("self.node.reply(command, self.node.apply(command)); {right}");
    let (code, out, _) = solved(right, &wrong).texts("grade --stage 2 --seeds 1");
    assert!(code == 1 && out.contains("reply only after the commit"), "{out}");
}

#[test]
fn a_bare_majority_must_commit() {
    let omits_itself = solved("[len(self.log) - 1, *", "[0, *");
    let needs_all_but_one = solved("[-self.majority]", "[1]");
    for folder in [omits_itself, needs_all_but_one] {
        let words = "stages/2-replication.json@three-of-five";
        assert_result(&folder, words, 1, "violated requests-succeed");
    }

    let needs_three = solved("[-self.majority]", "[-3]");
    let words = "stages/2-replication.json@two-of-three";
    assert_result(&needs_three, words, 1, "violated requests-succeed");
}

#[test]
fn a_lost_entry_must_be_sent_again_without_a_further_command() {
    let right = "entries = self.log[prev + 1 : prev + 1 + BATCH]";
    let only_once = format!(
        "{right}; sent = vars(self).setdefault('sent', {{}}); \
         entries *= sent.get(peer) != entries; sent[peer] = entries or sent.get(peer)"
    );
    let words = "stages/2-replication.json@idle-catch-up";
    assert_result(&solved(right, &only_once), words, 1, "violated followers-catch-up");
}

#[test]
fn a_restarted_voter_must_still_compare_logs() {
    let folder = solved(" and is_up_to_date", " and (is_up_to_date or self.commit_index == 0)");
    let words = "stages/3-restarts.json@restarted-voter";
    assert_result(&folder, words, 1, "violated election-restriction");
}

#[test]
fn a_read_must_not_count_replies_to_earlier_heartbeats() {
    let confirms_reads = r#"
class Raft(Raft):
    def on_vote(self, voter, vote):
        if self.role != "leader":
            self.reads = []
        super().on_vote(voter, vote)

    def on_command(self, command):
        is_current = self.role == "leader" and self.log[self.commit_index]["term"] == self.current_term
        if command["type"] != "read" or not is_current:
            return super().on_command(command)
        self.reads.append((command, {self.node.name}))
        self.replicate()

    def on_accepted(self, peer, reply):
        super().on_accepted(peer, reply)
        if self.role != "leader" or reply["term"] < self.current_term:
            return
        for read, heard in list(self.reads):
            heard.add(peer)
            if len(heard) >= self.majority:
                self.reads.remove((read, heard))
                self.node.reply(read, self.node.apply(read))

run(Raft)"#;
    let words = "stages/4-hard-faults.json@late-replies";
    assert_result(&solved("run(Raft)", confirms_reads), words, 1, "violated linearizability");
}

#[test]
fn a_leader_must_not_refuse_commands() {
    let right = r#"if self.role != "leader":"#;
    let folder = solved(right, r#"if self.role != "leader" or random.random() < 0.2:"#);
    assert_result(&folder, "stages/2-replication.json", 1, "although it has led since");

    let unpromised = "stages/2-replication.json --set config.leader_accepts_all=false";
    assert_result(&folder, unpromised, 0, "passed");
}

#[test]
fn progress_is_required_only_of_a_majority_that_has_promised_it() {
    let folder = with_fixed_leader();
    let run = "stages/2-replication.json@three-of-five --set expect={}";
    for change in ["config.majority_suffices=false", "nodes.0.count=2"] {
        assert_result(&folder, &format!("{run} --set {change}"), 3, "catch-up: n1 is down");
    }
}

#[test]
fn node_can_require_progress_of_a_majority() {
    let node = "node -w lin-kv --clock virtual --duration 1s --convergence 2s --bin python3 \
                --set config.args=[\"raft.py\"] --lose";
    let folder = with_fixed_leader();
    assert_result(&folder, &format!("{node} n0"), 0, "held requests-succeed");
    assert_result(&folder, &format!("{node} leader"), 1, "2 of 3 servers were up and connected");
    assert_result(&folder, &format!("{node} n0,n1"), 2, "`--lose` must leave a majority");
    assert_result(&folder, &format!("{node} c1"), 2, "`c1` is a client");
}

#[test]
fn a_thread_may_send_messages() {
    let right = r#"self.node.set_timer("timeout", 0.05)"#;
    let threaded = "import threading; self.node.cancel_timer('timeout'); \
                    threading.Timer(0.05, lambda: self.role == 'leader' and self.replicate())\
                    .start()";
    assert_result(&solved(right, threaded), "stages/1-elections.json", 0, "passed");
}

#[test]
fn a_crash_names_the_line_of_the_solution() {
    let right = "self.votes = {self.node.name}";
    let line = SOLUTION.lines().position(|line| line.contains(right)).unwrap() + 1;
    for wrong in ["self.log[7]", "assert False", "self.votes = = 1", "self.node.save({1})"] {
        let place = format!(" raft.py:{line}");
        assert_result(&solved(right, wrong), "stages/1-elections.json", 1, &place);
    }
}

#[test]
fn go_names_a_field_that_would_not_be_saved() {
    if !crate::programs::virtual_clock::is_installed("go") {
        return;
    }
    let folder = Folder::new("assignment");
    assert_eq!(folder.texts("assignment . --skeleton go").0, 0);
    let skeleton = std::fs::read_to_string(folder.0.join("raft.go")).unwrap();
    let wrong = "node.Save(struct{ term int }{1}); return raft";
    folder.file("raft.go", &skeleton.replace("return raft", wrong));

    let (_, out, _) = folder.texts("grade --stage 1 --seeds 1");
    assert!(out.contains("the field term needs a capital initial to be saved"), "{out}");
    assert!(out.contains("called from raft.go:"), "{out}");
}

#[test]
fn a_restart_shows_only_what_was_lost() {
    let folder = solved(r#"saved["vote"]"#, "None");
    let (_, out, _) = folder.texts("stages/3-restarts.json --no-files");
    let is_lost_vote = |line: &str| line.trim().starts_with("votedFor n") && line.ends_with("→ –");
    assert!(out.lines().any(is_lost_vote), "{out}");
    assert!(!out.contains("term 1 → –"), "{out}");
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
