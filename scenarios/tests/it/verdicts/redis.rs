//! Redis replication and Sentinel.
