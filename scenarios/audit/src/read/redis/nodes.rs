//! Parses `nodes.conf` and the output of `CLUSTER NODES`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use partitura::Problem;
use reports::sort::Sort;

use super::source::Source;
use crate::deployment::Address;
use crate::read::layers::Origin;
use crate::read::line::{Line, is_hex, unquoted};
use crate::read::notes::Notes;
use crate::read::options::canonical;
use crate::read::sections::Section;
use crate::read::{PROCESSES_MAX, address, too_large};

pub(super) const SLOTS: usize = 16_384;

/// The cluster as one node has it.
#[derive(Default)]
pub(super) struct Table<'a> {
    /// By id.
    pub(super) nodes: BTreeMap<&'a str, Node<'a>>,
    /// Whether it has the last line of a `nodes.conf`.
    pub(super) is_file: bool,
    pub(super) end: Line<'a>,
}

pub(super) struct Node<'a> {
    pub(super) at: Line<'a>,
    pub(super) host: Option<String>,
    pub(super) port: u16,
    /// The id of the master, for a replica.
    pub(super) master: Option<&'a str>,
    pub(super) slots: Vec<RangeInclusive<u16>>,
    pub(super) flags: Vec<String>,
}

impl Table<'_> {
    /// The number of slots that have a master.
    pub(super) fn assigned(&self) -> usize {
        self.nodes.values().flat_map(|node| &node.slots).map(ExactSizeIterator::len).sum()
    }

    /// Whether a node has no slots, master or replicas, as one that has just joined.
    pub(super) fn is_idle(&self, id: &str) -> bool {
        self.nodes.get(id).is_some_and(|node| node.slots.is_empty() && node.master.is_none())
            && self.nodes.values().all(|node| node.master != Some(id))
    }
}

impl Node<'_> {
    pub(super) fn has(&self, flag: &str) -> bool {
        self.flags.iter().any(|own| own == flag)
    }

    pub(super) fn is_down(&self) -> bool {
        self.has("fail") || self.has("noaddr")
    }

    /// Whether it is down, or the node that lists it has no reply from it.
    pub(super) fn is_suspected(&self) -> bool {
        self.is_down() || self.has("fail?")
    }

    pub(super) fn address(&self) -> Option<Address> {
        Some(Address { host: self.host.clone()?, port: self.port })
    }
}

pub(super) fn parse<'a>(section: &Section<'a>, notes: &mut Notes) -> Result<Source<'a>, Problem> {
    let mut source = Source::new(section, Origin::Status);
    let mut table = Table { end: section.start(), ..Table::default() };
    // Some clients print the reply as one quoted string.
    let lines = section
        .lines
        .iter()
        .flat_map(|&line| unquoted(line.text).split("\\n").map(move |text| Line { text, ..line }));
    for line in lines {
        let id = line.first_word();
        table.is_file |= id == "vars";
        if !is_hex(id) {
            continue;
        }
        let node = node(line, notes)?;
        if node.has("myself") {
            source.id = Some(id);
            source.hosts.extend(node.host.clone());
            source.port = Some(node.port);
        }
        table.nodes.insert(id, node);
        table.end = line;
    }
    if table.nodes.len() > PROCESSES_MAX {
        return Err(too_large());
    }
    remove_leftovers(&mut table, notes);
    check(&table)?;
    source.is_cluster = true;
    source.table = Some(table);
    Ok(source)
}

