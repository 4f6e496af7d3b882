//! Mutants: a cluster with one bug each. Several of them were bugs of Redis.

use sim_engine::{Mutant, MutantClass, MutantInfo};

use crate::kit::bug;

pub(super) const SILENT_REPLICA: Mutant = Mutant("silent-replica");
pub(super) const NO_PFAIL_IN_GOSSIP: Mutant = Mutant("no-pfail-in-gossip");
pub(super) const COUNT_REPLICA_REPORTS: Mutant = Mutant("count-replica-reports");
pub(super) const KEEP_REPORTS: Mutant = Mutant("keep-reports");
pub(super) const ONE_REPORT: Mutant = Mutant("one-report");
pub(super) const FORGET_VOTE: Mutant = Mutant("forget-vote");
pub(super) const VOTE_AGAIN_AT_ONCE: Mutant = Mutant("vote-again-at-once");
pub(super) const VOTE_FOR_OLD_CLAIM: Mutant = Mutant("vote-for-old-claim");
pub(super) const EPOCH_OF_OLD_MASTER: Mutant = Mutant("epoch-of-old-master");
pub(super) const KEEP_UNCLAIMED: Mutant = Mutant("keep-unclaimed");
pub(super) const KEEP_COLLISION: Mutant = Mutant("keep-collision");
pub(super) const REUSE_VOTES: Mutant = Mutant("reuse-votes");
pub(super) const MINORITY_SERVES: Mutant = Mutant("minority-serves");
pub(super) const NO_REJOIN_DELAY: Mutant = Mutant("no-rejoin-delay");
pub(super) const IGNORE_RANK: Mutant = Mutant("ignore-rank");
pub(super) const RANK_COUNTS_TIES: Mutant = Mutant("rank-counts-ties");
pub(super) const IGNORE_DATA_AGE: Mutant = Mutant("ignore-data-age");
pub(super) const EPOCH_AFTER_ELECTION: Mutant = Mutant("epoch-after-election");
pub(super) const SLOTLESS_VOTES: Mutant = Mutant("slotless-votes");
pub(super) const PFAIL_UNCOVERS: Mutant = Mutant("pfail-uncovers");
pub(super) const STICKY_ASKING: Mutant = Mutant("sticky-asking");
pub(super) const ASK_UPDATES_MAP: Mutant = Mutant("ask-updates-map");
pub(super) const NO_ASK: Mutant = Mutant("no-ask");
pub(super) const SERVE_WITHOUT_ASKING: Mutant = Mutant("serve-without-asking");
pub(super) const KEEP_LOST_KEYS: Mutant = Mutant("keep-lost-keys");
pub(super) const LOST_KEYS_NOT_PROPAGATED: Mutant = Mutant("lost-keys-not-propagated");
pub(super) const LAST_BRACE: Mutant = Mutant("last-brace");
pub(super) const DEMOTE_WITH_SLOTS: Mutant = Mutant("demote-with-slots");
pub(super) const FOLLOW_ITSELF: Mutant = Mutant("follow-itself");
pub(super) const FUTURE_PONGS: Mutant = Mutant("future-pongs");
pub(super) const CLOSE_EARLY: Mutant = Mutant("close-early");
pub(super) const DATA_AGE_RESET: Mutant = Mutant("data-age-reset");
pub(super) const IGNORE_OFFSETS: Mutant = Mutant("ignore-offsets");
pub(super) const VOTE_DELAY_PER_REPLICA: Mutant = Mutant("vote-delay-per-replica");
pub(super) const WIN_AMONG_REACHABLE: Mutant = Mutant("win-among-reachable");
pub(super) const FAIL_AMONG_REACHABLE: Mutant = Mutant("fail-among-reachable");
pub(super) const KEEP_FAIL: Mutant = Mutant("keep-fail");
pub(super) const KEEP_OLD_LINK: Mutant = Mutant("keep-old-link");
pub(super) const REDIAL_ENDS_SILENCE: Mutant = Mutant("redial-ends-silence");
pub(super) const TRYAGAIN_FOR_ASK: Mutant = Mutant("tryagain-for-ask");
pub(super) const IGNORE_ASKING: Mutant = Mutant("ignore-asking");
pub(super) const IGNORE_NEW_NODES: Mutant = Mutant("ignore-new-nodes");
pub(super) const IGNORE_NEW_ADDRESSES: Mutant = Mutant("ignore-new-addresses");
pub(super) const ENDLESS_PAUSE: Mutant = Mutant("endless-pause");
pub(super) const NO_SECOND_ELECTION: Mutant = Mutant("no-second-election");
pub(super) const NO_CATCH_UP: Mutant = Mutant("no-catch-up");
pub(super) const COLLIDE_WITH_REPLICA: Mutant = Mutant("collide-with-replica");
pub(super) const DEMOTE_EMPTY_MASTER: Mutant = Mutant("demote-empty-master");
pub(super) const UNVERIFIED_KEYS: Mutant = Mutant("unverified-keys");
pub(super) const IGNORE_BAN: Mutant = Mutant("ignore-ban");
pub(super) const REPLICA_SERVES_READS: Mutant = Mutant("replica-serves-reads");
pub(super) const SILENT_NEW_LINK: Mutant = Mutant("silent-new-link");
pub(super) const UPDATE_WITHOUT_SLOTS: Mutant = Mutant("update-without-slots");

