//! The figure of an outage: its waits to scale, above the processes that they refer to.

mod claim;
mod plot;

use sim_engine::NodeId;

use self::claim::Claim;
use self::plot::{Band, NAME_WIDTH_MAX, Plot};
use crate::figure_options::ShownOutage;
use crate::lang::fragment;
use crate::preset::{Preset, SLIDE};
use crate::report::Report;
use crate::story::Scene;
use crate::svg::shapes::scaled_page;
use crate::svg::sketch::{Sketch, Style};
use crate::svg::{Font, Px, Svg, Token, clamp_px, wrap};
use crate::words;

const MARGIN: Px = 280;
/// The width at which it is laid out for other presets than the figure. It is then scaled.
const WIDTH: Px = 10_000;
/// The room that the heading of the bar needs beside the lanes.
const NAME_WIDTH_MIN: Px = 800;

/// One picture; for [`Preset::Steps`] one more for each sentence, which it adds. The last is whole.
/// `None` unless the scenario selects this figure, and its client has an outage.
pub(crate) fn pictures(report: &Report, preset: Preset) -> Option<Vec<String>> {
    if report.subject.is_some() {
        return None;
    }
    let ShownOutage { client, hosts } = report.figure.outage.as_ref()?;
    let scene = Scene::of(report);
    let claim = Claim::of(&scene, *client)?;
    let nodes = claim.nodes(&scene);
    let names = nodes.iter().flat_map(|node| {
        let spec = report.trace.node_list.node_spec(*node);
        [Font::LANE.width(&spec.name), Font::KIND.width(&spec.kind)]
    });
    let left = MARGIN + names.fold(NAME_WIDTH_MIN, Px::max).min(NAME_WIDTH_MAX) + 140;
    let width = if preset == Preset::Figure { preset.width() } else { WIDTH };
    // The last time on the axis is centered on its tick.
    let plot = Plot { scene: &scene, claim: &claim, left, right: width - MARGIN - 80 };

    let mut frame = Sketch::default();
    let axis = head(&mut frame, report, &claim, width) + 120;
    let bar = plot.bar(&mut frame, axis);
    let (sentences, mut y) = plot.sentences(bar);
    for band in bands(&nodes, hosts) {
        y = plot.band(&mut frame, &band, y) + 80;
    }
    let height = foot(&mut frame, report, width, y + 60);

    let size = page_size(preset, (width, height));
    let waits = claim.waits.iter().map(|wait| format!("{}: {}", wait.heading(), wait.clause));
    let description = [finding(&claim)].into_iter().chain(waits).collect::<Vec<_>>().join(" · ");
    let picture = |count: usize| {
        let mut body = Svg::default();
        for sketch in [&frame].into_iter().chain(&sentences[..count]) {
            sketch.clone().of_class("outage").draw(&mut body);
        }
        scaled_page(size, (width, height), &report.title, &description, &body.finish())
    };
    let all = sentences.len();
    let counts = if preset == Preset::Steps { 0..=all } else { all..=all };
    Some(counts.map(picture).collect())
}

pub(super) fn page_size(preset: Preset, (width, height): (Px, Px)) -> (Px, Px) {
    match preset {
        Preset::Slide | Preset::Steps => SLIDE,
        Preset::Readme => {
            let scaled = i64::from(height) * i64::from(preset.width()) / i64::from(width);
            (preset.width(), clamp_px(scaled))
        }
        Preset::Figure | Preset::Poster => (width, height),
    }
}

/// Groups nodes by their hosts, in the order of the first node of each.
fn bands<'p>(nodes: &[NodeId], hosts: &'p [(String, Vec<NodeId>)]) -> Vec<Band<'p>> {
    let mut bands: Vec<Band<'p>> = Vec::new();
    for node in nodes {
        let host = hosts.iter().find(|(_, own)| own.contains(node)).map(|(name, _)| name.as_str());
        match bands.iter_mut().find(|(other, _)| *other == host) {
            Some((_, members)) => members.push(*node),
            None => bands.push((host, vec![*node])),
        }
    }
    bands
}

fn finding(claim: &Claim) -> String {
    let writes = if claim.has_ended {
        format!("Writes resume after {}.", words::length(claim.outage.nanos()))
    } else {
        "Writes stop until the run ends.".to_owned()
    };
    match claim.loss.count {
        0 => writes,
        1 => format!("{writes} 1 acknowledged write is lost."),
        count => format!("{writes} {count} acknowledged writes are lost."),
    }
}

/// Writes the failure and its effect. Returns where they end.
fn head(sketch: &mut Sketch, report: &Report, claim: &Claim, width: Px) -> Px {
    let room = width - 2 * MARGIN;
    let title = wrap(&report.title, Font::TITLE, room, 3);
    let y = sketch.paragraph(&title, (MARGIN, 330), Style::new(Font::TITLE, Token::Ink));
    let ink = if claim.has_ended && claim.loss.count == 0 { Token::Ink } else { Token::Fault };
    let lines = wrap(&finding(claim), Font::FINDING, room, 2);
    sketch.paragraph(&lines, (MARGIN, y), Style::new(Font::FINDING, ink))
}

/// Writes the scale and the command. Returns the height of the page.
fn foot(sketch: &mut Sketch, report: &Report, width: Px, top: Px) -> Px {
    let room = width - 2 * MARGIN;
    sketch.line((MARGIN, top), (width - MARGIN, top), Token::Grid, 10);
    let style = Style::new(Font::AXIS, Token::Muted);
    let note = "Time since the fault, to scale. Dots are acknowledged writes.";
    let y = sketch.paragraph(&wrap(note, Font::AXIS, room, 2), (MARGIN, top + 170), style);
    let command = wrap(&fragment(report.full_command()), Font::AXIS, room, 3);
    let mut row = Sketch::default();
    let y = row.paragraph(&command, (MARGIN, y), style);
    sketch.insert(row.of_class("command"), (0, 0));
    y + 80
}
