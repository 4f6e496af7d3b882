//! Decides histories in which every read identifies the writes before it, such as texts of distinct
//! pieces. No search is needed.
//!
//! A *cluster* is a write, the appends that reads show after it, and these reads; no other
//! operation can be ordered between them. A change that no read shows is a cluster of its own. The
//! zone of a cluster extends from its first response to its last invocation. One cluster must
//! precede another if its first response comes before the last invocation of the other. An order
//! exists if no two clusters must precede each other (after Gibbons and Korach, "Testing Shared
//! Memories", 1997, extended by appends).

use crate::history::{Answer, ClientOperation, index, to_u32};
use crate::machines::Observation;

/// A write or the initial state, with the appends and reads that follow it.
#[derive(Clone, Debug, Default)]
struct Cluster {
    /// The write and the appends in order: the longest sequence that a read shows.
    changes: Vec<u32>,
    /// The reads, each with the number of changes that it observed.
    reads: Vec<(usize, u32)>,
    /// True for the cluster of the initial state.
    is_first: bool,
}

/// An ordered cluster with its first response and last invocation.
#[derive(Clone, Debug)]
struct Zone {
    first_response: u64,
    last_invocation: u64,
    order: Vec<u32>,
}

/// Returns an order that explains all responses, or `None` if there is none.
pub(crate) fn order(
    operations: &[ClientOperation],
    observations: &[Observation],
) -> Option<Vec<u32>> {
    let mut zones = Vec::new();
    for cluster in clusters(operations, observations)? {
        zones.push(zone(operations, cluster)?);
    }
    // Clusters with a common time come as early as possible.
    zones.sort_by_key(|zone| {
        let is_long = zone.first_response < zone.last_invocation;
        (zone.first_response.min(zone.last_invocation), is_long)
    });
    let mut latest = 0;
    for zone in &zones {
        if zone.first_response < latest {
            return None;
        }
        latest = latest.max(zone.last_invocation);
    }
    Some(zones.into_iter().flat_map(|zone| zone.order).collect())
}

/// Returns the clusters, or `None` if the reads contradict each other.
fn clusters(operations: &[ClientOperation], observations: &[Observation]) -> Option<Vec<Cluster>> {
    // Cluster 0 belongs to the initial state, cluster `n + 1` to the write `n`.
    let mut clusters = vec![Cluster::default(); observations.len() + 1];
    clusters[0].is_first = true;
    let mut cluster_of = vec![None; observations.len()];
    for (at, observation) in observations.iter().enumerate() {
        let seen = match observation {
            Observation::Read(seen) => seen,
            Observation::Impossible => return None,
            Observation::Overwrites | Observation::Appends | Observation::Unknown => continue,
        };
        let write =
            seen.first().filter(|first| observations[index(**first)] == Observation::Overwrites);
        let cluster = write.map_or(0, |first| index(*first) + 1);
        let rest = &seen[usize::from(write.is_some())..];
        if rest.iter().any(|change| observations[index(*change)] != Observation::Appends) {
            return None;
        }
        let known = &mut clusters[cluster].changes;
        if !seen.starts_with(known) && !known.starts_with(seen) {
            return None;
        }
        for (position, change) in seen.iter().enumerate().skip(known.len()) {
            if cluster_of[index(*change)].replace((cluster, position)).is_some() {
                return None;
            }
            known.push(*change);
        }
        clusters[cluster].reads.push((seen.len(), to_u32(at)));
    }
    for (at, observation) in observations.iter().enumerate() {
        let is_change = matches!(observation, Observation::Overwrites | Observation::Appends);
        if is_change && cluster_of[at].is_none() && operations[at].answer != Answer::Unknown {
            clusters[at + 1].changes.push(to_u32(at));
        }
    }
    clusters.retain(|cluster| !cluster.changes.is_empty() || !cluster.reads.is_empty());
    Some(clusters)
}

