//! Checks the fields of a figure that edit the default one: its captions, its view and its window.

use reports::figure_options::{FigureOptions, KeptCaption};
use sim_engine::{Duration, Instant};

use crate::document::{Complaint, Path};
use crate::file::{CAPTIONS_MAX, FigureFile, ViewFile};
use crate::run::names::{Names, known};

/// The options for the view and the window, in a run of this duration.
pub(super) fn axis(
    figure: &FigureFile,
    duration: Duration,
    root: &Path,
) -> Result<FigureOptions, Complaint> {
    let is_to_scale = figure.view.map(|view| view == ViewFile::ToScale);
    let options = FigureOptions { is_to_scale, ..FigureOptions::default() };
    let Some(window) = figure.window else { return Ok(options) };

    let from = window.from.unwrap_or_default();
    let end = window.until.unwrap_or(duration).min(duration);
    if from >= end {
        let what = format!("the window is empty: it begins at {from}, and ends at {end}");
        let hint = "`from` must be before `until` and before the end of the run".to_owned();
        return Err(Complaint::new(&root.key("window"), what).hint(hint));
    }
    Ok(FigureOptions {
        from: window.from.map(|from| Instant::ZERO + from),
        until: window.until.map(|until| Instant::ZERO + until),
        ..options
    })
}

/// The captions. With several protocols, a fact may belong to another one.
pub(super) fn captions(
    figure: &FigureFile,
    names: &Names<'_>,
    is_one_protocol: bool,
    root: &Path,
) -> Result<Vec<KeptCaption>, Complaint> {
    let path = root.key("captions");
    if figure.captions.len() > CAPTIONS_MAX {
        return Err(Complaint::new(
            &path,
            format!("`captions` can have at most {CAPTIONS_MAX} entries"),
        ));
    }

    let mut captions = Vec::new();
    for (index, caption) in figure.captions.iter().enumerate() {
        if is_one_protocol {
            let events = [&reports::figure::CAPTION_EVENTS, names.entry.facts].concat();
            known(&caption.event, "event", &events, &path.index(index).key("event"))?;
        }
        let text = |text: &str| (!text.trim().is_empty()).then(|| text.trim().into());
        captions.push(KeptCaption {
            event: caption.event.clone(),
            at: Instant::ZERO + caption.at,
            say: text(&caption.say),
            label: text(&caption.label),
            // A smaller cluster may lack it.
            node: caption.node.as_deref().and_then(|name| names.node_list.find(name)),
        });
    }
    Ok(captions)
}
