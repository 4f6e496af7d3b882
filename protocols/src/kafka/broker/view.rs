//! A broker in figures, which show the first partition.

use sim_engine::{Cell, Detail, LedShards, Meaning, NodeView, RoleClass, Row, Standing};

use super::{Broker, Membership, Replica};
use crate::kafka::disk::{Log, label};
use crate::kafka::topic::Partition;
use crate::kit::{details, to_u64};

const SHOWN: Partition = Partition(0);
/// The number of records that a view contains.
const CELLS_MAX: u32 = 64;

pub(in crate::kafka) fn cells(log: &Log, high_watermark: u64) -> Vec<Cell> {
    let skipped = log.last_index().saturating_sub(CELLS_MAX.into());
    let records = (skipped + 1..).zip(log.entries_after(skipped, CELLS_MAX));
    let cells = records.map(|(index, entry)| Cell {
        index,
        value: label(entry.payload()),
        epoch: entry.term(),
        committed: index <= high_watermark,
    });
    cells.collect()
}

impl Broker {
    pub(in crate::kafka) fn standing(&self) -> Standing {
        let follows =
            |replica: &Replica| replica.state().leader.is_some_and(|id| id != self.host.id);
        let replica = self.replica(SHOWN).filter(|replica| replica.leads() || follows(replica));
        let leads = replica.is_some_and(Replica::leads);
        let (role, class) = match replica {
            Some(_) if leads => ("leader", RoleClass::Leader),
            Some(_) => ("follower", RoleClass::Follower),
            None => ("broker", RoleClass::Follower),
        };
        let epoch = replica.map_or(0, |replica| replica.state().leader_epoch);
        Standing { role, class, leads, epoch }
    }

    /// `None` if the standing says it all.
    pub(in crate::kafka) fn led_partitions(&self) -> Option<impl Iterator<Item = LedShards>> {
        let count = to_u64(self.host.disk.replicas.len());
        let led = self.replicas.iter().filter(|replica| replica.leads());
        let numbers = led.map(|replica| u64::from(replica.partition()));
        let claims = numbers.map(|number| LedShards::new(number..number + 1));
        (count > 1).then(|| claims.chain([LedShards::existing(0..count)]))
    }

    pub(in crate::kafka) fn view(&self) -> NodeView {
        let mut view = NodeView::default();
        if let Some(replica) = self.replica(SHOWN) {
            view.cells = cells(self.log(SHOWN), replica.high_watermark());
            view.rows.push(Row::plain("HW", replica.high_watermark().to_string()));
            if replica.leads() {
                let names = replica.state().isr.iter().map(|id| self.names[id.index()].as_str());
                view.rows.push(Row::plain("ISR", names.collect::<Vec<_>>().join(" ")));
            }
        }
        let epoch = self.host.broker_epoch.map(|epoch| epoch.to_string());
        view.rows.extend(epoch.map(|epoch| Row::plain("broker epoch", epoch)));
        if let Membership::Zookeeper(member) = &self.membership {
            view.rows.push(Row::plain(
                "controller",
                if member.office().is_some() { "yes" } else { "no" },
            ));
        }
        view
    }

    pub(in crate::kafka) fn details(&self) -> Vec<(&'static str, Detail)> {
        let Some(replica) = self.replica(SHOWN) else { return Vec::new() };
        details![
            end = self.log(SHOWN).last_index(),
            high_watermark = replica.high_watermark(),
            isr = replica.state().isr,
        ]
    }

    pub(in crate::kafka) fn meanings(&self) -> Vec<Meaning> {
        let committed = self.replica(SHOWN).map(Replica::high_watermark);
        let offsets = Meaning::Positions { name: "offset", first: 0 };
        let line = Meaning::CommitLine("high watermark");
        committed.map(Meaning::CommittedUpTo).into_iter().chain([offsets, line]).collect()
    }
}
