//! Parses EDN, the format of Jepsen's histories, and JSON, with the position of every value.

use history_checkers::Value;

use super::node::{Edn, Fault, Node};
use super::number::number;

/// The deepest nesting.
const DEPTH_MAX: u32 = 64;

/// Parses all values of a text.
pub(super) fn read_all(text: &str) -> Result<Vec<Node>, Fault> {
    Reader { text, at: 0, is_json: false }.all()
}

/// Parses all values of a JSON text without comments.
pub(super) fn read_json(text: &str) -> Result<Vec<Node>, Fault> {
    Reader { text, at: 0, is_json: true }.all()
}

/// Parses the next value from an offset.
pub(super) fn read_one(text: &str, at: usize) -> Result<Node, Fault> {
    Reader { text, at, is_json: false }.node(0)
}

/// Parses the next value of JSON from an offset.
pub(super) fn read_one_json(text: &str, at: usize) -> Result<Node, Fault> {
    Reader { text, at, is_json: true }.node(0)
}

/// What is done with each value of a file. Only one is in memory at a time.
pub(super) type Visit<'v> = &'v mut dyn FnMut(Node) -> Result<(), Fault>;

/// Visits the elements of the one list of a text, or else its values.
pub(super) fn each_event(text: &str, is_json: bool, visit: Visit<'_>) -> Result<(), Fault> {
    let mut reader = Reader { text, at: 0, is_json };
    if let Some(open @ ('[' | '(')) = reader.next(0)? {
        reader.each(if open == '[' { ']' } else { ')' }, 0, visit)?;
        return match reader.next(0)? {
            Some(_) => Err(Fault::new(reader.at, "the list of events is followed by more text")),
            None => Ok(()),
        };
    }
    while reader.next(0)?.is_some() {
        visit(reader.node(0)?)?;
    }
    Ok(())
}

/// The offset of a member of the JSON object with which a text begins.
pub(super) fn find_member(text: &str, name: &str) -> Result<Option<usize>, Fault> {
    let mut reader = Reader { text, at: 0, is_json: true };
    if reader.next(0)? != Some('{') {
        return Ok(None);
    }
    reader.at += 1;
    while reader.next(0)?.is_some_and(|next| next != '}') {
        let key = reader.node(1)?;
        if reader.next(0)?.is_none_or(|next| next == '}') {
            break;
        }
        if key.word() == Some(name) {
            return Ok(Some(reader.at));
        }
        reader.node(1)?;
    }
    Ok(None)
}

/// Visits the elements of the JSON array at an offset. Any other value has none.
pub(super) fn each_element(text: &str, at: usize, visit: Visit<'_>) -> Result<(), Fault> {
    let mut reader = Reader { text, at, is_json: true };
    if reader.rest().starts_with('[') { reader.each(']', 1, visit) } else { Ok(()) }
}

struct Reader<'t> {
    text: &'t str,
    at: usize,
    /// In JSON, a colon separates like a comma, and there are no symbols.
    is_json: bool,
}

impl<'t> Reader<'t> {
    fn all(mut self) -> Result<Vec<Node>, Fault> {
        let mut nodes = Vec::new();
        while self.next(0)?.is_some() {
            nodes.push(self.node(0)?);
        }
        Ok(nodes)
    }

    /// Also skips discarded values and metadata. Returns the first character of the next value.
    fn next(&mut self, depth: u32) -> Result<Option<char>, Fault> {
        loop {
            let first = self.skip();
            match self.rest().as_bytes() {
                [b'#', b'_', ..] => self.at += 2,
                [b'^', ..] => self.at += 1,
                _ => return Ok(first),
            }
            self.node(depth + 1)?;
        }
    }

