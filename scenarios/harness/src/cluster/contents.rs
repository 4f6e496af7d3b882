//! What digests, traces and figures get of a user's messages, records, states and disks.

use std::fmt::{self, Debug};
use std::hash::Hasher;

use sim_engine::{
    DigestHasher, Instant, Invariant, Look, Node, NodeView, Outcome, Reads, Row, Simulation, Spec,
    Trace, Violation,
};

use super::process::Process;
use crate::test::inspection::{Depth, DiskCopy, abridged, depth, keep_disk};

/// The most characters of a record or of a value of the state, in figures.
const VALUE_MAX: usize = 60;
/// The most bytes of a message in a trace. With a digest, it stays within the limit of the engine.
const FIELDS_MAX: usize = 1_400;

/// True if this run shows the whole contents instead of labels.
#[inline]
pub(super) fn are_whole() -> bool {
    depth() >= Depth::Contents
}

/// Adds a value to the digest, if this run is compared by its contents.
#[inline]
pub(super) fn hash(value: &dyn Debug, hasher: &mut dyn Hasher) {
    if are_whole() {
        hasher.write(format!("{value:?}").as_bytes());
    }
}

/// Writes the fields of a message. A proof compares two runs by them, so a digest stands for the
/// part that a trace has no room for.
pub(super) fn write_fields(message: &dyn Debug, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let text = format!("{message:?}");
    let cut = text.char_indices().map(|(at, _)| at).find(|at| *at >= FIELDS_MAX);
    let end = match cut {
        Some(end) if !are_whole() => end,
        _ => return f.write_str(&text),
    };
    let mut hasher = DigestHasher::default();
    hasher.write(&text.as_bytes()[end..]);
    write!(f, "{}… #{}", &text[..end], hasher.digest())
}

/// Omits outer variants, as in `Raft(AppendEntries {`, while they leave no room for the innermost.
pub(super) fn without_wrappers(mut label: &str, chars_max: usize) -> &str {
    let is_of_names = |c: &char| c.is_alphanumeric() || *c == '(';
    while label.chars().take_while(is_of_names).count() > chars_max
        && let Some((outer, inner)) = label.split_once('(')
        && outer.chars().all(char::is_alphanumeric)
        && inner.starts_with(char::is_uppercase)
    {
        label = inner.strip_suffix(')').unwrap_or(inner);
    }
    label
}

/// A record or a value of the state, as this run shows it.
pub(super) fn shown(text: String) -> String {
    if are_whole() { text } else { abridged(&text, VALUE_MAX) }
}

pub(super) fn view(process: &dyn Process) -> NodeView {
    let rows = process.state().into_iter().map(|(name, value)| Row::plain(name, shown(value)));
    NodeView { cells: Vec::new(), rows: rows.collect() }
}

/// Executes a run, and copies its disks if it is replayed.
pub(super) fn execute<N: Node>(
    mut spec: Spec<N>,
    reseed: Option<(Instant, u64)>,
) -> (Outcome, Trace) {
    if depth() < Depth::Disks {
        return Simulation::execute(spec, reseed);
    }
    spec.invariants.push(Box::new(DiskCopier));
    let (mut outcome, trace) = Simulation::execute(spec, reseed);
    outcome.invariants.pop();
    (outcome, trace)
}

/// It checks nothing: the engine shows disks only to invariants.
#[derive(Debug)]
struct DiskCopier;

impl<N: Node> Invariant<N> for DiskCopier {
    fn name(&self) -> &'static str {
        "disk-copier"
    }

    fn reads(&self, _: &N::Config) -> Reads {
        Reads::DISKS
    }

    fn look(&mut self, look: &Look<'_, N>) -> Result<(), Violation> {
        let records = Box::new(look.durable(look.node).clone());
        keep_disk(DiskCopy { event: look.event, node: look.node, records });
        Ok(())
    }

    fn exercised(&self) -> u64 {
        0
    }
}

#[cfg(test)]
mod tests;
