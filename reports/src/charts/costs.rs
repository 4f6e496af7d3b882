//! The latency and the messages of an operation, before and after the first fault.

use sim_engine::Duration;

use super::plot::{Chart, HUES, Mark, Row};
use super::scale::{Log, bin, linear_ticks, percentile, share, sorted, time};
use super::{Series, finding, millis};
use crate::comparison::{round_up, tenths};
use crate::measure::{Cost, count};

/// The parts of a run, in relation to its first fault.
const PARTS: [&str; 2] = ["before", "after"];

/// The median of each series before the first fault.
fn medians(samples: &[[Vec<u64>; 2]]) -> Vec<u64> {
    samples.iter().filter_map(|[before, _]| percentile(before, 50)).collect()
}

/// Histograms of the latency of writes.
pub(super) fn commit_latency(all: &[Series]) -> Chart {
    let axis = "time from sending a write until it is acknowledged (log scale)";
    histograms(all, "Without faults, the median commit latency", axis, |cost| &cost.latencies)
}

/// Histograms of the time until a backup has a write.
pub(super) fn replication_lag(all: &[Series]) -> Chart {
    let axis = "time from appending a write until a backup has confirmed it (log scale)";
    let mut chart = histograms(all, "Without faults, the median lag", axis, |cost| &cost.lags);
    chart.rows.retain(|row| !row.marks.is_empty());
    chart
}

fn histograms(
    all: &[Series],
    what: &str,
    axis: &str,
    times: fn(&Cost) -> &[Option<Duration>],
) -> Chart {
    let sample = |series: &Series, part: usize| {
        sorted(series.runs.iter().flat_map(|run| times(&run.costs[part]).iter().copied()))
    };
    let samples: Vec<_> = all.iter().map(|it| [0, 1].map(|part| sample(it, part))).collect();
    let scale = Log::new(samples.iter().flatten().flatten());
    let mut chart = Chart {
        title: finding(what, &medians(&samples), time),
        key: "Share of writes; solid: before the first fault; outline: after its start. Numbers: \
              p50, p95, p99",
        axis: axis.to_owned(),
        ticks: scale.ticks(),
        row_height: 60,
        columns: "first_fault,from_ms,to_ms,writes",
        ..Chart::default()
    };
    for (series, parts) in all.iter().zip(&samples) {
        let mut row = Row { labels: series.labels(""), top: "100 %".to_owned(), ..Row::default() };
        for (part, times) in parts.iter().enumerate().filter(|(_, times)| !times.is_empty()) {
            for equal in times.chunk_by(|one, next| bin(*one) == bin(*next)) {
                let is_never = equal[0] == u64::MAX;
                let (from, to) = if is_never { (u64::MAX, u64::MAX) } else { bin(equal[0]) };
                let half = if is_never { 12 } else { 0 };
                let x = scale.at(from) - half..scale.at(to) + half;
                // A single write stays visible.
                let y = share(count(equal.iter()), count(times.iter())).max(20);
                row.marks.push(([Mark::Bar, Mark::Outline][part](x, y), HUES[part]));
                let from = millis(from);
                let to = millis(to);
                chart.data.push(series.record(&[&PARTS[part], &from, &to, &equal.len()]));
            }
            let values = [50, 95, 99].map(|percent| time(percentile(times, percent).unwrap_or(0)));
            row.notes.push(format!("{} {}", PARTS[part], values.join(", ")));
        }
        chart.rows.push(row);
    }
    chart
}

/// The messages per successful operation.
pub(super) fn messages(all: &[Series]) -> Chart {
    let mut chart = Chart {
        key: "Dot: median before the first fault; ring: after its start; line: p5 to p95",
        axis: "messages per successful operation, with heartbeats and those of clients".to_owned(),
        row_height: 28,
        columns: "first_fault,seed,operations,messages,bytes,forced_writes",
        ..Chart::default()
    };
    let mut sample = |series: &Series, part: usize| {
        let mut values = Vec::new();
        for (seed, it) in series.runs.iter().map(|run| (run.seed, &run.costs[part])) {
            let Some(value) = it.tenths_each(it.messages) else { continue };
            values.push(value);
            let n = it.operations;
            let forced = it.forced_writes;
            let record =
                series.record(&[&PARTS[part], &seed, &n, &it.messages, &it.bytes, &forced]);
            chart.data.push(record);
        }
        values.sort_unstable();
        values
    };
    let samples: Vec<_> = all.iter().map(|it| [0, 1].map(|part| sample(it, part))).collect();
    let highest = samples.iter().flatten().filter_map(|values| percentile(values, 95)).max();
    let end = round_up(highest.unwrap_or(0));
    for (series, parts) in all.iter().zip(&samples) {
        let mut row = Row { labels: series.labels(""), ..Row::default() };
        for (part, values) in parts.iter().enumerate() {
            let Some(median) = percentile(values, 50) else { continue };
            let at = |p| (share(percentile(values, p).unwrap_or(0), end), [750, 300][part]);
            let marks = [Mark::Line(vec![at(5), at(95)]), [Mark::Dot, Mark::Ring][part](at(50))];
            row.marks.extend(marks.map(|mark| (mark, HUES[part])));
            row.notes.push(format!("{} {}", PARTS[part], tenths(median)));
        }
        chart.rows.push(row);
    }
    let what = "Without faults, the number of messages per operation";
    let ticks = linear_ticks(end, |n| tenths(n).replace(".0", ""));
    Chart { title: finding(what, &medians(&samples), tenths), ticks, ..chart }
}
