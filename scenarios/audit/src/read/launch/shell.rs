//! Follows the commands that write a configuration and start a server. Nothing is executed.

use partitura::Problem;

use super::creation::Creation;
use super::machine::{COPY_OUT, Machine};
use super::script::{self, Command, DOLLAR, Link, UNKNOWN};
use super::snippet::{Snippet, joined};
use super::store::FILE_BYTES_MAX;
use super::variables::{assignment, is_variable};
use super::{filters, images, programs};
use crate::read::line::is_among;
use crate::read::paths::file_name;

const DEPTH_MAX: usize = 16;
const WRAPPERS: &str = "exec env sudo nohup tini dumb-init export local readonly --";
const CLIENTS: &str = "redis-cli valkey-cli redis-benchmark etcdctl zkCli.sh sleep tail";
const KEYWORDS: &str = "if then elif else fi while until for case do done esac ! {";

/// Whether something holds, if the files decide it.
type Truth = Option<bool>;

/// An open `if`, loop or `case`.
struct Branch {
    is_taken: Truth,
    /// Whether this branch or an earlier one is taken.
    is_settled: Truth,
}

/// The state of one script.
#[derive(Default)]
struct Flow {
    branches: Vec<Branch>,
    /// Whether the last command succeeded.
    status: Truth,
    is_in_condition: bool,
    /// What the last command printed.
    output: Vec<Snippet>,
    /// What was printed since the last `{`.
    group: Vec<Snippet>,
}

impl Flow {
    fn keyword(&mut self, word: &str) {
        match (word, self.branches.last_mut()) {
            ("if", _) => {
                self.branches.push(Branch { is_taken: Some(true), is_settled: Some(false) });
            }
            ("while" | "until" | "for" | "case", _) => {
                self.branches.push(Branch { is_taken: None, is_settled: None });
            }
            ("then", Some(branch)) => {
                branch.is_taken = both(branch.is_taken, self.status);
                branch.is_settled = not(both(not(branch.is_settled), not(self.status)));
            }
            ("elif" | "else", Some(branch)) => branch.is_taken = not(branch.is_settled),
            ("fi" | "done" | "esac", _) => {
                self.branches.pop();
                self.status = Some(true);
            }
            ("{", _) => self.group.clear(),
            _ => {}
        }
        self.is_in_condition = is_among(word, "if elif !");
    }

    fn runs(&self, link: Link) -> Truth {
        let linked = match link {
            Link::And => self.status,
            Link::Or => not(self.status),
            Link::Next | Link::Pipe => Some(true),
        };
        self.branches.iter().map(|branch| branch.is_taken).fold(linked, both)
    }
}

fn not(truth: Truth) -> Truth {
    truth.map(|holds| !holds)
}

fn both(one: Truth, other: Truth) -> Truth {
    if one == Some(false) || other == Some(false) { Some(false) } else { one.and(other) }
}

impl Machine<'_, '_> {
    pub(super) fn run(&mut self, script: &Snippet) -> Result<(), Problem> {
        if script.text.len() > FILE_BYTES_MAX {
            return Err(script.problem("this script is too long to be followed", COPY_OUT));
        }
        self.store.spend(script, script.text.len())?;
        let was_unsure = self.is_unsure;
        let mut flow = Flow::default();
        for command in script::commands(script) {
            let words = command.text.split()?;
            let count = words.iter().take_while(|word| is_among(&word.text, KEYWORDS)).count();
            let (keywords, words) = words.split_at(count);
            for keyword in keywords {
                flow.keyword(&keyword.text);
            }
            if flow.branches.len() > DEPTH_MAX {
                return Err(too_deep(&command.text));
            }
            let runs = flow.runs(command.link);
            if runs == Some(false) || words.is_empty() {
                continue;
            }
            self.is_unsure = was_unsure || runs.is_none();
            let words = self.expanded(words)?;
            self.step(&command, &words, &mut flow)?;
            if keywords.last().is_some_and(|keyword| keyword.text == "!") {
                flow.status = not(flow.status);
            }
            flow.status = runs.and(flow.status);
        }
        self.is_unsure = was_unsure;
        Ok(())
    }

