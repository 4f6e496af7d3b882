//! The complete trace as JSON lines.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Map, Value, json};
use sim_engine::{
    Ending, EventKind, FactView, FaultView, LinkView, NodeId, NodeList, NodeView, SelectorMatch,
    TraceEvent,
};

use crate::report::Report;
use crate::story::{Millis, words};

/// Renders the trace, one JSON object per line.
pub fn trace_jsonl(report: &Report) -> String {
    let node_list = &report.trace.node_list;
    let mut out = String::new();
    for event in &report.trace.events {
        let text = match &event.what {
            EventKind::Viewed(view) => serde_json::to_string(&viewed(node_list, event, view)),
            _ => serde_json::to_string(&line(node_list, event)),
        };
        out.push_str(&text.unwrap_or_default());
        out.push('\n');
    }
    out
}

fn line(node_list: &NodeList<()>, event: &TraceEvent) -> Value {
    let name = |id: NodeId| Value::from(words::name(node_list, id));
    let mut fields = Map::new();
    fields.insert("id".to_owned(), json!(event.id.0));
    fields.insert("t_ms".to_owned(), json!(Millis::from(event.at)));
    if let Some(node) = event.node {
        fields.insert("node".to_owned(), name(node));
    }
    if let Some(cause) = event.cause {
        fields.insert("cause".to_owned(), json!(cause.0));
    }
    let (kind, details) = details(node_list, &event.what);
    fields.insert("what".to_owned(), Value::from(kind));
    if let Value::Object(details) = details {
        fields.extend(details);
    }
    Value::Object(fields)
}

/// One end of a link.
fn link(node_list: &NodeList<()>, link: &LinkView) -> Value {
    let peer = words::name(node_list, link.peer);
    json!({ "peer": peer, "port": link.port, "is_dialed": link.is_dialed })
}

fn details(node_list: &NodeList<()>, what: &EventKind) -> (&'static str, Value) {
    let name = |id: &NodeId| words::name(node_list, *id);
    match what {
        EventKind::Started { incarnation } => ("started", json!({ "incarnation": incarnation })),
        EventKind::Crashed { death, writes_lost } => {
            ("crashed", json!({ "of": death.word(), "writes_lost": writes_lost }))
        }
        EventKind::Sent { .. } => ("sent", sent(node_list, what)),
        EventKind::Dialed { to, port } => ("dialed", json!({ "to": name(to), "port": port })),
        EventKind::LinkUp { link: up } => ("link-up", json!({ "link": link(node_list, up) })),
        EventKind::LinkDown { link: down, why } => {
            ("link-down", json!({ "link": link(node_list, down), "why": why.word() }))
        }
        EventKind::LinkClosed { link: over } => {
            ("link-closed", json!({ "link": link(node_list, over) }))
        }
        EventKind::Duplicated { message } => ("duplicated", json!({ "message": message.0 })),
        EventKind::Delivered { message, from } => {
            ("delivered", json!({ "message": message.0, "from": name(from) }))
        }
        EventKind::Dropped { message, to, why } => {
            ("dropped", json!({ "message": message.0, "to": name(to), "why": why.words() }))
        }
        EventKind::Mutated { message, label } => {
            ("mutated", json!({ "message": message.0, "label": label }))
        }
        EventKind::Held { message, to } => {
            ("held", json!({ "message": message.0, "to": name(to) }))
        }
        EventKind::TimerSet { timer, due } => {
            ("timer-set", json!({ "timer": timer, "due_ms": Millis::from(*due) }))
        }
        EventKind::TimerFired { timer, waited } => {
            ("timer-fired", json!({ "timer": timer, "waited_ms": Millis::from(*waited) }))
        }
        EventKind::Written { label, forced } => {
            ("written", json!({ "label": label, "forced": forced }))
        }
        EventKind::DiskFailed { writes_lost } => {
            ("disk-failed", json!({ "writes_lost": writes_lost }))
        }
        EventKind::Synced { writes } => ("synced", json!({ "writes": writes })),
        EventKind::Fact(view) => ("fact", fact(node_list, view)),
        EventKind::Invoked { op, operation } => {
            ("invoked", json!({ "op": op.0, "operation": operation.to_string() }))
        }
        EventKind::Finished { op, ending } => finished(op.0, ending),
        EventKind::StateChanged(standing) => (
            "state-changed",
            json!({ "role": standing.role, "leads": standing.leads, "epoch": standing.epoch }),
        ),
        EventKind::Viewed(_) => unreachable!("a view has a line of its own type"),
        EventKind::FaultBegan(view) => ("fault-began", json!({ "fault": fault(node_list, view) })),
        EventKind::FaultEnded { began, fault: view } => {
            ("fault-ended", json!({ "began": began.0, "fault": fault(node_list, view) }))
        }
        EventKind::Step { step, say, did, meant } => {
            let meant = meant.iter().map(|meant| reference(node_list, meant)).collect::<Vec<_>>();
            ("step", json!({ "step": step, "say": say, "did": did, "meant": meant }))
        }
        EventKind::Violated { invariant, why, witness } => {
            let witness: Vec<u64> = witness.iter().map(|event| event.0).collect();
            ("violated", json!({ "invariant": invariant, "why": why, "witness": witness }))
        }
    }
}

