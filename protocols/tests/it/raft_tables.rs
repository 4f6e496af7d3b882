//! Tests of Raft's pure functions with hand-written tables in `testdata/raft/tables`. Each row has
//! the form `input => expected`; an invalid row fails the test.

#![expect(clippy::unwrap_used, reason = "an unreadable table fails the test")]

use std::fmt::Write;
use std::path::Path;

use protocols::raft::{Change, Entry, Log, Membership, Payload, Tally};
use sim_engine::NodeId;

/// The result for a row's input, or why the input is invalid.
type Answer = Result<String, String>;

/// Checks a table. Returns the number of rows and a description of the failed ones.
fn check_table(table: &str, answer: impl Fn(&str, &str) -> Answer) -> (usize, String) {
    let mut rows = 0;
    let mut wrong = String::new();
    for (number, line) in (1..).zip(table.lines()) {
        if line.trim().is_empty() || line.starts_with('#') {
            continue;
        }
        rows += 1;
        let parts = line.split_once(" => ").and_then(|(input, expected)| {
            let (subject, question) = input.split_once('|')?;
            (!expected.contains("=>")).then_some((subject.trim(), question.trim(), expected))
        });
        let problem = match parts {
            None => Some("invalid row: expected `subject | question => answer`".to_owned()),
            Some((subject, question, expected)) => match answer(subject, question) {
                Ok(found) => (found != expected).then(|| format!("found {found}")),
                Err(why) => Some(why),
            },
        };
        if let Some(problem) = problem {
            writeln!(wrong, "line {number}: {line}\n    {problem}").unwrap();
        }
    }
    (rows, wrong)
}

/// Checks a table with at least `least` rows.
fn check(name: &str, least: usize, answer: impl Fn(&str, &str) -> Answer) {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/testdata/raft/tables");
    let table = std::fs::read_to_string(folder.join(name)).unwrap();
    let (rows, wrong) = check_table(&table, answer);
    assert!(wrong.is_empty(), "{name}:\n{wrong}");
    assert!(rows >= least, "{name} has only {rows} rows");
}

fn number<T: std::str::FromStr>(word: &str) -> Result<T, String> {
    word.parse().map_err(|_| format!("`{word}` is not a number"))
}

/// Servers are numbered from 1.
fn server(word: &str) -> Result<NodeId, String> {
    let n: u16 = number(word)?;
    n.checked_sub(1).map(NodeId::new).ok_or_else(|| "servers are numbered from 1".to_owned())
}

/// Parses `(1 2 3)`.
fn servers(words: &str) -> Result<Vec<NodeId>, String> {
    let inside = words.trim().strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
    let inside = inside.ok_or_else(|| format!("`{words}` is not a list such as `(1 2 3)`"))?;
    inside.split_whitespace().map(server).collect()
}

/// Parses `(1 2 3)`, `(1 2 3) learners (4)` and `(3 4 5)&(1 2 3)`.
fn members(words: &str) -> Result<Membership, String> {
    if let Some((new, old)) = words.split_once('&') {
        let new = servers(new)?;
        let old = servers(old)?;
        let gone = old.iter().filter(|id| !new.contains(id)).map(|id| Change::Remove(*id));
        let changes: Vec<Change> = new.iter().map(|id| Change::AddVoter(*id)).chain(gone).collect();
        return Membership::new(old.iter().copied(), [])
            .joined(&changes, false)
            .map_err(Into::into);
    }
    let (voters, learners) = words.split_once(" learners ").unwrap_or((words, "()"));
    Ok(Membership::new(servers(voters)?, servers(learners)?))
}

/// Parses `1:12 2:5`, with `read` for the values.
fn by_server<T>(
    words: &str,
    read: impl Fn(&str) -> Result<T, String>,
) -> Result<Vec<(NodeId, T)>, String> {
    let one = |word: &str| {
        let (id, value) = word.split_once(':').ok_or_else(|| format!("`{word}` has no `:`"))?;
        Ok((server(id)?, read(value)?))
    };
    words.split_whitespace().map(one).collect()
}

fn find<T: Copy>(list: &[(NodeId, T)], id: NodeId) -> Option<T> {
    list.iter().find(|(other, _)| *other == id).map(|(_, value)| *value)
}

