//! `partitura check-history`: checks the consistency of a client history of any system.

use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread;

use clap::Args;
use history_checkers::{Check, Consistency, Finding, Model, Verdict};
use partitura::document::{Problem, suggest};
use reports::history::HistoryReport;

use crate::cli::answer::{Answer, MET, UNDECIDED, UNMET, io_problem};
use crate::cli::args::Format;
use crate::cli::files;
use crate::cli::ranges::budget;
use crate::client_history::{InputFormat, Recorded, read};

#[expect(clippy::disallowed_types, reason = "the time limit is real time")]
type Clock = std::time::Instant;

/// The largest file.
const BYTES_MAX: u64 = 256 << 20;
/// The steps between two checks of the time limit: about a millisecond.
const STEPS: u64 = 250;
/// What a finding may cost: a few seconds at worst.
const FINDING_STEPS: u64 = 2_000_000;

const HISTORY_EXAMPLES: &str = "\
Examples:
  partitura check-history store/jepsen/history.edn --model cas-register
  partitura check-history etcd.log --model cas-register --export svg=history.svg
  partitura check-history queue.json --model queue --budget 60s --format json
  partitura check-history h.edn --model register --consistency sequential

Models and their operations:
  register      read, write
  cas-register  read, write, cas
  kv            read, write, append (texts)
  set           read, insert, remove, contains
  queue         enqueue, dequeue
  lock          acquire, release
  log           read, append (lists)
  counter       read, add
  bank          read, write, cas, add, transfer
  store         all operations of simulated clients

Consistency levels:
  linearizable, sequential, session, monotonic-reads, monotonic-writes, read-your-writes,
  writes-follow-reads, exclusion, convergence

Exit codes:
  0  consistent
  1  not consistent
  2  invalid input
  3  undecided: time limit reached";

#[derive(Debug, Args)]
#[command(after_help = HISTORY_EXAMPLES)]
pub(crate) struct CheckHistoryArguments {
    /// History file
    #[arg(value_name = "FILE")]
    pub(super) file: String,
    /// Model to check against; see the list below
    #[arg(long, value_name = "MODEL")]
    pub(super) model: String,
    /// Consistency level; see the list below
    #[arg(long, value_name = "LEVEL", default_value = "linearizable")]
    pub(super) consistency: String,
    /// Input format: edn, jepsen-log, kv-text or json [default: detected]
    #[arg(long, value_name = "FORMAT")]
    pub(super) input_format: Option<String>,
    /// Time limit, such as 10s or 5m
    #[arg(long, value_name = "TIME", value_parser = budget, default_value = "10s")]
    pub(super) budget: std::time::Duration,
    /// Output format: text or json
    #[arg(long, value_enum, hide_possible_values = true, default_value_t = Format::Text)]
    pub(super) format: Format,
    /// Write one more output (svg, json or edn) to FILE, or to stdout with `-`; repeatable
    #[arg(long = "export", value_name = "KIND=FILE")]
    pub(super) exports: Vec<String>,
    /// Write figure.svg and check.json to this directory
    #[arg(long, value_name = "DIR")]
    pub(super) out: Option<PathBuf>,
}

pub(crate) fn answer(arguments: &CheckHistoryArguments) -> Result<Answer, Problem> {
    let (model, level) = (model(&arguments.model)?, level(&arguments.consistency)?);
    let exports = exports(arguments)?;
    let start = Clock::now();
    let read = read_within_budget(arguments, model)?;
    let is_read = read.is_some();
    let recorded = read.unwrap_or_default();
    if is_read && recorded.events.is_empty() && exports.iter().any(|(kind, _)| *kind == Kind::Edn) {
        return Err(Problem::new("a JSON history cannot be exported as EDN"));
    }
    let mut report = judge(&recorded, (model, level), arguments, start)?;
    if !is_read {
        report.verdict = Verdict::Undecided;
    }
    write_files(&report, arguments, &exports)?;
    let printed = exports.iter().find(|(_, file)| file == "-");
    let out = match (printed, arguments.format) {
        (Some((kind, _)), _) => kind.render(&report),
        (None, Format::Json) => reports::history::json(&report),
        (None, Format::Text) => crate::cli::program::localize(&reports::history::text(&report)),
    };
    let code = match report.verdict {
        Verdict::Legal => MET,
        Verdict::Illegal => UNMET,
        Verdict::Undecided => UNDECIDED,
    };
    let notes = if is_read { "" } else { "the time limit was reached while reading the history\n" };
    Ok(Answer { out, notes: notes.to_owned(), code })
}

