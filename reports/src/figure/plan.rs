//! Computes the layout of one or two runs over a common axis.

use super::panel::{Panel, Run};
use super::{captions, moments, place_blocks};
use crate::figure::choose::{Chosen, Ranking, lens};
use crate::figure::layout::{Axis, Layout, Lens, lanes};
use crate::figure::marks::losses;
use crate::figure::tables::snapshots;
use crate::preset::{Density, Preset};
use crate::report::Report;
use crate::story::{Window, words};
use crate::svg::{Font, Px, Rect, count_px, wrap};

/// The maximum number of compressed gaps.
const BREAKS_MAX: usize = 5;
/// A figure gets a lens if its usual message is narrower than this.
const MESSAGE_MIN: Px = 110;
/// The number of labels whose marks may be left out before a lower density is tried.
const REMOVED_MAX: usize = 2;

/// A slide that is too high is scaled down. Up to this height, that is better than fewer marks.
const SLIDE_MAX: Px = crate::preset::SLIDE.1 * 9 / 8;

/// Lays the runs out with the first density at which all labels fit, or else the best one.
pub(super) fn best(reports: &[&Report], preset: Preset) -> Vec<Layout> {
    let runs: Vec<Run<'_>> = reports.iter().map(|report| Run::of(report, preset)).collect();
    let rankings: Vec<_> =
        runs.iter().map(|run| Ranking::of(run.report, &run.scene, &run.story)).collect();
    let titles = titles(reports);
    let mut best: Option<(usize, Vec<Layout>)> = None;
    for density in preset.densities().iter().copied() {
        let (mut layouts, mut total) = (Vec::new(), 0);
        for (i, mut panel) in panels(&runs, &rankings, preset, density).into_iter().enumerate() {
            let may_grow = runs.len() == 1 && matches!(preset, Preset::Figure | Preset::Readme);
            let lens = if may_grow { split(&mut panel, &rankings[i], density) } else { None };
            let (layout, removed) = page(&titles[i], panel, lens, preset);
            total += penalty(&layout, preset) + usize::from(removed > REMOVED_MAX);
            layouts.push(layout);
        }
        if best.as_ref().is_none_or(|(least, _)| total < *least) {
            best = Some((total, layouts));
        }
        if total == 0 {
            break;
        }
    }
    best.map(|(_, layouts)| layouts).unwrap_or_default()
}

/// The titles. Equal ones are told apart by the changes of their runs.
fn titles(reports: &[&Report]) -> Vec<String> {
    let titles: Vec<String> = reports.iter().map(|report| report.headline()).collect();
    let is_shared = |title: &String| titles.iter().filter(|other| *other == title).count() > 1;
    let with_changes = |(report, title): (&&Report, &String)| match report.changes_text() {
        Some(changes) if is_shared(title) => format!("With {changes}: {title}"),
        Some(_) | None => title.clone(),
    };
    reports.iter().zip(&titles).map(with_changes).collect()
}

/// The penalty of a layout: omitted labels, overlaps, excess height of a slide.
fn penalty(layout: &Layout, preset: Preset) -> usize {
    let excess = match preset {
        Preset::Slide | Preset::Steps => layout.height - SLIDE_MAX,
        Preset::Figure | Preset::Readme | Preset::Poster => 0,
    };
    let excess = usize::try_from(excess.max(0) / 200).unwrap_or(0);
    10 * layout.omitted.len() + 5 * layout.collisions().len() + excess
}

/// One panel for each run, all with the same axis.
fn panels<'a>(
    runs: &'a [Run<'a>],
    rankings: &[Ranking<'_, '_>],
    preset: Preset,
    density: Density,
) -> Vec<Panel<'a>> {
    let mut selections: Vec<Chosen> = rankings.iter().map(|all| all.choose(density)).collect();
    let from = selections.iter().map(|chosen| chosen.from).min().unwrap_or_default();
    let to = selections.iter().map(|chosen| chosen.to).max().unwrap_or_default();
    let (mut times, mut rooms) = (Vec::new(), Vec::new());
    for (run, chosen) in runs.iter().zip(&mut selections) {
        (chosen.from, chosen.to) = (from, to);
        times.extend(moments::moments(&run.scene, &run.story, chosen));
        rooms.extend(moments::rooms(&run.scene, chosen));
    }
    let names = runs.iter().map(|run| lanes::names_width(&run.scene)).max().unwrap_or(0);
    let edges = (lanes::LEFT.max(names + lanes::BESIDE_NAMES), preset.width() - 220);
    let axis = Axis::new(times, edges, &rooms, BREAKS_MAX);
    let panel = |(run, chosen)| Panel { run, chosen, axis: axis.clone(), air: density.air };
    runs.iter().zip(selections).map(panel).collect()
}

