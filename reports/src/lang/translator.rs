//! Finds the templates of an English text and fills their translations.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::table::{Pattern, Table, join, letters};
use super::{Language, is_wide};

/// What joins texts that are translated one by one, from the loosest to the tightest.
const JOINTS: [(&str, &str); 5] =
    [(". ", "。"), (" · ", " · "), ("; ", "；"), (": ", "："), (", ", "，")];
/// What joins the items of a list.
pub(super) const ITEMS: &str = "、";
/// The beginning of a command, which is never translated.
const COMMAND: &str = "partitura ";
/// Words that are the same in every language.
const UNITS: [&str; 3] = ["min", "ms", "ns"];
/// A longer text is only looked up as a whole, or as a list: the search is cubic.
const BYTES_MAX: usize = 1_500;
/// An entry is found within a text if it has at most this many sentences.
const SENTENCES_MAX: usize = 8;

/// Translates texts with a list of tables, of which the earlier ones take precedence.
#[derive(Debug)]
pub struct Translator {
    pub(super) language: Language,
    tables: Arc<[Arc<Table>]>,
    /// Words that need no translation.
    names: BTreeSet<String>,
    phrases: BTreeMap<String, Option<String>>,
    missing_sentences: BTreeSet<String>,
    missing_templates: Vec<String>,
}

impl Translator {
    /// `names` are words that need no translation, such as those of nodes and keys.
    pub fn new(language: Language, tables: Vec<Arc<Table>>, names: BTreeSet<String>) -> Self {
        let (phrases, missing_sentences, missing_templates) = Default::default();
        let tables = tables.into();
        Self { language, tables, names, phrases, missing_sentences, missing_templates }
    }

    /// Translates as many sentences of a text as possible.
    pub(super) fn text(&mut self, text: &str) -> String {
        let mut out = String::new();
        let mut rest = text;
        while !rest.is_empty() {
            let ends = rest.match_indices(' ').map(|(at, _)| at);
            let ends = ends.filter(|at| rest[..*at].ends_with(['.', '。'])).take(SENTENCES_MAX);
            let ends: Vec<usize> = ends.chain([rest.len()]).collect();
            let found = ends.iter().rev().find_map(|end| Some((*end, self.phrase(&rest[..*end])?)));
            let (end, next) = found.unwrap_or_else(|| {
                self.missing_sentences.insert(rest[..ends[0]].to_owned());
                (ends[0], rest[..ends[0]].to_owned())
            });
            out = if out.is_empty() { next } else { join(&(out + " "), &next) };
            rest = rest[end..].trim_start();
        }
        out
    }

    pub(super) fn template(&mut self, text: &str) -> String {
        let (body, stop) = text.strip_suffix('.').map_or((text, ""), |body| (body, "。"));
        if let Some(found) = self.look_up(body) {
            return [found, stop].concat();
        }
        if !self.is_notation(text) && !self.missing_templates.iter().any(|it| it == text) {
            self.missing_templates.push(text.to_owned());
        }
        text.to_owned()
    }

    /// The complete translation of a text.
    pub(super) fn phrase(&mut self, text: &str) -> Option<String> {
        if text.starts_with(COMMAND) {
            return Some(text.to_owned());
        }
        if let Some(known) = self.phrases.get(text) {
            return known.clone();
        }
        let found = match text.strip_suffix('.').filter(|body| !body.ends_with('.')) {
            Some(body) => self.phrase(body).map(|it| it + "。"),
            None => self.look_up(text).map(str::to_owned).or_else(|| self.compose(text)),
        };
        self.phrases.insert(text.to_owned(), found.clone());
        found
    }

    pub(super) fn look_up(&self, text: &str) -> Option<&str> {
        let mut small = text.to_owned();
        if let Some(first) = small.get_mut(..1) {
            first.make_ascii_lowercase();
        }
        self.tables.iter().find_map(|table| table.get(text).or_else(|| table.get(&small)))
    }

    /// A value spans clauses only if nothing else fits: it could swallow the neighbors of its text.
    fn compose(&mut self, text: &str) -> Option<String> {
        let notation = self.is_notation(text).then(|| text.to_owned());
        if text.len() > BYTES_MAX {
            return notation.or_else(|| self.long_list(text));
        }
        if let Some((label, kind)) = text.rsplit_once(' ').filter(|(_, kind)| is_kind(kind)) {
            return Some(format!("{} {kind}", self.phrase(label)?));
        }
        let tables = Arc::clone(&self.tables);
        let patterns = candidates(&tables, text, notation.is_none());
        self.fill(&patterns, text, &JOINTS)
            .or(notation)
            .or_else(|| self.divide(text))
            .or_else(|| self.fill(&patterns, text, &JOINTS[..1]))
    }

