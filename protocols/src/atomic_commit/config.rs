//! The settings of both protocols.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Duration;

use crate::kit::Settings;
use crate::kit::time_bounds::always_expires;

/// The number of phases. Set by the protocol, not by a scenario.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Phases {
    /// Vote, decision.
    #[default]
    Two,
    /// Vote, pre-commit, decision.
    Three,
}

/// The decision that the coordinator presumes if it has no record of a transaction (Mohan, Lindsay,
/// Obermarck).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "CommitPresumption")]
pub enum Presumption {
    /// None: the coordinator keeps every transaction until all participants have acknowledged the
    /// decision.
    #[default]
    Nothing,
    /// Abort.
    Abort,
    /// Commit. This is safe because an undecided transaction always has a record.
    Commit,
}

/// What an administrator does with a transaction that stays in doubt, as with `XA COMMIT` or
/// `XA ROLLBACK` by hand.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "CommitHeuristic")]
#[non_exhaustive]
pub enum Heuristic {
    /// Nothing: the participant waits for the decision.
    #[default]
    Wait,
    /// Commits it without the decision.
    Commit,
    /// Aborts it without the decision.
    Rollback,
}

/// The termination protocol of three-phase commit, used when the coordinator does not respond.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "CommitTermination")]
pub enum Variant {
    /// Skeen 1981: votes bind. One participant takes over and decides by the states of all that are
    /// up.
    #[default]
    Skeen,
    /// The popular description: locks and log records only in the second phase, and each
    /// participant decides by its own timeout.
    Popular,
    /// Skeen 1982: a quorum of participants in the same state decides, so partitions are tolerated.
    Quorum,
}

/// The phase in which a participant of three-phase commit takes its locks and logs PREPARED.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "CommitLockPhase")]
pub enum LockPhase {
    /// Before the vote: a yes binds the participant.
    Vote,
    /// After all have voted yes: a no leaves nothing to undo, but a yes does not bind.
    PreCommit,
}

/// When a client learns that its coordinator has restarted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "CommitRestartNotice")]
pub enum RestartNotice {
    /// When it connects, so only a transaction that was first sent before the crash is refused.
    #[default]
    OnConnect,
    /// When its next transaction is refused, as in failure files of 0.1.8 and earlier.
    ByReply,
}

/// The settings of a system.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
#[schemars(rename = "CommitConfig")]
pub struct Config {
    /// Two or three phases.
    #[serde(skip)]
    #[setting(default = Phases::Two)]
    pub phases: Phases,
    /// The decision presumed without a record; two phases only. Default: `nothing`.
    #[setting(default = Presumption::Nothing)]
    pub presumption: Presumption,
    /// Participants in doubt also send inquiries to each other; two phases only.
    #[setting(default = true)]
    pub cooperative: bool,
    /// The last participant does not vote: it decides once all others have voted yes; two phases
    /// only.
    #[setting(default = false)]
    pub last_agent: bool,
    /// The termination protocol; three phases only. Default: `skeen`.
    #[setting(default = Variant::Skeen)]
    pub variant: Variant,
    /// When participants take their locks; three phases only. Default: with the pre-commit in the
    /// popular variant, before the vote in the others.
    pub lock_phase: Option<LockPhase>,
    /// Number of pre-committed participants required to commit; a majority if 0.
    #[setting(default = 0)]
    pub commit_quorum: u16,
    /// Number of pre-aborted participants required to abort; if 0, the smallest number that
    /// intersects every commit quorum.
    #[setting(default = 0)]
    pub abort_quorum: u16,
    /// Reads run as transactions instead of one request to a participant that stores the key.
    #[setting(default = false)]
    pub reads_are_transactions: bool,
    /// How long a coordinator waits for votes, or for acknowledgements of a pre-commit.
    #[setting(default = 100ms, positive)]
    pub vote_timeout: Duration,
    /// How long a participant in doubt waits before its first inquiry, and between two inquiries.
    /// By default 100 ms with two phases and 200 ms with three: there it takes over, which must
    /// not happen while the coordinator still collects votes.
    #[setting(positive)]
    pub doubt_timeout: Option<Duration>,
    /// Additional wait of each participant compared to the previous one, so that only one takes
    /// over. Must be longer than a round of inquiries; three phases only. If 0: a fifth more than
    /// the default of `collect_timeout`.
    #[setting(default = 0s)]
    pub rank_step: Duration,
    /// How long a node waits for the replies to its inquiries. If 0: half of `vote_timeout` or a
    /// quarter of `doubt_timeout`, whichever is less, but at least 50 ms.
    #[setting(default = 0s)]
    pub collect_timeout: Duration,
    /// Time in doubt after which a participant reports `doubt-exceeded`. If 0: `vote_timeout` and
    /// four times `doubt_timeout`, with their inquiries, but at least 1 s; with a `heuristic`, 1 s.
    #[setting(default = 0s)]
    pub doubt_max: Duration,
    /// What an administrator decides for a participant after `doubt_max`. Default: `wait`.
    #[setting(default = Heuristic::Wait)]
    pub heuristic: Heuristic,
    /// How long a coordinator waits for acknowledgements before it sends the decision again.
    #[setting(default = 100ms, positive)]
    pub resend: Duration,
    /// How long a transaction waits for a lock before its participant votes no.
    #[setting(default = 80ms, positive)]
    pub lock_timeout: Duration,
    /// When a client learns that its coordinator has restarted. Default: `on-connect`.
    #[setting(default = RestartNotice::OnConnect)]
    pub restart_notice: RestartNotice,
    /// How long a client waits before it repeats its request.
    #[setting(default = 500ms, positive)]
    pub client_retry: Duration,
    /// How long a client waits before it gives up.
    #[setting(default = 2s, positive)]
    pub client_give_up: Duration,
}

