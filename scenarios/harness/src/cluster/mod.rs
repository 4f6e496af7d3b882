//! Tests real Rust code in `cargo test`: implement [`Server`], and run a [`Cluster`] of it.
//!
//! The test supplies clients, a network, disks and random faults. It checks that no server panics,
//! that the history of the clients is linearizable, that they are served again after the faults,
//! and the invariants that you add. `protocols/GUIDE.md` in the repository has an example.

mod client;
mod host;
mod invariants;
mod protocol;
mod server;
mod sessions;
#[cfg(test)]
mod tests;
mod values;

pub use server::{Context, Request, Server};
pub use sim_engine::{Key, Operation, Reply};

pub use crate::test::TestError;

use std::fmt;
use std::ops::Range;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use crate::document::Problem;
use crate::failure::failure_files;
use crate::run::{Registry, without};
use crate::test::{Test, running_test};
use invariants::{Closure, SUPPLIED};
use protocol::Setup;

/// A test of several servers of one type, under random faults.
#[must_use = "a test does nothing until `run` is called"]
pub struct Cluster<S> {
    servers: u16,
    closures: Vec<Closure<S>>,
    seeds: Range<u64>,
    sets: Vec<String>,
    mutant: Option<&'static str>,
    out: Option<PathBuf>,
}

impl<S> fmt::Debug for Cluster<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cluster").field("servers", &self.servers).finish_non_exhaustive()
    }
}

impl<S: Server> Cluster<S> {
    /// A test of this number of servers, with the seeds `0..100`.
    pub const fn new(servers: u16) -> Self {
        Self {
            servers,
            closures: Vec::new(),
            seeds: 0..100,
            sets: Vec::new(),
            mutant: None,
            out: None,
        }
    }

    /// Adds an invariant with a name in kebab-case. `check` asserts it after each step.
    ///
    /// It gets the servers in the order of their ids, without those that are down or wait for a
    /// sync. Each run has a fresh clone of the closure, so it can remember earlier steps in what it
    /// captures.
    pub fn invariant(
        mut self,
        name: &'static str,
        check: impl FnMut(&[&S]) + Clone + Send + Sync + 'static,
    ) -> Self {
        self.closures.push(Closure::new(name, check));
        self
    }

    /// Sets the seeds.
    pub fn seeds(self, seeds: Range<u64>) -> Self {
        Self { seeds, ..self }
    }

    /// Changes a field of the scenario, as `--set` does: `duration=20s`, `chaos.kinds=["crash"]`.
    pub fn set(mut self, change: &str) -> Self {
        self.sets.push(change.to_owned());
        self
    }

    /// Lets [`Context::is_mutant`] return `true` for this name. An intentional bug shows that the
    /// test can fail.
    pub fn mutant(self, name: &'static str) -> Self {
        Self { mutant: Some(name), ..self }
    }

    /// Sets the folder for failures; the default is `partitura-out/failures`.
    pub fn out(self, folder: impl Into<PathBuf>) -> Self {
        Self { out: Some(folder.into()), ..self }
    }

    /// Runs the seeds on all cores, and some of them twice.
    ///
    /// # Errors
    ///
    /// For each violated invariant, the error has a minimized schedule, the path of its figure, and
    /// the command that repeats it. A seed that does not repeat its run is an error, too.
    pub fn run(&self) -> Result<(), TestError> {
        self.test(&self.scenario())?.run()
    }

    /// Tries every placement of up to this number of faults in a short run without random ones;
    /// see [`Test::explore`]. It lasts 600 ms unless `duration` is [set](Self::set), and does not
    /// check that clients are served again.
    pub fn explore(&self, faults: u8) -> Result<(), TestError> {
        let mut scenario = without(&self.scenario(), &["chaos"]);
        scenario["duration"] = json!("600ms");
        self.test(&scenario)?.explore(faults)
    }

