//! The checks that a test adds as closures.

use std::fmt;
use std::sync::Arc;

use protocols_kit::{RecoveryWatch, Role, liveness, safety};
use sim_engine::{
    End, EventId, Invariant, InvariantInfo, Look, Reads, Recovery, Role as _, Violation,
};

use super::host::{Config, HostNode, in_one_line, server_id};
use super::invariants::remaining_fault;
use super::server::Server;
use super::world::{Occasion, World};
use crate::sweep::catch;

/// When a closure is called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum When {
    AfterEachStep,
    AfterFaults,
    AtEnd,
}

type Check<S> = Box<dyn FnMut(&World<'_, S>)>;

/// A user's closure, of which each run gets a copy.
pub(super) struct Closure<S> {
    /// The method that has added it, for messages.
    pub(super) method: &'static str,
    pub(super) name: &'static str,
    pub(super) when: When,
    copy: Arc<dyn Fn() -> Check<S> + Send + Sync>,
}

impl<S> Clone for Closure<S> {
    fn clone(&self) -> Self {
        Self { copy: Arc::clone(&self.copy), ..*self }
    }
}

impl<S: Server> Closure<S> {
    pub(super) fn new(
        method: &'static str,
        name: &'static str,
        when: When,
        check: impl FnMut(&World<'_, S>) + Clone + Send + Sync + 'static,
    ) -> Self {
        Self { method, name, when, copy: Arc::new(move || Box::new(check.clone())) }
    }

    pub(super) const fn info(&self) -> InvariantInfo {
        match self.when {
            When::AfterFaults => liveness(self.name, self.name, self.name),
            When::AfterEachStep | When::AtEnd => safety(self.name, self.name, self.name),
        }
    }

    pub(super) fn invariant(&self) -> Box<dyn Invariant<HostNode<S>>> {
        Box::new(Asserted {
            name: self.name,
            when: self.when,
            check: (self.copy)(),
            watch: RecoveryWatch::default(),
            exercised: 0,
        })
    }
}

/// A closure in one run.
struct Asserted<S> {
    name: &'static str,
    when: When,
    check: Check<S>,
    watch: RecoveryWatch,
    exercised: u64,
}

impl<S> fmt::Debug for Asserted<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

impl<S> Asserted<S> {
    fn judge(&mut self, world: &World<'_, S>, witness: Option<EventId>) -> Result<(), Violation> {
        self.exercised += 1;
        catch(|| (self.check)(world)).map_err(|message| {
            // The place is in the test, and the name of the invariant finds it.
            let why = message.split_once('\n').map_or(message.as_str(), |(_, why)| why);
            Violation::new(in_one_line(why), witness)
        })
    }
}

impl<S: Server> Invariant<HostNode<S>> for Asserted<S> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn reads(&self, _: &Config) -> Reads {
        if self.when == When::AfterEachStep { Reads::STEPS } else { Reads::NOTHING }
    }

    fn reads_role(&self, role: &Role) -> bool {
        !role.is_client()
    }

    fn look(&mut self, look: &Look<'_, HostNode<S>>) -> Result<(), Violation> {
        let id = server_id(look.node);
        let config = look.config();
        let world: World<'_, S> =
            World { at: look.at, nodes: look, config, occasion: Occasion::Step(id) };
        let waits_for_sync = world.stepped().is_none() && !world.is_down(id);
        if self.when != When::AfterEachStep || waits_for_sync {
            return Ok(());
        }
        self.judge(&world, Some(look.event))
    }

    fn recovery(&mut self, recovery: &Recovery<'_, HostNode<S>>) -> Result<(), Violation> {
        if self.when != When::AfterFaults || !self.watch.is_due_unless(recovery, remaining_fault) {
            return Ok(());
        }
        let config = recovery.config();
        let occasion = Occasion::End(recovery.history);
        let world = World { at: recovery.at, nodes: recovery, config, occasion };
        self.judge(&world, Some(recovery.event))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn at_end(&mut self, end: &End<'_, HostNode<S>>) -> Result<(), Violation> {
        if self.when != When::AtEnd {
            return Ok(());
        }
        let config = end.config();
        let world = World { at: end.at, nodes: end, config, occasion: Occasion::End(end.history) };
        self.judge(&world, None)
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
