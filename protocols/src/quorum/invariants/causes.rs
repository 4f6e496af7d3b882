//! Known limits as causes of inconsistent histories.
//!
//! If versions follow the order of real time, they are a linearization. An inconsistent history
//! therefore contains an *inversion*: an operation with a lower version than one that had completed
//! before it began. The history is exempt if the messages explain every inversion by a known limit.

use std::collections::BTreeMap;

use sim_engine::{Delivery, End, Instant, Invariant, Key, Look, Violation};

use super::transcript::{Access, Transcript};
use crate::kit::{forward, to_u64};
use crate::quorum::QuorumNode;
use crate::quorum::config::{QuorumConfig, Quorums, Reads, Versions};
use crate::quorum::known_limits;
use crate::quorum::roles::{QuorumRole, replicas};
use crate::quorum::state::Version;

/// The completed operations that later ones must not fall behind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Binding {
    /// As in a regular register.
    Writes,
    /// As in a linearizable register.
    WritesAndReads,
}

/// A check of the client history whose violations are exempt if they have known causes.
#[derive(Clone, Debug)]
pub(super) struct WithCauses<I> {
    check: I,
    binding: Binding,
    transcript: Transcript,
}

impl<I> WithCauses<I> {
    pub(super) fn new(check: I, binding: Binding) -> Self {
        Self { check, binding, transcript: Transcript::default() }
    }

    /// Returns `false` if the settings exclude all causes, so that no message needs to be noted.
    fn can_have_cause(&self, config: &QuorumConfig) -> bool {
        config.write_quorum.or(config.read_quorum).is_some()
            || config.versions != Versions::Read
            || config.reads == Reads::Plain && self.binding == Binding::WritesAndReads
    }

    /// Returns the cause of the first inversion, if all of them have one.
    fn cause(&self, end: &End<'_, QuorumNode>) -> Option<&'static str> {
        let config = end.config();
        let quorums = config.quorums(to_u64(replicas(end.node_list()).count()));
        let accesses = self.transcript.accesses(end.history);
        if accesses.iter().any(|access| !follows_protocol(access, quorums)) {
            return None;
        }
        let binds = |access: &&Access| access.is_write || self.binding == Binding::WritesAndReads;
        let mut completed: Vec<&Access> = accesses.iter().filter(binds).collect();
        completed.retain(|access| access.completed.is_some());
        completed.sort_by_key(|access| access.completed);
        let mut completed = completed.into_iter().peekable();
        let mut past = BTreeMap::<Key, BTreeMap<Version, Vec<&Access>>>::new();
        let mut first = None;
        for later in &accesses {
            while let Some(access) = completed.next_if(|next| next.completed < Some(later.invoked))
            {
                let versions = past.entry(access.key).or_default();
                versions.entry(access.record.version).or_default().push(access);
            }
            let Some(versions) = past.get(&later.key) else { continue };
            for (version, earlier) in versions.range(later.record.version..) {
                if *version == later.record.version && !later.is_write {
                    continue;
                }
                for earlier in earlier {
                    let cause = cause_of_inversion(earlier, later, end, quorums)?;
                    first.get_or_insert(cause);
                }
            }
        }
        first
    }
}

/// Returns `true` if a read has returned the latest of R replies, and if a completed write has W
/// acknowledgments.
fn follows_protocol(access: &Access, quorums: Quorums) -> bool {
    if access.is_write {
        return access.completed.is_none() || to_u64(access.holders.len()) >= quorums.write;
    }
    access.reply_count() >= quorums.read
        && access.record == access.latest_reply()
        && access.returned == access.record.value
}

/// Returns why `later` has no higher version than `earlier`, if that is a known limit.
fn cause_of_inversion(
    earlier: &Access,
    later: &Access,
    end: &End<'_, QuorumNode>,
    quorums: Quorums,
) -> Option<&'static str> {
    let config = end.config();
    let version = later.record.version;
    if version == earlier.record.version {
        return None;
    }
    if later.is_write {
        match config.versions {
            Versions::Clock => {
                let clock = later.clock.since(Instant::ZERO).as_millis();
                return (version.counter >= clock).then_some(known_limits::CLOCKS.reason);
            }
            Versions::Counted => {
                return (version.writer != earlier.record.version.writer)
                    .then_some(known_limits::COUNTERS.reason);
            }
            Versions::Read if later.reply_count() < quorums.version() => return None,
            Versions::Read if version <= later.latest_reply().version => return None,
            Versions::Read => {}
        }
    }
    if earlier.holders.iter().any(|replica| later.replies.has_reply(*replica)) {
        return None;
    }
    if to_u64(earlier.holders.len()) >= quorums.write {
        return Some(known_limits::NO_OVERLAP.reason);
    }
    if config.reads == Reads::BlockingRepair {
        return (to_u64(earlier.holders.len()) >= quorums.read)
            .then_some(known_limits::SMALL_REPAIR.reason);
    }
    (config.reads == Reads::Plain).then_some(known_limits::NO_WRITE_BACK.reason)
}

#[deny(clippy::missing_trait_methods, reason = "a default would drop a part of the check")]
impl<I: Invariant<QuorumNode>> Invariant<QuorumNode> for WithCauses<I> {
    forward!(check, QuorumNode: name, meanings, exercised);
    forward!(check, QuorumNode: is_undecided, commanded, recovery);
    forward!(check, QuorumNode: extension, suspension_reason, measured);

    fn reads_role(&self, _: &QuorumRole) -> bool {
        true
    }

    fn deliveries(&self, _: &QuorumConfig) -> sim_engine::Reads {
        sim_engine::Reads::MESSAGES
    }

    /// The transcript is not copied.
    fn duplicate(&self) -> Option<Box<dyn Invariant<QuorumNode>>> {
        None
    }

    fn reads(&self, config: &QuorumConfig) -> sim_engine::Reads {
        if self.can_have_cause(config) {
            sim_engine::Reads::MESSAGES
        } else {
            sim_engine::Reads::NOTHING
        }
    }

    fn look(&mut self, look: &Look<'_, QuorumNode>) -> Result<(), Violation> {
        self.transcript.note_sent(look);
        Ok(())
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, QuorumNode>) {
        if self.can_have_cause(delivery.config()) {
            self.transcript.note_delivery(delivery);
        }
    }

    fn at_end(&mut self, end: &End<'_, QuorumNode>) -> Result<(), Violation> {
        let result = self.check.at_end(end);
        result.map_err(|violation| Violation { exemption: self.cause(end), ..violation })
    }
}
