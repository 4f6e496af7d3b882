//! The generic part. It is small because it is compiled for each protocol.

use sim_engine::{
    Action, Branch, Chaos, ChaosKind, DiskSpec, Duration, Fault, FaultCount, FilterAction, Instant,
    Interception, Limit, Link, Mutant, Node, NodeId, NodeList, Outcome, PlannedOperation, Protocol,
    Recording, RunOptions, Simulation, Spec, Step, Topology, Trace, Trigger,
};

use super::epilogue::EpiloguePlan;
use super::incident::{Observer, Spelling};
use super::names::Names;
use super::own::DrawnCommand;
use super::protocol::{
    Built, Delays, Draft, Drawn, Extent, Facts, Fork, Runner, Timetable, Variation,
};
use super::steps::{Planned, check_no_move, plan_chaos, plan_steps};
use super::typed_commands::{administered, spelling};
use super::typed_nodes::{check_roles, complaint, durables, node_list};
use super::workload::Workloads;
use super::{kills, panics};
use crate::document::{Complaint, Path, typed};
use crate::file::{NetworkFile, OperationAtFile, step_of_fault};

/// Types the parts that belong to the protocol, and checks all names.
pub(crate) fn build<P: Protocol + 'static>(draft: &Draft<'_>) -> Result<Built, Complaint> {
    let branch: Start<P::Node> = Box::new(Simulation::branch);
    let engine = Engine { execute: Box::new(Simulation::execute), branch: Some(branch) };
    build_with::<P>(draft, engine, |_, _| {})
}

/// Executes a run, which may continue with another seed after some time.
type Execute<N> = Box<dyn Fn(Spec<N>, Option<(Instant, u64)>) -> (Outcome, Trace)>;

/// Begins a run that a search can fork.
pub type Start<N> = Box<dyn Fn(Spec<N>) -> Box<dyn Branch>>;

/// The engine for one type of nodes.
#[expect(missing_debug_implementations, reason = "it has only closures")]
pub struct Engine<N: Node> {
    pub execute: Execute<N>,
    /// `None` if its runs cannot be explored.
    pub branch: Option<Start<N>>,
}

/// Changes the random faults of a seed.
type Adjust<N> = fn(&mut [Step<<N as Node>::Admin>], &NodeList<<N as Node>::Role>);

