//! A file as text and as JSON, before it is typed. Problems get their position in the text.

mod bare;
mod compact;
mod locate;
mod path;
mod plain;
mod problem;
mod rewrite;
mod text;

pub(crate) use bare::{bare_value, bare_word};
pub use compact::compact;
pub(crate) use locate::{Found, visit_values};
pub(crate) use path::split;
pub use path::{Part, Path};
pub use plain::plain_json;
pub(crate) use plain::value_of;
pub use problem::{Complaint, nearest, quoted, suggest};
pub use problem::{Position, Problem};
pub(crate) use problem::{list, suggest_or_list};
pub use text::{Lossy, STDIN, note_read, read, read_at_most, read_lossy, was_read};

use serde::de::DeserializeOwned;
use serde_json::Value;

use locate::{duplicate_key, locate};

/// A JSON document with the changes of `--set` and variants.
#[derive(Clone, Debug)]
pub struct Document {
    origin: String,
    /// Without comments, but with the same offsets as in the file.
    text: String,
    /// The text of the file, if it is not plain JSON.
    written: Option<String>,
    pub value: Value,
    /// The changed paths with their sources.
    edits: Vec<(Path, Editor)>,
    /// The values that `text` has under other keys, because it is short or of an older format.
    moved: Vec<Moved>,
    assumed: Vec<rewrite::Assumption>,
    /// True for a scenario that has `protocol` at its top, or does not list its nodes.
    pub(crate) is_short: bool,
    /// True if the short form must not shorten any timeout.
    pub(crate) has_real_timeouts: bool,
    /// The role whose nodes `"nodes": 5` counts.
    pub(crate) counted_role: Option<String>,
}

/// The path of a value in the text of a document, and after its conversion.
#[derive(Clone, Debug)]
pub(crate) struct Moved {
    pub(crate) old: Path,
    pub(crate) new: Path,
}

/// The source of a changed value.
#[derive(Clone, Debug)]
pub(crate) enum Editor {
    /// An option on the command line, as it was typed.
    Flag(String),
    /// Another value of the same file.
    Value(Path),
}

impl Document {
    /// Parses a text as JSON.
    pub fn parse(origin: &str, text: &str) -> Result<Self, Problem> {
        Self::parse_at_most(origin, text, BYTES_MAX)
    }

    /// Parses a text of at most `most` bytes.
    pub fn parse_at_most(origin: &str, text: &str, most: usize) -> Result<Self, Problem> {
        let problem = |position, what: String| Problem {
            origin: Some(origin.to_owned()),
            position,
            ..Problem::new(what)
        };
        if text.len() > most {
            let what = format!("a file can have at most {most} bytes; found {}", text.len());
            return Err(problem(None, what));
        }
        // A test can pass a file to `Registry::parse` with `include_str!`, which keeps the mark.
        let written = text.trim_start_matches('\u{feff}');
        let text = &*plain_json(written);
        let value = serde_json::from_str(text).map_err(|error| {
            // The parser reports column 0 for an empty text.
            let position = Position { line: error.line(), column: error.column().max(1) };
            let message = error.to_string();
            let cause = without_position(&message);
            let hint = match cause {
                _ if error.is_eof() => ENDS_EARLY.to_owned(),
                "number out of range" => "use a smaller number".to_owned(),
                "recursion limit exceeded" => "nest fewer lists and objects".to_owned(),
                "invalid number" => "write a number like `7` or `0.5`".to_owned(),
                "expected ident" => "write JSON, with text in double quotes".to_owned(),
                "invalid escape" => r"write a backslash as `\\`".to_owned(),
                _ => lookalike_hint(text, position).unwrap_or_else(|| PUNCTUATION.to_owned()),
            };
            problem(Some(position), format!("not JSON: {cause}")).hint(Some(hint))
        })?;
        if let Some((path, position)) = duplicate_key(text) {
            let what = "duplicate key".to_owned();
            return Err(Problem { path, ..problem(Some(position), what) });
        }
        Ok(Self {
            origin: origin.to_owned(),
            text: text.to_owned(),
            written: (written != text).then(|| written.to_owned()),
            value,
            edits: Vec::new(),
            moved: Vec::new(),
            assumed: Vec::new(),
            is_short: false,
            has_real_timeouts: false,
            counted_role: None,
        })
    }

    /// The document with its value in the current format.
    pub(crate) fn converted(self, value: Value, moved: Vec<Moved>) -> Self {
        Self { value, moved, ..self }
    }

    /// The path of a value as the text has it.
    fn as_written(&self, path: &Path) -> Path {
        let around = self.moved.iter().filter(|moved| moved.new.holds(path));
        around.max_by_key(|moved| moved.new.parts().len()).map_or_else(
            || path.clone(),
            |moved| moved.old.join(&Path::from(path.parts()[moved.new.parts().len()..].to_vec())),
        )
    }

