//! Tokio runs each operation on a file on another thread. Here it is another task: it takes place
//! later, and also if its caller is dropped.

use std::io;
use std::time::Duration;

use super::errors::numbered;
use super::files::Session;
use crate::machine::{Machine, current};

/// One of so many operations takes a tick of the runtime, in which messages and faults can arrive.
const OPERATIONS_PER_SLOW: u64 = 8;

/// Lets other tasks go first, as a system call on another thread does.
pub(crate) async fn pause(machine: &Machine) {
    if machine.is_one_in(OPERATIONS_PER_SLOW) {
        tokio::time::sleep(Duration::from_nanos(1)).await;
    } else if machine.is_one_in(2) {
        tokio::task::yield_now().await;
    }
}

/// Runs some operations to their end.
pub(super) async fn detached<T: Send + 'static>(
    operations: impl Future<Output = io::Result<T>> + Send + 'static,
) -> io::Result<T> {
    tokio::spawn(operations).await?
}

/// Runs one system call.
pub(super) async fn call<T: Send + 'static>(
    operation: impl FnOnce(&mut Session<'_>) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let machine = current("fs");
    detached(async move {
        pause(&machine).await;
        operation(&mut Session::of(&machine)).map_err(numbered)
    })
    .await
}
