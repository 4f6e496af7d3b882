//! Mutual exclusion: no two processes hold the same lock at the same time. Weaker than a
//! linearizable lock: refused acquisitions are not checked.

use std::collections::BTreeMap;

use crate::finding::Finding;
use crate::history::{Answer, Call, ClientHistory, ClientOperation, KeyId, Model};
use crate::linearizability::{Unsupported, Verdict};

/// A check of mutual exclusion. A process holds a lock from the response to its acquire until it
/// invokes the next release, whatever the outcome. After a release with unknown outcome, the
/// process does not count as a holder again.
///
/// ```
/// use history_checkers::{Answer, Call, ClientHistory, Exclusion, ValueId, Verdict};
/// let mut history = ClientHistory::default();
/// let lock = history.key("lock");
/// history.push(1, lock, Call::Acquire, (0, 1, Answer::Ok(ValueId::NIL)));
/// history.push(2, lock, Call::Acquire, (2, 3, Answer::Ok(ValueId::NIL)));
/// let check = Exclusion::new(&history)?;
/// assert_eq!(check.verdict(), Verdict::Illegal);
/// assert_eq!(check.finding().expect("it is illegal").minimal, [0, 1]);
/// # Ok::<(), history_checkers::Unsupported>(())
/// ```
#[derive(Clone, Debug)]
pub struct Exclusion {
    finding: Option<Finding>,
    held: usize,
}

/// An interval in which a process holds a lock.
#[derive(Clone, Copy, Debug)]
struct Hold {
    from: u64,
    to: u64,
    process: u64,
    acquired: usize,
}

impl Exclusion {
    /// Checks a history. Fails if it has operations other than acquire and release.
    pub fn new(history: &ClientHistory) -> Result<Self, Unsupported> {
        let mut all = history.operations.iter().enumerate();
        let is_served = |call| matches!(call, Call::Acquire | Call::Release);
        if let Some((operation, unsupported)) = all.find(|(_, op)| !is_served(op.call)) {
            let call = unsupported.call.name();
            return Err(Unsupported {
                operation,
                model: Model::Lock,
                call,
                level: "mutual exclusion",
            });
        }
        let releases = Releases::new(history);
        let mut holds: BTreeMap<_, Vec<Hold>> = BTreeMap::new();
        for (acquired, operation) in history.operations.iter().enumerate() {
            if operation.call == Call::Acquire && matches!(operation.answer, Answer::Ok(_)) {
                let to = releases.after(operation);
                let from = operation.ended;
                let process = operation.process;
                if from < to {
                    let hold = Hold { from, to, process, acquired };
                    holds.entry(operation.key).or_default().push(hold);
                }
            }
        }
        let held = holds.values().map(Vec::len).sum();
        let finding = holds.into_values().find_map(|holds| overlap(history, holds));
        Ok(Self { finding, held })
    }

    /// Legal if no two holds of a lock overlap.
    pub const fn verdict(&self) -> Verdict {
        if self.finding.is_some() { Verdict::Illegal } else { Verdict::Legal }
    }

    /// The number of holds.
    pub const fn held(&self) -> usize {
        self.held
    }

    /// Why the history is illegal: the two acquires.
    pub const fn finding(&self) -> Option<&Finding> {
        self.finding.as_ref()
    }
}

/// The invocations of all releases.
#[derive(Debug, Default)]
struct Releases {
    invoked: BTreeMap<(u64, KeyId), Vec<u64>>,
    /// The first release with unknown outcome.
    unknown: BTreeMap<(u64, KeyId), u64>,
}

impl Releases {
    fn new(history: &ClientHistory) -> Self {
        let mut releases = Self::default();
        for operation in history.operations.iter().filter(|op| op.call == Call::Release) {
            let id = (operation.process, operation.key);
            releases.invoked.entry(id).or_default().push(operation.invoked);
            if operation.answer == Answer::Unknown {
                let first = releases.unknown.entry(id).or_insert(u64::MAX);
                *first = operation.invoked.min(*first);
            }
        }
        releases.invoked.values_mut().for_each(|invoked| invoked.sort_unstable());
        releases
    }

    /// The invocation of the release that ends a hold.
    fn after(&self, acquired: &ClientOperation) -> u64 {
        let id = (acquired.process, acquired.key);
        let invoked = self.invoked.get(&id).map(Vec::as_slice).unwrap_or_default();
        let next = invoked.partition_point(|invoked| *invoked < acquired.ended);
        let next = invoked.get(next).copied().unwrap_or(u64::MAX);
        self.unknown.get(&id).map_or(next, |unknown| next.min(*unknown))
    }
}

fn overlap(history: &ClientHistory, mut holds: Vec<Hold>) -> Option<Finding> {
    holds.sort_by_key(|hold| (hold.from, hold.acquired));
    let mut last: Option<Hold> = None;
    for hold in holds {
        if let Some(other) = last
            && other.process != hold.process
            && hold.from < other.to
        {
            let holder = |hold: Hold| history.process_name(hold.process);
            let why = format!(
                "`{}` succeeds for {} while {} holds the lock",
                history.describe(hold.acquired),
                holder(hold),
                holder(other)
            );
            return Some(Finding {
                prefix: Vec::new(),
                longest_prefix: 0,
                refused: hold.acquired,
                state: format!("held by {}", holder(other)),
                why,
                minimal: vec![other.acquired, hold.acquired],
                is_minimal: true,
            });
        }
        // The earlier hold that ends last can still overlap others.
        last = last.filter(|other| other.to > hold.to).or(Some(hold));
    }
    None
}
