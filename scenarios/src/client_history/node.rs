//! A value of EDN or JSON with its position in the text.

use history_checkers::Value;

/// A value with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Node {
    pub(super) at: usize,
    /// The end of the value.
    pub(super) end: usize,
    pub(super) edn: Edn,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Edn {
    Nil,
    Bool(bool),
    Int(i64),
    Text(String),
    /// Any other number.
    Decimal(Value),
    /// A keyword, a symbol or a character in its original form.
    Word(String),
    /// A list or vector.
    List(Vec<Node>),
    Set(Vec<Node>),
    Map(Vec<(Node, Node)>),
}

/// An error with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Fault {
    pub(super) at: usize,
    pub(super) what: String,
    pub(super) hint: Option<String>,
}

impl Fault {
    pub(super) fn new(at: usize, what: impl Into<String>) -> Self {
        Self { at, what: what.into(), hint: None }
    }

    /// The fault of bytes that are not UTF-8.
    pub(super) fn not_text(at: usize) -> Self {
        Self::new(at, "this operation is not UTF-8 or UTF-16 text")
            .hint("if the file has another encoding, such as GBK or Latin-1, save it as UTF-8")
    }

    pub(super) fn hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }
}

impl Node {
    /// The value of a keyword in a map.
    pub(super) fn get(&self, keyword: &str) -> Option<&Self> {
        let Edn::Map(pairs) = &self.edn else { return None };
        pairs.iter().find(|(key, _)| key.word() == Some(keyword)).map(|(_, value)| value)
    }

    /// Removes the value of a keyword from a map.
    pub(super) fn take(&mut self, keyword: &str) -> Option<Self> {
        let Edn::Map(pairs) = &mut self.edn else { return None };
        let at = pairs.iter().position(|(key, _)| key.word() == Some(keyword))?;
        Some(pairs.remove(at).1)
    }

    pub(super) fn word(&self) -> Option<&str> {
        self.edn.word()
    }

    /// The elements of a list or set; none of any other value.
    pub(super) fn items(&self) -> &[Self] {
        if let Edn::List(items) | Edn::Set(items) = &self.edn { items } else { &[] }
    }

    /// The two values of a pair.
    pub(super) fn pair(&self) -> Option<(&Self, &Self)> {
        match (&self.edn, self.items()) {
            (Edn::List(_), [first, second]) => Some((first, second)),
            _ => None,
        }
    }

    pub(super) fn value(&self) -> Value {
        self.edn.value()
    }
}

/// The kind of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Shape {
    Nil,
    Text,
    /// A list of two values.
    Pair,
    /// Any other list, or a set.
    List,
    Map,
    Other,
}

impl Shape {
    pub(super) const fn is_list(self) -> bool {
        matches!(self, Self::Pair | Self::List)
    }
}

impl Edn {
    pub(super) fn shape(&self) -> Shape {
        match self {
            Self::Nil => Shape::Nil,
            Self::Text(_) | Self::Word(_) | Self::Decimal(_) => Shape::Text,
            Self::List(items) if items.len() == 2 => Shape::Pair,
            Self::List(_) | Self::Set(_) => Shape::List,
            Self::Map(_) => Shape::Map,
            Self::Bool(_) | Self::Int(_) => Shape::Other,
        }
    }

    /// The keyword without its colon, the symbol or the text.
    pub(super) fn word(&self) -> Option<&str> {
        match self {
            Self::Word(word) => Some(word.trim_start_matches(':')),
            Self::Text(text) => Some(text.strip_prefix(':').unwrap_or(text)),
            _ => None,
        }
    }

    /// Converts to a value of a history. Sets and maps are sorted.
    pub(super) fn value(&self) -> Value {
        match self {
            Self::Nil => Value::Nil,
            Self::Bool(is) => Value::Bool(*is),
            Self::Int(n) => Value::Int(*n),
            Self::Decimal(value) => value.clone(),
            Self::Text(text) => Value::Text(text.clone()),
            Self::Word(word) => Value::Text(word.trim_start_matches(':').to_owned()),
            Self::List(list) => Value::List(list.iter().map(Node::value).collect()),
            Self::Set(set) => Value::List(sorted(set.iter().map(Node::value).collect())),
            Self::Map(pairs) => Value::Map(sorted(
                pairs.iter().map(|(key, value)| (key.value(), value.value())).collect(),
            )),
        }
    }
}

fn sorted<T: Ord>(mut all: Vec<T>) -> Vec<T> {
    all.sort();
    all
}
