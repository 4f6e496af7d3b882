//! Collects the data of the charts that a scenario declares.

use std::collections::{BTreeMap, BTreeSet};

use partitura::Scenario;
use partitura::internal::document::{Complaint, Path, Problem};
use partitura::internal::file::{ChartFile, Plot, STALE_READS, Take};
use partitura::internal::run::{Prepared, Run, run};
use reports::charts::{Declared, Points, Series, Shape};
use reports::measure::stale_reads;
use sim_engine::{Detail, EventKind, FactView, Instant, NodeId, Recording};

/// Larger values are cut off, so that sums and scales cannot overflow.
const VALUE_MAX: u64 = 1 << 40;

/// The values of facts, with their nodes.
type Values = Vec<(NodeId, u64)>;

/// The values of one run for each chart of its scenario.
#[derive(Debug)]
pub struct Sampled {
    seed: u64,
    nodes: Vec<String>,
    charts: Vec<Values>,
}

/// Runs one seed for the charts of a scenario.
pub fn sample(scenario: &Scenario, prepared: &Prepared, seed: u64) -> Result<Sampled, Problem> {
    let facts = prepared.facts;
    let run = run(prepared, seed, Recording::Facts(facts));
    let charts = scenario.file.charts.iter().enumerate().map(|(index, chart)| {
        let path = Path::root().key("charts").index(index).key("value");
        values(chart, &run, &path).map_err(|complaint| scenario.document.problem(complaint))
    });
    let nodes = run.trace.node_list.iter().map(|(_, node)| node.name.clone()).collect();
    Ok(Sampled { seed, nodes, charts: charts.collect::<Result<_, _>>()? })
}

fn values(chart: &ChartFile, run: &Run, path: &Path) -> Result<Values, Complaint> {
    let Some(name) = &chart.fact else {
        let count = if chart.value.as_deref() == Some(STALE_READS) {
            stale_reads(&run.outcome.history, None)
        } else {
            Some(run.outcome.messages.sent)
        };
        return Ok(Vec::from_iter(count.map(|count| (NodeId::new(0), count))));
    };
    let from = Instant::ZERO + chart.from;
    let mut values = Vec::new();
    for event in run.trace.events.iter().filter(|event| event.at >= from) {
        if let (EventKind::Fact(fact), Some(node)) = (&event.what, event.node)
            && fact.name == name
        {
            let value = match chart.value.as_deref() {
                None => 1,
                Some("time") => event.at.since(from).as_millis(),
                Some(detail) => number(fact, detail, path)?,
            };
            values.push((node, value.min(VALUE_MAX)));
        }
    }
    Ok(values)
}

fn number(fact: &FactView, name: &str, path: &Path) -> Result<u64, Complaint> {
    let numbers = fact.details.iter().filter_map(|(name, detail)| match detail {
        Detail::Number(n) => Some((*name, *n)),
        Detail::Time(time) => Some((*name, time.as_millis())),
        _ => None,
    });
    let found = numbers.clone().find(|it| it.0 == name).map(|it| it.1);
    let known = numbers.map(|it| it.0).chain(["time"]);
    found.ok_or_else(|| Complaint::unknown(path, "numeric detail", name, known))
}

/// Combines values into hundredths.
fn combined(take: Take, values: impl Iterator<Item = u64> + Clone) -> Option<u64> {
    let mut values = values.map(|value| value * 100);
    let sum = values.clone().fold(0, u64::saturating_add);
    match take {
        Take::Sum => Some(sum),
        Take::Mean => sum.checked_div(values.map(|_| 1).sum()),
        Take::First => values.next(),
        Take::Last => values.last(),
    }
}

/// Turns the values of a run into points. `column` numbers the nodes.
fn points(chart: &ChartFile, values: &Values, column: impl Fn(NodeId) -> u64) -> Vec<(u64, u64)> {
    let mut counts = BTreeMap::<u64, u64>::new();
    for (_, value) in values {
        *counts.entry(*value).or_default() += 1;
    }
    let of_node = |node| {
        let own = values.iter().filter(|it| it.0 == node).map(|it| it.1);
        Some((column(node), combined(chart.take, own)? / 100))
    };
    let so_far = |sum: &mut u64, (value, n)| {
        *sum += n;
        Some((value, *sum))
    };
    match chart.plot {
        Plot::Bar => {
            Vec::from_iter(Some(0).zip(combined(chart.take, values.iter().map(|it| it.1))))
        }
        Plot::Nodes => {
            let nodes: BTreeSet<NodeId> = values.iter().map(|it| it.0).collect();
            nodes.into_iter().filter_map(of_node).collect()
        }
        Plot::Histogram => counts.into_iter().collect(),
        Plot::Growth => counts.into_iter().scan(0, so_far).collect(),
        Plot::Timeline => values.iter().map(|(node, value)| (*value, column(*node))).collect(),
    }
}

/// The names of the nodes that have a value in a chart, in the order of the scenario.
fn named_nodes(all: &[Series<Sampled>], chart: usize) -> Vec<String> {
    let mut nodes = BTreeMap::new();
    for run in all.iter().flat_map(|series| &series.runs) {
        let values = run.charts.get(chart).into_iter().flatten();
        nodes.extend(values.map(|(id, _)| (&run.nodes[id.index()], *id)));
    }
    let sorted: BTreeSet<_> = nodes.into_iter().map(|(name, id)| (id, name)).collect();
    sorted.into_iter().map(|(_, name)| name.clone()).collect()
}

/// Returns the charts of a scenario. Theoretical values apply only to the unchanged scenario.
pub fn charts(scenario: &Scenario, all: &[Series<Sampled>], is_changed: bool) -> Vec<Declared> {
    let one = |(index, chart): (usize, &ChartFile)| {
        let nodes = named_nodes(all, index);
        let columns: BTreeMap<&String, u64> = nodes.iter().zip(0..).collect();
        // Without any fact, nothing shows that `value` is a number.
        let has_values = chart.value.is_none() || !nodes.is_empty();
        let of_run = |run: &Sampled| {
            let points =
                points(chart, run.charts.get(index)?, |id| columns[&run.nodes[id.index()]]);
            let points = if has_values { points } else { Vec::new() };
            Some(Points { seed: run.seed, points })
        };
        let row = |Series { system, varied, runs }: &Series<Sampled>| {
            let theory = if is_changed { None } else { chart.theory.get(system) };
            let theory = theory.and_then(|it| format!("{it:.2}").replace('.', "").parse().ok());
            let file = scenario.file.systems.iter().find(|it| it.name == *system);
            let system = file.and_then(|it| it.title.as_ref()).unwrap_or(system).clone();
            let runs = runs.iter().filter_map(of_run).collect();
            (Series { system, varied: varied.clone(), runs }, theory)
        };
        let shape = match chart.plot {
            Plot::Bar => Shape::Bar,
            Plot::Nodes => Shape::Nodes,
            Plot::Histogram => Shape::Histogram,
            Plot::Growth => Shape::Growth,
            Plot::Timeline => Shape::Timeline,
        };
        let ChartFile { name, title, axis, .. } = chart.clone();
        Declared { name, title, axis, shape, rows: all.iter().map(row).collect(), nodes }
    };
    scenario.file.charts.iter().enumerate().map(one).collect()
}