fn node<'a>(at: Line<'a>, notes: &mut Notes) -> Result<Node<'a>, Problem> {
    let words = at.words();
    let [id, endpoint, flags, master, _, _, _, "connected" | "disconnected", ranges @ ..] =
        words.as_slice()
    else {
        return Err(at.truncated("the line of a node must have at least 8 whole fields"));
    };
    if id.len() != 40 {
        return Err(at.truncated("the id of a node must have 40 digits"));
    }
    let (host, port) = endpoint
        .split(['@', ','])
        .next()
        .and_then(|client| client.rsplit_once(':'))
        .ok_or_else(|| at.invalid("an address must be `HOST:PORT`"))?;
    let tls_port = endpoint.split(',').find_map(|field| field.strip_prefix("tls-port="));
    let flags: Vec<String> = canonical(flags).split_terminator(',').map(str::to_owned).collect();
    Ok(Node {
        at,
        host: if host.is_empty() { None } else { Some(address::host(at, host)?) },
        port: address::port(at, if port == "0" { tls_port.unwrap_or(port) } else { port })?,
        master: flags.iter().any(|flag| flag == "replica").then_some(*master),
        slots: slots(at, ranges, notes)?,
        flags,
    })
}

pub(super) fn slots(
    at: Line<'_>,
    words: &[&str],
    notes: &mut Notes,
) -> Result<Vec<RangeInclusive<u16>>, Problem> {
    let mut ranges = Vec::new();
    for &word in words {
        if word.starts_with('[') && word.ends_with(']') {
            notes.assume("A slot that is being migrated stays with its present master.");
            continue;
        }
        let (first, last) = word.split_once('-').unwrap_or((word, word));
        match (first.parse::<u16>(), last.parse::<u16>()) {
            (_, Ok(last)) if usize::from(last) >= SLOTS => {
                return Err(at.invalid("a slot must be a number up to 16383"));
            }
            (Ok(first), Ok(last)) if first <= last => ranges.push((first, last)),
            _ => return Err(at.truncated("slots must be numbers or ranges such as `0-5460`")),
        }
    }
    ranges.order();
    let mut joined: Vec<RangeInclusive<u16>> = Vec::new();
    for (first, last) in ranges {
        match joined.last_mut() {
            Some(range) if first <= *range.end() + 1 => {
                *range = *range.start()..=last.max(*range.end());
            }
            _ => joined.push(first..=last),
        }
    }
    Ok(joined)
}

/// Removes the entries of nodes that have not joined yet, or were replaced.
fn remove_leftovers(table: &mut Table<'_>, notes: &mut Notes) {
    let masters: BTreeSet<&str> = table.nodes.values().filter_map(|node| node.master).collect();
    let live: BTreeSet<Address> = table
        .nodes
        .values()
        .filter(|node| !node.is_suspected())
        .filter_map(Node::address)
        .collect();
    table.nodes.retain(|id, node| {
        let is_replaced =
            node.is_suspected() && node.address().is_none_or(|old| live.contains(&old));
        let is_leftover = is_replaced || node.has("handshake") || node.master == Some("-");
        let is_kept = !is_leftover || !node.slots.is_empty() || masters.contains(id);
        if !is_kept {
            notes.assume("Cluster nodes that are still joining, or were replaced, are left out.");
        }
        is_kept
    });
}

pub(super) fn check(table: &Table<'_>) -> Result<(), Problem> {
    let mut ranges: Vec<(u16, u16, Line<'_>)> = Vec::new();
    for node in table.nodes.values() {
        ranges.extend(node.slots.iter().map(|range| (*range.start(), *range.end(), node.at)));
        let mut ancestor = node;
        let mut steps = 0;
        while let Some(id) = ancestor.master {
            let Some(master) = table.nodes.get(id) else {
                return Err(ancestor.at.truncated("the master of this replica has no line"));
            };
            steps += 1;
            if steps > table.nodes.len() {
                return Err(ancestor.at.contradicts(master.at, "replication forms a cycle"));
            }
            ancestor = master;
        }
    }
    ranges.order_by(|(first, _, _)| *first);
    for (&(_, end, earlier), &(start, _, later)) in ranges.iter().zip(ranges.iter().skip(1)) {
        if start <= end {
            return Err(later.contradicts(earlier, &format!("slot {start} has two masters")));
        }
    }
    Ok(())
}
