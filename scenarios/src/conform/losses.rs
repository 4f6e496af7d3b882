//! The share of acknowledged writes that a run has lost.

use super::observed::Seen;

/// The writes of one series, such as `SET k0..k99`.
#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    acked: u64,
    served: u64,
}

/// The exact number of lost writes depends on the speed of the client.
pub(super) fn share(lost: u64, acked: u64) -> String {
    let word = match lost {
        0 => "none",
        _ if lost < acked => "some",
        _ => "all",
    };
    word.to_owned()
}

/// The share in a run. A recording counts its last series of writes, or as many of the last ones as
/// add up to its number of acknowledged writes.
pub(super) fn simulated_share(states: &[Seen], writes: &[Seen], recorded: Option<u64>) -> String {
    let mut names: Vec<&str> = Vec::new();
    let mut totals = Vec::new();
    let mut total = Counts::default();
    for name in states.iter().rev().filter_map(|state| state.detail("series")) {
        if !names.contains(&name) {
            names.push(name);
            total.acked += sum(writes, name, "acked");
            total.served += sum(states, name, "serves");
            totals.push(total);
        }
    }
    let counted = totals.iter().find(|total| Some(total.acked) == recorded).or(totals.first());
    let Counts { acked, served } = counted.copied().unwrap_or_default();
    share(acked.saturating_sub(served), acked)
}

fn sum(events: &[Seen], series: &str, detail: &str) -> u64 {
    let own = events.iter().filter(|seen| seen.detail("series") == Some(series));
    own.filter_map(|seen| seen.detail(detail)?.parse::<u64>().ok()).sum()
}
