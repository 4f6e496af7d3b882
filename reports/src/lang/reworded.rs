//! The texts of releases that have another wording now. Old translation files keep working.

/// The old wording and the current one, without full stops.
pub(super) const REWORDED: &[[&str; 2]] = &[
    ["acks of {txn}: {0}", "{0} to ack {txn}"],
    ["votes on {txn}: {missing}", "{missing} to vote on {txn}"],
    [
        "{node} continues the stream of {to} at offset {offset} with {bytes} bytes from its backlog",
        "{node} lets {to} continue at offset {offset} and sends it {bytes} bytes from the backlog",
    ],
    [
        "{of} replies after {silent}, within down-after of {down_after}: {node} starts no failover",
        "{of} has been silent for {silent}, within down-after of {down_after}: {node} starts no failover",
    ],
    [
        "{node} finds {copies} in {replies} replies. It must write this to a majority before it \
         serves requests",
        "{node} takes the newest of {replies} replies, {copies}. It must write this to a majority \
         before it serves requests",
    ],
    [
        "{node} has not yet replicated from its master: no election",
        "{node} has not yet replicated from its master: no election unless \
         cluster-replica-validity-factor is 0",
    ],
    [
        "The network splits. {old} can reach only one other server",
        "The network splits. {old} is on the side of the minority",
    ],
    [
        "the run stopped at the limit of {events} events",
        "the run stopped at the limit of {events} events (`events_max`)",
    ],
    ["{by} ends the script of {node}", "SCRIPT KILL from {by} ends the script on {node}"],
    [
        "Without writes: from an operation that fails or takes at least 100 ms until the next \
     acknowledged write",
        "Without writes: from an operation that fails or stalls until the next acknowledged write",
    ],
    [
        "Popular three-phase commit: a no in the first phase costs no lock and no log record",
        "Popular three-phase commit: a no in the first phase aborts before any lock is taken",
    ],
    [
        "{n5} was in the same epoch with {n3} and rejects it. {n2} tries the next one",
        "{n2} tries the next epoch: {n5} has rejected the one that {n3} had already used",
    ],
    [
        "Write all, read one: a single crash stops all writes, but the last replica still \
         answers reads",
        "Write all, read one: one crash stops writes; any replica answers reads, but they \
         disagree",
    ],
    [
        "An administrator requests the addition of {s5} from {s1}",
        "{s1} begins to add {s5}, but reaches no majority for this change",
    ],
    [
        "Leader crash 5 of 7: an entry survives if only the leader knows that it is committed",
        "Leader crash 5 of 7: an entry survives even if only the leader knows that it is \
         committed",
    ],
    [
        "A restarted etcd server keeps the configuration that was in effect",
        "Removed etcd servers restart with a committed configuration and cannot elect a leader",
    ],
    [
        "{n3} has crashed before it sent NEWLEADER",
        "{n3} has sent its tree, but crashed before NEWLEADER",
    ],
    [
        "{c1} and {c2} both expect the same value",
        "{c1} and {c2} both want to change x, on the condition that x=1 still holds",
    ],
    [
        "A zxid has 32 bits for the counter. The last one, 0xffffffff, is never used: the \
         leader looks for a leader again, and the next epoch starts from the beginning",
        "A zxid has 32 bits for the counter. The last value, 0xffffffff, is never used: the \
         leader steps down, and the next epoch resets the counter. In this run each epoch \
         starts at 0xfffffff0 instead of 0",
    ],
    [
        "A follower crashes while it stores the history of a new leader",
        "A follower crashes in NEWLEADER: it stores the history first, so no write is lost",
    ],
    [
        "{c1} gets the old value from {n3}",
        "{c1} reads the old value: {n3} has replied without asking a quorum",
    ],
    [
        "n3 is isolated with c1. The others give it up after 10 s and elect n2. n3 counts its \
         followers only once per tick, so two servers lead for a while. A sync on n3 is \
         answered at once, because n3 has no proposal outstanding, and the read after it is old",
        "n3 is isolated with c1. The others give it up after 10 s and elect n2. n3 counts its \
         followers only once per tick, so two servers lead for a while. A leader answers a sync \
         by itself, so the read after it is old",
    ],
    [
        "The leader counts its followers once per tick. With one of four left it stops serving \
         after the syncLimit and looks for a leader again. The majority has elected another one \
         by then. The write on the small side is never acknowledged",
        "The leader counts its followers once per tick. With one of four left it stops serving \
         after the syncLimit and looks for a leader again. The majority elects another one. The \
         write on the small side is never acknowledged",
    ],
    ["{c2} requests the lock and watches the node before its own", "{c2} requests the lock, too"],
    [
        "{node} stops leading: observers do not count",
        "{node} stops leading. Three of five servers are up, but only one of three voters",
    ],
    [
        "{node} has not heard from {client} for the timeout and expires its session",
        "{node} expires the silent session of {client}, which deletes its ephemeral node",
    ],
    [
        "{node} has read its disk up to {last}",
        "{node} has loaded its snapshot and replayed its log up to {last}",
    ],
    [
        "The write x=2 is acknowledged. {c1} and {c2} read x at {n1}",
        "x=2 is acknowledged. {c1} reads x at {n1}; so does {c2}, but it calls sync first",
    ],
    [
        "{n1} is at {n1.applied}, the leader at {n3.applied}: {c1} reads the old value",
        "{c1} reads the old value: {n1} is at {n1.applied}, the leader at {n3.applied}",
    ],
    [
        "After sync {n1} is at {n1.applied}: {c2} reads the new value",
        "{c2} reads the new value: after sync, {n1} is at {n1.applied}",
    ],
    ["{node} follows {n5.vote}, too", "{node} has the highest id, but also follows {n5.vote}"],
    [
        "{node} votes for {n1}: epoch {n1.epoch} is later than epoch {n2.epoch}, so the zxids \
         do not matter",
        "{node} has the later zxid and the higher id, but votes for {n1}: epoch {n1.epoch} is \
         later than {n2.epoch}",
    ],
    [
        "Two of three Redis masters crash: no FAIL and no election, until TAKEOVER",
        "Two of three Redis masters crash: no FAIL and no failover, until TAKEOVER",
    ],
    [
        "{copies} of {replicas} replicas have {register}: {node} returns it",
        "{copies} of {replicas} replicas have confirmed {register}: {node} returns it",
    ],
    [
        "{zxid} ({change}) is on {copies} of {voters} servers: {node} commits it",
        "{copies} of {voters} servers acknowledge {zxid} ({change}): {node} commits it",
    ],
    [
        "{value} is on {copies} of {of} voters, a majority: {node} commits log index {index}",
        "{copies} of {of} voters, a majority, confirm {value}: {node} commits log index {index}",
    ],
    [
        "{value} is on {copies} of {of} voters of the new configuration and {old_copies} of \
         {old_of} of the old one: {node} commits log index {index}",
        "{value} is confirmed by {copies} of {of} voters of the new configuration and \
         {old_copies} of {old_of} of the old one: {node} commits log index {index}",
    ],
    [
        "The clock of the leader jumps: writes continue in all systems",
        "The clock of the leader jumps: only Redis with min-replicas-to-write refuses writes",
    ],
    [
        "In the room of the leader, the time of day jumps 30 s ahead. Two clients each send 20 \
         writes and 5 reads a second. Each system keeps three copies; failure detectors are set \
         to 2 s (Raft and Multi-Paxos: 2 to 3 s)",
        "In the room of the leader, the time of day jumps 30 s ahead. Two clients each send 20 \
         writes and 5 reads a second. Each system keeps three copies; failure detectors are set \
         to 2 s (Raft and Multi-Paxos: 2 to 3 s). To a Redis master, the last ACKs of its \
         replicas now seem 30 s old: with min-replicas-to-write 1 it replies NOREPLICAS for 1 \
         s, until it counts them again. Quorum has no leader: the fault affects one replica",
    ],
    [
        "A slow disk on the leader: a majority commits without it, atomic commit waits for it",
        "A slow disk on the leader: a majority commits without it; primary-backup, 2PC and 3PC \
         wait",
    ],
    [
        "For 9 s, each sync of the leader takes 500 ms. Redis does not wait for its disk. Two \
         clients each send 20 writes and 5 reads a second. Each system keeps three copies; \
         failure detectors are set to 2 s (Raft and Multi-Paxos: 2 to 3 s)",
        "For 9 s, each sync of the leader takes 500 ms. Redis does not wait for its disk. Two \
         clients each send 20 writes and 5 reads a second. Each system keeps three copies; \
         failure detectors are set to 2 s (Raft and Multi-Paxos: 2 to 3 s). A primary syncs \
         each write before it replicates it, so writes queue up and most time out. Quorum has \
         no leader: the fault affects one replica",
    ],
    [
        "The process of the leader is killed 3 ms after a write is sent and restarts after 9 s. \
         Two clients each send 20 writes and 5 reads a second. Each system keeps three copies; \
         failure detectors are set to 2 s (Raft and Multi-Paxos: 2 to 3 s). ZooKeeper notices \
         the closed connections at once. 3PC can decide open transactions, but only its \
         coordinator starts new ones",
        "The process of the leader is killed 3 ms after a write is sent and restarts after 9 s. \
         Two clients each send 20 writes and 5 reads a second. Each system keeps three copies; \
         failure detectors are set to 2 s (Raft and Multi-Paxos: 2 to 3 s). ZooKeeper notices \
         the closed connections at once. 3PC can decide open transactions, but only its \
         coordinator starts new ones. Quorum has no leader: the fault affects one replica. \
         Sentinel demotes the old master only about 10 s after its return: it must report that \
         role for 8 s, and is polled every 10 s",
    ],
    [
        "The process of the leader is paused for 9 s, as by a garbage collection. Two clients \
         each send 20 writes and 5 reads a second. Each system keeps three copies; failure \
         detectors are set to 2 s (Raft and Multi-Paxos: 2 to 3 s)",
        "The process of the leader is paused for 9 s, as by a garbage collection. Two clients \
         each send 20 writes and 5 reads a second. Each system keeps three copies; failure \
         detectors are set to 2 s (Raft and Multi-Paxos: 2 to 3 s). Quorum has no leader: the \
         fault affects one replica. Sentinel demotes the old master only about 10 s after its \
         return: it must report that role for 8 s, and is polled every 10 s",
    ],
    [
        "The room with the leader, one copy of all data and one Sentinel loses power. Two \
         clients each send 20 writes and 5 reads a second. Each system keeps three copies; \
         failure detectors are set to 2 s (Raft and Multi-Paxos: 2 to 3 s)",
        "The room with the leader, one copy of all data and one Sentinel loses power. Two \
         clients each send 20 writes and 5 reads a second. Each system keeps three copies; \
         failure detectors are set to 2 s (Raft and Multi-Paxos: 2 to 3 s). Quorum has no \
         leader: the fault affects one replica",
    ],
    [
        "The leader and the first client are cut off for 9 s. Two clients each send 20 writes \
         and 5 reads a second. Each system keeps three copies; failure detectors are set to 2 s \
         (Raft: 2 to 3 s). With Sentinel, the first client stays with its master; the second \
         one asks the Sentinels",
        "The leader and the first client are cut off for 9 s. Two clients each send 20 writes \
         and 5 reads a second. Each system keeps three copies; failure detectors are set to 2 s \
         (Raft: 2 to 3 s). With Sentinel, the first client stays with its master; the second \
         one asks the Sentinels. Sentinel demotes the old master only about 10 s after the \
         partition heals. Each bar is the client on one side",
    ],
    [
        "{n} of {all} acknowledged writes are lost",
        "{n} of the run's {all} acknowledged writes are lost",
    ],
];
