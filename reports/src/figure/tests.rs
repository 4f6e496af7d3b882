//! Layouts of small runs, and properties of all figures.

use sim_engine::{CrashCause, DropCause, Ending, EventId, EventKind, FaultView, Instant, Reply};

use super::*;
use crate::figure::layout::{Head, Line};
use crate::sample;
use crate::sample::{Script, ms, report, write};

/// Lays a run out. Writes the figure to the directory `FIGURES`, if that is set.
fn laid_out(name: &str, report: &Report) -> Layout {
    if let Some(folder) = option_env!("FIGURES") {
        let figure = render(report, &Options::default());
        std::fs::write(format!("{folder}/{name}.svg"), &figure.svg).unwrap();
    }
    lay_out(report, Preset::Figure)
}

/// Three servers, with n1 as leader.
fn three() -> Script {
    let mut s = Script::new(3, 1);
    for (node, role) in [("n1", "leader"), ("n2", "follower"), ("n3", "follower")] {
        s.enter(ms(0), node, role, 1, None);
    }
    s
}

fn step(s: &mut Script, at: u64) -> EventId {
    let what = EventKind::Step {
        step: 0,
        say: Some("Something happens.".to_owned()),
        did: String::new(),
        meant: Vec::new(),
    };
    s.push(ms(at), None, None, what)
}

fn append(s: &mut Script, at: u64, to: &str, back: u64) {
    let sent = s.send(ms(at), ("n1", to), ("Append", "Append x=1", 1), None);
    let got = s.deliver(ms(at + 8), sent);
    let ack = s.send(ms(at + 8), (to, "n1"), ("Ack", "ack", 1), Some(got));
    let acked = s.deliver(ms(back), ack);
    s.fact(ms(back), "n1", "committed", (75, "{node} has it on two of three."), Some(acked));
}

/// n1 crashes and restarts; messages to it are lost.
fn crash() -> Report {
    let mut s = three();
    append(&mut s, 10, "n2", 30);
    let n1 = s.id("n1");
    s.push(
        ms(60),
        Some(n1),
        None,
        EventKind::Crashed { death: CrashCause::Machine, writes_lost: 1 },
    );
    let lost = s.send(ms(70), ("n2", "n1"), ("Vote", "RequestVote", 2), None);
    s.drop(ms(76), lost, DropCause::Down);
    s.push(ms(160), Some(n1), None, EventKind::Started { incarnation: 1 });
    s.enter(ms(160), "n1", "follower", 1, None);
    report("A crash", s.trace(ms(200)))
}

/// Two groups that are not adjacent by name, and a message lost to three receivers.
fn scattered_partition() -> Report {
    let mut s = Script::new(5, 0);
    for node in ["n1", "n2", "n3", "n4", "n5"] {
        s.enter(ms(0), node, if node == "n1" { "leader" } else { "follower" }, 1, None);
    }
    let groups = [&["n1", "n3"][..], &["n2", "n4", "n5"][..]];
    let groups = groups.iter().map(|side| side.iter().map(|n| s.id(n)).collect()).collect();
    let view = FaultView::Partition { groups };
    let began = s.push(ms(20), None, None, EventKind::FaultBegan(view.clone()));
    for to in ["n2", "n4", "n5"] {
        let lost = s.send(ms(40), ("n1", to), ("Append", "Append x=1", 1), None);
        s.drop(ms(40), lost, DropCause::Partition);
    }
    s.push(ms(90), None, None, EventKind::FaultEnded { began, fault: view });
    report("A partition", s.trace(ms(120)))
}

/// A duplicate, a long label, a lost message, and one still in flight.
fn messages() -> Report {
    let mut s = three();
    let first = step(&mut s, 5);
    let sent = s.send(ms(5), ("n1", "n2"), ("Append", "Append x=1", 1), Some(first));
    let n1 = s.id("n1");
    let copy = s.push(ms(5), Some(n1), Some(sent), EventKind::Duplicated { message: sent });
    let got = s.deliver(ms(15), sent);
    s.fact(ms(15), "n2", "stored", (60, "{node} stores it."), Some(got));
    let again = s.deliver(ms(25), copy);
    s.fact(ms(25), "n2", "ignored", (60, "{node} ignores the duplicate."), Some(again));
    let label = "InstallSnapshot of three hundred entries";
    let long = s.send(ms(30), ("n1", "n3"), ("Snapshot", label, 1), Some(again));
    let got = s.deliver(ms(42), long);
    let installed = s.fact(ms(42), "n3", "installed", (60, "{node} installs it."), Some(got));
    let lost = s.send(ms(42), ("n3", "n1"), ("Done", "done", 1), Some(got));
    s.drop(ms(42), lost, DropCause::Loss);
    s.send(ms(48), ("n3", "n2"), ("Hello", "hello", 1), Some(installed));
    s.fact(ms(48), "n3", "greeted", (60, "{node} sends hello."), Some(installed));
    report("Messages", s.trace(ms(50)))
}

