//! What the programs for all simulators share: the workloads' constants, and the command line.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Times are in nanoseconds.
pub const MILLISECOND: u64 = 1_000_000;
pub const HEARTBEAT_NODES: u32 = 5;
pub const HEARTBEAT_INTERVAL: u64 = 50 * MILLISECOND;
pub const GOSSIP_NODES: u32 = 100;
pub const GOSSIP_INTERVAL: u64 = 100 * MILLISECOND;
pub const GOSSIP_FANOUT: u32 = 5;

static DELIVERED: AtomicU64 = AtomicU64::new(0);

#[derive(Clone, Copy, Debug)]
pub enum Workload {
    /// Node 0 sends heartbeats, and the others reply.
    Heartbeat,
    /// Each node sends messages to random others.
    Gossip,
}

#[derive(Clone, Copy, Debug)]
pub enum Message {
    Beat(u64),
    Echo(u64),
    Gossip(u64),
}

/// There is one thread, so this avoids the cost of an atomic addition.
pub fn count_delivery() {
    DELIVERED.store(DELIVERED.load(Relaxed) + 1, Relaxed);
}

/// A random node of the gossip other than `me`.
pub fn random_peer(random: &mut fastrand::Rng, me: u32) -> u32 {
    let index = random.u32(..GOSSIP_NODES - 1);
    if index >= me { index + 1 } else { index }
}

/// Gives `simulate` the workload and its duration, and prints `NAME,CASE,delivered` as the
/// engine's example `throughput` does.
pub fn measure(name: &str, simulate: impl FnOnce(Workload, u64)) {
    let case = std::env::args().skip(1).collect::<Vec<_>>().join(" ");
    let (workload, seconds) = match case.rsplit_once(' ') {
        Some(("heartbeat", seconds)) => (Workload::Heartbeat, seconds),
        Some(("broadcast 100", seconds)) => (Workload::Gossip, seconds),
        _ => usage(name),
    };
    let Ok(seconds) = seconds.parse::<u64>() else { usage(name) };
    simulate(workload, seconds * 1_000 * MILLISECOND);
    println!("{name},{case},{}", DELIVERED.load(Relaxed));
}

fn usage(name: &str) -> ! {
    eprintln!("usage: {name} heartbeat SECONDS | broadcast 100 SECONDS");
    std::process::exit(2)
}
