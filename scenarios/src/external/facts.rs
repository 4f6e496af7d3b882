//! What can be observed of a program from outside.

use sim_engine::Meaning;

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, protocols::kit::Fact)]
pub(crate) enum Fact {
    /// The program violated the protocol, which ends the run.
    #[fact(weight = 100, caption = "{node} {what}.")]
    Failed { what: String },
    /// The program wrote a message while it had no input.
    #[fact(weight = 60, caption = "{node} acts on a timer of its own: this run may not repeat.")]
    #[fact(means = Meaning::Unrepeatable)]
    OwnTimer,
    /// The program has child processes.
    #[fact(
        weight = 60,
        caption = "{node} has forked: its processes are paused and ended together."
    )]
    Forked,
    /// The program sent a message to a name that no node has.
    #[fact(weight = 70, caption = "{node} sends a message to `{dest}`, which does not exist.")]
    NodeNotFound { dest: String },
    /// A service that is not a node executed a request.
    #[fact(weight = 30, caption = "{service} answers `{request}` of {node} with `{reply}`.")]
    Served { service: String, request: String, reply: String },
    /// A client received the result of an operation.
    #[fact(weight = 40, caption = "{server} answers `{request}` of {node} with `{reply}`.")]
    Answered { server: String, request: String, reply: String },
}
