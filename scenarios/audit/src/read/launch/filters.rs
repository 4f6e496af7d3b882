//! What `echo`, `printf` and `sed` print.

use partitura::Problem;

use super::machine::Machine;
use super::script::UNKNOWN;
use super::snippet::{Snippet, joined};
use super::store::Store;
use crate::read::line::is_among;

pub(super) fn echo(arguments: &[Snippet]) -> Vec<Snippet> {
    let options = arguments.iter().take_while(|word| is_among(&word.text, "-e -n")).count();
    let text = joined(&arguments[options..], " ");
    text.with(text.text.replace("\\n", "\n")).lines()
}

pub(super) fn printf(
    store: &mut Store<'_>,
    arguments: &[Snippet],
) -> Result<Vec<Snippet>, Problem> {
    let Some((pattern, values)) = arguments.split_first() else { return Ok(Vec::new()) };
    let unescaped = pattern.text.replace("\\n", "\n").replace("%d", "%s");
    let mut values = values.iter().peekable();
    let mut text = String::new();
    // The pattern is repeated until no value is left.
    loop {
        store.spend(pattern, unescaped.len())?;
        for (index, piece) in unescaped.split("%s").enumerate() {
            if index > 0
                && let Some(value) = values.next()
            {
                text.push_str(&value.text);
            }
            text.push_str(piece);
        }
        if values.peek().is_none() || !unescaped.contains("%s") {
            return Ok(pattern.with(text).lines());
        }
    }
}

/// Follows `s/TEXT/TEXT/`. The result of any other expression is unknown.
pub(super) fn sed(
    machine: &mut Machine<'_, '_>,
    program: &Snippet,
    arguments: &[Snippet],
    input: Vec<Snippet>,
) -> Result<Vec<Snippet>, Problem> {
    let mut expressions = Vec::new();
    let mut file = None;
    let mut follows_option = false;
    for word in arguments {
        if !word.text.starts_with('-') {
            if follows_option || expressions.is_empty() {
                expressions.extend(word.text.split(';').map(str::trim));
            } else {
                file = Some(word);
            }
        }
        follows_option = word.text == "-e";
    }
    let mut lines = match file {
        Some(path) => machine.content(path)?,
        None => input,
    };
    for expression in expressions.into_iter().filter(|expression| !expression.is_empty()) {
        let Some((old, new, count)) = substitution(expression) else {
            lines.push(program.with(UNKNOWN));
            continue;
        };
        for line in &mut lines {
            let growth = line.text.matches(&old).count().saturating_mul(new.len());
            machine.store.spend(program, growth.saturating_add(line.text.len() + 1))?;
            line.text = line.text.replacen(&old, &new, count);
        }
    }
    if let Some(path) = file
        && arguments.iter().any(|word| word.text.starts_with("-i"))
    {
        machine.write(path, std::mem::take(&mut lines));
    }
    Ok(lines)
}

/// The old text, the new text, and how often it is replaced in a line.
fn substitution(expression: &str) -> Option<(String, String, usize)> {
    let mut letters = expression.strip_prefix('s')?.chars();
    let separator = letters.next()?;
    let parts: Vec<&str> = letters.as_str().split(separator).collect();
    let &[old, new, flags @ ("" | "g")] = parts.as_slice() else { return None };
    let is_pattern =
        old.is_empty() || old.ends_with('$') || old.contains(['^', '*', '[', '(', '+']);
    let count = if flags.is_empty() { 1 } else { usize::MAX };
    (!is_pattern && !new.contains(['&', '\\']))
        .then(|| (old.replace('\\', ""), new.to_owned(), count))
}
