//! Looks up events in an exported trace. Times are in nanoseconds.

use std::collections::BTreeSet;

use serde_json::Value;

pub(super) const MILLI: u64 = 1_000_000;

pub(super) fn nanos(millis: f64) -> u64 {
    format!("{millis:.6}").replace('.', "").parse().expect("a time is not negative")
}

pub(super) fn count<T>(items: impl IntoIterator<Item = T>) -> u64 {
    items.into_iter().map(|_| 1).sum()
}

/// A line of a trace.
#[derive(Clone, Copy)]
pub(super) struct Event<'t> {
    trace: &'t [Value],
    index: usize,
}

pub(super) fn events(trace: &[Value]) -> impl DoubleEndedIterator<Item = Event<'_>> {
    (0..trace.len()).map(move |index| Event { trace, index })
}

impl<'t> Event<'t> {
    pub(super) fn field(self, name: &str) -> &'t Value {
        &self.trace[self.index][name]
    }

    pub(super) fn text(self, name: &str) -> &'t str {
        self.field(name).as_str().unwrap_or_default()
    }

    /// The name of a fact, or the kind of another event.
    pub(super) fn name(self) -> &'t str {
        self.field("name").as_str().unwrap_or_else(|| self.text("what"))
    }

    pub(super) fn node(self) -> &'t str {
        self.text("node")
    }

    pub(super) fn at(self) -> u64 {
        nanos(self.field("t_ms").as_f64().expect("each event has a time"))
    }

    /// The node that a fact is about.
    pub(super) fn peer(self) -> Option<&'t str> {
        self.detail("peer")
    }

    /// One of the values of a fact.
    pub(super) fn detail(self, name: &str) -> Option<&'t str> {
        self.text("details").split(' ').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='))
    }

    /// All events of its run.
    pub(super) fn run(self) -> impl DoubleEndedIterator<Item = Self> {
        events(self.trace)
    }

    /// The earlier events of its node, the latest first.
    pub(super) fn earlier(self) -> impl Iterator<Item = Self> {
        let all = (0..self.index).rev().map(move |index| Self { index, ..self });
        all.filter(move |other| other.node() == self.node())
    }

    /// Itself, and the later events of its node.
    pub(super) fn onward(self) -> impl Iterator<Item = Self> {
        self.run().skip(self.index).filter(move |other| other.node() == self.node())
    }

    pub(super) fn previous(self, name: &str) -> Option<Self> {
        self.earlier().find(|other| other.name() == name)
    }

    /// The event whose id is in a field.
    pub(super) fn follow(self, field: &str) -> Option<Self> {
        let id = self.field(field).as_u64()?;
        let index = self.trace.partition_point(|line| line["id"].as_u64() < Some(id));
        Some(Self { index, ..self })
    }

    /// The sending of the message that it delivers.
    pub(super) fn sending(self) -> Option<Self> {
        if self.name() == "delivered" { self.follow("message") } else { None }
    }

    /// The last delivery of such a message to its node.
    pub(super) fn last_arrival(self, is_meant: impl Fn(Self) -> bool) -> Option<Self> {
        self.earlier().find(|other| other.sending().is_some_and(&is_meant))
    }

    /// The number of nodes from which such a message has arrived since an event of this name.
    pub(super) fn senders(self, since: &str, is_meant: impl Fn(Self) -> bool) -> u64 {
        let recent = self.earlier().take_while(|other| other.name() != since);
        let messages = recent.filter_map(Self::sending).filter(|sent| is_meant(*sent));
        count(messages.map(Self::node).collect::<BTreeSet<_>>())
    }

    pub(super) fn leads(self) -> bool {
        self.previous("state-changed").is_some_and(|it| it.field("leads").as_bool() == Some(true))
    }

    /// A number in the state of its node.
    pub(super) fn row(self, name: &str) -> Option<u64> {
        self.previous("viewed")?.field("rows")[name].as_str()?.parse().ok()
    }
}
