//! The way from one or two runs to their pages.

use super::lens;
use super::page::page;
use super::panel::{Panel, Run, panels};
use crate::figure::choose::Ranking;
use crate::figure::layout::Layout;
use crate::preset::Preset;
use crate::report::Report;
use crate::svg::Px;

/// The number of labels whose marks may be left out before a lower density is tried.
const REMOVED_MAX: usize = 2;

/// A slide that is too high is scaled down. Up to this height, that is better than fewer marks.
const SLIDE_MAX: Px = crate::preset::SLIDE.1 * 9 / 8;

/// Lays the runs out with the first density at which all labels fit, or else the best one.
pub(super) fn best(reports: &[&Report], preset: Preset) -> Vec<Layout> {
    let runs: Vec<Run<'_>> = reports.iter().map(|report| Run::of(report, preset)).collect();
    best_of(&runs, preset)
}

/// Does the same as [`best`] for runs that are indexed already.
pub(super) fn best_of(runs: &[Run<'_>], preset: Preset) -> Vec<Layout> {
    let reports: Vec<&Report> = runs.iter().map(|run| run.report).collect();
    let rankings: Vec<_> =
        runs.iter().map(|run| Ranking::of(run.report, &run.scene, &run.story)).collect();
    let titles = titles(&reports);
    let mut best: Option<(usize, Vec<Layout>)> = None;
    for density in preset.densities().iter().copied() {
        let (mut layouts, mut total) = (Vec::new(), 0);
        let selections = rankings.iter().map(|ranking| ranking.choose(density)).collect();
        let wholes = panels(runs, selections, preset, density).into_iter().zip(&rankings);
        let mut divided: Vec<_> =
            wholes.map(|(whole, ranking)| lens::divide(whole, ranking, preset, density)).collect();
        if preset != Preset::Poster {
            align(&mut divided);
        }
        for ((mut panel, mut lens), title) in divided.into_iter().zip(&titles) {
            let layout = page(title, &mut panel, lens.as_mut(), preset);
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
    let excess = usize::try_from(excess.max(0) / 200).unwrap_or(0);
    10 * layout.omitted().len() + 5 * layout.collisions().len() + excess
}
