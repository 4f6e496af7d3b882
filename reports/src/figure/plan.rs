//! The way from one or two runs to their pages.

use super::lens;
use super::page::page;
use super::panel::{Panel, Run, panels};
use crate::figure::choose::{Ranking, decisive};
use crate::figure::layout::Layout;
use crate::preset::{Preset, SLIDE_MAX, SLIDE_TEXT};
use crate::report::Report;
use crate::svg::with_least_size;

/// The number of labels whose marks may be left out before a lower density is tried.
const REMOVED_MAX: usize = 2;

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
        let selections = rankings.iter().map(|ranking| ranking.choose(density)).collect();
        let wholes = panels(runs, selections, density).into_iter().zip(&rankings);
        let mut divided: Vec<_> =
            wholes.map(|(whole, ranking)| lens::divide(whole, ranking, preset, density)).collect();
        if preset != Preset::Poster {
            align(&mut divided);
        }
        for (panel, lens) in divided.iter_mut().filter(|(panel, _)| !panel.run.lanes.is_empty()) {
            for part in lens.iter_mut().chain([panel]) {
                part.chosen.order.clone_from(&part.run.lanes);
            }
        }
        for ((mut panel, mut lens), title) in divided.into_iter().zip(&titles) {
            let mut layout = page(title, &mut panel, lens.as_mut(), preset);
            // Smaller pages may leave out a decisive event.
            if preset == Preset::Figure || panel.run.is_bare {
                let chosen: Vec<_> = lens.iter().chain([&panel]).map(|part| &part.chosen).collect();
                let missing = decisive::missing(&panel.run.scene, &panel.run.story, &chosen);
                layout.plot.omitted.extend(missing);
            }
            let removed = panel.removed + lens.map_or(0, |lens| lens.removed);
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

/// Gives two runs that stand side by side the same axis and the same order of lanes.
fn align<'a>(divided: &mut [(Panel<'a>, Option<Panel<'a>>)]) {
    let [(first, lens), (second, _)] = divided else { return };
    // The axis above a lens has no gaps.
    let axis = if lens.is_some() { first.axis.clone() } else { second.axis.clone() };
    (first.axis, second.axis) = (axis.clone(), axis);
    if first.run.scene.trace.node_list.len() == second.run.scene.trace.node_list.len() {
        let order = |it: &Panel<'_>| it.frame(0).lanes.list.iter().map(|lane| lane.node).collect();
        second.chosen.order = order(first);
        first.chosen.order = order(second);
    }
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
    let excess = usize::try_from((excess.max(0) + 99) / 100).unwrap_or(0);
    10 * layout.omitted().len() + 5 * layout.collisions().len() + excess
}
