//! The command line: it turns arguments into calls of the libraries, and prints their results.
//!
//! # Terms
//!
//! - An `Answer` is the result of a command: data for stdout, **notes** for stderr, a **verdict**
//!   as the last line, and an exit code.
//! - A `Problem` is invalid input: a message, with a location and a hint if there are any.
//! - A **mishap** is an error while a result is saved, such as a full disk.
//!
//! # Stages
//!
//! 1. `parse` reads the arguments into the types of `args`. Without a command, `run` is meant.
//! 2. `answer` calls the command in `commands`, which loads its input, does the work and writes its
//!    files.
//! 3. `print` writes the data, the notes and the verdict, in this order.
//!
//! # What must always hold
//!
//! - A command returns its output. While it works, it writes only to stderr, through `progress`.
//! - The exit code is 0 if the expectation is met, 1 if it is not, 2 for invalid input, 3 without a
//!   decision, and 101 for a bug in Partitura.
//! - An error of the output never hides a violation: the exit code stays 1.
//!
//! # Order of reading
//!
//! Read [`main_with`], `answer.rs` and `commands/run/mod.rs`. The commands share these folders:
//!
//! - `args` has the options, `notes` the remarks on stderr, and `written` the output files.
//! - `contents` and `ranking` find scenarios by chapter, by word or by system.
//! - `reference` and `glossary` supply `explain` and the generated pages.
//! - `site` builds the website.

mod account;
mod answer;
mod args;
mod browser;
mod commands;
mod contents;
mod glossary;
mod input;
mod interrupt;
mod notes;
mod old_summary;
mod output;
mod pages;
mod panic;
mod premise;
mod program;
mod progress;
mod proved_waits;
mod ranking;
mod reference;
mod site;
mod terminal;
mod written;

pub use pages::{pages, reference_pages};

use std::ffi::OsString;
use std::io::Write;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{CommandFactory, FromArgMatches};
use partitura::internal::document::{Problem, nearest};
use partitura::internal::output::{command, files};
use partitura::internal::run::Entry;
use reports::program::PROGRAM;

use crate::catalog;
use crate::registry;
use answer::Answer;
use args::{Arguments, Command, completions, guesses, help};

/// The input is invalid.
const BAD_INPUT: u8 = 2;

/// Executes the arguments, prints the answer and returns the exit code.
pub fn main<A: Into<OsString> + Clone>(arguments: impl IntoIterator<Item = A>) -> u8 {
    main_with(arguments, &[])
}

/// Does the same as [`main`] with additional protocols, for programs that define their own.
pub fn main_with<A: Into<OsString> + Clone>(
    arguments: impl IntoIterator<Item = A>,
    protocols: &[Entry],
) -> u8 {
    registry::add(protocols);
    #[cfg(unix)]
    crate::external::allow_programs();
    terminal::measure();

    let mut arguments: Vec<OsString> = arguments.into_iter().map(Into::into).collect();
    guesses::move_command_first(&mut arguments);
    let called = program::set_called(arguments.first().cloned());
    let arguments = match parse(with_help_as_flag(program::without_comment(arguments)), called) {
        Ok(arguments) => arguments,
        Err(error) => {
            let code = u8::try_from(error.exit_code()).unwrap_or(BAD_INPUT);
            return after_printing(error.print(), code);
        }
    };

    let result = progress::during(|| answer(arguments));
    #[cfg(unix)]
    let result = crate::external::take_start_failure().map_or(result, Err);
    let mut answer = match result {
        Ok(answer) => answer,
        Err(problem) => {
            Answer { notes: input::errors(&problem), code: BAD_INPUT, ..Answer::default() }
        }
    };

    answer.notes.insert_str(0, &input::take_note());
    print(&answer)
}

/// Turns `help` into `--help`, and `help sweep` into `sweep --help`.
fn with_help_as_flag(mut arguments: Vec<OsString>) -> Vec<OsString> {
    if arguments.get(1).is_some_and(|word| word == "help") {
        arguments.remove(1);
        arguments.push("--help".into());
    }

    // Without any argument, the reader wants to know what the program can do.
    if arguments.len() == 1 {
        arguments.push("-h".into());
    }
    arguments
}

