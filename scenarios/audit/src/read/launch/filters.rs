//! What `echo`, `printf` and `sed` print.

use partitura::Problem;

use super::machine::{Machine, UNLISTED};
use super::script::UNKNOWN;
use super::snippet::{Snippet, joined};

/// Follows a last line that has no line break, and that further text would continue.
pub(super) const UNENDED: &str = "\n";

/// Options and backslashes are unknown: `sh` differs between images, and bash from both.
pub(super) fn echo(at: &Snippet, arguments: &[Snippet]) -> Vec<Snippet> {
    let text = joined(arguments, " ").text;
    let is_plain = !text.starts_with('-') && !text.contains('\\');
    at.with(if is_plain { text + "\n" } else { UNKNOWN.to_owned() }).lines()
}

/// Follows a pattern with `%s` and `\n`.
pub(super) fn printf(
    machine: &mut Machine<'_, '_>,
    at: &Snippet,
    arguments: &[Snippet],
) -> Result<Vec<Snippet>, Problem> {
    let mut values = arguments.iter().map(|word| word.text.as_str()).peekable();
    let pattern = values.next().unwrap_or_default().replace("\\n", "\n");
    if pattern.starts_with('-') || pattern.replace("%s", "").contains(['%', '\\']) {
        machine.refuse(at, UNLISTED);
    }
    let mut text = String::new();
    // The pattern is repeated until no value is left.
    loop {
        machine.store.spend(at, pattern.len())?;
        for (index, piece) in pattern.split("%s").enumerate() {
            text.extend([if index > 0 { values.next().unwrap_or_default() } else { "" }, piece]);
        }
        if values.peek().is_none() || !pattern.contains("%s") {
            let end = (!text.ends_with('\n')).then(|| at.with(UNENDED));
            return Ok(at.with(text).lines().into_iter().chain(end).collect());
        }
    }
}

/// Follows `sed [-i] [-e] s/TEXT/TEXT/[g] [-e …] FILE`.
pub(super) fn sed(
    machine: &mut Machine<'_, '_>,
    options: &[Snippet],
    path: &Snippet,
) -> Result<Vec<Snippet>, Problem> {
    let mut lines = machine.content(path)?;
    let expressions = options.iter().filter(|word| !matches!(word.text.as_str(), "-i" | "-e"));
    for expression in expressions.flat_map(|word| word.text.split(';')) {
        for line in lines.iter_mut().filter(|line| !line.text.contains(UNKNOWN)) {
            match substituted(expression.trim(), &line.text) {
                Some(text) => line.text = text,
                None => machine.refuse(path, "the audit follows `sed` only for `s/TEXT/TEXT/`"),
            }
            machine.store.spend(path, expression.len() + line.text.len() + 1)?;
        }
    }
    if options.iter().any(|word| word.text == "-i") {
        machine.save(path, false, std::mem::take(&mut lines))?;
    }
    Ok(lines)
}

/// The line after a substitution, if both of its texts are plain.
fn substituted(expression: &str, line: &str) -> Option<String> {
    let mut letters = expression.strip_prefix('s')?.chars();
    let separator = letters.next().filter(|&letter| "/|#@,".contains(letter))?;
    let parts: Vec<&str> = letters.as_str().split(separator).collect();
    let &[old, new, flags @ ("" | "g")] = parts.as_slice() else { return None };
    let old = old.replace("\\.", ".").replace("\\$", "$");
    let is_letter = |letter: char| letter.is_alphanumeric() || " _-:/.,=#%@<>{}$".contains(letter);
    let is_plain = old.chars().all(is_letter) && !old.ends_with('$');
    let is_short = (1..=256).contains(&old.len()) && new.len() <= 4096 && line.len() <= 4096;
    // A dot is plain if it stands for a dot wherever the pattern matches.
    let fits = |(own, other): (u8, &u8)| own == b'.' || own == *other;
    let is_wider = |part: &[u8]| part != old.as_bytes() && old.bytes().zip(part).all(fits);
    let is_exact = is_plain && is_short && !line.as_bytes().windows(old.len()).any(is_wider);
    let count = if flags.is_empty() { 1 } else { usize::MAX };
    (is_exact && !new.contains(['&', '\\', '\n'])).then(|| line.replacen(&old, new, count))
}
