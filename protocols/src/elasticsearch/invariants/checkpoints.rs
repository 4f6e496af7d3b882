//! Compares the disks of the in-sync copies whenever a global checkpoint advances.

use sim_engine::{Invariant, Look, Reads, VecMap, Violation};

use super::GLOBAL_CHECKPOINT;
use super::lineage::Lineage;
use crate::elasticsearch::Node;
use crate::elasticsearch::config::ElasticsearchConfig;
use crate::elasticsearch::facts::{CHECKPOINTS, Fact, STATES};
use crate::elasticsearch::routing::ShardId;

#[derive(Debug, Default)]
pub(super) struct Agreement {
    lineage: Lineage,
    checked: VecMap<ShardId, Checked>,
    checks: u64,
}

/// How far the copies of a shard were compared in a primary term.
#[derive(Clone, Copy, Debug, Default)]
struct Checked {
    term: u64,
    seq_no: u64,
}

impl Agreement {
    fn check(&mut self, look: &Look<'_, Node>, shard: ShardId, checkpoint: u64) -> Option<String> {
        let head = self.lineage.head(look.config(), look.node_list()).shard(shard);

        let checked = self.checked.entry(shard).or_default();
        if checked.term != head.primary_term {
            *checked = Checked { term: head.primary_term, seq_no: 0 };
        }
        let unchecked = checked.seq_no + 1..=checkpoint;
        checked.seq_no = checked.seq_no.max(checkpoint);
        self.checks += 1;
        let mut first = None;
        for id in &head.in_sync {
            let Some(store) = look.durable(id.node).copy(shard, *id) else { continue };
            let first = *first.get_or_insert(store);
            let differs = |seq_no: &u64| {
                let entry = store.entry(*seq_no);
                entry.is_none() || entry != first.entry(*seq_no)
            };
            if let Some(seq_no) = unchecked.clone().find(differs) {
                let [primary, copy] = [look.node, id.node].map(|node| look.node_list().name(node));
                return Some(format!(
                    "{primary} sets the global checkpoint of shard {shard} to {checkpoint}, but \
                     {copy} lacks operation {seq_no} on disk or has another one"
                ));
            }
        }
        None
    }
}

impl Invariant<Node> for Agreement {
    fn name(&self) -> &'static str {
        GLOBAL_CHECKPOINT.name
    }

    fn reads(&self, _: &ElasticsearchConfig) -> Reads {
        Reads::facts(STATES.and(CHECKPOINTS))
    }

    fn look(&mut self, look: &Look<'_, Node>) -> Result<(), Violation> {
        let mut result = Ok(());
        for (event, fact) in look.facts() {
            self.lineage.note(fact, event, look);
            let Fact::GlobalCheckpoint { shard, seq_no, history } = *fact else { continue };
            // A forced primary begins another history, which the old one need not fit.
            let head = self.lineage.head(look.config(), look.node_list());
            if head.shard(shard).history == history
                && let Some(why) = self.check(look, shard, seq_no)
            {
                let exemption = self.lineage.split_of(shard);
                result = Err(Violation { exemption, ..Violation::new(why, [event]) });
                if exemption.is_none() {
                    break;
                }
            }
        }
        result
    }

    fn exercised(&self) -> u64 {
        self.checks
    }
}
