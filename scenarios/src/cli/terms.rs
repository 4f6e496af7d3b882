//! The terms and faults that the program's output uses, one sentence each.

use partitura::file::RECOVERY_ACTIONS;
use sim_engine::Fault;

use super::index::plain;

/// A term of the field.
#[derive(Clone, Copy, Debug)]
pub(super) struct Term {
    /// Its names, the usual one first.
    pub(super) names: &'static [&'static str],
    pub(super) about: &'static str,
    /// A scenario that shows it.
    pub(super) scenario: &'static str,
}

const fn term(names: &'static [&'static str], about: &'static str, scenario: &'static str) -> Term {
    Term { names, about, scenario }
}

/// All terms: Raft, atomic commit, quorum stores, consistency, then the words of reports.
pub(super) const ALL: &[Term] = &[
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
        "A period without elections, in which the leader may answer reads alone. It depends on \
         clocks.",
        "raft-read-paths@lease",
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
    term(
        &["two-phase commit", "2pc"],
        "An atomic commit protocol: the coordinator collects votes, then sends the decision.",
        "txn2-commit-and-abort",
    ),
    term(
        &["three-phase commit", "3pc"],
        "Two-phase commit with one more phase, so that a crash does not block it.",
        "txn3-coordinator-crash",
    ),
    term(
        &["coordinator"],
        "The node that collects the votes for a transaction and decides it.",
        "txn2-coordinator-crash",
    ),
    term(
        &["participant"],
        "A node with data of a transaction. It votes, and it follows the decision.",
        "txn2-participant-crash",
    ),
    term(
        &["in doubt", "blocked", "uncertain"],
        "The state of a participant between its yes vote and the decision. It keeps its locks.",
        "txn2-coordinator-crash-blocks-locks",
    ),
    term(
        &["pre-commit", "pre-committed"],
        "The third phase: a participant that is pre-committed has learned that all votes are yes.",
        "txn3-coordinator-crash",
    ),
    term(
        &["termination protocol", "cooperative termination"],
        "The exchange by which participants in doubt reach a decision without the coordinator.",
        "txn2-backup-coordinator-decides@cooperative",
    ),
    term(
        &["presumed abort", "presumed commit"],
        "The decision that a coordinator reports for a transaction without a log record.",
        "txn2-coordinator-crash@presumed-abort",
    ),
    term(
        &["last agent"],
        "The participant that receives the decision from the coordinator instead of voting.",
        "txn2-last-agent",
    ),
    term(
        &["deadlock"],
        "Transactions wait for the locks of each other. One of them must be aborted.",
        "txn2-deadlock",
    ),
    term(
        &["W", "R", "read quorum", "write quorum"],
        "The number of replicas that must acknowledge a write (W) or reply to a read (R).",
        "quorum-nwr-basic",
    ),
    term(
        &["write-back", "ABD"],
        "A read writes the value that it found to a quorum before it returns it.",
        "quorum-abd-write-back",
    ),
    term(
        &["regular register", "regularity"],
        "A read returns the last complete write or a concurrent one. Two reads may disagree.",
        "quorum-new-old-inversion",
    ),
    term(
        &["write all read one", "WARO"],
        "Each write needs all replicas, so that one reply is enough for a read.",
        "waro-availability",
    ),
    term(
        &["last writer wins", "LWW"],
        "The write with the highest timestamp replaces all others, also concurrent ones.",
        "quorum-concurrent-writers",
    ),
    term(
        &["siblings", "vector clock"],
        "Versions of a key whose writers did not see each other. The store keeps all of them.",
        "dyn-vector-clock-siblings",
    ),
    term(
        &["read repair"],
        "After a read, the replicas that replied with an older version get the latest one.",
        "dyn-read-repair",
    ),
    term(
        &["sloppy quorum", "hinted handoff", "hint"],
        "Another server acknowledges a write for a replica that is down, and delivers it later.",
        "dyn-sloppy-quorum-hinted-handoff",
    ),
    term(
        &["anti-entropy", "Merkle tree"],
        "Replicas compare hashes of their keys in the background and exchange what differs.",
        "dyn-merkle-anti-entropy",
    ),
    term(
        &["tombstone"],
        "The mark of a deleted key, so that replicas which missed the deletion do not restore it.",
        "dyn-deleted-key-resurrects",
    ),
    term(
        &["SDOWN"],
        "The opinion of one Redis Sentinel that a server is down, because it does not reply.",
        "sen-sdown-to-odown",
    ),
    term(
        &["ODOWN"],
        "The quorum of Redis Sentinels considers the master down. A failover may begin.",
        "sen-sdown-to-odown",
    ),
    term(
        &["PFAIL"],
        "The opinion of one node of Redis Cluster that a peer is down. A majority makes it FAIL.",
        "rcl-pfail-to-fail",
    ),
    term(
        &["hash slot"],
        "One of the 16,384 parts into which Redis Cluster divides the keys.",
        "rcl-slots-assign-and-coverage",
    ),
    term(
        &["TILT"],
        "The mode of a Redis Sentinel whose clock jumped: it decides nothing for 30 s.",
        "sen-tilt",
    ),
    term(
        &["linearizable", "linearizability"],
        "Each operation takes effect at one moment between its request and its reply.",
        "raft-read-paths",
    ),
    term(
        &["unknown", "info"],
        "The outcome of an operation without a reply: it may or may not take effect.",
        "split-brain",
    ),
    term(
        &["invariant", "violated"],
        "A condition that must hold in every state. It is checked after every step.",
        "raft-figure8-indirect-commit@without-the-rule",
    ),
    term(
        &["not exercised"],
        "The run contained no situation in which the invariant could have been violated.",
        "split-brain",
    ),
    term(
        &["suspended"],
        "The faults exceed what the protocol tolerates, so the invariant is not judged.",
        "raft-fault-budget",
    ),
    term(
        &["mutant"],
        "A protocol with one intentional bug, to check that the invariants detect it.",
        "raft-vote-survives-crash@without-a-vote-on-disk",
    ),
    term(
        &["replication ID", "replid"],
        "The name of a history of writes in Redis. A promoted replica begins a new one.",
        "rrep-replica-restart-and-replid2",
    ),
    term(
        &["backlog"],
        "The end of a Redis master's replication stream, kept for replicas that reconnect.",
        "rrep-partial-resync-or-full",
    ),
    term(&["chaos"], "Random faults, drawn from the seed.", "raft-chaos"),
];

