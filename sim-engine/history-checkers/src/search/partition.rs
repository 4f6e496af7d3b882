//! Splits a history into independent partitions: one per key, or per set of keys that are connected
//! by transfers. A history is linearizable if each partition is (Herlihy and Wing,
//! "Linearizability: A Correctness Condition for Concurrent Objects", theorem 1).

use crate::history::{Answer, Call, ClientHistory, KeyId, index, to_u32};

/// Returns the partitions as indices into the history, sorted by invocation. Failed operations and
/// reads with unknown outcome are left out.
pub(crate) fn partitions(history: &ClientHistory) -> Vec<Vec<u32>> {
    let root = roots(history);
    let mut partitions: Vec<Vec<u32>> = Vec::new();
    let mut partition_of: Vec<Option<usize>> = vec![None; history.keys() + 1];
    for (at, operation) in history.operations.iter().enumerate() {
        let is_irrelevant = match operation.answer {
            Answer::Failed => true,
            Answer::Unknown => operation.call.only_looks(),
            Answer::Ok(_) | Answer::Refused => false,
        };
        if is_irrelevant {
            continue;
        }
        let key = root_of(&root, operation.key);
        let partition = *partition_of[key].get_or_insert_with(|| {
            partitions.push(Vec::new());
            partitions.len() - 1
        });
        partitions[partition].push(to_u32(at));
    }
    for partition in &mut partitions {
        let invoked = |at: &u32| history.operations[index(*at)].invoked;
        if !partition.is_sorted_by_key(invoked) {
            partition.sort_by_key(invoked);
        }
    }
    partitions
}

/// The representative key of each key (union-find).
fn roots(history: &ClientHistory) -> Vec<usize> {
    let mut root: Vec<usize> = (0..=history.keys()).collect();
    if history.operations.iter().any(|operation| operation.key == KeyId::ALL) {
        (1..=history.keys()).for_each(|key| join(&mut root, 0, key));
    }
    for operation in &history.operations {
        if let Call::Transfer { to, .. } = operation.call {
            join(&mut root, operation.key.index(), to.index());
        }
    }
    for key in 0..root.len() {
        root[key] = find(&mut root, key);
    }
    root
}

fn join(root: &mut [usize], a: usize, b: usize) {
    let last = root.len() - 1;
    let a = find(root, a.min(last));
    let b = find(root, b.min(last));
    root[a.max(b)] = a.min(b);
}

fn find(root: &mut [usize], mut key: usize) -> usize {
    while root[key] != key {
        // Path halving.
        root[key] = root[root[key]];
        key = root[key];
    }
    key
}

fn root_of(root: &[usize], key: KeyId) -> usize {
    root[key.index().min(root.len() - 1)]
}
