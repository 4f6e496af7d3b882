//! Splits a text into sections, each of which is one file or the output of one command.

use std::collections::BTreeSet;

use partitura::internal::document::STDIN;

use super::files::Input;
use super::format::{Clue, Format, clue, command, is_prompt, is_redis_directive};
use super::line::{Line, is_digits, is_name, lines, unquoted};
use super::options::canonical;
use super::paths;

/// More lines than any configuration has; the bound limits the memory for other files.
const LINES_MAX: usize = 1_000_000;
/// The endings of files that can hold the output of `ps`.
const PASTES: &[&str] = &["txt", "out", "ps"];

pub(super) struct Section<'a> {
    pub(super) format: Format,
    pub(super) path: &'a str,
    /// The line with the command, in a paste.
    pub(super) prompt: &'a str,
    /// The Compose service on which the process runs. Loopback in it means that container only.
    pub(super) host: Option<&'a str>,
    pub(super) lines: Vec<Line<'a>>,
}

impl<'a> Section<'a> {
    pub(super) fn start(&self) -> Line<'a> {
        self.lines.first().copied().unwrap_or_default()
    }
}

struct Splitter<'a> {
    path: &'a str,
    prompt: &'a str,
    /// The number of lines of the text, without comments.
    content_lines: usize,
    /// Lines of one format, and lines of no known format after them.
    open: Vec<(Line<'a>, Option<Clue>)>,
    format: Option<Format>,
    sections: Vec<Section<'a>>,
}

pub(super) fn split(input: &Input) -> Vec<Section<'_>> {
    let path = input.path.as_str();
    if input.skipped.is_some() {
        return Vec::new();
    }
    let all: Vec<Line<'_>> = lines(path, &input.text).take(LINES_MAX).collect();
    if paths::file_name(path) == "myid" && all.first().is_some_and(|line| is_digits(line.text)) {
        return vec![Section { format: Format::MyId, path, prompt: "", host: None, lines: all }];
    }
    let mut splitter = Splitter {
        path,
        prompt: "",
        content_lines: all.iter().filter(|line| line.has_content() && !is_prompt(**line)).count(),
        open: Vec::new(),
        format: None,
        sections: Vec::new(),
    };
    if matches!(paths::ending(path), "yaml" | "yml") {
        splitter.emit(Format::Yaml, all);
    } else if whole_format(&all).is_none() {
        splitter.add_all(&all);
    } else {
        let is_boundary = |line: &Line<'_>| line.indent == 0 && is_prompt(*line);
        for part in all.chunk_by(|_, next| !is_boundary(next)) {
            let (prompt, text) = part.split_at(usize::from(is_boundary(&part[0])));
            splitter.add_all(prompt);
            match whole_format(text) {
                Some(format) => splitter.emit(format, text.to_vec()),
                None => splitter.add_all(text),
            }
        }
    }
    // In a folder, a command can be in any program or Makefile.
    let is_build_file = path.ends_with("file"); // Such as Makefile and Dockerfile.
    let is_paste = input.is_named
        || path == STDIN
        || PASTES.contains(&paths::ending(path))
        || (paths::ending(path).is_empty() && !is_build_file);
    let has_command = |section: &Section<'_>| {
        section.format == Format::Command
            && section.lines.iter().any(|&line| command(line).is_some())
    };
    splitter.sections.retain(|section| is_paste || !has_command(section));
    splitter.sections
}

