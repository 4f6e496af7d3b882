//! The starts of servers. How long they take depends on the recording's machine, so the runs take
//! it from the recording.

use partitura::internal::document::Path;
use serde_json::json;

use super::plan::{Plan, When, log_normal};
use crate::conform::driver::members;
use crate::conform::micros::Micros;
use crate::conform::recording::DriverActionFile;
use crate::conform::windows::ONE_FAULT;

impl Plan<'_> {
    /// The time from which a process runs: that of its first event after its launch.
    fn running_from(&self, name: &str, launch: Micros) -> Micros {
        let first = self.events.iter().find(|seen| seen.source == name && seen.at >= launch);
        first.map_or(launch, |seen| seen.at)
    }

    /// A new virtual machine is slow while it loads the code of each phase.
    pub(super) fn add_start(&mut self, name: &str, launch: Micros) {
        let at = self.running_from(name, launch);
        let when = When::Recorded(at);
        if self.servers.contains(&name) {
            self.start_up = self.start_up.max(Some(at - launch));
        }
        let mut kills = self.recording.file.faults.iter().filter(|action| action.action == "kill");
        let has_run =
            kills.any(|kill| kill.target == name && (Micros::ZERO..=at).contains(&kill.at));
        self.step(when, if has_run { "restart" } else { "start" }, &json!({"node": name}));
        // Half of the runs have a fast machine.
        let slow_cpu = json!({"node": name, "takes": log_normal("4ms", "40ms")});
        self.step(When::Maybe(at), "slow-cpu", &slow_cpu);
        let Some(stored) = self.first_history_took(name, at) else { return };
        let takes = json!({"uniform": {"min": "0us", "max": stored.times(2).in_file()}});
        let slow = json!({"slow-disk": {"node": name, "takes": takes}});
        let accepted = json!({"delivered": {"kind": "AckEpoch", "from": name}});
        let step = json!({"when": accepted, "may_miss": true, "do": slow, "lasts": "100ms"});
        self.steps.push((when, step));
    }

    /// The time from the synchronization of a new process to its acknowledgement of NEWLEADER.
    fn first_history_took(&self, name: &str, start: Micros) -> Option<Micros> {
        let sender = format!("from={name}");
        let mut later = self.recording.file.events.iter().filter(|event| event.at >= start);
        let ack = later.find(|event| event.event == "newleader-ack" && event.details == sender)?;
        let sync = self.events.iter().rfind(|seen| {
            seen.kind == "sync" && seen.at <= ack.at && seen.names("learner", name)
        })?;
        Some(ack.at - sync.at).filter(|took| *took > Micros::ZERO)
    }

    /// True if each new leader refused a learner, because it did not listen yet.
    pub(super) fn leaders_listen_late(&self) -> bool {
        let events = self.recording.file.events.iter().filter(|event| event.at >= Micros::ZERO);
        let mut elections = events.clone().filter(|event| event.event == "leading");
        elections.all(|election| {
            let near = election.at - ONE_FAULT..election.at + ONE_FAULT;
            events.clone().any(|event| event.event == "connect-failed" && near.contains(&event.at))
        })
    }

    /// Processes that are launched together have one phase, in whichever order they begin to run.
    pub(super) fn add_start_phases(&mut self) {
        let is_start = |action: &&DriverActionFile| {
            action.at >= Micros::ZERO && ["start", "restart"].contains(&action.action.as_str())
        };
        let launches: Vec<_> = self.recording.file.faults.iter().filter(is_start).collect();
        for group in launches.chunk_by(|one, next| next.at - one.at <= ONE_FAULT) {
            let times = group.iter().flat_map(|action| {
                let names = members(self.recording, &action.target, &Path::root());
                let names = names.unwrap_or_default().into_iter();
                names.map(|name| self.running_from(&name, action.at))
            });
            let kind = if group[0].action == "start" { "start" } else { "restart" };
            let first = times.min();
            self.actions.extend(first.map(|at| (at, kind)));
        }
    }
}
