//! Times in texts for people. Files and JSON keep their exact milliseconds.

use sim_engine::{Duration, Instant};

const UNIT: &str = " ms";

/// A time since the start. It keeps its milliseconds, since it orders the events of a story.
pub(crate) fn moment(at: Instant) -> String {
    let length = at - Instant::ZERO;
    let millis = at.nanos().saturating_add(500_000) / 1_000_000;
    if (1_000..10_000).contains(&millis) {
        format!("{millis}{UNIT}")
    } else if millis < 1_000 || millis.is_multiple_of(60_000) && millis >= 600_000 {
        length.spoken()
    } else {
        let seconds = format!("{}.{:03}", millis / 1_000, millis % 1_000);
        format!("{} s", seconds.trim_end_matches('0').trim_end_matches('.'))
    }
}

/// One of the durations of a sentence. It stays exact if rounding would make it equal to another.
pub(crate) fn among(length: Duration, all: &[Duration]) -> String {
    let text = length.spoken();
    let is_confusable = all.iter().any(|other| *other != length && other.spoken() == text);
    if is_confusable { length.to_string() } else { text }
}

/// Rounds the times in the message of a violation, which a protocol has written in milliseconds.
pub fn spoken(text: &str) -> String {
    let pieces: Vec<&str> = text.split_inclusive(UNIT).collect();
    let lengths: Vec<Duration> = pieces.iter().filter_map(|it| Some(final_time(it)?.1)).collect();
    let respelled = pieces.iter().map(|piece| match final_time(piece) {
        Some((before, length)) => {
            let rounded = among(length, &lengths);
            let is_instant = before.ends_with("at ") && rounded == length.spoken();
            let time = if is_instant { moment(Instant::ZERO + length) } else { rounded };
            format!("{before}{time}")
        }
        None => (*piece).to_owned(),
    });
    let respelled: String = respelled.collect();
    // A translation can have the unit in its template.
    if crate::lang::can_shorten(text, &respelled) { respelled } else { text.to_owned() }
}

/// The time with which a text ends, and what precedes it. The end of a range is left alone.
fn final_time(text: &str) -> Option<(&str, Duration)> {
    let before =
        text.strip_suffix(UNIT)?.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
    let length: Duration = text[before.len()..].parse().ok()?;
    let is_alone = before.is_empty() || before.ends_with([' ', '(']);
    (is_alone && length >= Duration::millis(1)).then_some((before, length))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_rounded_unless_their_difference_is_the_point() {
        assert_eq!(spoken("waits 1260000 ms at 12.467 ms"), "waits 21 min at 12 ms");
        for exact in ["took 30000.2 ms of 30000 ms", "150–30000 ms", "0.004 ms", "3 msgs"] {
            assert_eq!(spoken(exact), exact);
        }
    }

    #[test]
    fn a_late_moment_has_seconds() {
        let at = |millis| moment(Instant::ZERO + Duration::millis(millis));
        assert_eq!([at(20_000), at(143_720), at(1_260_000)], ["20 s", "143.72 s", "21 min"]);
    }
}
