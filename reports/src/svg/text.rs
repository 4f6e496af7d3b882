//! Estimates text widths without a font: the maximum of three common fonts per character.
//!
//! `.ci/browser` compares the table of widths with Chromium.

use super::Px;
use super::geometry::clamp_px;
use crate::lang::{fragment, is_wide, pieces, translate};

/// Widths of the characters 32 to 126 in thousandths of the font size: the maximum of Inter Medium,
/// Liberation Sans and Roboto Medium.
const WIDTHS: [u16; 95] = [
    278, 294, 400, 637, 643, 889, 667, 217, 378, 378, 522, 666, 288, 463, 283, 368, 646, 556, 613,
    644, 654, 620, 636, 579, 631, 636, 283, 288, 666, 666, 666, 556, 1015, 700, 667, 735, 722, 667,
    611, 778, 742, 278, 552, 667, 564, 898, 747, 778, 667, 778, 722, 667, 651, 738, 700, 978, 667,
    685, 639, 378, 377, 378, 475, 556, 497, 569, 626, 568, 626, 587, 369, 617, 602, 249, 249, 556,
    249, 884, 597, 602, 617, 617, 384, 536, 372, 594, 566, 825, 551, 566, 551, 378, 342, 378, 666,
];
const OTHER: u16 = 900;
/// The width of a monospace character, in thousandths of the font size.
const MONO: i64 = 602;

#[expect(clippy::disallowed_types, reason = "a run does not read the fonts of its figures")]
type Size = std::cell::Cell<Px>;

thread_local! {
    /// The size below which no text is measured or written.
    static LEAST: Size = const { Size::new(0) };
}

/// Does some work in which smaller fonts have the size `least`.
pub(crate) fn with_least_size<T>(least: Px, work: impl FnOnce() -> T) -> T {
    /// Restores the previous size, also after a panic.
    struct Previous(Px);
    impl Drop for Previous {
        fn drop(&mut self) {
            LEAST.set(self.0);
        }
    }
    let _previous = Previous(LEAST.replace(least));
    work()
}

/// Font size and weight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Font {
    /// In tenths of a pixel.
    pub(crate) size: Px,
    pub(crate) weight: u16,
}

impl Font {
    pub(crate) const TITLE: Self = Self::new(200, 700);
    pub(crate) const FINDING: Self = Self::new(160, 600);
    pub(crate) const SUBTITLE: Self = Self::new(130, 400);
    pub(crate) const LANE: Self = Self::new(150, 700);
    pub(crate) const LANE_LEAST: Self = Self::new(110, 700);
    pub(crate) const KIND: Self = Self::new(110, 400);
    pub(crate) const CAPTION: Self = Self::new(130, 400);
    pub(crate) const SLIDE: Self = Self::new(165, 400);
    pub(crate) const STEP: Self = Self::new(220, 400);
    pub(crate) const LABEL: Self = Self::new(120, 600);
    pub(crate) const PILL: Self = Self::new(115, 700);
    pub(crate) const SMALL: Self = Self::new(115, 500);
    pub(crate) const AXIS: Self = Self::new(115, 400);
    pub(crate) const DISC: Self = Self::new(120, 700);
    pub(crate) const OP: Self = Self::new(125, 600);
    pub(crate) const TABLE: Self = Self::new(135, 700);
    pub(crate) const CELL: Self = Self::new(125, 700);
    pub(crate) const NOTE: Self = Self::new(125, 400);
    pub(crate) const LEGEND: Self = Self::new(120, 400);
    pub(crate) const FOOTER: Self = Self::new(125, 500);

    pub(crate) const fn new(size: Px, weight: u16) -> Self {
        Self { size, weight }
    }

    /// The size in which it is written.
    pub(crate) fn written_size(self) -> Px {
        self.size.max(LEAST.get())
    }

    /// A length that grows with the written size.
    pub(crate) fn scaled(self, length: Px) -> Px {
        length * self.written_size() / self.size
    }

    /// The maximum width of the translation of `text`.
    pub(crate) fn width(self, text: &str) -> Px {
        self.measure(&translate(text))
    }

    fn measure(self, text: &str) -> Px {
        let sum: i64 = text.chars().map(|c| i64::from(of(c))).sum();
        let plain = sum * i64::from(self.written_size()) / 1_000;
        clamp_px(if self.weight >= 600 { plain * 105 / 100 } else { plain })
    }

    /// The distance of the lines of a paragraph.
    pub(crate) fn leading(self) -> Px {
        self.written_size() * 17 / 13
    }

    /// The height of a line.
    pub(crate) const fn height(self) -> Px {
        self.size + 30
    }
}

/// The width of monospace text.
pub(crate) fn mono_width(text: &str, size: Px) -> Px {
    let n = i64::try_from(crate::lang::columns(text)).unwrap_or(10_000);
    clamp_px(n * MONO * i64::from(size) / 1_000)
}

