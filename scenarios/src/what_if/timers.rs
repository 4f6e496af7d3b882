//! Scripted timers. A scenario sets a timeout that exceeds its run and fires the timer by hand;
//! after a change, no step fires it at the right time, so it gets its default duration again.
//!
//! A run without the durations of the file finds the defaults, which become `shorten` steps.

use std::collections::BTreeMap;

use partitura::internal::run::run;
use serde_json::{Value, json};
use sim_engine::{Duration, Instant, Recording, Span, Trace};

use super::prepare_first;

/// A changed run does not wait for longer timeouts.
const AWAITED_MAX: Duration = Duration::secs(10);

/// The default duration of a timer that the scenario has lengthened.
pub(super) struct Limit {
    timer: &'static str,
    pub(super) span: Span,
    /// False for the timers that only keep step with the scripted ones, such as heartbeats.
    pub(super) is_scripted: bool,
}

impl Limit {
    pub(super) fn step(&self, at: Duration) -> Value {
        let Span { min, max } = self.span;
        let limit = json!({ "timer": self.timer, "min": min.exact(), "max": max.exact() });
        json!({ "at": at.exact(), "do": { "shorten": limit } })
    }

    /// `Shortened` of `reports/web/types.d.ts`.
    pub(super) fn for_player(&self) -> Value {
        let Span { min, max } = self.span;
        json!({ "timer": self.timer, "min": min.as_nanos(), "max": max.as_nanos() })
    }
}

/// The limits that let the timers of a file run by themselves; none if it has no scripted timer.
/// A run without the durations of the file shows the defaults of any protocol.
pub(super) fn limits(file: &Value, original: &Trace, seed: u64) -> Vec<Limit> {
    let configured = spans(original);
    let steps = file["steps"].as_array().into_iter().flatten();
    let fired = steps.filter_map(|step| step["do"]["fire"]["timer"].as_str());
    let length = duration(&file["duration"]).unwrap_or_default();
    let never_expires = |timer: &&str| configured.get(timer).is_some_and(|span| span.min >= length);
    let scripted: Vec<&str> = fired.filter(never_expires).collect();
    if scripted.is_empty() {
        return Vec::new();
    }
    let Ok(usual) = prepare_first(&with_default_durations(file)) else { return Vec::new() };
    let usual = spans(&run(&usual, seed, Recording::Everything).trace);
    let is_lengthened = |(timer, span): &(&str, Span)| {
        span.min > Duration::ZERO && configured.get(timer).is_some_and(|own| own.max > span.max)
    };
    let limit = |(timer, span)| Limit { timer, span, is_scripted: scripted.contains(&timer) };
    usual.into_iter().filter(is_lengthened).map(limit).collect()
}

/// The longest timeout of a server that the original run is too short for, and that stays as it is.
pub(super) fn longest_unseen(original: &Trace, limits: &[Limit]) -> Duration {
    let unseen = original.timers().iter().filter(|setting| {
        Instant::ZERO + setting.span.min >= original.end
            && setting.span.max <= AWAITED_MAX
            && !original.node_list.node_spec(setting.node).is_client
            && limits.iter().all(|limit| limit.timer != setting.timer)
    });
    unseen.map(|setting| setting.span.max).max().unwrap_or_default()
}

/// The shortest and the longest duration for which each timer was set.
fn spans(trace: &Trace) -> BTreeMap<&'static str, Span> {
    let mut spans = BTreeMap::new();
    for setting in trace.timers() {
        let span = spans.entry(setting.timer).or_insert(setting.span);
        span.min = span.min.min(setting.span.min);
        span.max = span.max.max(setting.span.max);
    }
    spans
}

/// The file without the durations among the settings of its system and of its nodes.
fn with_default_durations(file: &Value) -> Value {
    let mut file = file.clone();
    if let Some(config) = file.pointer_mut("/systems/0/config") {
        remove_durations(config);
    }
    for list in ["/nodes", "/systems/0/nodes"] {
        let nodes = file.pointer_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
        let roles = nodes.filter_map(|node| node.get_mut("role")?.as_object_mut());
        roles.flat_map(|role| role.values_mut()).for_each(remove_durations);
    }
    file
}

fn remove_durations(settings: &mut Value) {
    if let Some(settings) = settings.as_object_mut() {
        // A duration of zero turns something off.
        let length = |value: &Value| duration(value).or_else(|| duration(&value["max"]));
        settings.retain(|_, value| length(value).is_none_or(|length| length == Duration::ZERO));
    }
}

/// A duration as scenario files write it.
pub(super) fn duration(value: &Value) -> Option<Duration> {
    value.as_str()?.parse().ok()
}
