//! The most frequent sentences with a duration or a count, and how a trace yields that number.
//!
//! The numbers come from messages, timers, writes and states, never from the fact of the sentence.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::trace::{Event, MILLI, count, nanos};
use super::{Words, time};

/// The true values; `None` if the event is not the one that the sentence tells.
type Found = Option<RangeInclusive<u64>>;
type Recompute = fn(Event<'_>, &Words<'_>) -> Found;

/// A kind of sentence.
pub(super) struct Claim {
    /// Its begin. The number is in `{count}` or in `{time}`.
    pub(super) wording: &'static str,
    /// The names of the events that it can tell; none if it is about the whole run.
    pub(super) events: &'static [&'static str],
    pub(super) recompute: Recompute,
}

const fn claim(
    wording: &'static str,
    events: &'static [&'static str],
    recompute: Recompute,
) -> Claim {
    Claim { wording, events, recompute }
}

const REPEATED: &[&str] = &["fact", "fault-began", "fault-ended", "started"];

pub(super) const CLAIMS: &[Claim] = &[
    // All systems.
    claim("{} is paused for {time}.", &["fault-began"], |event, _| {
        let end = event.onward().find(|end| end.field("began") == event.field("id"))?;
        Some(exactly(end.at() - event.at()))
    }),
    claim("{} its memory and {count} unsynced", &["crashed"], |event, _| {
        let since_sync = event.earlier().take_while(|other| {
            let is_forced = other.field("forced").as_bool() == Some(true);
            !is_forced && !["synced", "started"].contains(&other.name())
        });
        Some(exactly(count(since_sync.filter(|other| other.name() == "written"))))
    }),
    claim("The longest outage of {} took {time}.", &[], longest_outage),
    claim("This has lasted since {time}.", &[], |end, _| {
        let mut leading = end.run().filter(|it| it.field("leads").as_bool() == Some(true));
        let last = leading.rfind(|it| !it.leads() || is_of_start(*it))?;
        Some(exactly(last.at()))
    }),
    claim("This happens {count} times, last at {last}.", REPEATED, repetitions),
    claim(
        "From here on, there are {count} such events, the last at {last}.",
        REPEATED,
        repetitions,
    ),
    claim("The timing depends on timeout {time}.", &["fact"], last_timer),
    // Raft, ZAB and Dynamo.
    claim("{} granted no vote for {time}, so it starts an", &["election-timeout"], without_contact),
    claim(
        "{} granted no vote for {time}, so it starts a Pre",
        &["election-timeout"],
        without_contact,
    ),
    claim("{} has {count} of {} votes and becomes leader", &["became-leader"], |event, _| {
        Some(exactly(1 + event.senders("became-candidate", |sent| sent.text("label") == "vote")))
    }),
    claim("{count} of {} voters, a majority, {} index {index}.", &["committed"], |event, words| {
        let index = words["index"].parse().ok()?;
        Some(exactly(1 + event.senders("became-leader", |sent| confirms(sent, index))))
    }),
    claim("In the last {time}, no majority has replied", &["stepped-down"], |event, _| {
        Some(silence(event, |sent| sent.text("kind").ends_with("Reply")))
    }),
    claim("{count} of {} servers acknowledge {zxid} (", &["committed"], |event, words| {
        let ack = format!("ACK {}", words["zxid"]);
        Some(exactly(1 + event.senders("started", |sent| sent.text("label") == ack)))
    }),
    claim("{count} of {} replicas acknowledge {}: the put", &["put-completed"], |event, _| {
        let request = event.earlier().find(|sent| sent.text("kind") == "Store")?;
        let replies = event.senders("started", |sent| {
            sent.text("kind") == "StoreReply" && sent.at() > request.at()
        });
        Some(exactly(1 + replies))
    }),
    // Redis and Sentinel.
    claim("{} has loaded a {count}-key snapshot.", &["rdb-loaded"], |event, _| {
        event.row("keys").map(exactly)
    }),
    claim("redis{} continue at offset {offset} and sends it {count} bytes", &["continue"], backlog),
    claim("{} no valid reply from {peer} for {time}: SDOWN", &["+sdown"], |event, words| {
        let peer = words["peer"];
        Some(silence(event, |sent| sent.node() == peer && sent.text("label").contains("PONG")))
    }),
    claim("{} counts as down for {count} of the Sentinels", &["+odown"], |event, _| {
        Some(exactly(1 + event.senders("+sdown", |sent| sent.text("label").starts_with("down"))))
    }),
    claim("{} has {count} of {} votes and leads the failover", &["+elected-leader"], |event, _| {
        let votes = event.senders("+try-failover", |sent| {
            let vote = sent.previous("+vote-for-leader").map_or("", |vote| vote.text("details"));
            sent.text("label").ends_with(", vote") && vote.starts_with(event.node())
        });
        Some(exactly(1 + votes))
    }),
    // Redis Cluster.
    claim("{} has waited {time} for a reply from {} and marks it PFAIL", &["pfail"], without_pong),
    claim("The timing depends on cluster-node-timeout {time}.", &["pfail"], without_pong),
    claim("{count} of {} masters suspect {}: {} marks it FAIL", &["fail"], |event, _| {
        Some(exactly(suspecting_masters(event)))
    }),
    claim("Gossip from {}: {count} of {} masters suspect", &["fail-report"], |event, _| {
        // The suspicion of another master can still be on its way.
        Some(1..=suspecting_masters(event))
    }),
    claim("{} delays its election by {time}.", &["election-scheduled"], election_delay),
    claim("{} has {count} of {} votes and owns slots", &["election-won"], |event, _| {
        Some(exactly(event.senders("election-started", |sent| sent.text("kind") == "AuthAck")))
    }),
    claim("{} reaches {count} of {} masters with slots", &["cluster-state-fail"], |event, _| {
        let since = event.at() - NODE_TIMEOUT;
        let others = event.senders("started", |sent| sent.at() > since && sent.leads());
        Some(exactly(u64::from(event.leads()) + others))
    }),
    // Atomic commit.
    claim("The timing depends on vote_timeout {time}.", &["fact"], last_timer),
    claim("{} in doubt about {} for {time} and requests", &["in-doubt"], |event, _| {
        Some(exactly(event.at() - event.previous("prepared")?.at()))
    }),
    claim("{} has waited {time} for the next step of {} and takes", &["took-over"], |event, _| {
        Some(silence(event, |sent| sent.text("kind") == "PreCommit"))
    }),
    // Primary-backup.
    claim("{} acknowledges {} with {count} of {} copies", &["acknowledged"], |event, _| {
        let write = event.previous("written")?;
        let acks =
            event.senders("started", |sent| sent.text("kind") == "Ack" && sent.at() > write.at());
        Some(exactly(1 + acks))
    }),
    claim("{} not heard from {peer} for {time} on its", &["primary-timed-out"], |event, words| {
        Some(silence(event, |sent| sent.node() == words["peer"]))
    }),
    claim("The lease of {} ends after {time} on its clock", &["lease-expired"], |event, _| {
        // The term begins with the request. A paused node notices its end late.
        let grant = event.last_arrival(|sent| sent.text("kind") == "Grant")?.sending()?;
        let request = grant.follow("cause")?.sending()?;
        Some(0..=event.at() - request.at())
    }),
];

