//! Steady traffic allocates no memory, and memory grows linearly with the number of nodes. Measured
//! with a counting allocator.
#![expect(unsafe_code, reason = "required for a global allocator")]
#![expect(clippy::disallowed_types, reason = "thread-local counters need no lock")]

#[path = "it/common/mod.rs"]
#[expect(dead_code, reason = "shared with the tests of the engine; some functions are unused here")]
mod common;

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

use common::{Act, Alarm, Puppet, spec, tell};
use sim_engine::{Delay, Duration, Instant, Link, Recording, Simulation, Spec};

/// The system allocator with counters.
struct Counting;

thread_local! {
    /// Per thread, because the test harness has threads of its own.
    static ALLOCATIONS: Cell<u64> = const { Cell::new(0) };
    static BYTES: Cell<usize> = const { Cell::new(0) };
}

fn note(bytes: usize) {
    ALLOCATIONS.set(ALLOCATIONS.get() + 1);
    BYTES.set(BYTES.get() + bytes);
}

// SAFETY: all calls are forwarded to the system allocator.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        note(layout.size());
        // SAFETY: the requirements are those of this function.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, memory: *mut u8, layout: Layout) {
        // SAFETY: the requirements are those of this function.
        unsafe { System.dealloc(memory, layout) }
    }

    unsafe fn realloc(&self, memory: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        note(size);
        // SAFETY: the requirements are those of this function.
        unsafe { System.realloc(memory, layout, size) }
    }
}

#[global_allocator]
static COUNTING: Counting = Counting;

/// Four nodes exchange ten messages for the whole run, and timers are reset repeatedly.
fn traffic(length: Duration) -> Spec<Puppet> {
    let mut spec = spec(4, 0);
    spec.until = Instant::ZERO + length;
    spec.recording = Recording::Nothing;
    spec.link = Link::clean(Delay::Uniform { min: Duration::millis(1), max: Duration::millis(9) });
    let serve = vec![Act::Serve(1, u64::MAX); 5];
    let alarm = vec![Act::Set(Alarm::A, 1), Act::Set(Alarm::For(1), 1)];
    spec.steps = vec![tell(1, "n0", serve.clone()), tell(1, "n2", serve), tell(2, "n3", alarm)];
    spec
}

/// Returns the number of events and of allocations in a run.
fn count(length: Duration) -> (u64, u64) {
    let before = ALLOCATIONS.get();
    let (outcome, _) = Simulation::new(traffic(length)).run();
    (outcome.events, ALLOCATIONS.get() - before)
}

#[test]
fn steady_traffic_allocates_nothing() {
    let (short_events, short) = count(Duration::secs(1));
    let (long_events, long) = count(Duration::secs(20));
    assert!(long_events > 10 * short_events, "{long_events} and {short_events} events");
    assert_eq!(long, short, "{} additional events allocated memory", long_events - short_events);
    assert!(short < 1_000, "{short} allocations for four nodes");
}

/// Returns the number of bytes allocated by a run in which each node sends messages to four others.
fn bytes(nodes: u16) -> usize {
    let before = BYTES.get();
    let mut spec = spec(nodes, 0);
    spec.recording = Recording::Nothing;
    let serve: Vec<Act> = (1..5).map(|node| Act::Serve(node, 3)).collect();
    spec.steps = vec![tell(1, "all nodes", serve)];
    let (outcome, _) = Simulation::new(spec).run();
    assert!(outcome.messages.delivered > u64::from(nodes), "{outcome:?}");
    BYTES.get() - before
}

#[test]
fn memory_grows_linearly_with_the_number_of_nodes() {
    let few = bytes(250);
    let many = bytes(1_000);
    assert!(many < 6 * few, "{few} bytes for 250 nodes, {many} for 1,000");
}
