//! Turns the panic of a run into a result. Other panics of the process are not affected.
#![expect(clippy::disallowed_types, reason = "the state of a thread; no run reads it")]

use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

use crate::document::Problem;

thread_local! {
    /// True while this thread is inside [`catch`].
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// The message of the panic that [`catch`] is about to return, with its location.
    static MESSAGE: Cell<Option<String>> = const { Cell::new(None) };
    /// The message of the first panic in [`without_swallowed_panics`].
    static FIRST_MESSAGE: Cell<Option<String>> = const { Cell::new(None) };
}

/// Stops printing the panics of runs: their messages become results.
pub fn panics_are_results() {
    let previous = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        if IS_CATCHING.get() {
            count_as_panic(panic.to_string());
            MESSAGE.set(Some(panic.to_string()));
        } else {
            previous(panic);
        }
    }));
}

/// Returns the result of `work`, in which a panic is a problem: a finding must survive a bug in the
/// code that saves or draws it.
pub fn guarded<T>(work: impl FnOnce() -> Result<T, Problem>) -> Result<T, Problem> {
    catch(work).unwrap_or_else(|message| Err(Problem::new(message)))
}

/// Returns the result of `run`, or the message of its panic.
pub(crate) fn catch<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    let was_catching = IS_CATCHING.replace(true);
    // Unwind safe: a run owns all state that it changes.
    let result = panic::catch_unwind(AssertUnwindSafe(run));
    IS_CATCHING.set(was_catching);
    result.map_err(|_| MESSAGE.take().unwrap_or_else(|| "a panic".to_owned()))
}

/// Calls [`panics_are_results`] once in a process.
pub(crate) fn catch_panics() {
    static HOOK: Once = Once::new();
    HOOK.call_once(panics_are_results);
}

/// Calls `run`, in which the engine turns the panic of a node into a violation with
/// [`latest_message`]. Any other panic goes on.
pub(super) fn with_messages<T>(run: impl FnOnce() -> T) -> T {
    // The engine of the player cannot unwind, and must report its panics at once.
    if cfg!(panic = "abort") {
        return run();
    }
    catch_panics();
    catch(run).unwrap_or_else(|message| repeat_panic(message))
}

/// The place and the text of the latest panic, in one line.
pub(super) fn latest_message() -> String {
    let message = MESSAGE.take().unwrap_or_else(|| "panicked".to_owned());
    message.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Continues a panic that [`catch`] has returned, with its place.
pub(crate) fn repeat_panic(message: String) -> ! {
    assert!(IS_CATCHING.get(), "{message}");
    MESSAGE.set(Some(message));
    panic::resume_unwind(Box::new(()))
}

/// Calls `work`, and panics with the first panic in it, even if a runtime has caught that one.
pub fn without_swallowed_panics(work: impl FnOnce()) {
    FIRST_MESSAGE.set(None);
    let result = catch(work);
    if let Some(message) = FIRST_MESSAGE.take().or(result.err()) {
        repeat_panic(message);
    }
}

/// Lets [`without_swallowed_panics`] end with this message, which has no place in the code, unless
/// it has an earlier one.
pub fn count_as_panic(message: String) {
    FIRST_MESSAGE.set(FIRST_MESSAGE.take().or(Some(message)));
}
