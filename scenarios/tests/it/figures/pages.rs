//! Runs the binary with each figure preset.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::process::{Command, Output};

fn run(words: &str) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_partitura"));
    command.args(words.split_whitespace()).output().unwrap()
}

fn drawn(words: &str) -> String {
    let output = run(&format!("{words} --no-files --export svg=-"));
    assert!(output.status.code().is_some_and(|code| code < 2), "{words}");
    String::from_utf8(output.stdout).unwrap()
}

/// The visible text of a picture.
fn text(svg: &str) -> String {
    let texts = svg.lines().filter_map(|line| line.strip_suffix("</text>")?.split_once('>'));
    texts.map(|(_, text)| text).collect::<Vec<_>>().join(" ")
}

/// Checks how often the figure of a command shows each phrase.
fn assert_shows(words: &str, phrases: &[(&str, usize)]) {
    let text = text(&drawn(words));
    for (phrase, count) in phrases {
        assert_eq!(text.matches(phrase).count(), *count, "`{phrase}` in {words}: {text}");
    }
}

#[test]
fn quorum_reads_stand_side_by_side_with_their_read_sets() {
    let phrases = [
        ("Run 1: reads plain c3 returns V1", 1),
        ("Run 2: reads write-back c3 returns V2", 1),
        ("V2 on 2 of 5 when c3 reads: 1 of 10 read sets misses it", 1),
        ("V2 on 3 of 5 when c3 reads: all 10 read sets find it", 1),
        ("Run 1 violates linearizability.", 1),
    ];
    assert_shows("quorum-new-old-inversion --preset poster", &phrases);
}

#[test]
fn two_elections_fork_from_their_common_beginning() {
    let once =
        ["n5 loses power", "heal after 1400ms", "1.3 survives", "1.3 is removed", "TRUNC 1.2"];
    for seed in 0..3 {
        let words = format!("zab-minority-proposal --preset poster --seed {seed}");
        assert_shows(&words, &once.map(|phrase| (phrase, 1)));
    }
}

#[test]
fn snapshots_show_whole_logs() {
    assert_shows("raft-figure7-repair", &[("f T1 T1 T1 T2 T2 T2 T3 T3 T3 T3 T3", 1)]);
    let whole_run = "raft-figure8-indirect-commit@without-the-rule --detail full";
    assert_shows(whole_run, &[("lost x=2", 2)]);
    assert_shows("zab-crash-before-propose", &[("1.3 1.4 down", 1)]);
    assert_shows("raft-joint-consensus", &[("…", 0)]);
}

#[test]
fn each_step_has_a_picture_and_a_page() {
    let folder = std::env::temp_dir().join(format!("partitura-steps-{}", std::process::id()));
    let output = run(&format!("raft-elect --preset steps --out {}", folder.display()));
    if String::from_utf8_lossy(&output.stderr).contains("no suitable font is installed") {
        assert_eq!((output.status.code(), folder.exists()), (Some(2), false));
        return;
    }
    let read = |file: &str| std::fs::read(folder.join("raft").join(file)).ok();
    let read = |file: &str| read(file).map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    let pictures: Vec<_> = (1..=9).map_while(|step| read(&format!("step-{step}.svg"))).collect();
    let pdf = read("steps.pdf").unwrap();
    std::fs::remove_dir_all(&folder).unwrap();
    assert!(pictures.len() > 1);
    for (picture, step) in pictures.iter().zip(1..) {
        assert_eq!(picture.matches("class=\"step\"").count(), step);
    }
    assert_eq!(pdf.matches("/MediaBox").count(), pictures.len());
    assert!(pdf.contains("/FontFile"));
}

#[test]
fn a_slide_has_six_steps_with_their_text() {
    let folder = std::env::temp_dir().join(format!("partitura-slide-{}", std::process::id()));
    let out = folder.display();
    assert!(run(&format!("split-brain --preset slide --out {out}")).status.success());
    let svg = std::fs::read_to_string(folder.join("raft/figure.svg")).unwrap();
    let words = std::fs::read_to_string(folder.join("raft/captions.txt")).unwrap();
    std::fs::remove_dir_all(folder).unwrap();
    assert!(svg.contains("width=\"1280\" height=\"720\""));
    assert_eq!(svg.matches("class=\"step\"").count(), 6);
    let numbered = words.lines().filter(|line| line.starts_with(char::is_numeric));
    let shown = text(&svg);
    assert_eq!(numbered.filter(|line| shown.contains(&line.replacen('.', "", 1))).count(), 6);
    assert!(shown.contains("A commit needs 3."));
    assert!(words.contains("\n-  "), "the notes have the other steps, too: {words}");
}

#[test]
fn a_poster_compares_a_run_with_a_changed_one() {
    let titles = |svg: &str| {
        let title = svg.split("<title id=\"fig-title\">").nth(1).unwrap();
        title.split("</title>").next().unwrap().to_owned()
    };
    let variant = drawn("raft-prevote-rejoin@no-pre-vote --preset poster");
    assert_eq!(
        variant,
        drawn("raft-prevote-rejoin --preset poster"),
        "the first variant is the default"
    );
    let (before, after) =
        titles(&variant).split_once(" / ").map(|(a, b)| (a.len(), b.len())).unwrap();
    assert!(before > after, "the title of the scenario is longer");
    let changed = drawn("raft-elect --set nodes=3 --preset poster");
    assert_eq!(changed.matches("class=\"lane\"").count(), 5 + 3);
    let mutant = drawn("raft-figure8-indirect-commit --mutant commit-old-term --preset poster");
    assert!(mutant.contains("mutant commit-old-term"));
}

#[test]
fn a_poster_without_a_change_is_refused() {
    let output = run("raft-steady --preset poster --no-files");
    assert_eq!(output.status.code(), Some(2));
    let notes = String::from_utf8(output.stderr).unwrap();
    assert!(notes.contains("add a change"), "{notes}");
}

#[test]
fn a_poster_needs_its_system_in_both_runs() {
    for (name, lack) in [
        (
            "gossip-swim-detection",
            "no variant of `gossip-swim-detection` has the system `nodes-16`",
        ),
        ("gossip-swim-detection@loss", "`gossip-swim-detection` has no system `k0`"),
    ] {
        let output = run(&format!("{name} --preset poster --no-files"));
        assert_eq!(output.status.code(), Some(2));
        let notes = String::from_utf8(output.stderr).unwrap();
        assert!(notes.contains(lack) && notes.contains("add a change"), "{notes}");
    }
    let hinted = "gossip-swim-detection --preset poster --set config.indirect_probes=1 --no-files";
    assert_eq!(run(hinted).status.code(), Some(0));
}
