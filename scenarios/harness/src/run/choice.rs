//! Chooses the protocol, the mutant and the expectation of a system.
//!
//! The caller's choice comes first, then that of the variant, of the system and of the scenario.

use std::collections::BTreeSet;

use sim_engine::Mutant;

use super::protocol::Entry;
use crate::check::Scenario;
use crate::document::{Complaint, Path, Problem, suggest};
use crate::file::{ExpectFile, SurvivesFile};

/// Finds the protocol of the system with this index in the registry.
pub(super) fn find_protocol(scenario: &Scenario, index: usize) -> Result<&Entry, Problem> {
    let name = &scenario.file.systems[index].protocol;
    if let Some(entry) = scenario.registry.find(name) {
        return Ok(entry);
    }

    let protocols = scenario.registry.protocols().iter().map(|entry| entry.name);
    let known: BTreeSet<&str> = protocols.chain(scenario.registry.deployments.names()).collect();
    let path = Path::root().key("systems").index(index).key("protocol");
    Err(scenario.document.problem(Complaint::unknown(&path, "protocol", name, known)))
}

/// Returns the mutant to run: the requested one, else that of the variant, else that of the system.
pub(super) fn choose_mutant(
    scenario: &Scenario,
    index: usize,
    entry: &Entry,
    requested: Option<&str>,
) -> Result<Option<Mutant>, Problem> {
    let of_variant = scenario.variant.as_ref().and_then(|variant| variant.mutant.as_deref());
    let of_system = scenario.file.systems[index].mutant.as_deref();
    let Some(name) = requested.or(of_variant).or(of_system) else { return Ok(None) };
    if let Some(info) = entry.mutants.iter().find(|info| info.mutant.0 == name) {
        return Ok(Some(info.mutant));
    }

    // The name is unknown. The message points into the file only if it was written there.
    let known = entry.mutants.iter().map(|info| info.mutant.0);
    if requested.is_some() {
        let what = format!("`{}` has no mutant called `{name}`", entry.name);
        return Err(Problem::new(what).hint(suggest(name, known)));
    }
    let path = if of_variant.is_some() {
        scenario.variant_path().key("mutant")
    } else {
        Path::root().key("systems").index(index).key("mutant")
    };
    Err(scenario.document.problem(Complaint::unknown(&path, "mutant", name, known)))
}

/// The expectation with its path: that of the variant, else of the system, else of the scenario. An
/// expectation for another mutant does not apply.
pub(super) fn choose_expectation(
    scenario: &Scenario,
    index: usize,
    overrides_file: bool,
) -> (&ExpectFile, Path) {
    let root = Path::root();
    let file = &scenario.file;
    let system = &file.systems[index];

    if let Some(variant) = &scenario.variant
        && let Some(expect) = &variant.expect
        && !(overrides_file && variant.mutant.is_some())
    {
        return (expect, scenario.variant_path().key("expect"));
    }
    if let Some(expect) = &system.expect
        && !(overrides_file && system.mutant.is_some())
    {
        return (expect, root.key("systems").index(index).key("expect"));
    }
    (&file.expect, root.key("expect"))
}

/// The `survives` of the chosen expectation, with its path. An expectation that doesn't mention the
/// field inherits that of the system, or else that of the scenario.
pub(super) fn choose_survives<'s>(
    scenario: &'s Scenario,
    index: usize,
    chosen: (&'s ExpectFile, Path),
) -> Option<(&'s SurvivesFile, Path)> {
    let root = Path::root();
    let of_system = scenario.file.systems[index].expect.as_ref();
    let of_system = of_system.map(|it| (it, root.key("systems").index(index).key("expect")));
    let of_file = (&scenario.file.expect, root.key("expect"));

    let candidates = [Some(chosen), of_system, Some(of_file)].into_iter().flatten();
    let mut candidates = candidates.map(|(expect, path)| (expect, path.key("survives")));
    let (expect, path) = candidates.find(|(_, path)| scenario.document.at(path).is_some())?;
    Some((expect.survives.as_ref()?, path))
}