/// That of Redis Cluster in a short script.
const NODE_TIMEOUT: u64 = 1_000 * MILLI;

const fn exactly(value: u64) -> RangeInclusive<u64> {
    value..=value
}

fn is_of_start(event: Event<'_>) -> bool {
    event.follow("cause").is_some_and(|cause| cause.name() == "started")
}

/// "No reply for 1 s" is true if the last one is at least that old.
fn silence<'t>(event: Event<'t>, is_meant: impl Fn(Event<'t>) -> bool) -> RangeInclusive<u64> {
    0..=event.at() - event.last_arrival(is_meant).map_or(0, Event::at)
}

fn without_pong(event: Event<'_>, _: &Words<'_>) -> Found {
    let peer = event.peer()?;
    Some(silence(event, |sent| sent.node() == peer && sent.text("kind") == "BusPong"))
}

/// A pause or a random share makes a timer longer than its setting.
fn last_timer(event: Event<'_>, _: &Words<'_>) -> Found {
    Some(0..=nanos(event.previous("timer-fired")?.field("waited_ms").as_f64()?))
}

/// An outage lasts at least as long as the slowest operation, and lies within all operations.
fn longest_outage(end: Event<'_>, _: &Words<'_>) -> Found {
    let mut slowest = 0;
    for reply in end.run().filter(|event| event.name() == "finished") {
        let call = reply.earlier().find(|call| call.field("op") == reply.field("op"))?;
        slowest = slowest.max(reply.at() - call.at());
    }
    let first = end.run().find(|event| event.name() == "invoked")?;
    let last = end.run().rfind(|event| event.name() == "finished")?;
    Some(slowest..=last.at() - first.at())
}