/// If messages are too short to be seen, makes the panel a linear overview and returns its lens.
fn split<'a>(
    panel: &mut Panel<'a>,
    ranking: &Ranking<'_, '_>,
    density: Density,
) -> Option<Panel<'a>> {
    let (run, edges) = (panel.run, panel.axis.edges());
    let delay = run.pace.usual().filter(|delay| panel.axis.width(*delay) < MESSAGE_MIN)?;
    let part = lens::find(&run.scene, &run.story, &panel.chosen, delay)?;
    let linear = |from, to| Axis::new(vec![from, to], edges, &[], 0);
    panel.chosen = ranking.overview(&panel.chosen, part, density);
    panel.axis = linear(panel.chosen.from, panel.chosen.to);
    let mut chosen = ranking.enlarged(part, density);
    let cut = |chosen: &Chosen| {
        let times = moments::moments(&run.scene, &run.story, chosen);
        Axis::new(times, edges, &moments::rooms(&run.scene, chosen), BREAKS_MAX)
    };
    let whole = linear(part.from, part.to);
    // The lens has gaps if that separates the numbers of two steps or makes room between arrows.
    let steps: Vec<_> = run.story.steps.iter().filter(|step| part.holds(step.at)).collect();
    let is_tight = steps
        .windows(2)
        .any(|s| s[0].node == s[1].node && whole.x(s[1].at) - whole.x(s[0].at) < 200);
    if is_tight && run.scene.violation.is_none() && cut(&chosen).width(delay) < MESSAGE_MIN {
        // Messages between the steps would use up the gaps.
        chosen.messages.retain(|i| {
            let sent = run.scene.messages[*i].sent_at.nanos();
            steps.iter().any(|step| step.at.nanos().abs_diff(sent) <= 8 * delay)
        });
    }
    let axis = if is_tight || whole.width(delay) >= MESSAGE_MIN { cut(&chosen) } else { whole };
    Some(Panel { run, chosen, axis, air: density.air })
}

/// Stacks title, panel, lens and blocks. Also returns the number of labels that had no room.
fn page(
    title: &str,
    mut panel: Panel<'_>,
    lens: Option<Panel<'_>>,
    preset: Preset,
) -> (Layout, usize) {
    let (Run { report, scene, .. }, width) = (panel.run, preset.width());
    let mut shots = snapshots::take(scene, &panel.chosen);
    if preset == Preset::Slide {
        // A slide shows the snapshot with the greatest difference.
        let most = shots.len().saturating_sub(2);
        shots = shots.drain(..).skip(most).take(1).collect();
    }
    let title = wrap(title, Font::TITLE, width - 560, 2);
    let y = 470
        + 260 * count_px(title.len().max(1))
        + 170 * count_px(captions::subtitle_lines(report, width));
    let (mut layout, mut removed) = panel.fit(y, &shots);
    if let Some(lens) = lens {
        removed += attach(&mut layout, &panel.axis, lens);
    }
    let mut canvas = panel.canvas(y);
    canvas.lanes.bottom = layout.panels().map(|panel| panel.axis.grid.1).fold(y, Px::max);
    canvas.layout =
        Layout { width, title, losses_hidden: losses::hidden(scene, &layout), ..layout };
    canvas.layout.subtitle = captions::subtitle(&canvas, report);
    place_blocks(&mut canvas, report, preset, &shots);
    canvas.layout.desc = captions::description(&canvas);
    (canvas.layout, removed)
}

/// Places a lens below its overview. Returns the number of labels that had no room.
fn attach(overview: &mut Layout, axis: &Axis, mut lens: Panel<'_>) -> usize {
    let (top, bottom) = overview.axis.grid;
    let (mut panel, removed) = lens.fit(bottom + 780, &[]);
    overview.omitted.append(&mut panel.omitted);
    let part = Window { from: lens.chosen.from, to: lens.chosen.to };
    let shared = overview.lanes.iter().find(|lane| panel.lanes.iter().any(|l| l.node == lane.node));
    let top = shared.map_or(top, |lane| lane.y - 150);
    let width = axis.width(part.nanos()).max(1);
    let frame = Rect::new(axis.x(part.from), top, width.max(40), bottom - top);
    let factor = (lens.axis.width(part.nanos()) + width / 2) / width;
    let limit = if lens.axis.breaks().next().is_some() { "up to " } else { "" };
    let words = format!("{}, enlarged {limit}{factor}×", words::length(part.nanos()));
    overview.lens = Some(Box::new(Lens { frame, words, panel }));
    removed
}
