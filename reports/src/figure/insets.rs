//! Small pictures above the diagram, shaped like their concept: terms, and a graph of versions.

use super::distances::MARGIN;
use crate::figure::choose::PanelKind;
use crate::figure::layout::{Frame, Inset};
use crate::figure::marks::{terms, version_graph};
use crate::story::Scene;
use crate::svg::Px;

/// The distance from the end of an inset to the heading of the next one.
const APART: Px = 330;

/// False if a run has nothing that an inset could show.
pub(super) fn may_exist(scene: &Scene<'_>) -> bool {
    !scene.terms.is_empty() || !scene.contents.is_empty()
}

/// The insets of a figure, the first one with its heading at `top`.
pub(super) fn all(frame: &Frame<'_>, width: Px, top: Px) -> Vec<Inset> {
    if frame.scene.lesson.omits("insets") {
        return Vec::new();
    }
    // An overview is to scale already.
    let is_overview = matches!(frame.chosen.panel, PanelKind::Overview(_));
    let mut insets = Vec::from_iter(if is_overview { None } else { terms::inset(frame, top) });
    let top = insets.last().map_or(top, |inset| inset.bottom + APART);
    insets.extend(version_graph::inset(frame.scene, (MARGIN, width - MARGIN), top));
    insets
}
