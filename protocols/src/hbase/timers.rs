//! The timers.

use super::state::ServerName;
use crate::embedded::timers;
use crate::{kit, zab};

/// The timers of HBase itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
#[timer(of = super::Hbase)]
pub enum Alarm {
    /// A client repeats its request.
    Retry,
    /// A client gives up.
    GiveUp,
    /// A client gives up a connection that is not established.
    Connect,
    /// A server repeats its call to HDFS.
    #[timer(attempt = "{node} waits for the reply of HDFS", by = resend_interval)]
    Dfs,
    /// The master repeats its calls to RegionServers.
    #[timer(pause = "{node} pauses before it tries again", by = resend_interval)]
    Dispatch,
    /// A new master stops waiting for RegionServers.
    #[timer(deadline = "{node} waits for the reports of RegionServers", by = startup_wait)]
    Startup,
    /// HDFS closes the WAL of this server, or the master checks for that.
    LeaseRecovery(ServerName),
    /// A RegionServer reports to the master.
    #[timer(pause = "{node} waits until its next report", by = report_interval)]
    Report,
    /// A RegionServer flushes its memstores.
    Flush,
    /// A RegionServer begins a new WAL file.
    Roll,
    /// The supervisor starts a server.
    #[timer(deadline = "{node} waits until its supervisor starts it again", by = restart_delay)]
    Restart,
}

timers!(Hbase, Zookeeper(zab::Alarm));
