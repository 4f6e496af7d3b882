//! Runs the checker that fits a history, and collects its result.

use std::collections::BTreeSet;
use std::sync::Arc;

use history_checkers::{
    Answer, Call, Check, ClientHistory, ClientOperation, Completion, Consistency, Isolation, Model,
    Value, ValueId, Verdict,
};
use partitura::document::{Problem, suggest};
use reports::history::{HistoryReport, IsolationReport, Remarks};

use super::output::Report;
use super::{CheckHistoryArguments, Clock};
use crate::cli::command::quoted;
use crate::client_history::{Reading, Workload};

/// The steps between two checks of the time limit: about a millisecond.
const STEPS: u64 = 250;
/// What a finding may cost: a few seconds at worst.
const FINDING_STEPS: u64 = 2_000_000;

/// Other names of isolation levels. Without predicates, repeatable read is serializability.
const ALIASES: [(&str, Isolation); 3] = [
    ("linearizable", Isolation::StrictSerializable),
    ("strong-serializable", Isolation::StrictSerializable),
    ("repeatable-read", Isolation::Serializable),
];

fn isolation(name: &str) -> Option<(&'static str, Isolation)> {
    let (_, level) = Isolation::ALL.into_iter().chain(ALIASES).find(|(known, _)| *known == name)?;
    Isolation::ALL.into_iter().find(|(_, known)| *known == level)
}

pub(super) fn check_level_name(name: &str) -> Result<(), Problem> {
    if Consistency::named(name).is_some() || isolation(name).is_some() {
        return Ok(());
    }
    let known = Consistency::ALL
        .map(Consistency::name)
        .into_iter()
        .chain(Isolation::ALL.map(|(name, _)| name));
    Err(Problem::new(format!("unknown consistency level `{name}`")).hint(suggest(name, known)))
}

/// One check.
pub(super) struct Case<'a> {
    pub(super) arguments: &'a CheckHistoryArguments,
    pub(super) file: String,
    pub(super) start: Clock,
}

impl Case<'_> {
    pub(super) fn judge(&self, reading: Reading) -> Result<Report, Problem> {
        let name = &self.arguments.consistency;
        let unfit = |hint: &str| {
            let model = reading.workload.name();
            Problem::new(format!("the model `{model}` has no consistency level `{name}`"))
                .hint(hint.to_owned())
        };
        let hint =
            "`partitura check-history --help` lists the levels with and without transactions";
        if let Some(model) = reading.workload.model() {
            let level = Consistency::named(name).ok_or_else(|| unfit(hint))?;
            return self.judge_objects(reading, model, level);
        }
        let level = isolation(name).ok_or_else(|| unfit(hint))?;
        Ok(self.judge_transactions(reading, level))
    }

    /// The result if the time limit was reached while reading.
    pub(super) fn unread(&self, workload: Option<Workload>) -> Report {
        let model = workload.and_then(Workload::model).unwrap_or(Model::Register);
        let level = Consistency::named(&self.arguments.consistency).unwrap_or_default();
        let mut remarks = Remarks::default();
        remarks.model = Some(workload.map_or("unknown", Workload::name));
        Report::Objects { report: Box::new(self.undecided(model, level, workload)), remarks }
    }

    fn undecided(
        &self,
        model: Model,
        level: Consistency,
        workload: Option<Workload>,
    ) -> HistoryReport {
        HistoryReport {
            source: self.file.clone(),
            model,
            level,
            verdict: Verdict::Undecided,
            partitions: 0,
            order: Vec::new(),
            finding: None,
            micros: self.micros(),
            history: ClientHistory::default(),
            annotations: Vec::new(),
            others: Vec::new(),
            edn: None,
            command: self.command(workload),
        }
    }

    fn micros(&self) -> u64 {
        u64::try_from(self.start.elapsed().as_micros()).unwrap_or(u64::MAX)
    }

    /// Searches until there is a verdict or a limit is reached.
    fn judge_objects(
        &self,
        reading: Reading,
        model: Model,
        level: Consistency,
    ) -> Result<Report, Problem> {
        let Reading { workload, recorded, mut remarks, .. } = reading;
        let mut check =
            Check::new(level, model, &recorded.history).map_err(|unserved| Problem {
                origin: Some(self.file.clone()),
                ..Problem::new(unserved.to_string()).hint("choose another `--model`".to_owned())
            })?;
        let mut verdict = check.advance(STEPS);
        let mut goes_on = || self.start.elapsed() < self.arguments.budget;
        while verdict == Verdict::Undecided && check.is_search() && goes_on() {
            verdict = check.advance(STEPS);
        }
        if verdict == Verdict::Undecided && !check.is_search() {
            remarks.obstacle = Some(obstacle(level));
        }
        let blank = self.undecided(model, level, Some(workload));
        let report = HistoryReport {
            verdict,
            partitions: check.partitions(),
            order: check.order(),
            finding: check.finding_while(FINDING_STEPS, &mut goes_on),
            others: recorded.others(),
            edn: recorded.edn(),
            history: recorded.history.clone(),
            annotations: recorded
                .annotations
                .iter()
                .map(|note| (note.at, note.text.clone()))
                .collect(),
            ..blank
        };
        remarks.hints.extend(hint(&report).filter(|_| workload != Workload::Mutex));
        if verdict == Verdict::Illegal && self.arguments.model.is_some() {
            remarks.hints.extend(other_model(&report.history, workload).map(|model| {
                format!("the operations look like those of `--model {}`", model.name())
            }));
        }
        Ok(Report::Objects { report: Box::new(report), remarks })
    }

    fn judge_transactions(
        &self,
        reading: Reading,
        (name, level): (&'static str, Isolation),
    ) -> Report {
        let Reading { workload, recorded, transactions, remarks } = reading;
        let transactions = Arc::new(transactions);
        let shared = Arc::clone(&transactions);
        let time_left = self.arguments.budget.saturating_sub(self.start.elapsed());
        let result = super::within(time_left, move || shared.check(level));
        let describe = |at: &usize| {
            let outcome = match transactions.history[*at].completion {
                Completion::Ok(_) => "ok",
                Completion::Failed => "failed",
                Completion::Unknown => "unknown",
            };
            let (process, line) = (&transactions.processes[*at], transactions.lines[*at]);
            format!(
                "T{at} (process {process}, line {line}): {} -> {outcome}",
                transactions.describe(*at)
            )
        };
        let mut report = IsolationReport::default();
        report.is_undecided = result.is_none();
        report.anomaly = result.and_then(Result::err);
        report.witnesses =
            report.anomaly.iter().flat_map(|anomaly| &anomaly.witnesses).map(describe).collect();
        report.source.clone_from(&self.file);
        report.level = name;
        report.transactions = transactions.history.len();
        report.processes = transactions.processes.iter().collect::<BTreeSet<_>>().len();
        report.micros = self.micros();
        report.remarks = remarks;
        report.command = self.command(Some(workload));
        Report::Transactions { report: Box::new(report), edn: recorded.edn() }
    }

    fn command(&self, workload: Option<Workload>) -> String {
        let arguments = self.arguments;
        let mut words = vec![format!("partitura check-history {}", quoted(&self.file))];
        words.extend(workload.map(|workload| format!("--model {}", workload.name())));
        if arguments.consistency != Consistency::default().name() {
            words.push(format!("--consistency {}", arguments.consistency));
        }
        words.extend(arguments.initial.iter().map(|value| format!("--initial {}", quoted(value))));
        words.extend(
            arguments
                .independent
                .map(|is| format!("--independent {}", if is { "yes" } else { "no" })),
        );
        words.extend(arguments.ignore_nil_reads.then(|| "--ignore-nil-reads".to_owned()));
        words.extend(arguments.negative_balances.then(|| "--negative-balances".to_owned()));
        words.extend(arguments.ignored.iter().map(|f| format!("--ignore {}", quoted(f))));
        words.join(" ")
    }
}

