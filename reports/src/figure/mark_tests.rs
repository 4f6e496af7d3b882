//! Layouts of small runs, one mark each.

use sim_engine::{
    Caption, Cell, CrashCause, DropCause, Ending, EventId, EventKind, FactView, FaultView, Instant,
    Lexicon, Mark, Meaning, NodeList, NodePart, NodeSpec, NodeView, Reply, RoleClass, Row,
    Standing, Tone,
};

use super::*;
use crate::figure::layout::{Line, SnapshotCell};
use crate::sample::{Script, ms, report, write};

/// Lays a run out. Writes the figure to the directory `FIGURES`, if that is set.
fn laid_out(name: &str, report: &Report) -> Layout {
    let figure = render(report, &Options::default());
    if let Some(folder) = option_env!("FIGURES") {
        std::fs::write(format!("{folder}/{name}.svg"), &figure.svg).unwrap();
    }
    assert_eq!(figure.labels_omitted, Vec::<String>::new(), "{name}");
    assert_eq!(figure.collisions, Vec::<String>::new(), "{name}");
    lay_out(report, Preset::Figure)
}

/// Servers, with n1 as leader.
fn led(nodes: usize, clients: usize) -> Script {
    let mut s = Script::new(nodes, clients);
    for n in 1..=nodes {
        let role = if n == 1 { "leader" } else { "follower" };
        s.enter(ms(0), &format!("n{n}"), role, 1, None);
    }
    s
}

/// Sends a message that leads to a step of the story, so that it is drawn.
fn append(s: &mut Script, at: u64, (from, to): (&str, &str), took: u64) -> EventId {
    let sent = s.send(ms(at), (from, to), ("Append", "Append x=1", 1), None);
    let got = s.deliver(ms(at + took), sent);
    let receiver = to.to_owned();
    s.fact(ms(at + took), &receiver, "stored", (60, "{node} stores it."), Some(got));
    sent
}

fn condition(s: &mut Script, (from, to): (u64, u64), view: &FaultView) {
    let began = s.push(ms(from), None, None, EventKind::FaultBegan(view.clone()));
    s.push(ms(to), None, None, EventKind::FaultEnded { began, fault: view.clone() });
}

#[test]
fn one_way_cut_is_a_wall_with_arrow_heads() {
    let mut s = led(3, 0);
    let from = Some(vec![s.id("n1")]);
    let view = FaultView::Cut { from, to: None, both: false };
    let began = s.push(ms(20), None, None, EventKind::FaultBegan(view.clone()));
    for to in ["n2", "n3"] {
        let lost = s.send(ms(30), ("n1", to), ("Append", "Append x=1", 1), None);
        s.drop(ms(30), lost, DropCause::Cut);
    }
    append(&mut s, 40, ("n2", "n1"), 8);
    s.push(ms(80), None, None, EventKind::FaultEnded { began, fault: view });
    insta::assert_snapshot!(laid_out("one-way", &report("A cut", s.trace(ms(100)))));
}

#[test]
fn partition_into_three_groups_has_two_walls() {
    let mut s = led(5, 0);
    let groups = [&["n1", "n2"][..], &["n3"][..], &["n4", "n5"][..]];
    let groups = groups.iter().map(|side| side.iter().map(|n| s.id(n)).collect()).collect();
    condition(&mut s, (20, 90), &FaultView::Partition { groups });
    let layout = laid_out("three-groups", &report("Three groups", s.trace(ms(120))));
    assert_eq!(layout.plot.walls[0].walls.len(), 2);
    assert!(layout.plot.tags.iter().any(|tag| tag.text.ends_with("{n1, n2} | {n3} | {n4, n5}")));
}