    /// The name of its file.
    pub fn origin(&self) -> &str {
        &self.origin
    }

    /// The text of its file as plain JSON.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// The text of its file with its comments.
    pub(crate) fn written(&self) -> &str {
        self.written.as_deref().unwrap_or(&self.text)
    }

    /// Removes a top-level field, if it has it.
    pub(crate) fn remove(&mut self, field: &str) {
        if let Some(fields) = self.value.as_object_mut() {
            fields.retain(|name, _| name != field);
        }
    }

    /// Records the source of the value at `path`.
    pub(crate) fn note_edit(&mut self, path: Path, editor: &Editor) {
        self.assumed.retain(|assumed| !assumed.path.holds(&path) && !path.holds(&assumed.path));
        self.edits.push((path, editor.clone()));
    }

    /// The paths that `--set` has changed.
    pub(crate) fn overridden(&self) -> impl Iterator<Item = &Path> {
        let is_set =
            |editor: &Editor| matches!(editor, Editor::Flag(it) if it.starts_with("--set"));
        self.edits.iter().filter(move |(_, editor)| is_set(editor)).map(|(path, _)| path)
    }

    /// The whole document as a type.
    pub fn typed<T: DeserializeOwned>(&self) -> Result<T, Problem> {
        typed(&self.value, &Path::root()).map_err(|complaint| self.problem(complaint))
    }

    /// Adds the position of the value to a complaint.
    pub fn problem(&self, complaint: Complaint) -> Problem {
        // The last change of a path determines its value.
        let edit = self.edits.iter().rev().find(|(edited, _)| edited.holds(&complaint.path));
        match edit {
            Some((edited, Editor::Value(source))) => {
                let rest = complaint.path.parts()[edited.parts().len()..].to_vec();
                let path = source.join(&Path::from(rest));
                self.problem_of(&Editor::Value(path.clone()), Complaint { path, ..complaint })
            }
            Some((_, flag @ Editor::Flag(_))) => self.problem_of(flag, complaint),
            None => self.problem_of(&Editor::Value(complaint.path.clone()), complaint),
        }
    }

    /// Adds the position of the source of a value to a complaint.
    pub(crate) fn problem_of(&self, editor: &Editor, complaint: Complaint) -> Problem {
        let Complaint { path, what, hint, is_at_key } = complaint;
        let (origin, position) = match editor {
            Editor::Flag(words) => (words.clone(), None),
            Editor::Value(path) => {
                (self.origin.clone(), Some(locate(&self.text, &self.as_written(path), is_at_key)))
            }
        };
        let path = if position.is_some() { self.as_written(&path) } else { path };
        Problem { origin: Some(origin), position, path, what, hint }
    }
}

/// A value of a document as a type; `path` is its path.
pub fn typed<T: DeserializeOwned>(value: &Value, path: &Path) -> Result<T, Complaint> {
    let mut track = serde_path_to_error::Track::new();
    let reader = serde_path_to_error::Deserializer::new(value, &mut track);
    T::deserialize(reader).map_err(|error| {
        let path = path.join(&Path::from(&track.path()));
        complaint(path, &error.to_string())
    })
}

/// Converts an error message of the parser; the nearest valid name becomes a hint.
fn complaint(path: Path, sentence: &str) -> Complaint {
    let sentence = without_position(sentence);
    if sentence.contains("unit variant, expected") {
        let hint = path.parts().last().map(|part| format!("write `{{\"{part}\": {{}}}}`"));
        return Complaint::new(&path, "this must be an object").hint(hint);
    }
    let unknown = sentence.starts_with("unknown field") || sentence.starts_with("unknown variant");
    let parts = if unknown { sentence.split_once(", expected ") } else { None };
    let Some((what, expected)) = parts else {
        return Complaint {
            path,
            what: without_type_names(sentence),
            hint: None,
            is_at_key: unknown,
        };
    };
    let typed = what.split('`').nth(1).unwrap_or_default();
    let known = expected.split('`').skip(1).step_by(2).filter(|name| !name.starts_with('$'));
    let hint = suggest_or_list(typed, &known.collect::<Vec<_>>());
    // The path of the parser includes an unknown field, but not an unknown variant.
    if let Some(name) = what.strip_prefix("unknown variant") {
        let what = format!("unknown name{name}");
        return Complaint { path: path.key(typed), what, hint, is_at_key: true };
    }
    Complaint { path, what: what.to_owned(), hint, is_at_key: true }
}

