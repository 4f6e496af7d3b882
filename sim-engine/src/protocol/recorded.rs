//! The mapping between a protocol and the recordings of a real system.

use std::collections::BTreeMap;

/// A real system that a protocol models. Comparisons between runs and recordings use only this
/// table.
#[derive(Clone, Copy, Debug)]
pub struct Recorded {
    /// The first word of the system's name in recordings: `etcd`.
    pub system: &'static str,
    /// The settings of the protocol that correspond to this system, as fields and JSON values.
    pub settings: &'static [(&'static str, &'static str)],
    /// The role of a member as JSON.
    pub member: &'static str,
    /// The role of a client as JSON. Placeholders: `{contact}`, the first member contacted;
    /// `{retry}`; `{give_up}`; `{keeps}`, whether each operation starts at the contact again;
    /// `{stale}`, whether a member answers reads alone.
    pub client: &'static str,
    /// The initial disk of a member as JSON. Placeholders: `{members}`, the number of members;
    /// `{each:X}`, `X` repeated for each member.
    pub disk: &'static str,
    /// For systems that count time in ticks: the timer of the tick, and the option with its length
    /// in milliseconds.
    pub ticks_by: Option<(&'static str, &'static str)>,
    /// The timer that starts an election; empty if the members elect a leader when they start.
    pub leads_by: &'static str,
    /// The operator commands: the beginning of the command line, and the administrator's command as
    /// JSON with `{}` for the remaining text.
    pub commands: &'static [(&'static str, &'static str)],
    /// The events that both the system and the protocol emit.
    pub kinds: &'static [&'static str],
    /// The causes that events must have.
    pub edges: &'static [RecordedEdge],
    /// The events whose first occurrence after each fault is compared.
    pub moments: &'static [&'static str],
    /// The events that are counted.
    pub counted: &'static [&'static str],
    /// The event of a member that becomes leader.
    pub leads: &'static str,
    /// The detail that contains the epoch: `term`.
    pub epoch: &'static str,
    /// For systems whose recordings are played from the start of the nodes on.
    pub replay: Option<Replay>,
}

/// How a recording is played from its beginning.
#[derive(Clone, Copy, Debug)]
pub struct Replay {
    /// Returns `true` for the recordings of this protocol: by the roles of the nodes, and the
    /// options of the system.
    pub fits: fn(&[&str], &[&str]) -> bool,
    /// Returns the role of a node as JSON.
    pub role: fn(&RecordedNode<'_>) -> String,
    /// The options that are no settings: `role` reads them, the set-up repeats them as commands, or
    /// they do not concern the protocol. All other unknown options are reported as ignored.
    pub other_options: &'static [&'static str],
    /// The duration of a disk sync: median and 99th percentile.
    pub disk_sync: (&'static str, &'static str),
    /// Converts a command or a series of writes to an administrator's command as JSON. A node
    /// reports a series with the fact `client-reply`: `series`, `acked`, and `reply` at the end.
    pub command: fn(&str) -> Option<String>,
    /// Returns the command that each node receives at the end, for the last series of writes. The
    /// node emits the fact `state`: `series`, `serves` (the number of its writes that the node has
    /// as a leader), and `role` at the end.
    pub inspect: fn(&str) -> String,
    /// Details that are compared: event and detail. A number is the position of a word.
    pub details: &'static [(&'static str, &'static str)],
    /// Returns `true` for the events whose whole text is compared.
    pub is_verbatim: fn(&str) -> bool,
}

/// A node of a recording.
#[derive(Clone, Debug)]
pub struct RecordedNode<'a> {
    /// The role at the first fault.
    pub role: &'a str,
    /// The first 64 bits of its ID, which decides ties.
    pub id: Option<u64>,
    /// The options that apply to this node, with JSON values.
    pub options: BTreeMap<&'a str, String>,
}

/// A causal dependency. Each such effect in a recording must follow a cause, at the same or at
/// another node.
#[derive(Clone, Copy, Debug)]
pub struct RecordedEdge {
    /// The event of the cause.
    pub from: &'static str,
    /// The event of the effect.
    pub to: &'static str,
    /// How the two events refer to each other.
    pub by: EdgeBy,
    /// The details that must be equal in both: `term`.
    pub same: &'static [&'static str],
    /// The details that an effect must have for the dependency to apply.
    pub when: &'static [(&'static str, &'static str)],
}

/// How a cause and its effect refer to each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EdgeBy {
    /// This detail of the cause contains the node of the effect.
    CauseNames(&'static str),
    /// This detail of the effect contains the node of the cause.
    EffectNames(&'static str),
    /// This detail of each event contains the node of the other.
    EachOther(&'static str),
    /// Both events belong to the same node.
    SameNode,
}
