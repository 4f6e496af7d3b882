//! Cuts a shell script into its commands, and expands their words.

use partitura::Problem;

use super::machine::Machine;
use super::snippet::Snippet;
use super::variables::{closed, name_length};
use crate::read::line::unquoted;

/// Stands for a text that only a run of the script would show.
pub(super) const UNKNOWN: &str = "${unknown?}";
/// Marks where the shell splits an expanded word.
const BREAK: &str = "\0";
/// Marks a quoted word, which stays even if it is empty.
const QUOTED: &str = "\u{1}";
/// The shell or the image sets these, so their defaults do not apply.
#[rustfmt::skip]
const PRESET: &[&str] = &[
    "HOME", "PATH", "PWD", "SHELL", "USER", "UID", "EUID", "PPID", "RANDOM", "REDIS_VERSION",
    "VALKEY_VERSION",
];

#[derive(Default)]
pub(super) struct Command {
    /// They still have their quotes.
    pub(super) words: Vec<Snippet>,
    /// Each operator with its operand.
    pub(super) redirections: Vec<(String, Snippet)>,
    /// The lines of its here-document.
    pub(super) document: Vec<Snippet>,
    /// The operator or the line break after it.
    pub(super) end: Snippet,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Context {
    Argument,
    Assignment,
    Document,
}

pub(super) fn commands(script: &Snippet) -> Result<Vec<Command>, Problem> {
    let mut commands: Vec<Command> = Vec::new();
    let mut open = Command::default();
    let mut first_of_line = 0;
    let mut number = script.number;
    let source = format!("{}\n\n", script.text);
    let mut rest = source.as_str();
    while !rest.is_empty() {
        let at = Snippet { number, ..script.with("") };
        let unclosed = || at.line().invalid("each quote in a command must be closed");
        let (text, mut after) = rest.split_at(token_length(rest).ok_or_else(unclosed)?);
        number += text.matches('\n').count();
        // An operator without a command stays a word, which is no known program.
        if open.words.len() + open.redirections.len() > 0
            && matches!(text, "\n" | ";" | "&" | "&&" | "|" | "||" | "(" | ")")
        {
            open.end = at.with(text);
            commands.push(std::mem::take(&mut open));
        } else if redirection_length(text).is_some() {
            open.redirections.push((text.to_owned(), at));
        } else if !text.starts_with([' ', '\t', '\n', '#']) && text != "\\\n" {
            match open.redirections.last_mut() {
                Some((_, operand)) if operand.text.is_empty() => *operand = at.with(text),
                _ => open.words.push(at.with(text)),
            }
        }
        if text == "\n" {
            for command in &mut commands[first_of_line..] {
                after = take_document(command, after, &mut number);
            }
            first_of_line = commands.len();
        }
        rest = after;
    }
    Ok(commands)
}

/// Takes the lines of a command's here-document. Returns the text after them.
fn take_document<'t>(command: &mut Command, mut rest: &'t str, number: &mut usize) -> &'t str {
    let found =
        command.redirections.iter().find(|(operator, _)| matches!(operator.as_str(), "<<" | "<<-"));
    let Some((operator, end)) = found else { return rest };
    while let Some((line, after)) = rest.split_once('\n') {
        let line = if operator == "<<-" { line.trim_start() } else { line };
        rest = after;
        *number += 1;
        if line == unquoted(&end.text) {
            break;
        }
        command.document.push(Snippet { number: *number - 1, ..end.with(line) });
    }
    rest
}

fn redirection_length(text: &str) -> Option<usize> {
    let operator = text.trim_start_matches(|letter: char| letter.is_ascii_digit());
    let rest = operator.trim_start_matches(['<', '>', '&', '-']);
    (operator.starts_with(['<', '>']) || text.starts_with("&>")).then_some(text.len() - rest.len())
}

/// The length of the word, operator, comment or space that a text begins with.
fn token_length(text: &str) -> Option<usize> {
    let comment = text.strip_prefix('#').and_then(|_| text.find('\n'));
    let is_pair = ["&&", "||", "\\\n"].into_iter().any(|pair| text.starts_with(pair));
    if let Some(length) = comment.or(redirection_length(text)).or(is_pair.then_some(2)) {
        return Some(length);
    }
    // What closes each open quote and bracket.
    let mut closers: Vec<char> = Vec::new();
    let mut letters = text.char_indices();
    while let Some((index, letter)) = letters.next() {
        let closer = closers.last().copied();
        let follows_dollar = text[..index].ends_with('$');
        match letter {
            _ if closer == Some(letter) => closers.truncate(closers.len() - 1),
            _ if closer == Some('\'') => {}
            '\\' => {
                letters.next();
            }
            '{' if follows_dollar => closers.push('}'),
            '(' if follows_dollar || closer == Some(')') => closers.push(')'),
            '"' | '\'' | '`' if closer != Some('"') => closers.push(letter),
            _ if closer.is_none() && " \t\n;&|()<>".contains(letter) => return Some(index.max(1)),
            _ => {}
        }
    }
    None
}

