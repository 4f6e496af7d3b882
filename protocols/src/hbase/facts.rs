//! The facts.

use sim_engine::{Meaning, NodeId};

use super::state::Region;
use crate::embedded::log_details;
use crate::{kit, zab};

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
pub enum Fact {
    /// A master has created `/master`.
    #[fact(weight = 70, caption = "{node} registers as the active master in ZooKeeper.")]
    MasterRegistered,
    /// A master has fenced its predecessors, read their procedures and waited for RegionServers.
    #[fact(weight = 72, caption = "{node} ends its wait for RegionServers, and assigns regions.")]
    MasterInitialized,
    /// The znode of a RegionServer is gone, or its node has started another one.
    #[fact(weight = 90, caption = "{node} declares the RegionServer on {server} dead.")]
    ServerExpired { server: NodeId },
    /// A server can begin no further WAL file.
    #[fact(weight = 76, caption = "{node} renames the WAL directory of {server}.")]
    WalRenamed { server: NodeId },
    /// A server can no longer extend its WAL file.
    #[fact(weight = 78, caption = "{node} closes the open WAL file of {server}.")]
    #[fact(means = Meaning::Unblocks)]
    LeaseRecovered { server: NodeId },
    /// The edits of a server are in the directories of their regions.
    #[fact(weight = 80, caption = "{node} has split the WAL of {server} by region.")]
    WalSplit { server: NodeId },
    /// The master has stored the next server of a region.
    #[fact(weight = 62, caption = "{node} assigns {region} to {server}.")]
    RegionAssigned { region: Region, server: NodeId },
    /// A RegionServer has applied the puts in `recovered.edits`.
    #[fact(weight = 74, caption = "{node} replays the recovered edits of {region}.")]
    EditsReplayed { region: Region, puts: u64 },
    /// A RegionServer serves a region.
    #[fact(weight = 84, caption = "{node} opens {region}.")]
    #[fact(means = Meaning::Unblocks)]
    RegionOpened { region: Region },
    /// A RegionServer has flushed a region that moves.
    #[fact(weight = 68, caption = "{node} has flushed and closed {region}.")]
    RegionClosed { region: Region },
    /// The regions that a RegionServer serves have changed.
    #[fact(means = Meaning::Serves { shards: regions.clone(), color: *color })]
    Serving {
        regions: String,
        #[fact(hidden)]
        color: u64,
    },
    /// A memstore is in an HFile.
    #[fact(weight = 40, caption = "{node} flushes the memstore of {region}.")]
    Flushed { region: Region },
    /// HDFS has refused an append, and the server tries a new file.
    #[fact(weight = 86, caption = "{node} has lost the lease of its WAL file, and tries to roll.")]
    AppendRefused,
    /// HDFS has refused a new WAL file.
    #[fact(weight = 88, caption = "{node} cannot roll: its WAL directory is gone. It aborts.")]
    RollRefused,
    /// A RegionServer has received `YouAreDeadException`.
    #[fact(weight = 88, caption = "The master rejects the report of {node}, which aborts.")]
    ReportRejected,
    /// ZooKeeper has refused the session of a server.
    #[fact(weight = 88, caption = "The session of {node} has expired, and it aborts.")]
    SessionExpired,
    /// A node has answered the command `move`.
    #[fact(weight = if reply == "ok" { 0 } else { 92 })]
    #[fact(caption = "{node} refuses `{command}`: {reply}.")]
    #[fact(means = Meaning::Replies { command: command.clone(), reply: reply.clone() })]
    CommandAnswered { command: String, reply: String },
    /// A client has read the server of `hbase:meta` in ZooKeeper.
    #[fact(weight = 44, caption = "{node} reads in ZooKeeper that {server} has hbase:meta.")]
    MetaLocated { server: NodeId },
    /// A client has read the server of a region in `hbase:meta`.
    #[fact(weight = 46, caption = "{node} reads in hbase:meta that {server} has {region}.")]
    RegionLocated { region: Region, server: NodeId },
    /// A call of a client has failed.
    #[fact(weight = 48, caption = "{node} drops its cached location of {region}.")]
    LocationDropped { region: Region },
    /// A fact of ZooKeeper.
    #[fact(name = "zookeeper-log", details = log_details(it))]
    Zookeeper(zab::Fact),
    /// HDFS could not store an append, and the server tries a new file.
    #[fact(weight = 86, caption = "{node} cannot write to HDFS, and tries to roll its WAL.")]
    AppendFailed,
    /// HDFS could not store a new WAL file: `IOE in log roller`.
    #[fact(weight = 88, caption = "{node} cannot roll: HDFS stores no new WAL file. It aborts.")]
    RollFailed,
}
