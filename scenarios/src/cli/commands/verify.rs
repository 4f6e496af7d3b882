//! `partitura verify`: runs each seed twice, in separate processes of this program or of two
//! builds. Reports the first event that differs.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};

use partitura::internal::document::Problem;
use partitura::internal::run::prepare;
use reports::sweep::count;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::cli::answer::{Answer, MET, UNDECIDED, UNMET, io_problem};
use crate::cli::args::{Format, VerifyArguments};
use crate::cli::notes::advice;
use crate::cli::{input, interrupt, output};

/// The exit code of a program that has a bug.
const PANICKED: u8 = 101;

/// The result.
#[derive(Debug, Serialize)]
struct Verified {
    format: &'static str,
    scenario: String,
    systems: Vec<String>,
    /// The other build, if there is one.
    against: Option<String>,
    seeds: Seeds,
    /// The seeds that differ.
    differing: Vec<String>,
    /// The first difference of the first differing seed.
    first: Option<Difference>,
}

#[derive(Debug, Serialize)]
struct Seeds {
    from: String,
    to: String,
    run: u64,
}

#[derive(Debug, Serialize)]
struct Difference {
    system: String,
    seed: String,
    digests: [String; 2],
    /// The first event that differs; absent if all recorded events are equal.
    event: Option<Event>,
}

/// The two records of the first difference, described by the earlier one.
#[derive(Debug, PartialEq, Eq, Serialize)]
struct Event {
    /// The line in the trace, from 1.
    line: usize,
    at_ms: Value,
    node: Option<String>,
    what: String,
    /// Both records; absent if a trace has ended.
    records: [Option<Value>; 2],
}

/// The compared fields of an outcome.
#[derive(Debug, PartialEq, Eq, Deserialize)]
struct Printed {
    system: String,
    digest: String,
}

/// Why the runs cannot be compared.
enum Stop {
    Problem(Problem),
    /// One of the programs panicked with this message.
    Panic(String),
}

impl From<Problem> for Stop {
    fn from(problem: Problem) -> Self {
        Self::Problem(problem)
    }
}

pub(crate) fn answer(arguments: &VerifyArguments) -> Result<Answer, Problem> {
    let scenario = input::scenario(&arguments.name)?.with_sets(&arguments.sets)?;
    let systems: Vec<String> = match &arguments.system {
        Some(system) => vec![system.clone()],
        None => scenario.systems().into_iter().map(str::to_owned).collect(),
    };
    for system in &systems {
        prepare(&scenario, system, arguments.mutant.as_deref())?;
    }
    advice::before_runs((arguments.seeds.to - arguments.seeds.from).saturating_mul(2));
    let own =
        std::env::current_exe().map_err(|error| io_problem(Path::new("partitura"), &error))?;
    let other = arguments.against.clone().unwrap_or_else(|| own.clone());
    let pair = Pair { programs: [own, other], arguments };
    match verified(&pair, scenario.label(), systems) {
        Ok(verified) => {
            let is_whole = verified.seeds.run == arguments.seeds.to - arguments.seeds.from;
            let code = match (verified.differing.is_empty(), is_whole) {
                (false, _) => UNMET,
                (true, false) => UNDECIDED,
                (true, true) => MET,
            };
            let notes = if is_whole { String::new() } else { interrupt::NOTE.to_owned() };
            let out = match arguments.format {
                Format::Json => output::pretty(&verified),
                Format::Text => text(&verified),
            };
            Ok(Answer { out, notes, code, ..Answer::default() })
        }
        Err(Stop::Problem(problem)) => Err(problem),
        Err(Stop::Panic(notes)) => Ok(Answer { notes, code: PANICKED, ..Answer::default() }),
    }
}

