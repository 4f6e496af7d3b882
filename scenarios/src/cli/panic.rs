//! The message of a panic, with the command that reproduces it.

use std::io::Write;
use std::sync::Mutex;

use reports::program::as_called;

/// The command that repeats the current run.
static RUNNING: Mutex<Option<String>> = Mutex::new(None);

/// Adds `command` to the message of a panic from now on.
pub(super) fn now_running(command: &str) {
    if let Ok(mut running) = RUNNING.lock() {
        *running = Some(as_called(command));
    }
    std::panic::set_hook(Box::new(|panic| {
        let mut notes = anstream::stderr().lock();
        let _ignored =
            writeln!(notes, "{panic}\n\nthis is a bug in Partitura, not in your scenario");
        if let Ok(running) = RUNNING.try_lock()
            && let Some(command) = running.as_ref()
        {
            let _ignored = writeln!(notes, "hint: please report it with this command: {command}");
        }
    }));
    // The panic of a node is a result of its run.
    partitura::internal::sweep::panics_are_results();
}
