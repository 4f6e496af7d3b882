//! Simplifies values of a run: round times, shorter faults, fixed delays, whole rates, and a fault
//! with its recovery in one step.

use serde_json::{Value, json};
use sim_engine::{Delay, Duration};

use crate::document::{Part, Path};
use crate::file::RECOVERY_ACTIONS;

/// The units of round times, in nanoseconds.
const ROUND: [u64; 4] = [1_000_000_000, 100_000_000, 10_000_000, 1_000_000];

/// The times of operations are simplified only if there are at most this many.
const OPERATIONS_MAX: usize = 30;

/// A duration in a file.
pub(super) fn length(value: &Value) -> Option<Duration> {
    value.as_str()?.parse().ok()
}

/// The paths of all values that can be simplified.
pub(super) fn paths(run: &Value) -> Vec<Path> {
    let root = Path::root();
    let mut paths = vec![root.key("network").key("delay"), root.key("disk").key("sync")];
    for (index, step) in (0..).zip(run["steps"].as_array().into_iter().flatten()) {
        let path = root.key("steps").index(index);
        paths.extend(["at", "lasts"].map(|field| path.key(field)));
        let action = step["do"].as_object().and_then(|action| action.keys().next());
        for field in ["takes", "by", "rate"] {
            paths.extend(action.map(|kind| path.key("do").key(kind).key(field)));
        }
    }
    let operations = run["operations"].as_array().map_or(0, Vec::len);
    if operations <= OPERATIONS_MAX {
        paths.extend((0..operations).map(|n| root.key("operations").index(n).key("at")));
    }
    paths.retain(|path| at(run, path).is_some());
    paths
}

/// The runs with simpler values at a path, the simplest first.
pub(super) fn simpler(run: &Value, path: &Path) -> Vec<Value> {
    let Some(value) = at(run, path) else { return Vec::new() };
    let values = match path.parts().last() {
        Some(Part::Key(field)) if field == "at" => rounder(value),
        Some(Part::Key(field)) if field == "lasts" => shorter(value),
        Some(Part::Key(field)) if field == "rate" => rates(value),
        Some(_) | None => fixed(value),
    };
    let with = |new: Value| {
        let mut run = run.clone();
        if let Some(value) = at_mut(&mut run, path) {
            *value = new;
        }
        run
    };
    values.into_iter().map(with).collect()
}

/// The indexes of a fault and of a later recovery, with the time between them.
pub(super) type Pair = (usize, usize, Duration);

/// The steps that may be [`joined`].
pub(super) fn pairs(run: &Value) -> Vec<Pair> {
    let steps = run["steps"].as_array().map_or(&[][..], Vec::as_slice);
    let mut all = Vec::new();
    for (begin, step) in steps.iter().enumerate() {
        if !step["lasts"].is_null() {
            continue;
        }
        let Some(from) = length(&step["at"]) else { continue };
        for (end, other) in steps.iter().enumerate().skip(begin + 1) {
            let is_end = RECOVERY_ACTIONS.iter().any(|word| !other["do"][word].is_null());
            let Some(to) = length(&other["at"]).filter(|to| is_end && *to > from) else { continue };
            all.push((begin, end, Duration::nanos(to.as_nanos() - from.as_nanos())));
        }
    }
    all
}

/// The run in which a fault and its recovery are one step.
pub(super) fn joined(run: &Value, &(begin, end, lasts): &Pair) -> Value {
    let mut run = run.clone();
    if let Some(steps) = run["steps"].as_array_mut() {
        steps[begin]["lasts"] = json!(lasts);
        steps.remove(end);
    }
    run
}

/// Round times before and after.
fn rounder(value: &Value) -> Vec<Value> {
    let Some(nanos) = length(value).map(Duration::as_nanos) else { return Vec::new() };
    let coarser = ROUND.into_iter().take_while(|unit| nanos % unit != 0);
    let both = coarser.flat_map(|unit| [nanos / unit * unit, nanos.next_multiple_of(unit)]);
    both.map(|nanos| json!(Duration::nanos(nanos))).collect()
}

