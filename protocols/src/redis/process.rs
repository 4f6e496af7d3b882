//! What a process reports about its files, its addresses, and commands that take time.

use sim_engine::{Duration, NodeId, Topics};

use crate::kit;

/// A fact about the process of a server or a Sentinel.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[expect(missing_docs, reason = "the captions describe the fields")]
#[fact(topics = Topics::OTHER)]
#[non_exhaustive]
pub enum ProcessFact {
    /// A command takes time.
    #[fact(weight = 85, caption = "{node} runs `{command}` and answers nothing for {length}.")]
    Blocked { command: String, length: Duration },
    /// A script runs without `busy-reply-threshold`.
    #[fact(weight = 85, caption = "{node} runs `{command}` and never answers again.")]
    BlockedForever { command: String },
    /// `SHUTDOWN` has paused writes.
    #[fact(weight = 65)]
    #[fact(caption = "{node} stops writes, and waits up to {timeout} for its replicas before it \
                      exits.")]
    ShutdownWaits { timeout: Duration },
    /// A snapshot did not reach the disk.
    #[fact(weight = 61, caption = "{node} cannot write its snapshot.")]
    RdbSaveFailed,
    /// The server replies `MISCONF`.
    #[fact(weight = 88)]
    #[fact(caption = "{node} cannot write {file}. It refuses writes and PING with MISCONF.")]
    WritesStopped { file: &'static str },
    /// The process ends after a disk error.
    #[fact(weight = 88, caption = "{node} cannot write {file} and exits.")]
    DiskErrorExit { file: &'static str },
    /// With `appendfsync everysec`, a sync has delayed writes for 2 s.
    #[fact(weight = 75)]
    #[fact(caption = "A sync of {node} takes more than 2 s. Its replies now wait for the disk.")]
    AofFsyncSlow,
    /// The server has started from its append-only file.
    #[fact(weight = 66)]
    #[fact(caption = "{node} has loaded its append-only file, which has no replication offset. \
                      Number of keys: {keys}.")]
    AofLoaded { keys: u64 },
    /// The server has started from the file with fewer keys, or without data.
    #[fact(weight = 86)]
    #[fact(caption = "{node} ignores {file}, which has more keys: its configuration file has \
                      `{setting}`.")]
    FileIgnored { file: &'static str, setting: &'static str },
    /// A Sentinel continues without its configuration on disk.
    #[fact(weight = 70)]
    #[fact(caption = "{node} cannot write sentinel.conf and continues.")]
    ConfigNotSaved,
    /// A node dials an address at which no node listens. It is reported once for each address.
    #[fact(weight = 80, caption = "{node} has only the old address of {peer}.")]
    OldAddress { peer: NodeId },
    /// A node has learned the new address of another one.
    #[fact(weight = 70, caption = "{node} learns the new address of {peer}.")]
    AddressUpdated { peer: NodeId },
    /// `CLIENT PAUSE` with `WRITE`.
    #[fact(
        weight = 84,
        caption = "{node} delays writes, and the commands behind them, for {length}."
    )]
    WritesPaused { length: Duration },
    /// `CLIENT PAUSE` with `ALL`.
    #[fact(weight = 84, caption = "{node} delays all commands for {length}.")]
    ClientsPaused { length: Duration },
    /// The pause has ended.
    #[fact(
        weight = 70,
        caption = "{node} ends its pause, and executes the commands that have waited."
    )]
    ClientsUnpaused,
    /// `FAILOVER` has timed out, has failed, or was aborted by a command.
    #[fact(weight = 82, caption = "{node} aborts its failover, and accepts writes again.")]
    FailoverAborted,
}

impl From<ProcessFact> for super::Fact {
    fn from(fact: ProcessFact) -> Self {
        Self::Process(fact)
    }
}
