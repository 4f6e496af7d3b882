//! Random settings of atomic commit.

use sim_engine::{Exemption, Setting, Strict};

use super::config::{Config, Phases};
use crate::atomic_commit::known_limits;

/// The fields of both protocols.
const COMMON: [Setting; 11] = [
    Setting::one_of("reads_are_transactions", &["true", "false"]),
    Setting::one_of("vote_timeout", &["30ms", "150ms", "600ms"]),
    Setting::one_of("doubt_timeout", &["20ms", "100ms", "500ms"]),
    Setting::one_of("rank_step", &["20ms", "200ms"]),
    Setting::one_of("collect_timeout", &["20ms", "200ms"]),
    Setting::fixed("heuristic", "a guess gives up agreement by design"),
    Setting::fixed("doubt_max", "a limit of what is reported, not of what nodes do"),
    Setting::one_of("resend", &["20ms", "300ms"]),
    Setting::one_of("lock_timeout", &["10ms", "50ms", "400ms"]),
    Setting::one_of("client_retry", &["50ms", "300ms"]),
    Setting::one_of("client_give_up", &["400ms", "5s"]),
];

const OF_TWO: &str = "a setting of two-phase commit";
const OF_THREE: &str = "a setting of three-phase commit";

/// The fields of two-phase commit.
pub(super) const SETTINGS_2: &[Setting] = &with(&[
    Setting::one_of("presumption", &["nothing", "abort", "commit"]),
    Setting::one_of("cooperative", &["true", "false"]),
    Setting::one_of("last_agent", &["true", "false"]),
    Setting::fixed("variant", OF_THREE),
    Setting::fixed("lock_phase", OF_THREE),
    Setting::fixed("commit_quorum", OF_THREE),
    Setting::fixed("abort_quorum", OF_THREE),
]);

/// The fields of three-phase commit.
pub(super) const SETTINGS_3: &[Setting] = &with(&[
    Setting::fixed("presumption", OF_TWO),
    Setting::fixed("cooperative", OF_TWO),
    Setting::fixed("last_agent", OF_TWO),
    Setting::one_of("variant", &["skeen", "popular", "quorum"]),
    Setting::one_of("lock_phase", &["vote", "pre-commit"]),
    Setting::one_of("commit_quorum", &["1", "2", "3"]),
    Setting::one_of("abort_quorum", &["1", "2", "3"]),
]);

const fn with(own: &[Setting; 7]) -> [Setting; 18] {
    let mut all = [COMMON[0]; 18];
    let mut n = 0;
    while n < all.len() {
        all[n] = if n < own.len() { own[n] } else { COMMON[n - own.len()] };
        n += 1;
    }
    all
}

/// Two-phase commit is safe under all faults, but any of them can block it.
pub(super) const STRICT_2: &[Strict] = &[Strict::ANY_FAULT.with_limits_of(&["non-blocking"])];

/// The fields under which a missing reply means a crash.
macro_rules! timely {
    ($variant:literal, $lock_phase:literal) => {
        &[
            ("config.variant", $variant),
            ("config.lock_phase", $lock_phase),
            ("config.commit_quorum", "0"),
            ("config.abort_quorum", "0"),
            ("config.vote_timeout", "60ms"),
            ("config.lock_timeout", "30ms"),
            ("config.doubt_timeout", "150ms"),
            ("config.doubt_max", "1s"),
            ("config.rank_step", "60ms"),
            ("config.collect_timeout", "50ms"),
            ("network.delay", r#"{"uniform": {"min": "1ms", "max": "5ms"}}"#),
            ("disk.sync", r#"{"uniform": {"min": "200us", "max": "3ms"}}"#),
        ]
    };
}

/// Skeen's protocol survives crashes on a timely network, and its popular description only copies
/// of messages. With quorums, a bare one can wait for a participant that is down.
pub(super) const STRICT_3: &[Strict] = &[
    Strict::under(&["crash", "crash-in-step"])
        .with_fields(timely!("skeen", "vote"))
        // Even single crashes can hit each participant of a transaction in turn.
        .with_limits_of(&["termination"])
        .promising(&["non-blocking"])
        .calm(),
    Strict::under(&["duplicate"])
        .with_fields(timely!("popular", "pre-commit"))
        .promising(&["non-blocking"])
        .calm(),
    Strict::under(&["duplicate"])
        .with_fields(timely!("quorum", "vote"))
        .promising(&["non-blocking"])
        .calm(),
];

/// What the settings may violate. Three-phase commit does not block only if nodes do nothing worse
/// than crash, and if its timeouts fit the delays.
pub(super) fn exemptions(config: &Config) -> Vec<Exemption> {
    match config.phases {
        Phases::Two => Vec::new(),
        Phases::Three => vec![Exemption {
            invariant: "non-blocking",
            reason: known_limits::WAITS_IN_DOUBT.reason,
        }],
    }
}
