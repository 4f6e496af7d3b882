//! A producer and a consumer: they find the leader of a partition and repeat failed requests
//! (`Sender`).

mod brokers;
mod leaders;

use sim_engine::{Duration, Ending, Instant, NodeId, Operation, Reply, Wait};

use self::brokers::Brokers;
use self::leaders::Leaders;
use super::channel::{Heard, line_of};
use super::config::Acks;
use super::message::{Api, Error};
use super::metadata::Metadata;
use super::roles::Line;
use super::server::Server;
use super::timers::{Alarm, Timer, time_until};
use super::topic::{Partition, Topic};
use super::{Cx, Event, Out, waits};
use crate::kit::{ClientOptions, Next, Pending, Router, wait_for_reply, wait_to_retry};

const POLL: Timer = Timer::Kafka(Alarm::Poll);

/// The state of a client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Connector {
    topic: Topic,
    brokers: Brokers,
    leaders: Leaders,
    delivery_timeout: Duration,
    delivery: Delivery,
    /// The time for which the timer `poll` is set.
    polls_at: Option<Instant>,
}

/// The attempts for the latest operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct Delivery {
    partition: Partition,
    deadline: Instant,
    /// The broker that has the current attempt.
    sent_to: Option<NodeId>,
    /// The end of the pause after the last one.
    not_before: Instant,
    failures: u64,
    /// One of them may have been appended.
    is_in_doubt: bool,
}

impl Connector {
    /// Sends what is due, metadata first, and sets the timer for what is not.
    fn poll(&mut self, cx: &mut Cx<'_>, pending: Option<&Pending>, out: &mut Out) {
        let now = cx.monotonic();
        let unsent = if self.delivery.sent_to.is_none() { pending } else { None };
        let leader = self.leaders.of(self.delivery.partition);
        if unsent.is_some() && leader.is_none() {
            self.leaders.want();
        }
        if self.leaders.due(cx).is_some_and(|due| due <= now)
            && let Some(broker) = self.brokers.least_loaded(cx)
        {
            self.leaders.asked = Some(broker);
            self.brokers.request(cx, broker, Api::Metadata, out);
        }
        if let Some((own, leader)) = unsent.zip(leader)
            && self.delivery.not_before <= now
            && self.brokers.is_ready(cx, leader)
        {
            self.attempt(cx, own, leader, out);
        }
        let own_pauses = self.leaders.due(cx).into_iter().chain([self.delivery.not_before]);
        let next = own_pauses.chain(self.brokers.pauses()).filter(|at| *at > now).min();
        if let Some(at) = next.filter(|at| self.polls_at.is_none_or(|set| *at < set)) {
            self.polls_at = Some(at);
            out.set_timer(POLL, time_until(cx, at));
        }
    }

    fn attempt(&mut self, cx: &mut Cx<'_>, pending: &Pending, leader: NodeId, out: &mut Out) {
        let partition = self.delivery.partition;
        let request = pending.request;
        let body = if is_read(pending) {
            Api::Consume { partition, request }
        } else {
            Api::Produce { partition, record: request }
        };
        self.delivery.sent_to = Some(leader);
        self.brokers.request(cx, leader, body, out);
        if cx.config().acks == Acks::Zero && !is_read(pending) {
            self.brokers.channel(leader).expect_nothing(out);
        }
    }

    fn on_broker(
        &mut self,
        cx: &Cx<'_>,
        broker: NodeId,
        heard: Heard,
        pending: Option<&Pending>,
        out: &mut Out,
    ) -> Next {
        if matches!(
            heard,
            Heard::Closed | Heard::Failure { .. } | Heard::Response(Api::Error(Error::NotLeader))
        ) {
            self.leaders.doubt(cx);
        }
        if self.leaders.asked == Some(broker) {
            match heard {
                Heard::Response(Api::MetadataResponse(image)) if image.has_live_broker() => {
                    self.on_metadata(cx, &image, out);
                }
                _ => self.leaders.note_failure(cx),
            }
        } else if self.delivery.sent_to.take_if(|leader| *leader == broker).is_some()
            && let Some(own) = pending
        {
            return self.on_leader(cx, heard, own);
        }
        Next::Wait
    }

    fn on_metadata(&mut self, cx: &Cx<'_>, image: &Metadata, out: &mut Out) {
        if self.leaders.is_bootstrapping() {
            self.brokers.end_bootstrap(out);
        }
        let old_leader = self.leaders.of(self.delivery.partition);
        self.brokers.list(image);
        self.leaders.update(cx, &self.topic, image);
        if self.leaders.of(self.delivery.partition) == old_leader {
            return;
        }
        // A record that has not left goes to the new leader without a pause.
        self.delivery.not_before = cx.monotonic();
        if let Some(broker) = self.delivery.sent_to
            && !self.brokers.channel(broker).is_in_flight()
        {
            self.brokers.channel(broker).close(out);
            self.delivery.sent_to = None;
        }
    }

