//! A node in figures and tables.
//!
//! Slots are named values, not log entries: they can have gaps, and a value that is accepted again
//! in a higher ballot has not been replaced.

use sim_engine::{NodeView, Role, RoleClass, Row, Standing, Tone};

use super::{Phase, Server};
use crate::paxos::state::{DECREE, Disk, Proposal};

/// Of a longer log, only the last slot is shown.
const SLOTS: [&str; 5] = ["slot 1", "slot 2", "slot 3", "slot 4", "slot 5"];
const NOTHING: &str = "–";

pub(super) fn standing(server: &Server) -> Standing {
    let Disk { tried, promised, .. } = server.disk;
    let (role, class, epoch) = match (&server.phase, server.disk.chosen.get(&DECREE)) {
        (Phase::Preparing { .. }, _) => ("preparing", RoleClass::Candidate, tried),
        (Phase::Proposing { .. }, _) if server.is_multi => ("leader", RoleClass::Leader, tried),
        (Phase::Proposing { .. }, _) => ("proposing", RoleClass::Leader, tried),
        (Phase::Idle, Some(chosen)) => ("decided", RoleClass::Decided, chosen.ballot),
        (Phase::Idle, None) if server.role.accepts() => ("acceptor", RoleClass::Follower, promised),
        (Phase::Idle, None) => (server.role.kind(), RoleClass::Observer, 0),
    };
    Standing { role, class, leads: server.is_multi && class == RoleClass::Leader, epoch }
}

pub(super) fn of_server(server: &Server) -> NodeView {
    let mut view = of_disk(&server.disk);
    if server.is_multi && server.role.learns() {
        view.rows.push(Row::plain("applied", server.applied.to_string()));
    }
    view
}

pub(super) fn of_disk(disk: &Disk) -> NodeView {
    let promised = if disk.promised == 0 { NOTHING.to_owned() } else { disk.promised.to_string() };
    let mut rows = vec![Row::plain("promised", promised)];
    let slot_row = |(slot, name)| match disk.chosen.get(&slot) {
        None => row(name, disk.accepted.get(&slot), Tone::Open),
        chosen => row(name, chosen, Tone::Settled),
    };
    let last = disk.accepted.keys().next_back().max(disk.chosen.keys().next_back());
    match last.copied().unwrap_or(DECREE) {
        DECREE => rows.extend([
            row("accepted", disk.accepted.get(&DECREE), Tone::Open),
            row("learned", disk.chosen.get(&DECREE), Tone::Settled),
        ]),
        1..=5 => rows.extend((1..).zip(SLOTS).map(slot_row)),
        last => {
            rows.extend([Row::plain("last slot", last.to_string()), slot_row((last, "proposal"))]);
        }
    }
    NodeView { cells: Vec::new(), rows }
}

fn row(name: &'static str, proposal: Option<&Proposal>, tone: fn(u64) -> Tone) -> Row {
    let Some(Proposal { ballot, value, .. }) = proposal else { return Row::plain(name, NOTHING) };
    Row::boxed(name, format!("({ballot}, {value})"), tone(*ballot))
}
