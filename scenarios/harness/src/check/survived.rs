//! The word in `chaos.kinds` that follows the protocols, so that a new fault needs no new files.

use crate::document::{Complaint, Path};
use crate::file::{ALL_SURVIVED, ScenarioFile};
use crate::run::registry::Registry;

/// Replaces the word by the kinds of faults that all systems of the file survive.
pub(super) fn expand(file: &mut ScenarioFile, registry: &Registry) -> Result<(), Complaint> {
    let Some(chaos) = &mut file.chaos else { return Ok(()) };
    let Some(index) = chaos.kinds.iter().position(|kind| kind == ALL_SURVIVED) else {
        return Ok(());
    };
    let mut lists = Vec::new();
    for (position, system) in file.systems.iter().enumerate() {
        let Some(entry) = registry.find(&system.protocol) else {
            let path = Path::root().key("systems").index(position).key("protocol");
            let known = registry.protocols().iter().map(|entry| entry.name);
            return Err(Complaint::unknown(&path, "protocol", &system.protocol, known));
        };
        lists.push(entry.survives);
    }
    let mut kinds = lists.first().map(|list| list.to_vec()).unwrap_or_default();
    kinds.retain(|kind| lists.iter().all(|list| list.contains(kind)));
    kinds.retain(|kind| !chaos.kinds.iter().any(|named| named == kind));
    let mut added = kinds.into_iter().map(str::to_owned);
    let Some(first) = added.next() else {
        let path = Path::root().key("chaos").key("kinds").index(index);
        let what = format!("`{ALL_SURVIVED}` adds no kind for these systems; name the kinds");
        return Err(Complaint::new(&path, what));
    };
    // The other entries keep their positions, which errors name.
    chaos.kinds[index] = first;
    chaos.kinds.extend(added);
    Ok(())
}
