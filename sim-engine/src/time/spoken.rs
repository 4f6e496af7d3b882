//! Durations as people say them.

use super::Duration;

const MILLI: u64 = 1_000_000;
const SECOND: u64 = 1_000 * MILLI;
const MINUTE: u64 = 60 * SECOND;

impl Duration {
    /// The rounded duration for a reader: `4.2 ms`, `12 ms`, `1.5 s`, `2 min 40 s`. Up to 10 s it
    /// keeps its milliseconds, which often decide a race.
    pub fn spoken(self) -> String {
        let rounded = |unit: u64| self.0.saturating_add(unit / 2) / unit;
        let millis = rounded(MILLI);
        match millis {
            0..10 => tenths(rounded(MILLI / 10), "ms"),
            10..1_000 => format!("{millis} ms"),
            1_000..10_000 if !millis.is_multiple_of(100) => format!("{millis} ms"),
            1_000..120_000 => tenths(rounded(SECOND / 10), "s"),
            120_000..7_200_000 => sixtieths(rounded(SECOND), "min", "s"),
            _ => sixtieths(rounded(MINUTE), "h", "min"),
        }
    }

    /// The rounded duration for a table or a measure in a figure. Unlike in `spoken`,
    /// seconds always have one decimal, so that lengths compare at a glance: `190 ms`, `2.0 s`.
    #[doc(hidden)]
    pub fn tabular(self) -> String {
        match self.0.saturating_add(MILLI / 2) / MILLI {
            1_000..120_000 => format!("{} s", self.tabular_seconds()),
            _ => self.spoken(),
        }
    }

    /// The number of those seconds, for a column in which all values have that unit: `0.2`.
    #[doc(hidden)]
    pub fn tabular_seconds(self) -> String {
        let tenths = self.0.saturating_add(SECOND / 20) / (SECOND / 10);
        format!("{}.{}", tenths / 10, tenths % 10)
    }
}

fn tenths(count: u64, unit: &str) -> String {
    match count % 10 {
        0 => format!("{} {unit}", count / 10),
        rest => format!("{}.{rest} {unit}", count / 10),
    }
}

fn sixtieths(count: u64, unit: &str, small_unit: &str) -> String {
    match count % 60 {
        0 => format!("{} {unit}", count / 60),
        rest => format!("{} {unit} {rest} {small_unit}", count / 60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_in_a_table_have_one_decimal() {
        let texts =
            [190_400, 999_500, 2_003_000, 160_000_000].map(|it| Duration::micros(it).tabular());
        assert_eq!(texts, ["190 ms", "1.0 s", "2.0 s", "2 min 40 s"]);
    }

    #[test]
    fn each_size_has_its_unit() {
        for (micros, text) in [
            (4_240, "4.2 ms"),
            (12_467, "12 ms"),
            (1_500_000, "1.5 s"),
            (2_003_000, "2003 ms"),
            (36_312_000, "36.3 s"),
            (160_000_000, "2 min 40 s"),
            (1_260_000_000, "21 min"),
            (9_000_000_000, "2 h 30 min"),
        ] {
            assert_eq!(Duration::micros(micros).spoken(), text);
        }
    }
}
