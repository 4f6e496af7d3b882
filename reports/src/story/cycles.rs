//! What happens again and again, which a story tells once, with its count.

use sim_engine::{Detail, EventId, EventKind, Trace, TraceEvent};

use super::words;

/// Fewer events are told one by one.
const COUNT_MIN: usize = 3;

/// Returns `true` if two facts of a node differ only in their numbers and times.
pub(crate) fn are_alike(one: &TraceEvent, two: &TraceEvent) -> bool {
    let (EventKind::Fact(first), EventKind::Fact(second)) = (&one.what, &two.what) else {
        return false;
    };
    let Some((first, second)) = first.caption.as_ref().zip(second.caption.as_ref()) else {
        return false;
    };
    let agrees = |((_, own), (_, other)): (&(_, Detail), &(_, Detail))| {
        own == other || matches!(own, Detail::Number(_) | Detail::Time(_))
    };
    one.node == two.node
        && first.template == second.template
        && first.values.iter().zip(&second.values).all(agrees)
}

/// The fact with this id, and the sentence that tells how often its like occurs, if that is often.
pub(crate) fn of(trace: &Trace, id: EventId) -> Option<(&TraceEvent, String)> {
    let is_fact = |event: &&TraceEvent| event.id == id && matches!(event.what, EventKind::Fact(_));
    let fact = trace.events.iter().find(is_fact)?;
    let alike = trace.events.iter().filter(|other| are_alike(fact, other));
    let count = alike.clone().count();
    let last = words::moment(alike.last()?.at);
    (count >= COUNT_MIN).then(|| (fact, format!("This happens {count} times, last at {last}.")))
}
