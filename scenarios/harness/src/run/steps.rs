//! Converts the steps of a file to steps of the engine and checks their names.

use serde_json::Value;
use sim_engine::{
    Action, Chaos, ChaosKind, Duration, Instant, KindOptions, Meaning, Rate, Repeat, Selector,
    Span, Step, Trigger,
};

use super::judge::expectation::Line;
use super::names::{Bound, Names};
use super::narration::subjects;
use super::protocol::Draft;
use super::targets::Targets;
use crate::document::{Complaint, Path};
use crate::file::{
    ActionFile, ChaosTimes, KnobsFile, OwnStep, RepeatFile, ScenarioFile, SpanFile, StepFile,
};

/// An administrator's command before it is typed.
#[derive(Clone, Debug)]
pub(crate) struct AdminFile {
    pub(crate) value: Value,
    pub(crate) path: Path,
    /// The bound names that its arguments may use.
    pub(crate) bound: Bound,
}

/// The steps of one system.
pub(crate) struct Planned {
    pub(crate) steps: Vec<Step<AdminFile>>,
    /// Their positions in the file, in the same order.
    pub(crate) lines: Vec<Line>,
    /// What their captions are about, in the same order.
    pub(crate) subjects: Vec<Vec<Meaning>>,
}

pub(crate) type Found<T> = Result<T, Complaint>;

/// The steps that a system executes, in the order of the file.
pub(crate) fn plan_steps(file: &ScenarioFile, system: &str, names: &Names<'_>) -> Found<Planned> {
    let mut planned = Planned { steps: Vec::new(), lines: Vec::new(), subjects: Vec::new() };
    let mut bound = Bound::new();
    for OwnStep { index, step, may_be_forestalled } in file.steps_of(system) {
        let path = Path::root().key("steps").index(index);
        planned.steps.push(plan_step(step, names, &mut bound, &path)?);
        planned.subjects.push(subjects::of_step(step, names, &path)?);
        let kind = step.action.kind();
        let may_miss = step.may_miss;
        let needs_leader = ["crash", "partition"].contains(&kind) && selects_leader(&step.action);
        let is_by_chance = is_by_chance(&step.action);
        planned.lines.push(Line {
            index,
            kind,
            may_miss,
            may_be_forestalled,
            needs_leader,
            is_by_chance,
        });
    }
    Ok(planned)
}

/// True for a fault with a `rate` between 0 and 100 %.
fn is_by_chance(action: &ActionFile) -> bool {
    if !["loss", "duplicate", "reorder", "corrupt"].contains(&action.kind()) {
        return false;
    }
    let written = serde_json::to_value(action).unwrap_or_default();
    let rate = written[action.kind()]["rate"].as_str();
    rate.is_some_and(|rate| rate != "0%" && rate != "100%")
}

fn selects_leader(action: &ActionFile) -> bool {
    serde_json::to_string(action).is_ok_and(|text| text.contains(r#""leader""#))
}

fn plan_step(
    step: &StepFile,
    names: &Names<'_>,
    bound: &mut Bound,
    path: &Path,
) -> Found<Step<AdminFile>> {
    let trigger = match (&step.at, &step.when) {
        (Some(at), _) => Trigger::At(Instant::ZERO + *at),
        (None, Some(when)) => {
            Trigger::When(Targets { names, bound }.condition(when, &path.key("when"))?)
        }
        (None, None) => Trigger::Previous,
    };
    if step.when.is_some() {
        bound.insert(Selector::THAT_NODE.to_owned());
    }
    let mut bind = Vec::new();
    for (name, selector) in &step.bind {
        let path = path.key("bind").key(name);
        let is_selector = Selector::parse(name).name() != Some(name) || name == Selector::THAT_NODE;
        if is_selector || !names.named(name).is_empty() {
            return Err(Complaint::new(&path, format!("`{name}` is already in use")));
        }
        bind.push((name.clone(), names.selector(selector, bound, &path)?));
    }
    bound.extend(step.bind.keys().cloned());
    let targets = Targets { names, bound };
    if let Some(say) = &step.say {
        super::narration::captions::check(say, step.when.as_ref(), names, bound, &path.key("say"))?;
    }
    let kind = step.action.kind();
    let action = targets.action(step, &path.key("do").key(kind))?;
    bound.remove(Selector::THAT_NODE);
    if step.lasts.is_some() && !matches!(&action, Action::Fault(fault) if fault.can_last()) {
        let what = if matches!(step.action, ActionFile::Mark) {
            "`lasts` requires `do`".to_owned()
        } else {
            format!("`{kind}` has no option `lasts`")
        };
        return Err(Complaint::new(&path.key("lasts"), what));
    }
    let repeat = step.repeat.map(|RepeatFile { times, every }| Repeat { times, every });
    Ok(Step {
        trigger,
        waits_until: step.before.map(|before| Instant::ZERO + before),
        after: step.after.unwrap_or(Duration::ZERO),
        bind,
        action,
        lasts: step.lasts,
        repeat,
        say: step.say.clone(),
        may_miss: step.may_miss,
        changes_addresses: matches!(step.action, ActionFile::Move(_)),
    })
}

/// Refuses a restart with a new address, for a protocol whose nodes don't remember addresses.
pub(crate) fn check_no_move(draft: &Draft<'_>, lines: &[Line]) -> Found<()> {
    let is_move = |line: &&Line| matches!(draft.file.steps[line.index].action, ActionFile::Move(_));
    let Some(line) = lines.iter().find(is_move) else { return Ok(()) };

    let path = Path::root().key("steps").index(line.index).key("do").key("restart");
    let what = format!("the nodes of `{}` find each other by name", draft.entry.name);
    Err(Complaint::new(&path.key("new_address"), what).hint("remove `new_address`".to_owned()))
}

/// The random faults, if there are any.
pub(crate) fn plan_chaos(
    file: &ScenarioFile,
    times: Option<ChaosTimes>,
    names: &Names<'_>,
) -> Found<Option<Chaos>> {
    let Some((chaos, times)) = file.chaos.as_ref().zip(times) else { return Ok(None) };
    if !names.node_list.iter().any(|(_, node_spec)| !node_spec.is_client) {
        let what = "`chaos` requires at least one node that is not a client";
        return Err(Complaint::new(&Path::root().key("chaos"), what));
    }
    let path = Path::root().key("chaos");
    let unbound = Bound::new();
    let targets = Targets { names, bound: &unbound };
    let fits = |kind: &ChaosKind| chaos.kinds.iter().any(|name| name == kind.name());
    let kinds: Vec<ChaosKind> = ChaosKind::ALL.into_iter().filter(fits).collect();
    let tuned = |kind: &ChaosKind| Some((*kind, knobs(chaos.tune.get(kind.name())?)));
    let core = chaos.core.as_ref().map(|core| targets.several(&core.0, &path.key("core")));
    Ok(Some(Chaos {
        from: Instant::ZERO + times.from,
        until: Instant::ZERO + times.until,
        knobs: kinds.iter().filter_map(tuned).collect(),
        kinds,
        every: span(times.every),
        lasts: span(times.lasts),
        down_max: chaos.down_max,
        core: core.transpose()?,
        within: chaos.within,
    }))
}

fn knobs(knobs: &KnobsFile) -> KindOptions {
    KindOptions {
        lasts: knobs.lasts.map(span),
        rate: knobs.rate.map(|rate| Rate { min: rate.min.0, max: rate.max.0 }),
        at_once: knobs.at_once,
    }
}

const fn span(span: SpanFile) -> Span {
    Span { min: span.min, max: span.max }
}
