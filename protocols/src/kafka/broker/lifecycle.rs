//! A broker in a KRaft cluster: it fetches the metadata, registers and sends heartbeats
//! (`BrokerLifecycleManager`). Without a controller it goes on with the metadata that it has.

use std::sync::Arc;

use super::Host;
use crate::kafka::channel::{Channel, Heard, line_of};
use crate::kafka::config::share;
use crate::kafka::message::{Api, Error, Heartbeat};
use crate::kafka::metadata::Metadata;
use crate::kafka::mutants::ELECT_LONGEST;
use crate::kafka::roles::Line;
use crate::kafka::{Cx, Event, Out};
use crate::kit::{Servers, of_kind};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Lifecycle {
    quorum: Servers,
    controller_epoch: u64,
    /// The broker uses it only from its own registration on.
    fetched: Option<Arc<Metadata>>,
    fetches: Channel,
    heartbeats: Channel,
}

impl Lifecycle {
    pub(super) fn boot(cx: &Cx<'_>) -> Self {
        Self {
            quorum: Servers::new(of_kind(cx.node_list(), "quorum").collect(), None, false),
            controller_epoch: 0,
            fetched: None,
            fetches: Channel::new(Line::Metadata),
            heartbeats: Channel::new(Line::Lifecycle),
        }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, host: &mut Host, event: Event, out: &mut Out) {
        match line_of(&event) {
            Some(Line::Metadata) => {
                if let Some(heard) = self.fetches.step(event, out) {
                    self.on_fetch(cx, host, heard, out);
                }
            }
            Some(Line::Lifecycle) => {
                if let Some(heard) = self.heartbeats.step(event, out) {
                    self.on_heartbeat(cx, host, &heard, out);
                }
            }
            None if matches!(event, Event::Started) => self.fetch(cx, out),
            _ => {}
        }
    }

    fn offset(&self) -> u64 {
        self.fetched.as_ref().map_or(0, |image| image.offset)
    }

    fn fetch(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let Some(controller) = self.quorum.target() else { return };
        let request =
            Api::MetadataFetch { controller_epoch: self.controller_epoch, offset: self.offset() };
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
                if let Some(image) = image.filter(|image| image.offset > self.offset()) {
                    self.fetched = Some(image);
                }
                let has_caught_up = self.publish(cx, host);
                if is_new_controller || has_caught_up {
                    self.report(cx, host, out);
                }
                self.fetch(cx, out);
            }
            Heard::Response(Api::Error(Error::NotController(Some(leader))))
                if asked.is_some_and(|asked| self.quorum.redirect(asked, leader)) =>
            {
                self.fetch(cx, out);
            }
            Heard::Response(_) | Heard::Failure { .. } => {
                self.quorum.advance();
                self.fetches.pause(cx.config().controller_backoff(), out);
            }
            Heard::Due => self.fetch(cx, out),
            Heard::Sent | Heard::Closed => {}
        }
    }

    /// Hands the metadata to the broker. Returns `true` if it has just caught up with it.
    fn publish(&self, cx: &Cx<'_>, host: &mut Host) -> bool {
        let Some(image) = self.fetched.as_ref().filter(|image| has_own(cx, host, image)) else {
            return false;
        };
        let was_behind = !has_own(cx, host, &host.image);
        host.image = Arc::clone(image);
        was_behind
    }

    fn on_heartbeat(&mut self, cx: &mut Cx<'_>, host: &mut Host, heard: &Heard, out: &mut Out) {
        let config = cx.config();
        match *heard {
            Heard::Response(Api::BrokerRegistrationResponse { broker_epoch }) => {
                host.broker_epoch = Some(broker_epoch);
                self.publish(cx, host);
                self.report(cx, host, out);
            }
            Heard::Response(Api::BrokerHeartbeatResponse) => {
                self.heartbeats.pause(config.broker_heartbeat_interval, out);
            }
            // A late request of an earlier incarnation has replaced the registration.
            Heard::Response(Api::Error(Error::StaleBrokerEpoch)) => {
                host.broker_epoch = None;
                self.heartbeats.pause(config.controller_backoff(), out);
            }
            Heard::Response(_) | Heard::Failure { .. } => {
                self.heartbeats.pause(config.controller_backoff(), out);
            }
            Heard::Due => self.report(cx, host, out),
            Heard::Sent | Heard::Closed => {}
        }
    }

    /// Sends the registration, and later a heartbeat.
    fn report(&mut self, cx: &mut Cx<'_>, host: &Host, out: &mut Out) {
        let Some(controller) = host.controller else { return };
        let mut log_ends = Vec::new();
        if cx.mutant(ELECT_LONGEST) {
            log_ends.extend(host.disk.replicas.iter().map(|replica| replica.log.last_index()));
        }
        let request = match host.broker_epoch {
            None => Api::BrokerRegistration { incarnation: cx.incarnation() },
            Some(broker_epoch) => {
                let is_caught_up = has_own(cx, host, &host.image);
                Api::BrokerHeartbeat(Heartbeat { broker_epoch, is_caught_up, log_ends })
            }
        };
        let timeout = share(cx.config().broker_session_timeout, 2);
        self.heartbeats.request(cx, controller, request, timeout, out);
    }
}

/// Returns `true` if the metadata contains the current registration of the broker.
fn has_own(cx: &Cx<'_>, host: &Host, image: &Metadata) -> bool {
    image.brokers.get(&cx.id()).is_some_and(|own| Some(own.epoch) == host.broker_epoch)
}
