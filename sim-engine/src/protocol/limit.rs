//! The reasons for which a correct system violates an invariant.

/// The reason of an [exemption](crate::Violation::exempt_if), and the settings that lead to it.
///
/// A scenario that lists an invariant in `exemptions` accepts the limits of the system, but not
/// what a setting gives up.
///
/// A protocol declares each limit once, and lists it in [`LIMITS`](crate::Protocol::LIMITS). Its
/// invariants then pass the `reason` to `exempt_if`:
///
/// ```
/// use sim_engine::{Limit, Violation};
///
/// const PAUSE: Limit = Limit::named("holder-pauses")
///     .of(&["mutual-exclusion"])
///     .because("a paused holder does not notice that its lock expires");
///
/// let violation = Violation::new("c1 and c2 hold the lock", []).exempt_if(true, PAUSE.reason);
/// assert_eq!(violation.exemption, Some(PAUSE.reason));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Limit {
    /// Its name in the reference and for `explain`.
    pub name: &'static str,
    /// The invariants whose violations it can excuse.
    pub invariants: &'static [&'static str],
    /// The reason, as the exemption states it. Failure files and translations contain this text.
    pub reason: &'static str,
    /// The settings that give the guarantee up; none for a known limit of the system.
    pub settings: &'static [&'static str],
    /// A sentence with the values of these settings, which failures show in place of the reason.
    pub explanation: Option<String>,
    /// Further conditions and remarks for the reference, in Markdown.
    pub note: Option<&'static str>,
    /// The real servers whose replies have shown it. Without any, it was only read in their source
    /// code or in papers.
    pub seen_on: Option<&'static str>,
    /// The file that shows it on these servers, as a path in the repository.
    pub witness: Option<&'static str>,
    /// A command that shows it in a simulation, without the name of the program.
    pub example: Option<&'static str>,
}

// These methods assign their fields, because a `const fn` cannot drop the rest of `..self`.
impl Limit {
    /// Begins the declaration of a limit. Continue with [`of`](Self::of) and
    /// [`because`](Self::because).
    pub const fn named(name: &'static str) -> Self {
        Self {
            name,
            invariants: &[],
            reason: "",
            settings: &[],
            explanation: None,
            note: None,
            seen_on: None,
            witness: None,
            example: None,
        }
    }

    /// Sets the invariants whose violations it can excuse.
    #[must_use]
    pub const fn of(mut self, invariants: &'static [&'static str]) -> Self {
        self.invariants = invariants;
        self
    }

    /// Sets the reason.
    #[must_use]
    pub const fn because(mut self, reason: &'static str) -> Self {
        self.reason = reason;
        self
    }

    /// Sets the settings whose other values avoid it.
    #[must_use]
    pub const fn given_up_by(mut self, settings: &'static [&'static str]) -> Self {
        self.settings = settings;
        self
    }

    /// Adds conditions or remarks for the reference.
    #[must_use]
    pub const fn note(mut self, note: &'static str) -> Self {
        self.note = Some(note);
        self
    }

    /// Names the real servers whose replies have shown it.
    #[must_use]
    pub const fn seen_on(mut self, servers: &'static str) -> Self {
        self.seen_on = Some(servers);
        self
    }

    /// Names the file that shows it on real servers.
    #[must_use]
    pub const fn witness(mut self, path: &'static str) -> Self {
        self.witness = Some(path);
        self
    }

    /// Names a command that shows it in a simulation, such as `run split-brain`.
    #[must_use]
    pub const fn example(mut self, command: &'static str) -> Self {
        self.example = Some(command);
        self
    }

    /// Adds a sentence with the values of the settings.
    #[must_use]
    pub fn explained(self, explanation: String) -> Self {
        Self { explanation: Some(explanation), ..self }
    }

    /// Returns a copy of `all` in which this limit has been adjusted to the settings of a system.
    pub fn adjust_in(&self, all: &[Self], adjust: impl Fn(Self) -> Self) -> Vec<Self> {
        let copies = all.iter().cloned();
        copies.map(|limit| if limit == *self { adjust(limit) } else { limit }).collect()
    }
}