impl Config {
    /// Checks the settings.
    pub(super) fn check(&self) -> Result<(), String> {
        self.check_ranges()?;
        let usual = Self::default();
        let foreign = match self.phases {
            Phases::Two if self.variant != usual.variant => Some(("variant", "three")),
            Phases::Two if self.lock_phase.is_some() => Some(("lock_phase", "three")),
            Phases::Two if self.commit_quorum != 0 => Some(("commit_quorum", "three")),
            Phases::Two if self.abort_quorum != 0 => Some(("abort_quorum", "three")),
            Phases::Three if self.presumption != usual.presumption => Some(("presumption", "two")),
            Phases::Three if !self.cooperative => Some(("cooperative", "two")),
            Phases::Three if self.last_agent => Some(("last_agent", "two")),
            Phases::Two | Phases::Three => None,
        };
        if let Some((name, protocol)) = foreign {
            return Err(format!("`{name}` is a setting of {protocol}-phase-commit only"));
        }
        if self.variant != Variant::Quorum && (self.commit_quorum, self.abort_quorum) != (0, 0) {
            return Err(
                "`commit_quorum` and `abort_quorum` require `variant` to be `quorum`".to_owned()
            );
        }
        if self.variant == Variant::Quorum && self.lock_phase == Some(LockPhase::PreCommit) {
            let what = "`lock_phase` must be `vote` if `variant` is `quorum`: a quorum can commit \
                        only what every participant has prepared";
            return Err(what.to_owned());
        }
        Ok(())
    }

    /// Checks the quorums for this number of participants. Skeen 1982: their sum must exceed the
    /// number of participants, or one quorum can commit while the other aborts. If it is larger
    /// than necessary, one pre-committed and one pre-aborted participant can block all others.
    pub(super) fn check_quorums(&self, participants: usize) -> Result<(), String> {
        if self.variant != Variant::Quorum {
            return Ok(());
        }
        for (name, quorum) in
            [("commit_quorum", self.commit_quorum), ("abort_quorum", self.abort_quorum)]
        {
            if usize::from(quorum) > participants {
                return Err(format!(
                    "`{name}` must be at most {participants}, the number of participants; found \
                     {quorum}"
                ));
            }
        }
        let commit = usize::from(self.commit_quorum);
        let abort = usize::from(self.abort_quorum);
        if commit == 0 || abort == 0 || commit + abort == participants + 1 {
            return Ok(());
        }
        Err(format!(
            "`commit_quorum` + `abort_quorum` must be {}, one more than the number of \
             participants; found {commit} + {abort}",
            participants + 1
        ))
    }

