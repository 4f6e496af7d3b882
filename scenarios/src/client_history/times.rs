//! The `:time` and `:index` of events, which can contradict the order of their lines.

use history_checkers::Value;

use super::Remarks;
use super::edn::{Edn, Node};

/// A time that can be compared with others of its kind.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stamp<'n> {
    /// The digits before the point, and those after it.
    Number(u64, String),
    /// A date and a time of day, as in ISO 8601.
    Date(&'n str),
}

fn stamp(node: &Node) -> Option<Stamp<'_>> {
    if let Edn::Text(date) = &node.edn {
        return (date.get(4..5) == Some("-")).then_some(Stamp::Date(date));
    }
    let digits = node.value().to_string();
    let (whole, fraction) = digits.split_once('.').unwrap_or((&digits, ""));
    Some(Stamp::Number(whole.parse().ok()?, fraction.to_owned()))
}

/// The times of the events as whole numbers. Of other times, only the order is kept.
pub(super) fn of(events: &[Node], remarks: &mut Remarks) -> Vec<Option<u64>> {
    let indexes = events.iter().filter_map(|event| event.get("index")?.value().as_int());
    if !indexes.is_sorted() {
        remarks.warnings.push("`:index` contradicts the order of the lines, and is ignored".into());
    }
    let times = events.iter().map(|event| event.get("time").filter(|time| time.edn != Edn::Nil));
    if times.clone().flatten().all(|time| matches!(time.value(), Value::Int(_))) {
        return times.map(|time| time?.value().as_int()?.try_into().ok()).collect();
    }
    let stamps: Option<Vec<Stamp<'_>>> = times.clone().flatten().map(stamp).collect();
    let Some(mut stamps) = stamps.filter(|stamps| are_alike(stamps)) else {
        remarks
            .warnings
            .push("`:time` is ignored: it must be numbers, or dates of one form".into());
        return vec![None; events.len()];
    };
    stamps.sort();
    let rank = |time: &Node| {
        let stamp = stamp(time)?;
        u64::try_from(1 + stamps.partition_point(|earlier| *earlier < stamp)).ok()
    };
    times.map(|time| rank(time?)).collect()
}

/// Dates compare as texts if they have the same length and the same zone.
fn are_alike(stamps: &[Stamp<'_>]) -> bool {
    let form = |stamp: &Stamp<'_>| match stamp {
        Stamp::Number(..) => None,
        Stamp::Date(date) => {
            let time_of_day = date.get(10..).unwrap_or_default();
            let zone = time_of_day.find(['+', '-']).map(|at| time_of_day[at..].to_owned());
            Some((date.len(), zone))
        }
    };
    stamps.windows(2).all(|pair| form(&pair[0]) == form(&pair[1]))
}
