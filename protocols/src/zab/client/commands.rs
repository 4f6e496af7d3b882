//! The commands of a scenario. Unlike operations they do not wait for each other.

use sim_engine::Instant;

use super::{CONNECTION_LOSS, Connector, State};
use crate::kit::{Answer, Cx, Next, Out, Pending};
use crate::zab::admin::Command;
use crate::zab::facts::Fact;
use crate::zab::message::Message;
use crate::zab::roles::Alarm;
use crate::zab::server::Server;
use crate::zab::state::{Call, Outcome, Path, SESSION_EXPIRED, WatchKind, Znode, error_code};

/// A call without a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Issued {
    seq: u64,
    call: Call,
    /// For a step of the lock recipe: the lock, or the own child of it once that exists.
    lock: Option<Path>,
}

impl Issued {
    fn report(&self, result: String, out: &mut Out<Server>) {
        let call = self.lock.map_or_else(|| self.call.to_string(), |it| format!("lock {}", it.key));
        out.emit_now(Fact::ClientReply { call, result });
    }
}

/// The result in the words of ZooKeeper.
fn describe(cx: &Cx<'_, Server>, outcome: &Outcome) -> String {
    match outcome {
        Outcome::Answer(Answer::Refused(why)) => error_code(why).to_owned(),
        Outcome::Stat(Some(Znode { owner: Some(owner), .. })) => {
            format!("node of {}", cx.node_list().name(owner.client))
        }
        other => other.to_string(),
    }
}

impl Connector {
    pub(super) fn on_command(
        &mut self,
        cx: &Cx<'_, Server>,
        command: &Command,
        pending: Option<&Pending>,
        out: &mut Out<Server>,
    ) -> Next {
        match *command {
            Command::Call(call) => self.issue(call, None, out),
            Command::Lock(path) => {
                let call = Call::Create { path, value: 0, is_ephemeral: true, is_sequential: true };
                self.issue(call, Some(path), out);
            }
            Command::Mute => {
                self.last_sent = Instant::NEVER;
                out.cancel_timer(Alarm::Ping);
            }
            Command::Connect(ref name, keeps) => {
                let mut servers = (0..).zip(&self.servers);
                if let Some((target, _)) = servers.find(|it| cx.node_list().name(*it.1) == name) {
                    let next = self.move_to(target, keeps, pending, out);
                    self.connecting = Some(command.to_string());
                    if self.state == State::Connected {
                        self.report_connection("ok", out);
                    }
                    return next;
                }
                let call = command.to_string();
                let result = "unknown server".to_owned();
                out.emit_now(Fact::ClientReply { call, result });
            }
        }
        Next::Wait
    }

    fn move_to(
        &mut self,
        target: u64,
        keeps: bool,
        pending: Option<&Pending>,
        out: &mut Out<Server>,
    ) -> Next {
        match self.state {
            State::Connected | State::Dialing if target == self.target => return Next::Wait,
            State::Connected if keeps => self.kept.extend(self.server()),
            _ => self.close(out),
        }
        let next = self.disconnect(pending, out);
        self.target = target;
        let Some(server) = self.server().filter(|server| self.kept.remove(server)) else {
            self.dial(out);
            return next;
        };
        self.await_server(out);
        let resumed = self.on_connected(server, self.session, out);
        if matches!(next, Next::Wait) { resumed } else { next }
    }

    /// Reports the result of the command `connect`, if one waits.
    pub(super) fn report_connection(&mut self, result: &str, out: &mut Out<Server>) {
        if let Some(call) = self.connecting.take() {
            out.emit_now(Fact::ClientReply { call, result: result.to_owned() });
        }
    }

    fn issue(&mut self, call: Call, lock: Option<Path>, out: &mut Out<Server>) {
        self.seq += 1;
        self.issued.push_back(Issued { seq: self.seq, call, lock });
        match self.state {
            State::Connected => self.transmit(Message::ClientRequest { seq: self.seq, call }, out),
            State::Ended => self.fail_commands(SESSION_EXPIRED, out),
            State::Closed if !self.is_automatic() => self.fail_commands(CONNECTION_LOSS, out),
            State::Closed | State::Dialing => {}
        }
    }

    /// Sends the calls that have waited for a connection.
    pub(super) fn send_commands(&mut self, out: &mut Out<Server>) {
        self.report_connection("ok", out);
        for Issued { seq, call, .. } in self.issued.clone() {
            self.transmit(Message::ClientRequest { seq, call }, out);
        }
    }

    /// Ends all calls with an error. The reads of the lock recipe wait for the next connection.
    pub(super) fn fail_commands(&mut self, why: &str, out: &mut Out<Server>) {
        self.report_connection(error_code(why), out);
        for issued in std::mem::take(&mut self.issued) {
            if why == CONNECTION_LOSS && issued.lock.is_some() && !issued.call.is_write() {
                self.issued.push_back(issued);
            } else {
                issued.report(error_code(why).to_owned(), out);
            }
        }
    }

    pub(super) fn on_result(
        &mut self,
        cx: &Cx<'_, Server>,
        seq: u64,
        outcome: &Outcome,
        out: &mut Out<Server>,
    ) {
        let Some(issued) = self.issued.front().copied().filter(|it| it.seq == seq) else { return };
        self.issued.pop_front();
        self.watches.extend(issued.call.watch(outcome));
        match (issued.lock, issued.call, outcome) {
            (Some(_), _, Outcome::Created(own)) => self.list_queue(*own, out),
            (Some(own), _, Outcome::Children(all)) if !all.contains(&own) => {
                issued.report(format!("{own} was deleted"), out);
            }
            (Some(own), _, Outcome::Children(all)) => match all.iter().rfind(|it| **it < own) {
                Some(&path) => {
                    let call = Call::Read { path, kind: WatchKind::Exists, watch: true };
                    self.issue(call, Some(own), out);
                }
                None => issued.report(format!("acquired {own}"), out),
            },
            (Some(own), _, Outcome::Stat(None)) => self.list_queue(own, out),
            (Some(own), Call::Read { path, .. }, Outcome::Stat(Some(_))) => {
                self.queued_behind.insert(path, own);
            }
            _ => issued.report(describe(cx, outcome), out),
        }
        if issued.call == Call::Close {
            self.end_session(out);
            out.cancel_timer(Alarm::Reconnect);
        }
    }

    /// A watched node has changed: the client behind it in the queue of a lock looks again.
    pub(super) fn on_watched(&mut self, path: Path, out: &mut Out<Server>) {
        if let Some(own) = self.queued_behind.remove(&path) {
            self.list_queue(own, out);
        }
    }

    fn list_queue(&mut self, own: Path, out: &mut Out<Server>) {
        let call = Call::Read { path: Path::of(own.key), kind: WatchKind::Children, watch: false };
        self.issue(call, Some(own), out);
    }
}
