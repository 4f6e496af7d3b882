//! `partitura check-history`: checks the consistency of a client history of any system.

mod hints;
mod input;
mod judge;
mod output;

#[cfg(unix)]
pub(super) use judge::{ALIASES, isolation};

use std::path::PathBuf;
use std::sync::mpsc;

use clap::Args;
use history_checkers::{Consistency, Verdict};
use partitura::internal::document::Problem;

use crate::cli::answer::{Answer, MET, UNDECIDED, UNMET};
use crate::cli::args::Format;
use crate::cli::args::ranges::budget;
use crate::cli::written::mishaps::Mishaps;
use output::Kind;

#[expect(clippy::disallowed_types, reason = "the time limit is real time")]
type Clock = std::time::Instant;

const HISTORY_EXAMPLES: &str = "\
Examples:
  partitura check-history store/latest
  partitura check-history history.edn --model cas-register --initial 0
  partitura check-history txn.edn --consistency snapshot-isolation
  partitura check-history etcd.log --model cas-register --export svg=history.svg
  partitura check-history queue.json --model queue --budget 60s --format json
  partitura check-history h.edn --model register --consistency sequential
  partitura check-history h.edn --operation write-set=add

Models and their operations:
  register      read, write
  cas-register  read, write, cas
  kv            read, write, delete, append (texts)
  set           read, insert or add, remove, contains
  queue         enqueue, dequeue, drain
  lock          acquire, release (by the holder)
  mutex         acquire, release (by any process)
  log           read, append (lists)
  counter       read, add
  bank          read, write, cas, add, transfer
  store         all operations of simulated clients
  list-append   transactions of r, append
  rw-register   transactions of r, w
Workloads of Maelstrom, judged as by `node`:
  echo, unique-ids, broadcast, g-set, g-counter, pn-counter, kafka, lin-kv, txn-list-append,
  txn-rw-register

Consistency levels:
  linearizable, sequential, session, monotonic-reads, monotonic-writes, read-your-writes,
  writes-follow-reads, exclusion, convergence
Of transactions:
  strict-serializable (linearizable), serializable, snapshot-isolation, read-committed,
  read-uncommitted

Exit codes:
  0  consistent
  1  not consistent
  2  invalid input
  3  undecided, also if no update was acknowledged";

#[derive(Debug, Args)]
#[command(after_help = HISTORY_EXAMPLES)]
pub(crate) struct CheckHistoryArguments {
    /// History file, directory of a Jepsen test, or `-` for stdin
    #[arg(value_name = "FILE")]
    pub(super) file: String,
    /// Model to check against; see the list below [default: inferred]
    #[arg(long, value_name = "MODEL", visible_alias = "workload", visible_short_alias = 'w')]
    pub(super) model: Option<String>,
    /// Consistency level; see the list below [default: linearizable]
    #[arg(long, value_name = "LEVEL")]
    pub(super) consistency: Option<String>,
    /// Input format: edn, jepsen-log, kv-text or json [default: detected]
    #[arg(long, value_name = "FORMAT")]
    pub(super) input_format: Option<String>,
    /// Value that every key has at first, such as 0 [default: nil or empty]
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    pub(super) initial: Option<String>,
    /// Whether values are pairs of a key and a value: yes or no [default: detected]
    #[arg(long, value_name = "BOOL", hide_possible_values = true)]
    #[arg(value_parser = clap::builder::BoolishValueParser::new())]
    pub(super) independent: Option<bool>,
    /// Let a read of nil match any value, as Knossos does
    #[arg(long)]
    pub(super) ignore_nil_reads: bool,
    /// Let the balances of a bank be negative
    #[arg(long)]
    pub(super) negative_balances: bool,
    /// Leave out the operations with this `:f`; repeatable
    #[arg(long = "ignore", value_name = "F")]
    pub(super) ignored: Vec<String>,
    /// Read the operations with the `:f` NAME as F, such as write-set=add; repeatable
    #[arg(long = "operation", value_name = "NAME=F")]
    pub(super) renamed: Vec<String>,
    /// Time limit, such as 10s or 5m
    #[arg(long, value_name = "TIME", value_parser = budget, default_value = "10s")]
    pub(super) budget: std::time::Duration,
    /// Output format: text or json
    #[arg(long, value_enum, hide_possible_values = true, default_value_t = Format::Text)]
    pub(super) format: Format,
    /// Write one more output (svg, png, pdf, json or edn) to FILE, or to stdout with `-`
    #[arg(long = "export", value_name = "KIND=FILE")]
    pub(super) exports: Vec<String>,
    /// Write figure.svg and check.json to this directory
    #[arg(long, short, value_name = "DIR")]
    pub(super) out: Option<PathBuf>,
}

impl CheckHistoryArguments {
    fn level_name(&self) -> &str {
        self.consistency.as_deref().unwrap_or(Consistency::default().name())
    }
}

pub(crate) fn answer(arguments: &CheckHistoryArguments) -> Result<Answer, Problem> {
    let mut options = input::options(arguments)?;
    judge::check_level_name(arguments.level_name())?;
    let exports = output::exports(arguments)?;
    let file = input::history_file(&arguments.file)?;
    if options.may_converge {
        options.workload = options.workload.or_else(|| input::workload_of_folder(&file));
    }
    let start = Clock::now();
    let reading = input::read_within(&file, options.clone(), arguments.budget)?;
    output::protect_input(arguments, &exports)?;
    let exports_edn = exports.iter().any(|(kind, _)| *kind == Kind::Edn);
    if exports_edn && reading.as_ref().is_some_and(|(_, origins)| !origins.has_events()) {
        return Err(Problem::new("a JSON history of operations cannot be exported as EDN"));
    }
    let notes = if reading.is_some() {
        ""
    } else {
        "the time limit was reached while reading the history\n"
    };
    let case = judge::Case { arguments, file, start, exports_edn };
    let report = match reading {
        Some((reading, origins)) => case.judge(reading, &origins)?,
        None => case.unread(options.workload),
    };
    let mut mishaps = Mishaps::default();
    output::write_files(&report, arguments, &exports, &mut mishaps)?;
    let printed = exports.iter().find(|(_, file)| file == "-");
    let out = match (printed, arguments.format) {
        (Some((kind, _)), _) => kind.render(&report),
        (None, Format::Json) => Kind::Json.render(&report),
        (None, Format::Text) => report.text(),
    };
    let code = match report.verdict() {
        Verdict::Legal => MET,
        Verdict::Illegal => UNMET,
        Verdict::Undecided => UNDECIDED,
    };
    Ok(mishaps.report(Answer { out, notes: notes.to_owned(), code, ..Answer::default() }))
}

/// Does work that cannot be interrupted in a separate thread. `None` if the time limit is reached
/// first; the thread then ends with the process.
#[expect(clippy::disallowed_methods, reason = "the thread is no part of a run")]
fn within<T: Send + 'static>(
    budget: std::time::Duration,
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let (sender, receiver) = mpsc::channel();
    let worker = std::thread::spawn(move || {
        let _is_late = sender.send(work());
    });
    match receiver.recv_timeout(budget) {
        Ok(result) => Some(result),
        Err(mpsc::RecvTimeoutError::Timeout) => None,
        Err(mpsc::RecvTimeoutError::Disconnected) => match worker.join() {
            Ok(()) => None,
            Err(panic) => std::panic::resume_unwind(panic),
        },
    }
}
