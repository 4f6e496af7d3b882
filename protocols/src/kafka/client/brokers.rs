//! The connections of a client, one to each broker (`NetworkClient`, `ClusterConnectionStates`).

use sim_engine::{Duration, Instant, Meaning, NodeId};

use crate::kafka::channel::{Channel, Heard};
use crate::kafka::config::{RecoveryStrategy, doubled};
use crate::kafka::message::Api;
use crate::kafka::metadata::Metadata;
use crate::kafka::roles::Line;
use crate::kafka::{Cx, Event, Out};
use crate::kit::{ClientOptions, to_u64, wrapped};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Brokers {
    contacts: Vec<Contact>,
    /// The broker that is asked first, if the scenario names one.
    first: Option<NodeId>,
    /// Only that one is asked for metadata.
    keeps_contact: bool,
    request_timeout: Duration,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Contact {
    broker: NodeId,
    channel: Channel,
    /// It is in the latest metadata, or there is none yet.
    is_listed: bool,
    dialed_at: Option<Instant>,
    /// The connections that have ended since the last response.
    failures: u64,
    /// The end of `reconnect.backoff.ms`.
    blocked_until: Instant,
}

impl Contact {
    fn new(broker: NodeId) -> Self {
        Self {
            broker,
            channel: Channel::new(Line::Broker(broker)),
            is_listed: true,
            dialed_at: None,
            failures: 0,
            blocked_until: Instant::default(),
        }
    }

    fn back_off(&mut self, cx: &Cx<'_>) {
        let config = cx.config();
        let pause = doubled(config.reconnect_backoff, self.failures, config.reconnect_backoff_max);
        self.blocked_until = cx.monotonic() + pause;
        self.failures += 1;
    }
}

impl Brokers {
    pub(super) fn new(all: &[NodeId], options: &ClientOptions, request_timeout: Duration) -> Self {
        Self {
            contacts: all.iter().copied().map(Contact::new).collect(),
            first: options.contact,
            keeps_contact: options.keeps_contact && options.contact.is_some(),
            request_timeout,
        }
    }

    fn contact(&mut self, broker: NodeId) -> &mut Contact {
        let found = self.contacts.iter_mut().find(|contact| contact.broker == broker);
        found.expect("every broker has a contact")
    }

    pub(super) fn channel(&mut self, broker: NodeId) -> &mut Channel {
        &mut self.contact(broker).channel
    }

    /// Fenced brokers are not in the metadata, so a client forgets them.
    pub(super) fn list(&mut self, image: &Metadata) {
        for contact in &mut self.contacts {
            contact.is_listed = image.is_live(contact.broker);
        }
    }

    /// Kafka keeps the connection to a bootstrap server apart, and uses it for nothing else.
    pub(super) fn end_bootstrap(&mut self, out: &mut Out) {
        for contact in &mut self.contacts {
            contact.channel.close(out);
            *contact = Contact::new(contact.broker);
        }
    }

    /// `leastLoadedNode`: the broker to ask for metadata, or `None` if the client must wait. It
    /// opens a connection only if it has none, so it can stay with a broker that is cut off from
    /// the controller.
    pub(super) fn least_loaded(&mut self, cx: &mut Cx<'_>) -> Option<NodeId> {
        if let Some(first) = self.first.take_if(|_| !self.keeps_contact) {
            return Some(first);
        }
        let now = cx.monotonic();
        let is_usable =
            |contact: &Contact| contact.channel.is_open() || contact.blocked_until <= now;
        let recovers = cx.config().metadata_recovery_strategy == RecoveryStrategy::Rebootstrap;
        if recovers && !self.listed().any(is_usable) {
            self.contacts.iter_mut().for_each(|contact| contact.is_listed = true);
        }
        let mut best: Vec<&Contact> = self.listed().filter(|own| own.channel.is_open()).collect();
        if best.is_empty() {
            best.extend(self.listed().filter(|contact| is_usable(contact)));
            let oldest = best.iter().map(|contact| contact.dialed_at).min()?;
            best.retain(|contact| contact.dialed_at == oldest);
        }
        best.retain(|contact| contact.channel.is_idle());
        let choice = (!best.is_empty()).then(|| cx.choose(to_u64(best.len())))?;
        Some(best[wrapped(choice, best.len())].broker)
    }

    /// The brokers that it may ask for metadata.
    fn listed(&self) -> impl Iterator<Item = &Contact> {
        self.contacts.iter().filter(|contact| {
            if self.keeps_contact { Some(contact.broker) == self.first } else { contact.is_listed }
        })
    }

    pub(super) fn is_ready(&mut self, cx: &Cx<'_>, broker: NodeId) -> bool {
        let contact = self.contact(broker);
        contact.channel.is_idle() && contact.blocked_until <= cx.monotonic()
    }

    /// The times at which brokers can be dialed again.
    pub(super) fn pauses(&self) -> impl Iterator<Item = Instant> {
        self.contacts.iter().map(|contact| contact.blocked_until)
    }

    pub(super) fn request(&mut self, cx: &mut Cx<'_>, broker: NodeId, body: Api, out: &mut Out) {
        let timeout = self.request_timeout;
        let contact = self.contact(broker);
        if !contact.channel.is_open() {
            contact.dialed_at = Some(cx.monotonic());
        }
        contact.channel.request(cx, broker, body, timeout, out);
        let config = cx.config();
        let longest = config.connection_setup_timeout_max;
        let setup = doubled(config.connection_setup_timeout, contact.failures, longest);
        contact.channel.limit_setup(setup, out);
    }

    pub(super) fn disconnect(&mut self, cx: &Cx<'_>, broker: NodeId, out: &mut Out) {
        let contact = self.contact(broker);
        contact.channel.close(out);
        contact.back_off(cx);
    }

    /// Says so if none of the listed brokers answers, and it has forgotten others (KIP-899).
    fn explain_silence(&self, cx: &Cx<'_>, out: &mut Out) {
        let has_forgotten = self.contacts.iter().any(|contact| !contact.is_listed);
        if self.keeps_contact || !has_forgotten || self.listed().any(|own| own.failures == 0) {
            return;
        }
        let strategy = match cx.config().metadata_recovery_strategy {
            RecoveryStrategy::None => "none",
            RecoveryStrategy::Rebootstrap => "rebootstrap",
        };
        out.explain(|| Meaning::BlockedBy {
            rule: "a client tries only the brokers in its last metadata".to_owned(),
            setting: format!("metadata.recovery.strategy {strategy}"),
        });
    }

    pub(super) fn step(
        &mut self,
        cx: &Cx<'_>,
        broker: NodeId,
        event: Event,
        out: &mut Out,
    ) -> Option<Heard> {
        let contact = self.contact(broker);
        let heard = contact.channel.step(cx, event, out)?;
        match heard {
            Heard::Response(_) => contact.failures = 0,
            Heard::Failure { .. } | Heard::Closed => {
                contact.back_off(cx);
                self.explain_silence(cx, out);
            }
            Heard::Sent | Heard::Due => {}
        }
        Some(heard)
    }
}
