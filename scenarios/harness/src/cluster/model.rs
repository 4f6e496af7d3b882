//! Linearizability of a test's own operations, by the test's own model.
//!
//! Each operation with an unknown outcome doubles the orders to try. The messages of the run decide
//! most of them: a request that no server took has no effect, and a reply that was lost still
//! states a result.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use protocols_kit::{Answer, LINEARIZABILITY};
use sim_engine::{
    Delivery, End, Ending, EventId, Invariant, Look, Meaning, NodeId, OperationRecord, Reads,
    Reply, Violation,
};

use super::calls::Call;
use super::client::addressee;
use super::host::{Config, HostNode, in_one_line};
use super::orders::{Completed, Operations, OrderResult, Pending, search};
use super::values::Wire;
use crate::sweep::catch;

type Judge = Arc<dyn Fn(&Operations) -> OrderResult + Send + Sync>;

/// A user's model, without the type of its state.
#[derive(Clone)]
pub(super) struct Model(Judge);

impl fmt::Debug for Model {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Model")
    }
}

impl Model {
    pub(super) fn new<M: Clone + Ord + Send + Sync + 'static>(
        initial: M,
        apply: impl Fn(&mut M, Call) -> Option<Reply> + Send + Sync + 'static,
    ) -> Self {
        Self(Arc::new(move |operations: &Operations| search(operations, initial.clone(), &apply)))
    }

    pub(super) fn invariant(&self) -> Box<dyn Invariant<HostNode>> {
        Box::new(Modeled {
            model: self.clone(),
            sent: BTreeMap::new(),
            fates: BTreeMap::new(),
            completed: 0,
            is_undecided: false,
            unexplained: None,
        })
    }
}

/// What became of a request that has reached a server.
#[derive(Debug)]
enum Fate {
    Open,
    Redirected,
    /// The event of the first reply, and that reply; `None` for a refusal.
    Answered(EventId, Option<Reply>),
}

/// A model in one run.
#[derive(Debug)]
struct Modeled {
    model: Model,
    /// The number of each request, by its client and the event that sent it.
    sent: BTreeMap<(NodeId, EventId), u64>,
    /// By the client and the number of a request.
    fates: BTreeMap<(NodeId, u64), Fate>,
    completed: u64,
    is_undecided: bool,
    unexplained: Option<EventId>,
}

impl Modeled {
    /// The fate of the last request of an operation. The earlier ones were redirected.
    fn last_fate(&self, record: &OperationRecord) -> Option<&Fate> {
        let end = record.ended.as_ref().map_or(EventId(u64::MAX), |ended| ended.event);
        let mut requests = self.sent.range((record.client, record.invoked)..=(record.client, end));
        let (_, number) = requests.next_back()?;
        self.fates.get(&(record.client, *number))
    }

    fn operations(&self, records: &[OperationRecord]) -> Operations {
        let mut operations = Operations::default();
        for record in records {
            let Some(call) = Call::of(&record.operation) else { continue };
            let OperationRecord { client, invoked, .. } = *record;
            let observed = record.ended.as_ref().map(|ended| (ended.event, &ended.ending));
            let (ended, reply) = match (observed, self.last_fate(record)) {
                (Some((event, Ending::Ok(reply))), _) => (event, Some(reply.clone())),
                (Some((event, Ending::Failed(_))), _) => (event, None),
                (_, Some(Fate::Answered(event, reply))) => (*event, reply.clone()),
                (_, Some(Fate::Open)) => {
                    operations.pending.push(Pending { call, invoked });
                    continue;
                }
                (_, Some(Fate::Redirected) | None) => continue,
            };
            operations.completed.push(Completed { client, call, invoked, ended, reply });
        }
        operations.completed.sort_by_key(|operation| operation.ended);
        operations
    }
}

impl Invariant<HostNode> for Modeled {
    fn name(&self) -> &'static str {
        LINEARIZABILITY.name
    }

    fn reads(&self, _: &Config) -> Reads {
        Reads::MESSAGES
    }

    fn look(&mut self, look: &Look<'_, HostNode>) -> Result<(), Violation> {
        for (event, to, message) in look.sent() {
            if let Wire::Request(request, _) = message {
                let (client, number) = addressee(request.id);
                self.sent.insert((client, event), number);
            } else if let Wire::Response(response) = message
                && let Some(fate) = self.fates.get_mut(&(to, response.seq))
                && matches!(fate, Fate::Open)
            {
                *fate = match &response.answer {
                    Answer::Applied(reply) => Fate::Answered(event, Some(reply.clone())),
                    Answer::Refused(_) => Fate::Answered(event, None),
                    Answer::Redirect(_) => Fate::Redirected,
                    Answer::Unknown(_) => Fate::Open,
                };
            }
        }
        Ok(())
    }

    fn reads_deliveries(&self) -> bool {
        true
    }

    fn delivered(&mut self, delivery: &Delivery<'_, HostNode>) {
        if let Wire::Request(request, _) = delivery.message {
            self.fates.entry(addressee(request.id)).or_insert(Fate::Open);
        }
    }

    fn at_end(&mut self, end: &End<'_, HostNode>) -> Result<(), Violation> {
        let operations = self.operations(&end.history.operations);
        self.completed = u64::try_from(operations.completed.len()).unwrap_or(u64::MAX);
        let verdict = catch(|| (self.model.0)(&operations)).map_err(|message| {
            Violation::new(format!("`Cluster::model` {}", in_one_line(&message)), [])
        })?;
        self.is_undecided = verdict == OrderResult::Undecided;
        let OrderResult::Unexplained(index) = verdict else { return Ok(()) };
        let Completed { client, call, invoked, ended, reply } = &operations.completed[index];
        self.unexplained = Some(*ended);
        let reply = reply.as_ref().map_or_else(|| "refused".to_owned(), Reply::to_string);
        let client = end.node_list().name(*client);
        let why = format!("no order of operations explains `{call} -> {reply}` of {client}");
        Err(Violation::new(why, [*invoked, *ended]))
    }

    fn is_undecided(&self) -> bool {
        self.is_undecided
    }

    fn meanings(&self) -> Vec<Meaning> {
        self.unexplained.map(Meaning::ShowsAt).into_iter().collect()
    }

    fn exercised(&self) -> u64 {
        self.completed
    }
}
