//! The connections of a client, one to each broker (`NetworkClient`, `ClusterConnectionStates`).

use sim_engine::{Duration, Instant, Meaning, NodeId};

use crate::kafka::channel::{Channel, Heard};
use crate::kafka::config::{RecoveryStrategy, doubled, setup_timeout, share};
use crate::kafka::message::Api;
use crate::kafka::metadata::Metadata;
use crate::kafka::roles::Line;
use crate::kafka::{Cx, Event, Out};
use crate::kit::{ClientOptions, to_u64, wrapped};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Brokers {
    /// The `contact` of the client comes first.
    contacts: Vec<Contact>,
    /// Only the first one is asked for metadata.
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

    /// The pause has the proportions of the defaults: 50 ms, doubling up to 1 s.
    fn back_off(&mut self, cx: &Cx<'_>) {
        let first = share(cx.config().retry_backoff, 2);
        let pause = doubled(first, self.failures, cx.config().retry_backoff_max);
        self.blocked_until = cx.monotonic() + pause;
        self.failures += 1;
    }
}

impl Brokers {
    pub(super) fn new(all: &[NodeId], options: &ClientOptions, request_timeout: Duration) -> Self {
        let mut contacts: Vec<Contact> = all.iter().copied().map(Contact::new).collect();
        let first = all.iter().position(|broker| Some(*broker) == options.contact);
        contacts.rotate_left(first.unwrap_or(0));
        Self { contacts, keeps_contact: options.keeps_contact && first.is_some(), request_timeout }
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
    pub(super) fn least_loaded(&self, cx: &mut Cx<'_>) -> Option<NodeId> {
        let candidates = if self.keeps_contact { &self.contacts[..1] } else { &self.contacts };
        let listed = candidates.iter().filter(|contact| contact.is_listed || self.keeps_contact);
        let mut open = listed.clone().filter(|contact| contact.channel.is_open()).peekable();
        if open.peek().is_some() {
            let idle: Vec<&Contact> = open.filter(|contact| contact.channel.is_idle()).collect();
            let choice = (!idle.is_empty()).then(|| cx.choose(to_u64(idle.len())))?;
            return Some(idle[wrapped(choice, idle.len())].broker);
        }
        let dialable = listed.filter(|contact| contact.blocked_until <= cx.monotonic());
        dialable.min_by_key(|contact| contact.dialed_at).map(|contact| contact.broker)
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
        let setup = doubled(setup_timeout(timeout), contact.failures, timeout);
        contact.channel.limit_setup(setup, out);
    }

    pub(super) fn disconnect(&mut self, cx: &Cx<'_>, broker: NodeId, out: &mut Out) {
        let contact = self.contact(broker);
        contact.channel.close(out);
        contact.back_off(cx);
    }

    /// Applies `metadata.recovery.strategy` if no listed broker has answered (KIP-899).
    fn recover(&mut self, cx: &Cx<'_>, out: &mut Out) {
        let mut listed = self.contacts.iter().filter(|contact| contact.is_listed);
        let has_forgotten = self.contacts.iter().any(|contact| !contact.is_listed);
        if self.keeps_contact || !has_forgotten || listed.any(|contact| contact.failures == 0) {
            return;
        }
        match cx.config().metadata_recovery_strategy {
            RecoveryStrategy::None => out.explain(|| Meaning::BlockedBy {
                rule: "a client tries only the brokers in its last metadata".to_owned(),
                setting: "metadata.recovery.strategy none".to_owned(),
            }),
            RecoveryStrategy::Rebootstrap => {
                for contact in &mut self.contacts {
                    contact.is_listed = true;
                }
            }
        }
    }

    pub(super) fn step(
        &mut self,
        cx: &Cx<'_>,
        broker: NodeId,
        event: Event,
        out: &mut Out,
    ) -> Option<Heard> {
        let contact = self.contact(broker);
        let heard = contact.channel.step(event, out)?;
        match heard {
            Heard::Response(_) => contact.failures = 0,
            Heard::Failure { .. } | Heard::Closed => {
                contact.back_off(cx);
                self.recover(cx, out);
            }
            Heard::Sent | Heard::Due => {}
        }
        Some(heard)
    }
}
