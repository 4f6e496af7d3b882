//! How long elections take, and how many of them are unnecessary.

use sim_engine::{Duration, VecMap};

use super::plot::{Chart, HUES, Mark, Row};
use super::scale::{FULL, Log, percentile, share, sorted, time};
use super::{Declared, Points, Series, Shape, finding, millis, shortened};
use crate::comparison::{or_dash, round_up};
use crate::measure::{Failover, Measured, count};

pub(super) fn failovers(series: &Series) -> impl Iterator<Item = Failover> {
    // The holder of a lock is not elected.
    let runs = series.runs.iter().filter(|run| run.holders.is_none());
    runs.flat_map(|run| run.leadership.failovers.iter().copied())
}

/// The number of working leaders that were replaced.
pub(super) fn false_ones(series: &Series) -> u64 {
    count(failovers(series).filter(|it| matches!(it, Failover::False(_))))
}

/// The times until a failed leader has a successor.
fn times(series: &Series, with_pauses: bool) -> Vec<u64> {
    sorted(failovers(series).filter_map(|failover| match failover {
        Failover::After(time) => Some(Some(time)),
        Failover::Missing => Some(None::<Duration>),
        Failover::False(paused) if with_pauses => paused.map(Some),
        Failover::False(_) => None,
    }))
}

impl Declared {
    /// Bars of the mean time until a failed leader has a successor. The seeds are consecutive.
    pub fn of_failover_times(name: &str, all: &[Series], first_seed: u64) -> Self {
        let rows = bars(all, first_seed, |failovers| {
            let times = failovers.iter().filter_map(|failover| match failover {
                Failover::After(time) => Some(time.as_millis()),
                Failover::Missing | Failover::False(_) => None,
            });
            times.clone().sum::<u64>().checked_div(10 * count(times))
        });
        Self::of_bars(name, "Time from the failure of the leader to its successor", "seconds", rows)
    }

    /// Bars of the number of working leaders that were replaced. The seeds are consecutive.
    pub fn of_false_failovers(name: &str, all: &[Series], first_seed: u64) -> Self {
        let rows = bars(all, first_seed, |failovers| {
            let is_false = |failover: &&Failover| matches!(failover, Failover::False(_));
            Some(100 * count(failovers.iter().filter(is_false)))
        });
        Self::of_bars(name, "Leaders that are replaced without a crash", "false failovers", rows)
    }

    fn of_bars(name: &str, title: &str, axis: &str, rows: Vec<Series<Points>>) -> Self {
        Self {
            name: name.to_owned(),
            title: title.to_owned(),
            axis: axis.to_owned(),
            shape: Shape::Bar,
            nodes: Vec::new(),
            rows: rows.into_iter().map(|series| (series, None)).collect(),
        }
    }
}

/// One value for each run that has one, in hundredths.
fn bars(
    all: &[Series],
    first_seed: u64,
    value: fn(&[Failover]) -> Option<u64>,
) -> Vec<Series<Points>> {
    let points = |(run, seed): (&Measured, u64)| Points {
        seed,
        points: Vec::from_iter(Some(0).zip(value(&run.leadership.failovers))),
    };
    let row = |series: &Series| Series {
        system: series.system.clone(),
        varied: series.varied.clone(),
        runs: series.runs.iter().zip(first_seed..=u64::MAX).map(points).collect(),
    };
    all.iter().map(row).collect()
}

/// The cumulative distribution of election times.
pub(super) fn election_time(all: &[Series]) -> Chart {
    let samples: Vec<Vec<u64>> = all.iter().map(|series| times(series, true)).collect();
    let scale = Log::new(samples.iter().flatten());
    let medians: Vec<u64> = samples.iter().filter_map(|it| percentile(it, 50)).collect();
    let mut chart = Chart {
        title: finding("The median time until a new leader", &medians, time),
        key: "Share of leader failures with a successor by this time; dots: p50 and p99",
        axis: "time from the crash, isolation or pause of the leader (log scale)".to_owned(),
        ticks: scale.ticks(),
        row_height: 60,
        columns: "election_ms",
        ..Chart::default()
    };
    for (series, times) in all.iter().zip(&samples).filter(|(_, times)| !times.is_empty()) {
        let n = count(times.iter());
        let mut done = 0;
        let mut line = vec![(0, 0)];
        for x in times.iter().filter(|it| **it < u64::MAX).map(|it| scale.at(*it)) {
            line.extend([(x, share(done, n)), (x, share(done + 1, n))]);
            done += 1;
        }
        line.push((FULL, share(done, n)));
        let [p50, p99] = [50, 99].map(|percent| percentile(times, percent).unwrap_or(0));
        let dots = [(p50, 500), (p99, 990)].map(|(it, y)| Mark::Dot((scale.at(it), y)));
        chart.rows.push(Row {
            labels: series.labels(""),
            notes: vec![
                format!("p50 {}, p99 {}", time(p50), time(p99)),
                format!("{} of {n} without successor", n - done),
            ],
            top: "100 %".to_owned(),
            marks: dots.into_iter().chain([Mark::Line(line)]).map(|it| (it, HUES[0])).collect(),
        });
        chart.data.extend(times.iter().map(|it| series.record(&[&millis(*it)])));
    }
    chart
}