/// Orders the operations of a cluster; `None` if real time forbids the order.
fn zone(operations: &[ClientOperation], cluster: Cluster) -> Option<Zone> {
    let mut order: Vec<(usize, u64, u32)> = Vec::new();
    for (position, change) in cluster.changes.iter().enumerate() {
        order.push((2 * position + 1, 0, *change));
    }
    for (count, read) in cluster.reads {
        // After the last change that the read observed, and before the next one.
        order.push((2 * count, operations[index(read)].invoked, read));
    }
    order.sort_unstable();
    let mut last_invocation = 0;
    let mut first_response = u64::MAX;
    for (.., at) in &order {
        let operation = &operations[index(*at)];
        // Time 0 is reserved for the initial state.
        last_invocation = last_invocation.max(operation.invoked.saturating_add(1));
        let ended = ended(operation);
        if ended < last_invocation {
            return None;
        }
        first_response = first_response.min(ended);
    }
    let first_response = if cluster.is_first { 0 } else { first_response };
    let order = order.into_iter().map(|(.., at)| at).collect();
    Some(Zone { first_response, last_invocation, order })
}

fn ended(operation: &ClientOperation) -> u64 {
    match operation.answer {
        Answer::Unknown => u64::MAX,
        Answer::Ok(_) | Answer::Refused | Answer::Failed => operation.ended.saturating_add(1),
    }
}

#[cfg(test)]
mod tests {
    use sim_engine::{Rng, RngPurpose};

    use super::super::{Progress, Search};
    use super::*;
    use crate::history::{Call, ClientHistory, Model, ValueId};

    /// Random operations of three processes on one text; reads return any sequence of pieces.
    fn random(seed: u64) -> ClientHistory {
        let mut rng = Rng::new(seed, RngPurpose::Workload, 4);
        let mut history = ClientHistory::default();
        let key = history.key("x");
        let mut pieces: Vec<String> = Vec::new();
        for process in 0..3 {
            let mut now = rng.below(4);
            for _ in 0..=rng.below(3) {
                let ended = now + rng.below(8);
                let name = char::from(b'a' + u8::try_from(pieces.len()).unwrap());
                let piece = history.value(name.to_string().as_str());
                let done =
                    if rng.below(5) == 0 { Answer::Unknown } else { Answer::Ok(ValueId::NIL) };
                let (call, answer) = match rng.below(4) {
                    0 => (Call::Write(piece), done),
                    1 | 2 => (Call::Append(piece), done),
                    _ => {
                        let length = rng.below(4);
                        let any = |_| rng.below(1 + u64::try_from(pieces.len()).unwrap());
                        let any: Vec<u64> = (0..length).map(any).collect();
                        let text = any.iter().map(|n| char::from(b'a' + u8::try_from(*n).unwrap()));
                        let text: String = text.collect();
                        (Call::Read, Answer::Ok(history.value(text.as_str())))
                    }
                };
                if call != Call::Read {
                    pieces.push(name.to_string());
                }
                history.push(process, key, call, (now, ended, answer));
                now = ended + 1 + rng.below(3);
            }
        }
        history.operations.sort_by_key(|operation| operation.invoked);
        history
    }

    #[test]
    fn the_verdict_equals_that_of_a_search() {
        let mut legal = 0;
        let mut illegal = 0;
        for seed in 0..20_000 {
            let history = random(seed);
            let sources: Vec<u32> = (0..to_u32(history.operations.len())).collect();
            let operations = &history.operations;
            let mut search = Search::new(Model::Kv, &history, operations, &sources);
            let decided = search.decide_without_search().expect("the pieces are distinct");
            let mut search = Search::new(Model::Kv, &history, operations, &sources);
            // Few enough steps that the search does not use the shortcut.
            let searched = search.advance(&mut 200);
            if searched == Progress::Undecided {
                continue;
            }
            assert_eq!(decided, searched, "seed {seed}: {history:?}");
            *(if searched == Progress::Legal { &mut legal } else { &mut illegal }) += 1;
        }
        assert!(legal > 2_000 && illegal > 2_000, "{legal} legal, {illegal} illegal");
    }
}
