//! The errors and redirects that clients and administrators get.

use super::{Term, term, without_scenario};

pub(super) const TERMS: &[Term] = &[
    term(
        &["not leader"],
        "A Raft server that does not lead redirects the client, to the leader if it has one. A \
         leader also replies so during a leadership transfer.",
        "raft-crash-leader",
    ),
    term(
        &["admin-refused"],
        "A Raft server refuses a command of an administrator: for example, it is not the leader, \
         the previous change is not committed, or it has not committed an entry of its term.",
        "raft-one-change-at-a-time",
    ),
    without_scenario(
        &["unhealthy cluster", "etcdserver: unhealthy cluster"],
        "etcd refuses to add a member unless all voters have been connected for 5 s, and to \
         remove a connected voter if too few such voters would remain for a quorum.",
    ),
    without_scenario(
        &[
            "not enough started members",
            "etcdserver: re-configuration failed due to not enough started members",
        ],
        "etcd refuses a change of the members after which those that have started would be no \
         quorum.",
    ),
    without_scenario(
        &["Peer URLs already exists", "etcdserver: Peer URLs already exists"],
        "etcd refuses to add a server that is already a member.",
    ),
    without_scenario(
        &["too many learner members", "etcdserver: too many learner members in cluster"],
        "etcd 3.4 refuses to add a second learner.",
    ),
    without_scenario(
        &["member not found", "etcdserver: member not found"],
        "etcd refuses to promote or remove a server that is not a member.",
    ),
    without_scenario(
        &["can only promote a learner", "etcdserver: can only promote a learner member"],
        "etcd refuses to promote a member that is already a voter.",
    ),
    without_scenario(
        &[
            "learner not in sync",
            "etcdserver: can only promote a learner member which is in sync with leader",
        ],
        "etcd refuses to promote a learner that has less than 90 % of the log of the leader.",
    ),
    without_scenario(
        &["bad leader transferee", "etcdserver: bad leader transferee"],
        "etcd refuses to transfer the leadership to a server that is not a voter.",
    ),
    term(
        &["ConnectionLoss", "connection loss"],
        "The ZooKeeper client lost its connection before the reply. A write that was sent may or \
         may not take effect.",
        "lock-zk-sequential@lost-create",
    ),
    term(
        &["SessionExpired", "session expired"],
        "ZooKeeper has ended the session after its timeout, and has deleted its ephemeral nodes.",
        "zab-session-failover@paused-holder",
    ),
    term(
        &["NodeExists"],
        "ZooKeeper refuses to create a node, because its path exists.",
        "lock-zk-sequential@own-znode",
    ),
    term(
        &["NoNode"],
        "The ZooKeeper node does not exist; for `create`, its parent.",
        "lock-zk-sequential",
    ),
    term(
        &["BadVersion"],
        "ZooKeeper refuses a conditional write or deletion, because the node has another version.",
        "zab-conditional-writes@versions",
    ),
    without_scenario(&["NotEmpty"], "ZooKeeper refuses to delete a node that has children."),
    without_scenario(
        &["NoChildrenForEphemerals"],
        "ZooKeeper refuses to create a child of an ephemeral node.",
    ),
    term(
        &["READONLY"],
        "A Redis replica refuses a write. After a failover, clients of the old master get this \
         error.",
        "rrep-failover-command",
    ),
    term(
        &["NOREPLICAS"],
        "A Redis master refuses a write, because fewer than `min_replicas_to_write` replicas have \
         acknowledged within `min_replicas_max_lag`.",
        "rrep-min-replicas",
    ),
    term(
        &["LOADING"],
        "A Redis server refuses commands while it loads its data, after a restart or in a full \
         synchronization.",
        "sen-no-failover@loading",
    ),
    without_scenario(
        &["MASTERDOWN"],
        "A Redis replica without a link to its master refuses reads, because \
         `replica_serve_stale_data` is off.",
    ),
    term(
        &["NOMASTERLINK"],
        "A Redis replica refuses to synchronize another replica while it has no link to its own \
         master.",
        "rrep-chain-and-manual-promotion",
    ),
    without_scenario(
        &["MISCONF"],
        "A Redis server refuses writes and `PING`, because it cannot write its snapshot or its \
         append-only file.",
    ),
    term(
        &["BUSY"],
        "A script has blocked a Redis server for longer than `busy_reply_threshold`. `SCRIPT KILL` \
         or `SHUTDOWN NOSAVE` ends it.",
        "sen-failover-end-to-end@script",
    ),
    without_scenario(&["NOTBUSY"], "The reply of Redis to `SCRIPT KILL` while no script runs."),
    without_scenario(
        &["UNBLOCKED"],
        "A Redis master became a replica while the client was blocked in `WAIT`. The write may be \
         lost.",
    ),
    term(
        &["ERR"],
        "The general error of Redis: a command is unknown, has an invalid argument, or is not \
         possible in this state. Its text gives the reason.",
        "rcl-slots-assign-and-coverage",
    ),
    without_scenario(
        &["INPROG"],
        "A Sentinel refuses `SENTINEL FAILOVER`, because it is already executing a failover.",
    ),
    without_scenario(
        &["NOGOODSLAVE"],
        "A Sentinel refuses `SENTINEL FAILOVER`, because no replica is suitable for promotion.",
    ),
    without_scenario(
        &["NOQUORUM"],
        "The reply to `SENTINEL CKQUORUM` if too few Sentinels are reachable for the quorum or for \
         a majority.",
    ),
    term(
        &["MOVED"],
        "A redirect of Redis Cluster: another node owns the slot of the key. The client updates \
         its slot map and repeats the command there.",
        "rcl-moved-redirect",
    ),
    term(
        &["ASK"],
        "A redirect of Redis Cluster: the slot is migrating, and the source does not have the key. \
         The client sends `ASKING` and this one command to the target, and keeps its slot map.",
        "rcl-ask-during-migration",
    ),
    without_scenario(
        &["TRYAGAIN"],
        "Redis Cluster refuses a command with several keys, because their slot is migrating and \
         the node has only some of them.",
    ),
    without_scenario(
        &["CROSSSLOT"],
        "Redis Cluster refuses a command or a transaction whose keys are in different slots.",
    ),
    term(
        &["CLUSTERDOWN"],
        "A node of Redis Cluster refuses a command, because a slot has no owner or a failed one, \
         or because the node cannot reach a majority of the masters.",
        "rcl-no-failover",
    ),
    without_scenario(
        &["BUSYKEY"],
        "The target of a `MIGRATE` in Redis Cluster already has the key. `REPLACE` overwrites it.",
    ),
    without_scenario(
        &["IOERR"],
        "The target of a `MIGRATE` in Redis Cluster did not reply. The source keeps the keys, and \
         the target may have them, too.",
    ),
];
