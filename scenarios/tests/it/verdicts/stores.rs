//! Quorum stores, Dynamo, sharding, Chord and gossip.
