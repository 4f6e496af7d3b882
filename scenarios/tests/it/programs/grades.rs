//! What a teacher gets from `assignment` and `grade`: the task, JUnit, and the rows of a class.

#![cfg(target_os = "linux")]
#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use super::assignment::{SOLUTION, solved};
use crate::support::folder::Folder;

fn read(folder: &Folder, file: &str) -> String {
    std::fs::read_to_string(folder.0.join(file)).unwrap()
}

#[test]
fn the_folder_has_the_task_and_its_rules_without_dead_links() {
    let folder = solved("", "");
    for file in ["TASK.md", "TASK.zh.md"] {
        let task = read(&folder, file);
        assert!(task.contains("node.set_timer") && task.contains("\n9. **"), "{task}");
        assert!(!task.contains("]("), "{task}");
    }
}

#[test]
fn a_changed_stage_is_graded_and_named() {
    let folder = solved("", "");
    folder.file("stages/2-replication.json", &read(&folder, "stages/1-elections.json"));
    let (code, out, _) = folder.texts("grade --stage 2 --seeds 1 --junit grade.xml");
    assert!(code == 0 && out.ends_with("differ from the shipped ones: 2-replication\n"), "{out}");
    assert!(read(&folder, "grade.xml").contains(r#"name="changed-stages" value="2-replication""#));
}

#[test]
fn a_solution_that_cannot_run_fails_one_test_for_each_stage() {
    let folder = solved("import random", "import os; os.fork()");
    assert_eq!(folder.texts("grade --seeds 1 --junit grade.xml").0, 2);
    let report = read(&folder, "grade.xml");
    assert_eq!(report.matches("<testcase ").count(), 4, "{report}");
    assert_eq!(report.matches("<failure ").count(), 4, "{report}");
}

#[test]
fn commits_that_the_skeleton_cannot_see_do_not_pass() {
    let hidden = SOLUTION.replace("self.commit_index", "self.own");
    let solution = hidden.replace("self.own = 0", "self.own = self.commit_index = 0");
    let folder = solved("", "");
    let (code, out, _) = folder.file("raft.py", &solution).texts("grade --stage 2 --seeds 1");
    assert!(code == 1 && out.contains("no server has shown a committed entry"), "{out}");
}

#[test]
fn an_endless_loop_ends_the_grading() {
    let folder = solved("import random", "while True: pass");
    let file = "stages/1-elections.json";
    let impatient = read(&folder, file).replace(r#""clock""#, r#""init_timeout": "1s", "clock""#);
    let (code, out, _) = folder.file(file, &impatient).texts("grade --seeds 1");
    assert!(code == 1 && out.contains("look for an endless loop"), "{out}");
    assert_eq!(out.matches("undecided · not run").count(), 3, "{out}");
}

#[test]
fn an_endless_exchange_of_messages_stops_at_the_limit_of_the_stage() {
    let right = "self.next_index[peer] = self.match_index[peer] + 1";
    let folder = solved(right, &format!("{right}; self.send_entries(peer)"));
    let file = "stages/1-elections.json";
    let shorter = read(&folder, file).replace(r#""events_max": 100000"#, r#""events_max": 5000"#);

    let (code, out, _) = folder.file(file, &shorter).texts("grade --stage 1 --seeds 1");
    assert!(code != 0 && out.contains("always causes another request"), "{out}");
}

#[test]
fn broken_submissions_do_not_stop_the_others() {
    let folder = Folder::new("class");
    for name in ["ada", "bob", "dan"] {
        assert_eq!(folder.texts(&format!("assignment class/{name}")).0, 0);
    }
    folder.file("class/ada/raft.py", "import os; os.fork()");
    folder.file("class/bob/stages/1-elections.json", "{");
    folder.file("class/cai/notes.txt", "");
    folder.file("class/dan/raft.py", SOLUTION);

    let (code, out, notes) = folder.texts("grade class --stage 1 --seeds 1 --junit grade.xml");
    assert!(code == 1 && out.ends_with("submissions passed: 1 of 4\n"), "{out}{notes}");
    assert_eq!(out.matches("0 of 1 · cannot be run").count(), 3, "{out}");
    assert!(out.contains("✓ dan"), "{out}");
    assert_eq!(read(&folder, "grade.xml").matches("<testcase ").count(), 4);
    assert!(read(&folder, "partitura-out/grade/cai/grade.txt").contains("neither `raft.py`"));
    assert_eq!(folder.texts("grade class --stages absent").0, 2);
}

#[test]
fn feedback_states_once_why_a_solution_cannot_run() {
    let folder = Folder::new("class");
    assert_eq!(folder.texts("assignment class/ada").0, 0);
    folder.file("class/ada/stages/1-elections.json", "{");
    assert_eq!(folder.texts("grade class").0, 1);

    let feedback = read(&folder, "partitura-out/grade/ada/grade.txt");
    assert_eq!(feedback.matches("1-elections.json").count(), 1, "{feedback}");
    assert_eq!(feedback.matches("as above").count(), 3, "{feedback}");
}

#[test]
fn a_solution_that_does_not_save_replaced_entries_fails_the_restarts() {
    let right = "self.log[prev + 1 :] = append[\"entries\"]\n            self.save()";
    let wrong = "length = len(self.log); self.log[prev + 1 :] = append[\"entries\"]\n            \
                 if len(self.log) > length: self.save()";

    let (code, out, _) = solved(right, wrong).texts("grade --stage 3 --seeds 4");
    assert!(code == 1 && out.contains("`persistent-log` is violated"), "{out}");
}

#[test]
fn a_solution_that_always_sends_the_whole_log_fails_the_replication() {
    let right = "self.next_index[peer] - 1\n        \
                 entries = self.log[prev + 1 : prev + 1 + BATCH]";
    let wrong = "0\n        entries = self.log[1:]";

    let (code, out, _) = solved(right, wrong).texts("grade --stage 2 --seeds 1");
    assert!(code == 1 && out.contains("`server_bytes`") && out.contains("rule 5"), "{out}");
}
