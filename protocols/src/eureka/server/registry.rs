//! A server: how it starts, what it forwards, and its cache (`PeerAwareInstanceRegistryImpl`,
//! `ResponseCacheImpl`).

use sim_engine::{Duration, Meaning, NodeId, RoleClass, Row, Standing};

use super::leases::Leases;
use super::peers::Peer;
use crate::eureka::config::Start;
use crate::eureka::facts::Fact;
use crate::eureka::message::{Action, Alarm, Message, Task};
use crate::eureka::requests::{Call, Ended, Transport};
use crate::eureka::{Cx, Event, Out};
use crate::kit::to_u64;
use crate::registry::{Admin, announce, servers};

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::eureka) struct Server {
    /// Set until it opens for traffic.
    start: Option<SyncUp>,
    /// How many more leases it had at that time than it expected.
    pub(in crate::eureka) uncounted: u64,
    pub(in crate::eureka) leases: Leases,
    /// The answer to fetches, which lags behind the leases.
    pub(in crate::eureka) cache: Vec<NodeId>,
    allows_access: bool,
    peers: Vec<Peer>,
}

/// The attempts to copy the registry of a peer.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct SyncUp {
    attempts: u16,
    transport: Transport,
}

const fn concerns_copy(event: &Event) -> bool {
    matches!(
        event,
        Event::Started
            | Event::Timer(Alarm::Fetch | Alarm::Request)
            | Event::Message { message: Message::Applications { .. }, .. }
    )
}

impl Server {
    pub(super) fn new(cx: &Cx<'_>) -> Self {
        Self {
            start: Some(SyncUp { attempts: 0, transport: Transport::new(cx) }),
            uncounted: 0,
            leases: Leases::default(),
            cache: Vec::new(),
            allows_access: cx.config().start == Start::SpringCloud,
            peers: servers(cx.node_list()).filter(|id| *id != cx.id()).map(Peer::new).collect(),
        }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        if matches!(event, Event::Started | Event::Timer(Alarm::Recount)) {
            out.set_timer(Alarm::Recount, cx.config().recount_interval);
            self.leases.recount(cx.config());
        }
        // Spring Cloud copies in a thread of its own (`EurekaServerInitializerConfiguration`).
        let serves_early = cx.config().start == Start::SpringCloud;
        if serves_early && matches!(event, Event::Started) {
            out.set_timer_between(Alarm::Cache, Duration::ZERO, cx.config().cache_interval);
        }
        let is_for_start = self.start.is_some() && (!serves_early || concerns_copy(&event));
        match event {
            Event::Admin(Admin::Stop | Admin::Leave) => return out.halt(),
            event if is_for_start => self.copy_registry(cx, event, out),
            Event::Timer(alarm) => self.on_timer(cx, alarm, out),
            Event::Message { from, message } => self.on_message(cx, from, message, out),
            _ => {}
        }
        if self.start.is_none() {
            self.leases.update_preservation(cx.config(), out);
        }
    }

    fn copy_registry(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        let start = self.start.as_mut().expect("it is starting");
        let is_attempt_due = matches!(event, Event::Started | Event::Timer(Alarm::Fetch));
        let ended = if !is_attempt_due {
            start.transport.step(cx, event, out)
        } else if start.attempts < cx.config().sync_retries {
            start.attempts += 1;
            out.set_timer(Alarm::Fetch, cx.config().sync_retry_wait);
            start.transport.call(cx, Call::Fetch, out)
        } else {
            Some(Ended::Failed)
        };
        let is_last_attempt = start.attempts == cx.config().sync_retries;
        let count = match ended {
            Some(Ended::Fetched { server, instances }) if !instances.is_empty() => {
                // Each copy gets a new lease, also that of a dead instance.
                for &instance in &instances {
                    if !self.leases.has(instance) {
                        self.leases.apply(cx, Task { instance, action: Action::Register }, out);
                    }
                }
                out.emit(Fact::RegistryCopied { peer: server });
                self.allows_access = true;
                to_u64(instances.len())
            }
            // `InstanceRegistry.openForTraffic` passes 1 for 0, so it neither waits nor stays at 0.
            Some(_) if is_last_attempt && cx.config().start == Start::SpringCloud => {
                out.emit(Fact::NothingCopied);
                1
            }
            Some(_) if is_last_attempt => {
                // An empty list would make clients forget all instances.
                let wait = cx.config().wait_when_empty;
                out.emit(Fact::StartedEmpty { wait });
                out.set_timer(Alarm::AllowAccess, wait);
                0
            }
            _ => return,
        };
        self.open_for_traffic(cx, count, out);
    }

