//! A broker in a cluster with ZooKeeper: it registers with an ephemeral znode, competes for
//! `/controller`, and obeys the latest controller epoch.

use std::sync::Arc;

use sim_engine::NodeId;

use super::Host;
use super::shutdown::{Handover, Phase};
use crate::kafka::channel::{Caller, line_of};
use crate::kafka::config::share;
use crate::kafka::controller::ZookeeperController;
use crate::kafka::disk::Disk;
use crate::kafka::facts::Fact;
use crate::kafka::message::{Api, Error};
use crate::kafka::metadata::{Metadata, Subject};
use crate::kafka::mutants::OBEY_OLD_CONTROLLER;
use crate::kafka::roles::{KafkaRole, Line};
use crate::kafka::timers::{Alarm, Timer};
use crate::kafka::topic::Topic;
use crate::kafka::{Cx, Event, Out, Zookeeper};
use crate::zab::{Path, Znode};
use crate::znodes::{News, Znodes};

const RESTART: Timer = Timer::Kafka(Alarm::Restart);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct ZookeeperMember {
    znodes: Znodes,
    own_path: Path,
    /// The value of its znode. It increases with each session, like the zxid that Kafka uses.
    broker_epoch: u64,
    /// The latest one in a request.
    controller_epoch: u64,
    stage: Stage,
    /// It has had its znode, in this session or an earlier one.
    has_registered: bool,
    handover: Option<Handover>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Stage {
    Registering,
    /// It has found the znode of its previous incarnation. Kafka exits then, so a start succeeds
    /// only some time after that znode is gone.
    Blocked,
    Registered,
    /// It holds `/controller`, and reads the controller epoch.
    Elected,
    RaisingEpoch(u64),
    Controller(Box<ZookeeperController>),
    /// It has asked ZooKeeper to end its session.
    Closing,
    Closed,
}

fn controller_path() -> Path {
    "/controller".parse().expect("it is a path")
}

/// Kafka's `/controller_epoch` is too long for a key.
fn epoch_path() -> Path {
    "/epoch".parse().expect("it is a path")
}

impl ZookeeperMember {
    pub(super) fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let config = cx.config().zookeeper();
        Self {
            znodes: Znodes::boot(cx, &config, KafkaRole::in_zookeeper, &disk.zookeeper),
            own_path: Path::of(Subject::Broker(cx.id()).key()),
            broker_epoch: 0,
            controller_epoch: 0,
            stage: Stage::Registering,
            has_registered: false,
            handover: None,
        }
    }

    /// The controller epoch in which it is the controller.
    pub(super) fn office(&self) -> Option<u64> {
        if let Stage::Controller(controller) = &self.stage {
            Some(controller.epoch())
        } else {
            None
        }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, host: &mut Host, event: Event, out: &mut Out) {
        match (line_of(&event), &mut self.stage, &mut self.handover) {
            (Some(Line::Control(broker)), Stage::Controller(controller), _) => {
                controller.on_peer(cx, broker, event, out);
            }
            (Some(Line::Lifecycle), _, Some(handover)) => handover.step(cx, host, event, out),
            (Some(_), ..) => {}
            (None, ..) => self.on_event(cx, &host.topic, event, out),
        }
        if self.stage == Stage::Closed {
            host.phase = Phase::Closed;
        }
    }

    pub(super) const fn has_registered(&self) -> bool {
        self.has_registered
    }

    /// Begins a controlled shutdown.
    pub(super) fn leave(&mut self, cx: &mut Cx<'_>, host: &mut Host, out: &mut Out) {
        self.handover = Some(Handover::begin(cx, host, self.broker_epoch, out));
    }

    /// Ends the session, so that the controller need not wait for its expiry.
    pub(super) fn close(&mut self, cx: &mut Cx<'_>, out: &mut Out) -> Phase {
        self.enter(Stage::Closing, out);
        if !self.znodes.is_connected() {
            return Phase::Closed;
        }
        self.znodes.close_session();
        self.znodes.flush(&Zookeeper, cx, &cx.config().zookeeper(), out);
        Phase::Closing
    }

    fn on_event(&mut self, cx: &mut Cx<'_>, topic: &Topic, event: Event, out: &mut Out) {
        if let Event::Timer(Timer::Kafka(alarm)) = event
            && let Stage::Controller(controller) = &mut self.stage
        {
            controller.on_alarm(cx, alarm, &mut self.znodes, out);
            self.advance(cx, out);
        }
        if matches!(event, Event::Started)
            || self.stage == Stage::Blocked && matches!(event, Event::Timer(RESTART))
        {
            self.start_over(cx, out);
        }
        let config = cx.config().zookeeper();
        if let Some(event) = Zookeeper::event(event)
            && let Some(news) = self.znodes.step(&Zookeeper, cx, &config, event, out)
        {
            self.on_news(cx, topic, news, out);
            self.advance(cx, out);
        }
        self.znodes.flush(&Zookeeper, cx, &config, out);
    }

    fn advance(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if let Stage::Controller(controller) = &mut self.stage {
            controller.advance(cx, &mut self.znodes, out);
        }
    }

    fn enter(&mut self, stage: Stage, out: &mut Out) {
        if let Stage::Controller(controller) = std::mem::replace(&mut self.stage, stage) {
            controller.resign(out);
        }
    }

    fn start_over(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        self.enter(Stage::Registering, out);
        self.broker_epoch = cx.nonce();
        self.znodes.create_ephemeral(self.own_path, self.broker_epoch.cast_signed());
    }

    fn on_news(&mut self, cx: &mut Cx<'_>, topic: &Topic, news: News, out: &mut Out) {
        match (&mut self.stage, news) {
            (Stage::Closing, News::SessionExpired) => self.stage = Stage::Closed,
            (_, News::SessionExpired) => self.start_over(cx, out),
            (
                Stage::Registering | Stage::Blocked | Stage::Registered,
                News::Written(path) | News::Changed(path),
            ) => {
                self.znodes.watch(path);
            }
            (Stage::Registering, News::Read(_, znode)) => self.on_own_znode(znode),
            (Stage::Blocked, News::Read(_, None)) => {
                out.set_timer(RESTART, share(cx.config().zookeeper_session_timeout, 3));
            }
            (Stage::Registered, News::Read(path, znode)) if path == controller_path() => {
                self.on_controller_znode(cx.id(), znode);
            }
            (Stage::Elected, News::Read(path, znode)) if path == epoch_path() => {
                let epoch = znode.map_or(1, |znode| znode.value + 1);
                self.znodes.write(path, epoch, znode.map(|znode| znode.version));
                self.stage = Stage::RaisingEpoch(epoch.cast_unsigned());
            }
            (&mut Stage::RaisingEpoch(epoch), News::Written(path)) if path == epoch_path() => {
                out.emit_now(Fact::ControllerElected { controller_epoch: epoch });
                let controller = ZookeeperController::new(epoch, topic, &mut self.znodes);
                self.stage = Stage::Controller(Box::new(controller));
            }
            (Stage::Controller(controller), News::Read(path, znode)) => {
                if let Some(subject) = Subject::with_key(path.key, topic) {
                    controller.on_read(subject, znode);
                }
            }
            (Stage::Controller(controller), News::Changed(_)) => {
                controller.watch_brokers(&mut self.znodes);
            }
            _ => {}
        }
    }

    fn on_own_znode(&mut self, znode: Option<Znode>) {
        match znode {
            None => self.znodes.create_ephemeral(self.own_path, self.broker_epoch.cast_signed()),
            Some(znode) if self.znodes.owns(znode) => {
                self.stage = Stage::Registered;
                self.has_registered = true;
                self.znodes.watch(controller_path());
            }
            Some(_) => self.stage = Stage::Blocked,
        }
    }

    fn on_controller_znode(&mut self, id: NodeId, znode: Option<Znode>) {
        match znode {
            None => self.znodes.create_ephemeral(controller_path(), id.number().into()),
            Some(znode) if self.znodes.owns(znode) => {
                self.stage = Stage::Elected;
                self.znodes.read(epoch_path());
            }
            Some(_) => {}
        }
    }

    pub(super) fn on_request(
        &mut self,
        cx: &mut Cx<'_>,
        host: &mut Host,
        caller: Caller,
        request: Api,
        out: &mut Out,
    ) {
        match request {
            Api::AlterPartition(_) | Api::ControlledShutdown { .. } | Api::ElectLeaders(_) => {
                let Stage::Controller(controller) = &mut self.stage else {
                    return caller.refuse(Error::NotController(None), out);
                };
                controller.on_request(caller, &request, &mut self.znodes);
                self.advance(cx, out);
                self.znodes.flush(&Zookeeper, cx, &cx.config().zookeeper(), out);
            }
            Api::LeaderAndIsr { broker_epoch, .. } if broker_epoch < self.broker_epoch => {
                caller.refuse(Error::StaleBrokerEpoch, out);
            }
            Api::LeaderAndIsr { controller_epoch, .. } if self.is_stale(cx, controller_epoch) => {
                let controller = caller.node();
                let latest = self.controller_epoch;
                out.emit_now(Fact::StaleControllerRefused { controller, controller_epoch, latest });
                caller.refuse(Error::StaleControllerEpoch, out);
            }
            Api::LeaderAndIsr { controller_epoch, image, .. } => {
                self.obey(host, caller, controller_epoch, image, out);
            }
            _ => {}
        }
    }

    fn is_stale(&self, cx: &Cx<'_>, controller_epoch: u64) -> bool {
        if cx.mutant(OBEY_OLD_CONTROLLER) {
            return false;
        }
        controller_epoch < self.controller_epoch
    }

    fn obey(
        &mut self,
        host: &mut Host,
        caller: Caller,
        controller_epoch: u64,
        image: Arc<Metadata>,
        out: &mut Out,
    ) {
        self.controller_epoch = controller_epoch;
        host.controller = Some(caller.node());
        host.image = image;
        caller.respond(Api::LeaderAndIsrResponse { controller_epoch }, out);
    }
}