/// Like `build`, with other ways to execute runs and to draw faults.
pub fn build_with<P: Protocol + 'static>(
    draft: &Draft<'_>,
    engine: Engine<P::Node>,
    adjust: Adjust<P::Node>,
) -> Result<Built, Complaint> {
    let file = draft.file;
    let at = Path::root().key("systems").index(draft.system).key("config");
    let stated = &file.systems[draft.system].config;
    let config = P::configure(typed(stated, &at)?);
    P::check(&config).map_err(|what| Complaint::new(&at, what))?;
    let node_list = node_list::<P>(&draft.node_specs)?;
    let serves = |operation: &_| P::Node::command_for(operation).is_some();
    let durables = durables::<P>(&draft.node_specs, &node_list)?;
    P::check_nodes(&node_list, &durables)
        .and_then(|()| P::check_together(&config, &node_list, &durables))
        .map_err(|misfit| complaint(&misfit, draft))?;
    check_roles(&node_list, draft.topology)?;
    let names = Names::new(draft.entry, node_list.anonymous(), draft.topology, &serves)
        .with_replies_of(file);
    let system = &file.systems[draft.system].name;
    let Planned { steps, lines, subjects } = plan_steps(file, system, &names)?;
    let lesson = super::lesson::check(file, system, &names)?;
    let limits = P::limits(&config, &node_list);
    if !P::KEEPS_ADDRESSES {
        check_no_move(draft, &lines)?;
    }
    let spelled = |(index, step)| spelling::<P>(index, step, &names, &config);
    let spellings = steps.iter().enumerate().filter_map(spelled).collect();
    let mut warnings = Vec::new();
    let steps = steps.into_iter().map(|step| administered(step, &names, &mut warnings));
    let steps = steps.collect::<Result<_, _>>()?;
    let subtitle = super::narration::subtitle::subtitle::<P>(draft, &config, &node_list);
    let faults = file.chaos.iter().flat_map(|chaos| &chaos.kinds).map(String::as_str);
    let exemptions = P::exemptions(&config, &faults.collect::<Vec<_>>());
    let late = node_list.ids().zip(&draft.node_specs).filter(|(_, node_spec)| node_spec.is_late);
    // The systems of a comparison get the same faults.
    let timeout = P::failure_timeout(&config).filter(|_| file.systems.len() == 1);
    let chaos_times = file.chaos.as_ref().map(|chaos| chaos.paced(file.duration, timeout));
    let runner = Typed::<P> {
        engine,
        adjust,
        durables,
        late: late.map(|(id, _)| id).collect(),
        steps,
        spellings,
        workloads: Workloads::new(file, &names)?.with_own(draft.own_draws.clone()),
        epilogue: EpiloguePlan::new(draft, &names)?,
        chaos: plan_chaos(file, chaos_times, &names)?,
        link: usual_link(&file.network),
        topology: draft.topology.cloned(),
        disk: DiskSpec { sync: file.disk.sync },
        until: Instant::ZERO + file.duration,
        events_max: file.events_max,
        mutant: draft.mutant,
        options: options::<P>(draft, &limits),
        panic_message: if draft.setup.is_none() { Some(panics::latest_message) } else { None },
        config,
        node_list,
    };
    let futile = P::futile_settings(&runner.config, &runner.node_list, &runner.link);
    Ok(Built {
        futile_settings: futile.map(|what| Complaint::new(&at, what)),
        limits,
        runner: Box::new(runner),
        subtitle,
        lines,
        subjects,
        lesson,
        exemptions,
        clients: client_names(&names),
        warnings,
        chaos_times,
        stories: P::STORIES,
        logs: None,
        invariants: None,
    })
}

fn client_names(names: &Names<'_>) -> Vec<String> {
    let clients = names.node_list.iter().filter(|(_, node)| node.is_client);
    clients.map(|(_, node)| node.name.clone()).collect()
}

/// What the engine needs to know of the file and the protocol.
fn options<P: Protocol>(draft: &Draft<'_>, limits: &[Limit]) -> RunOptions {
    RunOptions {
        is_proxied: draft.file.network.proxied,
        rely_on_disks: P::RELY_ON_DISKS,
        auxiliary_roles: P::AUXILIARY_ROLES,
        limits: limits.into(),
        ..RunOptions::default()
    }
}

const fn usual_link(network: &NetworkFile) -> Link {
    Link { delay: network.delay, loss: network.loss.0, duplication: network.duplication.0 }
}

/// A run without its seed.
struct Typed<P: Protocol> {
    engine: Engine<P::Node>,
    adjust: Adjust<P::Node>,
    config: <P::Node as Node>::Config,
    node_list: NodeList<<P::Node as Node>::Role>,
    durables: Vec<<P::Node as Node>::Durable>,
    late: Vec<NodeId>,
    link: Link,
    topology: Option<Topology>,
    disk: DiskSpec,
    steps: Vec<Step<<P::Node as Node>::Admin>>,
    spellings: Vec<Spelling>,
    workloads: Workloads,
    epilogue: Option<EpiloguePlan>,
    chaos: Option<Chaos>,
    until: Instant,
    events_max: u64,
    mutant: Option<Mutant>,
    options: RunOptions,
    /// `None` for the servers of a `Cluster`, which reports their panics itself.
    panic_message: Option<fn() -> String>,
}

impl<P: Protocol> std::fmt::Debug for Typed<P> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Typed").field("protocol", &P::NAME).finish_non_exhaustive()
    }
}

