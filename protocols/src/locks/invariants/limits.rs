//! The known limits of locks. Each excuses a violation only if the run contains its cause.

pub(super) const PAUSE: &str =
    "a paused holder does not notice that its lock expires (Kleppmann 2016)";
pub(super) const CLOCK: &str = "a wrong clock ends the lock before its holder expects it \
                                (Kleppmann 2016)";
pub(super) const RESTART: &str = "a server restarts without the key (Redis, Distributed Locks)";
pub(super) const FAILOVER: &str = "a promoted replica can lack the key (Redis, Distributed Locks)";
pub(super) const NO_OWNER_CHECK: &str = "no script compares a unique owner (Redis, SET)";
pub(super) const IGNORED_END: &str = "the holder ignores the end of its lock";
pub(super) const LATE_EXPIRY: &str = "the leader expires a session before its client notices a \
                                      disconnection (ZooKeeper, Programmer's Guide, Sessions)";
pub(super) const FOREIGN_EXPIRE: &str = "the `EXPIRE` after `SETNX` ignores the owner";
pub(super) const LATE_WRITE: &str = "a write can arrive after its lock ended (Kleppmann 2016)";
pub(super) const MISSING_EXPIRE: &str = "a key stays forever if its `EXPIRE` is not executed";
pub(super) const CRASHED_OWNER: &str = "the row of a crashed holder never expires";
pub(super) const LOST_REPLY: &str =
    "after a lost reply, a client waits for its own lock (ZooKeeper, Recipes)";
