//! A run that outgrows a limit is undecided.

use crate::support::folder::{Folder, assert_result};

#[test]
fn the_hint_of_a_limited_run_suffices() {
    let folder = Folder::new("limit");
    let (code, out, notes) = folder.texts("split-brain --set events_max=30 --no-files");
    assert!(code == 3 && out.ends_with("? undecided\n") && !out.contains('✕'), "{out}");
    let hint = notes.split('`').nth(1).unwrap();
    assert_result(&folder, &format!("split-brain {hint}"), 0, "held");
    assert_result(&folder, "split-brain --set events_max=30 --format json", 3, r#""undecided","#);
    assert_eq!(folder.texts("shrink split-brain --set events_max=30 --seed 1").0, 3);
    let sweep = "sweep split-brain --seeds 2 --set events_max=30";
    assert_result(&folder, sweep, 3, "2 of 2 seeds stopped at the limit");
}

#[test]
fn the_limit_grows_with_a_drawn_duration() {
    let words = "sweep raft-chaos@etcd --randomize --seeds 94100462..94100463 --format json";
    assert_result(&Folder::new("drawn-limit"), words, 0, r#""limited": 0"#);
}