fn model(name: &str) -> Result<Model, Problem> {
    Model::named(name).ok_or_else(|| {
        Problem::new(format!("unknown model `{name}`"))
            .hint(suggest(name, Model::ALL.iter().map(|model| model.name())))
    })
}

fn level(name: &str) -> Result<Consistency, Problem> {
    Consistency::named(name).ok_or_else(|| {
        Problem::new(format!("unknown consistency level `{name}`"))
            .hint(suggest(name, Consistency::ALL.iter().map(|level| level.name())))
    })
}

fn input_format(arguments: &CheckHistoryArguments) -> Result<Option<InputFormat>, Problem> {
    let Some(name) = &arguments.input_format else { return Ok(None) };
    InputFormat::named(name).map(Some).ok_or_else(|| {
        Problem::new(format!("unknown input format `{name}`"))
            .hint(suggest(name, InputFormat::ALL.iter().map(|format| format.name())))
    })
}

/// Reads a text file.
fn read_text(file: &str) -> Result<String, Problem> {
    let path = Path::new(file);
    let at = |problem: Problem| Problem { origin: Some(file.to_owned()), ..problem };
    let about = std::fs::metadata(path).map_err(|error| io_problem(path, &error))?;
    if about.is_dir() {
        let what = "this is a directory";
        return Err(at(Problem::new(what)));
    }
    if about.len() > BYTES_MAX {
        let what = format!("the file has {} bytes; at most {BYTES_MAX} are allowed", about.len());
        return Err(at(Problem::new(what).hint("check a part of the history".to_owned())));
    }
    let bytes = std::fs::read(path).map_err(|error| io_problem(path, &error))?;
    let is_blank = bytes.iter().all(u8::is_ascii_whitespace);
    if is_blank {
        return Err(at(Problem::new("the file is empty")));
    }
    let not_text = || {
        at(Problem::new("the file is not UTF-8 text")
            .hint("supported formats are EDN, Jepsen logs, key-value text and JSON".to_owned()))
    };
    if bytes.contains(&0) {
        return Err(not_text());
    }
    String::from_utf8(bytes).map_err(|_| not_text())
}

/// Reads the history in a separate thread. `None` if the time limit is reached first; the thread
/// then ends with the process.
#[expect(clippy::disallowed_methods, reason = "the thread is no part of a run")]
fn read_within_budget(
    arguments: &CheckHistoryArguments,
    model: Model,
) -> Result<Option<Recorded>, Problem> {
    let (file, format) = (arguments.file.clone(), input_format(arguments)?);
    let (sender, receiver) = mpsc::channel();
    let reader = thread::spawn(move || {
        let recorded = read_text(&file).and_then(|text| {
            read(&text, format, model).map_err(|problem| Problem { origin: Some(file), ..problem })
        });
        let _is_late = sender.send(recorded);
    });
    match receiver.recv_timeout(arguments.budget) {
        Ok(recorded) => recorded.map(Some),
        Err(mpsc::RecvTimeoutError::Timeout) => Ok(None),
        Err(mpsc::RecvTimeoutError::Disconnected) => match reader.join() {
            Ok(()) => Ok(None),
            Err(panic) => std::panic::resume_unwind(panic),
        },
    }
}

