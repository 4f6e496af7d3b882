//! The machine of a router: the address, the service, and keepalived if it runs.

mod backup;
mod daemon;
mod script;

use sim_engine::{Event, Instant, Never, NodeId, NodeView, Reply, RoleClass, Row, Standing};

use super::admin::Admin;
use super::client::ArpCache;
use super::config::{OWNER, VrrpConfig, VrrpRole, router_number, routers};
use super::message::{Alarm, Fact, Message};
use super::mutants::MASTER_IGNORES_ARP;
use super::waits;
use crate::kit::{self, Answer, ClientOptions, EventOf, Only, READ, Request, Service};
use daemon::{Daemon, State};

type Cx<'a> = kit::Cx<'a, Host>;
type Out = kit::Out<Host>;

/// The machine of a router. Nothing survives a crash.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Host {
    number: u32,
    daemon: Option<Daemon>,
    /// A killed master has left the address behind.
    has_leftover_address: bool,
    service_works: bool,
    /// The monotonic clock at the last command of an administrator.
    commanded_at: Option<Instant>,
}

impl Host {
    pub(super) fn has_address(&self) -> bool {
        self.has_leftover_address || self.daemon.as_ref().is_some_and(Daemon::is_master)
    }

    pub(super) const fn runs_keepalived(&self) -> bool {
        self.daemon.is_some()
    }

    pub(super) const fn service_works(&self) -> bool {
        self.service_works
    }

    pub(super) const fn commanded_at(&self) -> Option<Instant> {
        self.commanded_at
    }

    /// Returns `true` if keepalived runs, and the service lets it become master.
    pub(super) fn is_eligible(&self, config: &VrrpConfig) -> bool {
        self.daemon.is_some() && (self.service_works || !config.failure_is_fault())
    }

    fn start(&mut self, cx: &Cx<'_>, out: &mut Out) {
        if self.daemon.is_none() {
            self.has_leftover_address = false;
            self.daemon = Some(Daemon::start(cx, self.service_works, out));
        }
    }

    fn on_command(&mut self, cx: &Cx<'_>, command: Admin, out: &mut Out) {
        self.commanded_at = Some(cx.monotonic());
        match command {
            Admin::Start => self.start(cx, out),
            Admin::Stop => {
                if let Some(daemon) = self.daemon.take() {
                    daemon.stop(cx, out);
                }
            }
            Admin::Kill => {
                self.has_leftover_address = self.has_address();
                if self.has_leftover_address {
                    out.explain(|| waits::leftover(cx.id()));
                }
                self.daemon = None;
                Daemon::cancel_timers(out);
            }
            Admin::FailService => self.service_works = false,
            Admin::RepairService => self.service_works = true,
        }
    }

    fn serve(&self, cx: &Cx<'_>, client: NodeId, request: &Request, out: &mut Out) {
        let answer = if self.service_works {
            Answer::Applied(Reply::Value(Some(self.number.into())))
        } else {
            out.explain_wait(|| self.lack_of_successor(cx));
            Answer::Refused("the service is down")
        };
        out.emit(Fact::Reached { client });
        out.send(client, Message::Response(request.respond(answer)));
    }

    /// Says so if the script has failed, and no healthy router would have a higher priority.
    fn lack_of_successor(&self, cx: &Cx<'_>) -> Option<sim_engine::Wait> {
        let config = cx.config();
        let weight = config.track_script?.weight;
        let own = self.daemon.as_ref()?.priority();
        let base = cx.node_spec().role.priority()?;
        let is_lowered =
            base != OWNER && weight != 0 && own == config.effective_priority(base, false);
        let others = routers(cx.node_list()).filter(|(router, _)| *router != cx.id());
        let (peer, peer_base) = others.max_by_key(|(_, priority)| *priority)?;
        let other = config.effective_priority(peer_base, true);
        (is_lowered && own >= other).then(|| waits::for_higher_priority(weight, own, peer, other))
    }
}

impl Service for Host {
    type Config = VrrpConfig;
    type Role = VrrpRole;
    type Message = Message;
    type Port = Never;
    type Timer = Alarm;
    type Durable = ();
    type Command = Only<READ>;
    type Admin = Admin;
    type Fact = Fact;
    type Router = ArpCache;

    const HAS_CLIENT_TIMES: bool = true;

    fn boot(cx: &Cx<'_>, (): &()) -> Self {
        Self {
            number: router_number(cx.node_list(), cx.id()),
            daemon: None,
            has_leftover_address: false,
            service_works: true,
            commanded_at: None,
        }
    }

    fn client(cx: &Cx<'_>) -> ClientOptions {
        cx.config().client_times().into()
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: EventOf<Self>, out: &mut Out) {
        let has_address = self.has_address();
        match (event, &mut self.daemon) {
            (Event::Started, _) => self.start(cx, out),
            (Event::Admin(command), _) => self.on_command(cx, command, out),
            (Event::Timer(alarm), Some(daemon)) => {
                daemon.on_timer(cx, alarm, self.service_works, out);
            }
            (Event::Message { from, message: Message::Advert { priority } }, Some(daemon)) => {
                daemon.on_advert(cx, from, priority, out);
            }
            (Event::Message { from, message }, _) if has_address => match message {
                Message::Request(request) => self.serve(cx, from, &request, out),
                Message::ArpRequest if cx.mutant(MASTER_IGNORES_ARP) => {}
                Message::ArpRequest => out.send(from, Message::ArpReply),
                _ => {}
            },
            (Event::Message { message: Message::Request(_), .. }, None) => {
                out.explain_wait(|| Some(waits::for_daemon()));
            }
            _ => {}
        }
    }

    fn standing(&self) -> Standing {
        let color = u64::from(self.number);
        let (role, class, epoch) = match self.daemon.as_ref().map(Daemon::state) {
            Some(State::Master) => ("master", RoleClass::Leader, color),
            Some(State::Backup(_)) => ("backup", RoleClass::Follower, 0),
            Some(State::Fault) => ("fault", RoleClass::Observer, 0),
            None if self.has_leftover_address => ("leftover", RoleClass::Leader, color),
            None => ("stopped", RoleClass::Observer, 0),
        };
        Standing { role, class, leads: self.has_address(), epoch }
    }

    fn view(&self) -> NodeView {
        let priority = self.daemon.as_ref().map(|daemon| daemon.priority().to_string());
        let rows = vec![
            Row::plain("address", if self.has_address() { "yes" } else { "no" }),
            Row::plain("priority", priority.unwrap_or_else(|| "–".to_owned())),
            Row::plain("service", if self.service_works { "up" } else { "down" }),
        ];
        NodeView { cells: Vec::new(), rows }
    }

    fn wait(&self, cx: &Cx<'_>, alarm: Alarm) -> Option<sim_engine::Wait> {
        let config = cx.config();
        match (alarm, self.daemon.as_ref().map(Daemon::state)) {
            // Only the skew time is shorter than three intervals.
            (Alarm::MasterDown, Some(State::Backup(backup)))
                if backup.silence(cx) < config.advert_int.times(3) =>
            {
                Some(waits::for_skew(config))
            }
            (Alarm::Script, _) => waits::for_script(config),
            _ => alarm.wait(config),
        }
    }
}
