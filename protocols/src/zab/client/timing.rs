//! The timers of a client, as in `ClientCnxn.SendThread` and `StaticHostProvider`.

use sim_engine::Duration;

use super::{Connector, State};
use crate::kit::Out;
use crate::kit::{Cx, wait_for_connection, wait_for_reply, wait_to_retry};
use crate::zab::roles::Alarm;
use crate::zab::server::Server;
use sim_engine::Wait;

/// A client that has sent nothing for this time pings that much earlier.
const PING_LEAD: Duration = Duration::secs(1);
/// A client that has sent nothing for this time pings as soon as a message wakes it.
const IDLE_MAX: Duration = Duration::secs(10);

impl Connector {
    fn share_of_timeout(&self, parts: u64) -> Duration {
        Duration::nanos(self.timeout.as_nanos() / parts)
    }

    /// The time after which an idle client pings.
    pub(super) fn third(&self) -> Duration {
        self.share_of_timeout(3)
    }

    pub(super) fn server_count(&self) -> u64 {
        u64::try_from(self.servers.len()).unwrap_or(1).max(1)
    }

    /// A server that is silent for two thirds of the timeout is given up.
    pub(super) fn await_server(&self, out: &mut Out<Server>) {
        if self.is_automatic() {
            out.set_timer(Alarm::Silence, self.third().times(2));
        }
    }

    /// Each server in the list of the client has an equal share of the timeout to accept the
    /// connection, and again to accept the session.
    pub(super) fn await_handshake(&self, out: &mut Out<Server>) {
        let listed = if self.settings.keeps_contact { 1 } else { self.server_count() };
        out.set_timer(Alarm::Reconnect, self.share_of_timeout(listed));
    }

    /// A message has woken the client, which computes the time of its next ping again.
    pub(super) fn advance_ping(&self, out: &mut Out<Server>) {
        if self.state != State::Connected || self.last_sent >= self.now {
            return;
        }
        let idle = self.now.since(self.last_sent);
        if idle > IDLE_MAX {
            out.set_timer(Alarm::Ping, Duration::ZERO);
        } else if idle > PING_LEAD {
            let rest = self.third().as_nanos().saturating_sub((idle + PING_LEAD).as_nanos());
            out.set_timer(Alarm::Ping, Duration::nanos(rest));
        }
    }

    pub(super) fn wait(&self, cx: &Cx<'_, Server>, alarm: Alarm) -> Option<Wait> {
        let server = self.server()?;
        match (alarm, self.state) {
            (Alarm::Reconnect, State::Dialing) => {
                Some(wait_for_connection(server).by_millis("sessionTimeout", self.timeout))
            }
            (Alarm::Reconnect, _) => Some(wait_to_retry().by_time("client_backoff", self.backoff)),
            (Alarm::Silence, _) => {
                Some(wait_for_reply(server).by_millis("sessionTimeout", self.timeout))
            }
            (Alarm::Retry | Alarm::GiveUp, _) => {
                let limit = self.settings.give_up.unwrap_or(cx.config().client_give_up);
                Some(wait_for_reply(server).by_time("client_give_up", limit))
            }
            _ => None,
        }
    }

    /// Waits before the next connection, so that clients do not return all at once.
    pub(super) fn pause(&mut self, state: State, out: &mut Out<Server>) {
        self.state = state;
        for alarm in [Alarm::Ping, Alarm::Silence, Alarm::Reconnect] {
            out.cancel_timer(alarm);
        }
        if !self.is_automatic() {
            return;
        }
        let random = match (self.settings.backoff, self.last_connected) {
            (Some(own), _) => own,
            (None, Some(_)) => self.backoff,
            // Clients start together with their servers. Short timeouts shorten that phase, too.
            (None, None) => self.backoff.min(self.share_of_timeout(10)),
        };
        let has_tried_all = self.session.is_some() && self.last_connected == Some(self.target);
        let is_usual = self.settings.backoff.is_none();
        let fixed = if has_tried_all && is_usual { self.backoff } else { Duration::ZERO };
        out.set_timer_between(Alarm::Reconnect, fixed, fixed + random);
    }
}