/// Why a check ended without a verdict although it had time left.
const fn obstacle(level: Consistency) -> &'static str {
    match level {
        Consistency::Linearizable | Consistency::Sequential => {
            "The search reached its memory limit; check a part of the history."
        }
        Consistency::Convergence => "No key was read by two processes after its last write.",
        Consistency::Session | Consistency::Guarantee(_) | Consistency::Exclusion => {
            "Several operations wrote the value of a read; this level needs unique values."
        }
    }
}

/// The model that the results of reads suggest, if `workload` cannot return such results.
fn other_model(history: &ClientHistory, workload: Workload) -> Option<Model> {
    let reads = history.operations.iter().filter(|operation| operation.call == Call::Read);
    let mut results = reads.filter_map(|read| match read.answer {
        Answer::Ok(value) if value != ValueId::NIL => Some(history.value_of(value)),
        _ => None,
    });
    match (workload.model()?, results.next()?) {
        (Model::Counter, Value::List(_)) => Some(Model::Set),
        (Model::Set, Value::Int(_)) => Some(Model::Counter),
        (Model::Kv, Value::List(_)) => Some(Model::Log),
        (Model::Log, Value::Text(_)) => Some(Model::Kv),
        _ => None,
    }
}

/// An option under which the refused operation may be legal.
fn hint(report: &HistoryReport) -> Option<String> {
    let finding = report.finding.as_ref()?;
    let history = &report.history;
    let refused = history.operations[finding.refused];
    let is_negative = |value: &Value| value.as_int().is_some_and(|balance| balance < 0);
    let has_debts = |operation: &ClientOperation| {
        let Answer::Ok(value) = operation.answer else { return false };
        let Value::Map(accounts) = history.value_of(value) else { return false };
        accounts.iter().any(|(_, balance)| is_negative(balance))
    };
    if report.model == Model::Bank {
        let is_overdraft = matches!(refused.call, Call::Transfer { .. })
            || history.operations.iter().any(has_debts);
        let may_help = is_overdraft && !history.allows_overdrafts();
        return may_help.then(|| "if accounts can be overdrawn, add `--negative-balances`".into());
    }
    let seen = match (refused.call, refused.answer) {
        (Call::Release, Answer::Ok(_)) if report.model == Model::Lock => {
            return Some(
                "with `--model mutex`, any process can release the lock, as in Knossos".to_owned(),
            );
        }
        (Call::Read, Answer::Ok(ValueId::NIL)) => {
            return Some(
                "Knossos lets a read of nil match any value; `--ignore-nil-reads` does the same"
                    .to_owned(),
            );
        }
        (Call::Read, Answer::Ok(value)) | (Call::Cas { from: value, .. }, Answer::Ok(_)) => value,
        _ => return None,
    };
    let is_register =
        matches!(report.model, Model::Register | Model::CasRegister | Model::Kv | Model::Counter);
    let mut earlier = finding.prefix.iter().map(|at| history.operations[*at]);
    let is_first =
        earlier.all(|before| before.call.only_looks() || before.answer == Answer::Unknown);
    (is_register && is_first && history.initial() == ValueId::NIL).then(|| {
        let value = history.value_of(seen).to_string();
        format!("if the initial value is {value}, add `--initial {}`", quoted(&value))
    })
}