    /// Replays the failure files in a folder; see [`Test::regressions`].
    pub fn regressions(&self, folder: impl AsRef<Path>) -> Result<(), TestError> {
        let files = failure_files(folder.as_ref())?;
        let mutants: Vec<&str> = files.iter().filter_map(|file| mutant_of(file)).collect();
        Test::regressions(&self.registry(&mutants)?, folder)
    }

    /// Accepts a failure file whose run no longer judges its invariant; see [`Test::accept`].
    pub fn accept(&self, file: impl AsRef<Path>) -> Result<(), TestError> {
        Test::accept(&self.registry(&[])?, file)
    }

    fn test(&self, scenario: &Value) -> Result<Test, Problem> {
        let scenario =
            self.registry(self.mutant.as_slice())?.parse("the test", &scenario.to_string())?;
        let mut test = Test::of_code(&scenario.with_sets(&self.sets)?).seeds(self.seeds.clone());
        if let Some(mutant) = self.mutant {
            test = test.mutant(mutant);
        }
        if let Some(folder) = &self.out {
            test = test.out(folder);
        }
        Ok(test)
    }

    fn registry(&self, mutants: &[&'static str]) -> Result<Registry, Problem> {
        let mut names: Vec<&str> = SUPPLIED.iter().map(|info| info.name).collect();
        for name in self.closures.iter().map(|closure| closure.name) {
            if names.contains(&name) {
                return Err(Problem::new(format!("two invariants are called `{name}`")));
            }
            names.push(name);
        }
        // These names become part of the names of files.
        if let Some(name) = names.iter().chain(mutants).find(|name| kebab(name) != **name) {
            let hint = "write it in kebab-case, such as `one-leader`".to_owned();
            return Err(Problem::new(format!("invalid name `{name}`")).hint(hint));
        }
        let setup = Setup { servers: self.servers, closures: self.closures.clone() };
        Ok(protocol::registry(setup, mutants))
    }

    fn scenario(&self) -> Value {
        let test = running_test().unwrap_or_default();
        let between = |min: &str, max: &str| json!({"uniform": {"min": min, "max": max}});
        let server = std::any::type_name::<S>().split('<').next().unwrap_or_default();
        json!({
            "format": 2, "name": kebab(&test), "family": "test",
            "title": format!("A cluster of {}", server.rsplit("::").next().unwrap_or(server)),
            "lesson": "No invariant may be violated.",
            "systems": [{"name": protocol::NAME, "protocol": protocol::NAME}],
            "nodes": [
                {"count": self.servers, "prefix": "n", "role": {"server": {}}},
                {"count": 3, "prefix": "c", "role": {"client": {}}},
            ],
            "network": {"delay": between("1ms", "10ms")},
            "disk": {"sync": between("1ms", "5ms")},
            "duration": "6s",
            "workload": [{
                "clients": "client", "every": between("50ms", "150ms"),
                "keys": ["x", "y"], "mix": {"read": 1, "write": 1},
            }],
            "chaos": {
                "from": "200ms",
                "kinds": [
                    "partition", "crash", "crash-in-step", "torn-write", "pause", "slow-disk",
                    "delay", "loss", "duplicate",
                ],
                "every": {"min": "20ms", "max": "300ms"},
                "lasts": {"min": "10ms", "max": "600ms"},
                "down_max": self.servers,
                "within": "1800ms",
            },
        })
    }
}

/// The mutant that a failure file names. Its replay reports what is wrong with the file.
fn mutant_of(file: &str) -> Option<&'static str> {
    let failure: Value = serde_json::from_slice(&std::fs::read(file).ok()?).ok()?;
    Some(failure["run"]["systems"][0]["mutant"].as_str()?.to_owned().leak())
}

/// The words of a name in lower case, with hyphens between them.
fn kebab(name: &str) -> String {
    let words = name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let name = words.collect::<Vec<_>>().join("-").to_ascii_lowercase();
    if name.is_empty() { "test".to_owned() } else { name }
}
