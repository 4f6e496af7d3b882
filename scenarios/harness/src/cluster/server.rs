//! The trait that a user's server implements, and what it can do in a step.

use std::fmt::Debug;
use std::ops::RangeInclusive;
use std::time::Duration;

use protocols_kit::{Answer, REFUSALS};
use sim_engine::{Mutant, Operation, Reply, Rng};

/// A server without I/O of its own. It reaches the network, its disk and the clients through the
/// [`Context`].
pub trait Server: Sized + 'static {
    /// What servers send to each other. The network can lose, delay, reorder and duplicate it.
    type Message: Clone + Debug;
    /// What a server appends to its disk.
    type Record: Clone + Debug;

    /// The mean time between two ticks. Each one is up to a tenth early or late.
    const TICK: Duration = Duration::from_millis(10);

    /// Whether the messages of a peer arrive once, in order and without gaps, as over TCP. A loss
    /// or a restart then begins a new [connection](Self::on_connected). Only the receiver learns
    /// of it, with the next message, so peers need heartbeats.
    const IS_ORDERED: bool = false;

    /// Starts the server, for the first time or after a crash, with the records on its disk.
    fn boot(cx: &mut Context<Self>, disk: Vec<Self::Record>) -> Self;

    /// Takes a message of the server `from`.
    fn on_message(&mut self, cx: &mut Context<Self>, from: u64, message: Self::Message);

    /// Takes a request of a client. No request arrives twice.
    fn on_request(&mut self, cx: &mut Context<Self>, request: Request);

    /// Is called once in each [`TICK`](Self::TICK).
    fn on_tick(&mut self, _cx: &mut Context<Self>) {}

    /// Is called before the first message of each connection, if they are
    /// [ordered](Self::IS_ORDERED). Earlier messages of the peer may be lost.
    fn on_connected(&mut self, _cx: &mut Context<Self>, _peer: u64) {}

    /// Returns the term in which this server leads, if it does, for figures.
    fn leads(&self) -> Option<u64> {
        None
    }

    /// Returns the label of a message in figures.
    fn label(message: &Self::Message) -> String {
        format!("{message:?}")
    }

    /// Returns what remains of a record if the power fails while it is written. By default nothing
    /// does, and only the records before it survive. `random` can choose the place of the cut.
    fn torn(_record: &Self::Record, _random: u64) -> Option<Self::Record> {
        None
    }
}

/// An operation of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Request {
    /// Unique in a run. Any server can reply to it.
    pub id: u64,
    /// A read or a write, unless the workload was [changed](super::Cluster::set).
    pub operation: Operation,
}

/// The surroundings of a server. Its effects take place in the order of the calls, and a crash can
/// come between any two.
#[derive(Debug)]
pub struct Context<S: Server> {
    pub(super) id: u64,
    pub(super) servers: u64,
    pub(super) now: Duration,
    pub(super) rng: Rng,
    pub(super) mutant: Option<Mutant>,
    pub(super) actions: Vec<Action<S::Message, S::Record>>,
}

/// What a server has done in a step.
#[derive(Debug)]
pub(super) enum Action<M, R> {
    Send { to: u64, message: M },
    Write(R),
    Sync,
    Answer { request: u64, answer: Answer },
    Note(String),
}

impl<S: Server> Context<S> {
    /// Returns the id of this server. Figures call the server 1 `n1`.
    pub const fn id(&self) -> u64 {
        self.id
    }

    /// Returns the ids of all servers, from 1.
    pub const fn servers(&self) -> RangeInclusive<u64> {
        1..=self.servers
    }

    /// Returns the monotonic clock of this server.
    pub const fn now(&self) -> Duration {
        self.now
    }

    /// Returns a number in `0..n` that depends only on the seed.
    pub fn random(&mut self, n: u64) -> u64 {
        self.rng.below(n)
    }

    /// Returns `true` if the test runs the [mutant](super::Cluster::mutant) with this name.
    pub fn is_mutant(&self, name: &str) -> bool {
        self.mutant.is_some_and(|mutant| mutant.0 == name)
    }

    /// Sends a message to the server `to`, which can be this one.
    ///
    /// # Panics
    ///
    /// If there is no such server.
    #[track_caller]
    pub fn send(&mut self, to: u64, message: S::Message) {
        assert!(self.servers().contains(&to), "the servers are 1 to {}; found {to}", self.servers);
        self.actions.push(Action::Send { to, message });
    }

    /// Appends a record to the disk. A power failure loses it until a sync is complete.
    pub fn write(&mut self, record: S::Record) {
        self.actions.push(Action::Write(record));
    }

    /// Syncs the disk. Later messages and replies leave when all records are durable.
    pub fn sync(&mut self) {
        self.actions.push(Action::Sync);
    }

    /// Replies that a request has taken effect. The client takes the first reply.
    pub fn reply(&mut self, request: u64, reply: Reply) {
        self.answer(request, Answer::Applied(reply));
    }

    /// Replies that a `cas` has found another value.
    pub fn refuse(&mut self, request: u64) {
        self.answer(request, Answer::Refused(REFUSALS[0]));
    }

    /// Replies that this server has not taken a request and never will. The client tries the next
    /// server.
    pub fn redirect(&mut self, request: u64) {
        self.answer(request, Answer::Redirect(None));
    }

    /// Adds a caption to the figure, after the name of the server: `truncates its log`.
    pub fn note(&mut self, text: impl Into<String>) {
        self.actions.push(Action::Note(text.into()));
    }

    fn answer(&mut self, request: u64, answer: Answer) {
        self.actions.push(Action::Answer { request, answer });
    }
}