/// All mutants, with the invariants that can detect them.
pub const ALL: &[MutantInfo] = &[
    bug(
        SILENT_REPLICA,
        "a replica that marks FAIL does not broadcast it, as in older Redis Clusters",
        &["fail-is-broadcast"],
    ),
    bug(
        NO_PFAIL_IN_GOSSIP,
        "gossip contains a suspected node only if it is drawn",
        &["failure-detected"],
    ),
    bug(COUNT_REPLICA_REPORTS, "failure reports of replicas count", &["fail-needs-majority"]),
    bug(KEEP_REPORTS, "failure reports never expire", &["fail-needs-majority"]),
    bug(ONE_REPORT, "one failure report is enough for FAIL", &["fail-needs-majority"]),
    bug(FORGET_VOTE, "a restarted master has lost the epoch of its vote", &["vote-uniqueness"]),
    bug(
        VOTE_AGAIN_AT_ONCE,
        "a master votes about the same master again without a delay",
        &["no-vote-after-failover"],
    ),
    bug(
        VOTE_FOR_OLD_CLAIM,
        "a master votes for a replica whose slots have a newer owner",
        &["no-vote-after-failover"],
    ),
    bug(
        EPOCH_OF_OLD_MASTER,
        "a promoted replica has the epoch of its old master",
        &["one-owner-per-epoch", "winner-has-majority"],
    ),
    bug(
        KEEP_UNCLAIMED,
        "a node keeps and spreads an owner that no longer claims the slot",
        &["views-converge"],
    ),
    bug(
        KEEP_COLLISION,
        "two masters keep the same configuration epoch",
        &["config-epochs-differ", "views-converge"],
    ),
    bug(
        REUSE_VOTES,
        "a replica wins a second failover with the votes of the first one",
        &["winner-has-majority"],
    ),
    bug(MINORITY_SERVES, "a master in a minority continues to serve commands", &["minority-stops"]),
    bug(
        NO_REJOIN_DELAY,
        "a master serves commands as soon as it reaches a majority again",
        &["minority-stops"],
    ),
    bug(
        IGNORE_RANK,
        "the delay of an election does not depend on the offset",
        &["freshest-replica-first"],
    ),
    bug(
        RANK_COUNTS_TIES,
        "replicas with the same offset increase the rank",
        &["freshest-replica-first"],
    ),
    bug(
        IGNORE_DATA_AGE,
        "a replica starts an election however old its data is",
        &["freshest-replica-first"],
    ),
    bug(
        EPOCH_AFTER_ELECTION,
        "a winner takes the next epoch instead of that of its election",
        &["winner-has-majority"],
    ),
    bug(SLOTLESS_VOTES, "votes of masters without slots count", &["winner-has-majority"]),
    bug(
        PFAIL_UNCOVERS,
        "the slots of a master with PFAIL count as not served",
        &["minority-stops"],
    ),
    bug(STICKY_ASKING, "ASKING applies to all later commands of a client", &["keys-at-owner"]),
    bug(ASK_UPDATES_MAP, "a client treats ASK like MOVED", &["ask-keeps-slot-map"]),
    bug(NO_ASK, "the source of a migration serves keys that it no longer has", &["keys-at-owner"]),
    bug(
        SERVE_WITHOUT_ASKING,
        "the target of a migration serves commands without ASKING",
        &["keys-at-owner"],
    ),
    bug(KEEP_LOST_KEYS, "a master keeps the keys of a slot that it has lost", &["keys-at-owner"]),
    MutantInfo {
        mutant: LOST_KEYS_NOT_PROPAGATED,
        about: "replicas keep the keys of a slot that their master has lost, as in Redis 7.0",
        class: MutantClass::ExpectedFinding,
        violates: &["keys-at-owner"],
    },
    bug(LAST_BRACE, "a hash tag ends at the last closing brace", &["keys-at-owner"]),
    bug(
        DEMOTE_WITH_SLOTS,
        "a master that loses one of its slots becomes a replica",
        &["views-converge"],
    ),
    bug(
        FOLLOW_ITSELF,
        "a new master copies the role of its old master and follows itself",
        &["views-converge"],
    ),
    bug(
        FUTURE_PONGS,
        "a node accepts the time of a pong that lies in the future",
        &["failure-detected"],
    ),
    bug(
        CLOSE_EARLY,
        "the resharding tool assigns the slot after the first batch of keys",
        &["resharding-keeps-keys"],
    ),
    bug(
        DATA_AGE_RESET,
        "the data of a replica counts as recent after a change of its master",
        &["freshest-replica-first"],
    ),
    bug(
        IGNORE_OFFSETS,
        "a candidate disregards the offsets that other replicas have sent",
        &["freshest-replica-first"],
    ),
    bug(
        VOTE_DELAY_PER_REPLICA,
        "the delay after a vote does not apply to other replicas of the same master",
        &["no-vote-after-failover"],
    ),
    bug(
        WIN_AMONG_REACHABLE,
        "a majority of the reachable masters is enough for an election",
        &["winner-has-majority"],
    ),
    bug(
        FAIL_AMONG_REACHABLE,
        "a majority of the reachable masters is enough for FAIL",
        &["fail-needs-majority"],
    ),
    bug(
        REDIAL_ENDS_SILENCE,
        "the timeout of a ping begins again with each new connection",
        &["minority-stops", "failure-detected"],
    ),
    bug(KEEP_FAIL, "a node keeps FAIL when it replies again", &["members-rejoin"]),
    bug(
        KEEP_OLD_LINK,
        "a replica changes its master only in its table of nodes",
        &["members-rejoin"],
    ),
    bug(
        TRYAGAIN_FOR_ASK,
        "the source of a migration replies TRYAGAIN instead of ASK",
        &["tryagain-needs-several-keys", "operations-succeed"],
    ),
    bug(
        IGNORE_ASKING,
        "the target of a migration redirects a command despite ASKING",
        &["operations-succeed"],
    ),
    bug(IGNORE_NEW_NODES, "gossip adds no node to the table", &["views-converge"]),
    bug(
        IGNORE_NEW_ADDRESSES,
        "gossip corrects no address in the table",
        &["views-converge", "members-rejoin"],
    ),
    bug(
        ENDLESS_PAUSE,
        "a master delays writes forever if a manual failover times out",
        &["requests-answered", "operations-succeed"],
    ),
    bug(
        NO_SECOND_ELECTION,
        "a replica that has lost an election begins no other one",
        &["failed-master-replaced"],
    ),
    bug(
        NO_CATCH_UP,
        "a manual failover does not wait until the replica has the writes of its master",
        &["acknowledged-writes-survive"],
    ),
    bug(
        COLLIDE_WITH_REPLICA,
        "the epoch in the packet of a replica counts as a collision",
        &["changes-have-causes"],
    ),
    bug(
        DEMOTE_EMPTY_MASTER,
        "a master without slots follows any new claim",
        &["changes-have-causes"],
    ),
    bug(
        UNVERIFIED_KEYS,
        "a restarted master does not compare its keys with its slots",
        &["keys-at-owner"],
    ),
    bug(
        IGNORE_BAN,
        "gossip adds a node again right after CLUSTER FORGET",
        &["tables-follow-messages"],
    ),
    bug(
        REPLICA_SERVES_READS,
        "a replica serves reads without READONLY",
        &["replies-follow-tables"],
    ),
    bug(
        SILENT_NEW_LINK,
        "a node does not repeat an unanswered ping on a new connection",
        &["members-rejoin"],
    ),
    bug(
        UPDATE_WITHOUT_SLOTS,
        "a node takes the epoch of an UPDATE, but not its slots",
        &["views-converge", "tables-follow-messages"],
    ),
];
