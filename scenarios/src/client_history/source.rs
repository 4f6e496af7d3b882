//! Finds the format of a text, and reads its events.

use history_checkers::Value;

use super::edn::{Edn, Fault, Node};
use super::events::plain;
use super::{InputFormat, Remarks, Written, log, times};

/// An event of a history.
#[derive(Clone, Debug)]
pub(super) struct Event {
    /// The position in the text.
    pub(super) at: usize,
    pub(super) process: Edn,
    /// The name of the process, if it has one.
    pub(super) client: Option<String>,
    pub(super) kind: String,
    pub(super) f: String,
    pub(super) key: Option<Node>,
    pub(super) value: Node,
    pub(super) time: Option<u64>,
    /// True if the system rejected the operation because of its state.
    pub(super) is_refusal: bool,
    /// The original event.
    pub(super) written: Written,
}

/// The known keys of an event.
const KEYS: [&str; 7] = ["process", "type", "f", "value", "key", "client", "error"];

pub(super) fn detect(text: &str) -> InputFormat {
    let inside = text.trim_start_matches(|c: char| c.is_whitespace() || "[({".contains(c));
    let is_map = text[..text.len() - inside.len()].contains('{');
    if inside.starts_with(['"', '/']) {
        InputFormat::Json
    } else if !is_map
        && !inside.starts_with([';', '#'])
        && text.lines().any(|line| log::event_start(line).is_some() || log::is_logged(line))
    {
        InputFormat::JepsenLog
    } else {
        InputFormat::Edn
    }
}

/// The events of maps in a list, or one after the other.
pub(super) fn events(
    mut nodes: Vec<Node>,
    text: &str,
    is_json: bool,
    remarks: &mut Remarks,
) -> Result<Vec<Event>, Fault> {
    if let [Node { edn: Edn::List(list), .. }] = nodes.as_mut_slice() {
        nodes = std::mem::take(list);
    }
    // The examples of Elle have a single client, and do not name it.
    let is_clients =
        |node: &Node| node.get("process").is_some_and(|name| name.word() != Some("nemesis"));
    let has_processes = nodes.iter().any(is_clients);
    let times = times::of(&nodes, remarks);
    let with_time =
        |(node, time)| Ok(Event { time, ..event(&node, text, is_json, has_processes)? });
    nodes.into_iter().zip(times).map(with_time).collect()
}

fn event(node: &Node, text: &str, is_json: bool, has_processes: bool) -> Result<Event, Fault> {
    let Edn::Map(pairs) = &node.edn else {
        return Err(Fault::new(node.at, "an event must be a map")
            .hint("expected `{:process 0, :type :invoke, :f :read, :value nil}`"));
    };
    let missing = |name: &str| Fault::new(node.at, format!("`:{name}` is missing"));
    let name = |node: &Node| node.word().map_or_else(|| node.value().to_string(), str::to_owned);
    let kind = name(node.get("type").ok_or_else(|| missing("type"))?);
    let process = match node.get("process") {
        Some(process) => process.edn.clone(),
        None if has_processes => return Err(missing("process")),
        None => Edn::Int(0),
    };
    let nil = || Node { at: node.at, end: node.at, edn: Edn::Nil };
    let value = node.get("value").cloned().unwrap_or_else(nil);
    let is_nested = matches!(value.edn, Edn::List(_))
        && value.items().iter().all(|step| step.items().len() == 3);
    let f = match node.get("f").filter(|f| f.edn != Edn::Nil) {
        Some(f) => name(f),
        None if is_nested || process.word() == Some("nemesis") => "txn".to_owned(),
        None => return Err(missing("f")),
    };
    // Only the export of a run has both; in Jepsen, `:refused` can mean a refused connection.
    let is_refused = node.get("error").is_some_and(|error| error.word() == Some("refused"));
    Ok(Event {
        at: node.at,
        process,
        client: node.get("client").map(|client| plain(&client.value())),
        kind,
        f,
        key: node.get("key").cloned(),
        value,
        time: None,
        is_refusal: is_refused && node.get("reason").is_some(),
        written: written(node, pairs, text, is_json),
    })
}

fn written(node: &Node, pairs: &[(Node, Node)], text: &str, is_json: bool) -> Written {
    let words = |node: &Node| one_line(text.get(node.at..node.end).unwrap_or_default());
    let is_other = |key: &Node| key.word().is_none_or(|word| !KEYS.contains(&word));
    let others = pairs.iter().filter(|(key, _)| is_other(key));
    Written {
        operation: None,
        text: if is_json { json_as_edn(pairs) } else { words(node) },
        others: others.map(|(key, value)| (words(key), words(value))).collect(),
    }
}

/// An event of JSON in EDN, with the keywords that Jepsen expects.
fn json_as_edn(pairs: &[(Node, Node)]) -> String {
    let is_name = |word: &&str| {
        !word.is_empty() && word.chars().all(|c| c.is_alphanumeric() || "-_?".contains(c))
    };
    let keyword = |node: &Node| {
        node.word()
            .filter(is_name)
            .map_or_else(|| node.value().to_string(), |word| format!(":{word}"))
    };
    let step = |step: &Node| match step.items() {
        [f, key, value] if matches!(f.word(), Some("r" | "w" | "append")) => {
            format!("[{} {} {}]", keyword(f), key.value(), value.value())
        }
        _ => step.value().to_string(),
    };
    let entries = pairs.iter().map(|(key, value)| {
        let value = match (key.word(), value.value()) {
            (Some("type" | "f" | "process"), _) => keyword(value),
            (Some("value"), Value::List(_)) => {
                format!("[{}]", value.items().iter().map(step).collect::<Vec<_>>().join(" "))
            }
            (_, value) => value.to_string(),
        };
        format!("{} {value}", keyword(key))
    });
    format!("{{{}}}", entries.collect::<Vec<_>>().join(", "))
}

/// The same values on one line, without comments.
fn one_line(text: &str) -> String {
    if !text.bytes().any(|byte| matches!(byte, b'\n' | b'\r')) {
        return text.to_owned();
    }
    let (mut line, mut is_text, mut is_comment, mut is_escaped) =
        (String::new(), false, false, false);
    for c in text.chars() {
        match c {
            '\n' if is_text => line.push_str("\\n"),
            '\n' | '\r' => {
                is_comment = false;
                line.push(' ');
            }
            _ if is_comment => {}
            ';' if !is_text => is_comment = true,
            _ => line.push(c),
        }
        is_text ^= c == '"' && !is_escaped && !is_comment;
        is_escaped = c == '\\' && !is_escaped;
    }
    line
}
