//! The changes since an earlier summary.

use super::html::{commit, paragraph, rate, subheading, table};
use crate::lang::invariant_title;
use crate::player::page::{escaped, translated};
use crate::sweep::{Cell, InvariantTally, SweepSummary, count};

/// The sweeps of the baseline that were not run again.
pub(super) fn removed(sweeps: &[SweepSummary], baseline: &[SweepSummary]) -> String {
    let removed = baseline.iter().filter(|old| !sweeps.iter().any(|new| is_same_system(old, new)));
    match removed.map(SweepSummary::label).collect::<Vec<_>>().join(", ") {
        labels if labels.is_empty() => labels,
        labels => paragraph(&format!("Only in the baseline: {labels}.")),
    }
}

fn is_same_system(one: &SweepSummary, other: &SweepSummary) -> bool {
    one.scenario == other.scenario && one.system == other.system
}

/// Compares a sweep with that of the same system in the baseline, if possible with equal changes.
/// Also returns true if a result is worse.
pub(super) fn comparison(now: &SweepSummary, baseline: &[SweepSummary]) -> (String, bool) {
    let same = baseline.iter().filter(|it| is_same_system(it, now));
    let Some(earlier) = same.min_by_key(|it| it.changes != now.changes) else {
        return (paragraph("The baseline does not contain this scenario and system."), false);
    };
    let cell = |it: &InvariantTally| Cell { held: it.held, violated: it.violated };
    let removed = earlier.invariants.iter().filter(|it| now.tally(&it.name).is_none());
    let rows =
        now.invariants.iter().chain(removed).filter_map(|InvariantTally { name, .. }| {
            let [old, new] = [earlier, now].map(|it| it.tally(name).map(cell).unwrap_or_default());
            let change = change(old, new)?;
            let cells = vec![invariant_title(name), rate(old), rate(new), change.to_owned()];
            Some((is_worse(old, new), cells))
        });
    let is_reached = |fact| now.milestones.get(fact).is_some_and(|n| *n > 0);
    let lost = earlier.milestones.iter().filter(|(fact, n)| **n > 0 && !is_reached(*fact));
    let lost: String =
        lost.map(|it| paragraph(&format!("`{}` is no longer reached.", it.0))).collect();
    let has_worsened = !lost.is_empty() || rows.clone().any(|(is_worse, _)| is_worse);
    let speeds = speed(earlier).zip(speed(now));
    let speeds = speeds.map(|(old, new)| format!(" Seeds per CPU second: {old} then, {new} now."));
    let runs = if earlier.digest == now.digest { "identical" } else { "different" };
    let verdict = earlier.expectation.words().1;
    let result = format!("{verdict}. The runs are {runs}.{}", speeds.unwrap_or_default());
    let html = format!(
        "{}\n<p>{} {}, {}{}: {}</p>\n{}{lost}",
        subheading("Compared with the baseline"),
        translated("The baseline is"),
        escaped(&earlier.label()),
        translated(&count(earlier.seeds.run, "seed")),
        commit(earlier),
        translated(&result),
        table(&["invariant", "violated in the baseline", "now", "change"], rows)
    );
    (html, has_worsened)
}

/// True if an invariant is no longer checked, or violated more often.
fn is_worse(old: Cell, new: Cell) -> bool {
    let is_lost = old.seeds() > 0 && new.seeds() == 0;
    is_lost || (new.violated > 0 && (old.violated == 0 || new.exceeds(old)))
}

fn change(old: Cell, new: Cell) -> Option<&'static str> {
    Some(match (old.violated, new.violated) {
        _ if old.seeds() > 0 && new.seeds() == 0 => "✕ no longer checked",
        (0, 0) => return None,
        (0, _) => "✕ newly violated",
        (_, 0) => "no longer violated",
        _ if new.exceeds(old) => "✕ more often",
        _ if old.exceeds(new) => "less often",
        _ => "no clear difference",
    })
}

/// Elapsed time would depend on threads, shards and resumed blocks.
fn speed(sweep: &SweepSummary) -> Option<u128> {
    (u128::from(sweep.seeds.run) * 1_000).checked_div(sweep.timing.cpu_s.0.as_millis())
}
