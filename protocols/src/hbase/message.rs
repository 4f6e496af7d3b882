//! The messages.

use sim_engine::NodeId;

use super::state::{Assignment, Contents, Edit, Region, ServerName};
use crate::kit::{self, Request, Response, message_bytes};
use crate::zab;

/// A message.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
pub enum Message {
    /// A get or a put.
    #[message(request)]
    Request(Request),
    /// Its result.
    #[message(response)]
    Response(Response),
    /// A client looks up a region for its request with this number.
    #[message(label = "where is {region}?")]
    ScanMeta { seq: u64, region: Region },
    /// The server on which the region is open, if there is one.
    #[message(label = if server.is_some() { "location" } else { "in transition" })]
    Location { seq: u64, server: Option<NodeId> },
    /// `NotServingRegionException`.
    NotServingRegion { seq: u64 },
    /// The master tells a RegionServer to open a region.
    #[message(label = format!("open {}", it.region))]
    OpenRegion(Assignment),
    /// The master tells a RegionServer to close a region.
    #[message(label = format!("close {}", it.region))]
    CloseRegion(Assignment),
    /// A RegionServer has opened or closed a region.
    #[message(label = "done")]
    RegionTransition(Assignment),
    /// The master writes a row of `hbase:meta`.
    #[message(label = it)]
    UpdateMeta(Assignment),
    /// That row is in the WAL.
    #[message(label = "ok")]
    MetaUpdated(Assignment),
    /// A RegionServer reports to the master.
    #[message(label = "report", routine)]
    Report(ServerName),
    /// `YouAreDeadException`.
    YouAreDead(ServerName),
    /// A server calls HDFS.
    #[message(kind = it.call.kind(), kinds = Call::KINDS, label = it.call.to_string())]
    #[message(bytes = it.call.bytes())]
    Call(Invocation),
    /// HDFS answers the call with this serial number.
    #[message(kind = result.kind(), kinds = Return::KINDS, label = result, bytes = result.bytes())]
    Return { serial: u64, result: Return },
    /// A message of ZooKeeper.
    #[message(kind = "Zab", kinds = &["Zab"], label = it.to_string(), bytes = it.bytes(), routine)]
    Zookeeper(zab::Message),
}

/// A call with what lets HDFS execute it only once.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Invocation {
    pub(super) caller: ServerName,
    pub(super) serial: u64,
    pub(super) call: Call,
}

/// A call to HDFS.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
pub(super) enum Call {
    /// Begins a file in the WAL directory of the caller, and closes the one before it.
    #[message(label = "new WAL file")]
    CreateWal,
    /// Extends the last WAL file of the caller.
    #[message(label = format!("WAL: {}", it[0]), bytes = message_bytes(32, it.len(), 64))]
    Append(Vec<Edit>),
    /// Lists the WAL directories of masters that are not split.
    #[message(label = "former masters?")]
    ListMasters,
    /// Appends `-splitting` to the name of a WAL directory.
    #[message(label = "rename")]
    Rename(ServerName),
    /// Begins to close the last WAL file of a server, or begins again.
    #[message(label = "recover lease")]
    RecoverLease(ServerName),
    /// Checks whether that file is closed.
    #[message(label = "closed?")]
    IsFileClosed(ServerName),
    /// Reads the WAL files of a server.
    #[message(label = "read WAL")]
    ReadWal(ServerName),
    /// Writes the edits of a server to `recovered.edits` of their regions.
    #[message(label = "recovered.edits", bytes = message_bytes(32, edits.len(), 64))]
    WriteRecovered { server: ServerName, edits: Vec<Edit> },
    /// Reads the HFiles and `recovered.edits` of a region.
    #[message(label = "load {it}")]
    Load(Region),
    /// Writes an HFile, and deletes the recovered edits that it contains.
    #[message(label = "flush {region}", bytes = message_bytes(32, edits.len(), 64))]
    Flush { region: Region, edits: Vec<Edit> },
}

/// The result of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
pub enum Return {
    /// The call has taken effect, or the file is closed.
    #[message(label = "ok")]
    Done,
    /// The caller has lost its file or its directory.
    #[message(label = "refused")]
    Refused,
    /// The lease recovery goes on.
    #[message(label = "still open")]
    StillOpen,
    /// The owners of WAL directories.
    #[message(label = "directories")]
    Directories(Vec<ServerName>),
    /// The contents of a WAL.
    #[message(label = "edits", bytes = message_bytes(32, it.len(), 64))]
    Edits(Vec<Edit>),
    /// The files of a region.
    #[message(label = "files", bytes = message_bytes(32, recovered.len(), 64))]
    Files { flushed: Box<Contents>, recovered: Vec<Edit> },
    /// HDFS could not store a new WAL file, an append or a flush.
    #[message(label = "write failed")]
    Failed,
}
