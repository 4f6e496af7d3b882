//! The way from one or two runs to their pages.

use sim_engine::NodeId;

use super::lens;
use super::page::page;
use super::panel::{Panel, Run, panels};
use crate::figure::choose::{Ranking, decisive};
use crate::figure::layout::Layout;
use crate::preset::{Density, Preset, SLIDE_MAX, SLIDE_TEXT};
use crate::report::Report;
use crate::svg::with_least_size;

/// The number of labels whose marks may be left out before a lower density is tried.
const REMOVED_MAX: usize = 2;

/// What a flaw adds to the penalty of a layout. A missing label is worse than two that overlap.
const OMISSION_PENALTY: usize = 10;
const COLLISION_PENALTY: usize = 5;
/// A slide gets one point of penalty for each such length by which it is too high.
const EXCESS_PER_POINT: usize = 100;

/// The panel of a run, and its lens if it has one.
type Divided<'a> = (Panel<'a>, Option<Panel<'a>>);

/// Lays the runs out with the first density at which all labels fit, or else the best one.
pub(super) fn best(reports: &[&Report], preset: Preset) -> Vec<Layout> {
    let runs: Vec<Run<'_>> = reports.iter().map(|report| Run::of(report, preset)).collect();
    best_of(&runs, preset)
}

/// Does the same as [`best`] for runs that are indexed already.
pub(super) fn best_of(runs: &[Run<'_>], preset: Preset) -> Vec<Layout> {
    let least = if preset.is_slide() { SLIDE_TEXT } else { 0 };
    with_least_size(least, || try_densities(runs, preset))
}

fn try_densities(runs: &[Run<'_>], preset: Preset) -> Vec<Layout> {
    let reports: Vec<&Report> = runs.iter().map(|run| run.report).collect();
    let rankings: Vec<_> =
        runs.iter().map(|run| Ranking::of(run.report, &run.scene, &run.story)).collect();
    let titles = titles(&reports);

    let mut best: Option<(usize, Vec<Layout>)> = None;
    for density in preset.densities().iter().copied() {
        let mut layouts = Vec::new();
        let mut total = 0;
        for (divided, title) in divide(runs, &rankings, preset, density).into_iter().zip(&titles) {
            let (layout, penalty) = lay_out(divided, title, preset);
            layouts.push(layout);
            total += penalty;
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

/// Chooses what each run shows at this density, and divides it into a panel and a lens.
fn divide<'a>(
    runs: &'a [Run<'a>],
    rankings: &[Ranking<'_, '_>],
    preset: Preset,
    density: Density,
) -> Vec<Divided<'a>> {
    let selections = rankings.iter().map(|ranking| ranking.choose(density)).collect();
    let wholes = panels(runs, selections, density).into_iter().zip(rankings);
    let mut divided: Vec<Divided<'a>> =
        wholes.map(|(whole, ranking)| lens::divide(whole, ranking, preset, density)).collect();
    if preset != Preset::Poster {
        align(&mut divided);
    }

    // An order of lanes that the caller has asked for replaces any other.
    for (panel, lens) in divided.iter_mut().filter(|(panel, _)| !panel.run.lanes.is_empty()) {
        for part in lens.iter_mut().chain([panel]) {
            part.chosen.lane_order.clone_from(&part.run.lanes);
        }
    }
    divided
}

/// Returns the page of one run, and its penalty.
fn lay_out((mut panel, mut lens): Divided<'_>, title: &str, preset: Preset) -> (Layout, usize) {
    let mut layout = page(title, &mut panel, lens.as_mut(), preset);

    // Smaller pages may leave out a decisive event.
    if preset == Preset::Figure || panel.run.is_bare {
        let chosen: Vec<_> = lens.iter().chain([&panel]).map(|part| &part.chosen).collect();
        let missing = decisive::missing(&panel.run.scene, &panel.run.story, &chosen);
        layout.plot.omitted.extend(missing);
    }

    let removed = panel.removed + lens.map_or(0, |lens| lens.removed);
    let penalty = penalty(&layout, preset) + usize::from(removed > REMOVED_MAX);
    (layout, penalty)
}

/// Gives two runs that stand side by side the same axis and the same order of lanes.
fn align(divided: &mut [Divided<'_>]) {
    let [(first, lens), (second, _)] = divided else { return };

    // The axis above a lens has no gaps.
    let axis = if lens.is_some() { first.axis.clone() } else { second.axis.clone() };
    (first.axis, second.axis) = (axis.clone(), axis);

    if first.run.scene.trace.node_list.len() == second.run.scene.trace.node_list.len() {
        second.chosen.lane_order = lane_order(first);
        first.chosen.lane_order = lane_order(second);
    }
}

fn lane_order(panel: &Panel<'_>) -> Vec<NodeId> {
    panel.frame(0).lanes.list.iter().map(|lane| lane.node).collect()
}

/// The titles. Equal ones are told apart by the changes of their runs.
fn titles(reports: &[&Report]) -> Vec<String> {
    let headlines: Vec<String> = reports.iter().map(|report| report.headline()).collect();

    let mut titles = Vec::new();
    for (report, headline) in reports.iter().zip(&headlines) {
        let is_shared = headlines.iter().filter(|other| *other == headline).count() > 1;
        titles.push(match report.changes_text() {
            Some(changes) if is_shared => format!("With {changes}: {headline}"),
            Some(_) | None => headline.clone(),
        });
    }
    titles
}

/// The penalty of a layout: omitted labels, overlaps, excess height of a slide.
fn penalty(layout: &Layout, preset: Preset) -> usize {
    let excess = match preset {
        Preset::Slide | Preset::Steps => layout.height - SLIDE_MAX,
        Preset::Figure | Preset::Readme | Preset::Poster => 0,
    };
    let excess = usize::try_from(excess).unwrap_or(0).div_ceil(EXCESS_PER_POINT);

    let omissions = OMISSION_PENALTY * layout.omitted().len();
    omissions + COLLISION_PENALTY * layout.collisions().len() + excess
}
