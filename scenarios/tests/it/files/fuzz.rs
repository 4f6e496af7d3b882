//! A fuzz target: changed scenario files never cause a panic.
//!
//! The optimized tests try seeded changes (`mutate.rs`). This target adds coverage guidance:
//!
//! ```sh
//! cargo install cargo-bolero
//! cargo bolero test --rustc-bootstrap -p scenarios any_bytes_are_parsed_without_a_panic -T 10min
//! ```

use crate::support::damage::{Answer, answer};
use scenarios::catalog;

/// A replacement of some bytes: position, length and new bytes.
type Edit = (u16, u8, Vec<u8>);

#[test]
fn any_bytes_are_parsed_without_a_panic() {
    bolero::check!().with_type::<(u8, Vec<Edit>)>().for_each(|(base, edits)| {
        let base = catalog::ALL[usize::from(*base) % catalog::ALL.len()].text;
        let mut bytes = base.as_bytes().to_vec();
        for (position, length, new) in edits {
            let from = usize::from(*position) % (bytes.len() + 1);
            let to = (from + usize::from(*length)).min(bytes.len());
            bytes.splice(from..to, new.iter().copied());
        }
        assert_ne!(answer(&bytes), Answer::Panicked, "{}", String::from_utf8_lossy(&bytes));
    });
}
