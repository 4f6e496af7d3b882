//! Runs the same TCP service under a similar test on turmoil and on Partitura. For each it prints
//! the runs per CPU second, and the operations that a run has served.
//!
//! `cargo run --release -p speed -- [SEEDS]`
//!
//! Both have 3 servers, 3 clients, 6 simulated seconds, delays of 1 to 10 ms, syncs of 1 to 5 ms,
//! crashes and partitions. Only Partitura checks the history and runs some seeds twice.

mod on_partitura;
mod on_turmoil;
mod register;

use std::sync::atomic::Ordering;

use cpu_time::ProcessTime;

fn measure(name: &str, seeds: u32, run: fn(u64) -> turmoil::Result) -> turmoil::Result {
    let start = ProcessTime::now();
    run(seeds.into())?;
    let speed = f64::from(seeds) / start.elapsed().as_secs_f64();
    let served = register::SERVED.swap(0, Ordering::Relaxed) / u64::from(seeds);
    println!("{name},{speed:.1},{served}");
    Ok(())
}

fn main() -> turmoil::Result {
    let seeds = std::env::args().nth(1).map_or(Ok(300), |text| text.parse())?;
    measure("turmoil", seeds, on_turmoil::run)?;
    measure("Partitura", seeds, on_partitura::run)
}