    /// Fills the first pattern whose values can be translated and contain none of `joints`.
    fn fill(&mut self, all: &[&Pattern], text: &str, joints: &[(&str, &str)]) -> Option<String> {
        let mut convert = |name: &str, value: &str| {
            if let Some(converted) = self.of_kind(name, value) {
                return Some(converted);
            }
            if name.starts_with(['@', '=']) {
                return None;
            }
            let items = || value.split(", ").flat_map(|item| item.split(" and "));
            let is_list = items().all(|item| !item.contains([' ', '[', '(', '{']));
            let mut inner = halves(value).map(|(_, joint, _)| joint);
            let is_clause = is_list || !inner.any(|joint| joints.iter().any(|it| it.1 == joint));
            let is_torn = value.ends_with([',', ';', ':']) || !is_balanced(value);
            if is_torn || !is_clause || (name.starts_with('#') && !self.is_notation(value)) {
                return None;
            }
            let value = self.phrase(value)?;
            Some(if is_list { value.replace(", ", ITEMS) } else { value })
        };
        all.iter().find_map(|pattern| Some(pattern.fill(&pattern.values(text, &mut convert)?)))
    }

    /// Converts a value whose placeholder names its kind. `None` if it is not of that kind.
    fn of_kind(&self, placeholder: &str, value: &str) -> Option<String> {
        match placeholder.trim_start_matches('#') {
            "invariant" => self.invariants(value),
            "timer" => self.timer(value).map(str::to_owned),
            name if name.starts_with('@') => Some(names_in(value)?.join(ITEMS)),
            name if name.starts_with('=') => {
                (is_balanced(value) && !value.contains('`')).then(|| value.to_owned())
            }
            _ => None,
        }
    }

    /// The key has a prefix, because settings and nodes can have the name of an invariant.
    pub(super) fn invariant(&self, name: &str) -> Option<&str> {
        self.look_up(&format!("invariant {name}"))
    }

    /// The titles of a list of invariants, if any of them has one.
    fn invariants(&self, list: &str) -> Option<String> {
        let names = names_in(list)?;
        let title = |name: &str| Some(format!("“{}”", self.invariant(name.trim_matches('`'))?));
        let has_title = names.iter().any(|name| title(name).is_some());
        let titles = names.into_iter().map(|name| title(name).unwrap_or_else(|| name.to_owned()));
        has_title.then(|| titles.collect::<Vec<_>>().join(ITEMS))
    }

    /// A timer needs an entry of its own only if that of its words does not fit.
    pub(super) fn timer(&self, name: &str) -> Option<&str> {
        let words = name.replace('-', " ");
        self.look_up(&format!("timer {words}")).or_else(|| self.look_up(&words))
    }

    /// Translates all parts between the loosest joints of a text.
    fn long_list(&mut self, text: &str) -> Option<String> {
        let (joint, translated) = JOINTS.into_iter().find(|(joint, _)| text.contains(joint))?;
        let parts: Option<Vec<String>> = text.split(joint).map(|part| self.phrase(part)).collect();
        Some(parts?.join(translated))
    }

    /// Translates both sides of a joint.
    fn divide(&mut self, text: &str) -> Option<String> {
        halves(text).find_map(|(left, joint, right)| {
            Some(self.phrase(left)? + joint + &self.phrase(right)?)
        })
    }

    /// True if a text has only names, numbers and signs: `AppendEntries x=2`, `150 ms`.
    fn is_notation(&self, text: &str) -> bool {
        text.split(' ').map(bare).all(|word| {
            let is_name = !is_word(word) || UNITS.contains(&word) || self.names.contains(word);
            is_name && !(word.starts_with(char::is_lowercase) && self.look_up(word).is_some())
        })
    }

    /// The missing templates, and a template for each other text that was not translated.
    pub(super) fn untranslated(&mut self) -> Vec<String> {
        let mut listed = Table::default();
        for text in &self.missing_templates {
            let _equal_placeholders = listed.insert(text, text);
        }
        let tables = self.tables.iter().cloned().chain([Arc::new(listed)]).collect();
        let mut completed = Self::new(self.language, tables, self.names.clone());
        let sentences = self.missing_sentences.iter().filter(|text| !text.contains(is_wide));
        let gaps = sentences.flat_map(|text| completed.gaps(text.trim_end_matches('.')));
        let gaps: BTreeSet<String> = gaps.map(|gap| generalized(&gap)).collect();
        self.missing_templates.iter().cloned().chain(gaps).collect()
    }