    fn open_for_traffic(&mut self, cx: &Cx<'_>, count: u64, out: &mut Out) {
        let config = cx.config();
        self.start = None;
        self.leases.set_expected(count);
        self.uncounted = self.leases.size().saturating_sub(count);
        if config.start == Start::Netflix {
            self.refresh_cache(out);
        }
        out.set_timer(Alarm::Window, config.renewal_window);
        // Real processes do not start together, so their periods are out of step.
        out.set_timer_between(Alarm::Eviction, Duration::ZERO, config.eviction_interval);
        if config.start == Start::Netflix {
            out.set_timer_between(Alarm::Cache, Duration::ZERO, config.cache_interval);
        }
    }

    fn refresh_cache(&mut self, out: &mut Out) {
        let current = self.leases.instances().collect();
        announce(&mut self.cache, current, |fact| out.emit(Fact::Registry(fact)));
    }

    fn on_timer(&mut self, cx: &mut Cx<'_>, alarm: Alarm, out: &mut Out) {
        let config = cx.config();
        match alarm {
            Alarm::AllowAccess => self.allows_access = true,
            Alarm::Window => {
                out.set_timer(alarm, config.renewal_window);
                self.leases.end_window(out);
            }
            // Evictions are not forwarded: each server judges the leases by itself.
            Alarm::Eviction => {
                out.set_timer(alarm, config.eviction_interval);
                self.leases.evict(cx, out);
            }
            Alarm::Cache => {
                out.set_timer(alarm, config.cache_interval);
                self.refresh_cache(out);
            }
            Alarm::Batch(number) => self.peer(NodeId::new(number)).on_timer(cx, out),
            _ => {}
        }
    }

    fn peer(&mut self, id: NodeId) -> &mut Peer {
        self.peers.iter_mut().find(|peer| peer.id == id).expect("all other servers are peers")
    }

    fn on_message(&mut self, cx: &Cx<'_>, from: NodeId, message: Message, out: &mut Out) {
        if let Some((id, action)) = message.action() {
            return self.on_action(cx, id, Task { instance: from, action }, out);
        }
        match message {
            Message::Fetch { id } if self.allows_access => {
                out.send(from, Message::Applications { id, instances: self.cache.clone() });
            }
            Message::Fetch { id } => {
                let wait = cx.config().wait_when_empty.as_millis();
                out.explain(|| Meaning::BlockedBy {
                    rule: "a server that has started empty refuses fetches for a while".to_owned(),
                    setting: format!("waitTimeInMsWhenSyncEmpty {wait}"),
                });
                out.send(from, Message::Forbidden { id });
            }
            // What a peer has forwarded goes no further.
            Message::Batch { id, tasks } => {
                let mut missing = Vec::new();
                for task in tasks {
                    if !self.leases.apply(cx, task, out) && task.action == Action::Renew {
                        missing.push(task.instance);
                    }
                }
                out.send(from, Message::BatchReply { id, missing });
            }
            Message::BatchReply { id, missing } => self.peer(from).on_reply(cx, id, &missing, out),
            _ => {}
        }
    }

    /// The reply waits for no peer, so each side of a partition accepts registrations.
    fn on_action(&mut self, cx: &Cx<'_>, id: u64, task: Task, out: &mut Out) {
        let instance = task.instance;
        if !self.leases.apply(cx, task, out) {
            return out.send(instance, Message::NotFound { id });
        }
        if task.action == Action::Renew {
            out.emit(Fact::LeaseRenewed { instance });
        }
        out.send(instance, Message::Done { id });
        for peer in &mut self.peers {
            peer.forward(cx, task, out);
        }
    }

    pub(super) fn standing(&self) -> Standing {
        let (role, class, epoch) = match self.start {
            Some(_) => ("starting", RoleClass::Candidate, 0),
            None if self.leases.is_preserving() => ("self-preservation", RoleClass::Follower, 2),
            None => ("serving", RoleClass::Follower, 1),
        };
        Standing { role, class, leads: false, epoch }
    }

    pub(super) fn rows(&self) -> Vec<Row> {
        self.leases.rows()
    }
}
