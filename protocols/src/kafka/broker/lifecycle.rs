//! A broker in a KRaft cluster: it fetches the metadata, registers and sends heartbeats
//! (`BrokerLifecycleManager`). Without a controller it goes on with the metadata that it has.

use sim_engine::{Duration, Instant};

use super::Host;
use super::shutdown::Phase;
use crate::kafka::channel::{Channel, Heard, line_of};
use crate::kafka::config::{doubled, share};
use crate::kafka::facts::Fact;
use crate::kafka::message::{Api, Error, Heartbeat};
use crate::kafka::mutants::ELECT_LONGEST;
use crate::kafka::roles::Line;
use crate::kafka::timers::{Alarm, Timer};
use crate::kafka::{Cx, Event, Out};
use crate::kit::{Servers, of_kind};

const REGISTRATION: Timer = Timer::Kafka(Alarm::Registration);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Lifecycle {
    quorum: Servers,
    controller_epoch: u64,
    fetches: Channel,
    reports: Channel,
    /// The broker epoch in which the previous process stopped in order.
    previous_epoch: Option<u64>,
    /// Until this time, the current report goes to one controller after the other.
    report_expires: Option<Instant>,
    /// The reports in a row that have expired or were refused.
    failures: u64,
    /// The next report follows the current one without a pause.
    has_news: bool,
    /// The controller has answered a heartbeat of the controlled shutdown.
    is_handing_over: bool,
}

impl Lifecycle {
    pub(super) fn boot(cx: &Cx<'_>, previous_epoch: Option<u64>) -> Self {
        Self {
            quorum: Servers::new(of_kind(cx.node_list(), "quorum").collect(), None, false),
            controller_epoch: 0,
            fetches: Channel::new(Line::Metadata),
            reports: Channel::new(Line::Lifecycle),
            previous_epoch,
            report_expires: None,
            failures: 0,
            has_news: false,
            is_handing_over: false,
        }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, host: &mut Host, event: Event, out: &mut Out) {
        match (line_of(&event), event) {
            (Some(Line::Metadata), event) => {
                if let Some(heard) = self.fetches.step(cx, event, out) {
                    self.on_fetch(cx, host, heard, out);
                }
            }
            (Some(Line::Lifecycle), event) => {
                if let Some(heard) = self.reports.step(cx, event, out) {
                    self.on_report(cx, host, &heard, out);
                }
            }
            (_, Event::Started) => {
                out.set_timer(REGISTRATION, cx.config().registration_timeout);
                self.fetch(cx, host, out);
                self.report(cx, host, out);
            }
            (_, Event::Timer(REGISTRATION)) => {
                let limit = cx.config().registration_timeout;
                out.emit_now(Fact::RegistrationTimedOut { limit });
                host.phase = Phase::Released;
            }
            _ => {}
        }
    }

    fn fetch(&mut self, cx: &mut Cx<'_>, host: &Host, out: &mut Out) {
        let Some(controller) = self.quorum.target() else { return };
        let offset = host.image.offset;
        let request = Api::MetadataFetch { controller_epoch: self.controller_epoch, offset };
        self.fetches.request(cx, controller, request, cx.config().quorum_fetch_timeout, out);
    }

    fn on_fetch(&mut self, cx: &mut Cx<'_>, host: &mut Host, heard: Heard, out: &mut Out) {
        let asked = self.quorum.target();
        match heard {
            Heard::Response(Api::MetadataFetchResponse { controller_epoch, image })
                if controller_epoch >= self.controller_epoch =>
            {
                let is_new_controller = controller_epoch > self.controller_epoch;
                self.controller_epoch = controller_epoch;
                self.quorum.begin();
                host.controller = asked;
                let was_behind = !host.has_own_registration();
                if let Some(image) = image.filter(|image| image.offset > host.image.offset) {
                    host.image = image;
                }
                note_unfencing(host);
                if was_behind && host.has_own_registration() {
                    self.report_soon(cx, host, out);
                } else if is_new_controller
                    && self.report_expires.is_some()
                    && self.reports.is_idle()
                {
                    self.report(cx, host, out);
                }
                self.fetch(cx, host, out);
            }
            Heard::Response(Api::Error(Error::NotController(Some(leader))))
                if asked.is_some_and(|asked| self.quorum.redirect(asked, leader)) =>
            {
                self.fetch(cx, host, out);
            }
            Heard::Response(_) | Heard::Failure { .. } => {
                self.quorum.advance();
                self.fetches.pause(cx.config().controller_backoff(), out);
            }
            Heard::Due => self.fetch(cx, host, out),
            Heard::Sent | Heard::Closed => {}
        }
    }

