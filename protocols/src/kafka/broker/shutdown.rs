//! The orderly stop of a broker (`BrokerServer.shutdown`, `KafkaServer.shutdown`): it leaves each
//! ISR, syncs its logs, and exits.

use sim_engine::{Duration, Ticket};

use super::{Broker, Host, Membership, Turn};
use crate::kafka::channel::{Channel, Heard};
use crate::kafka::disk::Delta;
use crate::kafka::facts::Fact;
use crate::kafka::message::Api;
use crate::kafka::roles::Line;
use crate::kafka::timers::{Alarm, Timer};
use crate::kafka::{Cx, Event, Out};

pub(super) const DEADLINE: Timer = Timer::Kafka(Alarm::Shutdown);
/// How long a broker waits for the permission of a KRaft controller.
const KRAFT_PATIENCE: Duration = Duration::secs(300);
/// `controlled.shutdown.max.retries`
const ZOOKEEPER_ATTEMPTS: u8 = 3;

/// The life of a broker (`BrokerState`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Phase {
    /// It follows leaders, but accepts no connection until KRaft has unfenced it.
    Starting,
    Running,
    /// It serves until the controller has moved its partitions.
    Leaving,
    /// It has nothing more to wait for, and closes its logs in this step.
    Released,
    /// The logs are being synced.
    Flushing(Ticket),
    /// It ends its session with ZooKeeper.
    Closing,
    /// It exits in this step.
    Closed,
}

impl Phase {
    pub(super) const fn is_serving(self) -> bool {
        matches!(self, Self::Running | Self::Leaving)
    }

    pub(super) const fn has_logs_open(self) -> bool {
        matches!(self, Self::Starting | Self::Running | Self::Leaving)
    }
}

impl Host {
    /// Ends a controlled shutdown that the controller has not completed.
    pub(super) fn stop_waiting(&mut self, out: &mut Out) {
        out.emit_now(Fact::HandoverFailed);
        self.phase = Phase::Released;
    }
}

impl Broker {
    pub(super) fn begin_shutdown(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if !matches!(self.host.phase, Phase::Starting | Phase::Running) {
            return;
        }
        let has_started = match &self.membership {
            Membership::Kraft(_) => self.host.phase == Phase::Running,
            Membership::Zookeeper(member) => member.has_registered(),
        };
        if !has_started || !cx.config().controlled_shutdown {
            self.host.phase = Phase::Released;
            return;
        }
        self.host.phase = Phase::Leaving;
        out.emit_now(Fact::HandoverBegan);
        match &mut self.membership {
            Membership::Kraft(lifecycle) => {
                out.set_timer(DEADLINE, KRAFT_PATIENCE);
                lifecycle.report_soon(cx, &self.host, out);
            }
            Membership::Zookeeper(member) => member.leave(cx, &mut self.host, out),
        }
    }

    pub(super) fn on_deadline(&mut self, out: &mut Out) {
        match self.host.phase {
            Phase::Leaving => self.host.stop_waiting(out),
            Phase::Closing => self.host.phase = Phase::Closed,
            _ => {}
        }
    }

    /// Does what the phase demands at the end of a step.
    pub(super) fn advance_shutdown(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        match self.host.phase {
            Phase::Released => self.close_logs(cx, out),
            Phase::Closed => {
                out.emit_now(Fact::LogsClosed);
                out.halt();
            }
            _ => {}
        }
    }

    fn close_logs(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        let mut turn = Turn { cx, host: &mut self.host, out };
        for replica in &mut self.replicas {
            replica.stop(&mut turn);
        }
        self.checkpoint(out);
        let marker = Delta::CleanStop(self.host.broker_epoch);
        self.host.phase = Phase::Flushing(out.persist_in_background(&mut self.host.disk, marker));
    }

    pub(super) fn on_logs_closed(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        self.host.phase = match &mut self.membership {
            Membership::Kraft(_) => Phase::Closed,
            Membership::Zookeeper(member) => member.close(cx, out),
        };
        // ZooKeeper may never answer.
        out.set_timer(DEADLINE, cx.config().zookeeper_session_timeout);
    }
}

/// With ZooKeeper, the requests for a controlled shutdown (`KafkaServer.controlledShutdown`).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Handover {
    channel: Channel,
    broker_epoch: u64,
    attempts: u8,
}

impl Handover {
    pub(super) fn begin(
        cx: &mut Cx<'_>,
        host: &mut Host,
        broker_epoch: u64,
        out: &mut Out,
    ) -> Self {
        let mut handover =
            Self { channel: Channel::new(Line::Lifecycle), broker_epoch, attempts: 0 };
        handover.ask(cx, host, out);
        handover
    }

    fn ask(&mut self, cx: &mut Cx<'_>, host: &mut Host, out: &mut Out) {
        self.attempts += 1;
        let Some(controller) = host.controller else { return self.back_off(cx, host, out) };
        let request = Api::ControlledShutdown { broker_epoch: self.broker_epoch };
        let config = cx.config();
        self.channel.request(cx, controller, request, config.broker_request_timeout, out);
        self.channel.limit_setup(config.setup_limit(config.controller_socket_timeout), out);
    }

    fn back_off(&mut self, cx: &Cx<'_>, host: &mut Host, out: &mut Out) {
        if self.attempts < ZOOKEEPER_ATTEMPTS {
            self.channel.pause(cx.config().controlled_shutdown_backoff, out);
        } else {
            host.stop_waiting(out);
        }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, host: &mut Host, event: Event, out: &mut Out) {
        let heard = self.channel.step(cx, event, out);
        if host.phase != Phase::Leaving {
            return;
        }
        match heard {
            Some(Heard::Response(Api::ControlledShutdownResponse { still_leads: false })) => {
                host.phase = Phase::Released;
            }
            Some(Heard::Response(_) | Heard::Failure { .. }) => self.back_off(cx, host, out),
            Some(Heard::Due) => self.ask(cx, host, out),
            Some(Heard::Sent | Heard::Closed) | None => {}
        }
    }
}