#[test]
fn partition_of_nonadjacent_groups_is_drawn_as_stripes() {
    let mut s = led(4, 0);
    let groups = |s: &Script, sides: [&[&str]; 2]| -> Vec<Vec<_>> {
        sides.iter().map(|side| side.iter().map(|n| s.id(n)).collect()).collect()
    };
    let long = groups(&s, [&["n1", "n2"], &["n3", "n4"]]);
    let short = groups(&s, [&["n1", "n4"], &["n2", "n3"]]);
    condition(&mut s, (20, 200), &FaultView::Partition { groups: long });
    condition(&mut s, (260, 300), &FaultView::Partition { groups: short });
    let layout = laid_out("stripes", &report("Two partitions", s.trace(ms(330))));
    let letters: String = layout.plot.walls[1].stripes.iter().map(|stripe| stripe.letter).collect();
    assert_eq!((letters.as_str(), layout.plot.walls[1].walls.len()), ("ABBA", 0));
    assert!(layout.plot.tags.iter().any(|tag| tag.text.ends_with("A {n1, n4} | B {n2, n3}")));
}

#[test]
fn pauses_clocks_and_disks_have_marks() {
    let mut s = led(3, 0);
    let [n1, n2, n3] = ["n1", "n2", "n3"].map(|name| s.id(name));
    let fault = |node, part, words: &str| FaultView::Node { node, part, words: words.to_owned() };
    condition(&mut s, (20, 320), &fault(n1, NodePart::Pause, "pause"));
    condition(&mut s, (40, 200), &fault(n2, NodePart::Clock, "clock 120 ms ahead"));
    condition(&mut s, (60, 220), &fault(n3, NodePart::Disk, "slow disk, 10 ms to 20 ms"));
    let mut trace = s.trace(ms(360));
    let begin = trace.events.iter().position(|event| event.at == ms(40)).unwrap();
    let begins = Caption { template: "the clock of {node} is 120 ms ahead", values: vec![] };
    trace.declare(begin, vec![Meaning::Fault { begins, ends: None }]);
    insta::assert_snapshot!(laid_out("node-faults", &report("Node faults", trace)));
}

#[test]
fn synced_writes_are_drawn_solid_and_lost_writes_dashed() {
    let mut s = led(2, 0);
    let n2 = s.id("n2");
    let sent = s.send(ms(10), ("n1", "n2"), ("Prepare", "PREPARE", 1), None);
    let got = s.deliver(ms(18), sent);
    let written = |label: &str| EventKind::Written { label: label.to_owned(), forced: true };
    s.push(ms(18), Some(n2), Some(got), written("PREPARED"));
    s.push(ms(26), Some(n2), None, EventKind::Synced { writes: 1 });
    s.fact(ms(26), "n2", "prepared", (60, "{node} has its vote on disk."), Some(got));
    s.means(Meaning::AboutDisk);
    let vote = s.send(ms(26), ("n2", "n1"), ("Vote", "yes", 1), Some(got));
    s.deliver(ms(34), vote);
    s.push(ms(40), Some(n2), None, written("COMMIT"));
    s.push(
        ms(44),
        Some(n2),
        None,
        EventKind::Crashed { death: CrashCause::Machine, writes_lost: 1 },
    );
    insta::assert_snapshot!(laid_out("storage", &report("Writes", s.trace(ms(90)))));
}

#[test]
fn slow_messages_are_dashed_and_labeled() {
    let mut s = led(2, 0);
    for at in [5, 25, 45, 65, 85] {
        append(&mut s, at, ("n1", "n2"), 8);
    }
    let slow = s.send(ms(105), ("n1", "n2"), ("Append", "Append x=2", 1), None);
    let next = s.send(ms(115), ("n1", "n2"), ("Append", "Append x=3", 1), None);
    let got = s.deliver(ms(123), next);
    s.fact(ms(123), "n2", "refused", (60, "{node} has a gap."), Some(got));
    let got = s.deliver(ms(205), slow);
    s.fact(ms(205), "n2", "filled", (60, "{node} fills the gap."), Some(got));
    let layout = laid_out("slow", &report("Slow", s.trace(ms(220))));
    let lines: Vec<_> =
        layout.plot.arrows.iter().filter(|arrow| arrow.style == Line::Slow).collect();
    assert!(matches!(&lines[..], [line] if line.holds(slow)));
    assert!(layout.plot.tags.iter().any(|tag| tag.text == "100 ms"), "{layout}");
}

