//! Terms of replicated and sharded stores, and of gossip.

use super::{Term, term};

pub(super) const TERMS: &[Term] = &[
    term(
        &["W", "R", "read quorum", "write quorum"],
        "The number of replicas that must acknowledge a write (W) or reply to a read (R).",
        "quorum-nwr-basic",
    ),
    term(
        &["write-back", "ABD"],
        "A read writes the value that it found to a quorum before it returns it.",
        "quorum-abd-write-back",
    ),
    term(
        &["regular register", "regularity"],
        "A read returns the last complete write or a concurrent one. Two reads may disagree.",
        "quorum-new-old-inversion",
    ),
    term(
        &["write all read one", "WARO"],
        "Each write needs all replicas, so that one reply is enough for a read.",
        "waro-availability",
    ),
    term(
        &["last writer wins", "LWW"],
        "The write with the highest timestamp replaces all others, also concurrent ones.",
        "quorum-concurrent-writers",
    ),
    term(
        &["siblings", "sibling"],
        "Versions of a key whose writers did not see each other. The store keeps all of them.",
        "dyn-vector-clock-siblings",
    ),
    term(
        &["vector clock", "version vector", "向量时钟"],
        "One counter for each server that has coordinated writes of a key. It shows whether one \
         version follows another or is concurrent with it.",
        "dyn-vector-clock-siblings",
    ),
    term(
        &["read repair"],
        "After a read, the replicas that replied with an older version get the latest one.",
        "dyn-read-repair",
    ),
    term(
        &["sloppy quorum"],
        "A quorum in which other servers stand in for replicas that do not reply. A read may then \
         miss an acknowledged write.",
        "dyn-sloppy-quorum-hinted-handoff",
    ),
    term(
        &["hinted handoff", "hint"],
        "A server keeps a write for a replica that is down, and delivers it when the replica \
         returns.",
        "dyn-sloppy-quorum-hinted-handoff",
    ),
    term(
        &["anti-entropy", "Merkle tree"],
        "Replicas compare hashes of their keys in the background and exchange what differs.",
        "dyn-merkle-anti-entropy",
    ),
    term(
        &["tombstone"],
        "The mark of a deleted key, so that replicas which missed the deletion do not restore it.",
        "dyn-deleted-key-resurrects",
    ),
    term(
        &["primary-backup"],
        "One server, the primary, orders all writes and ships its log to the backups. A failover \
         promotes a backup.",
        "pb-async-loss",
    ),
    term(
        &["semi-synchronous", "semi-sync"],
        "The primary acknowledges a write once some of its backups have it, without waiting for \
         all.",
        "pb-async-loss@semi-sync",
    ),
    term(
        &["in-sync replicas", "ISR"],
        "The replicas of a Kafka partition that have all committed records. The leader waits for \
         all of them, and the controller elects one of them.",
        "kafka-isr-shrink-and-commit",
    ),
    term(
        &["high watermark", "高水位"],
        "The offset up to which all in-sync replicas have the log. Consumers read only below it.",
        "kafka-isr-shrink-and-commit",
    ),
    term(
        &["consistent hashing", "一致性哈希"],
        "Keys and servers have positions on a ring, and a key belongs to the next server. A server \
         that joins or leaves moves only its own keys.",
        "shard-ring-join",
    ),
    term(
        &["virtual node"],
        "One of several positions of a server on a ring. Many of them even out the shares of the \
         servers.",
        "shard-consistent-ring-vnodes",
    ),
    term(
        &["finger table"],
        "The successors of a Chord node at the distances 1, 2, 4, 8 and so on. With them a lookup \
         takes a logarithmic number of hops.",
        "shard-chord-finger-routing",
    ),
    term(
        &["gossip"],
        "Each node exchanges updates with random peers in rounds. An update reaches all nodes in a \
         logarithmic number of rounds.",
        "gossip-spread",
    ),
    term(
        &["SWIM"],
        "A failure detector: a member pings another one, first directly, then through others. \
         Without a reply it suspects it, and later declares it dead.",
        "gossip-swim-indirect-probe@crash",
    ),
];