impl<P: Protocol> Runner for Typed<P> {
    fn run(&self, seed: u64, extent: Extent, observer: Option<Observer>) -> (Outcome, Trace) {
        let mut invariants = P::invariants();
        if let Some(observer) = observer {
            invariants
                .push(Box::new(observer.with_commands(self.spellings.clone(), P::is_refusal)));
        }
        self.execute_checked(Spec { invariants, ..self.scheduled(seed) }, extent, None)
    }

    fn emitted(&self, seed: u64, facts: Facts, timetable: &Timetable) -> (Outcome, Trace) {
        let mut steps = Vec::new();
        for (step, at) in self.steps.iter().zip(&timetable.steps) {
            let Some(at) = *at else { continue };
            let mut step = step.clone();
            if !matches!(step.trigger, Trigger::When(_)) {
                step.trigger = Trigger::At(at);
            }
            steps.push(step);
        }

        let spec = Spec {
            steps,
            operations: timetable.operations.clone(),
            invariants: if timetable.is_checked { P::invariants() } else { Vec::new() },
            recording: Recording::Facts(facts),
            ..self.spec(seed, timetable.until)
        };
        (self.engine.execute)(spec, None)
    }

    fn unchecked(&self, seed: u64) -> (Outcome, Trace) {
        let mut spec = self.scheduled(seed);
        spec.options.panic_message = self.panic_message;
        panics::with_messages(|| (self.engine.execute)(spec, None))
    }

    fn branch(
        &self,
        seed: u64,
        faults: Vec<Interception>,
        is_watched: bool,
    ) -> Option<Box<dyn Branch>> {
        let mut spec = Spec { invariants: P::invariants(), ..self.scheduled(seed) };
        let options = &mut spec.options;
        options.interceptions = faults;
        options.is_watched = is_watched;
        options.epilogue = self.epilogue.as_ref().map(|plan| plan.draw(seed, false));
        options.panic_message = self.panic_message;
        Some(self.engine.branch.as_ref()?(spec))
    }

    fn declare_filters(&self, trace: &mut Trace) {
        super::filters::declare(&self.steps, trace);
    }

    fn fault_steps(&self) -> Vec<usize> {
        let is_fault = |index: &usize| match &self.steps[*index].action {
            Action::Fault(fault) => !matches!(fault, Fault::Recover(_)),
            Action::Direct(rule) => rule.action == FilterAction::Drop,
            _ => false,
        };
        (0..self.steps.len()).filter(is_fault).collect()
    }

    fn varied(&self, seed: u64, variation: Variation, extent: Extent) -> (Outcome, Trace) {
        let mut spec = Spec { invariants: P::invariants(), ..self.scheduled(seed) };
        match variation {
            Variation::WithoutStep(step) => {
                spec.steps[step].action = Action::Mark;
                spec.steps[step].lasts = None;
            }
            Variation::WithoutMutant => spec.mutant = None,
            Variation::EveryStep => spec.options.checks_every_step = true,
            Variation::OtherValue { .. } => {
                for step in &mut spec.steps {
                    if let Action::Client { operation, .. } = &mut step.action {
                        variation.apply(operation);
                    }
                }
                spec.operations.iter_mut().for_each(|plan| variation.apply(&mut plan.operation));
            }
        }
        self.execute_checked(spec, extent, None)
    }

    fn forked(&self, seed: u64, fork: Fork<'_>) -> Outcome {
        let mut steps = self.steps.clone();
        let mut operations = self.workloads.draw(seed);
        for step in &mut steps {
            if let Trigger::At(at) = &mut step.trigger
                && !matches!(step.action, Action::Fault(Fault::Recover(_)))
            {
                *at = (fork.reschedule)(*at);
            }
        }
        for operation in &mut operations {
            operation.at = (fork.reschedule)(operation.at);
        }
        let invariants = P::invariants();
        let spec = Spec { steps, operations, invariants, ..self.spec(seed, fork.until) };
        self.execute_checked(spec, Recording::Nothing.into(), Some((fork.at, fork.seed))).0
    }

