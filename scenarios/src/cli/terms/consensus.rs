//! Terms of Raft, Paxos and ZooKeeper.

use super::{Term, term};

pub(super) const TERMS: &[Term] = &[
    term(
        &["quorum", "majority"],
        "A set of nodes that is large enough to decide. Two majorities always share a node.",
        "raft-fault-budget",
    ),
    term(
        &["leader"],
        "The server that orders the commands of clients and replicates them to the followers.",
        "raft-elect",
    ),
    term(&["candidate"], "A server that requests votes to become leader.", "raft-elect"),
    term(
        &["term", "epoch"],
        "A numbered period of Raft. It begins with an election and has at most one leader.",
        "raft-elect",
    ),
    term(
        &["election timeout"],
        "The random time after which a follower without a message from a leader becomes candidate.",
        "raft-elect",
    ),
    term(
        &["split vote"],
        "An election that no candidate wins because the votes are divided.",
        "raft-elect-split-vote",
    ),
    term(
        &["split brain", "two leaders"],
        "Two nodes act as leader at the same time.",
        "split-brain",
    ),
    term(
        &["committed", "commit index"],
        "An entry is committed when it can no longer be lost. Only then may servers execute it.",
        "raft-figure8-indirect-commit",
    ),
    term(
        &["PreVote", "pre-vote"],
        "A poll before an election: a server increases its term only if a majority would elect it.",
        "raft-prevote-rejoin",
    ),
    term(
        &["CheckQuorum", "check-quorum"],
        "A leader steps down if a majority has not answered it for an election timeout.",
        "split-brain@check-quorum",
    ),
    term(
        &["ReadIndex", "read-index"],
        "A read without a log entry: the leader first confirms its leadership with a majority.",
        "raft-read-paths",
    ),
    term(
        &["lease"],
        "A right that expires unless it is renewed: to act as primary, to use a cached value, or \
         in Raft to answer reads alone. It depends on the rates of clocks.",
        "lease-dual-primary-prevented",
    ),
    term(
        &["snapshot", "log compaction"],
        "A copy of the state that replaces the log entries before it.",
        "raft-snapshot-install-lagging",
    ),
    term(
        &["session"],
        "The command numbers of a client, with which servers detect a repeated command.",
        "raft-client-retry-dedup",
    ),
    term(
        &["learner"],
        "A server that receives the log but does not vote.",
        "raft-learner-must-vote",
    ),
    term(
        &["joint consensus", "membership change"],
        "A membership change in which decisions need a majority of the old and of the new members.",
        "raft-joint-consensus",
    ),
    term(
        &["leadership transfer", "TimeoutNow"],
        "The leader brings a follower up to date and lets it start an election at once.",
        "raft-leadership-transfer",
    ),
    term(
        &["ballot", "proposal number"],
        "A numbered attempt of a Paxos proposer to get a value chosen. An acceptor that has \
         promised a ballot rejects lower ones.",
        "paxos-single-decree",
    ),
    term(
        &["chosen"],
        "A value is chosen when a majority of the acceptors has accepted it in the same ballot, \
         even if no node has learned that yet.",
        "paxos-hidden-choice",
    ),
    term(
        &["proposer"],
        "The Paxos node that begins a ballot, collects promises and proposes a value.",
        "paxos-single-decree",
    ),
    term(
        &["acceptor"],
        "The Paxos node that promises ballots and accepts proposals. It keeps both on its disk.",
        "paxos-acceptor-restart",
    ),
    term(
        &["zxid"],
        "The number of a ZooKeeper transaction: the epoch of its leader and a counter, as in 2.3.",
        "zab-vote-order-epoch-zxid-sid",
    ),
    term(
        &["DIFF", "TRUNC", "SNAP"],
        "How a ZooKeeper server gets the history of its leader: it receives what it lacks, removes \
         what the leader does not have, or receives the whole tree.",
        "zab-sync-strategies",
    ),
    term(
        &["observer"],
        "A ZooKeeper server that receives all transactions, but neither votes nor acknowledges.",
        "zab-observer-nonvoting",
    ),
    term(
        &["ephemeral node"],
        "A node of ZooKeeper's tree that is deleted when the session that created it ends.",
        "zab-session-failover",
    ),
    term(
        &["watch"],
        "A request of a ZooKeeper client to be told, once, that a node has changed.",
        "zab-watch-reconnect",
    ),
];