#[test]
fn operation_shows_the_lock_it_waits_for() {
    let mut s = led(2, 1);
    let (op, invoked) = s.invoke(ms(10), "c1", write("x", 1));
    let request = s.send(ms(10), ("c1", "n2"), ("Request", "write x=1", 0), Some(invoked));
    let got = s.deliver(ms(15), request);
    let caption = Caption { template: "c1 must wait for {node}.", values: vec![] };
    let fact = FactView {
        name: "blocked",
        details: vec![],
        weight: 65,
        caption: Some(caption),
        mark: Mark::Waits("lock"),
    };
    let n2 = s.id("n2");
    s.push(ms(15), Some(n2), Some(got), EventKind::Fact(fact));
    let freed = s.timer(ms(300), "n2", "expiry", 280);
    let done = s.send(ms(300), ("n2", "c1"), ("Reply", "ok", 0), Some(freed));
    let got = s.deliver(ms(306), done);
    s.finish(ms(306), "c1", op, Ending::Ok(Reply::Done), Some(got));
    let layout = laid_out("waits", &report("A lock", s.trace(ms(320))));
    assert!(layout.plot.ops[0].waits.is_some_and(|(from, to)| to > from + 1_000), "{layout}");
    assert!(layout.plot.tags.iter().any(|tag| tag.text == "waits for lock at n2"), "{layout}");
}

/// Two-phase commit: hues show decisions, nodes have named values.
fn decisions() -> Report {
    let mut s = Script::new(3, 0);
    let enter = |s: &mut Script, at: u64, node: &str, (role, class, epoch)| {
        let id = s.id(node);
        let leads = class == RoleClass::Leader;
        s.push(
            ms(at),
            Some(id),
            None,
            EventKind::StateChanged(Standing { role, class, leads, epoch }),
        );
    };
    let show = |s: &mut Script, at: u64, node: &str, record: &str, tone| {
        let rows = vec![
            Row::boxed("last log record", record, tone),
            Row::plain("lock", if record == "–" { "–" } else { "held by T7" }),
            Row::plain("waiting", "–"),
        ];
        let id = s.id(node);
        s.push(ms(at), Some(id), None, EventKind::Viewed(NodeView { cells: vec![], rows }));
    };
    enter(&mut s, 0, "n1", ("collecting votes", RoleClass::Leader, 1));
    show(&mut s, 0, "n1", "–", Tone::Plain);
    for node in ["n2", "n3"] {
        enter(&mut s, 0, node, ("working", RoleClass::Follower, 1));
        enter(&mut s, 20, node, ("prepared, in doubt", RoleClass::Candidate, 2));
        show(&mut s, 20, node, "PREPARED T7", Tone::Open(2));
    }
    let n1 = s.id("n1");
    s.push(
        ms(40),
        Some(n1),
        None,
        EventKind::Crashed { death: CrashCause::Machine, writes_lost: 0 },
    );
    s.push(ms(400), Some(n1), None, EventKind::Started { incarnation: 1 });
    enter(&mut s, 400, "n1", ("commit", RoleClass::Decided, 3));
    show(&mut s, 400, "n1", "COMMIT T7", Tone::Settled(3));
    for node in ["n2", "n3"] {
        enter(&mut s, 410, node, ("committed", RoleClass::Decided, 3));
        show(&mut s, 410, node, "COMMITTED T7", Tone::Settled(3));
    }
    let mut trace = s.trace(ms(440));
    trace.lexicon = Lexicon { epoch: "decision", epoch_sign: "", cells: "Logs" };
    renamed(report("Two-phase commit blocks", trace), |node_spec| {
        let is_first = node_spec.name == "n1";
        node_spec.kind = if is_first { "coordinator" } else { "participant" }.to_owned();
    })
}

#[test]
fn commit_protocols_show_decisions_and_named_values() {
    insta::assert_snapshot!(laid_out("decisions", &decisions()));
}

