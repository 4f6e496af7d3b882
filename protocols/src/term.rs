//! A lease, a time to live or a wait, as a node shows it to figures.

use sim_engine::{Duration, Instant, Meaning, NodeId, Row};

/// A time span on the clock of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Term {
    pub(crate) since: Instant,
    pub(crate) length: Duration,
}

impl Term {
    /// The term of this length that ends at a time.
    pub(crate) fn ending(until: Instant, length: Duration) -> Self {
        Self { since: Instant::from_nanos(until.nanos().saturating_sub(length.as_nanos())), length }
    }

    pub(crate) fn until(self) -> Instant {
        self.since + self.length
    }

    /// Declares the term on the monotonic clock.
    pub(crate) const fn meaning(self, name: &'static str, holder: Option<NodeId>) -> Meaning {
        let since = self.since;
        let length = Some(self.length);
        Meaning::Term { name, holder, since, length, is_by_time_of_day: false }
    }

    /// Declares the term on the time of day.
    pub(crate) const fn by_time_of_day(
        self,
        name: &'static str,
        holder: Option<NodeId>,
    ) -> Meaning {
        let since = self.since;
        let length = Some(self.length);
        Meaning::Term { name, holder, since, length, is_by_time_of_day: true }
    }

    /// Declares something that no clock ends.
    pub(crate) const fn endless(name: &'static str, holder: NodeId) -> Meaning {
        let holder = Some(holder);
        let since = Instant::ZERO;
        Meaning::Term { name, holder, since, length: None, is_by_time_of_day: false }
    }

    /// The end as a value of a view. With it, the view changes whenever the term does.
    pub(crate) fn row(self, name: &'static str) -> Row {
        Row::plain(name, self.end_text())
    }

    pub(crate) fn end_text(self) -> String {
        format!("at {} ms", self.until().since(Instant::ZERO).as_millis())
    }
}