    fn on_leader(&mut self, cx: &Cx<'_>, heard: Heard, own: &Pending) -> Next {
        let error = match heard {
            Heard::Sent | Heard::Response(Api::ProduceResponse(_)) => {
                return Next::Finish(Ending::Ok(Reply::Done));
            }
            Heard::Response(Api::ConsumeResponse { reply, .. }) => {
                return Next::Finish(Ending::Ok(reply));
            }
            Heard::Due | Heard::Closed | Heard::Failure { was_sent: false } => return Next::Wait,
            Heard::Response(Api::Error(error)) => Some(error),
            Heard::Response(_) | Heard::Failure { was_sent: true } => None,
        };
        // A leader that is deposed while a record waits answers like one that never appended it.
        self.delivery.is_in_doubt |= error != Some(Error::NotEnoughReplicas);
        self.delivery.failures += 1;
        let config = cx.config();
        self.delivery.not_before = cx.monotonic() + config.backoff_after(self.delivery.failures);
        let has_no_retry = config.retries.is_some_and(|most| self.delivery.failures > most);
        let has_no_time = self.delivery.not_before >= self.delivery.deadline;
        if is_read(own) || !(has_no_retry || has_no_time) {
            return Next::Wait;
        }
        let reason = error.map_or("no response", Error::code);
        let ending = if self.delivery.is_in_doubt { Ending::Unknown } else { Ending::Failed };
        Next::Finish(ending(reason))
    }
}

const fn is_read(pending: &Pending) -> bool {
    matches!(pending.request.operation, Operation::Read { .. })
}

impl Router<Server> for Connector {
    fn boot(cx: &Cx<'_>, options: &ClientOptions) -> Self {
        let topic = Topic::new(cx.config(), cx.node_list());
        let own_timeout = cx.node_spec().role.client().and_then(|settings| settings.retry);
        let request_timeout = own_timeout.unwrap_or(cx.config().request_timeout);
        Self {
            brokers: Brokers::new(&topic.brokers, options, request_timeout),
            leaders: Leaders::new(&topic),
            topic,
            delivery_timeout: options.times.client_give_up,
            delivery: Delivery::default(),
            polls_at: None,
        }
    }

    fn send(&mut self, cx: &mut Cx<'_>, pending: &Pending, out: &mut Out) {
        // A connection has one request at a time, so it ends with one that was given up.
        if let Some(broker) = self.delivery.sent_to {
            self.brokers.disconnect(cx, broker, out);
            self.leaders.doubt(cx);
        }
        self.delivery = Delivery {
            partition: self.topic.partition_of(pending.request.key()),
            deadline: cx.monotonic() + self.delivery_timeout,
            ..Delivery::default()
        };
        self.poll(cx, Some(pending), out);
    }

    fn wait(&self, cx: &Cx<'_>, timer: Timer) -> Option<Wait> {
        let config = cx.config();
        match timer {
            Timer::Kafka(Alarm::GiveUp) => {
                let leader = self.delivery.sent_to.or(self.leaders.of(self.delivery.partition));
                let wait = leader.map_or_else(waits::leader, wait_for_reply);
                Some(wait.by_millis("delivery.timeout.ms", self.delivery_timeout))
            }
            POLL if self.brokers.pauses().any(|end| Some(end) == self.polls_at) => {
                Some(wait_to_retry().by_millis("reconnect.backoff.ms", config.reconnect_backoff))
            }
            POLL => Some(wait_to_retry().by_millis("retry.backoff.ms", config.retry_backoff)),
            _ => None,
        }
    }

    fn on_event(
        &mut self,
        cx: &mut Cx<'_>,
        pending: Option<&Pending>,
        event: Event,
        out: &mut Out,
    ) -> Next {
        let next = match (line_of(&event), event) {
            (Some(Line::Broker(broker)), event) => {
                let Some(heard) = self.brokers.step(cx, broker, event, out) else {
                    return Next::Wait;
                };
                self.on_broker(cx, broker, heard, pending, out)
            }
            (_, Event::Timer(POLL)) => {
                self.polls_at = None;
                Next::Wait
            }
            _ => return Next::Wait,
        };
        let pending = if matches!(next, Next::Wait) { pending } else { None };
        self.poll(cx, pending, out);
        next
    }
}
