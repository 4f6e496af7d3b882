//! Parses ranges of seeds, shards and time limits.

use std::str::FromStr;
use std::time::Duration;

use partitura::internal::document::Problem;
use reports::sweep::Whole;

/// The seeds from `from` to `to - 1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cli) struct SeedRange {
    pub(in crate::cli) from: u64,
    pub(in crate::cli) to: u64,
}

impl FromStr for SeedRange {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let number = |word: &str| {
            let hint = "expected A..B, or N for 0..N";
            whole_number(word).ok_or_else(|| format!("`{word}` is not a seed; {hint}"))
        };
        let (from, to) = match text.split_once("..") {
            Some((from, last)) if last.starts_with('=') => {
                (number(from)?, number(&last[1..])?.saturating_add(1))
            }
            Some((from, to)) => (number(from)?, number(to)?),
            None => (0, number(text)?),
        };
        if from >= to {
            return Err(format!("the range {from}..{to} is empty"));
        }
        Ok(Self { from, to })
    }
}

/// Reads `10000`, `10,000`, `10_000`, `10k`, `1.5M` or `1e4`.
pub(in crate::cli) fn whole_number(text: &str) -> Option<u64> {
    let text = text.trim();
    let (number, zeros) = match text.split_once(['e', 'E']) {
        Some((number, exponent)) => (number, exponent.parse().ok()?),
        None if text.ends_with(['k', 'K']) => (&text[..text.len() - 1], 3),
        None if text.ends_with(['m', 'M']) => (&text[..text.len() - 1], 6),
        None => (text, 0_usize),
    };
    let (whole, decimals) = number.split_once('.').unwrap_or((number, ""));
    // `1,2` and `1.000` can mean other things.
    let is_grouped = whole.split(',').skip(1).all(|group| group.len() == 3);
    let zeros = zeros.checked_sub(decimals.len()).filter(|zeros| *zeros < 20 && is_grouped)?;
    let digits = whole.replace([',', '_'], "") + decimals;
    digits.parse::<u64>().ok()?.checked_mul(10_u64.pow(u32::try_from(zeros).ok()?))
}

impl From<SeedRange> for Whole {
    fn from(range: SeedRange) -> Self {
        Self { from: range.from, to: range.to }
    }
}

/// One of several parts, numbered from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::cli) struct Shard {
    pub(in crate::cli) number: u64,
    pub(in crate::cli) of: u64,
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts = text.split_once('/').and_then(|(number, of)| {
            Some(Self { number: number.parse().ok()?, of: of.parse().ok()? })
        });
        let shard = parts.ok_or_else(|| format!("`{text}` is not I/N, such as 1/4"))?;
        if shard.number == 0 || shard.number > shard.of {
            return Err(format!("expected 1/{of} to {of}/{of}", of = shard.of));
        }
        Ok(shard)
    }
}

impl Shard {
    /// The seeds of this part. The sizes of parts differ by at most one.
    pub(in crate::cli) fn part_of(self, range: SeedRange) -> Result<(u64, u64), Problem> {
        let count = range.to - range.from;
        if self.of > count {
            let seeds = reports::sweep::count(count, "seed");
            let what = format!("{seeds} cannot be divided into {} shards", self.of);
            return Err(Problem::new(what));
        }
        let boundary = |n: u64| {
            let offset = u128::from(count) * u128::from(n) / u128::from(self.of);
            range.from + u64::try_from(offset).unwrap_or(count)
        };
        Ok((boundary(self.number - 1), boundary(self.number)))
    }
}

/// Parses a time limit.
pub(in crate::cli) fn budget(text: &str) -> Result<Duration, String> {
    text.parse().map(|time: sim_engine::Duration| Duration::from_nanos(time.as_nanos()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_exclude_their_end_and_a_number_starts_at_zero() {
        assert_eq!("3..7".parse(), Ok(SeedRange { from: 3, to: 7 }));
        assert_eq!("9".parse(), Ok(SeedRange { from: 0, to: 9 }));
        for text in ["", "..", "3..", "7..7", "8..7", "-1..3", "a", "0", "1..18446744073709551616"]
        {
            assert!(text.parse::<SeedRange>().is_err(), "{text}");
        }
    }

    #[test]
    fn numbers_are_read_as_people_write_them() {
        for text in ["15000", "15,000", "15_000", "15k", "15K", "0.015M", "1.5e4", " 15000 "] {
            assert_eq!(whole_number(text), Some(15_000), "{text}");
        }
        for text in ["k", "1,5", "1,50k", "1.000", "1.2345k", "1e20", "1e-1", "-1k", "1kk", "万"] {
            assert_eq!(whole_number(text), None, "{text}");
        }
        assert_eq!("1k..=2k".parse(), Ok(SeedRange { from: 1_000, to: 2_001 }));
    }

    #[test]
    fn each_seed_belongs_to_one_shard() {
        for (from, to, n) in [(0, 10, 3), (5, 12, 7), (0, u64::MAX, 7), (3, 1_000, 1)] {
            let mut next = from;
            for number in 1..=n {
                let part = Shard { number, of: n }.part_of(SeedRange { from, to }).unwrap();
                assert_eq!(part.0, next);
                assert!(part.1 > part.0);
                next = part.1;
            }
            assert_eq!(next, to);
        }
        assert!(Shard { number: 1, of: 3 }.part_of(SeedRange { from: 0, to: 2 }).is_err());
        for text in ["", "1", "0/3", "4/3", "1/0", "a/b", "1/3/5"] {
            assert!(text.parse::<Shard>().is_err(), "{text}");
        }
    }

    #[test]
    fn time_limits_have_units() {
        assert_eq!(budget("90s"), Ok(Duration::from_secs(90)));
        assert_eq!(budget("2m"), Ok(Duration::from_secs(120)));
        assert_eq!(budget("1.5 s"), Ok(Duration::from_millis(1_500)));
        for text in ["", "s", "90", "-1s", "1d", "99999999999999999999h"] {
            assert!(budget(text).is_err(), "{text}");
        }
    }
}