    fn expand(&mut self, text: &Snippet) -> Result<Snippet, Problem> {
        let expanded = self.variables.expand(&text.text).replace(DOLLAR, "$");
        self.store.spend(text, size_of::<Snippet>() + expanded.len())?;
        Ok(text.with(expanded))
    }

    fn expanded(&mut self, words: &[Snippet]) -> Result<Vec<Snippet>, Problem> {
        let is_verbatim =
            words.first().is_some_and(|word| is_among(&word.text, "[ [[ test echo printf"));
        let mut expanded = Vec::new();
        for word in words {
            let value = self.expand(word)?;
            if is_variable(&word.text) && !is_verbatim {
                expanded.extend(value.text.split_whitespace().map(|part| word.with(part)));
            } else {
                expanded.push(value);
            }
        }
        self.store.spend_on(&expanded)?;
        Ok(expanded)
    }

    /// Follows one command with its redirections.
    fn step(
        &mut self,
        command: &Command,
        words: &[Snippet],
        flow: &mut Flow,
    ) -> Result<(), Problem> {
        let piped = std::mem::take(&mut flow.output);
        let mut input = if command.link == Link::Pipe { piped } else { Vec::new() };
        for line in &command.document {
            input.push(self.expand(line)?);
        }
        let mut arguments = Vec::new();
        let mut target = None;
        let mut rest = words.iter();
        while let Some(word) = rest.next() {
            if !is_among(&word.text, "< > >> 2>") {
                arguments.push(word.clone());
                continue;
            }
            match (word.text.as_str(), rest.next()) {
                ("<", Some(path)) => input = self.content(path)?,
                (">" | ">>", Some(path)) => target = Some((path, word.text == ">>")),
                _ => {}
            }
        }
        // Outside a condition, a command is expected to succeed.
        flow.status = (!flow.is_in_condition).then_some(true);
        let output = match arguments.first().map(|word| word.text.as_str()) {
            Some("}") => std::mem::take(&mut flow.group),
            Some("[" | "[[" | "test" | "grep") => {
                flow.status = self.test(&arguments);
                vec![command.text.with(UNKNOWN)]
            }
            _ => self.execute(&arguments, input)?,
        };
        self.store.spend_on(&output)?;
        if let Some((path, is_appended)) = target {
            return self.save(path, is_appended, output);
        }
        flow.group.extend(output.iter().cloned());
        flow.output = output;
        Ok(())
    }

    fn save(
        &mut self,
        path: &Snippet,
        is_appended: bool,
        lines: Vec<Snippet>,
    ) -> Result<(), Problem> {
        let earlier = if is_appended { self.read(path)? } else { None };
        self.write(path, earlier.into_iter().flatten().chain(lines).collect());
        Ok(())
    }

    fn test(&mut self, words: &[Snippet]) -> Truth {
        let (program, rest) = words.split_first()?;
        let mut terms: Vec<&str> = rest.iter().map(|word| word.text.as_str()).collect();
        terms.retain(|term| !is_among(term, "! ] ]]"));
        if program.text == "grep" || terms.contains(&UNKNOWN) {
            return None;
        }
        let is_empty = |term: &str| term.is_empty() || is_variable(term);
        let holds = match *terms.as_slice() {
            ["-f" | "-e" | "-s", path] => matches!(self.read(&program.with(path)), Ok(Some(_))),
            ["-z", term] => is_empty(term),
            ["-n", term] | [term] => !is_empty(term),
            [one, "=" | "==", other] => one == other,
            [one, "!=", other] => one != other,
            _ => return None,
        };
        Some(holds != rest.first().is_some_and(|word| word.text == "!"))
    }

    /// Follows a command whose words are expanded. Returns what it prints.
    pub(super) fn execute(
        &mut self,
        words: &[Snippet],
        input: Vec<Snippet>,
    ) -> Result<Vec<Snippet>, Problem> {
        let is_prefix = |word: &Snippet| {
            assignment(&word.text).is_some() || is_among(file_name(&word.text), WRAPPERS)
        };
        let (prefixes, words) =
            words.split_at(words.iter().take_while(|word| is_prefix(word)).count());
        self.assign(prefixes);
        let Some((program, arguments)) = words.split_first() else { return Ok(Vec::new()) };
        if self.depth >= DEPTH_MAX {
            return Err(too_deep(program));
        }
        self.depth += 1;
        let output = self.builtin(program, arguments, input);
        self.depth -= 1;
        output
    }

