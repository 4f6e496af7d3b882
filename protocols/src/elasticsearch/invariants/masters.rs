//! The invariants of elections and publications.

use sim_engine::{Delivery, EventId, Invariant, InvariantInfo, Look, Meaning, Reads, Violation};

use super::lineage::{Limit, Lineage};
use super::zen::ZenRules;
use super::{LINEAGE, ONE_MASTER};
use crate::elasticsearch::Node;
use crate::elasticsearch::config::ElasticsearchConfig;
use crate::elasticsearch::facts::{Fact, STATES};
use crate::kit::{Checked, ElectionSafety, FactInvariant};

/// Zen has no terms, so this does not apply to it.
#[derive(Debug, Default)]
pub(super) struct OneMaster(ElectionSafety);

impl FactInvariant<Node> for OneMaster {
    const INFO: InvariantInfo = ONE_MASTER;

    fn reads(_: &ElasticsearchConfig) -> Reads {
        Reads::facts(STATES)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, Node>) -> Checked {
        let term = match fact {
            Fact::ElectedAsMaster { term, .. } => term,
            Fact::Committed { state, .. } if state.term > 0 => &state.term,
            _ => return Ok(false),
        };
        self.0.elected("term", *term, event, look)
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.0.violation_meanings()
    }
}

#[derive(Debug, Default)]
pub(super) struct OneChain {
    lineage: Lineage,
    zen: ZenRules,
    commits: u64,
}

impl Invariant<Node> for OneChain {
    fn name(&self) -> &'static str {
        LINEAGE.name
    }

    fn reads(&self, _: &ElasticsearchConfig) -> Reads {
        Reads::facts(STATES)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, Node>) {
        if delivery.config().is_zen() {
            self.zen.note_delivery(delivery);
        }
    }

    fn look(&mut self, look: &Look<'_, Node>) -> Result<(), Violation> {
        let mut result = Ok(());
        for (event, fact) in look.facts() {
            self.commits += u64::from(matches!(fact, Fact::Committed { .. }));
            if look.config().is_zen() {
                self.zen.note(fact, look);
            }
            let Some(fork) = self.lineage.note(fact, event, look) else { continue };
            let nodes = look.node_list();
            let why = format!(
                "{} commits cluster state {} without state {} of {}",
                nodes.name(fork.master),
                fork.version,
                fork.other_version,
                nodes.name(fork.other_master.unwrap_or(fork.master))
            );
            let limit = if self.zen.are_kept() { self.lineage.fork_limit(look) } else { None };
            let exemption = limit.map(Limit::text);
            result = Err(Violation { exemption, ..Violation::new(why, fork.events) });
        }
        result
    }

    fn exercised(&self) -> u64 {
        self.commits
    }
}
