//! HDFS as one node. It holds both fences of a WAL: a renamed directory takes no new file, and a
//! file whose lease is recovered takes no append.

use sim_engine::{Meaning, Role, VecMap};

use crate::hbase::disk::{Delta, Disk, Lease, Wal};
use crate::hbase::facts::Fact;
use crate::hbase::message::{Call, Invocation, Message, Return};
use crate::hbase::roles::MASTER;
use crate::hbase::state::ServerName;
use crate::hbase::timers::{Alarm, Timer};
use crate::hbase::{Cx, Event, Out};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct FileSystem {
    pub(super) disk: Disk,
    /// The serial number of the last call with which each server has written to its WAL.
    wal_writes: VecMap<ServerName, u64>,
}

fn begin_recovery(cx: &Cx<'_>, server: ServerName, out: &mut Out) {
    out.set_timer(Timer::Hbase(Alarm::LeaseRecovery(server)), cx.config().lease_recovery_time);
}

impl FileSystem {
    pub(super) const fn new(disk: Disk) -> Self {
        Self { disk, wal_writes: VecMap::new() }
    }

    pub(super) fn step(&mut self, cx: &Cx<'_>, event: Event, out: &mut Out) {
        match event {
            // An HDFS without its files is not formatted, and does not start.
            _ if cx.node_list().wipes(cx.id()) > 0 => {}
            Event::Started => self.resume_recoveries(cx, out),
            Event::DiskFailed => {
                self.resume_recoveries(cx, out);
                self.report_lost_writes(out);
            }
            Event::Timer(Timer::Hbase(Alarm::LeaseRecovery(server)))
                if self.disk.wals.get(&server).is_some_and(|wal| wal.lease != Lease::Ended) =>
            {
                out.persist(&mut self.disk, Delta::LeaseRecovered(server));
                out.emit(Fact::LeaseRecovered { server: server.node() });
            }
            Event::Message { from, message: Message::Call(invocation) } => {
                let serial = invocation.serial;
                let result = self.serve(cx, invocation, out);
                out.send(from, Message::Return { serial, result });
            }
            _ => {}
        }
    }

    fn resume_recoveries(&self, cx: &Cx<'_>, out: &mut Out) {
        for (server, wal) in self.disk.wals.iter() {
            if wal.lease == Lease::Recovering {
                begin_recovery(cx, *server, out);
            }
        }
    }

    /// The other calls get no reply, so their callers repeat them.
    fn report_lost_writes(&mut self, out: &mut Out) {
        out.explain(|| Meaning::BlockedBy {
            rule: "HDFS stores nothing while its disk fails".to_owned(),
            setting: String::new(),
        });
        for (server, &serial) in self.wal_writes.iter() {
            if self.disk.wals.get(server).is_none_or(|wal| wal.serial < serial) {
                out.send(server.node(), Message::Return { serial, result: Return::Failed });
            }
        }
        self.wal_writes.clear();
    }

    fn serve(&mut self, cx: &Cx<'_>, invocation: Invocation, out: &mut Out) -> Return {
        let absent = Wal::default();
        let wal = |server: ServerName| self.disk.wals.get(&server).unwrap_or(&absent);
        let own = wal(invocation.caller);
        let is_repeated = invocation.serial <= own.serial;
        let result = match invocation.call {
            Call::ListMasters => return Return::Directories(self.unsplit_masters(cx)),
            Call::ReadWal(server) => return Return::Edits(wal(server).edits.clone()),
            Call::Load(region) => {
                let files = self.disk.regions.get(&region).cloned().unwrap_or_default();
                let recovered = files.recovered.into_values().collect();
                return Return::Files { flushed: Box::new(files.flushed), recovered };
            }
            Call::RecoverLease(server) | Call::IsFileClosed(server)
                if wal(server).lease == Lease::Ended =>
            {
                return Return::Done;
            }
            // As in Hadoop 2.7, each request starts the recovery anew.
            Call::RecoverLease(server) if !is_repeated => {
                begin_recovery(cx, server, out);
                Return::StillOpen
            }
            Call::RecoverLease(_) | Call::IsFileClosed(_) => return Return::StillOpen,
            _ if is_repeated => return Return::Done,
            Call::CreateWal if own.is_renamed => return Return::Refused,
            // A flush begins with a marker in the WAL.
            Call::Append(_) | Call::Flush { .. } if own.lease == Lease::Ended => {
                return Return::Refused;
            }
            _ => Return::Done,
        };
        if matches!(invocation.call, Call::CreateWal | Call::Append(_) | Call::Flush { .. }) {
            self.wal_writes.insert(invocation.caller, invocation.serial);
        }
        out.persist(&mut self.disk, Delta::Executed(invocation));
        result
    }

    fn unsplit_masters(&self, cx: &Cx<'_>) -> Vec<ServerName> {
        let unsplit = self.disk.wals.iter().filter(|(_, wal)| !wal.is_split);
        let owners = unsplit.map(|(server, _)| *server);
        owners
            .filter(|owner| cx.node_list().node_spec(owner.node()).role.kind() == MASTER)
            .collect()
    }
}
