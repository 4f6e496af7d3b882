//! Explains an illegal history: the longest linearizable prefix, the operation that cannot follow
//! it, and a minimal set of contradicting operations.

use std::collections::BTreeSet;

use crate::history::{
    Answer, Call, ClientHistory, ClientOperation, Model, Value, ValueId, index, open, to_u32,
};
use crate::search::{Budget, LongestPrefix, Minimizer, Progress, Rule, Search, is_open};

/// Why a history is illegal. Operations are indices into the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// An order that explains all earlier responses in the partition of the refused operation.
    pub prefix: Vec<usize>,
    /// The number of responses in the longest prefix of the history that has an order.
    pub longest_prefix: usize,
    /// The first operation whose response no order explains.
    pub refused: usize,
    /// The state before it as text; empty if the check has no state.
    pub state: String,
    /// The reason in one sentence, without a full stop.
    pub why: String,
    /// A set of contradicting operations that includes `refused`, sorted by invocation. Responses
    /// after that of `refused` count as unknown. If any operation is removed, the rest is legal, or
    /// contains a response that is impossible in every order of the rest.
    pub minimal: Vec<usize>,
    /// False if the budget was exhausted before `minimal` was minimal.
    pub is_minimal: bool,
}

/// Explains an illegal partition. `None` if the budget does not suffice to find the refused
/// operation.
pub(crate) fn explain(
    model: Model,
    history: &ClientHistory,
    (partition, longest): (&[u32], &LongestPrefix),
    budget: &mut Budget<'_>,
) -> Option<Finding> {
    let answered = answered_in_order(history, partition);
    // The search uses later responses, so a longer prefix than its own may have an order. Every
    // prefix of a legal prefix is legal, which allows a binary search.
    let mut explained = index(longest.answers).saturating_sub(1);
    let (mut unexplained, mut stride) = (answered.len(), 0_usize);
    let mut best = LongestPrefix::default();
    let mut state = String::new();
    while explained < unexplained {
        let upto = (explained + stride / 2).min(unexplained - 1);
        let known = prefix(history, partition, &answered[..=upto]);
        budget.begin(known.len());
        let mut search = Search::new(model, history, &known, partition);
        let progress = budget.search(u64::MAX, |steps| search.advance(steps));
        if progress == Progress::Undecided {
            return None;
        }
        let reached = search.longest();
        if state.is_empty() || progress == Progress::Legal {
            state = search.describe(history, reached.state);
            best = reached;
        }
        if progress == Progress::Legal {
            (explained, stride) = (upto + 1, 2 * stride + 1);
        } else {
            (unexplained, stride) = (upto, 0);
        }
    }
    let refused = answered.get(unexplained).copied();
    let refused = index(refused?);
    let mut finding = Finding {
        why: format!("no order explains `{}` in state {state}", history.describe(refused)),
        prefix: best.order.iter().map(|at| index(*at)).collect(),
        longest_prefix: index(best.answers),
        refused,
        state,
        minimal: Vec::new(),
        is_minimal: true,
    };
    if let Some((insertion, why)) = lost_insertion(history, partition, refused) {
        return Some(Finding { why, minimal: vec![insertion, refused], ..finding });
    }
    let within =
        |at: &&u32| history.operations[index(**at)].invoked <= history.operations[refused].ended;
    let candidates: Vec<u32> = partition.iter().filter(within).copied().collect();
    let mut then = history.clone();
    for (at, known) in partition.iter().zip(prefix(history, partition, &answered[..=unexplained])) {
        then.operations[index(*at)] = known;
    }
    let rule = Rule::RealTime;
    let mut minimizer = Minimizer::new((model, &then), rule, (candidates, to_u32(refused)), budget);
    finding.is_minimal = minimizer.minimize();
    finding.minimal = minimizer.kept().iter().map(|at| index(*at)).collect();
    Some(finding)
}

/// A read of a set with more elements than this is not explained by the insertions of them all.
const ELEMENTS_EXPLAINED: usize = 16;

/// Returns an insertion that a large read lacks, although it had ended and nothing removes its
/// element, and the reason in words.
fn lost_insertion(
    history: &ClientHistory,
    partition: &[u32],
    refused: usize,
) -> Option<(usize, String)> {
    let read = history.operations[refused];
    let (Call::Read, Answer::Ok(result)) = (read.call, read.answer) else { return None };
    let Value::List(elements) = history.value_of(result) else { return None };
    if elements.len() <= ELEMENTS_EXPLAINED {
        return None;
    }
    let operations = partition.iter().map(|at| (index(*at), history.operations[index(*at)]));
    let mut excused: BTreeSet<ValueId> =
        elements.iter().filter_map(|element| history.find_value(element)).collect();
    for (_, operation) in operations.clone() {
        if let Call::Remove(element) = operation.call {
            excused.insert(element);
        }
    }
    let mut lost = operations.filter(|(_, operation)| {
        let is_earlier =
            matches!(operation.answer, Answer::Ok(_)) && operation.ended < read.invoked;
        is_earlier && matches!(operation.call, Call::Insert(element) if excused.insert(element))
    });
    let (at, insertion) = lost.next()?;
    let element = history.value_of(insertion.call.values()[0]);
    let more = match lost.count() {
        0 => String::new(),
        count => format!(", and {count} more"),
    };
    Some((at, format!("the read lacks {element}, which was inserted before it began{more}")))
}

/// The operations with a response, sorted by response time.
fn answered_in_order(history: &ClientHistory, partition: &[u32]) -> Vec<u32> {
    let operation = |at: &u32| &history.operations[index(*at)];
    let mut answered: Vec<u32> =
        partition.iter().filter(|at| !is_open(operation(at))).copied().collect();
    answered.sort_by_key(|at| operation(at).ended);
    answered
}

/// The partition at the time of the last response in `answered`. Operations without a response by
/// then are open.
fn prefix(history: &ClientHistory, partition: &[u32], answered: &[u32]) -> Vec<ClientOperation> {
    let ended = |at: &u32| history.operations[index(*at)].ended;
    let now = answered.last().map_or(0, ended);
    let last = &answered[answered.partition_point(|at| ended(at) < now)..];
    let known = |at: &u32| {
        let operation = history.operations[index(*at)];
        let is_later = operation.ended > now || (operation.ended == now && !last.contains(at));
        if is_later { open(operation) } else { operation }
    };
    partition.iter().map(known).collect()
}
