//! Mutants: replication with one bug each, which test the invariants. Most of them were bugs of
//! Redis.

use sim_engine::{Mutant, MutantClass, MutantInfo};

/// A master restarts without the keys of its snapshot. Only Sentinel lists this one.
pub(super) const EMPTY_RESTART: Mutant = Mutant("empty-restart");
/// A master ignores up to which offset it shares the history of its second ID.
pub const IGNORE_SECOND_OFFSET: Mutant = Mutant("ignore-second-offset");
/// A master does not continue a stream of which the replica lacks nothing.
pub const REFUSE_NEXT_BYTE: Mutant = Mutant("refuse-next-byte");
/// A promoted replica accepts its second ID up to one byte too few.
pub const SECOND_OFFSET_TOO_SMALL: Mutant = Mutant("second-offset-too-small");
/// A demoted master removes the last pings from its offset.
pub const TRIM_PINGS: Mutant = Mutant("trim-pings");
/// A replica relays the first part of a command, and the whole command again after a reconnect.
pub const RELAY_PARTS: Mutant = Mutant("relay-parts");
/// A replica does not tell its own replicas that the replication ID has changed.
pub const KEEP_REPLICAS: Mutant = Mutant("keep-replicas");
/// A replica keeps its backlog when it loads a snapshot.
pub const KEEP_BACKLOG: Mutant = Mutant("keep-backlog");
/// A master keeps its replication ID when it frees its backlog.
pub const KEEP_ID: Mutant = Mutant("keep-id");
/// A replica adds pings of its own to the stream.
pub const REPLICA_PINGS: Mutant = Mutant("replica-pings");
/// A master counts connected replicas as good, whatever their lag is.
pub const IGNORE_LAG: Mutant = Mutant("ignore-lag");
/// `WAIT` counts connected replicas, whatever they have acknowledged.
pub const WAIT_COUNTS_ALL: Mutant = Mutant("wait-counts-all");
/// A replica deletes its data before its master has accepted it.
pub const FLUSH_EARLY: Mutant = Mutant("flush-early");
/// A replica without its master accepts replicas.
pub const SERVE_WITHOUT_MASTER: Mutant = Mutant("serve-without-master");
/// A replica does not connect again after its master refused it.
pub const NO_SECOND_ATTEMPT: Mutant = Mutant("no-second-attempt");
/// A master replies to a write long before it sends the write to its replicas.
pub const SEND_LATE: Mutant = Mutant("send-late");
/// `WAIT` waits for the offset before the write of its client.
pub const WAIT_FOR_EARLIER_OFFSET: Mutant = Mutant("wait-for-earlier-offset");
/// A replica executes the commands from the backlog of its master in reverse order.
pub const REVERSE_BACKLOG: Mutant = Mutant("reverse-backlog");
/// A replica deletes its data when it becomes a master.
pub const FLUSH_ON_PROMOTION: Mutant = Mutant("flush-on-promotion");
/// A master measures the lag of a replica from its own last ping.
pub const LAG_FROM_PING: Mutant = Mutant("lag-from-ping");
/// A master with `appendfsync always` replies before its file is synced.
pub const REPLY_BEFORE_FSYNC: Mutant = Mutant("reply-before-fsync");
/// A server continues its append-only file after a failed write.
pub const IGNORE_APPEND_ERROR: Mutant = Mutant("ignore-append-error");
/// A server confirms `REPLICAOF` and keeps its role.
pub const IGNORE_REPLICAOF: Mutant = Mutant("ignore-replicaof");
/// `CLIENT PAUSE` does not end after its time.
pub const ENDLESS_PAUSE: Mutant = Mutant("endless-pause");
/// A master that has restarted refuses all writes with `LOADING`.
pub const LOADING_AFTER_RESTART: Mutant = Mutant("loading-after-restart");
/// A server that has restarted answers no client.
pub const SILENT_AFTER_RESTART: Mutant = Mutant("silent-after-restart");
/// `SET` with `NX` replaces a key that exists.
pub(super) const IGNORE_NX: Mutant = Mutant("ignore-nx");
/// A master ignores stop-writes-on-bgsave-error.
pub(super) const IGNORE_SNAPSHOT_ERROR: Mutant = Mutant("ignore-snapshot-error");
/// `WAIT` blocks although enough replicas have the write.
pub(super) const WAIT_ALWAYS_BLOCKS: Mutant = Mutant("wait-always-blocks");
/// A soft limit of 0 for the output buffer drops replicas.
pub(super) const ZERO_IS_A_LIMIT: Mutant = Mutant("zero-is-a-limit");
/// `FAILOVER TO` hands over to the first replica with all writes.
pub(super) const IGNORE_FAILOVER_TARGET: Mutant = Mutant("ignore-failover-target");
/// A master accepts `FAILOVER` with `FORCE` but without a target.
pub(super) const FORCE_WITHOUT_TARGET: Mutant = Mutant("force-without-target");
/// A master refuses `FAILOVER` without a target.
pub(super) const FAILOVER_NEEDS_TARGET: Mutant = Mutant("failover-needs-target");
/// `CLIENT PAUSE` ends after half of its time.
pub(super) const SHORT_PAUSE: Mutant = Mutant("short-pause");

