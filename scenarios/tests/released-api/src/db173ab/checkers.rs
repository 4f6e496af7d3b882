//! Client histories, read and checked without a simulator.

use history_checkers::{
    Anomaly, Answer, Call, Check, ClientHistory, ClientOperation, Completion, Consistency, Finding,
    Isolation, KafkaOperation, Linearizability, MicroOp, Model, Transaction, Unsupported, ValueId,
    Verdict,
};
use reports::history::HistoryReport;
use scenarios::Problem;
use scenarios::client_history::{self, Annotation, InputFormat, Recorded};

pub fn history() -> ClientHistory {
    let mut history = ClientHistory::default();
    let key = history.key("x");
    let value = history.value(1);
    history.push(0, key, Call::Write(value), (0, 1, Answer::Ok(ValueId::NIL)));
    let answer = Answer::Ok(value);
    let read = ClientOperation { process: 1, key, call: Call::Read, invoked: 2, ended: 3, answer };
    history.operations.push(read);
    history
}

pub fn read(text: &str, name: &str) -> Result<Recorded, Problem> {
    let format = InputFormat::named(name).unwrap_or(InputFormat::ALL[0]);
    let model = match format {
        InputFormat::Edn | InputFormat::JepsenLog | InputFormat::Json => Model::CasRegister,
        InputFormat::KvText => Model::Kv,
    };
    client_history::read(text, Some(format), model)
}

pub fn is_linearizable(history: &ClientHistory) -> Result<Option<bool>, Unsupported> {
    let _first_step = Linearizability::new(Model::Register, history)?.advance(1);
    Ok(match history_checkers::linearizable(Model::Register, history, 1_000)? {
        Verdict::Legal => Some(true),
        Verdict::Illegal => Some(false),
        Verdict::Undecided => None,
    })
}

pub fn explain(recorded: &Recorded, level: Consistency) -> Result<[String; 2], Unsupported> {
    let mut check = Check::new(level, Model::Register, &recorded.history)?;
    let verdict = check.advance(1_000);
    let finding: Option<Finding> = check.finding(1_000);
    let annotations = recorded.annotations.iter().cloned();
    let report = HistoryReport {
        source: level.name().to_owned(),
        model: Model::Register,
        level,
        verdict,
        partitions: check.partitions(),
        order: check.order(),
        finding,
        micros: 0,
        history: recorded.history.clone(),
        annotations: annotations.map(|Annotation { at, text }| (at, text)).collect(),
        others: recorded.others(),
        edn: recorded.edn(),
        command: String::new(),
    };
    Ok([verdict.word().to_owned(), reports::history::figure(&report)])
}

pub fn isolate(operations: Vec<MicroOp>, completion: Completion) -> Result<(), Anomaly> {
    let transaction = Transaction { invoked: 0, completion, operations };
    history_checkers::check_transactions(&[transaction], Isolation::Serializable)
}

pub fn check_log(history: &[KafkaOperation]) -> Result<(), Anomaly> {
    history_checkers::check_kafka(history)
}
