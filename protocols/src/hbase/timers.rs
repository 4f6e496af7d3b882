//! The timers.

use super::state::ServerName;
use crate::embedded::timers;
use crate::{kit, zab};

/// The timers of HBase itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
pub enum Alarm {
    /// A client repeats its request.
    Retry,
    /// A client gives up.
    GiveUp,
    /// A client gives up a connection that is not established.
    Connect,
    /// A server repeats its call to HDFS.
    Dfs,
    /// The master repeats its calls to RegionServers.
    Dispatch,
    /// A new master stops waiting for RegionServers.
    Startup,
    /// HDFS closes the WAL of this server, or the master checks for that.
    LeaseRecovery(ServerName),
    /// A RegionServer reports to the master.
    Report,
    /// A RegionServer flushes its memstores.
    Flush,
    /// A RegionServer begins a new WAL file.
    Roll,
    /// The supervisor starts a server.
    Restart,
}

timers!(Hbase, Zookeeper(zab::Alarm));