    fn assign(&mut self, words: &[Snippet]) {
        for word in words {
            let Some((name, value)) = assignment(&word.text) else { continue };
            let is_changed = self.variables.get(name).is_some_and(|old| old.text != value);
            self.variables
                .set(name, word.with(if self.is_unsure && is_changed { UNKNOWN } else { value }));
        }
    }

    fn builtin(
        &mut self,
        program: &Snippet,
        arguments: &[Snippet],
        input: Vec<Snippet>,
    ) -> Result<Vec<Snippet>, Problem> {
        let operands: Vec<&Snippet> =
            arguments.iter().filter(|word| !word.text.starts_with('-')).collect();
        match (file_name(&program.text), operands.as_slice()) {
            ("echo", _) => return Ok(filters::echo(arguments)),
            ("printf", _) => return filters::printf(self.store, arguments),
            ("sed", _) => return filters::sed(self, program, arguments, input),
            ("envsubst", _) => return input.iter().map(|line| self.expand(line)).collect(),
            ("cat", []) => return Ok(input),
            ("cat", paths) => {
                let files: Result<Vec<Vec<Snippet>>, Problem> =
                    paths.iter().map(|path| self.content(path)).collect();
                return Ok(files?.concat());
            }
            ("tee", [path]) => {
                let is_appended = arguments.iter().any(|word| word.text == "-a");
                self.save(path, is_appended, input)?;
            }
            ("cp" | "mv", [source, target]) => {
                let lines = self.content(source)?;
                // The target can be a folder.
                let inner = target.with(format!("{}/{}", target.text, file_name(&source.text)));
                self.write(&inner, lines.clone());
                self.write(target, lines);
            }
            ("cd", [path]) => self.folder = self.resolve(&path.text),
            ("gosu" | "su-exec", [_, ..]) => return self.execute(&arguments[1..], input),
            ("sh" | "bash" | "ash" | "dash", []) => self.run(&joined(&input, "\n"))?,
            ("sh" | "bash" | "ash" | "dash" | "." | "source", [first, ..]) => {
                let is_inline =
                    |word: &Snippet| word.text.starts_with('-') && word.text.contains('c');
                let start = arguments.iter().take_while(|word| word.text != first.text).count();
                if arguments[..start].iter().any(is_inline) {
                    self.run(first)?;
                } else {
                    self.start(first, &arguments[start + 1..])?;
                }
            }
            _ => {
                self.start(program, arguments)?;
                return Ok(vec![program.with(UNKNOWN)]);
            }
        }
        Ok(Vec::new())
    }

    /// Follows a server, a script, or the creation of a cluster. Other programs change nothing.
    fn start(&mut self, program: &Snippet, arguments: &[Snippet]) -> Result<(), Problem> {
        if let Some(creation) = Creation::of(arguments)? {
            self.creation = Some(creation);
            return Ok(());
        }
        self.has_client |= is_among(file_name(&program.text), CLIENTS);
        if programs::start(self, program, arguments)? || self.image.is_none() {
            return Ok(());
        }
        let installed = program.with(format!("/usr/local/bin/{}", program.text));
        let given = Some(program).filter(|path| path.text.contains(['/', '.']));
        for path in given.into_iter().chain([&installed]) {
            if let Some(lines) = self.read(path)? {
                self.variables.set("@", program.with(joined(arguments, " ").text));
                self.variables.set("1", arguments.first().cloned().unwrap_or_default());
                return self.run(&joined(&lines, "\n"));
            }
        }
        images::run_own_script(self, program, arguments)
    }
}

fn too_deep(at: &Snippet) -> Problem {
    at.problem(format!("scripts can be nested at most {DEPTH_MAX} deep"), COPY_OUT)
}
