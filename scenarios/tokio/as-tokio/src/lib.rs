//! tokio with the sockets, the files and the `spawn_blocking` of [`partitura_tokio`].
//!
//! A library that opens its own sockets or files runs in the simulator, with unchanged source, if
//! its manifest names this crate as `tokio`:
//!
//! ```toml
//! tokio = { package = "partitura-as-tokio", path = "partitura/scenarios/tokio/as-tokio" }
//! ```
//!
//! All other items are those of tokio, so its traits and types fit those of other crates.

pub use partitura_tokio::{fs, net};
pub use tokio::*;

/// `tokio::task`, in which a blocking closure runs as a task.
pub mod task {
    pub use partitura_tokio::task::spawn_blocking;
    pub use tokio::task::*;
}