fn of(c: char) -> u16 {
    match c {
        '·' => 320,
        '–' | '×' | '✓' | '✕' => 700,
        '…' | '→' => OTHER,
        c if !c.is_ascii() && is_wide(c) => 1_000,
        c => u32::from(c)
            .checked_sub(32)
            .and_then(|place| usize::try_from(place).ok())
            .and_then(|place| WIDTHS.get(place).copied())
            .unwrap_or(OTHER),
    }
}

/// Wraps the translation of `text` into at most `lines_max` lines, the last one with an ellipsis if
/// text is left.
pub(crate) fn wrap(text: &str, font: Font, width: Px, lines_max: usize) -> Vec<String> {
    let text = with_quotes(&translate(text));
    even_lines(&text, font, width, lines_max).into_iter().map(fragment).collect()
}

/// Replaces pairs of backticks, which mark code in a terminal, by quotation marks.
fn with_quotes(text: &str) -> String {
    if !text.matches('`').count().is_multiple_of(2) {
        return text.to_owned();
    }
    let mut marks = ['“', '”'].into_iter().cycle();
    text.chars().map(|c| if c == '`' { marks.next().unwrap_or(c) } else { c }).collect()
}

/// Avoids a short last line.
fn even_lines(text: &str, font: Font, width: Px, lines_max: usize) -> Vec<String> {
    let lines = break_lines(text, font, width, lines_max);
    let is_lonely = |lines: &[String]| {
        lines.len() > 1 && lines.last().is_some_and(|last| font.measure(last) < width * 3 / 10)
    };
    if !is_lonely(&lines) {
        return lines;
    }
    let narrower =
        (60..100).rev().map(|part| break_lines(text, font, width / 100 * part, lines_max));
    let mut even = narrower.take_while(|other| other.len() == lines.len());
    let whole = |lines: &[String]| lines.concat().replace(' ', "");
    even.find(|other| !is_lonely(other) && whole(other) == whole(&lines)).unwrap_or(lines)
}

/// True if no line ends between two words: `term 2`, `150 ms`, `任期 2`, `3 个`.
fn belong_together(first: &str, second: &str) -> bool {
    let is_number = |word: &str| word.starts_with(|c: char| c.is_ascii_digit());
    let is_unit = matches!(second.trim_end_matches(['.', ',', ':', ';']), "ms" | "s" | "%");
    let is_chinese = |word: &str| word.chars().all(|c| is_wide(c) && c.is_alphabetic());
    (is_number(first) && is_unit)
        || (first.starts_with('(') && first.ends_with(','))
        || (first.parse::<u64>().is_ok() && second.starts_with(is_wide))
        || (is_chinese(first) && is_number(second))
        || (matches!(first, "term" | "epoch" | "index" | "offset") && is_number(second))
}

fn break_lines(text: &str, font: Font, width: Px, lines_max: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let words = pieces(text);
    for word in words.chunk_by(|a, b| belong_together(a.trim(), b.trim())).map(<[_]>::concat) {
        if let Some(line) = lines.last_mut() {
            let longer = format!("{line}{word}");
            if font.measure(&longer) <= width {
                *line = longer;
                continue;
            }
            if lines.len() == lines_max {
                let last = lines.pop().unwrap_or_default();
                lines.push(shorten(&format!("{last}{word} …"), font, width));
                return lines;
            }
        }
        lines.push(shorten(word.trim_start(), font, width));
    }
    lines
}

/// Shortens `text` with an ellipsis if its translation is too wide.
pub(crate) fn cut(text: &str, font: Font, width: Px) -> String {
    if font.width(text) <= width {
        return text.to_owned();
    }
    fragment(shorten(&translate(text), font, width))
}

fn shorten(text: &str, font: Font, width: Px) -> String {
    if font.measure(text) <= width {
        return text.to_owned();
    }
    let text = text.trim_end_matches('…').trim_end();
    // A text can be a list of thousands of values.
    let ends: Vec<usize> = text.char_indices().map(|(at, c)| at + c.len_utf8()).collect();
    let fitting = ends.partition_point(|end| font.measure(&format!("{}…", &text[..*end])) <= width);
    let end = fitting.checked_sub(1).map_or(0, |last| ends[last]);
    format!("{}…", text[..end].trim_end())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bold_text_is_wider() {
        assert_eq!(Font::new(100, 400).width("n1"), 115);
        assert_eq!(Font::new(100, 600).width("n1"), 120);
        assert_eq!(Font::new(100, 400).width("é"), 90);
    }

    #[test]
    fn long_text_breaks_between_words_and_ends_in_an_ellipsis() {
        let font = Font::new(100, 400);
        assert_eq!(wrap("one two three", font, 450, 3), ["one two", "three"]);
        assert_eq!(wrap("one two three four a", font, 890, 3), ["one two three", "four a"]);
        assert_eq!(wrap("one two three four", font, 450, 2), ["one two", "three f…"]);
        assert_eq!(wrap("", font, 450, 2), Vec::<String>::new());
        assert_eq!(cut("Donaudampfschiff", font, 300), "Don…");
    }
}