fn verified(pair: &Pair<'_>, scenario: String, systems: Vec<String>) -> Result<Verified, Stop> {
    let seeds = pair.arguments.seeds;
    let mut differing = Vec::new();
    let mut first = None;
    let mut run = 0;
    let workers = interrupt::workers(Some(1));
    for seed in seeds.from..seeds.to {
        let outcomes = pair.outcomes(seed, &systems);
        // A terminal sends Ctrl-C to the two programs, too, which then have no outcome.
        if workers.is_interrupted() {
            break;
        }
        let [ours, theirs] = outcomes?;
        run += 1;
        let unlike = ours.into_iter().zip(theirs).find(|(ours, theirs)| ours != theirs);
        let Some((ours, theirs)) = unlike else { continue };
        differing.push(seed.to_string());
        if first.is_none() {
            let event = pair.first_difference(seed, &ours.system)?;
            first = Some(Difference {
                system: ours.system,
                seed: seed.to_string(),
                digests: [ours.digest, theirs.digest],
                event,
            });
        }
    }
    Ok(Verified {
        format: "partitura-verify/1",
        scenario,
        systems,
        against: pair.arguments.against.as_ref().map(|path| path.display().to_string()),
        seeds: Seeds { from: seeds.from.to_string(), to: seeds.to.to_string(), run },
        differing,
        first,
    })
}

/// Two programs and their common arguments.
struct Pair<'a> {
    programs: [PathBuf; 2],
    arguments: &'a VerifyArguments,
}

impl Pair<'_> {
    /// The outcomes of one seed by both programs.
    fn outcomes(&self, seed: u64, systems: &[String]) -> Result<[Vec<Printed>; 2], Stop> {
        let mut extra = vec!["--format", "json"];
        extra.extend(self.arguments.system.iter().flat_map(|system| ["--system", system]));
        let [ours, theirs] = self.run_both(seed, &extra)?;
        Ok([self.printed(0, &ours, systems)?, self.printed(1, &theirs, systems)?])
    }

    /// The first event that differs in the traces of one seed.
    fn first_difference(&self, seed: u64, system: &str) -> Result<Option<Event>, Stop> {
        let extra = ["--system", system, "--export", "trace=-"];
        let [ours, theirs] = self.run_both(seed, &extra)?;
        let trace = |output: &Output| String::from_utf8_lossy(&output.stdout).into_owned();
        Ok(first_difference(&trace(&ours), &trace(&theirs)))
    }

    /// Runs both programs in parallel.
    fn run_both(&self, seed: u64, extra: &[&str]) -> Result<[Output; 2], Stop> {
        let [ours, theirs] = &self.programs;
        let children = [self.start(ours, seed, extra)?, self.start(theirs, seed, extra)?];
        let [ours, theirs] = children.map(Child::wait_with_output);
        Ok([self.ended(0, ours)?, self.ended(1, theirs)?])
    }

    fn start(&self, program: &Path, seed: u64, extra: &[&str]) -> Result<Child, Problem> {
        let mut command = Command::new(program);
        command.args(["run", "--no-files", "--scenario", &self.arguments.name]);
        command.arg("--seed").arg(seed.to_string()).args(extra);
        for set in &self.arguments.sets {
            command.args(["--set", set]);
        }
        if let Some(mutant) = &self.arguments.mutant {
            command.args(["--mutant", mutant]);
        }
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command.spawn().map_err(|error| io_problem(program, &error))
    }

    /// Returns the output. An unmet expectation (exit code 1) is no error here.
    fn ended(&self, index: usize, ended: std::io::Result<Output>) -> Result<Output, Stop> {
        let program = &self.programs[index];
        let output = ended.map_err(|error| io_problem(program, &error))?;
        let notes = String::from_utf8_lossy(&output.stderr).into_owned();
        let code = output.status.code().and_then(|code| u8::try_from(code).ok());
        match code {
            Some(MET | UNMET | UNDECIDED) => Ok(output),
            Some(PANICKED) => Err(Stop::Panic(notes)),
            Some(_) | None => {
                let last = notes.lines().next().unwrap_or("no message");
                let what = format!("{} exited with {}: {last}", program.display(), output.status);
                Err(Stop::Problem(Problem::new(what)))
            }
        }
    }

    fn printed(
        &self,
        index: usize,
        output: &Output,
        systems: &[String],
    ) -> Result<Vec<Printed>, Problem> {
        let printed: Vec<Printed> = serde_json::from_slice(&output.stdout).unwrap_or_default();
        if printed.iter().map(|one| &one.system).eq(systems) {
            return Ok(printed);
        }
        let what = "the program does not print the outcomes of the scenario";
        let origin = Some(self.programs[index].display().to_string());
        Err(Problem { origin, ..Problem::new(what) }
            .hint("it must be a build of `partitura`".to_owned()))
    }
}

