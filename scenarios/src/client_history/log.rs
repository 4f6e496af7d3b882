//! Reads events that Jepsen prints as lines, `PROCESS :TYPE :F VALUE ERROR`: alone in
//! `history.txt`, and after the name of a logger in `jepsen.log`.

use super::edn::{self, Edn, Fault, Node};
use super::source::Event;
use super::{Remarks, Written};

/// The loggers of operations.
const LOGGERS: [&str; 3] = ["jepsen.util", "jepsen.print", "jepsen.core"];
/// The head of a line in the logs of Jepsen's first versions.
const OLD_HEAD: &str = "jepsen.util - ";

/// The offset of the event in a line, if it has one.
pub(super) fn event_start(line: &str) -> Option<usize> {
    let logged = LOGGERS.iter().filter_map(|logger| {
        let rest = &line[line.find(logger)? + logger.len()..];
        let rest = rest.strip_prefix(':').or_else(|| rest.strip_prefix(" - ")).unwrap_or(rest);
        Some(after_time(rest).unwrap_or(rest))
    });
    let rest = std::iter::once(line).chain(logged).find(|rest| is_event(rest))?;
    Some(line.len() - rest.trim_start().len())
}

/// Some tests print the time of an event before it: `[ 1350999542 ]`.
fn after_time(text: &str) -> Option<&str> {
    let (time, rest) = text.trim_start().strip_prefix('[')?.split_once(']')?;
    time.trim().parse::<u64>().is_ok().then_some(rest)
}

/// True if a line is from one of Jepsen's loggers, whether it has an event or not.
pub(super) fn is_logged(line: &str) -> bool {
    LOGGERS.iter().any(|logger| line.contains(logger))
}

fn is_event(text: &str) -> bool {
    let mut words = text.split_whitespace();
    let (Some(process), Some(kind)) = (words.next(), words.next()) else { return false };
    if process.parse::<i64>().is_ok() {
        return kind.starts_with(':');
    }
    // A log also has the printed maps of the analysis.
    let is_name = !process.ends_with(":type") && !process.starts_with(['{', '[', '(']);
    is_name && [":invoke", ":ok", ":fail", ":info"].contains(&kind) && words.next().is_some()
}

/// Parses the events, and counts the other lines.
pub(super) fn events(text: &str, remarks: &mut Remarks) -> Result<Vec<Event>, Fault> {
    let mut events = Vec::new();
    let mut at = 0;
    for line in text.split_inclusive('\n') {
        match event_start(line) {
            Some(start) => {
                let is_old = line[..start].ends_with(OLD_HEAD);
                events.push(event(&text[..at + line.trim_end().len()], at + start, is_old)?);
            }
            None if line.trim().is_empty() => {}
            None => remarks.ignore("other line"),
        }
        at += line.len();
    }
    Ok(events)
}

fn is_bare_word(text: &str) -> bool {
    text.starts_with(char::is_alphabetic) && text != "nil"
}

/// Parses the event from `at` to the end of the text.
fn event(text: &str, at: usize, is_old: bool) -> Result<Event, Fault> {
    let process = edn::read_one(text, at)?;
    let kind = edn::read_one(text, process.end)?;
    let f = edn::read_one(text, kind.end)?;
    let rest = text[f.end..].trim();
    let source = |node: &Node| &text[node.at..node.end];
    let field = rest.split('\t').next().unwrap_or_default().trim_end();
    let field_end = text.len() - text[f.end..].trim_start().len() + field.len();
    let has_tabs = text[at..].contains('\t');
    let (value, written) = match edn::read_one(text, f.end) {
        // A column with several words is a text without quotes.
        Ok(value) if has_tabs && value.end < field_end && is_bare_word(source(&value)) => (
            Node { at: value.at, end: field_end, edn: Edn::Text(field.to_owned()) },
            format!("{field:?}"),
        ),
        Ok(value) => {
            let written = source(&value).to_owned();
            (value, written)
        }
        Err(_) if rest.is_empty() => (Node { at, end: text.len(), edn: Edn::Nil }, "nil".into()),
        // A nemesis can print any object.
        Err(_) if process.word() == Some("nemesis") => {
            (Node { at, end: text.len(), edn: Edn::Text(rest.to_owned()) }, format!("{rest:?}"))
        }
        Err(fault) => return Err(fault),
    };
    let error = text[value.end..].trim();
    let name = |node: &Node| node.word().unwrap_or(source(node)).to_owned();
    // In these logs a failed comparison is an answer; a timeout or another error is not.
    let is_comparison = name(&f) == "cas" && value.pair().is_some() && error.is_empty();
    let is_refusal = is_old && name(&kind) == "fail" && is_comparison;
    let ending = match error {
        _ if is_refusal => ", :error :refused, :reason \"comparison\"".to_owned(),
        "" => String::new(),
        error => format!(", :error {error:?}"),
    };
    let text = format!(
        "{{:process {}, :type {}, :f {}, :value {written}{ending}}}",
        source(&process),
        source(&kind),
        source(&f)
    );
    Ok(Event {
        at,
        kind: name(&kind),
        f: name(&f),
        process: process.edn,
        client: None,
        key: None,
        time: None,
        value,
        is_refusal,
        written: Written { text, ..Written::default() },
    })
}
