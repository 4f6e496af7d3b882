//! Ctrl-C ends a search as a budget does.

#![cfg(target_os = "linux")]
#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::process::{Command, Stdio};

use crate::support::folder::Folder;

/// The bit of `SIGINT` in a set of signals.
const INTERRUPT: u64 = 1 << 1;
/// The clock ticks of CPU time after which a search is under way: a quarter of a second.
const TICKS_MIN: u64 = 25;
/// Those after which a sweep has counted its first seeds, even on a slow machine.
const TICKS_OF_SWEEP: u64 = 150;

fn handles_interrupt(process: u32) -> bool {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).unwrap();
    assert!(!status.contains("(zombie)"), "the search has ended by itself");
    let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:")).unwrap();
    u64::from_str_radix(caught.trim(), 16).unwrap() & INTERRUPT != 0
}

/// The user time of a process and of its ended children, which do the work of `verify`.
fn ticks(process: u32) -> u64 {
    let fields = std::fs::read_to_string(format!("/proc/{process}/stat")).unwrap();
    let field = |index| fields.split(' ').nth(index).unwrap().parse::<u64>().unwrap();
    field(13) + field(15)
}

/// Interrupts a command that would not end. Returns its exit code and its output.
fn interrupted(folder: &Folder, words: &str, ticks_min: u64) -> (Option<i32>, String) {
    signaled(folder, words, ticks_min, "INT")
}

fn signaled(folder: &Folder, words: &str, ticks_min: u64, signal: &str) -> (Option<i32>, String) {
    let mut command = folder.command(words);
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let process = child.id();
    let pause = || std::thread::park_timeout(std::time::Duration::from_millis(20));
    while !handles_interrupt(process) {
        pause();
    }
    let at_start = ticks(process);
    while handles_interrupt(process) && ticks(process) < at_start + ticks_min {
        pause();
    }
    let signal = format!("kill -s {signal} {process}");
    assert!(Command::new("sh").args(["-c", &signal]).status().unwrap().success());
    let output = child.wait_with_output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn a_sweep_saves_the_failure_that_it_has_found() {
    let folder = Folder::new("interrupt");
    let words = "sweep raft-chaos --mutant no-log-check --seeds 0..100000000 --jobs 1 --out out";
    let (code, text) = interrupted(&folder, words, TICKS_OF_SWEEP);
    assert!(code == Some(1) && text.contains("first in seed 0"), "{text}");
    assert!(folder.names("out/failures").iter().any(|name| name.starts_with("raft-chaos-raft-0-")));
    assert!(folder.names("out").iter().all(|name| !name.starts_with('.')));
}

#[test]
fn a_search_without_a_failure_is_undecided() {
    let folder = Folder::new("interrupt-undecided");
    folder.file("election.json", include_str!("../../../examples/explore/election.json"));
    for words in [
        "test raft-elect --seeds 0..100000000 --allow-unfinished",
        "explore election.json --faults 6 --budget 10m",
        "mutants --protocol raft --seeds 0..100000000",
    ] {
        let (code, text) = interrupted(&folder, &format!("{words} --jobs 1"), TICKS_MIN);
        assert!(code == Some(3) && text.contains("interrupted"), "{words}: {code:?}: {text}");
    }
}

#[test]
fn sigterm_leaves_the_result_so_far() {
    let folder = Folder::new("terminate");
    let words = "sweep raft-chaos --seeds 0..100000000 --jobs 1 --out out";
    let (code, text) = signaled(&folder, words, TICKS_MIN, "TERM");
    assert!(code == Some(3) && text.contains("interrupted"), "{code:?}: {text}");
    assert!(folder.0.join("out/summary.json").is_file());
}

#[test]
fn a_check_of_determinism_is_undecided() {
    let folder = Folder::new("interrupt-verify");
    let (code, text) = interrupted(&folder, "verify raft-elect --seeds 0..100000000", TICKS_MIN);
    assert!(code == Some(3) && text.contains("interrupted"), "{code:?}: {text}");
}