/// The faults that a step can inject, each with a description.
pub(super) fn faults() -> impl Iterator<Item = (&'static str, &'static str)> {
    Fault::words().into_iter().filter(|(word, _)| !RECOVERY_ACTIONS.contains(word))
}

/// The term with this name or alias.
pub(super) fn find(name: &str) -> Option<&'static Term> {
    let name = plain(name);
    ALL.iter().find(|term| term.names.iter().any(|other| plain(other) == name))
}

/// All names of the term with this name, in the form of protocol names, too.
pub(super) fn aliases(name: &str) -> Vec<&'static str> {
    let protocol = match plain(name).as_str() {
        "2pc" | "two phase commit" => Some("two-phase-commit"),
        "3pc" | "three phase commit" => Some("three-phase-commit"),
        _ => None,
    };
    find(name).into_iter().flat_map(|term| term.names).copied().chain(protocol).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn names_are_unique_and_their_scenarios_exist() {
        let names: Vec<String> =
            ALL.iter().flat_map(|term| term.names).map(|name| plain(name)).collect();
        assert_eq!(names.iter().collect::<BTreeSet<_>>().len(), names.len());
        for term in ALL {
            assert!(crate::scenario::Scenario::load(term.scenario).is_ok(), "{}", term.scenario);
        }
    }

    #[test]
    fn every_drawn_fault_is_explained() {
        for kind in sim_engine::ChaosKind::ALL {
            let name = if kind.name() == "kill-process" { "crash" } else { kind.name() };
            assert!(faults().any(|(fault, _)| fault == name), "{name}");
        }
    }
}
