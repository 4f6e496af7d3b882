//! The progress of long work, on stderr if that is a terminal.

use std::borrow::Cow;
use std::io::{IsTerminal, Write};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{LazyLock, Mutex};
use std::time::Duration;

use indicatif::{MultiProgress, ProgressBar, ProgressStyle};

/// Shorter work shows nothing.
const DELAY: Duration = Duration::from_secs(2);
const TICK: Duration = Duration::from_millis(200);

/// All bars, so that none overwrites another.
static BARS: LazyLock<MultiProgress> = LazyLock::new(MultiProgress::new);
static STAGE: Mutex<Cow<'_, str>> = Mutex::new(Cow::Borrowed("working"));

/// Does the work. If it is long, a line shows its stage and its time until it ends.
pub(super) fn during<T>(work: impl FnOnce() -> T) -> T {
    if !std::io::stderr().is_terminal() {
        return work();
    }
    std::thread::scope(|scope| {
        // The sender is dropped when the work returns or panics, which ends the thread.
        let (_working, ended) = mpsc::channel();
        // The work does not depend on the line.
        let _ignored = std::thread::Builder::new().spawn_scoped(scope, move || show(&ended));
        work()
    })
}

fn show(ended: &Receiver<()>) {
    let goes_on = |wait| ended.recv_timeout(wait) == Err(RecvTimeoutError::Timeout);
    if !goes_on(DELAY) {
        return;
    }
    let style = ProgressStyle::with_template("{spinner} {msg}, {elapsed}");
    let style = style.unwrap_or_else(|_| ProgressStyle::default_spinner());
    let line = add(ProgressBar::no_length().with_style(style).with_elapsed(DELAY));
    loop {
        line.set_message(STAGE.lock().map(|stage| stage.clone()).unwrap_or_default());
        line.tick();
        if !goes_on(TICK) {
            break;
        }
    }
    line.finish_and_clear();
}

/// Names what the program does from now on.
pub(super) fn stage(name: impl Into<Cow<'static, str>>) {
    if let Ok(mut stage) = STAGE.lock() {
        *stage = name.into();
    }
}

/// Shows a bar for work that can be counted.
pub(super) fn add(bar: ProgressBar) -> ProgressBar {
    BARS.add(bar)
}

/// Prints a line to stderr during the work, above the bars.
pub(super) fn note(text: &str) {
    let _ignored = BARS.suspend(|| writeln!(anstream::stderr(), "{text}"));
}
