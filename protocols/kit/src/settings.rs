//! The range checks of settings, and what else the code of the derive `Settings` calls.

use std::fmt::Display;
use std::ops::Bound::{Excluded, Included, Unbounded};
use std::ops::RangeBounds;

use sim_engine::{Duration, Spelling, Unit};

/// The type of a setting that can have a range. Its default is zero.
pub trait Quantity: Copy + Default + Display + PartialOrd {
    /// Returns the value as a scenario file has it.
    fn written(self) -> String {
        self.to_string()
    }
}

impl Quantity for u8 {}
impl Quantity for u16 {}
impl Quantity for u32 {}
impl Quantity for u64 {}
impl Quantity for i16 {}

impl Quantity for Duration {
    fn written(self) -> String {
        self.exact()
    }
}

/// Checks that a setting is absent or in its range.
pub fn check_range<T: Quantity>(
    name: &str,
    value: Option<T>,
    range: &impl RangeBounds<T>,
) -> Result<(), String> {
    let Some(found) = value.filter(|value| !range.contains(value)) else { return Ok(()) };
    let rule = match (range.start_bound().cloned(), range.end_bound().cloned()) {
        (Included(min), Included(max)) => {
            format!("between {} and {}; found {found}", min.written(), max.written())
        }
        (Included(min), _) if found < min => format!("at least {}", min.written()),
        (Excluded(min), _) if found <= min => format!("greater than {}", min.written()),
        (_, Included(max)) => format!("at most {}", max.written()),
        (_, Excluded(max)) => format!("less than {}", max.written()),
        (_, Unbounded) => unreachable!("a value outside of a range is beyond one of its ends"),
    };
    Err(format!("`{name}` must be {rule}"))
}

/// Checks that a setting is absent or greater than 0.
pub fn check_positive<T: Quantity>(name: &str, value: Option<T>) -> Result<(), String> {
    if value.is_some_and(|value| value <= T::default()) {
        return Err(format!("`{name}` must be greater than 0"));
    }
    Ok(())
}

/// Returns the `N` options of all `parts` in one list.
pub const fn joined_options<const N: usize>(mut parts: &[&[Spelling]]) -> [Spelling; N] {
    let mut all = [Spelling::new("", "", Unit::Word); N];
    let mut filled = 0;
    while let [part, later @ ..] = parts {
        let mut index = 0;
        while index < part.len() {
            all[filled + index] = part[index];
            index += 1;
        }
        filled += part.len();
        parts = later;
    }
    all
}
