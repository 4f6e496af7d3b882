//! The engine of "What if?": in the page, or in one file for all pages of an output folder.
//!
//! Pages that share a folder, and those that would exceed 3.8 MB, load it from `engine.js`. An
//! exported page always contains it.

use std::path::Path;

use partitura::internal::run::Prepared;
use reports::{Report, Source, player};

use crate::cli::files::Files;
use crate::registry;

/// This library as WebAssembly inside `unpacker/`, for the player. `.ci/engine` builds it.
pub(in crate::cli) const ENGINE: &[u8] = include_bytes!("../../../engine.wasm.gz");
const FILE: &str = "engine.js";

/// Where a page of an output folder finds the engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cli) enum Location {
    /// In the page; beside it if the page would be too large.
    PageOrBeside,
    /// In the folder above that of the page.
    Parent,
    /// Two folders above that of the page.
    Grandparent,
}

/// What a page needs to run a seed again; `None` if the engine lacks the protocol. Until
/// [`locate`] is called, a page contains the engine whatever its size.
pub(in crate::cli) fn source(prepared: &Prepared, seed: u64) -> Option<Source> {
    registry::runs_in_browser(prepared.protocol).then(|| Source {
        // The player replays a run up to its `duration`, and its reader decides what follows.
        scenario: partitura::internal::run::without(&prepared.standalone(seed), &["epilogue"])
            .to_string(),
        engine: Some(ENGINE),
        engine_url: "",
    })
}

/// Sets where the next page of this report finds the engine.
pub(in crate::cli) fn locate(report: &mut Report, location: Location) {
    let Some(source) = &mut report.source else { return };
    source.engine = (location == Location::PageOrBeside).then_some(ENGINE);
    source.engine_url = match location {
        Location::PageOrBeside => FILE,
        Location::Parent => "../engine.js",
        Location::Grandparent => "../../engine.js",
    };
}

/// Adds the file of the engine to `folder`, once.
pub(in crate::cli) fn add_file(files: &mut Files, folder: &Path) {
    let path = folder.join(FILE);
    if !files.contains(&path) {
        files.add(path, player::engine_script(ENGINE));
    }
}
