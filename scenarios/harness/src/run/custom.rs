//! The operations of Maelstrom's workloads in a `mix`.

use sim_engine::{Key, Operation, Rng};

/// Their names.
pub(super) const NAMES: [&str; 12] = [
    "echo",
    "generate",
    "broadcast",
    "add",
    "increase",
    "decrease",
    "txn-write",
    "txn-append",
    "send",
    "poll",
    "commit-offsets",
    "list-offsets",
];

/// Draws an operation. `unique` returns a value that is new for a key, or among those without one:
/// as in Maelstrom, different keys get equal values.
pub(super) fn draw(
    name: &str,
    (key, other): (Key, Key),
    rng: &mut Rng,
    mut unique: impl FnMut(Option<Key>) -> i64,
) -> Option<Operation> {
    let text = match name {
        "generate" => name.to_owned(),
        "echo" => format!("echo {}", unique(None)),
        // As in Maelstrom there is a 0, which a program can mistake for no value.
        "broadcast" | "add" => format!("{name} {}", unique(None) - 1),
        "increase" => format!("add {}", rng.between(0, 4)),
        "decrease" => format!("add -{}", rng.between(1, 5)),
        "send" => format!("send {key} {}", unique(Some(key))),
        "txn-write" | "txn-append" => {
            let update = if name == "txn-write" { 'w' } else { 'a' };
            let parts = (0..rng.between(1, 4)).map(|_| {
                let key = if rng.below(2) == 0 { key } else { other };
                match rng.below(2) {
                    0 => format!("r{key}"),
                    _ => format!("{update}{key}={}", unique(Some(key))),
                }
            });
            format!("txn {}", parts.collect::<Vec<_>>().join(" "))
        }
        _ => format!("{name} {key} {other}"),
    };
    text.try_into().ok().map(Operation::Custom)
}

/// Returns the values that the words of an operation write, and possibly some keys.
pub(super) fn values(text: &str) -> Vec<i64> {
    text.split([' ', '=']).filter_map(|word| word.parse().ok()).collect()
}
