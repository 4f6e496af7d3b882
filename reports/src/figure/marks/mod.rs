//! The marks of a panel: one file a kind.
//!
//! Each kind is a function of the frame alone. It returns shapes at their positions, and labels
//! with the places that they accept. `layout::place` then selects a place for each label.

pub(crate) mod bars;
mod chain;
pub(crate) mod clients;
mod crashes;
mod detection;
mod elections;
mod health;
mod joint;
pub(crate) mod losses;
mod lost_messages;
mod majorities;
mod members;
mod message_labels;
mod messages;
mod network_faults;
mod node_faults;
pub(crate) mod outages;
mod places;
mod sources;
mod steps;
mod storage;
mod streams;
mod strips;
mod tags;
pub(crate) mod terms;
pub(crate) mod timers;
pub(crate) mod values;
pub(crate) mod version_graph;
mod violations;
mod walls;

pub(crate) use losses::sentence;
pub(crate) use message_labels::DUPLICATE;
pub(crate) use network_faults::last_bracket;

use crate::figure::choose::PanelKind;
use crate::figure::layout::{self, Frame, Mark, Plot, SnapshotLine};

type Kind = fn(&Frame<'_>) -> Vec<Mark>;

/// The kinds of marks over a time axis, in alphabetical order.
const KINDS: &[Kind] = &[
    bars::marks,
    clients::marks,
    crashes::marks,
    health::marks,
    joint::marks,
    majorities::marks,
    members::marks,
    messages::marks,
    network_faults::marks,
    node_faults::marks,
    outages::marks,
    places::marks,
    sources::marks,
    steps::marks,
    storage::marks,
    streams::marks,
    tags::marks,
    timers::marks,
    values::marks,
    violations::marks,
    walls::marks,
];
/// The kinds of marks in the lens of a failure detection.
const DETECTION: &[Kind] = &[detection::marks, steps::marks];

/// The plot of a frame, with the lines of these snapshots.
pub(crate) fn plot(frame: &Frame<'_>, snapshots: Vec<SnapshotLine>) -> Plot {
    let kinds = if frame.chosen.panel == PanelKind::Detection { DETECTION } else { KINDS };
    let mut marks: Vec<Mark> = kinds.iter().flat_map(|kind| kind(frame)).collect();
    marks.extend(snapshots.into_iter().map(Mark::Snapshot));
    let plot = layout::place(frame.empty_plot(), marks);
    Plot { chain: chain::highlights(frame, &plot), ..plot }
}
