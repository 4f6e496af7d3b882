//! Ctrl-C or SIGTERM ends a search as its budget does. A second Ctrl-C ends the program at once.

use std::sync::Arc;
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;

use partitura::internal::sweep::Workers;
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;

/// The note of a command that was interrupted.
pub(super) const NOTE: &str = "note: interrupted; this is the result so far\n";

/// Returns threads that Ctrl-C stops. Until the first call, Ctrl-C ends the program.
pub(super) fn workers(jobs: Option<u16>) -> Workers {
    static INTERRUPT: OnceLock<Arc<AtomicBool>> = OnceLock::new();
    let interrupt = INTERRUPT.get_or_init(|| {
        let interrupt = Arc::new(AtomicBool::new(false));
        // A second SIGTERM is ignored: `timeout` sends one to the process and one to its group.
        let _ignored = flag::register(SIGTERM, Arc::clone(&interrupt));
        // The handlers run in this order, so the first one acts only on the second signal. If they
        // cannot be registered, Ctrl-C keeps ending the program.
        let _ignored = flag::register_conditional_default(SIGINT, Arc::clone(&interrupt))
            .and_then(|_| flag::register(SIGINT, Arc::clone(&interrupt)));
        interrupt
    });
    Workers::new(jobs).with_interrupt(Arc::clone(interrupt))
}
