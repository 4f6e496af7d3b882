//! The shard of a document (`OperationRouting`).

use sim_engine::Key;

/// The number of a shard.
pub(super) type ShardId = u16;

/// Returns the shard of a document id. The hash is first reduced to the number of shards into which
/// the index could be split, so that a split moves no document between its present shards.
pub(super) fn shard_of(key: Key, shards: u16) -> ShardId {
    if shards == 1 {
        return 0;
    }
    let splits = 10_u32.saturating_sub(shards.next_power_of_two().ilog2()).max(1);
    let routing_shards = i32::from(shards) << splits;
    let position = murmur3(key.as_str()).cast_signed().rem_euclid(routing_shards);
    ShardId::try_from(position >> splits).unwrap_or(0)
}

/// The 32-bit Murmur3 hash of the UTF-16 form of a text.
fn murmur3(text: &str) -> u32 {
    let scrambled =
        |block: u32| block.wrapping_mul(0xcc9e_2d51).rotate_left(15).wrapping_mul(0x1b87_3593);
    let mut units = text.encode_utf16().map(u32::from);
    let mut hash = 0_u32;
    let mut bytes = 0;
    while let Some(low) = units.next() {
        if let Some(high) = units.next() {
            hash ^= scrambled(low | high << 16);
            hash = hash.rotate_left(13).wrapping_mul(5).wrapping_add(0xe654_6b64);
            bytes += 4;
        } else {
            hash ^= scrambled(low);
            bytes += 2;
        }
    }
    hash ^= bytes;
    hash = (hash ^ hash >> 16).wrapping_mul(0x85eb_ca6b);
    hash = (hash ^ hash >> 13).wrapping_mul(0xc2b2_ae35);
    hash ^ hash >> 16
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The values are those of `Murmur3HashFunctionTests`.
    #[test]
    fn hash_equals_that_of_elasticsearch() {
        assert_eq!(murmur3("hell"), 0x5a0c_b7c3);
        assert_eq!(murmur3("hello"), 0xd7c3_1989);
    }

    #[test]
    fn doubling_the_shards_splits_each_shard_in_two() {
        for number in 0..100 {
            let key: Key = format!("k{number}").parse().unwrap();
            assert_eq!(shard_of(key, 10) / 2, shard_of(key, 5));
        }
    }
}