/// Searches until there is a verdict or the limit is reached.
fn judge(
    recorded: &Recorded,
    (model, level): (Model, Consistency),
    arguments: &CheckHistoryArguments,
    start: Clock,
) -> Result<HistoryReport, Problem> {
    let history = &recorded.history;
    let mut check = Check::new(level, model, history).map_err(|unserved| Problem {
        origin: Some(arguments.file.clone()),
        ..Problem::new(unserved.to_string()).hint("choose another `--model`".to_owned())
    })?;
    let mut verdict = check.advance(STEPS);
    let mut goes_on = || start.elapsed() < arguments.budget;
    while verdict == Verdict::Undecided && check.is_search() && goes_on() {
        verdict = check.advance(STEPS);
    }
    let spent = start.elapsed();
    let finding: Option<Finding> = check.finding_while(FINDING_STEPS, &mut goes_on);
    Ok(HistoryReport {
        source: arguments.file.clone(),
        model,
        level,
        verdict,
        partitions: check.partitions(),
        order: check.order(),
        finding,
        micros: u64::try_from(spent.as_micros()).unwrap_or(u64::MAX),
        history: history.clone(),
        annotations: recorded.annotations.iter().map(|note| (note.at, note.text.clone())).collect(),
        others: recorded.others(),
        edn: recorded.edn(),
        command: command(arguments, model, level),
    })
}

fn command(arguments: &CheckHistoryArguments, model: Model, level: Consistency) -> String {
    let file = crate::cli::command::quoted(&arguments.file);
    let level = if level == Consistency::Linearizable {
        String::new()
    } else {
        format!(" --consistency {}", level.name())
    };
    format!("partitura check-history {file} --model {}{level}", model.name())
}

/// The formats of a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Svg,
    Json,
    Edn,
}

impl Kind {
    const ALL: [(Self, &'static str); 3] =
        [(Self::Svg, "svg"), (Self::Json, "json"), (Self::Edn, "edn")];

    fn render(self, report: &HistoryReport) -> String {
        match self {
            Self::Svg => reports::history::figure(report),
            Self::Json => reports::history::json(report),
            Self::Edn => report.edn.clone().unwrap_or_default(),
        }
    }
}

fn exports(arguments: &CheckHistoryArguments) -> Result<Vec<(Kind, String)>, Problem> {
    let mut exports = Vec::new();
    for words in &arguments.exports {
        let (name, file) = crate::cli::commands::run::kind_and_file(words)?;
        let found = Kind::ALL.into_iter().find(|(_, other)| *other == name);
        let (kind, _) = found.ok_or_else(|| {
            Problem::new(format!("unknown export kind `{name}`"))
                .hint(suggest(name, Kind::ALL.iter().map(|(_, name)| *name)))
        })?;
        crate::cli::commands::run::check_target(name, file)?;
        exports.push((kind, file.to_owned()));
    }
    if exports.iter().filter(|(_, file)| file == "-").count() > 1 {
        return Err(Problem::new("only one output can go to stdout")
            .hint("write the others to files".to_owned()));
    }
    Ok(exports)
}

/// Writes all files or none.
fn write_files(
    report: &HistoryReport,
    arguments: &CheckHistoryArguments,
    exports: &[(Kind, String)],
) -> Result<(), Problem> {
    let mut drafts = files::Drafts::default();
    for (kind, file) in exports.iter().filter(|(_, file)| file != "-") {
        let path = Path::new(file);
        drafts.add(path, &kind.render(report)).map_err(|error| io_problem(path, &error))?;
    }
    if let Some(folder) = &arguments.out {
        let mut all = files::Files::default();
        all.add("figure.svg", Kind::Svg.render(report));
        all.add("check.json", Kind::Json.render(report));
        all.write(folder).map_err(|error| io_problem(folder, &error))?;
    }
    drafts.keep().map_err(|(path, error)| io_problem(&path, &error))
}