/// Operations with all outcomes, one of them short.
fn operations() -> Report {
    let mut s = three();
    for (at, until, ending) in [
        (10, 40, Some(Ending::Ok(Reply::Value(Some(1))))),
        (50, 52, Some(Ending::Ok(Reply::Done))),
        (60, 90, Some(Ending::Failed("refused"))),
        (100, 130, Some(Ending::Unknown("timed out"))),
        (140, 0, None),
    ] {
        let (op, _) = s.invoke(ms(at), "c1", write("x", 1));
        if let Some(ending) = ending {
            s.finish(ms(until), "c1", op, ending, None);
        }
    }
    report("Operations", s.trace(ms(180)))
}

/// A long run with random events.
fn storm(seed: u64, steps: u64) -> Report {
    let mut s = Script::new(7, 3);
    let mut state = seed;
    let mut rng = |n: u64| {
        state =
            state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % n
    };
    let roles = ["leader", "candidate", "follower", "follower"];
    for n in 0..steps {
        let at = ms(n * 2 + rng(2));
        let node = format!("n{}", 1 + rng(7));
        let to = format!("n{}", 1 + rng(7));
        match rng(12) {
            0 => s.enter(at, &node, roles[usize::try_from(rng(4)).unwrap()], 1 + n / 100, None),
            1 => {
                let id = s.id(&node);
                s.push(
                    at,
                    Some(id),
                    None,
                    EventKind::Crashed { death: CrashCause::Machine, writes_lost: 0 },
                );
            }
            2 => {
                let id = s.id(&node);
                s.push(at, Some(id), None, EventKind::Started { incarnation: 1 });
            }
            3 => {
                let view = FaultView::Network { words: "10 % loss".to_owned() };
                let began = s.push(at, None, None, EventKind::FaultBegan(view.clone()));
                s.push(at, None, None, EventKind::FaultEnded { began, fault: view });
            }
            4 => {
                let groups = vec![vec![s.id(&node)], vec![s.id(&to)]];
                s.push(at, None, None, EventKind::FaultBegan(FaultView::Partition { groups }));
            }
            5 => drop(s.fact(at, &node, "committed", (70, "{node} commits it."), None)),
            6 => {
                let client = format!("c{}", 1 + rng(3));
                let (op, event) = s.invoke(at, &client, write("x", 1));
                s.finish(at, &client, op, Ending::Unknown("timed out"), Some(event));
            }
            7 => s.view(at, &node, &[("x=1", 1, true), ("x=2", n, false)]),
            _ => {
                let sent = s.send(at, (&node, &to), ("Append", "Append x=1", 1 + n / 100), None);
                match rng(3) {
                    0 => s.drop(at, sent, DropCause::Loss),
                    1 => s.drop(at, sent, DropCause::Partition),
                    _ => drop(s.deliver(at, sent)),
                }
            }
        }
    }
    report("A storm", s.trace(ms(steps * 2 + 1_000)))
}

fn all() -> Vec<(&'static str, Report)> {
    vec![
        ("split-brain", sample::split_brain()),
        ("crash", crash()),
        ("scattered", scattered_partition()),
        ("messages", messages()),
        ("operations", operations()),
        ("storm", storm(7, 4_000)),
        ("empty", report("Nothing happens", Script::new(3, 1).trace(ms(0)))),
        ("no-nodes", report("No nodes", Script::new(0, 0).trace(Instant::ZERO))),
    ]
}

#[test]
fn split_brain_layout() {
    let layout = laid_out("split-brain", &sample::split_brain());
    assert_eq!(layout.plot.omitted, Vec::<String>::new());
    insta::assert_snapshot!(layout);
}