    /// The time in doubt that counts as blocking.
    pub fn doubt_max(&self) -> Duration {
        let least = Duration::secs(1);
        if self.doubt_max > Duration::ZERO {
            return self.doubt_max;
        }
        if self.heuristic != Heuristic::Wait {
            return least;
        }
        let inquiries = self.doubt_timeout().max(self.rank_step().times(3)).times(4);
        least.max(self.vote_timeout + inquiries + self.collect_timeout().times(2))
    }

    /// The settings of one of the two protocols, with the defaults that depend on it.
    pub(super) fn with_phases(self, phases: Phases) -> Self {
        let config = Self { phases, ..self };
        Self {
            doubt_max: config.doubt_max(),
            rank_step: config.rank_step(),
            collect_timeout: config.collect_timeout(),
            ..config
        }
    }

    /// How long a participant in doubt waits before an inquiry.
    pub fn doubt_timeout(&self) -> Duration {
        let default = match self.phases {
            Phases::Two => 100,
            Phases::Three => 200,
        };
        self.doubt_timeout.unwrap_or(Duration::millis(default))
    }

    /// How long a node waits for the replies to its inquiries.
    pub(super) fn collect_timeout(&self) -> Duration {
        if self.collect_timeout > Duration::ZERO {
            return self.collect_timeout;
        }
        self.usual_collect_timeout()
    }

    /// The additional wait of each participant before it takes over.
    pub(super) fn rank_step(&self) -> Duration {
        if self.rank_step > Duration::ZERO {
            return self.rank_step;
        }
        Duration::nanos(self.usual_collect_timeout().as_nanos() / 5).times(6)
    }

    /// The default of `collect_timeout`. It follows the other timeouts, which a user raises for a
    /// slow network.
    fn usual_collect_timeout(&self) -> Duration {
        let of_votes = Duration::nanos(self.vote_timeout.as_nanos() / 2);
        let of_doubt = Duration::nanos(self.doubt_timeout().as_nanos() / 4);
        of_votes.min(of_doubt).max(Duration::millis(50))
    }

    /// Returns a warning if a timeout always expires on this network.
    pub(super) fn futile_timeout(&self, link: &sim_engine::Link) -> Option<String> {
        let of_votes = always_expires("vote_timeout", self.vote_timeout, link);
        if self.phases == Phases::Two || self.variant == Variant::Popular {
            return of_votes;
        }
        of_votes.or_else(|| always_expires("collect_timeout", self.collect_timeout(), link))
    }

    /// The settings that the subtitle of a figure shows.
    pub(super) fn subtitle(&self) -> Vec<String> {
        let word = match (self.phases, self.presumption, self.variant) {
            (Phases::Two, Presumption::Nothing, _) => "presumed nothing",
            (Phases::Two, Presumption::Abort, _) => "presumed abort",
            (Phases::Two, Presumption::Commit, _) => "presumed commit",
            (Phases::Three, _, Variant::Skeen) => "Skeen's termination protocol",
            (Phases::Three, _, Variant::Popular) => "each participant decides by its own timeout",
            (Phases::Three, _, Variant::Quorum) => "quorum termination protocol",
        };
        let mut words = vec![word.to_owned()];
        if self.phases == Phases::Two && !self.cooperative {
            words.push("no cooperative termination".to_owned());
        }
        if self.last_agent {
            words.push("last agent".to_owned());
        }
        words.extend(self.lock_phase.map(|phase| match phase {
            LockPhase::Vote => "locks before the vote".to_owned(),
            LockPhase::PreCommit => "locks with the pre-commit".to_owned(),
        }));
        words
    }

    /// The commit quorum and the abort quorum for this number of participants.
    pub(super) fn quorums(&self, participants: usize) -> (usize, usize) {
        // A transaction may have fewer participants than a configured quorum: then it needs all.
        let commit = match (usize::from(self.commit_quorum), usize::from(self.abort_quorum)) {
            (0, 0) => participants / 2 + 1,
            (0, abort) => participants + 1 - abort.min(participants),
            (commit, _) => commit.min(participants),
        };
        (commit, participants + 1 - commit)
    }