/// The first line that differs.
fn first_difference(ours: &str, theirs: &str) -> Option<Event> {
    let mut ours = ours.lines();
    let mut theirs = theirs.lines();
    for line in 1.. {
        let records = [ours.next(), theirs.next()];
        if records == [None, None] {
            return None;
        }
        if records[0] != records[1] {
            let read = |text: &str| {
                serde_json::from_str(text).unwrap_or_else(|_| Value::from(text.to_owned()))
            };
            return Some(event(line, records.map(|record| record.map(read))));
        }
    }
    None
}

fn event(line: usize, records: [Option<Value>; 2]) -> Event {
    // The runs diverge at the earlier of the two records.
    let at = |record: &Value| record["t_ms"].as_f64();
    let earlier = match &records {
        [Some(ours), Some(theirs)] if at(theirs) < at(ours) => theirs,
        [Some(ours), _] => ours,
        [None, Some(theirs)] => theirs,
        [None, None] => &Value::Null,
    };
    let word = |field: &str| earlier[field].as_str().map(str::to_owned);
    Event {
        line,
        at_ms: earlier["t_ms"].clone(),
        node: word("node"),
        what: word("what").unwrap_or_else(|| "unknown event".to_owned()),
        records,
    }
}

fn text(verified: &Verified) -> String {
    let Verified { scenario, systems, seeds, differing, .. } = verified;
    let systems = systems.join(", ");
    let how = match &verified.against {
        None => "run twice".to_owned(),
        Some(other) => format!("run here and by {other}"),
    };
    let mut out = format!(
        "{scenario} ({systems}): seeds {}..{}, each {how}, in separate processes\n",
        seeds.from, seeds.to
    );
    let Some(first) = &verified.first else {
        let _infallible = writeln!(out, "equal: {} of {}", seeds.run, count(seeds.run, "seed"));
        return out;
    };
    let _infallible = writeln!(
        out,
        "different: {} of {}; the first is seed {}, system {}",
        differing.len(),
        count(seeds.run, "seed"),
        first.seed,
        first.system
    );
    let [ours, theirs] = &first.digests;
    let _infallible = writeln!(out, "  digests  {ours}\n           {theirs}");
    let Some(event) = &first.event else {
        out.push_str("  the traces are equal: the difference is not recorded\n");
        return out;
    };
    let node = event.node.as_deref().unwrap_or("the network");
    let [ours, theirs] = event.records.each_ref().map(|record| match record {
        Some(record) => record.to_string(),
        None => "(the trace has ended)".to_owned(),
    });
    let _infallible = writeln!(
        out,
        "  first event that differs: {} ms, {node}, {} (line {} of the trace)",
        event.at_ms, event.what, event.line
    );
    let _infallible = writeln!(out, "    {ours}\n    {theirs}");
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_earlier_of_two_different_events_is_reported() {
        let both = r#"{"t_ms":1.0,"node":"n1","what":"sent"}"#;
        let late = r#"{"t_ms":3.0,"node":"n2","what":"delivered"}"#;
        let early = r#"{"t_ms":2.5,"what":"dropped"}"#;
        let trace = |lines: &[&str]| lines.join("\n");
        assert_eq!(first_difference(&trace(&[both, late]), &trace(&[both, late])), None);
        let event = first_difference(&trace(&[both, late]), &trace(&[both, early])).unwrap();
        assert_eq!((event.line, event.at_ms, event.node), (2, Value::from(2.5), None));
        assert_eq!(event.what, "dropped");
        for (ours, theirs) in [(&[both, late][..], &[both][..]), (&[both], &[both, late])] {
            let event = first_difference(&trace(ours), &trace(theirs)).unwrap();
            assert_eq!((event.line, event.node.as_deref()), (2, Some("n2")));
        }
    }
}
