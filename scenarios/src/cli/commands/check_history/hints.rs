//! The options under which a history may have another verdict.

use history_checkers::{
    Answer, Call, ClientHistory, ClientOperation, Consistency, Convergence, Model, Value, ValueId,
    Verdict,
};
use reports::history::HistoryReport;

use crate::cli::command::quoted;
use crate::client_history::Workload;

/// The hints for a result. `is_model_given` is false if the model was inferred.
pub(super) fn of(report: &HistoryReport, workload: Workload, is_model_given: bool) -> Vec<String> {
    if report.verdict == Verdict::Legal {
        return unjudged_keys(report).into_iter().chain(unjudged_loss(report)).collect();
    }
    let option = if workload == Workload::Mutex { None } else { other_option(report) };
    let mut hints = Vec::from_iter(option);
    if report.verdict == Verdict::Illegal && is_model_given {
        hints.extend(
            other_model(&report.history, workload).map(|model| {
                format!("the operations look like those of `--model {}`", model.name())
            }),
        );
    } else if report.verdict == Verdict::Illegal && report.level == Consistency::Linearizable {
        hints.extend(converging_model(report));
    }
    hints
}

/// Says so if the level allows that all processes lose an acknowledged write.
fn unjudged_loss(report: &HistoryReport) -> Option<String> {
    let level = match report.level {
        Consistency::Linearizable | Consistency::Exclusion => return None,
        Consistency::Convergence if Convergence::judges_loss(report.model) => {
            return any_winner(&report.history);
        }
        level => level.name(),
    };
    Some(format!("`{level}` does not judge whether all have lost a write; `linearizable` does"))
}

/// Says so if convergence has left the choice among the writes of a key to the system.
fn any_winner(history: &ClientHistory) -> Option<String> {
    let replaces = |operation: &ClientOperation| {
        matches!(operation.call, Call::Write(_) | Call::Cas { .. } | Call::Remove(_))
    };
    let hint = "`convergence` lets any write or removal win, and does not judge whether all have \
                lost a later one; `linearizable` does";
    history.operations.iter().any(replaces).then(|| hint.to_owned())
}

fn unjudged_keys(report: &HistoryReport) -> Option<String> {
    if report.level != Consistency::Convergence {
        return None;
    }
    let keys = Convergence::of(report.model, &report.history).unjudged_keys();
    let why = "two processes must read a key after its last write, whose outcome must be known";
    (keys > 0).then(|| format!("{keys} of the written keys could not be judged: {why}"))
}

/// Maelstrom's set and counter have the operations of the linearizable ones.
fn converging_model(report: &HistoryReport) -> Option<String> {
    let mut calls = report.history.operations.iter().map(|operation| operation.call);
    let model = match report.model {
        Model::Set if calls.all(|call| matches!(call, Call::Insert(_) | Call::Read)) => "g-set",
        Model::Counter => "pn-counter",
        _ => return None,
    };
    let has_one_object = report.history.keys() == 1;
    has_one_object.then(|| format!("if only the final reads must be right, use `--model {model}`"))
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
fn other_option(report: &HistoryReport) -> Option<String> {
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