#[test]
fn inactive_nodes_are_hidden() {
    let mut s = led(30, 0);
    append(&mut s, 20, ("n1", "n27"), 9);
    let layout = laid_out("many", &report("Thirty servers", s.trace(ms(60))));
    let names: Vec<_> = layout.plot.lanes.iter().map(|lane| lane.name.as_str()).collect();
    assert_eq!(names, ["n1", "n27"]);
    assert!(layout.subtitle.join(" ").contains("28 nodes are hidden."));
}

#[test]
fn violation_is_a_line_with_its_causal_chain() {
    let mut s = led(2, 1);
    let (_, invoked) = s.invoke(ms(10), "c1", write("x", 1));
    let request = s.send(ms(10), ("c1", "n1"), ("Request", "write x=1", 0), Some(invoked));
    let got = s.deliver(ms(15), request);
    let sent = s.send(ms(15), ("n1", "n2"), ("Append", "Append x=1", 1), Some(got));
    let got = s.deliver(ms(24), sent);
    let done = s.fact(ms(24), "n2", "committed", (75, "{node} commits x=1 alone."), Some(got));
    let n2 = s.id("n2");
    let violated = EventKind::Violated {
        invariant: "leader-completeness",
        why: "n2 committed what no majority holds".to_owned(),
        witness: vec![done],
    };
    s.push(ms(24), Some(n2), Some(got), violated);
    let report = report("A violation", s.trace(ms(60)));
    assert_eq!(
        proof::why(&report.trace, "leader-completeness")[3..],
        [
            "15 ms: n1 receives write x=1 from c1; sends Append x=1 to n2",
            "24 ms: n2 receives Append x=1 from n1",
            "24 ms: n2 committed what no majority holds"
        ]
    );
    let layout = laid_out("violation", &report);
    assert_eq!(layout.plot.chain.len(), 2);
    insta::assert_snapshot!(layout);
}

#[test]
fn long_run_is_truncated_and_the_subtitle_says_so() {
    let mut s = led(5, 1);
    for n in 0..5_000_u64 {
        let to = ["n2", "n3", "n4", "n5"][usize::try_from(n % 4).unwrap()];
        append(&mut s, 10 + n * 4, ("n1", to), 3);
        if n % 1_000 == 700 {
            s.enter(ms(12 + n * 4), to, "candidate", n / 1_000 + 2, None);
            s.enter(ms(13 + n * 4), to, "follower", n / 1_000 + 2, None);
        }
    }
    let report = report("A long run", s.trace(ms(20_100)));
    assert!(report.trace.events.len() >= 15_000);
    let figure = render(&report, &Options::default());
    assert!(figure.svg.len() < 300_000, "{}", figure.svg.len());
    let layout = lay_out(&report, Preset::Figure);
    let shown = layout.subtitle.join(" ");
    assert!(shown.contains("Shown: ") && shown.contains(" of 20.1 s."), "{shown}");
    let _: Instant = report.trace.end;
}

#[test]
fn burst_is_one_arrow_with_a_count() {
    let mut s = led(2, 0);
    let sent: Vec<_> =
        (0..6).map(|_| s.send(ms(20), ("n2", "n1"), ("Ack", "ack", 1), None)).collect();
    for (at, sent) in (27..).zip(&sent) {
        let got = s.deliver(ms(at), *sent);
        s.fact(ms(at), "n1", "received", (60, "{node} receives it."), Some(got));
    }
    let layout = laid_out("burst", &report("A burst", s.trace(ms(60))));
    let [arrow] = &layout.plot.arrows[..] else { panic!("{:?}", layout.plot.arrows) };
    assert!(arrow.title.contains("to n1, 6 times at 20 ms"), "{}", arrow.title);
    assert!(layout.plot.tags.iter().any(|tag| tag.text == "ack ×6"));
}

