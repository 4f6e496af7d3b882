//! Parses the output of `redis-cli --cluster check`.

use partitura::Problem;

use super::nodes::{self, Node, Table};
use super::source::Source;
use crate::read::layers::Origin;
use crate::read::line::{Line, is_hex};
use crate::read::notes::Notes;
use crate::read::sections::Section;
use crate::read::{PROCESSES_MAX, address, too_large};

pub(super) fn parse<'a>(section: &Section<'a>, notes: &mut Notes) -> Result<Source<'a>, Problem> {
    let mut source = Source::new(section, Origin::Status);
    let mut table = Table { end: section.start(), ..Table::default() };
    let mut counts = Vec::new();
    let is_heading = |line: &Line<'_>| matches!(line.first_word(), "M:" | "S:");
    for entry in section.lines.chunk_by(|_, next| !is_heading(next)) {
        let Some((&heading, details)) = entry.split_first().filter(|(first, _)| is_heading(first))
        else {
            continue;
        };
        let (id, node) = node(heading, details, notes)?;
        let count = details.iter().find(|line| line.text.ends_with("additional replica(s)"));
        counts.extend(count.map(|&line| (id, line)));
        // `--cluster create` prints its plan first, and then the result.
        table.nodes.insert(id, node);
        table.end = heading;
        if table.nodes.len() > PROCESSES_MAX {
            return Err(too_large());
        }
    }
    for (id, line) in counts {
        let listed = table.nodes.values().filter(|node| node.master == Some(id)).count();
        if listed < line.whole_number::<usize>("the number of replicas", line.first_word())? {
            return Err(line.truncated("a replica of this master is missing"));
        }
    }
    check_hosts(&table)?;
    nodes::check(&table)?;
    if section.lines.iter().any(|line| line.text.contains("[ERR] Not all 16384 slots")) {
        source.slots_assigned = Some(table.assigned());
    }
    source.is_cluster = true;
    source.table = Some(table);
    Ok(source)
}

/// `M: ID HOST:PORT`, `slots:[0-5460],[7000] (5462 slots) master`, and `replicates ID`.
fn node<'a>(
    at: Line<'a>,
    details: &[Line<'a>],
    notes: &mut Notes,
) -> Result<(&'a str, Node<'a>), Problem> {
    let words = at.words();
    let &[role, id, endpoint, ..] = words.as_slice() else {
        return Err(at.truncated("a node must have an id and an address"));
    };
    if id.len() != 40 || !is_hex(id) {
        return Err(at.truncated("the id of a node must have 40 digits"));
    }
    let after = |prefix: &str| details.iter().find_map(|line| line.text.strip_prefix(prefix));
    let (ranges, _) = after("slots:").and_then(|text| text.split_once('(')).unwrap_or_default();
    let master = after("replicates ").map(str::trim);
    if (role == "S:" && master.is_none()) || (role == "M:" && after("slots:").is_none()) {
        return Err(at.truncated("the lines below this node are missing"));
    }
    let ranges: Vec<&str> =
        ranges.split(['[', ']', ',', ' ']).filter(|range| !range.is_empty()).collect();
    let address = address::parse(at, endpoint)?;
    let node = Node {
        at,
        host: Some(address.host),
        port: address.port,
        master,
        slots: nodes::slots(at, &ranges, notes)?,
        flags: Vec::new(),
    };
    Ok((id, node))
}

/// The first node has the address from the command line, which may not show its host.
fn check_hosts(table: &Table<'_>) -> Result<(), Problem> {
    let is_local = |node: &&Node<'_>| node.host.as_deref().is_some_and(address::is_loopback);
    match table.nodes.values().find(is_local) {
        Some(local) if !table.nodes.values().all(|node| is_local(&node)) => {
            let hint = "run `redis-cli --cluster check` with the address that the other nodes use";
            Err(local.at.problem("a loopback address does not show the host of this node", hint))
        }
        _ => Ok(()),
    }
}
