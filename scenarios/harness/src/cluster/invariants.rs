//! The invariants of a user's servers: their own closures, and those that are supplied.

use std::fmt;
use std::sync::Arc;

use history_checkers::Model;
use protocols_kit::{
    LINEARIZABILITY, LinearizableHistory, REFUSALS, RecoveryInvariant, Role, each_recovery,
    impairment, liveness, safety, servers,
};
use sim_engine::{
    Duration, Ending, Invariant, InvariantInfo, Look, NodeId, Operation, Reads, Recovery,
    Role as _, Violation,
};

use super::host::{Config, HostNode, in_one_line};
use super::server::Server;
use super::values::Fact;
use crate::sweep::catch;

const NO_PANIC: InvariantInfo = safety("no-panic", "no server panics", "no server panics");
const SERVES_AGAIN: InvariantInfo = liveness(
    "serves-again",
    "clients are served after faults",
    "after the faults end, reads and updates succeed within a limited time",
);
pub(super) const SUPPLIED: &[InvariantInfo] = &[NO_PANIC, LINEARIZABILITY, SERVES_AGAIN];

/// Fewer operations can all miss the leader.
const ATTEMPTS_MIN: usize = 3;

pub(super) fn supplied<S: Server>() -> Vec<Box<dyn Invariant<HostNode<S>>>> {
    vec![
        Box::<NoPanic>::default(),
        Box::new(LinearizableHistory::new(Model::Store, REFUSALS)),
        each_recovery::<_, ServesAgain>(),
    ]
}

type Check<S> = Box<dyn FnMut(&[&S])>;

/// A user's closure, of which each run gets a copy.
pub(super) struct Closure<S> {
    pub(super) name: &'static str,
    copy: Arc<dyn Fn() -> Check<S> + Send + Sync>,
}

impl<S> Clone for Closure<S> {
    fn clone(&self) -> Self {
        Self { name: self.name, copy: Arc::clone(&self.copy) }
    }
}

impl<S: Server> Closure<S> {
    pub(super) fn new(
        name: &'static str,
        check: impl FnMut(&[&S]) + Clone + Send + Sync + 'static,
    ) -> Self {
        Self { name, copy: Arc::new(move || Box::new(check.clone())) }
    }

    pub(super) fn invariant(&self) -> Box<dyn Invariant<HostNode<S>>> {
        Box::new(Asserted { name: self.name, check: (self.copy)(), exercised: 0 })
    }
}

/// A closure in one run.
struct Asserted<S> {
    name: &'static str,
    check: Check<S>,
    exercised: u64,
}

impl<S> fmt::Debug for Asserted<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

impl<S: Server> Invariant<HostNode<S>> for Asserted<S> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn reads_role(&self, role: &Role) -> bool {
        !role.is_client()
    }

    fn look(&mut self, look: &Look<'_, HostNode<S>>) -> Result<(), Violation> {
        let settled = |id| look.memory(id)?.server()?.settled(look.durable(id));
        if settled(look.node).is_none() {
            return Ok(());
        }
        let all: Vec<&S> = servers(look.node_list()).filter_map(settled).collect();
        self.exercised += 1;
        catch(|| (self.check)(&all)).map_err(|message| {
            // The place is in the test, and the name of the invariant finds it.
            let why = message.split_once('\n').map_or(message.as_str(), |(_, why)| why);
            Violation::new(in_one_line(why), [look.event])
        })
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

#[derive(Debug, Default)]
struct NoPanic {
    exercised: u64,
}

impl<S: Server> Invariant<HostNode<S>> for NoPanic {
    fn name(&self) -> &'static str {
        NO_PANIC.name
    }

    fn reads(&self, _: &Config) -> Reads {
        Reads::FACTS.and(Reads::INCARNATIONS)
    }

    fn look(&mut self, look: &Look<'_, HostNode<S>>) -> Result<(), Violation> {
        self.exercised += 1;
        for (event, fact) in look.facts() {
            if let Fact::Panicked(message) = fact {
                let name = look.node_list().name(look.node);
                return Err(Violation::new(format!("{name} {message}"), [event]));
            }
        }
        Ok(())
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}

#[derive(Debug, Default)]
struct ServesAgain;

impl<S: Server> RecoveryInvariant<HostNode<S>> for ServesAgain {
    const NAME: &'static str = SERVES_AGAIN.name;

    fn suspension(recovery: &Recovery<'_, HostNode<S>>) -> Option<String> {
        let all: Vec<NodeId> = servers(recovery.node_list()).collect();
        impairment(recovery, &all)
    }

    fn check(&self, recovery: &Recovery<'_, HostNode<S>>) -> Result<u64, Violation> {
        let window = recovery.window;
        // An early success would hide servers that stop again, and reads would hide updates.
        let middle = window.since + Duration::nanos(window.length().as_nanos() / 2);
        let late = recovery.history.operations.iter().filter(|record| record.invoked_at >= middle);
        let (reads, updates): (Vec<_>, Vec<_>) =
            late.partition(|record| matches!(record.operation, Operation::Read { .. }));
        let mut served = 0;
        for (kind, records) in [("read", reads), ("update", updates)] {
            let ends: Vec<_> = records.iter().filter_map(|record| record.ended.as_ref()).collect();
            if ends.iter().any(|ended| !matches!(ended.ending, Ending::Unknown(_))) {
                served += 1;
            } else if ends.len() >= ATTEMPTS_MIN {
                let length = window.length();
                let why = format!("no {kind} succeeds at the end of the {length} after the faults");
                return Err(Violation::new(why, ends.iter().map(|ended| ended.event)));
            }
        }
        Ok(served)
    }
}
