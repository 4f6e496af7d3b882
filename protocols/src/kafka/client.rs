//! A producer and a consumer: they find the leader of a partition and repeat failed requests.

use std::collections::VecDeque;

use sim_engine::{Duration, Ending, Instant, NodeId, Operation, Reply};

use super::channel::{Channel, Heard, line_of};
use super::config::{Acks, share};
use super::message::{Api, Error};
use super::metadata::Metadata;
use super::mutants::NO_REFRESH;
use super::roles::Line;
use super::server::Server;
use super::topic::{Partition, Topic};
use super::{Cx, Event, Out};
use crate::kit::{ClientOptions, Next, Pending, Router};

/// The connections of a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Connector {
    topic: Topic,
    /// By partition.
    routes: Vec<Route>,
    /// Any broker tells the leaders. The first one is asked next, unless it is known as fenced.
    brokers: VecDeque<NodeId>,
    fenced: Vec<NodeId>,
    /// When it last asked.
    asked_at: Instant,
    metadata: Channel,
    request_timeout: Duration,
    delivery_timeout: Duration,
    delivery: Delivery,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Route {
    leader: Option<NodeId>,
    leader_epoch: u64,
    channel: Channel,
}

/// The attempts for the pending operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Delivery {
    deadline: Instant,
    failures: u64,
    /// One of them may have been appended.
    is_in_doubt: bool,
}

impl Connector {
    fn partition(&self, pending: &Pending) -> Partition {
        self.topic.partition_of(pending.request.key())
    }

    fn attempt(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        let partition = self.partition(pending);
        let route = &mut self.routes[partition.index()];
        let Some(leader) = route.leader else {
            route.channel.close(out);
            route.channel.pause(cx.config().retry_backoff, out);
            return self.ask_for_leaders(cx, out);
        };
        let request = pending.request;
        let body = if is_read(pending) {
            Api::Consume { partition, request }
        } else {
            Api::Produce { partition, record: request }
        };
        route.channel.request(cx, leader, body, self.request_timeout, out);
        route.channel.limit_setup(setup_timeout(self.request_timeout), out);
        if cx.config().acks == Acks::Zero && !is_read(pending) {
            route.channel.expect_nothing(out);
        }
    }

    /// Asks the brokers in turn, because one may be cut off from the controller.
    fn ask_for_leaders(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if !self.metadata.is_idle() {
            return;
        }
        let next =
            self.brokers.iter().position(|broker| !self.fenced.contains(broker)).unwrap_or(0);
        let broker = self.brokers[next];
        self.brokers.rotate_left(next + 1);
        self.asked_at = cx.monotonic();
        self.metadata.request(cx, broker, Api::Metadata, self.request_timeout, out);
        self.metadata.limit_setup(setup_timeout(self.request_timeout), out);
    }

    /// The known leader may be wrong. It stays in use until a broker names another one.
    fn doubt_leader(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if cx.mutant(NO_REFRESH) {
            return;
        }
        self.ask_for_leaders(cx, out);
    }

    fn on_metadata(
        &mut self,
        cx: &mut Cx<'_>,
        image: &Metadata,
        pending: Option<&Pending>,
        out: &mut Out,
    ) {
        let is_fenced = |broker: &NodeId| !image.is_active(*broker);
        self.fenced = self.brokers.iter().copied().filter(is_fenced).collect();
        for partition in self.topic.partitions() {
            let state = image.partition(partition);
            let route = &mut self.routes[partition.index()];
            // A broker with older metadata must not lead the client back (KIP-320).
            if state.leader_epoch < route.leader_epoch {
                continue;
            }
            route.leader_epoch = state.leader_epoch;
            let has_moved = std::mem::replace(&mut route.leader, state.leader) != state.leader;
            if has_moved
                && !route.channel.is_in_flight()
                && let Some(pending) = pending.filter(|own| self.partition(own) == partition)
            {
                self.attempt(cx, pending, out);
            }
        }
    }

