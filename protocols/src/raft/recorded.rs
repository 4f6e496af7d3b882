//! The comparison of Raft with recordings of etcd 3.4.

use sim_engine::EdgeBy::{CauseNames, EachOther, EffectNames, SameNode};
use sim_engine::{Recorded, RecordedEdge};

/// Recordings of etcd, compared with the profile `etcd`.
pub(super) const ETCD: Recorded = Recorded {
    system: "etcd",
    settings: &[("profile", r#""etcd""#)],
    member: r#"{"server": {}}"#,
    client: r#"{"client": {
        "contact": "{contact}", "retry": "{retry}", "give_up": "{give_up}",
        "keeps_contact": {keeps}, "serializable": {stale}
    }}"#,
    // The log of a new cluster starts with one entry of term 1 per member.
    disk: r#"{"term": 1, "log": [{each:1}]}"#,
    ticks_by: Some(("tick", "heartbeat-interval")),
    leads_by: "election",
    commands: &[("move-leader to ", r#"{"transfer": {"to": "{}"}}"#)],
    kinds: &[
        "became-follower",
        "became-pre-candidate",
        "became-candidate",
        "became-leader",
        "election-timeout",
        "vote-request",
        "prevote-request",
        "vote-cast",
        "prevote-cast",
        "vote-rejected",
        "prevote-rejected",
        "vote-reply",
        "prevote-reply",
        "vote-tally",
        "prevote-tally",
        "election-ignored-lease",
        "leader-elected",
        "leader-lost",
        "leader-changed",
        "transfer",
        "stepped-down",
        "message-higher-term",
        "message-lower-term",
    ],
    edges: &[
        edge("vote-request", "vote-cast", EachOther("to"), &["term", "log"]),
        // A PreVote does not change terms, so candidate and voter can be in different ones. Both
        // facts contain the candidate's log.
        edge("prevote-request", "prevote-cast", EachOther("to"), &["log"]),
        RecordedEdge {
            when: &[("granted", "yes")],
            ..edge("vote-cast", "vote-reply", CauseNames("to"), &["term"])
        },
        RecordedEdge {
            when: &[("granted", "yes")],
            ..edge("prevote-cast", "prevote-reply", CauseNames("to"), &[])
        },
        edge("vote-cast", "became-leader", CauseNames("to"), &["term"]),
        edge("became-candidate", "became-leader", SameNode, &["term"]),
        edge("became-leader", "leader-elected", EffectNames("leader"), &["term"]),
    ],
    moments: &[
        "election-timeout",
        "became-candidate",
        "became-leader",
        "leader-elected",
        "leader-lost",
        "stepped-down",
        "message-higher-term",
        "transfer",
    ],
    counted: &[
        "became-leader",
        "vote-cast",
        "vote-rejected",
        "prevote-cast",
        "prevote-rejected",
        "election-ignored-lease",
        "stepped-down",
        "transfer",
    ],
    leads: "became-leader",
    epoch: "term",
    replay: None,
};

const fn edge(
    from: &'static str,
    to: &'static str,
    by: sim_engine::EdgeBy,
    same: &'static [&'static str],
) -> RecordedEdge {
    RecordedEdge { from, to, by, same, when: &[] }
}
