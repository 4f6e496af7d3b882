//! The changes of a reader become a scenario file that has the same past as the original.

use std::collections::BTreeSet;
use std::ops::Range;

use partitura::Scenario;
use partitura::internal::document::Problem;
use partitura::internal::failure::concrete;
use partitura::internal::file::ChaosFile;
use partitura::internal::run::Prepared;
use reports::Report;
use serde::Deserialize;
use serde_json::{Value, json};
use sim_engine::{Duration, EventKind, Instant, Trace};

use super::timers::{self, Limit, duration};

/// The least time that a run continues after the last change.
const AFTERMATH_MIN: Duration = Duration::secs(1);

/// The steps that a reader adds.
pub(super) struct Changes {
    steps: Vec<Value>,
    first: Duration,
    last: Duration,
    skips_later_steps: bool,
}

/// A changed scenario.
pub(super) struct Future {
    pub(super) file: Value,
    /// The number of steps that are left of the original. They come first.
    pub(super) own: usize,
    /// The indexes of the reader's steps.
    pub(super) added: Range<usize>,
    pub(super) limits: Vec<Limit>,
}

impl Changes {
    pub(super) fn new(steps: Vec<Value>, skips_later_steps: bool) -> Result<Self, Problem> {
        let times = steps.iter().filter_map(|step| duration(&step["at"]));
        let Some((first, last)) = times.clone().min().zip(times.max()) else {
            return Err(Problem::new("a change needs a time in `at`"));
        };
        Ok(Self { steps, first, last, skips_later_steps })
    }

    pub(super) fn apply(
        self,
        scenario: &Scenario,
        prepared: &Prepared,
        original: &Report,
    ) -> Result<Future, Problem> {
        let seed = original.outcome.seed;
        let mut file = prepared.standalone(seed);
        let limits = timers::limits(&file, &original.trace, seed);
        // Workloads avoid the values that steps write, so that a new write would change the past.
        // Random faults can only be skipped as steps.
        let has_request = self.steps.iter().any(|step| step["do"].get("client").is_some());
        let has_workload = !file["workload"][0].is_null();
        if (has_request && has_workload) || (self.skips_later_steps && !file["chaos"].is_null()) {
            file = concrete(scenario, prepared, seed)?;
        }
        self.extend(&mut file, &limits, &original.trace);

        let mut steps = self.own_steps(&file, &original.trace);
        let own = steps.len();
        steps.extend(limits.iter().map(|limit| limit.step(self.first)));
        let added = steps.len()..steps.len() + self.steps.len();
        steps.extend(self.steps);
        file["steps"] = json!(steps);
        Ok(Future { file, own, added, limits })
    }

    /// The steps of the scenario that remain. In another future, any of them may miss.
    fn own_steps(&self, file: &Value, trace: &Trace) -> Vec<Value> {
        let past = trace.events.iter().take_while(|event| event.at < Instant::ZERO + self.first);
        let executed: BTreeSet<u32> = past
            .filter_map(|event| match event.what {
                EventKind::Step { step, .. } => Some(step),
                _ => None,
            })
            .collect();
        // A bounded recording does not show which steps were executed.
        let keeps_all = !self.skips_later_steps || trace.forgotten > 0;
        let steps = (0..).zip(file["steps"].as_array().into_iter().flatten());
        let kept = steps.filter(|(index, _)| keeps_all || executed.contains(index));
        let mut kept: Vec<Value> = kept.map(|(_, step)| step.clone()).collect();
        for step in &mut kept {
            step["may_miss"] = json!(true);
        }
        kept
    }

    /// Lengthens the run, so that the consequences of the last change are seen.
    fn extend(&self, file: &mut Value, limits: &[Limit], original: &Trace) {
        let Some(length) = duration(&file["duration"]) else { return };
        let timeouts = limits.iter().filter(|limit| limit.is_scripted);
        let timeouts = timeouts.map(|limit| limit.span.max.times(4));
        let timeouts = timeouts.chain([timers::longest_unseen(original, limits).times(2)]);
        let half = Duration::nanos(length.as_nanos() / 2);
        let end = self.last + timeouts.fold(half.max(AFTERMATH_MIN), Duration::max);
        if end <= length {
            return;
        }
        file["duration"] = json!(Duration::millis(end.as_millis()).exact());
        // By default, the window of random faults grows with the run, which would change the past.
        if let Ok(chaos) = ChaosFile::deserialize(&file["chaos"]) {
            let times = chaos.times(length);
            file["chaos"]["from"] = json!(times.from.exact());
            file["chaos"]["until"] = json!(times.until.exact());
        }
        // A longer workload would have other random numbers from its begin.
        let workloads = file.get_mut("workload").and_then(Value::as_array_mut);
        for workload in workloads.into_iter().flatten().filter(|load| load["until"].is_null()) {
            workload["until"] = json!(length.exact());
        }
    }
}
