//! The histories of Maelstrom's workloads, judged as `node` judges them.

use std::collections::{BTreeMap, BTreeSet};

use history_checkers::{Anomaly, Completion, Model, Value};

use super::node::{Edn, Fault, Node};
use super::pairs::Pair;
use super::{Options, Workload, consumers, events};
use crate::workloads::{self, Breach, Call, Request};

/// The requests of a file.
#[derive(Clone, Debug, Default)]
pub(crate) struct Requests {
    pub(super) history: Vec<Request>,
    /// For each request, the index of the operation of the file that contains it.
    pub(super) operations: Vec<usize>,
    /// The numbers that stand for the elements of a set.
    elements: BTreeMap<Value, i64>,
}

/// The result of a check without an anomaly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Passed {
    Completely,
    /// No read comes after the updates, so that a lost one would not show.
    WithoutFinalReads,
    /// No update was acknowledged.
    WithoutUpdates,
    /// No client has read a log.
    WithoutPolls,
}

fn is_answered_poll(request: &Request) -> bool {
    matches!(request.call, Call::Log(history_checkers::KafkaCall::Poll { .. }))
        && matches!(request.completion, Completion::Ok(_))
}

/// The workload, if the names of the operations or the marks of final reads show it.
pub(super) fn workload(pairs: &[Pair<'_>], options: &Options) -> Option<Workload> {
    let mut names = BTreeSet::new();
    names.extend(pairs.iter().map(|pair| pair.invocation.f.as_str()));
    let has_only =
        |own: &[&str]| names.contains(own[0]) && names.iter().all(|name| own.contains(name));
    if names.contains("send") || names.contains("poll") {
        Some(Workload::Kafka)
    } else if has_only(&["echo"]) {
        Some(Workload::Echo)
    } else if has_only(&["generate"]) {
        Some(Workload::UniqueIds)
    } else if !options.may_converge {
        None
    } else if has_only(&["broadcast", "read"]) {
        Some(Workload::Broadcast)
    } else if has_only(&["add", "read"]) && pairs.iter().any(|pair| pair.invocation.is_final) {
        let is_set = events::evidence(pairs, false).model() == Model::Set;
        Some(if is_set { Workload::GSet } else { Workload::PnCounter })
    } else {
        None
    }
}

pub(super) fn completion(pair: &Pair<'_>) -> Completion {
    match pair.completion.map(|event| event.kind.as_str()) {
        Some("ok") => Completion::Ok(pair.ended),
        Some("fail") => Completion::Failed,
        Some(_) | None => Completion::Unknown,
    }
}

pub(super) fn read(pairs: &[Pair<'_>], workload: Workload) -> Result<Requests, Fault> {
    pairs.iter().try_for_each(check_is_no_export)?;
    if workload == Workload::Kafka {
        return consumers::read(pairs);
    }
    let mut requests = Requests::default();
    let mut amounts: i64 = 0;
    for (index, pair) in pairs.iter().enumerate() {
        let call = requests.call(pair, workload)?;
        if let Call::Add(amount) = call {
            let what = "the amounts up to here add up to more than 64 bits";
            let sum = amount.checked_abs().and_then(|amount| amounts.checked_add(amount));
            amounts = sum.ok_or_else(|| Fault::new(pair.invocation.at, what))?;
        }
        requests.add(index, pair, call, pair.invocation.is_final);
    }
    if pairs.iter().all(|pair| !pair.invocation.is_final) {
        requests.take_last_reads_as_final();
    }
    Ok(requests)
}

/// The export of a run has such a request as a text, without its result.
fn check_is_no_export(pair: &Pair<'_>) -> Result<(), Fault> {
    let event = pair.invocation;
    let repeats_name = |value: Node| {
        let Edn::Text(words) = &value.edn else { return false };
        words.split(' ').next() == Some(&event.f)
    };
    if event.client.is_none() || !repeats_name(event.value()) {
        return Ok(());
    }
    Err(Fault::new(event.at, "the export of a run of `node` lacks the results of this workload")
        .hint("`node` has judged that run; `check-history` reads the histories of Maelstrom"))
}

impl Requests {
    pub(super) fn add(&mut self, operation: usize, pair: &Pair<'_>, call: Call, is_final: bool) {
        let invoked = pair.invoked;
        let due = is_final.then_some(invoked);
        let completion = completion(pair);
        self.history.push(Request { client: pair.session, call, invoked, completion, due });
        self.operations.push(operation);
    }

    fn call(&mut self, pair: &Pair<'_>, workload: Workload) -> Result<Call, Fault> {
        let event = pair.invocation;
        let asked = event.value();
        let result = pair.result();
        let whole = |node: &Node| {
            node.value().as_int().ok_or_else(|| Fault::new(node.at, "expected a whole number"))
        };
        let is_set = matches!(workload, Workload::Broadcast | Workload::GSet);
        let is_counter = matches!(workload, Workload::GCounter | Workload::PnCounter);
        Ok(match (event.f.as_str(), result) {
            ("echo", result) if workload == Workload::Echo => {
                // Maelstrom records the whole reply.
                let returned = result.map(|reply| reply.get("echo").unwrap_or(&reply).value());
                let returned = returned.unwrap_or_default().to_string();
                Call::Echo { sent: asked.value().to_string(), returned }
            }
            ("generate", id) if workload == Workload::UniqueIds => {
                Call::Generate(id.map(|id| id.value().to_string()).unwrap_or_default())
            }
            ("add" | "broadcast", _) if is_set => Call::Insert(self.element(&asked)),
            ("add", _) if is_counter => Call::Add(whole(&asked)?),
            ("read", None) if is_set || is_counter => Call::Other,
            ("read", Some(sum)) if is_counter => Call::ReadSum(whole(&sum)?),
            ("read", Some(set)) if is_set => {
                if !set.edn.shape().is_list() && set.edn != Edn::Nil {
                    return Err(Fault::new(set.at, "a read of a set must return a list"));
                }
                let mut elements: Vec<i64> =
                    set.items().iter().map(|it| self.element(it)).collect();
                elements.sort_unstable();
                Call::ReadSet(elements)
            }
            (other, _) => {
                let what = format!("the model `{}` has no operation `{other}`", workload.name());
                return Err(Fault::new(event.at, what).hint("choose another `--model`"));
            }
        })
    }

    fn element(&mut self, node: &Node) -> i64 {
        let next = i64::try_from(self.elements.len()).unwrap_or(i64::MAX);
        *self.elements.entry(node.value()).or_insert(next)
    }

    /// Without marks, the last request of a client is final if it is a read after all updates.
    fn take_last_reads_as_final(&mut self) {
        let updates =
            self.history.iter().filter(|it| matches!(it.call, Call::Insert(_) | Call::Add(_)));
        let end = |update: &Request| match update.completion {
            Completion::Ok(ended) => ended,
            Completion::Failed | Completion::Unknown => update.invoked,
        };
        let last_update = updates.map(end).max();
        let mut seen = BTreeSet::new();
        for request in self.history.iter_mut().rev() {
            if seen.insert(request.client) && Some(request.invoked) > last_update {
                request.due = Some(request.invoked);
            }
        }
    }

    /// The number of clients.
    pub(crate) fn clients(&self) -> usize {
        self.history.iter().map(|request| request.client).collect::<BTreeSet<_>>().len()
    }

    /// The number of requests.
    pub(crate) const fn count(&self) -> usize {
        self.history.len()
    }

    /// Judges the requests. The witnesses of an anomaly are operations of the file.
    pub(crate) fn check(&self, workload: Workload) -> Result<Passed, Anomaly> {
        self.check_requests(workload).map_err(|mut anomaly| {
            anomaly.witnesses.iter_mut().for_each(|at| *at = self.operations[*at]);
            anomaly
        })
    }

    fn check_requests(&self, workload: Workload) -> Result<Passed, Anomaly> {
        let history = &self.history;
        let anomaly = |breach| self.anomaly(breach);
        if workload == Workload::Echo {
            return workloads::echoes(history).map(|_| Passed::Completely).map_err(anomaly);
        }
        if workload == Workload::UniqueIds {
            return workloads::unique_ids(history).map(|_| Passed::Completely).map_err(anomaly);
        }
        workloads::no_creation(history).map_err(anomaly)?;
        workloads::log_offsets(history)?;
        match workloads::visibility(history).map_err(anomaly)? {
            None => Ok(Passed::WithoutUpdates),
            Some(0) if workload == Workload::Kafka && !history.iter().any(is_answered_poll) => {
                Ok(Passed::WithoutPolls)
            }
            Some(0) => Ok(Passed::WithoutFinalReads),
            Some(_) => Ok(Passed::Completely),
        }
    }

    /// The anomaly has the name of the invariant that `node` reports.
    fn anomaly(&self, breach: Breach) -> Anomaly {
        const VISIBILITY: &str = "eventual-visibility";
        let element = |number: i64| {
            let found = self.elements.iter().find(|(_, own)| **own == number);
            found.map(|(value, _)| value.to_string()).unwrap_or_default()
        };
        let (name, message, witnesses) = match breach {
            Breach::WrongEcho { echo, sent, returned } => {
                ("echo-matches", format!("the echo of {sent} is {returned}"), vec![echo])
            }
            Breach::SameId { id, first, second } => {
                ("unique-ids", format!("the id {id} is generated twice"), vec![first, second])
            }
            Breach::Created { value, read } => {
                let message = format!("a read returns {}, which was not added", element(value));
                ("no-creation", message, vec![read])
            }
            Breach::Missing { update, read } => {
                (VISIBILITY, "a final read lacks an acknowledged update".into(), vec![update, read])
            }
            Breach::Vanished { value, add, first, read } => {
                let message = format!("a final read lacks {}, which another had", element(value));
                (VISIBILITY, message, vec![add, first, read])
            }
            Breach::WrongSum { value, due, has_others, additions, read } => {
                let others = if has_others { ", and no others explain the difference" } else { "" };
                let sum = format!("acknowledged additions sum to {due}{others}");
                let message = format!("a final read returns {value}, but {sum}");
                (VISIBILITY, message, [additions, vec![read]].concat())
            }
        };
        Anomaly { name, message, witnesses }
    }
}
