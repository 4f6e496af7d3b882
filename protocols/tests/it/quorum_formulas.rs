//! Quorums of all sizes succeed, and miss the last write, as often as the formulas say.

#[path = "../../examples/quorum_chart/measure.rs"]
mod measure;

use measure::{Share, Sizes};

/// The runs for each measurement.
const RUNS: u64 = 300;

/// Returns all sizes of quorums of three and of five replicas.
fn all_sizes() -> impl Iterator<Item = Sizes> {
    let sizes = |replicas| {
        let writes = 1..=replicas;
        writes
            .flat_map(move |write| (1..=replicas).map(move |read| Sizes { replicas, write, read }))
    };
    [3, 5].into_iter().flat_map(sizes)
}

/// Returns `true` if the share is within four standard deviations of the expected one.
fn fits(measured: Share, expected: Share) -> bool {
    let [count, runs, hits, cases] =
        [measured.count, measured.of, expected.count, expected.of].map(u128::from);
    let difference = (count * cases).abs_diff(hits * runs);
    difference * difference <= 16 * runs * hits * (cases - hits)
}

#[test]
fn availability_is_the_probability_that_a_quorum_is_up() {
    for sizes in all_sizes() {
        let measured = sizes.measured_availability(RUNS);
        let expected = [sizes.write, sizes.read].map(|size| sizes.expected_availability(size));
        for (measured, expected) in measured.into_iter().zip(expected) {
            assert!(fits(measured, expected), "{sizes:?}: {measured:?}, expected {expected:?}");
        }
    }
}

#[test]
fn reads_miss_the_last_write_only_if_quorums_do_not_overlap() {
    for sizes in all_sizes() {
        let measured = sizes.measured_stale_reads(RUNS);
        let expected = sizes.expected_stale_reads();
        assert!(fits(measured, expected), "{sizes:?}: {measured:?}, expected {expected:?}");
        assert_eq!(expected.count == 0, sizes.write + sizes.read > sizes.replicas);
    }
}
