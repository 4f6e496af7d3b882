//! What the report says about the input: assumptions, and directives without a model.

use std::collections::BTreeSet;

use partitura::document::quoted;

use crate::audit::deployment::{Address, Condition, Kind, Process, Role};

#[derive(Default)]
pub(super) struct Notes {
    assumed: Vec<&'static str>,
    /// What a file and the running process disagree on.
    outdated: BTreeSet<&'static str>,
    defaulted: BTreeSet<&'static str>,
    unknown_hosts: usize,
    pub(super) conditions: Vec<Condition>,
    pub(super) not_modeled: BTreeSet<String>,
}

impl Notes {
    pub(super) fn assume(&mut self, sentence: &'static str) {
        if !self.assumed.contains(&sentence) {
            self.assumed.push(sentence);
        }
    }

    pub(super) fn outdated(&mut self, directive: &'static str) {
        self.outdated.insert(directive);
    }

    /// An address for a process whose host no file shows.
    pub(super) fn own_host(&mut self, port: u16) -> Address {
        self.assume("A process whose address no file shows has a host of its own, `unknown-N`.");
        self.unknown_hosts += 1;
        Address { host: format!("unknown-{}", self.unknown_hosts), port }
    }

    /// Records the timeouts that decide the length of a failover, but are not set.
    pub(super) fn missing_timeouts(&mut self, kind: Kind, processes: &[Process]) {
        for process in processes {
            let decisive: &[&'static str] = match kind {
                Kind::Sentinel if process.role == Role::Sentinel => &["down-after-milliseconds"],
                Kind::Sentinel | Kind::Replication => &[],
                Kind::Cluster => &["cluster-node-timeout"],
                Kind::ZooKeeper => &["tickTime", "syncLimit"],
                Kind::Etcd => &["election-timeout"],
            };
            let missing =
                decisive.iter().copied().filter(|name| !process.settings.contains_key(name));
            self.defaulted.extend(missing);
        }
    }

    pub(super) fn sentences(&self) -> Vec<String> {
        let mut sentences: Vec<String> = self.assumed.iter().copied().map(str::to_owned).collect();
        for (names, opening) in [
            (&self.outdated, "The running state differs from a file, and is used for"),
            (&self.defaulted, "The default is used where no file sets"),
        ] {
            let names: Vec<&str> = names.iter().copied().collect();
            if !names.is_empty() {
                sentences.push(format!("{opening} {}.", quoted(&names)));
            }
        }
        sentences
    }
}
