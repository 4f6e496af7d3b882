//! Texts in a form in which their usual spellings are equal.

use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The word that stands for each variant. It is empty for words that select nothing, like `the`.
pub(in crate::cli) static VARIANTS: LazyLock<BTreeMap<&'static str, &'static str>> =
    LazyLock::new(|| {
        let file: BTreeMap<&'static str, Vec<&'static str>> =
            serde_json::from_str(include_str!("../../../glossary/variants.json"))
                .expect("a test reads the glossary");
        let mut words = BTreeMap::new();
        for (word, variants) in file {
            words.extend(variants.into_iter().map(|variant| (variant, word)));
        }
        words
    });

/// The most characters of a Chinese variant.
const VARIANT_MAX: usize = 4;

/// The words of a text, each between spaces. A Chinese character counts as a word, unless it is
/// part of a variant: `一致性哈希`, `一致性 Hash` and `consistent-hashing` are the same phrase.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub(in crate::cli) struct Phrase(String);

impl Phrase {
    pub(in crate::cli) fn of(text: &str) -> Self {
        let text = plain(text);
        let mut rest = text.as_str();
        let mut words = Vec::new();
        while let Some(start) = rest.find(char::is_alphanumeric) {
            let (word, after) = split_word(&rest[start..]);
            let word = VARIANTS.get(word).map_or_else(|| singular(word), |it| (*it).to_owned());
            words.push(VARIANTS.get(word.as_str()).copied().unwrap_or(word.as_str()).to_owned());
            rest = after;
        }
        let words: Vec<&str> =
            words.iter().map(String::as_str).filter(|it| !it.is_empty()).collect();
        Self::of_words(&words)
    }

    /// The phrase of some of the [`Self::words`] of another one.
    pub(in crate::cli) fn of_words(words: &[&str]) -> Self {
        Self(format!(" {} ", words.join(" ")))
    }

    pub(in crate::cli) fn words(&self) -> impl Iterator<Item = &str> {
        self.0.split_whitespace()
    }

    /// Whether the words of `part` occur in a row. False if it has none.
    pub(in crate::cli) fn contains(&self, part: &Self) -> bool {
        part.has_words() && self.0.contains(part.0.as_str())
    }

    /// Whether both have the same letters, as `PreVote` and `pre-vote` do. False without letters.
    pub(in crate::cli) fn is_like(&self, other: &Self) -> bool {
        self.has_words() && self.letters().eq(other.letters())
    }

    fn has_words(&self) -> bool {
        self.words().next().is_some()
    }

    fn letters(&self) -> impl Iterator<Item = char> {
        self.0.chars().filter(|letter| *letter != ' ')
    }
}

/// Splits off the first word of a text that begins with a letter or a digit.
fn split_word(text: &str) -> (&str, &str) {
    let latin = text.find(|letter: char| !letter.is_ascii_alphanumeric()).unwrap_or(text.len());
    if latin > 0 {
        return text.split_at(latin);
    }
    let ends = text.char_indices().map(|(at, letter)| at + letter.len_utf8());
    let variant = ends.take(VARIANT_MAX).filter(|end| VARIANTS.contains_key(&text[..*end])).max();
    text.split_at(variant.or_else(|| text.chars().next().map(char::len_utf8)).unwrap_or(0))
}

/// Removes the ending of an English plural. The result need not be a word: both sides of a
/// comparison lose the same letters.
fn singular(word: &str) -> String {
    let ends_with = |endings: &[&str]| endings.iter().any(|ending| word.ends_with(*ending));
    if word.len() <= 3 || ends_with(&["ss", "us", "is"]) {
        word.to_owned()
    } else if let Some(stem) = word.strip_suffix("ies") {
        format!("{stem}y")
    } else if ends_with(&["shes", "sses", "tches", "xes"]) {
        word[..word.len() - "es".len()].to_owned()
    } else {
        word.strip_suffix('s').unwrap_or(word).to_owned()
    }
}

/// Lower case and half width, with single spaces and no separators in numbers: `Two-phase commit`
/// and `two-phase-commit` are equal, and so are `16,384` and `１６３８４`.
pub(in crate::cli) fn plain(text: &str) -> String {
    let letters: Vec<char> = text.chars().map(half_width).collect();
    let kept = letters.iter().enumerate().filter(|(at, _)| !separates_thousands(&letters, *at));
    let text: String = kept.map(|(_, letter)| *letter).collect();
    let text = text.to_lowercase().replace(['-', '_'], " ");
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn half_width(letter: char) -> char {
    /// From a full-width form to its ASCII character.
    const DISTANCE: u32 = 0xFEE0;
    match letter {
        '\u{FF01}'..='\u{FF5E}' => char::from_u32(u32::from(letter) - DISTANCE).unwrap_or(letter),
        _ => letter,
    }
}

fn separates_thousands(letters: &[char], at: usize) -> bool {
    matches!(letters[at], ',' | '_' | '\'')
        && letters[..at].last().is_some_and(char::is_ascii_digit)
        && letters[at + 1..].iter().take_while(|letter| letter.is_ascii_digit()).count() == 3
}

/// Whether a text has a Chinese character.
pub(in crate::cli) fn is_chinese(text: &str) -> bool {
    text.contains(|letter: char| ('\u{4E00}'..='\u{9FFF}').contains(&letter))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_spellings_are_alike() {
        for (one, other) in [
            ("一致性哈希", "一致性Hash算法"),
            ("一致性哈希", "consistent hashing"),
            ("２ＰＣ", "2pc"),
            ("16,384", "16384"),
            ("16_384", "１６，３８４"),
            ("PreVote", "pre-vote"),
            ("Leader选举", "领导者选举"),
            ("the watches", "watch"),
            ("W + R > N", "w+r>n"),
        ] {
            assert!(Phrase::of(one).is_like(&Phrase::of(other)), "{one}, {other}");
        }
        assert_eq!(plain("1,2 and 1,000"), "1,2 and 1000");
    }

    #[test]
    fn a_phrase_contains_only_whole_words() {
        assert!(Phrase::of("A lock expires").contains(&Phrase::of("locks")));
        assert!(!Phrase::of("A clock jumps").contains(&Phrase::of("lock")));
        assert!(!Phrase::of("?").contains(&Phrase::of("")));
        assert!(!Phrase::of("the").is_like(&Phrase::of("?")));
    }

    #[test]
    fn chinese_variants_are_short_enough_to_be_found() {
        let mut chinese = VARIANTS.keys().filter(|variant| is_chinese(variant));
        assert!(chinese.all(|variant| variant.chars().count() <= VARIANT_MAX));
    }
}