/// Shorter round times.
fn shorter(value: &Value) -> Vec<Value> {
    let Some(nanos) = length(value).map(Duration::as_nanos) else { return Vec::new() };
    let below = ROUND.into_iter().map(|unit| nanos.saturating_sub(1) / unit * unit);
    let below = below.filter(|nanos| *nanos > 0);
    below.map(|nanos| json!(Duration::nanos(nanos))).collect()
}

/// Whole rates.
fn rates(value: &Value) -> Vec<Value> {
    let Some(text) = value.as_str().and_then(|text| text.strip_suffix('%')) else {
        return Vec::new();
    };
    let whole = text.split_once('.').map(|(whole, _)| json!(format!("{whole}%")));
    let all = (text != "100").then(|| json!("100%"));
    all.into_iter().chain(whole).collect()
}

/// Fixed delays in place of a distribution.
fn fixed(value: &Value) -> Vec<Value> {
    let Ok(delay) = serde_json::from_value::<Delay>(value.clone()) else { return Vec::new() };
    let middle = |min: Duration, max: Duration| {
        let middle = u64::midpoint(min.as_nanos(), max.as_nanos());
        Duration::nanos(middle / 1_000_000 * 1_000_000)
    };
    let lengths = match delay {
        Delay::Fixed(_) => return Vec::new(),
        Delay::Uniform { min, max } => [middle(min, max), min, max],
        Delay::Exponential { min, mean } => [min + mean, min, mean],
        Delay::LogNormal { median: usual, p99 } | Delay::Pareto { min: usual, p99 } => {
            [usual, middle(usual, p99), p99]
        }
    };
    lengths.map(|length| json!(Delay::Fixed(length))).to_vec()
}

/// The value at a path.
fn at<'v>(run: &'v Value, path: &Path) -> Option<&'v Value> {
    path.parts().iter().try_fold(run, |value, part| match part {
        Part::Key(name) => value.get(name),
        Part::Index(index) => value.get(index),
    })
}

fn at_mut<'v>(run: &'v mut Value, path: &Path) -> Option<&'v mut Value> {
    path.parts().iter().try_fold(run, |value, part| match part {
        Part::Key(name) => value.get_mut(name),
        Part::Index(index) => value.get_mut(index),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn values(path: &Path, run: &Value) -> Vec<Value> {
        simpler(run, path).iter().map(|run| at(run, path).unwrap().clone()).collect()
    }

    #[test]
    fn each_kind_of_value_is_simplified() {
        let run = json!({
            "network": {"delay": {"uniform": {"min": "1ms", "max": "10ms"}}},
            "steps": [{"at": "1234567ns", "lasts": "150ms", "do": {"loss": {"rate": "12.5%"}}}],
            "operations": [{"at": "20ms"}]
        });
        let all = paths(&run);
        let found: Vec<Value> = all.iter().map(|path| json!(values(path, &run))).collect();
        let expected = [
            json!(["5ms", "1ms", "10ms"]),
            json!(["0ms", "1s", "0ms", "100ms", "0ms", "10ms", "1ms", "2ms"]),
            json!(["100ms", "140ms", "149ms"]),
            json!(["100%", "12%"]),
            json!(["0ms", "1s", "0ms", "100ms"]),
        ];
        assert_eq!(found, expected);
    }

    #[test]
    fn fault_and_its_recovery_become_one_step() {
        let run = json!({"steps": [
            {"at": "10ms", "do": {"crash": {"node": "n1"}}},
            {"at": "15ms", "do": {"cut": {"from": "n1"}}},
            {"at": "30ms", "do": {"restart": {"node": "n1"}}}
        ]});
        let expected = json!([
            {"at": "10ms", "do": {"crash": {"node": "n1"}}, "lasts": "20ms"},
            {"at": "15ms", "do": {"cut": {"from": "n1"}}}
        ]);
        let joined: Vec<_> = pairs(&run).iter().map(|pair| joined(&run, pair)).collect();
        assert_eq!((joined.len(), &joined[0]["steps"]), (2, &expected));
    }
}
