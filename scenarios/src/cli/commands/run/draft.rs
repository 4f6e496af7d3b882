//! The end of stage 3: drafts the exports, and collects what the last two stages need.

use partitura::internal::document::Problem;
use reports::comparison::Compared;

use super::editable;
use super::read::Request;
use super::tell::{self, Runs};
use crate::cli::files::{Drafts, Files};
use crate::cli::written::exports::draft_exports;
use crate::cli::written::mishaps::Mishaps;

/// What is left to print.
pub(super) struct Told<'r> {
    pub(super) runs: &'r Runs,
    /// What the clients of each system saw; `None` if a run is too long to measure.
    pub(super) measured: Option<Vec<Compared<'r>>>,
    /// The export that goes to stdout, if one does.
    pub(super) printed_export: Option<String>,
    /// How to change the figure.
    pub(super) editing_note: String,
    /// The pictures that could not be made.
    pub(super) mishaps: Mishaps,
}

/// What is left to save.
pub(super) struct Unsaved {
    /// The files of the folder that belong to no single run.
    pub(super) shared_files: Files,
    /// The exports.
    pub(super) drafts: Drafts,
}

/// Drafts the exports, and draws the files that the systems share.
pub(super) fn outputs<'r>(
    request: &Request<'_>,
    runs: &'r mut Runs,
) -> Result<(Told<'r>, Unsaved), Problem> {
    // Draft the texts first. An exported page contains the player's engine; only those of the
    // folder can link to it.
    let charted = runs.charted.as_ref();
    let (printed_export, mut drafts) = draft_exports(&request.exports, &runs.reports, charted)?;
    let editing_note = editable::draft(request, &runs.reports, &mut drafts)?;
    tell::locate_engine(&mut runs.reports);

    // Compare the systems, and draw the pictures. The reports no longer change.
    let runs: &Runs = runs;
    let measured = tell::measure(request, runs);
    let compared = measured.as_deref().unwrap_or_default();
    let mut mishaps = Mishaps::default();
    let shared_files = tell::draw(request, runs, compared, &mut drafts, &mut mishaps)?;

    let told = Told { runs, measured, printed_export, editing_note, mishaps };
    Ok((told, Unsaved { shared_files, drafts }))
}
