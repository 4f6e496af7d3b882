//! Transactions and their parts at each participant.

use std::fmt;
use std::hash::{Hash, Hasher};

use sim_engine::{Key, NodeId, OpId, Operation};

use super::at_most_two::AtMostTwo;

/// The number of a transaction: `T1` is that of the first client operation of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Txn(pub u32);

impl Txn {
    /// The transaction of a client operation.
    pub const fn of(op: OpId) -> Self {
        Self(op.0 + 1)
    }

    /// The client operation of the transaction.
    pub const fn op(self) -> OpId {
        OpId(self.0 - 1)
    }
}

/// The first transaction: a scenario that fires a timer by its name means this one.
impl Default for Txn {
    fn default() -> Self {
        Self(1)
    }
}

impl From<Txn> for u64 {
    fn from(txn: Txn) -> Self {
        txn.0.into()
    }
}

impl fmt::Display for Txn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "T{}", self.0)
    }
}

/// `T1, T3`.
pub(crate) fn list(txns: &[Txn]) -> String {
    txns.iter().map(Txn::to_string).collect::<Vec<_>>().join(", ")
}

/// The decision on a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Decision {
    /// All of its changes are applied.
    Commit,
    /// None of its changes is applied.
    Abort,
}

impl fmt::Display for Decision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Commit => "commit",
            Self::Abort => "abort",
        })
    }
}

/// An action on one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Read the value.
    Read,
    /// Write this value.
    Set(i64),
    /// Write the second value if the first one is there.
    Swap(i64, i64),
    /// Add this amount; not possible if the sum would be negative.
    Add(i64),
}

/// The part of one participant.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Branch {
    /// The participant.
    pub participant: NodeId,
    /// The actions, sorted by key.
    pub actions: AtMostTwo<(Key, Action)>,
}

impl Branch {
    /// True if it changes nothing.
    pub fn only_reads(&self) -> bool {
        self.actions.iter().all(|(_, action)| *action == Action::Read)
    }
}

/// A transaction with all its parts. Messages and logs share it, since it never changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// Its number.
    pub txn: Txn,
    /// The coordinator.
    pub coordinator: NodeId,
    /// The client that requested it.
    pub client: NodeId,
    /// The operation of the client.
    pub operation: Operation,
    /// The part of each participant, in the order of the node list.
    pub branches: Vec<Branch>,
    /// The participant that decides once all others have voted yes, if there is one.
    pub last_agent: Option<NodeId>,
}

/// The other fields depend on these.
impl Hash for Plan {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.txn, self.coordinator, self.operation).hash(state);
    }
}

impl Plan {
    /// The plan for an operation, or the reason why there is none.
    pub fn new<'a>(
        (coordinator, client): (NodeId, NodeId),
        op: OpId,
        operation: Operation,
        owners: impl Fn(Key) -> &'a [NodeId],
        last_agent: bool,
    ) -> Result<Self, &'static str> {
        let mut branches: Vec<Branch> = Vec::new();
        for (key, action) in actions(&operation).into_iter().flatten() {
            for participant in owners(key) {
                let index = branches.partition_point(|branch| branch.participant < *participant);
                if branches.get(index).is_none_or(|branch| branch.participant != *participant) {
                    let branch =
                        Branch { participant: *participant, actions: AtMostTwo::default() };
                    branches.insert(index, branch);
                }
                branches[index].actions.push((key, action));
            }
        }
        for branch in &mut branches {
            branch.actions.sort_by_key(|(key, _)| *key);
        }
        if branches.is_empty() {
            return Err("no participant keeps this key");
        }
        // A read-only participant has no part in the decision, so it cannot be the last agent.
        let writer = branches.iter().rfind(|branch| !branch.only_reads());
        let last_agent = if last_agent { writer.map(|branch| branch.participant) } else { None };
        Ok(Self { txn: Txn::of(op), coordinator, client, operation, branches, last_agent })
    }

    /// The part of `participant`.
    pub fn branch(&self, participant: NodeId) -> Option<&Branch> {
        self.branches.iter().find(|branch| branch.participant == participant)
    }

    /// All participants.
    pub fn participants(&self) -> impl Iterator<Item = NodeId> {
        self.branches.iter().map(|branch| branch.participant)
    }

    /// All participants except `me`.
    pub fn peers(&self, me: NodeId) -> impl Iterator<Item = NodeId> {
        self.participants().filter(move |id| *id != me)
    }

    /// The participants that vote: all except the last agent.
    pub fn voters(&self) -> impl Iterator<Item = NodeId> {
        self.participants().filter(|id| self.last_agent != Some(*id))
    }

    /// True if the last agent is the only participant, so that there are no votes.
    pub const fn is_left_to_one(&self) -> bool {
        self.last_agent.is_some() && self.branches.len() == 1
    }

    /// True if it changes nothing: then no participant is in doubt and nothing has to be recovered.
    pub fn only_reads(&self) -> bool {
        self.branches.iter().all(Branch::only_reads)
    }

    /// True if it is a transfer, which leaves the total balance unchanged.
    pub const fn is_transfer(&self) -> bool {
        matches!(self.operation, Operation::Transfer { .. })
    }
}

/// The actions of an operation, with their keys.
fn actions(operation: &Operation) -> [Option<(Key, Action)>; 2] {
    match *operation {
        Operation::Read { key } => [Some((key, Action::Read)), None],
        Operation::Write { key, value } => [Some((key, Action::Set(value))), None],
        Operation::Cas { key, old, new } => [Some((key, Action::Swap(old, new))), None],
        Operation::Increment { key } => [Some((key, Action::Add(1))), None],
        Operation::Transfer { from, to, amount } => {
            [Some((from, Action::Add(amount.wrapping_neg()))), Some((to, Action::Add(amount)))]
        }
        Operation::Append { .. }
        | Operation::Acquire { .. }
        | Operation::Release { .. }
        | Operation::Custom(_) => [None, None],
    }
}
