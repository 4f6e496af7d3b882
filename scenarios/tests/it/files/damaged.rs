//! Randomly changed scenario files never cause a panic.

use crate::support::damage::{Answer, answer, file};
use crate::support::selection::sample;

#[test]
fn sampled_changed_file_does_not_cause_a_panic() {
    // The example `mutate_files` tries more.
    let files: u64 = sample(1_000, 3_000);
    let mut usable = 0;
    let mut refused = std::collections::BTreeSet::new();
    for number in 0..files {
        match answer(&file(number)) {
            Answer::Usable => usable += 1,
            Answer::Refused(words) => {
                refused.insert(words);
            }
            Answer::Panicked => panic!("`mutate_files {number}..{}` panics", number + 1),
        }
    }
    assert!(usable > files / 30, "many changes are valid: {usable}");
    let kinds = u64::try_from(refused.len()).unwrap();
    assert!(kinds > files / 6, "there are many kinds of problems: {kinds}");
}

#[test]
fn changes_depend_on_the_seed_only() {
    assert!((0..50).all(|number| file(number) == file(number)));
    assert_ne!(file(1), file(2));
}
