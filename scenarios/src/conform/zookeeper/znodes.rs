//! The nodes that existed before a recording began, as far as its calls and events show them.

use std::collections::BTreeMap;

use reports::sort::Sort;

use super::calls::LOCK;
use super::clients::path_in;
use super::plan::{Plan, SERVING, When};
use super::servers::{DRIVER, HISTORY_MAX};

impl Plan<'_> {
    /// True if the path of a command is later removed with the session of this client.
    pub(super) fn is_removed_with(&self, client: &str, command: &str) -> bool {
        self.events.iter().any(|seen| {
            seen.kind == "ephemeral-removed"
                && seen.detail("session") == Some(client)
                && seen.detail("path") == path_in(command)
        })
    }

    /// The paths in commands, and whether their first use shows that they existed.
    fn used_paths(&self) -> BTreeMap<String, bool> {
        let mut commands: Vec<_> = self.commands.iter().collect();
        commands.order_by(|(at, ..)| *at);
        let mut paths = BTreeMap::new();
        for (_, _, command) in commands {
            let Some(path) = path_in(command) else { continue };
            for (end, _) in path.match_indices('/').skip(1) {
                paths.entry(path[..end].to_owned()).or_insert(true);
            }
            let first = self.lines.iter().find(|line| line.commands.contains(command));
            let is_absent = command.starts_with("create") && !command.contains(" -s ")
                || command.starts_with("exists -w")
                || first.is_some_and(|line| line.has_result("false") || line.has_result("NoNode"));
            paths.entry(path.to_owned()).or_insert(!is_absent);
        }
        paths
    }

    /// Creates the nodes that existed before the recording began.
    pub(super) fn add_initial_nodes(&mut self) {
        let mut paths = self.used_paths();
        self.add_ephemerals(&mut paths);
        for (path, _) in paths.iter().filter(|(_, existed)| **existed) {
            // The initial data is what a client reads and no client writes.
            let reads = self.lines.iter().filter(|line| line.subject == format!("get {path}"));
            let mut values = reads.filter_map(|line| line.result.as_ref()?.parse::<i64>().ok());
            let is_set =
                |value: &i64| self.commands.iter().any(|it| it.2 == format!("set {path} {value}"));
            let value = values.find(|value| !is_set(value)).unwrap_or(-1);
            self.command(When::SetUp(SERVING), DRIVER, &format!("create {path} {value}"));
        }
        self.add_earlier_holders();
    }

    /// Creates the ephemeral nodes that no recorded call creates, and closes their sessions.
    fn add_ephemerals(&mut self, paths: &mut BTreeMap<String, bool>) {
        for seen in self.events.clone().iter().filter(|seen| seen.kind == "ephemeral-removed") {
            let Some(path) = seen.detail("path") else { continue };
            let Some(owner) = seen.detail("session").filter(|name| self.clients.contains(name))
            else {
                continue;
            };
            let has = |verb| self.commands.iter().any(|it| it.1 == owner && it.2.starts_with(verb));
            if has("lock") {
                continue;
            }
            let mut expired = self.events.iter().filter(|other| other.kind == "session-expired");
            // The driver closes the remaining sessions at the end.
            if !has("close") && !expired.any(|other| other.detail("session") == Some(owner)) {
                self.issue(seen.at, owner, "close");
            }
            if paths.insert(path.into(), false) != Some(false) {
                self.command(When::ClientsStart, owner, &format!("create -e {path}"));
            }
        }
    }

    /// Earlier runs on the same ensemble have used up the first numbers of the lock's children.
    fn add_earlier_holders(&mut self) {
        let numbers = self.lines.iter().filter_map(|line| line.seen.detail("node")?.parse().ok());
        let used: u64 = numbers.min().unwrap_or(0);
        for number in 0..used.min(HISTORY_MAX) {
            self.command(When::SetUp(SERVING), DRIVER, &format!("create -s {LOCK}"));
            self.command(When::SetUp(SERVING), DRIVER, &format!("delete {LOCK}/{number:010}"));
        }
    }
}