impl Machine<'_, '_> {
    /// The words that a word of a script becomes. Only an argument becomes none, or several.
    pub(super) fn expand(&mut self, word: &Snippet, of: Context) -> Result<Vec<Snippet>, Problem> {
        let mut text = String::from(if of == Context::Argument { "" } else { QUOTED });
        // No letter of a here-document's line closes this quote.
        let mut quote = (of == Context::Document).then_some('\n');
        let mut rest = word.text.as_str();
        while let Some(letter) = rest.chars().next() {
            let (mut value, mut after) = (letter.to_string(), &rest[letter.len_utf8()..]);
            let mut is_bare = quote.is_none() && of == Context::Argument;
            if quote == Some(letter) || (quote.is_none() && "\"'".contains(letter)) {
                quote = quote.xor(Some(letter));
                QUOTED.clone_into(&mut value);
            } else if quote != Some('\'') && letter == '\\' {
                let next = after.chars().next();
                after = &after[next.map_or(0, char::len_utf8)..];
                value = escaped(next, quote);
                is_bare = false;
            } else if quote != Some('\'') && "$`".contains(letter) {
                after = rest;
                value = self.substitute(word, &mut after)?;
                self.store.spend(word, value.len())?;
            }
            // The command of a server without an image is mostly copied from `ps`.
            let can_match =
                is_bare && self.image.is_some() && !matches!(word.text.as_str(), "[" | "[[");
            if can_match && value.contains(['*', '?', '[', '{', '~']) && !value.contains("${") {
                text.push_str(UNKNOWN);
            }
            text.push_str(&if is_bare { value.replace([' ', '\t', '\n'], BREAK) } else { value });
            rest = after;
        }
        let parts = text.split(BREAK).filter(|part| !part.is_empty());
        Ok(parts.map(|part| word.with(part.replace(QUOTED, ""))).collect())
    }

    /// Takes the variable or the `$(command)` that `rest` begins with. Returns its value.
    fn substitute(&mut self, at: &Snippet, rest: &mut &str) -> Result<String, Problem> {
        let text = *rest;
        let in_brackets = text.strip_prefix("$(").and_then(|tail| closed(tail, '(', ')'));
        let in_braces = text.strip_prefix("${").and_then(|tail| closed(tail, '{', '}'));
        let bare = text[1..].split_at(name_length(&text[1..]));
        let (inner, after) = in_brackets.or(in_braces).unwrap_or(bare);
        *rest = after;
        let value = match in_brackets {
            Some(_) => self.output_of(&at.with(inner))?,
            None if text.starts_with('$') => self.variable(inner),
            None => None,
        };
        if value.is_none() {
            self.refuse(at, "the files do not show the value of a variable or a `$(…)` here");
        }
        Ok(value.unwrap_or_else(|| UNKNOWN.to_owned()))
    }

    /// The value of `NAME`, `NAME:-default` or `NAME:?error`.
    fn variable(&self, reference: &str) -> Option<String> {
        let (name, rule) = reference.split_at(name_length(reference));
        let value = self.shell.locals.0.get(name).or(self.variables.0.get(name));
        let is_own = name.starts_with(char::is_alphabetic) && !PRESET.contains(&name);
        let is_fallback = rule.starts_with(":-") || rule.starts_with(":?");
        let is_plain = |text: &&str| is_own && !text.contains(['$', '`', '\\', '"', '\'', '~']);
        match value.map(|value| value.text.clone()) {
            // Compose has left this placeholder. The variables of the container do not fill it.
            _ if rule == "?" => Some(format!("${{{reference}}}")),
            Some(value) if rule.is_empty() || (is_fallback && !value.is_empty()) => Some(value),
            None if rule.is_empty() && self.image.is_none() => Some(format!("${{{name}}}")),
            _ => rule.strip_prefix(":-").filter(is_plain).map(str::to_owned),
        }
    }

    /// What `$(command)` prints. `NAME.` stands for an address that is looked up.
    fn output_of(&mut self, command: &Snippet) -> Result<Option<String>, Problem> {
        let (source, filter) = command.text.split_once('|').unwrap_or((command.text.as_str(), ""));
        let filter: String = filter.chars().filter(char::is_ascii_alphanumeric).collect();
        let is_simple = !source.contains([';', '&', '<', '>', '(', '`', '\n']);
        let words: Vec<&str> = if is_simple { source.split_whitespace().collect() } else { vec![] };
        Ok(match (words.as_slice(), filter.as_str()) {
            (["hostname"] | ["hostname", "-i"], "" | "awkprint1") => self.variable("HOSTNAME"),
            // Without a filter, `getent` prints the name after the address.
            (["getent", "hosts", name], "awkprint1" | "cutdf1")
            | (["dig", "+short", name], "" | "awkprint1" | "cutdf1") => {
                let mut names = self.expand(&command.with(*name), Context::Assignment)?;
                names.pop().map(|name| name.text + ".")
            }
            // As a password, a placeholder is a condition of the verdict.
            (["cat", _], "") => Some("${file?}".to_owned()),
            (["redis-cli" | "valkey-cli", .., "ping" | "PING"], "") => Some(UNKNOWN.to_owned()),
            _ => None,
        })
    }
}

/// What a backslash and the letter after it stand for.
fn escaped(letter: Option<char>, quote: Option<char>) -> String {
    match letter {
        None => UNKNOWN.to_owned(),
        Some('\n') => String::new(),
        Some(plain) if quote.is_none() || quote == letter || "$`\\".contains(plain) => plain.into(),
        Some(other) => format!("\\{other}"),
    }
}
