//! When clients could write, and how long they could not.

use sim_engine::{Duration, Instant, VecMap};

use super::plot::{Chart, HUES, Mark, Row};
use super::scale::{FULL, Log, linear_ticks, percentile, share, sorted, time};
use super::{Series, finding, millis};
use crate::comparison::{round_up, tick};
use crate::measure::{ClientWrites, WriteState, count};
use crate::svg::Token;

/// One client of a series.
struct Client<'s> {
    series: &'s Series,
    name: &'s str,
    /// Its writes for each seed.
    runs: Vec<(u64, &'s ClientWrites)>,
}

fn clients(series: &Series) -> impl Iterator<Item = Client<'_>> {
    let mut clients: VecMap<&str, Vec<_>> = VecMap::new();
    for run in &series.runs {
        for client in &run.clients {
            clients.entry(&client.name).or_default().push((run.seed, client));
        }
    }
    clients.into_iter().map(move |(name, runs)| Client { series, name, runs })
}

impl Client<'_> {
    fn row(&self) -> Row {
        Row { labels: self.series.labels(&format!(", {}", self.name)), ..Row::default() }
    }

    /// The number of runs that are in a state at a time.
    fn runs_in(&self, state: WriteState, at: Instant) -> u64 {
        let periods = self.runs.iter().flat_map(|(_, client)| &client.periods);
        count(periods.filter(|it| it.state == state && it.time.contains(&at)))
    }
}

/// The share of runs in which writes are acknowledged, over time.
pub(super) fn availability(all: &[Series]) -> Chart {
    let ends = all.iter().flat_map(|it| &it.runs).map(|run| run.window.end.nanos());
    let end = ends.max().unwrap_or(0);
    let step = round_up(end / 300);
    let mut medians = Vec::new();
    let mut chart = Chart {
        key: "Height: share of runs in which the client's writes are acknowledged; red: then lost; \
              gray: during the first fault",
        axis: "simulated time".to_owned(),
        ticks: linear_ticks(end, tick),
        row_height: 22,
        columns: "client,at_ms,runs,acknowledged,then_lost",
        ..Chart::default()
    };
    for client in all.iter().flat_map(clients) {
        let n = count(client.runs.iter());
        let mut row = client.row();
        row.marks = fault_band(client.series, end, chart.rows.is_empty());
        let mut samples = Vec::new();
        for at in (0..end / step).map(|index| index * step) {
            let [kept, lost] = [WriteState::Acknowledged, WriteState::Lost]
                .map(|state| client.runs_in(state, Instant::from_nanos(at)));
            chart.data.push(client.series.record(&[
                &client.name,
                &millis(at),
                &n,
                &(kept + lost),
                &lost,
            ]));
            samples.push((at, [(kept + lost, HUES[0]), (lost, Token::Fault)]));
        }
        for equal in samples.chunk_by(|one, next| one.1 == next.1) {
            let (at, bars) = equal[0];
            let x = share(at, end)..share(at + step * count(equal.iter()), end);
            let bars = bars.into_iter().filter(|(runs, _)| *runs > 0);
            row.marks.extend(bars.map(|(runs, ink)| (Mark::Bar(x.clone(), share(runs, n)), ink)));
        }
        let outages = client.runs.iter().map(|(_, it)| Some(it.time(WriteState::Unavailable)));
        let median = percentile(&sorted(outages), 50).unwrap_or(0);
        medians.push(median);
        chart.rows.push(Row { notes: vec![format!("without writes: {}", time(median))], ..row });
    }
    Chart { title: finding("The median time without writes", &medians, time), ..chart }
}

/// The first fault, if it has the same time in all runs.
fn fault_band(series: &Series, end: u64, is_named: bool) -> Vec<(Mark, Token)> {
    let mut faults =
        series.runs.iter().map(|it| it.fault.as_ref().map(|it| (it.from, it.until, &it.name)));
    let common = faults.next().flatten().filter(|first| faults.all(|it| it == Some(*first)));
    let Some((from, until, name)) = common else { return Vec::new() };
    let x = share(from.nanos(), end)..until.map_or(FULL, |it| share(it.nanos(), end));
    let label = (Mark::Label((x.start.midpoint(x.end), FULL), name.clone()), Token::Muted);
    is_named.then_some(label).into_iter().chain([(Mark::Bar(x, FULL), Token::Grid)]).collect()
}

/// The longest outage of each client in each run.
pub(super) fn recovery_time(all: &[Series]) -> Chart {
    let clients: Vec<_> = all.iter().flat_map(clients).collect();
    let times = |client: &Client<'_>| sorted(client.runs.iter().map(|(_, it)| it.recovery()));
    let samples: Vec<Vec<u64>> = clients.iter().map(times).collect();
    let medians: Vec<u64> = samples.iter().map(|it| percentile(it, 50).unwrap_or(0)).collect();
    let scale = Log::new(samples.iter().flatten());
    let mut chart = Chart {
        title: finding("The median recovery time", &medians, time),
        key: "Ring: one run with an outage; line: median",
        axis: "longest time until a write is acknowledged again (log scale)".to_owned(),
        ticks: scale.ticks(),
        row_height: 22,
        columns: "client,seed,recovery_ms",
        ..Chart::default()
    };
    for ((client, times), median) in clients.iter().zip(&samples).zip(medians) {
        let mut rings: Vec<_> =
            times.iter().filter(|it| **it > 0).map(|it| scale.at(*it)).collect();
        let outages = format!("outage in {} of {} runs", rings.len(), times.len());
        rings.dedup();
        let rings = rings.into_iter().map(|x| (Mark::Ring((x, FULL / 2)), HUES[0]));
        let line = Mark::Line(vec![(scale.at(median), 0), (scale.at(median), FULL)]);
        let marks = rings.chain((median > 0).then_some((line, Token::Ink))).collect();
        let notes = vec![format!("median {}", time(median)), outages];
        chart.rows.push(Row { notes, marks, ..client.row() });
        for (seed, writes) in &client.runs {
            let time = millis(writes.recovery().map_or(u64::MAX, Duration::as_nanos));
            chart.data.push(client.series.record(&[&client.name, seed, &time]));
        }
    }
    chart
}
