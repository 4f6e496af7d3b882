//! The name that printed commands begin with, so that they work when copied, and the width of
//! printed text.
//!
//! Files and JSON always have [`NAME`] and [`WIDTH`]: their bytes depend neither on where the
//! program lies nor on its terminal.

use std::fmt;
use std::sync::OnceLock;

/// The first word of a stored command.
pub const NAME: &str = "partitura";

/// The beginning of a command that is only printed: `format!("{PROGRAM} list")`.
pub static PROGRAM: Called = Called(OnceLock::new());

/// The columns of wrapped text in a file, a pipe or a wide terminal.
pub const WIDTH: usize = 96;

/// Below this width, margins would leave no room for words.
const WIDTH_MIN: usize = 40;

static TERMINAL_WIDTH: OnceLock<usize> = OnceLock::new();

/// Makes printed text fit a terminal with so many columns. Only the first call has an effect.
pub fn set_terminal_width(columns: usize) {
    TERMINAL_WIDTH.get_or_init(|| columns.max(WIDTH_MIN));
}

/// The columns of the terminal, if the program prints to one.
pub fn terminal_width() -> Option<usize> {
    TERMINAL_WIDTH.get().copied()
}

/// The columns of wrapped text that is only printed.
pub fn printed_width() -> usize {
    terminal_width().unwrap_or(WIDTH).min(WIDTH)
}

/// The name that the program was called by; [`NAME`] until it is set.
#[derive(Debug)]
pub struct Called(OnceLock<String>);

impl Called {
    /// Sets the name, unless it has been set before. Returns the name that applies.
    pub fn set(&self, name: String) -> &str {
        self.0.get_or_init(|| name)
    }
}

impl fmt::Display for Called {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.get().map_or(NAME, String::as_str))
    }
}

/// A stored command as it is printed. One of another program, such as `cargo test`, stays as it is.
pub fn as_called(command: &str) -> String {
    match command.split_once(' ') {
        Some((NAME, arguments)) => format!("{PROGRAM} {arguments}"),
        _ => command.to_owned(),
    }
}

/// Quotes a word for the shell that has called the program, if necessary.
pub fn quoted(word: &str) -> String {
    Shell::of_caller().quoted(word)
}

/// The path of a program on Windows, as the first word of a command.
pub fn first_word(path: &str) -> String {
    Shell::of_caller().first_word(path)
}

/// The shell into which a printed command is pasted.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Shell {
    Posix,
    Cmd,
    Pwsh,
    GitBash,
}

impl Shell {
    fn of_caller() -> Self {
        if cfg!(windows) {
            Self::on_windows(|variable| std::env::var_os(variable).is_some())
        } else {
            Self::Posix
        }
    }

    /// Tells the shells of Windows apart by the variables that they set. A shell that another one
    /// has started inherits them, so all three use double quotes wherever those suffice.
    fn on_windows(is_set: impl Fn(&str) -> bool) -> Self {
        if is_set("MSYSTEM") {
            Self::GitBash
        } else if is_set("PROMPT") {
            Self::Cmd
        } else {
            Self::Pwsh
        }
    }

    fn quoted(self, word: &str) -> String {
        match self {
            Self::Posix => quoted_for_posix(word),
            Self::Cmd => quoted_for_windows(word),
            Self::Pwsh => escaped_for_powershell(&quoted_for_windows(word)),
            Self::GitBash => quoted_for_git_bash(word),
        }
    }

    /// Quotes each part of the path alone, since PowerShell takes a word that begins with a quote
    /// for a text.
    fn first_word(self, path: &str) -> String {
        let separator = if self == Self::GitBash { "/" } else { "\\" };
        let spell = |part: &str| if part.is_empty() { String::new() } else { self.quoted(part) };
        let parts: Vec<String> = path.split('\\').map(spell).collect();
        parts.join(separator)
    }
}

/// Bash drops a bare backslash. Between double quotes it keeps one, but reads a few other signs.
fn quoted_for_git_bash(word: &str) -> String {
    let has_escape = word.contains(r"\\") || word.ends_with('\\');
    if has_escape || word.contains(['$', '`', '!', '"']) {
        quoted_for_posix(word)
    } else if word.contains(['\\', '~']) {
        format!("\"{word}\"")
    } else {
        quoted_for_windows(word)
    }
}

/// Escapes what PowerShell reads between double quotes. Curly quotes would end the text.
fn escaped_for_powershell(text: &str) -> String {
    let mut escaped = String::new();
    for sign in text.chars() {
        if "$`“”„".contains(sign) {
            escaped.push('`');
        }
        escaped.push(sign);
    }
    escaped
}

/// Both `cmd` and PowerShell take double quotes, and neither has a backslash as its escape.
fn quoted_for_windows(word: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || r"-_./\=@+:%~".contains(c);
    if word.chars().all(is_plain) && !word.is_empty() && !word.starts_with('@') {
        return word.to_owned();
    }
    // The program that reads the word would take a last backslash for the escape of the quote.
    let end = if word.ends_with('\\') { "." } else { "" };
    format!("\"{}{end}\"", word.replace('"', "\"\""))
}

fn quoted_for_posix(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./=@+:,%".contains(c);
    if word.chars().all(is_plain) && !word.is_empty() {
        return word.to_owned();
    }
    format!("'{}'", word.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn on_windows_only_spaces_and_signs_need_quotes() {
        assert_eq!(quoted_for_windows(r"..\作业\a.json@b"), r"..\作业\a.json@b");
        assert_eq!(quoted_for_windows(r"C:\My Files\"), r#""C:\My Files\.""#);
        assert_eq!(quoted_for_windows("expect={never:[a,b]}"), r#""expect={never:[a,b]}""#);
    }

    #[test]
    fn only_powershell_needs_escapes() {
        let path = r"$a\`b\“作业”.json";
        assert_eq!(Shell::Cmd.quoted(path), r#""$a\`b\“作业”.json""#);
        assert_eq!(Shell::Pwsh.quoted(path), r#""`$a\``b\`“作业`”.json""#);
        assert_eq!(Shell::Pwsh.quoted(r"my files\a"), Shell::Cmd.quoted(r"my files\a"));
    }

    #[test]
    fn a_shell_is_known_by_its_variables() {
        let shell = |variables: &[&str]| Shell::on_windows(|name| variables.contains(&name));
        assert_eq!(shell(&[]), Shell::Pwsh);
        assert_eq!(shell(&["PROMPT"]), Shell::Cmd);
        assert_eq!(shell(&["MSYSTEM"]), Shell::GitBash);
        assert_eq!(shell(&["MSYSTEM", "PROMPT"]), Shell::GitBash);
    }

    #[test]
    #[cfg(unix)]
    fn bash_reads_each_word_as_it_was() {
        let paths = [r"out\a.json", r"\\host\a", r"a b\", r"a\$b", r"O'Neil\作业", "~", "`a`"];
        for word in paths.into_iter().chain(["", "a={b:[c,d]}", r#"title="1""#]) {
            let line = format!("printf '<%s>' {}", Shell::GitBash.quoted(word));
            let output = std::process::Command::new("bash").args(["-c", &line]).output().unwrap();
            assert_eq!(String::from_utf8_lossy(&output.stdout), format!("<{word}>"));
        }
    }

    #[test]
    fn the_first_word_begins_without_a_quote() {
        let path = r"C:\My Tools\partitura.exe";
        assert_eq!(Shell::Pwsh.first_word(path), r#"C:\"My Tools"\partitura.exe"#);
        assert_eq!(Shell::GitBash.first_word(path), r#"C:/"My Tools"/partitura.exe"#);
    }
}
