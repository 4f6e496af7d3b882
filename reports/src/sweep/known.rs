//! Known limits and known failures. They are read from `why`, because `Violated`, `Replayed` and
//! `SweepSummary` cannot gain fields: users may build them with literals.

use super::summary::{Judgment, Replayed, Violated};

const KNOWN_LIMIT: &str = "; known limit: ";

impl Violated {
    /// Adds the known limit that caused the violation of the first seed to its message.
    #[doc(hidden)]
    #[must_use]
    pub fn with_known_limit(self, limit: &str) -> Self {
        let allowance = r#"`"exemptions": true` in `expect` allows it"#;
        Self { why: format!("{}{KNOWN_LIMIT}{limit}; {allowance}", self.why), ..self }
    }

    /// The message without that limit.
    pub(super) fn message(&self) -> &str {
        self.why.rsplit_once(KNOWN_LIMIT).map_or(&self.why, |(message, _)| message)
    }

    /// The sentence about that limit, if the message has one.
    #[doc(hidden)]
    pub fn known_limit(&self) -> Option<&str> {
        let at = self.why.rfind(KNOWN_LIMIT)?;
        Some(self.why[at..].trim_start_matches("; "))
    }
}

impl Replayed {
    /// The words with which the reason of a known failure begins.
    #[doc(hidden)]
    pub const KNOWN_FAILURE: &'static str = "known failure";

    /// True if the run still violates its invariant, and has been accepted so.
    pub fn is_known_failure(&self) -> bool {
        self.expectation == Judgment::Met && self.why.starts_with(Self::KNOWN_FAILURE)
    }

    /// The sign and the words of its result.
    pub(crate) fn words(&self) -> (char, &'static str) {
        if self.is_known_failure() { ('!', Self::KNOWN_FAILURE) } else { self.expectation.words() }
    }
}
