//! The point at which two runs part.

/// Returns the number of equal items with which two runs begin, and the next item of each. A run
/// that ends there has none, so equal runs have `[None, None]`.
pub fn first_difference<T>(
    [mut one, mut other]: [impl Iterator<Item = T>; 2],
    is_equal: impl Fn(&T, &T) -> bool,
) -> (usize, [Option<T>; 2]) {
    let mut common = 0;
    loop {
        match [one.next(), other.next()] {
            [Some(first), Some(second)] if is_equal(&first, &second) => common += 1,
            next => return (common, next),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_part_at_the_first_unequal_item_or_where_one_ends() {
        let of = |runs: [&str; 2]| first_difference(runs.map(str::chars), PartialEq::eq);
        assert_eq!(of(["abcd", "abxd"]), (2, [Some('c'), Some('x')]));
        assert_eq!(of(["a", "ab"]), (1, [None, Some('b')]));
        assert_eq!(of(["ab", "ab"]), (2, [None, None]));
    }
}