/// Parses the arguments. Help shows the name that the program was called by.
fn parse(arguments: Vec<OsString>, called: &'static str) -> Result<Arguments, clap::Error> {
    let with_name = |command: clap::Command| match command.get_after_help() {
        Some(text) => {
            let text = program::fill_name(&text.ansi().to_string());
            command.after_help(text)
        }
        None => command,
    };
    let command = with_name(args::command_line()).bin_name(called).mut_subcommands(with_name);
    let wants_all_help = arguments.iter().any(|word| word == "--help-all");
    let mut command = help::grouped(command, wants_all_help);
    let first = arguments.get(1).and_then(|word| word.to_str()).map(str::to_owned);
    let parsed = command.try_get_matches_from_mut(arguments);
    let matches = parsed.map_err(|error| {
        let subcommand = first.as_deref().and_then(|word| command.find_subcommand(word));
        unexpected_word(first.as_deref(), &error)
            .or_else(|| joined_words(&error).filter(|_| first.as_deref() == Some("audit")))
            .or_else(|| guesses::explain_flag(subcommand.unwrap_or(&command), &error))
            .unwrap_or(error)
    })?;

    guesses::check_out(&command, &matches);
    Arguments::from_arg_matches(&matches).map_err(|error| error.format(&mut command))
}

/// True for a file, a scenario of the catalog or the name of a system.
fn names_a_scenario(word: &str) -> bool {
    let name = word.split('@').next().unwrap_or(word);
    partitura::internal::check::is_path(word)
        || catalog::find(name).is_some()
        || contents::systems::scenario(word, contents::systems::Wanted::FirstLesson).is_some()
}

/// A better message for a misspelled command or a second scenario: the parser takes the first word
/// for a scenario and the second one for a command.
fn unexpected_word(first: Option<&str>, error: &clap::Error) -> Option<clap::Error> {
    let known = commands();
    let is_known = |word: &str| known.iter().any(|name| name == word);
    let first = first.filter(|word| !word.starts_with('-') && !is_known(word))?;
    // Help and version are printed to stdout.
    if !error.use_stderr() {
        return None;
    }
    let meant = nearest(first, known.iter().map(String::as_str));
    let text = match (meant, error.get(ContextKind::InvalidSubcommand)) {
        _ if first == "node" || first == "assignment" || first == "grade" => {
            "this command requires Linux or macOS; on Windows, use WSL\n".to_owned()
        }
        (Some(meant), _) if catalog::find(first).is_none() => {
            format!("unknown command `{first}`\nhint: did you mean `{meant}`?\n")
        }
        (None, Some(ContextValue::String(_))) if !names_a_scenario(first) => {
            format!("unknown command `{first}`\nhint: {}\n", guesses::command_for(first))
        }
        (_, Some(ContextValue::String(second))) if !is_known(second) => {
            let hint = format!("`{PROGRAM} sweep` runs several scenarios");
            format!("unexpected argument `{second}`\nhint: {hint}\n")
        }
        (_, _) => return None,
    };
    Some(clap::Error::raw(ErrorKind::InvalidSubcommand, text))
}

/// A message that does not quote an argument such as `'--host db1 -a PASSWORD'`.
fn joined_words(error: &clap::Error) -> Option<clap::Error> {
    let has_several = if error.kind() == ErrorKind::UnknownArgument {
        error.get(ContextKind::InvalidArg)?.to_string().contains(char::is_whitespace)
    } else {
        error.get(ContextKind::InvalidValue)?.to_string().contains(" -")
    };
    let text = "an argument contains an option and further words\nhint: remove its quotes\n";
    has_several.then(|| clap::Error::raw(ErrorKind::UnknownArgument, text))
}

/// The names of all commands.
fn commands() -> Vec<String> {
    Arguments::command().get_subcommands().map(|command| command.get_name().to_owned()).collect()
}

