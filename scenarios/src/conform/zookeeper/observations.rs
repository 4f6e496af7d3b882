//! What is compared beside the order of events: synchronizations, sessions and replies.

use protocols::zab::Zxid;
use reports::sort::Sort;

use super::actions::PROBE;
use super::calls::{CONNECTION, Line, WATCHES, reported};
use super::plan::Plan;
use crate::conform::micros::Micros;
use crate::conform::observed::{Observed, Seen};
use crate::conform::windows::{MARGIN, ONE_FAULT};

/// How long after the last line of the recording the events of servers are still compared.
const GRACE: Micros = Micros::millis(600);
const FIRST_WRITE: &str = "zxid of the first write";

/// The results of a subject with their times.
type Results = Vec<(Micros, String)>;

fn zxid(seen: &Seen, detail: &str) -> Zxid {
    seen.detail(detail).and_then(|text| text.parse().ok()).unwrap_or_default()
}

fn since_fault<'e>(events: &'e [Seen], kind: &str) -> impl Iterator<Item = &'e Seen> {
    events.iter().filter(move |seen| seen.kind == kind && seen.at >= Micros::ZERO)
}

impl Plan<'_> {
    pub(super) fn recorded(&self) -> Observed {
        let mut observed = self.observe(&self.events);
        for line in self.subjects() {
            note(&mut observed, line, self.recorded_results(line));
        }
        if let Some(write) = self.recording.file.events.iter().find(|it| it.event == "first-write")
        {
            observed.first_write = Some(write.at);
            let zxid = write.details.trim_start_matches("zxid=").parse::<Zxid>().ok();
            observed.results.extend(zxid.map(|zxid| (FIRST_WRITE.to_owned(), zxid.to_string())));
        }
        observed
    }

    pub(super) fn simulated(&self, events: &[Seen]) -> Observed {
        let mut observed = self.observe(events);
        for line in self.subjects() {
            note(&mut observed, line, self.simulated_results(line, events));
        }
        if let Some(reply) = since_fault(events, "reply-received").find(|it| it.source == PROBE) {
            observed.first_write = Some(reply.at);
            observed.results.insert(FIRST_WRITE.to_owned(), zxid(reply, "zxid").to_string());
        }
        observed
    }

    /// What the servers did.
    fn observe(&self, events: &[Seen]) -> Observed {
        let is_compared = |seen: &&Seen| {
            seen.at <= self.end + GRACE && self.servers.contains(&seen.source.as_str())
        };
        let mut observed = Observed {
            events: events.iter().filter(is_compared).cloned().collect(),
            actions: self.actions.iter().map(|(at, _)| *at).collect(),
            ..Observed::default()
        };
        let mut add = |name: String, part: String| {
            let all: &mut String = observed.results.entry(name).or_default();
            if !all.ends_with(&part) {
                *all = if all.is_empty() { part } else { format!("{all}; {part}") };
            }
        };
        for seen in since_fault(&observed.events, "new-epoch") {
            let epoch = seen.detail("epoch").unwrap_or_default();
            add("leaders".to_owned(), format!("{} in epoch {epoch}", seen.source));
        }
        if let Some(wait) = self.wait_for_votes(&observed.events) {
            add("wait for a better vote".to_owned(), wait.to_owned());
        }
        for seen in since_fault(&observed.events, "sync") {
            let learner = seen.detail("learner").unwrap_or_default();
            add(format!("synchronization of {learner}"), self.synchronization(seen));
        }
        for kind in ["session-expired", "ephemeral-removed"] {
            for seen in since_fault(events, kind) {
                let client = seen.detail("session").or_else(|| seen.detail("client"));
                let client = client.filter(|name| !name.starts_with("0x"));
                let client = client.or_else(|| self.owner_of_unnamed_sessions());
                let Some(client) = client.filter(|it| self.clients.contains(it)) else { continue };
                observed.timers.entry(format!("{kind} of {client}")).or_insert(seen.at);
                if self.servers.contains(&seen.source.as_str()) {
                    add(format!("{kind} of {client} at {}", seen.source), "yes".to_owned());
                }
            }
        }
        observed
    }

    /// Whether the servers that end the first election have kept their votes for `finalizeWait`.
    /// A slow start can delay an election, and so hide this timer from its window.
    fn wait_for_votes(&self, events: &[Seen]) -> Option<&'static str> {
        let least = self.option("finalizeWait")? - MARGIN;
        let elected = since_fault(events, "leading").next()?.at;
        // Later servers can join the new leader without any wait.
        let ends = since_fault(events, "leading").chain(since_fault(events, "following"));
        let near = elected - ONE_FAULT..=elected + MARGIN;
        let mut waits = ends.filter(|end| near.contains(&end.at)).filter_map(|end| {
            let mut own = events.iter().filter(|seen| seen.source == end.source);
            let is_vote = |seen: &&Seen| ["looking", "vote-changed"].contains(&seen.kind);
            let vote = own.rfind(|seen| is_vote(seen) && seen.at <= end.at)?;
            Some(end.at - vote.at)
        });
        Some(if waits.all(|wait| wait >= least) { "whole" } else { "shorter than finalizeWait" })
    }

    /// The client of a session that a recording names by its id: the one that was stopped, or else
    /// the only one. Other ids are left over from earlier runs on the same ensemble.
    fn owner_of_unnamed_sessions(&self) -> Option<&str> {
        let actions = self.recording.file.faults.iter();
        let stops = actions.filter(|action| ["kill", "pause"].contains(&action.action.as_str()));
        let mut targets = stops.map(|action| action.target.as_str());
        let only = if self.clients.len() == 1 { self.clients.first().copied() } else { None };
        targets.find(|name| self.clients.contains(name)).or(only)
    }

    /// The leader and the kind; the zxids too, if the recording names all transactions.
    fn synchronization(&self, seen: &Seen) -> String {
        let way = format!("{} by {}", seen.detail("kind").unwrap_or_default(), seen.source);
        if !self.counts_transactions() {
            return way;
        }
        format!("{way} from {} to {}", zxid(seen, "peer"), zxid(seen, "last"))
    }

    /// The first line of each client and subject.
    fn subjects(&self) -> impl Iterator<Item = &Line> {
        let lines = self.lines.iter().enumerate();
        let first =
            lines.filter(|(at, line)| !self.lines[..*at].iter().any(|it| it.continues(line)));
        first.map(|(_, line)| line)
    }

    fn recorded_results(&self, first: &Line) -> Results {
        let own = self.lines.iter().filter(|line| line.continues(first));
        changes(first, own.filter_map(|it| Some((it.seen.at, it.result.clone()?))).collect())
    }

    /// The results in a run, as precise as the recorded ones.
    fn simulated_results(&self, line: &Line, events: &[Seen]) -> Results {
        let recorded = self.recorded_results(line);
        let has = |word: &str| recorded.iter().any(|(_, result)| result == word);
        let own = events.iter().filter(|seen| seen.source == line.seen.source);
        let results = own.filter_map(|seen| {
            let (_, result) = reported(seen).filter(|(subject, _)| *subject == line.subject)?;
            let exists = result.starts_with("node of") || result.starts_with("version");
            let result = match result {
                _ if exists && has("true") => "true".to_owned(),
                path if path.starts_with('/') && has("ok") => "ok".to_owned(),
                other => other,
            };
            Some((seen.at, result))
        });
        let mut results = changes(line, results.collect());
        // The real client stops when its write has succeeded, or when it has no connection.
        let has_stopped = |(at, result): &(Micros, String)| {
            *at > self.end || ["NodeExists", "ConnectionLoss"].contains(&result.as_str())
        };
        if results.get(recorded.len()).is_some_and(has_stopped) {
            results.truncate(recorded.len());
        }
        results
    }
}

fn changes(line: &Line, mut results: Results) -> Results {
    if line.subject == WATCHES {
        // The order of the events of one kind is that of a hash table.
        let kind = |it: &(Micros, String)| it.1.split(' ').next().map(str::to_owned);
        for group in results.chunk_by_mut(|one, other| kind(one) == kind(other)) {
            group.order_by_cached(|(_, text)| text.clone());
        }
        return results;
    }
    results.retain(|(at, _)| line.subject != CONNECTION || *at >= Micros::ZERO);
    results.dedup_by(|one, other| one.1 == other.1);
    results
}

fn note(observed: &mut Observed, line: &Line, results: Results) {
    let name = format!("{}: {}", line.seen.source, line.subject);
    let words: Vec<&str> = results.iter().map(|(_, result)| result.as_str()).collect();
    observed.results.insert(name.clone(), words.join("; "));
    for (at, result) in results {
        observed.replies.insert(format!("{name} => {result}"), at);
    }
}
