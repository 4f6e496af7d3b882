//! Times and effects in words.

use super::effect::{Loss, Percentiles, Summary, Writes};

fn tenths(millis: u64) -> String {
    sim_engine::Duration::millis(millis).tabular_seconds()
}

pub(super) fn seconds(millis: u64) -> String {
    format!("{} s", tenths(millis))
}

pub(super) fn loss(loss: Loss) -> String {
    match loss {
        Loss::None => "–".to_owned(),
        Loss::Of(time) => seconds(time.as_millis()),
        Loss::AllUnsaved => "all unsaved".to_owned(),
    }
}

/// `resume after 6.3 s`.
pub(super) fn writes(summary: &Summary) -> String {
    match summary.accepted_again_ms {
        Some(times) => format!("resume after {}", seconds(times.p50)),
        None if summary.writes == Writes::Stop => "stop".to_owned(),
        None => "unaffected".to_owned(),
    }
}

/// ` (5.9–6.8)`, or nothing.
pub(super) fn range(summary: &Summary) -> String {
    let range = |times: Percentiles| format!(" ({}–{})", tenths(times.p5), tenths(times.p95));
    summary.accepted_again_ms.map(range).unwrap_or_default()
}

/// A text that begins with a word, with a capital and a period.
pub(super) fn sentence(text: &str) -> String {
    let mut letters = text.chars();
    let first = letters.next().map(|letter| letter.to_ascii_uppercase());
    first.into_iter().chain(letters).chain(['.']).collect()
}

pub(super) fn all_shards(count: usize) -> String {
    format!("all {count} shards")
}

/// The first names of a list, and the number of the others.
pub(super) fn some_of(names: &[String], most: usize) -> String {
    match names.len().checked_sub(most) {
        None | Some(0) => names.join(", "),
        Some(others) => format!("{} and {others} more", names[..most].join(", ")),
    }
}