#[test]
fn messages_to_a_crashed_node_end_at_its_band() {
    let layout = laid_out("crash", &crash());
    let [band] = &layout.plot.bands[..] else { panic!("one band") };
    let lost: Vec<_> =
        layout.plot.arrows.iter().filter(|arrow| arrow.head == Head::Cross).collect();
    let [lost] = &lost[..] else { panic!("one lost message") };
    assert!(lost.line.x2 > band.rect.x && lost.line.x2 < band.rect.right());
    assert_eq!(lost.line.y2, band.rect.bottom());
    let words: Vec<_> = layout.plot.tags.iter().map(|tag| tag.text.as_str()).collect();
    assert!(words.contains(&"DOWN 100 ms") && words.contains(&"restart"), "{words:?}");
}

#[test]
fn lanes_are_ordered_by_partition_group() {
    let layout = laid_out("scattered", &scattered_partition());
    let lanes: Vec<_> = layout.plot.lanes.iter().map(|lane| lane.name.as_str()).collect();
    assert_eq!(lanes, ["n1", "n3", "n2", "n4", "n5"]);
    assert_eq!(layout.plot.walls[0].walls.len(), 1);
}

#[test]
fn dropped_fan_out_is_one_line() {
    let layout = lay_out(&scattered_partition(), Preset::Figure);
    let [arrow] = &layout.plot.arrows[..] else { panic!("one line for three messages") };
    assert_eq!((arrow.style, arrow.head), (Line::Dashed, Head::Cross));
    assert_eq!(arrow.line.y2, layout.plot.walls[0].walls[0].mid_y());
    assert!(layout.plot.tags.iter().any(|tag| tag.text == "to n2, n4, n5"));
}

#[test]
fn message_outcomes_have_marks() {
    let layout = laid_out("messages", &messages());
    insta::assert_snapshot!(layout);
}

#[test]
fn operation_outcomes_have_labels() {
    let layout = laid_out("operations", &operations());
    insta::assert_snapshot!(layout);
}

#[test]
fn labels_do_not_overlap() {
    for (name, report) in all() {
        let layout = laid_out(name, &report);
        for (i, tag) in layout.plot.tags.iter().enumerate() {
            for other in &layout.plot.tags[i + 1..] {
                assert!(!tag.rect.overlaps(other.rect), "{name}: {tag:?} and {other:?}");
            }
        }
    }
}

#[test]
fn figures_are_well_formed_small_and_deterministic() {
    for (name, report) in all() {
        let figure = render(&report, &Options::default());
        assert_eq!(figure, render(&report, &Options::default()), "{name}");
        assert!(figure.svg.len() < 1_000_000, "{name}: {}", figure.svg.len());
        check_well_formed(name, &figure.svg);
        let narrow =
            render(&report, &Options { id_prefix: "b".to_owned(), ..Options::on(Preset::Readme) });
        assert!(
            narrow.svg.starts_with("<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 900 ")
        );
    }
}

#[test]
fn random_events_have_a_layout() {
    for seed in 0..20 {
        let layout = lay_out(&storm(seed, 1_000), Preset::Figure);
        assert!(!layout.captions.is_empty(), "{seed}\n{layout}");
    }
}

/// Checks that tags are balanced, ids are unique, and `&` is escaped.
fn check_well_formed(name: &str, svg: &str) {
    let mut open = Vec::new();
    let mut ids = std::collections::BTreeSet::new();
    for part in svg.split('<').skip(1) {
        let (tag, text) = part.split_once('>').unwrap_or_else(|| panic!("{name}: `{part}`"));
        if let Some(closed) = tag.strip_prefix('/') {
            assert_eq!(open.pop(), Some(closed), "{name}");
        } else if !tag.ends_with('/') {
            open.push(tag.split_whitespace().next().unwrap());
        }
        if let Some((_, rest)) = tag.split_once(" id=\"") {
            let id = rest.split('"').next().unwrap();
            assert!(ids.insert(id), "{name}: id `{id}` twice");
        }
        for entity in text.split('&').skip(1).chain(tag.split('&').skip(1)) {
            let known = ["amp;", "lt;", "gt;", "quot;"].iter().any(|e| entity.starts_with(e));
            assert!(known, "{name}: `{entity}`");
        }
    }
    assert_eq!(open, Vec::<&str>::new(), "{name}");
}
