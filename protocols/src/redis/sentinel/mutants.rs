//! Mutants: Sentinel with one bug each, which test the invariants.

use sim_engine::{Mutant, MutantClass, MutantInfo};

/// The quorum alone elects a leader.
pub const QUORUM_ELECTS: Mutant = Mutant("quorum-elects");
/// A majority alone elects a leader, even if the quorum is greater.
pub const IGNORE_QUORUM: Mutant = Mutant("ignore-quorum");
/// A vote is not on disk before the reply.
pub const FORGET_VOTE: Mutant = Mutant("forget-vote");
/// A Sentinel votes for several candidates in one epoch.
pub const VOTE_AGAIN: Mutant = Mutant("vote-again");
/// Answers of other Sentinels stay valid without a limit.
pub const KEEP_ANSWERS: Mutant = Mutant("keep-answers");
/// Sentinels that are down do not count as voters.
pub const COUNT_REACHABLE: Mutant = Mutant("count-reachable");
/// The offset is compared before the priority.
pub const OFFSET_FIRST: Mutant = Mutant("offset-first");
/// Of equal replicas the one with the largest run ID is selected.
pub const LARGEST_RUN_ID: Mutant = Mutant("largest-run-id");
/// A replica with priority 0 can be selected.
pub const PROMOTE_PRIORITY_0: Mutant = Mutant("promote-priority-0");
/// A replica that lost its master long ago can be selected.
pub const PROMOTE_STALE: Mutant = Mutant("promote-stale");
/// Only a replica that is still linked to its master can be selected.
pub(super) const REQUIRE_LINK: Mutant = Mutant("require-link");
/// A Sentinel accepts a configuration with an old epoch.
pub const ACCEPT_OLD_CONFIG: Mutant = Mutant("accept-old-config");
/// The new master is announced when it is selected.
pub const ANNOUNCE_EARLY: Mutant = Mutant("announce-early");
/// A second master is made a replica at once.
pub const CONVERT_EARLY: Mutant = Mutant("convert-early");
/// A Sentinel trusts its clock after a pause.
pub const IGNORE_TILT: Mutant = Mutant("ignore-tilt");
/// In the mode TILT a Sentinel still answers that the master is down.
pub const TILT_SAYS_DOWN: Mutant = Mutant("tilt-says-down");
/// All replicas synchronize with the new master at the same time.
pub const IGNORE_PARALLEL_SYNCS: Mutant = Mutant("ignore-parallel-syncs");
/// A Sentinel that voted for another one starts a failover itself.
pub const NO_PAUSE_AFTER_VOTE: Mutant = Mutant("no-pause-after-vote");
/// After an attempt, also one of another Sentinel, no second one begins.
pub const NEVER_RETRY: Mutant = Mutant("never-retry");
/// After a failover the old master is forgotten.
pub const FORGET_OLD_MASTER: Mutant = Mutant("forget-old-master");
/// A Sentinel votes in an epoch before that of its last vote.
pub const VOTE_IN_OLD_EPOCH: Mutant = Mutant("vote-in-old-epoch");
/// All Sentinels tick and retry at the same times, so that votes stay split.
pub const SAME_RANDOM_NUMBERS: Mutant = Mutant("same-random-numbers");
/// A replica can become ODOWN and cause a failover.
pub const ODOWN_FOR_REPLICAS: Mutant = Mutant("odown-for-replicas");
/// A Sentinel that is listed twice has two votes.
pub const COUNT_TWICE: Mutant = Mutant("count-twice");
/// A master restarts without the keys of its snapshot.
pub const EMPTY_RESTART: Mutant = crate::redis::mutants::EMPTY_RESTART;
/// A leader announces the new master in the old configuration epoch.
pub const EQUAL_CONFIG_EPOCHS: Mutant = Mutant("equal-config-epochs");
/// `SENTINEL RESET` keeps the other Sentinels.
pub const VANISHED_SENTINELS: Mutant = Mutant("vanished-sentinels");
/// Each answer of another Sentinel counts as agreement.
pub const ANY_ANSWER_AGREES: Mutant = Mutant("any-answer-agrees");
/// A Sentinel does not read the offset of a replica from `INFO`.
pub const IGNORE_OFFSET: Mutant = Mutant("ignore-offset");
/// A Sentinel forgets other Sentinels that are down.
pub const FORGET_DOWN_SENTINELS: Mutant = Mutant("forget-down-sentinels");
/// No instance becomes SDOWN.
pub(super) const OVERLOOK_SILENCE: Mutant = Mutant("overlook-silence");
/// TILT never ends.
pub(super) const ENDLESS_TILT: Mutant = Mutant("endless-tilt");
/// A candidate without enough votes never gives up.
pub(super) const ENDLESS_ELECTION: Mutant = Mutant("endless-election");
/// A leader never ends its failover.
pub(super) const ENDLESS_FAILOVER: Mutant = Mutant("endless-failover");
/// A promotion is sent without `CONFIG REWRITE`.
pub(super) const SKIP_REWRITE: Mutant = Mutant("skip-rewrite");
/// A Sentinel does not read the replicas of the master from `INFO`.
pub(super) const IGNORE_REPLICAS: Mutant = Mutant("ignore-replicas");
/// A Sentinel names its first master to clients, also after a failover.
pub(super) const NAME_FIRST_MASTER: Mutant = Mutant("name-first-master");
/// A Sentinel does not add the unknown sender of a hello message to its peers.
pub(super) const IGNORE_SENTINELS: Mutant = Mutant("ignore-sentinels");
/// A Sentinel adopts a configuration only from a direct message of another one.
pub(super) const IGNORE_RELAYED_CONFIG: Mutant = Mutant("ignore-relayed-config");
/// A Sentinel keeps the entry for the old address of another one with the same ID.
pub(super) const KEEP_OLD_ADDRESS: Mutant = Mutant("keep-old-address");
/// A Sentinel sends no `SCRIPT KILL` to a server that is down and replies `BUSY`.
pub(super) const NO_SCRIPT_KILL: Mutant = Mutant("no-script-kill");