    /// The parts of a text that keep it from being translated.
    fn gaps(&mut self, text: &str) -> Vec<String> {
        if self.phrase(text).is_some() {
            return Vec::new();
        }
        if let Some((label, _)) = text.rsplit_once(' ').filter(|(_, kind)| is_kind(kind)) {
            return self.gaps(label);
        }
        let tables = Arc::clone(&self.tables);
        let patterns = candidates(&tables, text, false).into_iter();
        let mut likely = patterns.filter(|it| it.length > 12 && it.length * 5 > text.len());
        let values = likely.find_map(|it| it.values(text, &mut |_, value| Some(value.to_owned())));
        let parts = values.or_else(|| {
            let mut is_known = |part| !self.is_notation(part) && self.phrase(part).is_some();
            let (left, _, right) = halves(text).find(|(left, joint, right)| {
                [" · ", "；"].contains(joint) || is_known(left) || is_known(right)
            })?;
            Some(vec![left.to_owned(), right.to_owned()])
        });
        let gaps: Vec<String> = parts.iter().flatten().flat_map(|part| self.gaps(part)).collect();
        if gaps.is_empty() { vec![text.to_owned()] } else { gaps }
    }
}

/// The patterns that may fit a text, the longest first; those without words only on request.
fn candidates<'t>(tables: &'t [Arc<Table>], text: &str, wordless: bool) -> Vec<&'t Pattern> {
    let small = text.to_ascii_lowercase();
    let words: BTreeSet<&str> = letters(&small).chain(wordless.then_some("")).collect();
    let found = tables.iter().flat_map(|table| words.iter().flat_map(|word| table.patterns(word)));
    let mut found: Vec<&Pattern> = found.collect();
    found.sort_by_key(|pattern| Reverse(pattern.length));
    found
}

/// Each way to divide a text outside its brackets, with the translation of the joint.
fn halves(text: &str) -> impl Iterator<Item = (&str, &'static str, &str)> {
    JOINTS.into_iter().flat_map(move |(joint, translated)| {
        let found = text.match_indices(joint).filter(|(at, _)| is_balanced(&text[..*at]));
        found.map(move |(at, _)| (&text[..at], translated, &text[at + joint.len()..]))
    })
}

/// The items of a text that is one word or a list of words.
fn names_in(text: &str) -> Option<Vec<&str>> {
    let items = text.split(", ").flat_map(|item| item.split(" and "));
    let items: Vec<&str> = items.flat_map(|item| item.split(" · ")).collect();
    let is_name = |item: &str| {
        let is_torn = item.ends_with([',', ';', ':']) || !is_balanced(item);
        !(item.is_empty() || item.contains(' ') || is_torn)
    };
    items.iter().copied().all(is_name).then_some(items)
}

/// True if a text closes all its brackets and backticks.
fn is_balanced(text: &str) -> bool {
    let count = |signs: &[u8]| text.bytes().filter(|sign| signs.contains(sign)).count();
    count(b"([{") == count(b")]}") && count(b"`").is_multiple_of(2)
}

/// A word without the punctuation around it.
fn bare(word: &str) -> &str {
    word.trim_start_matches('(').trim_end_matches(['.', ',', ':', ';', ')', '?', '!'])
}

/// True for `leader` and `Leader`, but not for `n1`, `PING`, `PreVote` or `log-matching`.
fn is_word(word: &str) -> bool {
    let rest = word.strip_prefix(|c: char| c.is_ascii_alphabetic()).unwrap_or_default();
    !rest.is_empty() && rest.chars().all(|c| c.is_ascii_lowercase() || c == '\'')
}

/// True for the kind of a message after its label: `(Put)`.
fn is_kind(word: &str) -> bool {
    let name = word.strip_prefix('(').and_then(|rest| rest.strip_suffix(')')).unwrap_or_default();
    name.starts_with(char::is_uppercase)
        && name.ends_with(char::is_lowercase)
        && name.chars().all(char::is_alphabetic)
}

/// Replaces what contains digits by placeholders: `{0} waits {1}` for `n1 waits 5 ms`.
fn generalized(text: &str) -> String {
    let is_value = |word: &str| word.contains(|c: char| c.is_ascii_digit() || c == '=');
    let is_part = |word: &str| is_value(word) || ["ms", "s", "%"].contains(&bare(word));
    let words: Vec<&str> = text.split(' ').collect();
    let mut numbers = 0..;
    let groups = words.chunk_by(|a, b| is_value(a) && is_part(b) && !a.ends_with(':'));
    let groups = groups.map(|group| group.join(" ")).map(|group| {
        let number = is_value(&group).then(|| numbers.next()).flatten();
        number.map_or(group.clone(), |n| group.replacen(bare(&group), &format!("{{{n}}}"), 1))
    });
    groups.collect::<Vec<_>>().join(" ")
}
