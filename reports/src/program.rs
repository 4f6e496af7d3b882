//! The name that printed commands begin with, so that they work when copied.
//!
//! Files and JSON always contain [`NAME`]: their bytes do not depend on where the program lies.

use std::fmt;
use std::sync::OnceLock;

/// The first word of a stored command.
pub const NAME: &str = "partitura";

/// The beginning of a command that is only printed: `format!("{PROGRAM} list")`.
pub static PROGRAM: Called = Called(OnceLock::new());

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

/// A command that runs with an environment variable, which later commands do not inherit.
#[doc(hidden)]
pub fn with_variable(name: &str, value: &str, command: &str) -> String {
    Shell::of_caller().with_variable(name, value, command)
}

/// The shell into which a printed command is pasted.
#[derive(Clone, Copy)]
enum Shell {
    Posix,
    Cmd,
    Pwsh,
}

impl Shell {
    /// Tells the shells of Windows apart by `PROMPT`, which only `cmd` sets. A PowerShell inside
    /// `cmd` inherits it, so a word has a spelling for both shells wherever one exists.
    fn of_caller() -> Self {
        if !cfg!(windows) {
            Self::Posix
        } else if std::env::var_os("PROMPT").is_some() {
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
        }
    }

    fn with_variable(self, name: &str, value: &str, command: &str) -> String {
        match self {
            Self::Posix => format!("{name}={} {command}", quoted_for_posix(value)),
            Self::Cmd => format!(r#"set "{name}={value}" & {command} & set "{name}=""#),
            Self::Pwsh => {
                let value = escaped_for_powershell(value);
                format!(r#"$env:{name}="{value}"; {command}; $env:{name}=$null"#)
            }
        }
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
    fn a_variable_lasts_for_one_command() {
        let command = |shell: Shell| shell.with_variable("V", "a $b", "run");
        assert_eq!(command(Shell::Posix), "V='a $b' run");
        assert_eq!(command(Shell::Cmd), r#"set "V=a $b" & run & set "V=""#);
        assert_eq!(command(Shell::Pwsh), r#"$env:V="a `$b"; run; $env:V=$null"#);
    }
}
