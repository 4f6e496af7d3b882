//! The mutants: usual mistakes of applications.

use sim_engine::{Mutant, MutantInfo};

use crate::kit::bug;

pub(super) const TRUSTS_OLD_ZNODE: Mutant = Mutant("trusts-old-znode");
pub(super) const NO_REGISTER_AFTER_EXPIRY: Mutant = Mutant("no-register-after-expiry");
pub(super) const NO_LOOKUP_AFTER_EXPIRY: Mutant = Mutant("no-lookup-after-expiry");

pub(super) const ALL: &[MutantInfo] = &[
    bug(
        TRUSTS_OLD_ZNODE,
        "a restarted instance takes the znode of its old session for its own",
        &["registration-has-znode", "live-instances-listed"],
    ),
    bug(
        NO_REGISTER_AFTER_EXPIRY,
        "an instance does not register again in a new session",
        &["live-instances-listed"],
    ),
    bug(
        NO_LOOKUP_AFTER_EXPIRY,
        "a client waits for the reply to a lookup of its expired session",
        &["requests-answered", "operations-succeed"],
    ),
];