/// All mutants, with the invariants that can detect them.
pub const ALL: &[MutantInfo] = &[
    bug(
        QUORUM_ELECTS,
        "the quorum alone elects a leader, without a majority",
        &["leader-has-majority", "one-leader-per-epoch"],
    ),
    bug(
        IGNORE_QUORUM,
        "a majority elects a leader, although the quorum is greater",
        &["leader-has-majority"],
    ),
    bug(
        FORGET_VOTE,
        "a Sentinel replies before its vote is on disk, and votes again after a restart",
        &["one-vote-per-epoch", "one-leader-per-epoch"],
    ),
    bug(
        VOTE_AGAIN,
        "a Sentinel votes for several candidates in one epoch",
        &["one-vote-per-epoch", "one-leader-per-epoch"],
    ),
    bug(
        KEEP_ANSWERS,
        "the answers of other Sentinels count for ODOWN without a time limit",
        &["odown-needs-quorum"],
    ),
    bug(
        COUNT_REACHABLE,
        "Sentinels that are down do not count for the majority",
        &["leader-has-majority", "one-leader-per-epoch"],
    ),
    bug(OFFSET_FIRST, "the offset is compared before replica-priority", &["replica-selection"]),
    bug(LARGEST_RUN_ID, "of equal replicas the largest run ID wins", &["replica-selection"]),
    bug(
        PROMOTE_PRIORITY_0,
        "a replica with replica-priority 0 can be promoted",
        &["replica-selection"],
    ),
    bug(
        PROMOTE_STALE,
        "a replica that lost its master long ago can be promoted",
        &["replica-selection"],
    ),
    bug(
        REQUIRE_LINK,
        "only a replica that is still linked to the failed master can be promoted",
        &["replica-selection"],
    ),
    bug(
        ACCEPT_OLD_CONFIG,
        "a Sentinel accepts a configuration with an old epoch",
        &["config-epoch-order"],
    ),
    bug(
        ANNOUNCE_EARLY,
        "the new master is announced before it is a master",
        &["promoted-before-announced"],
    ),
    bug(
        CONVERT_EARLY,
        "a second master is made a replica at once, without waiting for an explanation",
        &["patient-conversion"],
    ),
    bug(IGNORE_TILT, "a Sentinel trusts its clock after a pause", &["tilt-decides-nothing"]),
    bug(
        TILT_SAYS_DOWN,
        "in the mode TILT a Sentinel still answers that the master is down",
        &["tilt-decides-nothing"],
    ),
    bug(
        IGNORE_PARALLEL_SYNCS,
        "all replicas synchronize with the new master at the same time",
        &["parallel-syncs"],
    ),
    bug(
        NO_PAUSE_AFTER_VOTE,
        "a Sentinel that voted for another one starts a failover itself",
        &["failover-interval"],
    ),
    bug(
        NEVER_RETRY,
        "after a failed attempt no Sentinel starts a second one",
        &["failed-master-replaced", "sentinels-agree"],
    ),
    bug(FORGET_OLD_MASTER, "after a failover the old master is forgotten", &["sentinels-agree"]),
    bug(
        VOTE_IN_OLD_EPOCH,
        "a Sentinel votes in an epoch before that of its last vote",
        &["one-vote-per-epoch", "one-leader-per-epoch"],
    ),
    bug(
        SAME_RANDOM_NUMBERS,
        "all Sentinels tick and retry at the same times, so that votes stay split",
        &["failed-master-replaced"],
    ),
    bug(
        ODOWN_FOR_REPLICAS,
        "a replica can become ODOWN and cause a failover",
        &["odown-needs-quorum"],
    ),
    bug(COUNT_TWICE, "a Sentinel that is listed twice has two votes", &["leader-has-majority"]),
    bug(
        EMPTY_RESTART,
        "a master restarts without the keys of its snapshot",
        &["acknowledged-writes-survive", "equal-offset-equal-data"],
    ),
    bug(
        EQUAL_CONFIG_EPOCHS,
        "a leader announces the new master in the old configuration epoch",
        &["sentinels-agree", "config-epoch-order", "failed-master-replaced"],
    ),
    bug(
        VANISHED_SENTINELS,
        "Sentinels that are gone still count for the majority after SENTINEL RESET",
        &["failed-master-replaced"],
    ),
    bug(
        ANY_ANSWER_AGREES,
        "each answer of another Sentinel counts for ODOWN, also that the master is up",
        &["odown-needs-quorum"],
    ),
    bug(
        IGNORE_OFFSET,
        "a Sentinel does not read the offset of a replica from INFO",
        &["replica-selection"],
    ),
    bug(
        FORGET_DOWN_SENTINELS,
        "a Sentinel forgets other Sentinels that are down, which lowers the majority",
        &["leader-has-majority", "one-leader-per-epoch"],
    ),
    bug(
        OVERLOOK_SILENCE,
        "a Sentinel never considers an instance down",
        &["silence-is-noticed", "failed-master-replaced"],
    ),
    bug(ENDLESS_TILT, "a Sentinel never leaves the mode TILT", &["tilt-decides-nothing"]),
    bug(ENDLESS_ELECTION, "a candidate without enough votes never gives up", &["failovers-end"]),
    bug(
        ENDLESS_FAILOVER,
        "a leader never ends its failover, although the promoted replica replies",
        &["failovers-end", "failed-master-replaced"],
    ),
    bug(
        SKIP_REWRITE,
        "a replica is promoted without CONFIG REWRITE, and restarts as a replica",
        &["sentinels-agree", "failed-master-replaced"],
    ),
    bug(
        IGNORE_REPLICAS,
        "after SENTINEL RESET, the replicas that the master lists are not discovered again",
        &["sentinels-agree", "failed-master-replaced"],
    ),
    bug(
        NAME_FIRST_MASTER,
        "a Sentinel names its first master to clients, also after a failover",
        &["operations-succeed", "requests-answered"],
    ),
    bug(
        IGNORE_SENTINELS,
        "a Sentinel does not discover other Sentinels from their hello messages",
        &["monitoring-resumes", "failed-master-replaced", "sentinels-agree"],
    ),
    bug(
        IGNORE_RELAYED_CONFIG,
        "a Sentinel adopts no configuration from a hello message that a server relays",
        &["monitoring-resumes", "failed-master-replaced", "sentinels-agree"],
    ),
    bug(
        KEEP_OLD_ADDRESS,
        "a Sentinel counts another one twice after a change of its address alone",
        &["monitoring-resumes", "failed-master-replaced"],
    ),
    bug(
        NO_SCRIPT_KILL,
        "a Sentinel sends no SCRIPT KILL to a server that is down and replies BUSY",
        &["silence-is-noticed"],
    ),
];

const fn bug(mutant: Mutant, about: &'static str, violates: &'static [&'static str]) -> MutantInfo {
    MutantInfo { mutant, about, class: MutantClass::Bug, violates }
}
