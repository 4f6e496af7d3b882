//! Raft, Multi-Raft, Paxos and ZAB.