/// Failover time and false failovers against the first varied value.
pub(super) fn tradeoff(all: &[Series]) -> Chart {
    let mut chart = Chart {
        key: "A failover is false if the old leader had not crashed and still reached a majority",
        row_height: 120,
        columns: "runs,median_failover_ms,false_failovers",
        ..Chart::default()
    };
    let mut curves: VecMap<_, Vec<&Series>> = VecMap::new();
    for series in all {
        let Some((_, others)) = series.varied.split_first() else { return chart };
        curves.entry((&series.system, others)).or_default().push(series);
    }
    curves.retain(|_, curve| curve.iter().any(|series| failovers(series).next().is_some()));
    let median = |it: &Series| percentile(&times(it, false), 50);
    let rate = |it: &Series| (false_ones(it) * 100).checked_div(count(it.runs.iter()));
    for ((system, others), curve) in curves {
        chart.ticks.clear();
        for (index, series) in curve.iter().enumerate() {
            let (path, value) = series.varied[0].split_once('=').unwrap_or_default();
            path.clone_into(&mut chart.axis);
            chart.ticks.extend(is_labeled(index, &curve).then(|| (x(index, &curve), value.into())));
            let median = median(series).map(millis).unwrap_or_default();
            chart.data.push(series.record(&[&series.runs.len(), &median, &false_ones(series)]));
        }
        let labels = |what| {
            let others = others.iter().map(|it| shortened(it));
            [what, system.as_str()].into_iter().chain(others).map(str::to_owned).collect()
        };
        let slow = row(&curve, &median, time);
        let wrong = row(&curve, &rate, |n| n.to_string());
        chart.rows.push(Row { labels: labels("median failover time"), ..slow });
        chart.rows.push(Row { labels: labels("false failovers per 100 runs"), ..wrong });
    }
    let medians: Vec<u64> = all.iter().filter_map(median).collect();
    let most = or_dash(all.iter().filter_map(rate).max().map(|n| n.to_string()));
    let times = finding("The median failover time", &medians, time);
    Chart { title: format!("{times}, with up to {most} false failovers per 100 runs"), ..chart }
}

/// Varied values have equal distances: they need not be numbers.
pub(super) fn x(index: usize, curve: &[&Series]) -> i32 {
    share(2 * count(0..index) + 1, 2 * count(curve.iter()))
}

pub(super) fn is_labeled(index: usize, curve: &[&Series]) -> bool {
    index.is_multiple_of(curve.len().div_ceil(9))
}

pub(super) fn row(
    curve: &[&Series],
    value: &dyn Fn(&Series) -> Option<u64>,
    text: fn(u64) -> String,
) -> Row {
    let values: Vec<_> = (0..).zip(curve).filter_map(|(i, it)| Some((i, value(it)?))).collect();
    let highest = values.iter().map(|(_, it)| *it).filter(|it| *it < u64::MAX).max();
    let top = round_up(highest.unwrap_or(0));
    let mut marks = Vec::new();
    let mut line = Vec::new();
    for (index, value) in values {
        let at = (x(index, curve), share(value, top));
        line.extend((value < u64::MAX).then_some(at));
        marks.push((Mark::Dot(at), HUES[0]));
        marks.extend(is_labeled(index, curve).then(|| (Mark::Label(at, text(value)), HUES[0])));
    }
    marks.push((Mark::Line(line), HUES[0]));
    Row { top: highest.map(|_| text(top)).unwrap_or_default(), marks, ..Row::default() }
}
