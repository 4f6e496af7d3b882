//! How the active master moves regions (`TransitRegionStateProcedure`). Each state is first stored,
//! then written to meta, and only then sent to a RegionServer. So a former master that still runs
//! can send nothing that its successor does not know.

use sim_engine::{Meaning, NodeId, VecMap};

use super::splits::Splits;
use super::turn::Turn;
use crate::hbase::Event;
use crate::hbase::admin::Admin;
use crate::hbase::facts::Fact;
use crate::hbase::message::Message;
use crate::hbase::state::{
    Assignment, Change, Contents, Edit, META_SERVER, Region, RegionState, ServerName, znode,
};
use crate::hbase::timers::{Alarm, Timer};
use crate::znodes::address;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Assignments {
    pub(super) online: Vec<ServerName>,
    procedures: VecMap<Region, Procedure>,
    /// That of the last edit of `master:store`.
    sequence: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Procedure {
    assignment: Assignment,
    step: Step,
    /// The call of this step is under way.
    is_sent: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Step {
    Store,
    UpdateMeta,
    Dispatch,
}

impl Assignments {
    pub(super) fn resume(store: Contents) -> Self {
        let mut resumed = Self { sequence: store.sequence, ..Self::default() };
        for (_, assignment) in store.assignments {
            // The store does not record how far the former master got. Each step can be repeated.
            resumed.enter(assignment, Step::UpdateMeta);
        }
        resumed
    }

    /// The server of each region.
    pub(super) fn servers(&self) -> impl Iterator<Item = ServerName> {
        self.procedures.values().map(|procedure| procedure.assignment.server)
    }

    fn enter(&mut self, assignment: Assignment, step: Step) {
        self.procedures.insert(assignment.region, Procedure { assignment, step, is_sent: false });
    }

    fn is_at(&self, assignment: Assignment, step: Step) -> bool {
        let procedure = self.procedures.get(&assignment.region);
        procedure.is_some_and(|own| own.assignment == assignment && own.step == step)
    }

    /// The server of a region that is open and not in transition.
    fn host(&self, region: Region) -> Option<ServerName> {
        let Procedure { assignment, step, .. } = *self.procedures.get(&region)?;
        let is_open = assignment.state == RegionState::Open && step == Step::Dispatch;
        (is_open && self.online.contains(&assignment.server)).then_some(assignment.server)
    }

    fn least_loaded(&self, fits: impl Fn(NodeId) -> bool) -> Option<ServerName> {
        let load = |server: ServerName| self.servers().filter(|host| *host == server).count();
        let candidates = self.online.iter().copied().filter(|server| fits(server.node()));
        candidates.min_by_key(|server| (load(*server), *server))
    }

    fn store(
        &mut self,
        turn: &mut Turn<'_, '_>,
        region: Region,
        server: ServerName,
        state: RegionState,
    ) {
        let step = self.procedures.get(&region).map(|procedure| procedure.step);
        assert_ne!(step, Some(Step::Store), "a procedure stores one state at a time");
        self.sequence += 1;
        let assignment = Assignment { region, version: self.sequence, server, state };
        let change = Change::Assign { master: turn.cx.id(), assignment };
        turn.dfs.append(Edit { region: Region::STORE, sequence: self.sequence, change });
        self.enter(assignment, Step::Store);
    }

    fn assign(&mut self, turn: &mut Turn<'_, '_>, region: Region, wanted: Option<NodeId>) {
        let preferred = self.least_loaded(|node| Some(node) == wanted);
        match preferred.or_else(|| self.least_loaded(|_| true)) {
            Some(server) => self.store(turn, region, server, RegionState::Opening),
            None => turn.out.explain(|| Meaning::BlockedBy {
                rule: "no RegionServer is online".to_owned(),
                setting: String::new(),
            }),
        }
    }

    pub(super) fn on_stored(&mut self, turn: &mut Turn<'_, '_>, edits: &[Edit]) {
        for edit in edits {
            let Change::Assign { assignment, .. } = edit.change else { continue };
            assert!(self.is_at(assignment, Step::Store), "a procedure waits for its store");
            self.enter(assignment, Step::UpdateMeta);
            if let Assignment { region, server, state: RegionState::Opening, .. } = assignment {
                turn.out.emit_now(Fact::RegionAssigned { region, server: server.node() });
            }
        }
    }

    pub(super) fn on_event(&mut self, turn: &mut Turn<'_, '_>, event: Event) {
        match event {
            Event::Timer(Timer::Hbase(Alarm::Dispatch)) => {
                for (_, procedure) in self.procedures.iter_mut() {
                    procedure.is_sent = false;
                }
            }
            Event::Message { message: Message::MetaUpdated(row), .. }
                if self.is_at(row, Step::UpdateMeta) =>
            {
                self.enter(row, Step::Dispatch);
            }
            Event::Message { message: Message::RegionTransition(done), .. }
                if self.is_at(done, Step::Dispatch) =>
            {
                if let RegionState::Closing { destination } = done.state {
                    // Only this report proves that the source has flushed and stopped serving.
                    self.assign(turn, done.region, Some(destination));
                } else {
                    self.store(turn, done.region, done.server, RegionState::Open);
                }
            }
            Event::Admin(command) => {
                let reply = self.begin_move(turn, &command).err().unwrap_or("ok").to_owned();
                turn.out.emit_now(Fact::CommandAnswered { command: command.to_string(), reply });
            }
            _ => {}
        }
    }

    fn begin_move(&mut self, turn: &mut Turn<'_, '_>, command: &Admin) -> Result<(), &'static str> {
        let source = self.host(command.region).ok_or("no such region is open")?;
        let named = command.destination.as_ref().map(|name| turn.cx.node_list().find(name));
        let destination = match named {
            None => {
                self.least_loaded(|node| node != source.node()).ok_or("no other server is online")
            }
            Some(None) => Err("there is no such node"),
            Some(Some(wanted)) if wanted == source.node() => Err("the region is already there"),
            Some(Some(wanted)) => {
                self.least_loaded(|node| node == wanted).ok_or("that is no online RegionServer")
            }
        };
        let destination = destination?.node();
        self.store(turn, command.region, source, RegionState::Closing { destination });
        Ok(())
    }

    /// Takes the next step of each procedure that does not wait.
    pub(super) fn advance(&mut self, turn: &mut Turn<'_, '_>, splits: &Splits) {
        for region in Region::all(turn.cx.config()) {
            match self.procedures.get(&region).copied() {
                Some(Procedure { step: Step::Store, .. }) => {}
                // A silent server may have opened the region, so only a split takes it away.
                Some(procedure) if !splits.is_done(procedure.assignment.server) => {
                    if !procedure.is_sent && !splits.is_dead(procedure.assignment.server) {
                        self.send(turn, procedure);
                    }
                }
                Some(_) | None => self.assign(turn, region, None),
            }
        }
    }

    fn send(&mut self, turn: &mut Turn<'_, '_>, mut procedure: Procedure) {
        assert_ne!(procedure.step, Step::Store, "a state is stored before it is sent");
        let assignment = procedure.assignment;
        let Assignment { region, server, state, .. } = assignment;
        // Meta cannot hold its own location.
        if region == Region::META && procedure.step == Step::UpdateMeta {
            if state == RegionState::Open {
                turn.znodes.put(znode(META_SERVER), address(server.node()));
            }
            procedure.step = Step::Dispatch;
        }
        let call = match (procedure.step, state) {
            (Step::UpdateMeta, _) => {
                self.host(Region::META).zip(Some(Message::UpdateMeta(assignment)))
            }
            (_, RegionState::Opening) => Some((server, Message::OpenRegion(assignment))),
            (_, RegionState::Closing { .. }) => Some((server, Message::CloseRegion(assignment))),
            (_, RegionState::Open) => None,
        };
        if let Some((receiver, message)) = call {
            procedure.is_sent = true;
            turn.out.send(receiver.node(), message);
            turn.set_timer(Alarm::Dispatch, turn.cx.config().resend_interval);
        }
        self.procedures.insert(region, procedure);
    }
}