    fn rest(&self) -> &'t str {
        self.text.get(self.at..).unwrap_or_default()
    }

    /// Skips whitespace, commas and comments. Returns the next character.
    fn skip(&mut self) -> Option<char> {
        loop {
            let rest = self.rest();
            let blank = |c: char| c.is_whitespace() || c == ',' || (self.is_json && c == ':');
            self.at += rest.len() - rest.trim_start_matches(blank).len();
            if !self.rest().starts_with(';') {
                return self.rest().chars().next();
            }
            self.at += self.rest().find('\n').unwrap_or(self.rest().len());
        }
    }

    fn node(&mut self, depth: u32) -> Result<Node, Fault> {
        if depth > DEPTH_MAX {
            return Err(Fault::new(self.at, "values are nested too deeply"));
        }
        let Some(first) = self.next(depth)? else {
            return Err(Fault::new(self.at, "unexpected end of the text; expected a value"));
        };
        let at = self.at;
        let edn = match first {
            '[' | '(' => Edn::List(self.list(if first == '[' { ']' } else { ')' }, depth)?),
            '{' => self.map(depth)?,
            '"' => self.string()?,
            '#' => {
                let node = self.dispatch(depth)?;
                return Ok(Node { at, ..node });
            }
            ']' | ')' | '}' => return Err(Fault::new(at, format!("unexpected `{first}`"))),
            _ => self.atom()?,
        };
        Ok(Node { at, end: self.at, edn })
    }

    /// Parses a set or what else Clojure prints after `#`. A tag is skipped.
    fn dispatch(&mut self, depth: u32) -> Result<Node, Fault> {
        let at = self.at;
        self.at += 1;
        let edn = match self.rest().chars().next() {
            Some('{') => Edn::Set(self.list('}', depth)?),
            Some('"') => self.string()?,
            Some('#' | '\'') => self.atom()?,
            Some('<') => {
                let length =
                    self.rest().find('>').ok_or_else(|| Fault::new(at, "`>` is missing"))?;
                self.at += length + 1;
                Edn::Word(self.text[at..self.at].to_owned())
            }
            Some(first) if first.is_alphabetic() || first == ':' => {
                self.atom()?;
                return self.node(depth + 1);
            }
            _ => return Err(Fault::new(at, "expected a set `#{...}` or a tag after `#`")),
        };
        Ok(Node { at, end: self.at, edn })
    }

    fn list(&mut self, close: char, depth: u32) -> Result<Vec<Node>, Fault> {
        let mut list = Vec::new();
        self.each(close, depth, &mut |node| {
            list.push(node);
            Ok(())
        })?;
        Ok(list)
    }

    /// Visits the elements of the collection that begins here.
    fn each(&mut self, close: char, depth: u32, visit: Visit<'_>) -> Result<(), Fault> {
        let opened = self.at;
        self.at += 1;
        loop {
            match self.next(depth)? {
                Some(c) if c == close => {
                    self.at += 1;
                    return Ok(());
                }
                Some(_) => visit(self.node(depth + 1)?)?,
                None => return Err(Fault::new(opened, format!("`{close}` is missing"))),
            }
        }
    }

    fn map(&mut self, depth: u32) -> Result<Edn, Fault> {
        let at = self.at;
        let list = self.list('}', depth)?;
        if list.len() % 2 == 1 {
            return Err(Fault::new(at, "a key of this map has no value"));
        }
        let mut list = list.into_iter();
        let mut pairs = Vec::with_capacity(list.len() / 2);
        while let (Some(key), Some(value)) = (list.next(), list.next()) {
            pairs.push((key, value));
        }
        Ok(Edn::Map(pairs))
    }

    fn string(&mut self) -> Result<Edn, Fault> {
        let opened = self.at;
        let mut text = String::new();
        let mut half = None;
        let mut characters = self.rest().char_indices().skip(1);
        while let Some((at, c)) = characters.next() {
            match c {
                '"' => {
                    self.at += at + 1;
                    return Ok(Edn::Text(text));
                }
                '\\' => match characters.next() {
                    Some((_, 'n')) => text.push('\n'),
                    Some((_, 't')) => text.push('\t'),
                    Some((_, 'r')) => text.push('\r'),
                    Some((_, 'b')) => text.push('\u{8}'),
                    Some((_, 'f')) => text.push('\u{c}'),
                    Some((_, 'u')) => {
                        let digits: String = characters.by_ref().take(4).map(|(_, c)| c).collect();
                        let unit = u16::from_str_radix(&digits, 16).unwrap_or(0xfffd);
                        // The first half of a surrogate pair waits for the second.
                        if (0xd800..0xdc00).contains(&unit) {
                            half = Some(unit);
                        } else {
                            let units: Vec<u16> = half.take().into_iter().chain([unit]).collect();
                            text.push_str(&String::from_utf16_lossy(&units));
                        }
                    }
                    Some((_, c)) => text.push(c),
                    None => break,
                },
                c => text.push(c),
            }
        }
        Err(Fault::new(opened, "`\"` is missing at the end of this text"))
    }

    fn atom(&mut self) -> Result<Edn, Fault> {
        let at = self.at;
        let rest = self.rest();
        let ends = |c: char| {
            c.is_whitespace() || matches!(c, ',' | ';' | '(' | ')' | '[' | ']' | '{' | '}' | '"')
        };
        // A character can be a delimiter: `\(`.
        let character = rest.strip_prefix('\\').and_then(|rest| rest.chars().next());
        let start = character.map_or(0, |c| 1 + c.len_utf8());
        let word = &rest[..rest[start..].find(ends).map_or(rest.len(), |end| start + end)];
        self.at += word.len();
        Ok(match word {
            "nil" => Edn::Nil,
            "null" if self.is_json => Edn::Nil,
            "true" => Edn::Bool(true),
            "false" => Edn::Bool(false),
            _ => match word.parse().ok().map(Value::Int).or_else(|| number(word)) {
                Some(Value::Int(n)) => Edn::Int(n),
                Some(other) => Edn::Decimal(other),
                None if self.is_json && !["NaN", "Infinity", "-Infinity"].contains(&word) => {
                    return Err(Fault::new(at, "not JSON: expected a value"));
                }
                None => Edn::Word(word.to_owned()),
            },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_kinds_of_values_are_parsed() {
        let text = "; a comment\n{:a 1, \"b\" [nil true -3 :k] #inst \"x\" #{1 2} #_9 c (1.5)}";
        let nodes = read_all(text).unwrap();
        assert_eq!(nodes.len(), 1);
        assert_eq!(
            nodes[0].value().to_string(),
            r#"{"a" 1, "b" [nil true -3 "k"], "c" [1.5], "x" [1 2]}"#
        );
        assert_eq!(nodes[0].get("a").map(|node| node.at), Some(16));
        assert_eq!(read_all(r#""é\"\u0041\n""#).unwrap()[0].value().to_string(), r#""é\"A\n""#);
    }

    #[test]
    fn errors_have_positions() {
        let fault = |text: &str| read_all(text).unwrap_err().at;
        assert_eq!(fault("[1 2"), 0);
        assert_eq!(fault("[1 \"ab"), 3);
        assert_eq!(fault("{:a}"), 0);
        assert_eq!(fault("1 ]"), 2);
        assert_eq!(fault("#"), 0);
        assert_eq!(fault(&"[".repeat(100_000)), 65);
    }
}