/// Replaces the names of types by the accepted values.
fn without_type_names(sentence: &str) -> String {
    let Some((what, expected)) = sentence.rsplit_once(", expected ") else {
        return sentence.to_owned();
    };
    let expected = match expected {
        "u16" => "a whole number from 0 to 65535",
        "u32" => "a whole number from 0 to 4294967295",
        "a nonzero u32" => "a whole number from 1 to 4294967295",
        "u64" => "a whole number from 0 to 18446744073709551615",
        "i32" => "a whole number from -2147483648 to 2147483647",
        "i64" => "a whole number from -9223372036854775808 to 9223372036854775807",
        "a sequence" => "a list",
        "a map" => "an object",
        other if other.starts_with("struct ") => "an object",
        other => other,
    };
    format!("{what}, expected {expected}")
}

/// The message without the position, which is printed in front of it.
fn without_position(sentence: &str) -> &str {
    sentence.rfind(" at line ").map_or(sentence, |at| &sentence[..at])
}

/// Names the character at which the parser has stopped, if it only resembles one of JSON. Chinese
/// input methods and word processors produce those.
fn lookalike_hint(text: &str, position: Position) -> Option<String> {
    let line = text.lines().nth(position.line.checked_sub(1)?)?;
    // The parser counts bytes.
    let (_, found) = line.char_indices().take_while(|(at, _)| *at < position.column).last()?;
    let wanted = match found {
        '，' | '、' => ',',
        '：' => ':',
        '“' | '”' | '‘' | '’' | '＂' | '\'' => '"',
        '｛' => '{',
        '｝' => '}',
        '［' | '【' => '[',
        '］' | '】' => ']',
        '\u{3000}' | '\u{a0}' => ' ',
        _ => return None,
    };
    Some(format!("replace `{found}` (U+{:04X}) by `{wanted}`", u32::from(found)))
}

/// The hint for a text that ends in the middle of a value.
const ENDS_EARLY: &str =
    "the file ends too early; copy it again, repeat the command that wrote it, or complete it";

/// The hint for other syntax errors. The parser notices a missing comma only at the next value.
const PUNCTUATION: &str = "check the commas, quotes and brackets here and just before";

/// The largest file that is read, in bytes.
pub(crate) const BYTES_MAX: usize = 4 * 1024 * 1024;

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Outer {
        #[serde(rename = "inner")]
        _inner: Vec<Inner>,
    }

    #[derive(Debug, Deserialize)]
    #[serde(rename_all = "kebab-case", deny_unknown_fields)]
    enum Inner {
        Crash {
            #[serde(rename = "node")]
            _node: String,
        },
        Heal {},
    }

    fn answer(text: &str) -> String {
        let read = Document::parse("f.json", text).and_then(|document| document.typed::<Outer>());
        read.map_or_else(|problem| problem.to_string(), |outer| format!("{outer:?}"))
    }

    #[test]
    fn invalid_file_is_rejected_with_position_path_and_hint() {
        let cases = [
            (
                r#"{"inner": [}"#,
                "f.json:1:12: not JSON: expected value\n\
                 hint: check the commas, quotes and brackets here and just before",
            ),
            (
                r#"{"inner": "C:\x"}"#,
                "f.json:1:15: not JSON: invalid escape\nhint: write a backslash as `\\\\`",
            ),
            ("{\"inner\": [],\n \"inner\": []}", "f.json:2:2: `inner`: duplicate key"),
            (
                "{\n \"iner\": []}",
                "f.json:2:2: `iner`: unknown field `iner`\nhint: did you mean `inner`?",
            ),
            (
                r#"{"inner": [{"heal": {"oops": 1}}]}"#,
                "f.json:1:22: `inner[0].heal.oops`: unknown field `oops`, there are no fields",
            ),
            (
                r#"{"inner": [{"crsh": {}}]}"#,
                "f.json:1:13: `inner[0].crsh`: unknown name `crsh`\nhint: did you mean `crash`?",
            ),
            (
                r#"{"inner": [{"crash": {"node": 3}}]}"#,
                "f.json:1:31: `inner[0].crash.node`: invalid type: integer `3`, expected a string",
            ),
            (
                r#"{"inner": [{"crash": {}}]}"#,
                "f.json:1:22: `inner[0].crash`: missing field `node`",
            ),
            (
                r#"{"inner": ["heal"]}"#,
                "f.json:1:12: `inner[0].heal`: this must be an object\n\
                 hint: write `{\"heal\": {}}`",
            ),
            (
                "{} {}",
                "f.json:1:4: not JSON: trailing characters\n\
                 hint: check the commas, quotes and brackets here and just before",
            ),
            ("{}", "f.json:1:1: missing field `inner`"),
        ];
        for (text, expected) in cases {
            assert_eq!(answer(text), expected, "{text}");
        }
    }
}