/// All mutants, with the invariants that can detect them.
pub const ALL: &[MutantInfo] = &[
    bug(
        IGNORE_SECOND_OFFSET,
        "a master continues the stream of a former master with other writes",
        &["equal-offset-equal-data", "replication-prefix", "acknowledged-writes-survive"],
    ),
    bug(
        REFUSE_NEXT_BYTE,
        "a master refuses a partial synchronization if the replica lacks nothing",
        &["no-needless-full-sync"],
    ),
    bug(
        SECOND_OFFSET_TOO_SMALL,
        "a promoted replica refuses the partial synchronization of up-to-date replicas",
        &["no-needless-full-sync"],
    ),
    bug(
        TRIM_PINGS,
        "a demoted master removes the last pings from its offset",
        &["offset-monotonicity", "equal-offset-equal-data", "replication-prefix"],
    ),
    bug(
        RELAY_PARTS,
        "a replica relays the first part of a command, and all of it after a reconnect",
        &["replication-prefix", "equal-offset-equal-data"],
    ),
    bug(
        KEEP_REPLICAS,
        "a replica does not disconnect its replicas when the replication ID changes",
        &["replication-prefix", "equal-offset-equal-data"],
    ),
    bug(
        KEEP_BACKLOG,
        "a replica keeps its backlog when it loads a snapshot",
        &["equal-offset-equal-data", "replication-prefix"],
    ),
    bug(
        KEEP_ID,
        "a master keeps its replication ID when it frees its backlog",
        &["equal-offset-equal-data"],
    ),
    bug(
        REPLICA_PINGS,
        "a replica adds pings of its own to the stream",
        &["replication-prefix", "equal-offset-equal-data"],
    ),
    bug(
        IGNORE_LAG,
        "a master counts replicas that no longer reply for min-replicas-to-write",
        &["bounded-replica-lag"],
    ),
    bug(
        WAIT_COUNTS_ALL,
        "WAIT counts replicas that have not acknowledged the write",
        &["wait-means-executed"],
    ),
    bug(
        FLUSH_EARLY,
        "a replica deletes its data before its master has accepted it",
        &["equal-offset-equal-data", "acknowledged-writes-survive"],
    ),
    bug(
        SERVE_WITHOUT_MASTER,
        "a replica synchronizes others while it has no master itself",
        &["no-sync-without-master"],
    ),
    bug(
        NO_SECOND_ATTEMPT,
        "a replica does not connect again after its master refused it",
        &["replicas-catch-up"],
    ),
    bug(
        SEND_LATE,
        "a master sends a write to a replica after the next acknowledgement of that replica",
        &["acknowledged-writes-survive"],
    ),
    bug(
        WAIT_FOR_EARLIER_OFFSET,
        "WAIT waits for the offset before the write of its client",
        &["wait-means-executed"],
    ),
    bug(
        REVERSE_BACKLOG,
        "a replica executes the commands from the backlog of its master in reverse order",
        &["replication-prefix", "equal-offset-equal-data"],
    ),
    bug(
        FLUSH_ON_PROMOTION,
        "a replica deletes its data when it becomes a master",
        &["acknowledged-writes-survive", "equal-offset-equal-data"],
    ),
    bug(
        LAG_FROM_PING,
        "a master measures the lag of a replica from its own last ping",
        &["bounded-replica-lag"],
    ),
    bug(
        REPLY_BEFORE_FSYNC,
        "a master with appendfsync always replies before its file is synced",
        &["acknowledged-writes-survive"],
    ),
    bug(
        IGNORE_APPEND_ERROR,
        "a server continues its append-only file after a failed write",
        &["acknowledged-writes-survive"],
    ),
    bug(
        IGNORE_REPLICAOF,
        "a server confirms REPLICAOF and keeps its role",
        &["commands-take-effect"],
    ),
    bug(ENDLESS_PAUSE, "CLIENT PAUSE does not end after its time", &["commands-take-effect"]),
    bug(
        LOADING_AFTER_RESTART,
        "a master that has restarted refuses all writes with LOADING",
        &["operations-succeed"],
    ),
    bug(
        SILENT_AFTER_RESTART,
        "a server that has restarted answers no client",
        &["requests-answered", "operations-succeed"],
    ),
    bug(IGNORE_NX, "SET with NX replaces a key that exists", &["replies-fit-commands"]),
    bug(SHORT_PAUSE, "CLIENT PAUSE ends after half of its time", &["commands-take-effect"]),
    bug(
        FAILOVER_NEEDS_TARGET,
        "a master refuses FAILOVER without a target",
        &["commands-take-effect"],
    ),
    bug(
        FORCE_WITHOUT_TARGET,
        "a master accepts FAILOVER with FORCE but without a target",
        &["commands-take-effect"],
    ),
    bug(
        IGNORE_FAILOVER_TARGET,
        "FAILOVER TO hands over to the first replica with all writes",
        &["commands-take-effect"],
    ),
    bug(
        ZERO_IS_A_LIMIT,
        "a soft limit of 0 for the output buffer drops replicas",
        &["commands-take-effect"],
    ),
    bug(
        WAIT_ALWAYS_BLOCKS,
        "WAIT blocks although enough replicas have the write",
        &["replies-fit-commands"],
    ),
    bug(
        IGNORE_SNAPSHOT_ERROR,
        "a master ignores stop-writes-on-bgsave-error",
        &["replies-fit-commands"],
    ),
];

const fn bug(mutant: Mutant, about: &'static str, violates: &'static [&'static str]) -> MutantInfo {
    MutantInfo { mutant, about, class: MutantClass::Bug, violates }
}