fn fact(node_list: &NodeList<()>, fact: &FactView) -> Value {
    let details = fact.details_text(node_list);
    json!({ "name": fact.name, "details": details, "weight": fact.weight })
}

fn sent(node_list: &NodeList<()>, what: &EventKind) -> Value {
    let EventKind::Sent { to, kind, label, epoch, routine, link: over, .. } = what else {
        return Value::Null;
    };
    let to = words::name(node_list, *to);
    let mut sent =
        json!({ "to": to, "kind": kind, "label": label, "epoch": epoch, "routine": routine });
    if let (Some(over), Value::Object(fields)) = (over, &mut sent) {
        fields.insert("link".to_owned(), link(node_list, over));
    }
    sent
}

fn finished(op: u32, ending: &Ending) -> (&'static str, Value) {
    let (how, words) = match ending {
        Ending::Ok(reply) => ("ok", reply.to_string()),
        Ending::Failed(why) => ("failed", (*why).to_owned()),
        Ending::Unknown(why) => ("unknown", (*why).to_owned()),
    };
    ("finished", json!({ "op": op, "ending": how, "answer": words }))
}

/// The line of a view, with its keys in the order of all lines. Views are most of a trace, so they
/// are written without a tree of values.
#[derive(Serialize)]
struct ViewLine<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<u64>,
    cells: Vec<CellFields<'a>>,
    id: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    node: Option<String>,
    rows: BTreeMap<&'a str, &'a str>,
    t_ms: Value,
    what: &'static str,
}

#[derive(Serialize)]
struct CellFields<'a> {
    committed: bool,
    epoch: u64,
    index: u64,
    value: &'a str,
}

fn viewed<'a>(node_list: &NodeList<()>, event: &TraceEvent, view: &'a NodeView) -> ViewLine<'a> {
    let cells = view.cells.iter().map(|cell| CellFields {
        committed: cell.committed,
        epoch: cell.epoch,
        index: cell.index,
        value: &cell.value,
    });
    let mut rows = BTreeMap::new();
    rows.extend(view.rows.iter().map(|row| (row.name, row.value.as_str())));
    ViewLine {
        cause: event.cause.map(|cause| cause.0),
        cells: cells.collect(),
        id: event.id.0,
        node: event.node.map(|node| words::name(node_list, node)),
        rows,
        t_ms: json!(Millis::from(event.at)),
        what: "viewed",
    }
}

/// The nodes that a word of a step referred to.
fn reference(node_list: &NodeList<()>, meant: &SelectorMatch) -> Value {
    json!({ "word": meant.word, "nodes": words::names(node_list, &meant.node_specs) })
}

fn fault(node_list: &NodeList<()>, view: &FaultView) -> Value {
    match view {
        FaultView::Partition { groups } => {
            let groups: Vec<_> =
                groups.iter().map(|group| words::names(node_list, group)).collect();
            json!({ "partition": groups })
        }
        FaultView::Cut { from, to, both } => {
            let names = |nodes: &Option<Vec<NodeId>>| match nodes {
                Some(nodes) => json!(words::names(node_list, nodes)),
                None => json!("all"),
            };
            json!({ "cut": { "from": names(from), "to": names(to), "both": both } })
        }
        FaultView::Network { words } => json!({ "network": words }),
        FaultView::Node { node, part, words } => {
            json!({ "node": words::name(node_list, *node), "part": part.word(), "is": words })
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;

    #[test]
    fn each_event_is_one_json_line() {
        let report = sample::split_brain();
        let text = trace_jsonl(&report);
        assert_eq!(text.lines().count(), report.trace.events.len());
        for line in text.lines() {
            let value: Value = serde_json::from_str(line).unwrap();
            assert!(value["what"].is_string() && value["id"].is_u64(), "{line}");
        }
    }
}
