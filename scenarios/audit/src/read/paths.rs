//! What the path of a file shows about its process.

use std::path::is_separator;

pub(super) fn folder(path: &str) -> &str {
    path.rsplit_once(is_separator).map_or("", |(folder, _)| folder)
}

pub(super) fn file_name(path: &str) -> &str {
    path.rsplit_once(is_separator).map_or(path, |(_, name)| name)
}

/// What follows the last dot in the name of a file.
pub(super) fn ending(path: &str) -> &str {
    file_name(path).rsplit_once('.').map_or("", |(_, ending)| ending)
}

/// Whether an editor or a package manager has left a file of this name behind.
pub(super) fn is_backup(name: &str) -> bool {
    let ending = ending(name);
    name.ends_with('~')
        || ending.starts_with("dpkg-")
        || matches!(ending, "bak" | "orig" | "rpmnew" | "rpmsave")
}

/// The number of trailing components of a path that fit those of a pattern.
pub(super) fn common_suffix(pattern: &str, path: &str) -> usize {
    let pairs = pattern.rsplit(is_separator).zip(path.rsplit(is_separator));
    pairs.take_while(|&(pattern, name)| fits(pattern, name)).count()
}

/// In the pattern, `*` stands for any text.
fn fits(pattern: &str, name: &str) -> bool {
    let Some((head, rest)) = pattern.split_once('*') else { return pattern == name };
    let (middle, tail) = rest.rsplit_once('*').unwrap_or(("", rest));
    let Some(inner) = name.strip_prefix(head).and_then(|text| text.strip_suffix(tail)) else {
        return false;
    };
    middle.split('*').try_fold(inner, |text, part| Some(text.split_once(part)?.1)).is_some()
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
