//! Whether the members that do not answer the audit take part in their ensemble.

use std::io::ErrorKind;

use super::{Listed, NOT_SERVING, Readings, ask};
use crate::deployment::Address;
use crate::running::connection::Mishap;
use crate::running::snapshot::State;
use crate::running::target::Target;

/// What the others tell about the voters that do not answer. A leader counts its followers, but
/// does not name them.
#[derive(Clone, Copy, Debug)]
pub(super) enum SilentVoters {
    AllUp,
    AllDown,
    Unknown,
}

impl SilentVoters {
    pub(super) fn of(
        target: &Target,
        listed: &[Listed],
        addresses: &[Address],
        readings: &Readings,
    ) -> Self {
        let mut leaders = 0_usize;
        let mut followers = 0_usize;
        let mut silent = 0_usize;
        for (_, address) in listed.iter().zip(addresses).filter(|(it, _)| !it.is_observer) {
            match &readings[address] {
                Ok(reading) if reading.mode == "leader" => leaders += 1,
                Ok(reading) if reading.mode == "follower" => followers += 1,
                Err(mishap) if *mishap != NOT_SERVING => silent += 1,
                Ok(_) | Err(_) => {}
            }
        }
        // A follower serves only while it has a leader.
        if leaders == 0 && followers > 0 && silent == 1 {
            return Self::AllUp;
        }
        if leaders != 1 || silent == 0 {
            return Self::Unknown;
        }
        match synced_followers(target, readings) {
            Some(synced) if synced == followers => Self::AllDown,
            Some(synced) if synced == followers + silent => Self::AllUp,
            Some(_) | None => Self::Unknown,
        }
    }

    pub(super) fn state_of(self, member: &Listed, mishap: &Mishap) -> State {
        let is_refused = *mishap == Mishap::Unreachable(ErrorKind::ConnectionRefused);
        // No quorum depends on an observer.
        if member.is_observer {
            return if is_refused { State::Down } else { State::Disputed };
        }
        match self {
            Self::AllDown => State::Down,
            Self::AllUp if is_refused || *mishap == Mishap::Foreign => State::Up,
            // The others notice a paused process or a lost host only after `syncLimit`.
            Self::AllUp | Self::Unknown => State::Disputed,
        }
    }
}

/// The number of voters that follow the leader; `None` if that refuses `mntr`.
fn synced_followers(target: &Target, readings: &Readings) -> Option<usize> {
    // A leader behind a forwarded port has two addresses.
    let reply = readings
        .iter()
        .filter(|(_, reading)| reading.as_ref().is_ok_and(|it| it.mode == "leader"))
        .find_map(|(address, _)| ask(target, address, "mntr").ok())?;
    let number = |name: &str| -> Option<usize> {
        reply.lines().find_map(|line| line.strip_prefix(name)?.trim().parse().ok())
    };
    let without_vote = number("zk_synced_non_voting_followers").unwrap_or(0);
    number("zk_synced_followers")?.checked_sub(without_vote)
}
