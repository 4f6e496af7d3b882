//! Finds a short forbidden cycle in the dependency graph, and describes it.

use petgraph::algo::{astar, kosaraju_scc};
use petgraph::graph::{DiGraph, EdgeIndex, NodeIndex};
use petgraph::visit::EdgeRef;

use super::dependencies::{Graph, Kind};
use super::history::Isolation;
use crate::anomaly::Anomaly;

/// How many edges of the first cycle are tried as the start of a shorter one.
const ATTEMPTS: usize = 32;

/// A dependency that leaves a transaction.
#[derive(Clone, Copy)]
struct Step {
    txn: usize,
    kind: Kind,
    key: i64,
}

/// A graph in which every cycle is an anomaly.
type Forbidden = DiGraph<(), Step>;

/// Checks one level after the other, so that the most severe anomaly is returned.
pub(super) fn check(
    graph: &Graph,
    level: Isolation,
    key_name: &dyn Fn(i64) -> String,
) -> Result<(), Anomaly> {
    let mut levels = Isolation::ALL.into_iter().filter(|(_, weaker)| *weaker <= level);
    let cycle = levels.find_map(|(_, level)| short_cycle(&restrict(graph, level)));
    let Some(cycle) = cycle else { return Ok(()) };
    let has_real_time = cycle.iter().any(|step| step.kind == Kind::RealTime);
    Err(describe(cycle, has_real_time, key_name))
}

/// Checks a graph whose order of versions holds only under strict serializability.
pub(super) fn check_by_real_time(
    graph: &Graph,
    key_name: &dyn Fn(i64) -> String,
) -> Result<(), Anomaly> {
    let Some(cycle) = short_cycle(&restrict(graph, Isolation::StrictSerializable)) else {
        return Ok(());
    };
    let anomaly = describe(cycle, true, key_name);
    let message = format!("with the versions in the order of real time, {}", anomaly.message);
    Err(Anomaly { message, ..anomaly })
}

/// Snapshot isolation allows cycles with two adjacent anti-dependencies (Cerone and Gotsman 2016).
/// For it, each node has a copy that anti-dependencies enter and do not leave.
fn restrict(graph: &Graph, level: Isolation) -> Forbidden {
    let copy = graph.node_count();
    Forbidden::from_edges(graph.edge_references().flat_map(|edge| {
        let (kind, key) = *edge.weight();
        let offsets = match (level, kind) {
            (Isolation::SnapshotIsolation, Kind::Junction) => vec![(copy, copy)],
            (Isolation::SnapshotIsolation, Kind::ReadWrite) => vec![(0, copy)],
            (Isolation::SnapshotIsolation, Kind::WriteWrite | Kind::WriteRead) => {
                vec![(0, 0), (copy, 0)]
            }
            _ if kind.weakest_level() <= level => vec![(0, 0)],
            _ => Vec::new(),
        };
        let txn = edge.source().index();
        let target = edge.target().index();
        offsets.into_iter().map(move |(from, to)| {
            (NodeIndex::new(txn + from), NodeIndex::new(target + to), Step { txn, kind, key })
        })
    }))
}

fn short_cycle(graph: &Forbidden) -> Option<Vec<Step>> {
    let components = kosaraju_scc(graph).into_iter().filter(|nodes| nodes.len() > 1);
    let mut nodes = components.min_by_key(|nodes| nodes.iter().min().copied())?;
    nodes.sort();
    let start = graph.edges(nodes[0]).find(|edge| nodes.binary_search(&edge.target()).is_ok())?;
    let mut first = cycle_through(graph, start.id())?;
    // A stale read closes many long cycles; the short one shares its anti-dependency.
    first.sort_by_key(|edge| graph[*edge].kind != Kind::ReadWrite);
    let cycles = first.iter().take(ATTEMPTS).filter_map(|edge| cycle_through(graph, *edge));
    Some(cycles.min_by_key(Vec::len)?.into_iter().map(|edge| graph[edge]).collect())
}

/// Returns a shortest cycle through an edge, without the edges that leave junctions.
fn cycle_through(graph: &Forbidden, edge: EdgeIndex) -> Option<Vec<EdgeIndex>> {
    let counts = |edge: &EdgeIndex| graph[*edge].kind != Kind::Junction;
    let (from, to) = graph.edge_endpoints(edge)?;
    let (_, mut path) = astar(graph, to, |n| n == from, |e| u32::from(counts(&e.id())), |_| 0)?;
    path.push(to);
    let edges = path.windows(2).filter_map(|pair| {
        graph.edges_connecting(pair[0], pair[1]).min_by_key(|edge| edge.weight().kind)
    });
    Some(edges.map(|edge| edge.id()).filter(counts).collect())
}

fn with_next(cycle: &[Step]) -> impl Iterator<Item = (&Step, &Step)> {
    cycle.iter().zip(cycle.iter().cycle().skip(1))
}

fn name(cycle: &[Step], has_real_time: bool) -> &'static str {
    let count = |kind| cycle.iter().filter(|step| step.kind == kind).count();
    let adjacent = with_next(cycle).any(|(a, b)| [a.kind, b.kind] == [Kind::ReadWrite; 2]);
    let (plain, real_time) = match count(Kind::ReadWrite) {
        0 if count(Kind::WriteRead) == 0 => ("G0", "G0-realtime"),
        0 => ("G1c", "G1c-realtime"),
        1 => ("G-single", "G-single-realtime"),
        _ if adjacent => ("G2-item", "G2-item-realtime"),
        _ => ("G-nonadjacent", "G-nonadjacent-realtime"),
    };
    if has_real_time { real_time } else { plain }
}

fn describe(
    mut cycle: Vec<Step>,
    has_real_time: bool,
    key_name: &dyn Fn(i64) -> String,
) -> Anomaly {
    let earliest = (0..cycle.len()).min_by_key(|at| cycle[*at].txn).unwrap_or(0);
    cycle.rotate_left(earliest);
    let clauses = with_next(&cycle).map(|(Step { txn, kind, key }, Step { txn: next, .. })| {
        let key = key_name(*key);
        match kind {
            Kind::WriteWrite => format!("T{txn} wrote key {key} before T{next} did"),
            Kind::WriteRead => format!("T{txn}'s write of key {key} was read by T{next}"),
            Kind::ReadWrite => format!("T{txn} read key {key} without T{next}'s write"),
            Kind::RealTime | Kind::Junction => format!("T{txn} completed before T{next} began"),
        }
    });
    let mut clauses: Vec<_> = clauses.collect();
    let last = clauses.pop().unwrap_or_default();
    let message = format!("{}, but {last}", clauses.join(", "));
    Anomaly {
        name: name(&cycle, has_real_time),
        message,
        witnesses: cycle.iter().map(|step| step.txn).collect(),
    }
}
