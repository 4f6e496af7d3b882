//! Output of history checks: text, JSON and a figure.
//!
//! Independent of protocols and input formats.

mod draw;
mod isolation;
mod json;
mod layout;
mod remarks;
#[cfg(test)]
mod tests;
mod text;

pub use isolation::IsolationReport;
pub use json::{json, json_with};
pub use remarks::Remarks;
pub use text::{text, text_with};

use history_checkers::{
    Answer, ClientHistory, ClientOperation, Consistency, Finding, Model, ValueId, Verdict,
};

use crate::sort::Sort;

/// A client history with the result of its check.
#[derive(Clone, Debug)]
pub struct HistoryReport {
    /// The name of the input file.
    pub source: String,
    /// The model it was checked against.
    pub model: Model,
    /// The consistency level it was checked for.
    pub level: Consistency,
    /// The verdict.
    pub verdict: Verdict,
    /// The number of partitions that were checked separately.
    pub partitions: usize,
    /// An order that explains the replies, or the longest part that could be explained.
    pub order: Vec<usize>,
    /// The contradiction, if it is illegal.
    pub finding: Option<Finding>,
    /// The duration of the check in microseconds.
    pub micros: u64,
    /// The operations.
    pub history: ClientHistory,
    /// Other events with their times, on the scale of the operations.
    pub annotations: Vec<(u64, String)>,
    /// Other keys and values of each operation, as read.
    pub others: Vec<Vec<(String, String)>>,
    /// The history as EDN, if it was read from events.
    pub edn: Option<String>,
    /// The command that repeats the check.
    pub command: String,
}

impl HistoryReport {
    /// The order that leads to the refused operation, or the complete order of a legal history.
    fn order_shown(&self) -> &[usize] {
        self.finding.as_ref().map_or(&self.order, |finding| &finding.prefix)
    }

    /// `process 3`, or the name of the process.
    fn process_name(&self, operation: usize) -> String {
        let process = self.history.operations[operation].process;
        let name = self.history.process_name(process);
        if name == process.to_string() { format!("process {name}") } else { name }
    }

    /// The number of processes.
    fn processes(&self) -> usize {
        let mut all: Vec<u64> = self.history.operations.iter().map(|op| op.process).collect();
        all.order();
        all.dedup();
        all.len()
    }
}

/// Draws the figure as SVG.
pub fn figure(report: &HistoryReport) -> String {
    draw::draw(&layout::picture(report), report)
}

/// The end of an operation, if its client received a reply.
fn end_of(operation: &ClientOperation) -> Option<u64> {
    let is_seen = operation.ended > operation.invoked || operation.answer != Answer::Unknown;
    is_seen.then_some(operation.ended)
}

/// The outcome of an operation: `ok`, `2`, `refused`.
fn outcome(history: &ClientHistory, operation: &ClientOperation) -> String {
    match operation.answer {
        Answer::Ok(ValueId::NIL) if !operation.call.only_looks() => "ok".to_owned(),
        Answer::Ok(value) => history.value_of(value).to_string(),
        Answer::Refused => "refused".to_owned(),
        Answer::Failed => "failed".to_owned(),
        Answer::Unknown => "unknown".to_owned(),
    }
}
