//! The messages of servers and clients. Kinds are the packets of ZooKeeper.

use std::sync::Arc;

use sim_engine::{Duration, Meaning, NodeId, Topics};

use crate::kit;
use crate::zab::state::{Call, Entry, Outcome, Session, Snapshot, Watch, Watched, Zxid};

/// A vote: the proposed leader, its last transaction and its current epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Vote {
    /// The proposed leader.
    pub leader: NodeId,
    /// Its last transaction.
    pub zxid: Zxid,
    /// Its current epoch.
    pub epoch: u64,
}

impl Vote {
    /// Names the epoch only if it is not that of the zxid.
    fn rank(self) -> String {
        let Self { zxid, epoch, .. } = self;
        if epoch == zxid.epoch { zxid.to_string() } else { format!("E{epoch} {zxid}") }
    }

    fn meaning(self) -> Meaning {
        Meaning::Nominates { candidate: self.leader, rank: self.rank() }
    }
}

/// The state of a server, as its notifications name it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum PeerState {
    /// It looks for a leader.
    Looking,
    /// It follows one.
    Following,
    /// It leads.
    Leading,
    /// It is an observer with a leader.
    Observing,
}

/// A notification: the current vote of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Notification {
    /// The state of the sender.
    pub state: PeerState,
    /// Its vote.
    pub vote: Vote,
    /// The election round of the vote.
    pub round: u64,
}

/// What a learner receives to have the history of its leader. ZooKeeper sends one packet per
/// transaction; nothing can come between them.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Sync {
    /// The transactions that it lacks, committed and proposed ones.
    pub entries: Vec<Entry>,
    /// The last committed index.
    pub committed: u64,
    /// The epoch of the leader.
    pub epoch: u64,
}

/// A message. All of them travel on links, so order and gaps need no checks.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
#[message(topics = Topics::OTHER)]
pub enum Message {
    /// A server sends its vote.
    #[message(label = format!("vote {}", it.vote.rank()))]
    #[message(means = it.vote.meaning())]
    Notification(Notification),
    /// A learner names its accepted epoch.
    #[message(label = "accepted {accepted}")]
    FollowerInfo { accepted: u64 },
    /// The leader announces its epoch.
    #[message(label = "epoch {epoch}", epoch = epoch)]
    LeaderInfo { epoch: u64 },
    /// The learner has accepted the epoch. It names its last transaction, and its current epoch
    /// unless it had accepted the same epoch before.
    #[message(label = format!("last {last}"), epoch = epoch)]
    AckEpoch { epoch: u64, current: Option<u64>, last: Zxid },
    /// The learner keeps its log and receives these transactions.
    #[message(label = it.diff(), epoch = it.epoch, bytes = it.bytes())]
    Diff(Sync),
    /// The learner removes all transactions after `keep` first.
    #[message(label = format!("TRUNC {keep}"), epoch = sync.epoch, bytes = sync.bytes())]
    #[message(topics = super::topics::REWRITES)]
    Trunc { keep: Zxid, sync: Sync },
    /// The learner receives the whole tree.
    #[message(label = format!("SNAP {}", snapshot.zxid), epoch = sync.epoch)]
    #[message(bytes = snapshot.tree.bytes(), topics = super::topics::REWRITES)]
    Snap { snapshot: Arc<Snapshot>, sync: Sync },
    /// The learner has the history of this epoch once it has stored everything before.
    #[message(label = "NEWLEADER {epoch}", epoch = epoch)]
    NewLeader { epoch: u64 },
    /// A quorum has the history: the learner may serve clients.
    #[message(label = "UPTODATE", epoch = epoch)]
    UpToDate { epoch: u64 },
    /// The leader proposes a transaction.
    #[message(label = proposal(it), epoch = it.term(), bytes = 64)]
    #[message(means = carries(it))]
    Proposal(Entry),
    /// The learner has stored all transactions up to this one, or the history of an epoch.
    #[message(label = "ACK {zxid}", epoch = zxid.epoch)]
    #[message(means = Meaning::Acknowledgment)]
    Ack { zxid: Zxid },
    /// A quorum has stored the transaction.
    #[message(label = "COMMIT {zxid}", epoch = zxid.epoch)]
    Commit { zxid: Zxid },
    /// An observer receives a committed transaction.
    #[message(label = proposal(it), epoch = it.term(), bytes = 64)]
    #[message(means = carries(it))]
    Inform(Entry),
    /// The leader is alive.
    #[message(routine)]
    Ping,
    /// The learner is alive, and so are these sessions.
    #[message(routine, topics = super::topics::SESSIONS)]
    PingReply { sessions: Vec<Session> },
    /// A learner forwards the request of a client.
    #[message(label = call, bytes = 64)]
    Forward { session: Session, seq: u64, call: Call },
    /// A learner forwards the creation of a session.
    #[message(label = "new session")]
    CreateSession { session: Session, timeout: Duration },
    /// A learner asks whether a session that has moved to it is open.
    #[message(label = "session?")]
    Revalidate { session: Session },
    /// The reply.
    #[message(label = if *is_open { "session open" } else { "expired" })]
    Revalidated { session: Session, is_open: bool },
    /// The client of this session has connected to another server, which alone may forward writes.
    #[message(label = "moved")]
    SessionMoved { session: Session },
    /// A learner requests a `sync` for this client.
    #[message(label = "SYNC")]
    SyncRequest { client: NodeId },
    /// The learner has everything that was committed when the leader received the request.
    #[message(label = "SYNC")]
    SyncReply { client: NodeId },
    /// A client opens a session, or continues one. `seen` is the last zxid it has seen.
    #[message(label = "connect")]
    Connect { session: Option<Session>, timeout: Duration, seen: Zxid },
    /// The session is open; `None` if it has expired.
    #[message(label = if session.is_some() { "connected" } else { "expired" })]
    Connected { session: Option<Session> },
    /// The request of a client.
    #[message(label = call, bytes = 64)]
    ClientRequest { seq: u64, call: Call },
    /// The reply: the last transaction applied at the server, and the result.
    #[message(label = answer, bytes = 64, topics = super::topics::REPLIES)]
    ClientReply { seq: u64, zxid: Zxid, answer: Outcome },
    /// A client calls `sync`. The next read waits for it.
    #[message(label = "sync")]
    ClientSync,
    /// A client pings its server; the server replies with the same.
    #[message(routine)]
    ClientPing,
    /// A client sets its watches again at another server.
    #[message(label = "watches")]
    SetWatches { seen: Zxid, watches: Vec<Watch> },
    /// A watch was triggered.
    #[message(label = format!("{} {what}", watch.1), topics = super::topics::REPLIES)]
    WatchEvent { watch: Watch, what: Watched, zxid: Zxid },
    /// The server does not lead, so its port for learners is closed. A simulated kernel accepts
    /// every link; this message stands for the refusal.
    #[message(routine)]
    Refused,
}

impl Sync {
    fn diff(&self) -> String {
        match self.entries.len() {
            0 => "DIFF, empty".to_owned(),
            1 => "DIFF, 1 txn".to_owned(),
            n => format!("DIFF, {n} txns"),
        }
    }

    fn bytes(&self) -> u32 {
        u32::try_from(self.entries.len()).unwrap_or(u32::MAX).saturating_mul(64).max(32)
    }
}

fn carries(entry: &Entry) -> Meaning {
    Meaning::Carries { entry: entry.payload().zxid.to_string() }
}

fn proposal(entry: &Entry) -> String {
    format!("{} {}", entry.payload().zxid, entry.payload().change)
}
