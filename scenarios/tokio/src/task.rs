//! Stands for the part of `tokio::task` that needs a thread.

use tokio::task::JoinHandle;

use crate::fs::pause;
use crate::machine::current;

/// Runs a closure as a task. Other tasks can go first, as they do while a thread starts.
///
/// The closure must not wait for another task, because all of them share one thread.
#[track_caller]
pub fn spawn_blocking<F, R>(work: F) -> JoinHandle<R>
where
    F: FnOnce() -> R + Send + 'static,
    R: Send + 'static,
{
    let machine = current("task");
    tokio::spawn(async move {
        pause(&machine).await;
        work()
    })
}
