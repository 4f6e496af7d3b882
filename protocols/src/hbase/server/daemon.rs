//! The process of a master or a RegionServer: how it starts, and the four reasons to abort.

use super::master::Master;
use super::region_server::RegionServer;
use super::turn::{Dfs, Input, RESEND, Turn};
use crate::hbase::disk::Disk;
use crate::hbase::facts::Fact;
use crate::hbase::message::{Call, Message, Return};
use crate::hbase::mutants::DEAD_SERVER_GOES_ON;
use crate::hbase::roles::{HbaseRole, Port};
use crate::hbase::state::ServerName;
use crate::hbase::timers::{Alarm, Timer};
use crate::hbase::{Cx, Event, Out, Zookeeper};
use crate::znodes::{News, Znodes};

const RESTART: Timer = Timer::Hbase(Alarm::Restart);

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Daemon {
    pub(super) process: Process,
    dfs: Dfs,
    znodes: Znodes,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Process {
    Master(Master),
    RegionServer(RegionServer),
    Stopped,
}

const fn is_of_zookeeper(event: &Event) -> bool {
    match event {
        Event::LinkUp(link) | Event::LinkDown { link, .. } | Event::Received { link, .. } => {
            matches!(link.port, Port::Zookeeper(_))
        }
        Event::Started | Event::Timer(Timer::Zookeeper(_)) => true,
        _ => false,
    }
}

impl Daemon {
    pub(super) fn boot(cx: &Cx<'_>, disk: &Disk) -> Self {
        let config = cx.config().zookeeper();
        let znodes = Znodes::boot(cx, &config, HbaseRole::in_zookeeper, &disk.zookeeper);
        Self { process: Process::Stopped, dfs: Dfs::default(), znodes }
    }

    pub(super) fn step(&mut self, cx: &mut Cx<'_>, event: Event, out: &mut Out) {
        let config = cx.config().zookeeper();
        if matches!(event, Event::Started | Event::Timer(RESTART))
            && self.process == Process::Stopped
        {
            self.start(cx, out);
        }
        let input = match event {
            Event::Timer(RESEND) => return self.dfs.send(cx, out),
            Event::Message { message: Message::Return { serial, result }, .. } => {
                self.dfs.on_return(serial, result, out)
            }
            event if is_of_zookeeper(&event) => Zookeeper::event(event)
                .and_then(|event| self.znodes.step(&Zookeeper, cx, &config, event, out))
                .map(Input::Zookeeper),
            event => Some(Input::Event(event)),
        };
        if let Some(input) = input {
            self.on_input(cx, input, out);
        }
        self.dfs.flush(cx, out);
        self.znodes.flush(&Zookeeper, cx, &config, out);
    }

    fn start(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        self.dfs = Dfs::new(ServerName::of_nonce(cx.nonce()));
        self.process = match cx.node_spec().role {
            HbaseRole::Master {} => Process::Master(Master::default()),
            _ => Process::RegionServer(RegionServer::default()),
        };
        self.on_input(cx, Input::Event(Event::Started), out);
    }

    fn on_input(&mut self, cx: &Cx<'_>, input: Input, out: &mut Out) {
        match input {
            Input::Zookeeper(News::SessionExpired)
            | Input::Event(Event::Message { message: Message::YouAreDead(_), .. })
                if cx.mutant(DEAD_SERVER_GOES_ON)
                    && matches!(self.process, Process::RegionServer(_)) => {}
            // This also follows the other aborts, so each process has a session of its own.
            Input::Zookeeper(News::SessionExpired) => {
                self.abort(Fact::SessionExpired, out);
                out.set_timer(RESTART, cx.config().restart_delay);
            }
            Input::Returned(Call::CreateWal, Return::Refused) => self.abort(Fact::RollRefused, out),
            // `AbstractWALRoller.run`.
            Input::Returned(Call::CreateWal, Return::Failed) => self.abort(Fact::RollFailed, out),
            Input::Event(Event::Message { message: Message::YouAreDead(server), .. })
                if server == self.dfs.caller =>
            {
                self.abort(Fact::ReportRejected, out);
            }
            input => {
                let turn = &mut Turn { cx, out, dfs: &mut self.dfs, znodes: &mut self.znodes };
                match (&mut self.process, input) {
                    (Process::Master(master), input) => master.step(turn, input),
                    (Process::RegionServer(server), input) => server.step(turn, input),
                    (Process::Stopped, Input::Event(Event::Received { link, .. })) => {
                        out.close(link);
                    }
                    (Process::Stopped, _) => {}
                }
            }
        }
    }

    /// An abort flushes nothing.
    fn abort(&mut self, reason: Fact, out: &mut Out) {
        let ended = std::mem::replace(&mut self.process, Process::Stopped);
        if ended == Process::Stopped {
            return;
        }
        if reason != Fact::SessionExpired {
            self.znodes.close_session();
        }
        out.emit_now(reason);
        self.dfs = Dfs::default();
        if let Process::RegionServer(server) = ended {
            server.end(out);
        }
    }
}
