//! A variant of the scenario as the start of the random settings. Variants have what no table of a
//! protocol lists: other roles, options of single nodes, and whole procedures of an operator.

use serde_json::Value;
use sim_engine::Rng;

use crate::check::Scenario;
use crate::run::prepared::{Prepared, prepare};

/// The scenario with the fields of a variant.
pub(super) struct Varied {
    pub(super) scenario: Scenario,
    pub(super) times: crate::file::ChaosTimes,
    pub(super) changes: Vec<(String, Value)>,
}

/// Draws the scenario itself, as `None`, or one of its variants; each is as likely. A variant that
/// guarantees less than the scenario, or that would undo a `--set`, is passed over.
pub(super) fn draw(scenario: &Scenario, own: &Prepared, rng: &mut Rng) -> Option<Varied> {
    if scenario.variant.is_some() {
        return None;
    }
    let variants = &scenario.file.variants;
    let number = rng.below(u64::try_from(variants.len()).ok()? + 1);
    let variant = variants.get(usize::try_from(number).ok()?)?;
    if variant.mutant.is_some() || variant.set.keys().any(|path| scenario.is_overridden(path)) {
        return None;
    }
    let varied = scenario.clone().without_unused_variants(Some(&variant.name));
    let varied = varied.at_variant(&variant.name).ok()?.without_unused_variants(None);
    let prepared = prepare(&varied, &own.system, None).ok()?;
    let times = prepared.chaos_times?;
    let fits = !varied.is_slow()
        && prepared.protocol == own.protocol
        && guarantees_as_much(&prepared, own);
    let changes = variant.set.clone().into_iter().collect();
    fits.then(|| Varied { scenario: scenario.with_fields_of(varied), times, changes })
}

fn guarantees_as_much(variant: &Prepared, own: &Prepared) -> bool {
    let of_variant = variant.expectation.expected();
    let of_own = own.expectation.expected();
    let is_allowed = |name| of_own.may_violate.contains(name);
    of_variant.violates.iter().chain(&of_variant.may_violate).all(is_allowed)
        && of_own.never.iter().all(|fact| of_variant.never.contains(fact))
}
