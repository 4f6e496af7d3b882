//! Teaching scenarios name their decisive events, and their figures show them.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use reports::figure::{Options, render};
use reports::{Report, Story};
use scenarios::registry::shipped;
use scenarios::{catalog, prepare};
use serde_json::{Value, json};
use sim_engine::{EventKind, Instant, Meaning, TraceEvent};

use crate::support::folder::{Folder, assert_result};
use crate::systems::every_run::Drawn;

/// The families and the ends of names of scenarios that search or measure, and teach nothing.
fn is_teaching(file: &Value) -> bool {
    let name = file["name"].as_str().unwrap();
    let is_load = name.ends_with("-steady") || name.starts_with("rcl-large");
    file.get("chaos").is_none() && !is_load && file["family"] != "comparison"
}

fn file_of(name: &str) -> Value {
    let entry = catalog::ALL.iter().find(|entry| entry.name == name).unwrap();
    serde_json::from_str(entry.text).unwrap()
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

/// True if the first axis reaches a time.
fn has_time(svg: &str, at: Instant) -> bool {
    let knots = svg.split(" data-times=\"").nth(1).unwrap().split('"').next().unwrap();
    let times = knots.split(' ').map(|knot| knot.split(':').next().unwrap().parse().unwrap());
    let times: Vec<u64> = times.collect();
    (times[0]..=times[times.len() - 1]).contains(&at.nanos())
}

/// Looks for the mark of a decisive event in the SVG. Returns what is missing.
fn missing(report: &Report, event: &TraceEvent, svg: &str) -> Option<String> {
    let name = report.trace.node_list.name(event.node?);
    let has_arrow = |message| {
        let sent = report.trace.events.iter().find(|other| other.id == message).unwrap();
        let from = report.trace.node_list.name(sent.node.unwrap());
        let time = sent.at.to_string().replace(" ms", "");
        // Messages that are lost together share an arrow.
        let is_shared = svg.contains(&format!("data-t=\"{time}\" data-from=\"{from}\""));
        // So do a request and the prompt reply to a client.
        let is_second_head = matches!(&sent.what, EventKind::Sent { to, label, .. }
            if report.trace.node_list.node_spec(*to).is_client
                && svg.contains(&escaped(&format!("; the reply {label} arrives"))));
        svg.contains(&format!("id=\"fig-msg-{message}\"")) || is_shared || is_second_head
    };
    let is_drawn = match &event.what {
        EventKind::Sent { .. } => has_arrow(event.id),
        EventKind::Delivered { message, .. } | EventKind::Dropped { message, .. } => {
            has_arrow(*message)
        }
        EventKind::TimerFired { .. } => {
            svg.contains(&format!("id=\"fig-timer-{name}-{}\"", event.id))
        }
        // A stream has the number of its first operation.
        EventKind::Finished { op, .. } => {
            let is_box = |number| svg.contains(&format!("id=\"fig-op-{name}-{number}\""));
            is_box(op.0 + 1)
                || (report.outcome.history.operations.len() >= 9 && (1..=op.0).any(is_box))
        }
        _ => has_time(svg, event.at) && svg.contains(&format!(">{name}<")),
    };
    let texts = report.trace.meanings(event).iter().filter_map(|meaning| match meaning {
        Meaning::Decisive { caption } => caption.as_deref(),
        Meaning::Labeled(text) | Meaning::Measures { text, .. } => Some(text),
        _ => None,
    });
    let mut absent = texts.filter(|text| !svg.contains(&escaped(text.trim_end_matches('.'))));
    absent.next().map(str::to_owned).or((!is_drawn).then(|| format!("{:?}", event.what)))
}

/// A teaching scenario names its decisive events, and its figure shows them.
pub(crate) fn check_decisive_events(drawn: &Drawn) {
    let Drawn { scenario, report, figure, .. } = drawn;
    let has_timeline =
        scenario.file.chart_figure().is_none() && !scenario.file.has_comparison_figure();
    let is_test_case = scenario.variant.is_some() && !scenario.file.has_figure();
    if !is_teaching(scenario.value()) || !has_timeline || is_test_case {
        return;
    }
    let is_decisive = |event: &&TraceEvent| {
        let mut meanings = report.trace.meanings(event).iter();
        meanings.any(|meaning| matches!(meaning, Meaning::Decisive { .. }))
    };
    let decisive: Vec<_> = report.trace.events.iter().filter(is_decisive).collect();
    assert!(!decisive.is_empty(), "no decisive event");
    let absent = decisive.into_iter().filter_map(|event| missing(report, event, &figure.svg));
    assert_eq!(absent.collect::<Vec<_>>(), [""; 0], "the figure lacks these");
}

/// A Raft election with a write, and this `figure`.
fn own(figure: &Value) -> String {
    let write = json!({"client": "c1", "operation": {"write": {"key": "x", "value": 1}}});
    let scenario = json!({
        "format": 2, "name": "own", "family": "own", "title": "Own", "lesson": "Mine.",
        "systems": [{"name": "s", "protocol": "raft"}],
        "nodes": [
            {"name": "c1", "role": {"client": {"contact": "n1"}}},
            {"count": 5, "prefix": "n", "role": {"server": {}}},
        ],
        "duration": "1s",
        "steps": [
            {"at": "10ms", "do": {"fire": {"node": "n1", "timer": "election"}}},
            {"at": "100ms", "do": {"client": write}},
        ],
        "figure": figure,
    });
    scenario.to_string()
}

fn report_of(name: &str, figure: &Value) -> Report {
    let folder = Folder::new(&format!("lessons-{name}"));
    folder.file("own.json", &own(figure));
    let scenario = shipped().load(folder.0.join("own.json").to_str().unwrap()).unwrap();
    partitura::internal::run::recorded(&prepare(&scenario, "s", None).unwrap(), 1, String::new())
}

#[test]
fn a_lesson_decides_captions_labels_and_lanes_but_not_the_run() {
    let figure = json!({
        "shows": [
            {"sent": "RequestVote", "to": "n2", "label": "pick me", "say": "{from} asks {to}."},
            {"fact": "became-leader", "say": "{node} <leads>.", "measure": "{length} to win"},
        ],
        "lanes": ["n2", "n1"],
        "omits": ["messages"],
    });
    let report = report_of("whole", &figure);
    assert_eq!(report.outcome.digest, report_of("none", &Value::Null).outcome.digest);
    let captions: Vec<String> =
        Story::of(&report).steps.into_iter().map(|step| step.sentence).collect();
    assert_eq!(captions, ["n1 asks n2.", "n1 <leads>."]);
    let svg = render(&report, &Options::default()).svg;
    assert_eq!(svg.matches("id=\"fig-msg-").count(), 1);
    assert!(svg.contains(">pick me<") && svg.contains(" ms to win<") && !svg.contains("<leads>"));
    assert!(
        svg.find("id=\"fig-role-n2-") < svg.find("id=\"fig-role-n1-") && !svg.contains("role-n3-")
    );
}

#[test]
fn a_figure_survives_lanes_without_terms_but_no_change_of_a_setting() {
    let folder = Folder::new("lessons-changed");
    let mut lease = file_of("lease-dual-primary-prevented");
    lease["figure"] = json!({"shows": [{"reply": "c1"}], "lanes": ["c1"]});
    for step in lease["steps"].as_array_mut().unwrap() {
        step.as_object_mut().unwrap().remove("say");
    }
    let (code, out, err) = folder.file("lease.json", &lease.to_string()).texts("lease.json");
    assert!(code == 0 && out.contains("figure.svg"), "{out}{err}");
    let figure =
        json!({"shows": [{"fact": "became-leader", "say": "Mine!"}], "columns": ["comit"]});
    folder.file("own.json", &own(&figure));
    let (_, out, _) = folder.texts("own.json --no-files --set systems.0.config.pre_vote=true");
    assert!(out.contains("becomes leader") && !out.contains("Mine!"), "{out}");
    let (_, out, err) = folder.texts("own.json --no-files --set duration=2s");
    assert!(out.contains("Mine!"), "{out}");
    assert!(format!("{out}{err}").contains("the value `comit`"), "{out}{err}");
}

#[test]
fn the_terminal_has_the_captions_for_which_a_figure_has_no_room() {
    let captions = ('a'..='k').map(|letter| format!("Beat {letter}."));
    let entry = |say: String| json!({"sent": "AppendEntries", "to": "n2", "say": say});
    let mut shows: Vec<Value> = captions.map(entry).collect();
    shows[0] = json!({"reply": "c1", "say": "Beat of a client."});
    let report = report_of("many", &json!({"shows": shows}));
    assert_eq!(Story::of(&report).steps.len(), 9);
    assert_eq!(reports::terminal(&report, false).matches("Beat ").count(), 11);
}

#[test]
fn a_comparison_is_the_figure_unless_one_system_is_selected() {
    let folder = Folder::new("lessons-comparison");
    let read = |file: &str| std::fs::read_to_string(folder.0.join(file)).unwrap();
    assert!(folder.run("lock-same-faults --out all").status.success());
    assert_eq!(read("all/setnx/figure.svg"), read("all/comparison.svg"));
    assert!(folder.run("lock-same-faults --system setnx --out one").status.success());
    assert!(read("one/setnx/figure.svg").contains("fig-lane-"));
}

#[test]
fn a_missing_event_is_named_and_a_wrong_entry_is_refused() {
    let folder = Folder::new("lessons-refused");
    let leader = json!({"fact": "became-leader"});
    folder.file("own.json", &own(&json!({"shows": [leader, {"fact": "log-truncated"}]})));
    let (_, out, err) = folder.texts("own.json --no-files");
    assert!(format!("{out}{err}").contains("no event fits `figure.shows[1]`"), "{out}{err}");
    let wrong = [
        (json!({"shows": vec![&leader; 65]}), "figure.shows"),
        (json!({"shows": [{"fact": "became-leder"}]}), "became-leader"),
        (json!({"shows": [{"sent": "RequestVote", "node": "n1"}]}), "`from` and `to`"),
        (json!({"shows": [{"sent": "RequestVote", "say": "{form}"}]}), "`from`"),
        (json!({"shows": [{"fact": "became-leader", "measure": "{length}"}]}), "earlier entry"),
        (json!({"shows": [leader, {"fact": "committed", "since": 0}]}), "needs a `measure`"),
        (json!({"shows": [leader], "omits": ["table"]}), "`tables`"),
        (json!({"shows": [leader], "lanes": ["n9"]}), "figure.lanes[0]"),
    ];
    for (figure, part) in wrong {
        assert_result(folder.file("own.json", &own(&figure)), "own.json", 2, part);
    }
}
