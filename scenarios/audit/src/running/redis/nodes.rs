//! A line of `CLUSTER NODES`.

use super::reading::Report;
use crate::deployment::Address;
use crate::running::reported_address;

#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags of a node are independent")]
pub(super) struct Node {
    pub(super) id: String,
    /// `None` if the reporter has lost it.
    pub(super) address: Option<Address>,
    pub(super) is_myself: bool,
    /// True until it has joined.
    pub(super) is_joining: bool,
    /// True if the reporter has a working link to it.
    pub(super) is_linked: bool,
    pub(super) never_fails_over: bool,
    /// The id of the master of a replica.
    pub(super) master: Option<String>,
    pub(super) epoch: u64,
    pub(super) slots: Vec<[u16; 2]>,
}

impl Node {
    pub(super) fn of(text: &str, reporter: &Address) -> Option<Self> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let [id, endpoint, flags, master, ping_sent, _pong, epoch, link, ranges @ ..] = &words[..]
        else {
            return None;
        };
        let has = |flag: &str| flags.split(',').any(|own| own == flag);
        let (host, port) = endpoint.split(['@', ',']).next()?.rsplit_once(':')?;
        // The flag `fail` can outlast the return of a node, but an unanswered ping cannot.
        let is_silent = has("fail?") || (has("fail") && *ping_sent != "0");
        let mut slots = Vec::new();
        // A slot in brackets is being migrated, and stays with its present master.
        for range in ranges.iter().filter(|range| !range.starts_with('[')) {
            let (first, last) = range.split_once('-').unwrap_or((range, range));
            slots.push([first.parse().ok()?, last.parse().ok()?]);
        }
        Some(Self {
            id: (*id).to_owned(),
            address: if has("noaddr") { None } else { reported_address(reporter, host, port) },
            is_myself: has("myself"),
            is_joining: has("handshake"),
            is_linked: *link == "connected" && !is_silent,
            never_fails_over: has("nofailover"),
            master: if *master == "-" { None } else { Some((*master).to_owned()) },
            epoch: epoch.parse().ok()?,
            slots,
        })
    }

    pub(super) fn report(&self) -> Option<Report> {
        if self.is_joining {
            return None;
        }
        let id = Some(self.id.clone());
        Some(Report {
            address: self.address.clone()?,
            id,
            is_sentinel: false,
            is_up: self.is_linked,
            priority: None,
        })
    }
}
