//! What `min-replicas-to-write` guarantees.
//!
//! `bounded-replica-lag` does not judge the 2 s after a pause, or after the `SCRIPT KILL` that ends
//! a script. The master has not counted its replicas meanwhile, and does so only once a second. Any
//! gap of more than 1.1 s between two steps of a server counts as a pause.
//!
//! If a write fills the output buffer of a replica, and the master drops the replica in that step,
//! the replica still counts for this one write: it was connected when the write arrived.

use sim_engine::{Delivery, Duration, Instant, Invariant, Look, NodeId, Reads, VecMap, Violation};

use super::{overflowed_replicas, own_config, slot, stepped};
use crate::redis::RedisNode;
use crate::redis::admin::Admin;
use crate::redis::config::RedisConfig;
use crate::redis::facts::Fact;
use crate::redis::message::{COMMANDS, Message, REPLICATION};
use crate::redis::roles::RedisRole;
use crate::redis::server::Replica;
use crate::redis::state::cluster::CommandLine;
use crate::redis::state::{Command, Reply};

/// The time between two counts of the replicas, and the rounding of lags to whole seconds.
const COUNT_AGE: Duration = Duration::secs(2);

/// A master refuses writes some time after too few replicas reply. This bounds for how long it can
/// accept writes that no other server gets.
#[derive(Clone, Debug, Default)]
pub struct BoundedLag {
    activity: Vec<Activity>,
    exercised: u64,
}

/// The recent steps of a server.
#[derive(Clone, Debug, Default)]
struct Activity {
    /// Since when the process has run without a pause or a script. After either, its count of
    /// replicas is old.
    since: Instant,
    last: Instant,
    data: u64,
    /// Whether the administrator has started a script that only `SCRIPT KILL` ends.
    had_script: bool,
    /// Whether a `SCRIPT KILL` has arrived since.
    had_kill: bool,
    /// When the lag of each replica began, by the wall clock of the server: at its last
    /// acknowledgement, empty line or `PSYNC`, or when it was sent a snapshot.
    contacts: VecMap<NodeId, Instant>,
}

impl Activity {
    fn note_command(&mut self, command: &Command) {
        self.had_kill |= self.had_script && *command == Command::ScriptKill;
    }

    /// During a script the server replies `BUSY`, but does not count its replicas. Its report of
    /// the end counts only after both commands.
    fn ends_script(&self, look: &Look<'_, RedisNode>) -> bool {
        self.had_kill && look.facts().any(|(_, fact)| matches!(fact, Fact::ScriptKilled { .. }))
    }
}

impl Invariant<RedisNode> for BoundedLag {
    fn name(&self) -> &'static str {
        "bounded-replica-lag"
    }

    fn reads(&self, _: &RedisConfig) -> Reads {
        Reads::STEPS
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn deliveries(&self, _: &RedisConfig) -> Reads {
        Reads::messages(COMMANDS.and(REPLICATION))
    }

    fn delivered(&mut self, delivery: &Delivery<'_, RedisNode>) {
        match delivery.message {
            Message::Ack(_) | Message::Newline | Message::Psync { .. } => {
                let now = delivery.machine(delivery.to).time_of_day;
                slot(&mut self.activity, delivery.to).contacts.insert(delivery.from, now);
            }
            Message::Command { command, .. } => {
                slot(&mut self.activity, delivery.to).note_command(command);
            }
            _ => {}
        }
    }

    fn commanded(&mut self, _: Instant, node: NodeId, admin: &Admin) {
        let activity = slot(&mut self.activity, node);
        match admin {
            Admin::EndlessScript {} => activity.had_script = true,
            Admin::Run(command)
            | Admin::Cli(CommandLine { command, .. })
            | Admin::RunLine(CommandLine { command, .. }) => activity.note_command(command),
            _ => {}
        }
    }

    fn reads_role(&self, role: &RedisRole) -> bool {
        matches!(role, RedisRole::Server(_))
    }

    fn look(&mut self, look: &Look<'_, RedisNode>) -> Result<(), Violation> {
        let Some(server) = stepped(look) else { return Ok(()) };
        let activity = slot(&mut self.activity, look.node);
        if look.at.since(activity.last) > Duration::millis(1100) || activity.ends_script(look) {
            activity.since = look.at;
        }
        activity.last = look.at;
        if look.has(Reads::messages(REPLICATION)) {
            for (_, replica, _) in look.sent().filter(|(.., it)| matches!(it, Message::Rdb(_))) {
                activity.contacts.insert(replica, look.machine(look.node).time_of_day);
            }
        }
        let data = server.keyspace().digest();
        let has_changed = std::mem::replace(&mut activity.data, data) != data;
        let is_current = look.at.since(activity.since) > COUNT_AGE;
        let accepts = |message: &Message| {
            matches!(message, Message::Reply { reply: Reply::Ok | Reply::Number(_), .. })
        };
        if !has_changed || !is_current {
            return Ok(());
        }
        let Some((event, ..)) = look.sent().find(|(_, _, message)| accepts(message)) else {
            return Ok(());
        };
        let config = own_config(look);
        if config.min_replicas_to_write == 0 || config.min_replicas_max_lag == Duration::ZERO {
            return Ok(());
        }
        let limit = config.min_replicas_max_lag + COUNT_AGE;
        let machine = look.machine(look.node);
        // The count is older than a jump of the clock, and a blocked server reads messages late.
        let has_jumped = machine.had_clock_fault(Instant::from_nanos(
            look.at.nanos().saturating_sub(COUNT_AGE.as_nanos()),
        ));
        let was_blocked =
            server.last_delay().is_some_and(|at| machine.monotonic.since(at) <= limit);
        if has_jumped || was_blocked {
            return Ok(());
        }
        self.exercised += 1;
        let now = look.machine(look.node).time_of_day;
        // The write itself can overflow the buffer of a replica, which is then dropped.
        let dropped = overflowed_replicas(look);
        let connected = server.replicas().iter().map(Replica::node).chain(dropped);
        let contacts = connected.filter_map(|replica| activity.contacts.get(&replica));
        // On a slow CPU, the next count waits behind earlier input.
        let backlog = machine.waiting_since().map_or(Duration::ZERO, |at| look.at.since(at));
        let recent = contacts.filter(|contact| now.since(**contact) <= limit + backlog);
        let needed = usize::try_from(config.min_replicas_to_write).unwrap_or(usize::MAX);
        if recent.count() >= needed {
            return Ok(());
        }
        let name = look.node_list().name(look.node);
        let why = format!("{name} accepts a write, but too few replicas replied within {limit}");
        Err(Violation::new(why, [event]))
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