fn repetitions(first: Event<'_>, words: &Words<'_>) -> Found {
    let alike = first.onward().filter(|other| {
        let is_same = match first.name() {
            "fault-began" => other.field("fault") == first.field("fault"),
            // Its sentence also names the sender of the gossip.
            "fail-report" => other.detail("from") == first.detail("from"),
            _ => true,
        };
        other.name() == first.name() && other.peer() == first.peer() && is_same
    });
    let times: Vec<u64> = alike.map(Event::at).collect();
    let last = time(words["last"])?;
    let position = times.iter().rposition(|at| at.abs_diff(last) <= MILLI / 2)?;

    // These count the entries of one operation, which a commit does not name in the trace.
    if ["entry-appended", "committed"].contains(&first.name()) {
        return Some(2..=count(&times[..=position]));
    }
    (position + 1 == times.len()).then(|| exactly(count(&times)))
}

/// The time since a Raft server has started, led, voted, or heard from a leader.
fn without_contact(event: Event<'_>, _: &Words<'_>) -> Found {
    let contact = event.earlier().find(|other| {
        let own_term = || other.previous("state-changed")?.field("epoch").as_u64();
        let is_of_leader = other.sending().is_some_and(|sent| {
            ["AppendEntries", "Heartbeat"].contains(&sent.text("kind"))
                && sent.field("epoch").as_u64() >= own_term()
        });
        let has_voted = other.name() == "sent" && other.text("label") == "vote";
        let has_led = other.name() == "state-changed" && other.leads();
        is_of_leader || has_voted || has_led || other.name() == "started"
    })?;
    Some(exactly(event.at() - contact.at()))
}

/// True for the acknowledgment of a follower whose log has this index.
fn confirms(sent: Event<'_>, index: u64) -> bool {
    if sent.text("kind") != "AppendEntriesReply" || sent.text("label") != "ack" {
        return false;
    }
    let log = sent.previous("viewed").and_then(|view| view.field("cells").as_array());
    log.into_iter().flatten().any(|entry| entry["index"] == index)
}

/// Only outside a cluster does the state of a server have its offset.
fn backlog(event: Event<'_>, words: &Words<'_>) -> Found {
    let next = event.row("offset")? + 1;
    next.checked_sub(words["offset"].parse().ok()?).map(exactly)
}

fn suspecting_masters(event: Event<'_>) -> u64 {
    let suspicions = event.run().filter(|other| other.name() == "pfail");
    let so_far =
        suspicions.filter(|other| other.peer() == event.peer() && other.at() <= event.at());
    count(so_far.filter(|other| other.leads()).map(Event::node).collect::<BTreeSet<_>>())
}

/// The election begins with the first tick after the delay.
fn election_delay(event: Event<'_>, _: &Words<'_>) -> Found {
    const TICK_MAX: u64 = 110 * MILLI;
    let next = event.onward().skip(1).find(|other| other.name().starts_with("election-"));
    let Some(start) = next.filter(|next| next.name() == "election-started") else {
        // The master has returned. Redis delays a single replica by 500 to 1000 ms.
        return Some(500 * MILLI..=1_000 * MILLI);
    };
    let waited = start.at() - event.at();
    Some(waited.checked_sub(TICK_MAX)?..=waited + MILLI)
}