/// The same run with changed nodes.
fn renamed(mut report: Report, change: impl Fn(&mut NodeSpec<()>)) -> Report {
    let mut node_specs: Vec<NodeSpec<()>> =
        report.trace.node_list.iter().map(|(_, node_spec)| node_spec.clone()).collect();
    node_specs.iter_mut().for_each(change);
    report.trace.node_list = NodeList::new(node_specs);
    report
}

#[test]
fn long_names_and_values_fit_on_the_page() {
    let rename = |node_spec: &mut NodeSpec<()>| {
        node_spec.name = format!("replica-{}-in-sao-paulo", node_spec.name);
    };
    let long = |cell: &mut Cell| cell.value = format!("outstanding-{}", cell.value);
    let mut report = renamed(crate::sample::split_brain(), rename);
    for event in &mut report.trace.events {
        if let EventKind::Viewed(view) = &mut event.what {
            view.cells.iter_mut().for_each(long);
        }
    }
    let layout = lay_out(&report, Preset::Figure);
    assert!(layout.plot.axis.left > 1_700, "{}", layout.plot.axis.left);
    for table in &layout.snapshots {
        assert!(table.x + tables::width(table) <= layout.width - 200, "{table:?}");
        let cells = table.rows.iter().flat_map(|row| row.cells.iter().zip(&table.columns));
        for (cell, (_, width)) in cells {
            let SnapshotCell::Entry { value, .. } = cell else { continue };
            assert!(crate::svg::Font::CELL.width(value) < *width, "{value}");
        }
    }
}

#[test]
fn lane_shows_the_location_of_its_node() {
    let place = |node_spec: &mut NodeSpec<()>| node_spec.place = Some("room-a".to_owned());
    let layout = lay_out(&renamed(crate::sample::split_brain(), place), Preset::Figure);
    let kind =
        |name: &str| layout.plot.lanes.iter().find(|lane| lane.name == name).unwrap().kind.clone();
    assert_eq!((kind("n1").as_str(), kind("c1").as_str()), ("room-a", "client"));
}

#[test]
fn legend_lists_epochs_with_the_same_hue() {
    let mut s = Script::new(1, 0);
    for term in 1..=10 {
        s.enter(ms(12 * term), "n1", "leader", term, None);
    }
    s.fact(ms(150), "n1", "rests", (60, "{node} rests."), None);
    let layout = laid_out("hues", &report("Ten terms", s.trace(ms(160))));
    let words: Vec<_> = layout.legend.iter().map(|item| item.words.as_str()).collect();
    assert!(words.contains(&"term 1 or 9, 2 or 10, 3, 4, 5, 6, 7, 8"), "{words:?}");
}

#[test]
fn each_fault_shows_a_lost_message() {
    let mut s = led(3, 0);
    let groups = vec![vec![s.id("n1")], vec![s.id("n2"), s.id("n3")]];
    condition(&mut s, (20, 90), &FaultView::Partition { groups });
    for at in [30, 50, 70] {
        for to in ["n2", "n3"] {
            let sent = s.send(ms(at), ("n1", to), ("Heartbeat", "~heartbeat", 1), None);
            s.drop(ms(at), sent, DropCause::Partition);
        }
    }
    let layout = laid_out("routine", &report("Silence", s.trace(ms(120))));
    let lost = layout.plot.arrows.iter().filter(|arrow| arrow.head == layout::Head::Cross);
    assert_eq!(lost.count(), 1, "{layout}");
}

#[test]
fn concurrent_timers_do_not_overlap() {
    let mut s = led(2, 0);
    let retry = s.timer(ms(60), "n1", "retry", 40);
    s.fact(ms(60), "n1", "retried", (60, "{node} retries."), Some(retry));
    let timeout = s.timer(ms(80), "n1", "timeout", 75);
    s.fact(ms(80), "n1", "timed-out", (60, "{node} times out."), Some(timeout));
    let layout = laid_out("timers", &report("Two timers", s.trace(ms(120))));
    let [a, b] = &layout.plot.timers[..] else { panic!("{:?}", layout.plot.timers) };
    assert!((a.y - b.y).abs() >= 150, "{a:?} {b:?}");
}
