//! A session ends when its client has been silent for its timeout.

use sim_engine::{
    Delivery, Instant, Invariant, InvariantInfo, Look, NodeId, Phase, Reads, Recovery, VecMap,
    Violation,
};

use super::expiry::session_of;
use super::followers::Followers;
use crate::kit::{RecoveryWatch, liveness, round_trip};
use crate::zab::ZabNode;
use crate::zab::config::ZabConfig;
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::state::Session;
use crate::zab::topics::ROLES;

/// The ticks until a follower has reported a sign of life, and for the rounding of the expiry.
const TICKS_OF_SLACK: u64 = 2;

#[derive(Debug, Default)]
pub(super) struct SessionsEnd {
    watch: RecoveryWatch,
    followers: Followers,
    /// When the last epoch began. Its leader grants every session its whole timeout.
    established: Instant,
    /// The last message of each session that has reached a server in this recovery.
    heard: VecMap<Session, Instant>,
    /// The last request of each client for a new session, whose number is not known yet.
    opened: VecMap<NodeId, Instant>,
    exercised: u64,
}

impl SessionsEnd {
    pub(super) const INFO: InvariantInfo = liveness(
        "sessions-end",
        "sessions of silent clients end",
        "after faults end, a session ends when no server has heard from its client for its timeout",
    );

    fn last_sign(&self, session: Session) -> Instant {
        let signs = [self.heard.get(&session), self.opened.get(&session.client)];
        let start = self.established.max(self.watch.since());
        signs.into_iter().flatten().fold(start, |last, at| last.max(*at))
    }
}

impl Invariant<ZabNode> for SessionsEnd {
    fn name(&self) -> &'static str {
        Self::INFO.name
    }

    fn reads(&self, _: &ZabConfig) -> Reads {
        Reads::facts(ROLES)
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, ZabNode>) {
        self.followers.record(delivery);
        if !self.watch.is_on() {
            return;
        }
        let session = match delivery.message {
            Message::Connect { session: None, .. } => {
                self.opened.insert(delivery.from, delivery.at);
                return;
            }
            Message::Connect { session, .. } => *session,
            Message::ClientPing | Message::ClientRequest { .. } | Message::ClientSync => {
                session_of(delivery)
            }
            // These can have been on their way since before the recovery.
            Message::CreateSession { session, .. } | Message::Revalidate { session } => {
                Some(*session)
            }
            _ => None,
        };
        self.heard.extend(session.map(|session| (session, delivery.at)));
    }

    fn look(&mut self, look: &Look<'_, ZabNode>) -> Result<(), Violation> {
        if look.facts().any(|(_, fact)| matches!(fact, Fact::NewEpoch { .. })) {
            self.established = look.at;
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, ZabNode>) -> Result<(), Violation> {
        if recovery.phase == Phase::Begins {
            self.heard.clear();
            self.opened.clear();
        }
        if !self.watch.is_due(recovery) {
            return Ok(());
        }
        let config = recovery.config();
        let mut nodes = recovery.node_list().ids();
        let leader = nodes.find(|id| self.followers.is_established(*id, recovery));
        // `leader-established` reports a missing leader.
        let Some(server) = leader.and_then(|id| recovery.memory(id)?.server()) else {
            return Ok(());
        };
        // A report can wait behind lost segments, and the end of a session is a transaction.
        let ticks = config.tick_time.times(TICKS_OF_SLACK);
        let slack = ticks + config.sync_time() + round_trip(recovery).times(2);
        for (session, timeout) in server.tree.sessions() {
            self.exercised += 1;
            let silence = recovery.at.since(self.last_sign(*session));
            if silence > *timeout + slack {
                let client = recovery.node_list().name(session.client);
                let why = format!(
                    "a session of {client} is open after {silence} of silence, but its timeout is \
                     {timeout}"
                );
                return Err(Violation::new(why, [recovery.event]));
            }
        }
        Ok(())
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
