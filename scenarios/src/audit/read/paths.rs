//! What the path of a file shows about its process.

use std::path::is_separator;

pub(super) fn folder(path: &str) -> &str {
    path.rsplit_once(is_separator).map_or("", |(folder, _)| folder)
}

pub(super) fn file_name(path: &str) -> &str {
    path.rsplit_once(is_separator).map_or(path, |(_, name)| name)
}

/// The number of leading components that two paths share.
pub(super) fn closeness(one: &str, other: &str) -> usize {
    let pairs = one.split(is_separator).zip(other.split(is_separator));
    pairs.take_while(|(left, right)| left == right).count()
}

/// Where the last mention of a word ends: `db1` is not mentioned in `db10.conf`.
pub(super) fn mention(text: &str, word: &str) -> Option<usize> {
    text.rmatch_indices(word).find_map(|(start, _)| {
        let end = start + word.len();
        let is_part = text[..start].ends_with(char::is_alphanumeric)
            || text[end..].starts_with(char::is_alphanumeric);
        (!is_part).then_some(end)
    })
}

/// The word that is mentioned last; of `cache` and `page-cache`, the longer one.
pub(super) fn last_mentioned<'w>(
    text: &str,
    words: impl Iterator<Item = &'w str>,
) -> Option<&'w str> {
    let mentions = words.filter_map(|word| Some((mention(text, word)?, word.len(), word)));
    mentions.max().map(|(_, _, word)| word)
}
