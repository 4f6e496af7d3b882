//! A text that was derived from the input, with the place that it comes from.

use partitura::Problem;

use crate::read::files::Input;
use crate::read::line::Line;

/// A word, a line or a script. It has no `Debug`, because it can contain a password.
#[derive(Clone, Default)]
pub(super) struct Snippet {
    pub(super) path: String,
    pub(super) number: usize,
    pub(super) text: String,
}

impl Snippet {
    pub(super) fn of(line: Line<'_>) -> Self {
        let text = format!("{}{}", " ".repeat(line.indent), line.text);
        Self { path: line.path.to_owned(), number: line.number, text }
    }

    pub(super) fn whole(input: &Input) -> Self {
        Self { path: input.path.clone(), number: 1, text: input.text.replace('\r', "") }
    }

    /// Another text from the same place.
    pub(super) fn with(&self, text: impl Into<String>) -> Self {
        Self { path: self.path.clone(), number: self.number, text: text.into() }
    }

    pub(super) fn line(&self) -> Line<'_> {
        Line { path: &self.path, number: self.number, indent: 0, text: self.text.trim() }
    }

    pub(super) fn lines(&self) -> Vec<Self> {
        let lines = self.text.lines().zip(self.number..);
        lines.map(|(text, number)| Self { number, ..self.with(text) }).collect()
    }

    pub(super) fn problem(&self, what: impl Into<String>, hint: &str) -> Problem {
        self.line().problem(what, hint)
    }

    /// The words of a command line, without their quotes.
    pub(super) fn split(&self) -> Result<Vec<Self>, Problem> {
        let text = self.text.replace("\\\n", "");
        let mut lexer = shlex::Shlex::new(&text);
        let mut words = Vec::new();
        while let Some(word) = lexer.next() {
            words.push(Self { number: self.number + lexer.line_no - 1, ..self.with(word) });
        }
        if lexer.had_error {
            return Err(self.line().invalid("each quote in a command must be closed"));
        }
        Ok(words)
    }
}

/// One text at the place of the first part.
pub(super) fn joined(parts: &[Snippet], separator: &str) -> Snippet {
    let texts: Vec<&str> = parts.iter().map(|part| part.text.as_str()).collect();
    parts.first().map(|first| first.with(texts.join(separator))).unwrap_or_default()
}

/// The lines without comments. A backslash or an open quote joins a line to the next one.
pub(super) fn statements(lines: &[Snippet]) -> Vec<Snippet> {
    let mut statements: Vec<Snippet> = Vec::new();
    let mut is_quoted = false;
    for line in lines.iter().filter(|line| line.line().has_content()) {
        match statements.last_mut() {
            Some(open) if is_quoted || open.text.ends_with('\\') => {
                open.text.push('\n');
                open.text.push_str(line.text.trim_end());
            }
            _ => statements.push(line.with(line.text.trim())),
        }
        let can_continue = is_quoted || line.text.contains("=\"");
        is_quoted = can_continue && ends_in_quotes(&line.text, is_quoted);
    }
    statements
}

/// Whether a double quote is open at the end of a line, or where its comment begins.
fn ends_in_quotes(line: &str, mut is_quoted: bool) -> bool {
    let mut letters = line.char_indices();
    while let Some((index, letter)) = letters.next() {
        match letter {
            '\\' => {
                letters.next();
            }
            '"' => is_quoted = !is_quoted,
            '#' if !is_quoted && line[..index].ends_with(char::is_whitespace) => break,
            _ => {}
        }
    }
    is_quoted
}