/// Parses the terms of a log: `1 1 4`, or `-` for an empty one.
fn log(words: &str) -> Result<Log, String> {
    let mut log = Log::default();
    for word in words.split_whitespace().filter(|word| *word != "-") {
        log.append(&[Entry::new(number(word)?, Payload::Noop)]);
    }
    Ok(log)
}

/// Parses two numbers with a separator.
fn pair(words: &str, between: char) -> Result<(u64, u64), String> {
    let parts = words.split_once(between);
    let (one, two) = parts.ok_or_else(|| format!("`{words}` is not two numbers"))?;
    Ok((number(one)?, number(two)?))
}

fn committed(who: &str, copies: &str) -> Answer {
    let copies = by_server(copies, number::<u64>)?;
    Ok(match members(who)?.committed(|id| find(&copies, id).unwrap_or(0)) {
        u64::MAX => "all".to_owned(),
        index => index.to_string(),
    })
}

fn tally(who: &str, votes: &str) -> Answer {
    let votes = by_server(votes, |word| match word {
        "yes" => Ok(true),
        "no" => Ok(false),
        other => Err(format!("`{other}` is neither yes nor no")),
    })?;
    let tally = match members(who)?.tally(|id| find(&votes, id)) {
        Tally::Won => "won",
        Tally::Lost => "lost",
        Tally::Pending => "pending",
    };
    Ok(tally.to_owned())
}

fn up_to_date(voter: &str, candidate: &str) -> Answer {
    let (term, index) = pair(candidate, '/')?;
    let is_up_to_date = log(voter)?.is_up_to_date(term, index);
    Ok(if is_up_to_date { "yes" } else { "no" }.to_owned())
}

fn hint(terms: &str, probe: &str) -> Answer {
    let (index, term) = pair(probe, ' ')?;
    Ok(log(terms)?.last_at_most(index, term).to_string())
}

/// Parses `+4`, `~4` and `-4`.
fn change(word: &str) -> Result<Change, String> {
    let change: fn(NodeId) -> Change = match word.chars().next() {
        Some('+') => Change::AddVoter,
        Some('~') => Change::AddLearner,
        Some('-') => Change::Remove,
        _ => return Err(format!("`{word}` is not a change such as `+4`")),
    };
    server(&word[1..]).map(change)
}

fn changed(who: &str, changes: &str) -> Answer {
    let mut now = members(who)?;
    for step in changes.split(", ") {
        let next = match step.split_once(' ') {
            _ if step == "leave" => now.left(),
            Some(("join", rest)) => {
                let all: Result<Vec<Change>, String> = rest.split(' ').map(change).collect();
                now.joined(&all?, false)
            }
            _ => now.changed(change(step)?),
        };
        match next {
            Ok(next) => now = next,
            Err(why) => return Ok(format!("refused: {why}")),
        }
    }
    Ok(now.to_string())
}

#[test]
fn commit_index_is_the_highest_on_a_majority() {
    check("commits.txt", 29, committed);
}

#[test]
fn elections_are_won_by_majorities() {
    check("votes.txt", 35, tally);
}

#[test]
fn voters_require_an_up_to_date_log() {
    check("up_to_date.txt", 27, up_to_date);
}

#[test]
fn rejections_skip_whole_terms() {
    check("hints.txt", 24, hint);
}

#[test]
fn configuration_changes_keep_overlapping_majorities() {
    check("changes.txt", 25, changed);
}

#[test]
fn invalid_rows_and_wrong_results_are_reported() {
    for row in [
        "(1 2 3) | 1:12",
        "(1 2 3) 1:12 => 12",
        "(1 2 3) | 1:12 => 0 => 0",
        "(1 2 3 | 1:12 => 0",
        "(1 2 3) | 1-12 => 0",
        "(1 2 x) | 1:12 => 0",
        "(0 1) | 1:12 => 0",
        "(1 2 3) | 1:12 => 12",
    ] {
        let (rows, wrong) = check_table(row, committed);
        assert_eq!(rows, 1, "{row}");
        assert!(wrong.starts_with("line 1: "), "{row}");
    }
    assert_eq!(check_table("# nothing\n\n(1) | 1:3 => 3\n", committed), (1, String::new()));
}