    fn on_report(&mut self, cx: &mut Cx<'_>, host: &mut Host, heard: &Heard, out: &mut Out) {
        let config = cx.config();
        match *heard {
            Heard::Response(Api::BrokerRegistrationResponse { broker_epoch }) => {
                out.cancel_timer(REGISTRATION);
                host.broker_epoch = Some(broker_epoch);
                note_unfencing(host);
                self.has_news = true;
                self.succeed(cx, host, Duration::ZERO, out);
            }
            Heard::Response(Api::BrokerHeartbeatResponse { may_exit: true }) => {
                host.phase = Phase::Released;
            }
            // The partitions have usually moved by the second heartbeat, 50 ms later.
            Heard::Response(Api::BrokerHeartbeatResponse { may_exit: false })
                if host.phase == Phase::Leaving && !self.is_handing_over =>
            {
                self.is_handing_over = true;
                self.succeed(cx, host, share(config.controller_backoff(), 2), out);
            }
            Heard::Response(Api::BrokerHeartbeatResponse { may_exit: false }) => {
                self.succeed(cx, host, config.broker_heartbeat_interval, out);
            }
            Heard::Response(Api::Error(Error::NotController(_))) | Heard::Failure { .. } => {
                self.reports.pause(config.controller_backoff(), out);
            }
            // A late request of an earlier incarnation has replaced the registration.
            Heard::Response(Api::Error(Error::StaleBrokerEpoch)) => {
                host.broker_epoch = None;
                self.fail(cx, out);
            }
            Heard::Response(_) => self.fail(cx, out),
            Heard::Due if self.report_expires.is_some_and(|at| at <= cx.monotonic()) => {
                self.fail(cx, out);
            }
            Heard::Due => self.report(cx, host, out),
            Heard::Sent | Heard::Closed => {}
        }
    }

    fn succeed(&mut self, cx: &mut Cx<'_>, host: &Host, pause: Duration, out: &mut Out) {
        self.report_expires = None;
        self.failures = 0;
        if self.has_news { self.report(cx, host, out) } else { self.reports.pause(pause, out) }
    }

    /// `scheduleNextCommunicationAfterFailure`
    fn fail(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let config = cx.config();
        let longest = config.broker_session_timeout;
        self.reports.pause(doubled(config.controller_backoff(), self.failures, longest), out);
        self.report_expires = None;
        self.failures += 1;
    }

    /// `scheduleNextCommunicationImmediately`
    pub(super) fn report_soon(&mut self, cx: &mut Cx<'_>, host: &Host, out: &mut Out) {
        self.has_news = true;
        if self.reports.is_idle() {
            self.report(cx, host, out);
        }
    }

    /// Sends the registration, and later a heartbeat (`NodeToControllerChannelManager`).
    fn report(&mut self, cx: &mut Cx<'_>, host: &Host, out: &mut Out) {
        let config = cx.config();
        let patience = share(config.broker_session_timeout, 2);
        self.report_expires.get_or_insert(cx.monotonic() + patience);
        let Some(controller) = host.controller else {
            return self.reports.pause(config.controller_backoff(), out);
        };
        let request = match host.broker_epoch {
            None => Api::BrokerRegistration {
                incarnation: cx.incarnation(),
                previous_epoch: self.previous_epoch,
            },
            Some(broker_epoch) => Api::BrokerHeartbeat(heartbeat(cx, host, broker_epoch)),
        };
        self.has_news = false;
        let timeout = patience.min(config.controller_socket_timeout);
        self.reports.ask_controller(cx, controller, request, timeout, out);
    }
}

fn heartbeat(cx: &Cx<'_>, host: &Host, broker_epoch: u64) -> Heartbeat {
    let mut log_ends = Vec::new();
    if cx.mutant(ELECT_LONGEST) {
        log_ends.extend(host.disk.replicas.iter().map(|replica| replica.log.last_index()));
    }
    Heartbeat {
        broker_epoch,
        metadata_offset: host.image.offset,
        is_caught_up: host.has_own_registration(),
        wants_to_exit: host.phase == Phase::Leaving,
        log_ends,
    }
}

fn note_unfencing(host: &mut Host) {
    if host.phase == Phase::Starting && host.has_own_registration() && host.image.is_live(host.id) {
        host.phase = Phase::Running;
    }
}

impl Host {
    /// Returns `true` if the metadata contains the current registration of the broker.
    fn has_own_registration(&self) -> bool {
        self.image.brokers.get(&self.id).is_some_and(|own| Some(own.epoch) == self.broker_epoch)
    }
}