    fn on_leader(&mut self, cx: &mut Cx<'_>, heard: Heard, own: &Pending, out: &mut Out) -> Next {
        let error = match heard {
            Heard::Sent | Heard::Response(Api::ProduceResponse(_)) => {
                return Next::Finish(Ending::Ok(Reply::Done));
            }
            Heard::Response(Api::ConsumeResponse { reply, .. }) => {
                return Next::Finish(Ending::Ok(reply));
            }
            Heard::Due => {
                self.attempt(cx, own, out);
                return Next::Wait;
            }
            Heard::Closed => return Next::Wait,
            Heard::Failure { was_sent: false } => return self.back_off(cx, own, out),
            Heard::Response(Api::Error(error)) => Some(error),
            Heard::Response(_) | Heard::Failure { was_sent: true } => None,
        };
        // A leader that is deposed while a record waits answers like one that never appended it.
        self.delivery.is_in_doubt |= error != Some(Error::NotEnoughReplicas);
        self.delivery.failures += 1;
        let config = cx.config();
        let has_no_retry = config.retries.is_some_and(|most| self.delivery.failures > most);
        let has_no_time =
            cx.monotonic() + config.backoff_after(self.delivery.failures) >= self.delivery.deadline;
        if is_read(own) || !(has_no_retry || has_no_time) {
            return self.back_off(cx, own, out);
        }
        let reason = error.map_or("no response", Error::code);
        let ending = if self.delivery.is_in_doubt { Ending::Unknown } else { Ending::Failed };
        Next::Finish(ending(reason))
    }

    fn back_off(&self, cx: &Cx<'_>, pending: &Pending, out: &mut Out) -> Next {
        let pause = cx.config().backoff_after(self.delivery.failures);
        self.routes[self.partition(pending).index()].channel.pause(pause, out);
        Next::Wait
    }
}

/// `socket.connection.setup.timeout.ms` is a third of `request.timeout.ms` by default.
const fn setup_timeout(request_timeout: Duration) -> Duration {
    share(request_timeout, 3)
}

const fn is_read(pending: &Pending) -> bool {
    matches!(pending.request.operation, Operation::Read { .. })
}

impl Router<Server> for Connector {
    fn boot(cx: &Cx<'_>, options: &ClientOptions) -> Self {
        let topic = Topic::new(cx.config(), cx.node_list());
        let route = |partition| Route {
            leader: None,
            leader_epoch: 0,
            channel: Channel::new(Line::Leader(partition)),
        };
        let own_timeout = cx.node_spec().role.client().and_then(|settings| settings.retry);
        let mut brokers = VecDeque::from(topic.brokers.clone());
        if let Some(position) = brokers.iter().position(|broker| Some(*broker) == options.contact) {
            brokers.rotate_left(position);
            if options.keeps_contact {
                brokers.truncate(1);
            }
        }
        Self {
            routes: topic.partitions().map(route).collect(),
            brokers,
            fenced: Vec::new(),
            asked_at: cx.monotonic(),
            topic,
            metadata: Channel::new(Line::Metadata),
            request_timeout: own_timeout.unwrap_or(cx.config().request_timeout),
            delivery_timeout: options.times.client_give_up,
            delivery: Delivery::default(),
        }
    }

    fn send(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        let deadline = cx.monotonic() + self.delivery_timeout;
        self.delivery = Delivery { deadline, failures: 0, is_in_doubt: false };
        let was_abandoned = !self.routes[self.partition(pending).index()].channel.is_idle();
        if was_abandoned || cx.monotonic() >= self.asked_at + cx.config().metadata_max_age {
            self.doubt_leader(cx, out);
        }
        self.attempt(cx, pending, out);
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: Event,
        out: &mut Out,
    ) -> Next {
        let Some(line) = line_of(&event) else { return Next::Wait };
        let Line::Leader(partition) = line else {
            match self.metadata.step(event, out) {
                Some(Heard::Response(Api::MetadataResponse(image))) => {
                    self.on_metadata(cx, &image, pending, out);
                }
                // The brokers that were fenced may be back.
                Some(Heard::Failure { .. }) => self.fenced.clear(),
                _ => {}
            }
            return Next::Wait;
        };
        let Some(heard) = self.routes[partition.index()].channel.step(event, out) else {
            return Next::Wait;
        };
        if matches!(
            heard,
            Heard::Closed | Heard::Failure { .. } | Heard::Response(Api::Error(Error::NotLeader))
        ) {
            self.doubt_leader(cx, out);
        }
        match pending.filter(|own| self.partition(own) == partition) {
            Some(own) => self.on_leader(cx, heard, own, out),
            None => Next::Wait,
        }
    }
}
