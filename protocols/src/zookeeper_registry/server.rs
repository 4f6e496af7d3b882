//! A ZooKeeper server, or an instance with its session.

use sim_engine::{Meaning, Node, NodeView, Standing};

use super::config::ZookeeperRegistryConfig;
use super::facts::Fact;
use super::mutants::{NO_REGISTER_AFTER_EXPIRY, TRUSTS_OLD_ZNODE};
use super::{Cx, Event, Lookups, Out, Zookeeper, in_zookeeper, service, waits};
use crate::embedded::Embedded;
use crate::kit::{ClientOptions, ClientTimes, Only, READ, Service};
use crate::registry::{self, Admin, INSTANCE_STANDING, RegistryRole};
use crate::zab::{self, Path, ZabNode};
use crate::znodes::{News, Znodes};

/// A server or an instance.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Process(Kind);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Kind {
    Server(Embedded<ZabNode>),
    Instance(Instance),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Instance {
    znodes: Znodes,
    path: Path,
    is_stopping: bool,
}

impl Instance {
    /// The create fails if the znode exists, so the watch that follows shows whose it is.
    fn register(&mut self) {
        self.znodes.write(service(), 0, None);
        self.znodes.create_ephemeral(self.path, 0);
        self.znodes.watch(self.path);
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        let config = cx.config().zookeeper();
        if matches!(event, Event::Started) {
            out.emit(Fact::Registry(registry::Fact::registering(cx)));
            self.register();
        }
        if matches!(event, Event::Admin(Admin::Stop | Admin::Leave)) {
            self.is_stopping = true;
            out.emit(Fact::Registry(registry::Fact::Deregistering));
            self.znodes.close_session();
        }
        let event = Zookeeper::event(event);
        let news = event.and_then(|event| self.znodes.step(&Zookeeper, cx, &config, event, out));
        // Without a connection, the znode stays until the session expires.
        if self.is_stopping && !self.znodes.is_connected() {
            return out.halt();
        }
        if let Some(news) = news
            && !self.is_stopping
        {
            self.on_news(cx, &news, out);
        }
        self.znodes.flush(&Zookeeper, cx, &config, out);
    }

    fn on_news(&mut self, cx: &Cx<'_>, news: &News, out: &mut Out) {
        match *news {
            News::Read(_, Some(znode))
                if self.znodes.owns(znode) || cx.mutant(TRUSTS_OLD_ZNODE) =>
            {
                out.emit(Fact::Registry(registry::Fact::Registered));
            }
            News::Read(_, Some(_)) => out.emit(Fact::OldZnodeFound),
            News::Changed(_) if cx.mutant(TRUSTS_OLD_ZNODE) => {}
            News::Changed(_) | News::SessionExpired if cx.mutant(NO_REGISTER_AFTER_EXPIRY) => {}
            News::Read(_, None) | News::Changed(_) | News::SessionExpired => self.register(),
            News::Written(_) | News::Children(_) => {}
        }
    }
}

impl Process {
    pub(super) fn zookeeper_server(&self) -> Option<&ZabNode> {
        if let Kind::Server(server) = &self.0 { Some(&server.node) } else { None }
    }
}

impl Service for Process {
    type Config = ZookeeperRegistryConfig;
    type Role = RegistryRole;
    type Message = zab::Message;
    type Port = zab::Port;
    type Timer = zab::Alarm;
    type Durable = zab::Durable;
    type Command = Only<READ>;
    type Admin = Admin;
    type Fact = Fact;
    type Router = Lookups;

    fn client(cx: &Cx<'_>) -> ClientOptions {
        let limit = cx.config().client_give_up;
        ClientTimes { client_retry: limit, client_give_up: limit }.into()
    }

    fn boot(cx: &Cx<'_>, disk: &zab::Durable) -> Self {
        let config = cx.config().zookeeper();
        if matches!(cx.node_spec().role, RegistryRole::Server {}) {
            return Self(Kind::Server(Embedded::boot(cx, &config, in_zookeeper, disk)));
        }
        let number = registry::number(cx.node_list(), cx.id());
        Self(Kind::Instance(Instance {
            znodes: Znodes::boot(cx, &config, in_zookeeper, disk),
            path: Path { child: Some(number.into()), ..service() },
            is_stopping: false,
        }))
    }

    fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        match (&mut self.0, event) {
            (Kind::Instance(instance), event) => instance.step(cx, event, out),
            (Kind::Server(_), Event::Admin(Admin::Stop | Admin::Leave)) => out.halt(),
            (Kind::Server(server), event) => {
                if let Some(event) = Zookeeper::event(event) {
                    server.step(&Zookeeper, cx, &cx.config().zookeeper(), event, out);
                }
            }
        }
        out.revise_waits(|wait| waits::of_zookeeper(cx.config(), wait));
    }

    fn reread(&mut self, disk: &zab::Durable) {
        if let Kind::Server(server) = &mut self.0 {
            server.node.reread(disk);
        }
    }

    fn standing(&self) -> Standing {
        self.zookeeper_server().map_or(INSTANCE_STANDING, Node::standing)
    }

    fn view(&self) -> NodeView {
        self.zookeeper_server().map(Node::view).unwrap_or_default()
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.zookeeper_server().map(Node::meanings).unwrap_or_default()
    }
}
