//! Draws the failover time and the traffic of Redis Cluster by size and node timeout:
//! `cargo run --release --example cluster_chart -- cluster.svg 10 30 100 300 1000`

use std::error::Error;

use plotters::coord::Shift;
use plotters::prelude::{
    BindKeyPoints, ChartBuilder, Color, DrawingArea, IntoDrawingArea, IntoLogRange, LineSeries,
    PathElement, RGBColor, SVGBackend, SeriesLabelPosition, WHITE,
};
use scenarios::registry::shipped;
use scenarios::{prepare, run};
use sim_engine::Recording;

/// Node timeouts in seconds.
const TIMEOUTS: [(u64, RGBColor); 2] = [(15, RGBColor(26, 95, 168)), (5, RGBColor(168, 74, 10))];
const CAPTIONS: [&str; 2] =
    ["Crash until all nodes know the new master (ms)", "Gossip sent by each node (kB/s)"];

type Result<T> = std::result::Result<T, Box<dyn Error>>;
/// A number of nodes, and one value for each chart.
type Point = (u64, [u64; 2]);

fn main() -> Result<()> {
    let path = std::env::args().nth(1).unwrap_or_default();
    let sizes = std::env::args().skip(2).map(|word| word.parse().ok().filter(|size| *size >= 6));
    let sizes = sizes.collect::<Option<Vec<u64>>>().filter(|sizes| sizes.len() > 1);
    let sizes = sizes.ok_or("expected a file name and at least two sizes of 6 or more")?;
    let line = |(timeout, _)| sizes.iter().map(|size| measure(*size, timeout)).collect();
    let lines: Vec<Vec<Point>> = TIMEOUTS.into_iter().map(line).collect::<Result<_>>()?;
    let area = SVGBackend::new(&path, (1000, 420)).into_drawing_area();
    area.fill(&WHITE)?;
    for (chart, half) in area.split_evenly((1, 2)).iter().enumerate() {
        draw(half, chart, &lines)?;
    }
    Ok(area.present()?)
}

fn measure(size: u64, timeout: u64) -> Result<Point> {
    let sets =
        [format!("nodes.1.count={}", size - 1), format!("config.cluster.node_timeout={timeout}s")];
    let scenario = shipped().load("rcl-large-1000").and_then(|it| it.with_sets(&sets));
    let prepared = scenario
        .and_then(|it| prepare(&it, "cluster", None))
        .map_err(|problem| problem.to_string())?;
    let outcome = run(&prepared, 42, Recording::Nothing).outcome;
    let count = |name| outcome.measurements.counts.get(name).copied().ok_or("no failover");
    let traffic = count("gossip_bytes")? / outcome.simulated.as_millis() / size;
    Ok((size, [count("failover_known_ms")?, traffic]))
}

fn draw(
    area: &DrawingArea<SVGBackend<'_>, Shift>,
    index: usize,
    lines: &[Vec<Point>],
) -> Result<()> {
    let points = lines.iter().flatten();
    let (right, top) = points.fold((0, 0), |(x, y), it| (it.0.max(x), it.1[index].max(y)));
    let sizes = lines[0].iter().map(|(size, _)| *size).collect();
    let mut chart = ChartBuilder::on(area)
        .caption(CAPTIONS[index], ("sans-serif", 18))
        .margin(20)
        .set_left_and_bottom_label_area_size(48)
        .build_cartesian_2d((6..right).log_scale().with_key_points(sizes), 0..top * 4 / 3)?;
    chart.configure_mesh().light_line_style(WHITE).x_desc("nodes").draw()?;
    for (line, (timeout, color)) in lines.iter().zip(TIMEOUTS) {
        let style = color.filled().stroke_width(2);
        let points = line.iter().map(|(size, values)| (*size, values[index]));
        chart
            .draw_series(LineSeries::new(points, style).point_size(4))?
            .label(format!("node timeout {timeout} s"))
            .legend(move |(x, y)| PathElement::new([(x, y), (x + 18, y)], style));
    }
    let mut labels = chart.configure_series_labels();
    Ok(labels.position(SeriesLabelPosition::UpperLeft).background_style(WHITE).draw()?)
}
