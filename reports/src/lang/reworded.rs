//! The texts of releases that have another wording now. Old translation files keep working.

/// The old wording and the current one, without full stops.
pub(super) const REWORDED: &[[&str; 2]] = &[
    [
        "the run stopped at the limit of {events} events",
        "the run stopped at the limit of {events} events (`events_max`)",
    ],
    [
        "Without writes: from an operation that fails or takes at least 100 ms until the next \
         acknowledged write",
        "Without writes: from an operation that fails or stalls until the next acknowledged \
         write",
    ],
    ["{#n} removed", "{#n} entries removed"],
    ["waits for {name}’s {what}", "waits for {what} at {name}"],
    [
        "{node} finds {copies} in {replies} replies. It must write this to a majority before it \
         serves requests",
        "{node} takes the newest of {replies} replies, {copies}. It must write this to a \
         majority before it serves requests",
    ],
    [
        "{node} has not yet replicated from its master: no election",
        "{node} has not yet replicated from its master: no election unless \
         cluster-replica-validity-factor is 0",
    ],
    [
        "The network splits. {old} can reach only one other server",
        "The network splits. {old} is on the side of the minority",
    ],
    ["{by} ends the script of {node}", "SCRIPT KILL from {by} ends the script on {node}"],
    ["messages are delayed by {delay}", "messages take {delay}"],
];
