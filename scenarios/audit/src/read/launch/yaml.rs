//! YAML as a tree with positions. Aliases and merge keys are resolved, within a bound.

use std::collections::BTreeMap;

use partitura::Problem;
use saphyr_parser::{Event, Parser, ScalarStyle, StrInput, Tag};

use super::snippet::Snippet;

const DEPTH_MAX: usize = 32;
/// The memory of a tree, with a copy for each alias.
const BYTES_MAX: usize = 16 << 20;

/// A scalar, a list or a map. A null is none of them.
#[derive(Clone, Default)]
pub(super) struct Node {
    /// Its text is that of a scalar, or else empty.
    pub(super) at: Snippet,
    pub(super) is_scalar: bool,
    /// Whether it has Compose's tag `!override`, or is a null with `!reset`.
    pub(super) replaces: bool,
    pub(super) items: Vec<Node>,
    pub(super) entries: BTreeMap<String, Node>,
}

impl Node {
    pub(super) fn get(&self, key: &str) -> Option<&Self> {
        self.entries.get(key)
    }

    pub(super) fn scalar(&self) -> Option<&Snippet> {
        self.is_scalar.then_some(&self.at)
    }

    pub(super) fn text(&self, key: &str) -> Option<&Snippet> {
        self.get(key)?.scalar()
    }

    /// The items of a list. A scalar counts as a list of one.
    pub(super) fn list(&self, key: &str) -> &[Self] {
        match self.get(key) {
            Some(node) if node.is_scalar => std::slice::from_ref(node),
            Some(node) => &node.items,
            None => &[],
        }
    }

    pub(super) fn texts(&self, key: &str) -> Vec<Snippet> {
        self.list(key).iter().filter_map(Self::scalar).cloned().collect()
    }

    fn tagged(self, tag: &Tag) -> Result<Self, Problem> {
        match tag.suffix.as_str() {
            "str" | "int" | "float" | "bool" | "null" | "seq" | "map" | "merge" => Ok(self),
            "override" => Ok(Self { replaces: true, ..self }),
            "reset" => Ok(Self { at: self.at.with(""), replaces: true, ..Self::default() }),
            _ => Err(self.at.problem("the audit does not know this YAML tag", "remove the tag")),
        }
    }
}

struct Reader<'t> {
    parser: Parser<'t, StrInput<'t>>,
    /// The place of the last event.
    at: Snippet,
    /// Each node with its size.
    anchors: BTreeMap<usize, (Node, usize)>,
    bytes: usize,
}

/// The documents of a text that begins with the first line of its file.
pub(super) fn documents(source: &Snippet) -> Result<Vec<Node>, Problem> {
    let parser = Parser::new_from_str(&source.text);
    let mut reader = Reader { parser, at: source.with(""), anchors: BTreeMap::new(), bytes: 0 };
    let mut documents = Vec::new();
    loop {
        match reader.event()? {
            Event::StreamEnd => return Ok(documents),
            Event::DocumentStart(_) => documents.extend(reader.node(0)?),
            _ => {}
        }
    }
}

impl<'t> Reader<'t> {
    fn event(&mut self) -> Result<Event<'t>, Problem> {
        match self.parser.next_event() {
            None => Ok(Event::StreamEnd),
            Some(Ok((event, span))) => {
                self.at.number = span.start.line();
                Ok(event)
            }
            // The message of the parser can quote the input.
            Some(Err(error)) => {
                self.at.number = error.marker().line();
                let hint = "check the indentation and quotes, and remove tabs, no-break spaces \
                            and the fences of Markdown";
                Err(self.at.problem("this is not valid YAML", hint))
            }
        }
    }

    fn spend(&mut self, bytes: usize) -> Result<(), Problem> {
        self.bytes += bytes;
        if self.bytes <= BYTES_MAX {
            return Ok(());
        }
        let what = format!("with its aliases, this YAML has more than {} MB", BYTES_MAX >> 20);
        Err(self.at.problem(what, "check whether aliases repeat each other"))
    }

    /// The next node, or `None` at the end of a list or a map.
    fn node(&mut self, depth: usize) -> Result<Option<Node>, Problem> {
        let event = self.event()?;
        if depth > DEPTH_MAX {
            let what = format!("YAML can have at most {DEPTH_MAX} levels");
            return Err(self.at.problem(what, "give only the configuration files"));
        }
        let before = self.bytes;
        self.spend(size_of::<Node>() + self.at.path.len())?;
        let mut node = Node { at: self.at.clone(), ..Node::default() };
        let (anchor, tag) = match event {
            Event::Alias(anchor) => return self.alias(anchor).map(Some),
            Event::Scalar(text, style, anchor, tag) => {
                self.spend(text.len())?;
                let is_null = matches!(&*text, "" | "~" | "null");
                if style != ScalarStyle::Plain || !is_null {
                    node.is_scalar = true;
                    node.at.text = text.into_owned();
                }
                (anchor, tag)
            }
            Event::SequenceStart(anchor, tag) => {
                while let Some(item) = self.node(depth + 1)? {
                    node.items.push(item);
                }
                (anchor, tag)
            }
            Event::MappingStart(anchor, tag) => {
                node.entries = self.entries(depth + 1)?;
                (anchor, tag)
            }
            _ => return Ok(None),
        };
        if let Some(tag) = tag {
            node = node.tagged(&tag)?;
        }
        if anchor != 0 {
            let size = self.bytes - before;
            self.spend(size)?;
            self.anchors.insert(anchor, (node.clone(), size));
        }
        Ok(Some(node))
    }

    fn alias(&mut self, anchor: usize) -> Result<Node, Problem> {
        let Some(&(_, size)) = self.anchors.get(&anchor) else {
            return Err(self.at.problem("this alias is a part of itself", "remove the alias"));
        };
        self.spend(size)?;
        Ok(self.anchors[&anchor].0.clone())
    }

    fn entries(&mut self, depth: usize) -> Result<BTreeMap<String, Node>, Problem> {
        let mut entries = BTreeMap::new();
        while let Some(key) = self.node(depth)? {
            let value = self.node(depth)?.unwrap_or_default();
            if key.at.text != "<<" {
                entries.insert(key.at.text, value);
                continue;
            }
            let of_list = value.items.into_iter().flat_map(|map| map.entries);
            for (name, merged) in value.entries.into_iter().chain(of_list) {
                entries.entry(name).or_insert(merged);
            }
        }
        Ok(entries)
    }
}