    /// True if locks are taken and PREPARED is logged only after all have voted yes.
    pub(super) fn locks_at_pre_commit(&self) -> bool {
        let usual = match self.variant {
            Variant::Popular => LockPhase::PreCommit,
            Variant::Skeen | Variant::Quorum => LockPhase::Vote,
        };
        self.phases == Phases::Three && self.lock_phase.unwrap_or(usual) == LockPhase::PreCommit
    }

    /// True if participants must acknowledge the decision before the coordinator may forget it.
    pub(super) fn requires_ack(&self, is_commit: bool) -> bool {
        match self.presumption {
            Presumption::Nothing => true,
            Presumption::Abort => is_commit,
            Presumption::Commit => !is_commit,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_quorums_intersect() {
        let config = Config::default();
        for n in 1..9 {
            let (commit, abort) = config.quorums(n);
            assert_eq!(commit + abort, n + 1, "{n}");
        }
    }

    #[test]
    fn disjoint_quorums_are_rejected() {
        let quorums = |commit_quorum, abort_quorum| Config {
            phases: Phases::Three,
            variant: Variant::Quorum,
            commit_quorum,
            abort_quorum,
            ..Config::default()
        };
        let expected = "`commit_quorum` + `abort_quorum` must be 4, one more than the number of \
                        participants; found 1 + 1";
        assert_eq!(quorums(1, 1).check_quorums(3), Err(expected.to_owned()));
        assert!(quorums(3, 3).check_quorums(3).is_err(), "each side can block the other");
        assert!(quorums(4, 0).check_quorums(3).unwrap_err().contains("at most 3"));
        for (commit, abort) in [(0, 0), (1, 0), (3, 0), (0, 1), (0, 2), (1, 3), (2, 2), (3, 1)] {
            let config = quorums(commit, abort);
            assert_eq!(config.check_quorums(3), Ok(()), "{commit} + {abort}");
            // The quorums also intersect in transactions with fewer participants.
            for n in 1..=3 {
                let (commit, abort) = config.quorums(n);
                assert!(commit + abort > n && commit <= n && abort <= n, "{commit} + {abort}");
            }
        }
    }

    #[test]
    fn quorum_variant_rejects_locks_at_pre_commit() {
        let late = Config {
            phases: Phases::Three,
            variant: Variant::Quorum,
            lock_phase: Some(LockPhase::PreCommit),
            ..Config::default()
        };
        assert!(late.check().unwrap_err().contains("lock_phase"));
    }

    #[test]
    fn lock_phase_defaults_to_that_of_the_variant() {
        for (variant, is_late) in
            [(Variant::Skeen, false), (Variant::Quorum, false), (Variant::Popular, true)]
        {
            let usual = Config { phases: Phases::Three, variant, ..Config::default() };
            assert_eq!(usual.locks_at_pre_commit(), is_late);
            let last = Config { last_agent: true, ..Config::default() };
            assert_eq!(last.check(), Ok(()));
            let last = Config { phases: Phases::Three, ..last };
            assert_eq!(
                last.check(),
                Err("`last_agent` is a setting of two-phase-commit only".to_owned())
            );
            let late = Config { lock_phase: Some(LockPhase::PreCommit), ..usual.clone() };
            assert!(late.locks_at_pre_commit());
            let early = Config { lock_phase: Some(LockPhase::Vote), ..usual };
            assert!(!early.locks_at_pre_commit());
        }
    }

    #[test]
    fn settings_of_the_other_protocol_are_rejected() {
        let quorum = Config { variant: Variant::Quorum, ..Config::default() };
        assert!(quorum.check().unwrap_err().contains("variant"));
        assert_eq!(Config { phases: Phases::Three, ..quorum }.check(), Ok(()));
        let presumed = Config { presumption: Presumption::Abort, ..Config::default() };
        assert_eq!(presumed.check(), Ok(()));
        assert!(Config { phases: Phases::Three, ..presumed }.check().is_err());
        let late = Config { lock_phase: Some(LockPhase::PreCommit), ..Config::default() };
        assert!(late.check().unwrap_err().contains("lock_phase"));
        assert_eq!(Config { phases: Phases::Three, ..late }.check(), Ok(()));
        let zero = Config { vote_timeout: Duration::ZERO, ..Config::default() };
        assert!(zero.check().unwrap_err().contains("vote_timeout"));
    }
}