fn answer(arguments: Arguments) -> Result<Answer, Problem> {
    match arguments.command {
        None => commands::run::answer(&arguments.run.into_arguments()),
        Some(Command::Run(run)) => commands::run::answer(&run.into_arguments()),
        Some(Command::List(list)) => commands::list::answer(&list),
        Some(Command::Show(show)) => commands::show::answer(&show),
        Some(Command::Explain(explain)) => commands::explain::answer(&explain),
        Some(Command::Lab(lab)) => commands::lab::answer(&lab),
        Some(Command::Gallery(gallery)) => commands::gallery::answer(&gallery),
        Some(Command::New(new)) => commands::new::answer(&new),
        Some(Command::Schema) => {
            Ok(Answer { out: registry::shipped().schema(), ..Answer::default() })
        }
        Some(Command::Upgrade(upgrade)) => commands::upgrade::answer(&upgrade),
        Some(Command::Untranslated(texts)) => commands::untranslated::answer(&texts),
        #[cfg(unix)]
        Some(Command::Node(node)) => commands::node::answer(&node),
        #[cfg(unix)]
        Some(Command::Assignment(assignment)) => commands::assignment::answer(&assignment),
        #[cfg(unix)]
        Some(Command::Grade(grade)) => commands::grade::answer(&grade),
        Some(Command::Test(test)) => commands::test::answer(&test),
        Some(Command::Sweep(sweep)) => commands::sweep::answer(&sweep),
        Some(Command::Merge(merge)) => commands::merge::answer(&merge),
        Some(Command::Shrink(shrink)) => commands::shrink::answer(&shrink),
        Some(Command::Mutants(mutants)) => commands::mutants::answer(&mutants),
        Some(Command::Replay(replay)) => commands::replay::answer(&replay),
        Some(Command::Why(why)) => commands::why::answer(&why),
        Some(Command::Verify(verify)) => commands::verify::answer(&verify),
        Some(Command::Bench(bench)) => commands::bench::answer(&bench),
        Some(Command::Audit(audit)) => commands::audit::answer(&audit),
        Some(Command::Explore(explore)) => commands::explore::answer(&explore),
        Some(Command::Conform(conform)) => commands::conform::answer(&conform),
        Some(Command::CheckHistory(check)) => commands::check_history::answer(&check),
        Some(Command::Completions(shell)) => Ok(completions::script(&shell)),
        Some(Command::Man(man)) => completions::manual_pages(&man),
    }
}

/// Returns the exit code.
fn print(answer: &Answer) -> u8 {
    let mut out = anstream::stdout().lock();
    let mut write = |text: &str| out.write_all(text.as_bytes()).and_then(|()| out.flush());
    let printed = write(&answer.out);
    print_note(&terminal::fit_notes(&answer.notes));
    after_printing(printed.and_then(|()| write(&answer.verdict)), answer.code)
}

/// The exit code after a write to stdout. A closed pipe is no error: `partitura list | head -1`.
fn after_printing(printed: std::io::Result<()>, code: u8) -> u8 {
    match printed {
        Err(error) if error.kind() != std::io::ErrorKind::BrokenPipe => {
            print_note(&format!("error: cannot write to stdout: {error}\n"));
            // As with files, a failed run stays a failed run.
            if code == answer::UNMET { code } else { BAD_INPUT }
        }
        Ok(()) | Err(_) => code,
    }
}

/// An error of stderr itself cannot be reported.
fn print_note(note: &str) {
    let mut notes = anstream::stderr().lock();
    let _ignored = notes.write_all(note.as_bytes()).and_then(|()| notes.flush());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        args::command_line().debug_assert();
    }

    /// Clap only checks this with debug assertions, which the optimized profiles don't have.
    #[test]
    fn no_command_has_two_options_with_one_name() {
        let program = args::command_line();
        for command in program.get_subcommands().chain([&program]) {
            let mut names = std::collections::BTreeSet::new();
            for name in command.get_arguments().filter_map(clap::Arg::get_long) {
                assert!(names.insert(name), "`{}` has `--{name}` twice", command.get_name());
            }
        }
    }
}