    fn recovery_time(&self, delays: Delays) -> Result<Duration, &'static str> {
        // The loss of the file would hide whether these delays allow progress.
        let link = Link { delay: delays.message, loss: 0, ..self.link };
        P::recovery_time(&self.config, &self.node_list, &link, DiskSpec { sync: delays.sync })
    }

    fn faults(&self, outcome: &Outcome) -> Vec<FaultCount> {
        if !self.chaos.as_ref().is_some_and(|it| it.kinds.contains(&ChaosKind::KillProcess)) {
            return outcome.faults.clone();
        }
        kills::counted_apart(outcome, &self.chaos(outcome.seed), self.steps.len())
    }

    fn drawn(&self, seed: u64) -> Drawn {
        let name = |id: NodeId| self.node_list.name(id).to_owned();
        let steps = self.chaos(seed);
        let step = |step: &Step<_>| match (&step.trigger, &step.action) {
            (Trigger::At(at), Action::Fault(fault)) => {
                Some(step_of_fault((*at, step.lasts), fault, &name))
            }
            (Trigger::At(_) | Trigger::Previous | Trigger::When(_), _) => None,
        };
        let operation = |planned: PlannedOperation| OperationAtFile {
            at: planned.at - Instant::ZERO,
            client: name(planned.client),
            operation: planned.operation,
        };
        let commands = self.commands(seed).map(DrawnCommand::into_file);
        Drawn {
            steps: steps.iter().filter_map(step).chain(commands).collect(),
            operations: self.operations(seed).into_iter().map(operation).collect(),
        }
    }
}

impl<P: Protocol> Typed<P> {
    /// Executes a run with its epilogue. The panic of a node is a violation.
    fn execute_checked(
        &self,
        mut spec: Spec<P::Node>,
        extent: Extent,
        reseed: Option<(Instant, u64)>,
    ) -> (Outcome, Trace) {
        let plan = self.epilogue.as_ref();
        let epilogue = plan.map(|plan| plan.draw(spec.seed, extent.covers_epilogue));

        spec.recording = extent.recording;
        let options = &mut spec.options;
        options.detailed = extent.detailed;
        options.epilogue = epilogue;
        options.panic_message = self.panic_message;

        let execute = || (self.engine.execute)(spec, reseed);
        if self.panic_message.is_some() { panics::with_messages(execute) } else { execute() }
    }

    /// The run of one seed without steps, operations and invariants.
    fn spec(&self, seed: u64, until: Instant) -> Spec<P::Node> {
        Spec {
            lexicon: P::LEXICON,
            durables: self.durables.clone(),
            late: self.late.clone(),
            link: self.link,
            topology: self.topology.clone(),
            disk: self.disk,
            mutant: self.mutant,
            events_max: self.events_max,
            options: self.options.clone(),
            ..Spec::new(seed, self.config.clone(), self.node_list.clone(), until - Instant::ZERO)
        }
    }

    /// The run of one seed without invariants.
    fn scheduled(&self, seed: u64) -> Spec<P::Node> {
        let mut steps = self.steps.clone();
        steps.extend(self.chaos(seed));
        steps.extend(self.commands(seed).map(DrawnCommand::into_step));
        Spec { steps, operations: self.operations(seed), ..self.spec(seed, self.until) }
    }

    fn operations(&self, seed: u64) -> Vec<PlannedOperation> {
        self.workloads.draw_for(seed, self.chaos.as_ref(), self.until)
    }

    fn commands(&self, seed: u64) -> impl Iterator<Item = DrawnCommand> {
        self.workloads.commands(seed, self.chaos.as_ref()).into_iter()
    }

    /// The random faults of one seed.
    fn chaos(&self, seed: u64) -> Vec<Step<<P::Node as Node>::Admin>> {
        let mut steps =
            self.chaos.as_ref().map_or_else(Vec::new, |chaos| chaos.draw(seed, &self.node_list));
        (self.adjust)(&mut steps, &self.node_list);
        steps
    }
}
