//! A user's `async fn` as the guest of a cluster.

use std::any::type_name;
use std::fmt::Debug;
use std::pin::Pin;
use std::sync::Arc;

use partitura::cluster::Cluster;
use partitura::cluster::hosting::{self, Findings, Guest};

use crate::deterministic;
use crate::node::Node;
use crate::process::Process;

const UNWATCHED: &str = "threads, real files and real sockets can change this result; \
                         `partitura_tokio::deterministic!();` notices them on Linux";

/// Returns a test of this number of servers. Each runs `main` when it starts, and after each crash.
///
/// Its other tasks go on when `main` returns.
pub fn cluster<F, M>(servers: u16, main: F) -> Cluster<Process>
where
    F: Fn(Node) -> M + Send + Sync + 'static,
    M: Future<Output: Exit> + Send + 'static,
{
    let start = move |node: Node| -> Task {
        let running = main(node);
        Box::pin(async move { running.await.check() })
    };
    let test = std::thread::current().name().unwrap_or_default().to_owned();
    let findings = Arc::<Findings>::default();
    let program = Program { start: Box::new(start), test, findings: Arc::clone(&findings) };
    let isolate = deterministic::isolation();
    let guest = Guest {
        name: type_name::<F>().trim_end_matches("::{{closure}}"),
        main: Arc::new(program),
        cure: cure(),
        isolate,
        caveat: if isolate.is_none() { Some(UNWATCHED) } else { None },
        findings,
    };
    hosting::cluster(servers, guest)
}

/// What the `main` of a server returns: `()`, or a `Result` whose error is a violation.
pub trait Exit {
    #[doc(hidden)]
    fn check(self);
}

impl Exit for () {
    fn check(self) {}
}

impl<E: Debug> Exit for Result<(), E> {
    fn check(self) {
        if let Err(error) = self {
            hosting::count_as_panic(format!("ends with the error {error:?}"));
        }
    }
}

pub(crate) type Task = Pin<Box<dyn Future<Output = ()> + Send>>;

pub(crate) struct Program {
    pub(crate) start: Box<dyn Fn(Node) -> Task + Send + Sync>,
    /// The name of the test.
    pub(crate) test: String,
    pub(crate) findings: Arc<Findings>,
}

/// Names the sources of chance that this build leaves open, the most common ones first.
fn cure() -> String {
    let mut cures = Vec::new();
    if !cfg!(tokio_unstable) {
        cures.push(
            "for `select!` without `biased`, and for `watch`, build with \
             RUSTFLAGS=\"--cfg tokio_unstable\"",
        );
    }
    if deterministic::isolation().is_none() {
        cures.push(
            "for `HashMap`, `rand` and the clocks of `std`, add \
             `partitura_tokio::deterministic!();` to the file of the test (on Linux)",
        );
    }
    cures.push(
        "statics, threads, `futures::select!`, `fastrand` and the hasher of `hashbrown` never \
         follow the seed; messages and records are compared by their `Debug`",
    );
    cures.join("; ")
}