/// The format of a text that a parser reads as a whole.
fn whole_format(lines: &[Line<'_>]) -> Option<Format> {
    // A text that was copied from a page can be indented as a whole.
    let margin = lines.iter().filter(|line| line.has_content()).map(|line| line.indent).min()?;
    lines.iter().filter(|line| line.indent == margin).find_map(|line| match line.first_word() {
        "[Service]" => Some(Format::Unit),
        "services:" | "apiVersion:" => Some(Format::Yaml),
        _ => None,
    })
}

impl<'a> Splitter<'a> {
    fn add_all(&mut self, mut rest: &[Line<'a>]) {
        while !rest.is_empty() {
            let (length, block) = block(rest);
            let (taken, after) = rest.split_at(length.clamp(1, rest.len()));
            if let Some((format, lines)) = block {
                self.close();
                self.emit(format, lines);
            } else {
                for &line in taken {
                    self.add(line);
                }
            }
            rest = after;
        }
        self.close();
    }

    fn add(&mut self, line: Line<'a>) {
        if !line.has_content() {
            return;
        }
        if is_prompt(line) {
            self.close();
            self.prompt = line.text;
            return;
        }
        let clue = clue(line);
        if let Some(clue) = &clue
            && self.format != Some(clue.format)
        {
            self.close();
            self.format = Some(clue.format);
        }
        if self.format.is_some() {
            self.open.push((line, clue));
        }
    }

    fn emit(&mut self, format: Format, lines: Vec<Line<'a>>) {
        let Self { path, prompt, .. } = *self;
        self.sections.push(Section { format, path, prompt, host: None, lines });
    }

    fn close(&mut self) {
        let open = std::mem::take(&mut self.open);
        let Some(format) = self.format.take() else { return };
        let clues: Vec<&Clue> = open.iter().filter_map(|(_, clue)| clue.as_ref()).collect();
        let keys: BTreeSet<&str> = clues.iter().map(|clue| clue.key.as_str()).collect();
        let is_plain_conf = format == Format::Conf
            && keys.contains("port")
            && (keys.len() >= 3 || clues.len() == self.content_lines);
        if !is_plain_conf && !clues.iter().any(|clue| clue.is_distinctive) {
            return;
        }
        // In a file, a repeated directive overrides. In a pipe, it can begin the next file.
        let repeats = |key: &str| {
            self.path == STDIN && clues.iter().filter(|clue| clue.key == key).count() > 1
        };
        let has_several = match format {
            Format::Conf => repeats("port"),
            Format::ZooKeeper => repeats("clientport") || repeats("server.1"),
            Format::Yaml | Format::Command => repeats("name"),
            Format::ClusterCheck => false,
            _ => true,
        };
        let mut seen: BTreeSet<&str> = BTreeSet::new();
        let mut lines = Vec::new();
        for (line, clue) in &open {
            if has_several && let Some(key) = clue.as_ref().and_then(unique_key) {
                if seen.contains(key) || (key == "redis_version" && !lines.is_empty()) {
                    self.emit(format, std::mem::take(&mut lines));
                    seen.clear();
                }
                seen.insert(key);
            }
            lines.push(*line);
        }
        self.emit(format, lines);
    }
}

/// The key of a line that a section has only once.
fn unique_key(clue: &Clue) -> Option<&str> {
    match clue.format {
        Format::Conf
            if !matches!(clue.key.as_str(), "bind" | "port" | "protected-mode" | "daemonize") =>
        {
            None
        }
        Format::Info if clue.key == "sentinel_masters" => Some("role"),
        _ => Some(clue.key.as_str()),
    }
}

/// Recognizes the formats whose single lines mean nothing. Also returns the number of lines that
/// were examined, so that none is examined twice.
fn block<'a>(rest: &[Line<'a>]) -> (usize, Option<(Format, Vec<Line<'a>>)>) {
    let object = &rest[..json_length(rest)];
    if !object.is_empty() {
        let has = |key: &str| object.iter().any(|line| line.text.contains(key));
        let is_list = has("\"members\"") && (has("\"peerURLs\"") || has("\"cluster_id\""));
        return (object.len(), is_list.then(|| (Format::EtcdJson, object.to_vec())));
    }
    let (length, items) = reply(rest);
    let names: Vec<String> = items.iter().step_by(2).map(|item| canonical(item.text)).collect();
    let is_known = matches!(names.as_slice(), [name, ip, ..] if name == "name" && ip == "ip")
        || (items.len() == 2 && names[0] == "save")
        || (items.len() > 1 && names.iter().any(|name| is_redis_directive(name)));
    (length, is_known.then_some((Format::Reply, items)))
}

fn json_length(rest: &[Line<'_>]) -> usize {
    if !rest.first().is_some_and(|line| line.text.starts_with('{')) {
        return 0;
    }
    let mut opened = 0;
    let mut closed = 0;
    let last = rest.iter().position(|line| {
        opened += line.text.matches('{').count();
        closed += line.text.matches('}').count();
        closed >= opened
    });
    last.map_or(rest.len(), |index| index + 1)
}

/// The number of lines of a reply of `redis-cli`, and its items as it prints them into a pipe.
fn reply<'a>(rest: &[Line<'a>]) -> (usize, Vec<Line<'a>>) {
    let mut items = Vec::new();
    let mut length = 0;
    for &line in rest {
        let Some(text) = after_indexes(line.text) else { break };
        length += 1;
        // Without its closing quote, the value was cut; the name then lacks its pair.
        let parts = text.splitn(2, " => ").filter(|part| part.len() > 1 && part.ends_with('"'));
        items.extend(parts.map(|part| Line { text: unquoted(part), ..line }));
    }
    if length > 0 {
        return (length, items);
    }
    let is_key = |text: &str| is_name(text) && text.starts_with(char::is_lowercase);
    items.extend(rest.chunks(2).take_while(|pair| is_key(pair[0].text)).flatten().copied());
    (items.len(), items)
}

/// What follows the indexes in `1)  2) "ip"` or `1# "port" => "6379"`.
fn after_indexes(text: &str) -> Option<&str> {
    let (indexes, item) = text.split_at(text.find('"')?);
    let is_index = |word: &str| word.strip_suffix([')', '#']).is_some_and(is_digits);
    (!indexes.is_empty() && indexes.split_whitespace().all(is_index)).then_some(item)
}
