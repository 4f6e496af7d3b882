//! Parses randomly mutated catalog files: `mutate_files FROM..TO [SECONDS]`. Prints each file that
//! causes a panic or takes too long, then a summary.
//!
//! ```sh
//! cargo run --release -p scenarios --example mutate_files -- 0..1000000 300
//! ```

#![expect(clippy::print_stdout, reason = "an example prints its results")]
#![expect(clippy::disallowed_types, reason = "a benchmark uses real time")]

#[path = "../tests/it/support/damage.rs"]
mod damage;

use std::process::ExitCode;
use std::time::{Duration, Instant};

use damage::{Answer, answer, file};

/// Longer parse times are reported.
const LONG: Duration = Duration::from_millis(500);

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let Some((from, to, limit)) = parse_arguments(&words) else {
        println!("usage: mutate_files FROM..TO [SECONDS]");
        return ExitCode::from(2);
    };
    let start = Instant::now();
    let mut tried = 0_u64;
    let mut usable = 0_u64;
    let mut panicked = 0_u64;
    let mut longest = Duration::ZERO;
    for number in from..to {
        if start.elapsed() > limit {
            break;
        }
        let bytes = file(number);
        let before = Instant::now();
        match answer(&bytes) {
            Answer::Usable => usable += 1,
            Answer::Refused(_) => {}
            Answer::Panicked => {
                panicked += 1;
                println!("{number} causes a panic: {}", String::from_utf8_lossy(&bytes));
            }
        }
        let elapsed = before.elapsed();
        if elapsed > LONG {
            println!("{number} takes {elapsed:?}, {} bytes", bytes.len());
        }
        longest = longest.max(elapsed);
        tried += 1;
    }
    println!(
        "{tried} files from {from}: {usable} usable, {} refused, {panicked} panics; {:?}, at most \
         {longest:?} per file",
        tried - usable - panicked,
        start.elapsed()
    );
    ExitCode::from(u8::from(panicked > 0))
}

fn parse_arguments(words: &[String]) -> Option<(u64, u64, Duration)> {
    let (from, to) = words.first()?.split_once("..")?;
    let seconds = words.get(1).map_or(Some(u64::MAX), |word| word.parse().ok())?;
    Some((from.parse().ok()?, to.parse().ok()?, Duration::from_secs(seconds)))
}
