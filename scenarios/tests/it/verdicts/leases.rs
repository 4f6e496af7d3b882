//! Locks, leases, primary-backup and atomic commit.
