//! Benchmarks the linearizability checker on recorded histories: `cargo run --release -p scenarios
//! --example check_histories -- DIR`. Reads all `*.log` and `*.txt` files in DIR and prints for
//! each the verdict and its shortest time, without parsing.
#![expect(
    clippy::disallowed_types,
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a benchmark uses the clock, prints its results and panics on errors"
)]

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use history_checkers::{ClientHistory, Linearizability, Model, Verdict};
use scenarios::client_history::read;

fn files(folder: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let is_history = path.extension().is_some_and(|end| end == "log" || end == "txt");
        if path.is_dir() {
            files(&path, found);
        } else if is_history {
            found.push(path);
        }
    }
    found.sort();
}

/// The verdict, the number of partitions and the shortest time of repeated checks.
fn measure(model: Model, history: &ClientHistory) -> (Verdict, usize, Duration) {
    let mut shortest = Duration::MAX;
    let first_start = Instant::now();
    loop {
        let start = Instant::now();
        let mut check = Linearizability::new(model, history).unwrap();
        let verdict = check.advance(200_000_000);
        shortest = shortest.min(start.elapsed());
        if first_start.elapsed() > Duration::from_millis(500) {
            return (verdict, check.partitions(), shortest);
        }
    }
}

fn main() {
    let folder = std::env::args().nth(1).unwrap_or_else(|| ".".to_owned());
    let mut found = Vec::new();
    files(Path::new(&folder), &mut found);
    let mut logs = Vec::new();
    for path in found {
        let is_log = path.extension().is_some_and(|end| end == "log");
        let model = if is_log { Model::CasRegister } else { Model::Kv };
        let text = std::fs::read_to_string(&path).unwrap();
        let recorded = read(&text, None, model).unwrap();
        let (verdict, partitions, shortest) = measure(model, &recorded.history);
        let name = path.file_stem().unwrap().to_string_lossy().into_owned();
        let operations = recorded.history.operations.len();
        let micros = shortest.as_nanos() / 100;
        println!(
            "{name}\t{operations}\t{partitions}\t{}\t{}.{}",
            verdict.word(),
            micros / 10,
            micros % 10
        );
        logs.extend(is_log.then_some(micros));
    }
    logs.sort_unstable();
    if let Some(median) = logs.get(logs.len() / 2) {
        println!("logs: total {} us, median {} us", logs.iter().sum::<u128>() / 10, median / 10);
    }
}
