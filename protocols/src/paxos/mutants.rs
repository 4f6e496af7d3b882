//! The mutants.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const IGNORE_ACCEPTED: Mutant = Mutant("ignore-accepted");
pub(super) const ANY_ACCEPTED: Mutant = Mutant("any-accepted");
pub(super) const PROMISE_NOT_DURABLE: Mutant = Mutant("promise-not-durable");
pub(super) const NO_PROMISE_TEST: Mutant = Mutant("accept-without-promise-test");
pub(super) const BALLOT_CLASH: Mutant = Mutant("ballot-clash");
pub(super) const BALLOT_NOT_DURABLE: Mutant = Mutant("ballot-not-durable");
pub(super) const COUNT_ACROSS_BALLOTS: Mutant = Mutant("count-across-ballots");
pub(super) const ACCEPTED_NOT_DURABLE: Mutant = Mutant("accepted-not-durable");
pub(super) const ADOPT_EMPTY: Mutant = Mutant("adopt-empty-promise");
pub(super) const NO_RETRY: Mutant = Mutant("no-second-ballot");
pub(super) const NO_QUERY: Mutant = Mutant("no-query");
pub(super) const NO_GAP_FILL: Mutant = Mutant("no-gap-fill");
pub(super) const SKIP_GAPS: Mutant = Mutant("skip-gaps");

const IGNORES: MutantInfo = bug(
    IGNORE_ACCEPTED,
    "a proposer ignores the accepted values that promises report",
    &["safe-proposal", "chosen-value-kept", "agreement"],
);
const ADOPTS_ANY: MutantInfo = bug(
    ANY_ACCEPTED,
    "a proposer adopts the first reported value instead of that of the highest ballot",
    &["safe-proposal", "chosen-value-kept", "agreement"],
);
const FORGETS_PROMISE: MutantInfo = bug(
    PROMISE_NOT_DURABLE,
    "an acceptor does not write its promise to disk",
    &["acceptor-durability", "promise-monotonicity", "chosen-value-kept", "agreement"],
);
const BREAKS_PROMISE: MutantInfo = bug(
    NO_PROMISE_TEST,
    "an acceptor accepts a proposal below the ballot that it has promised",
    &["promise-monotonicity", "safe-proposal", "chosen-value-kept", "agreement"],
);

pub(super) const SINGLE: &[MutantInfo] = &[
    IGNORES,
    ADOPTS_ANY,
    FORGETS_PROMISE,
    BREAKS_PROMISE,
    bug(BALLOT_CLASH, "all proposers use the same ballots", &["one-value-per-ballot", "agreement"]),
    bug(
        COUNT_ACROSS_BALLOTS,
        "a learner adds up the acceptors of a value in different ballots",
        &["learned-is-chosen"],
    ),
    bug(
        ACCEPTED_NOT_DURABLE,
        "an acceptor does not write the accepted proposal to disk",
        &["acceptor-durability", "safe-proposal", "chosen-value-kept", "agreement"],
    ),
    bug(
        BALLOT_NOT_DURABLE,
        "a restarted proposer uses its earlier ballots again",
        &["one-value-per-ballot", "agreement"],
    ),
    bug(ADOPT_EMPTY, "a proposer adopts the empty value of an empty promise", &["validity"]),
    bug(NO_RETRY, "a proposer begins no further ballot after a failed one", &["termination"]),
    bug(NO_QUERY, "a learner that has missed the decision never asks for it", &["termination"]),
];

pub(super) const MULTI: &[MutantInfo] = &[
    IGNORES,
    FORGETS_PROMISE,
    BREAKS_PROMISE,
    bug(
        NO_GAP_FILL,
        "a new leader proposes nothing for the slots that no promise reports",
        &["learners-catch-up", "requests-answered"],
    ),
    bug(
        SKIP_GAPS,
        "a learner applies a slot without waiting for the earlier ones",
        &["applied-in-order", "linearizability"],
    ),
];
