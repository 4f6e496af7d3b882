//! Checks the `figure` of a scenario file against its nodes and its protocol.

use reports::figure_options::{FigureOptions, ShownOutage};
use sim_engine::{Instant, NodeId};

use super::{CaptionedStep, Entry, Lesson, Measure, Wanted, questions, values};
use crate::document::{Complaint, Path, nearest, suggest};
use crate::file::{OutageFile, SHOWN_MAX, ScenarioFile, ShownFile, StepFile};
use crate::run::names::Names;
use crate::run::narration::captions::placeholders;

/// What `omits` accepts besides kinds of messages.
const PARTS: [&str; 16] = [
    "insets",
    "lens",
    "members",
    "tables",
    "summaries",
    "timers",
    "waits",
    "causes",
    "compression",
    "baseline",
    "no-ops",
    "sides",
    "remarks",
    "basics",
    "words",
    "messages",
];
const EVENTS: &str = "`fact`, `role`, `timer`, `sent`, `delivered`, `lost`, `reply` and `step`";

/// The lesson of one system.
pub(crate) fn check(
    file: &ScenarioFile,
    system: &str,
    names: &Names<'_>,
) -> Result<Lesson, Complaint> {
    let Some(figure) = &file.figure else { return Ok(Lesson::default()) };
    let root = Path::root().key("figure");
    let is_of_events = figure.chart.is_none() && !figure.comparison;
    if figure.outage.is_some() && !(is_of_events && figure.shows.is_empty()) {
        return Err(Complaint::new(&root, "`outage` excludes `shows`, `chart` and `comparison`"));
    }
    if figure.shows.len() > SHOWN_MAX {
        let what = format!("`shows` can have at most {SHOWN_MAX} entries");
        return Err(Complaint::new(&root.key("shows"), what));
    }
    let outage = figure.outage.as_ref().map(|file| outage(file, names, &root.key("outage")));
    let outage = outage.transpose()?;
    let mut lesson = Lesson::default();
    for (index, shown) in figure.shows.iter().enumerate() {
        let path = root.key("shows").index(index);
        if !applies(file, shown, system, &path)? {
            continue;
        }
        let step = shown.step.map(|position| Wanted::Step(captioned_step(file, system, position)));
        let wanted = wanted(shown, step, names, &path)?;
        let entry = entry(index, shown, wanted, names, &path)?;
        if shown.since.is_some_and(|since| lesson.entries.iter().all(|other| other.index != since))
        {
            let what = format!("the entry that `since` names does not apply to `{system}`");
            return Err(Complaint::new(&path.key("since"), what));
        }
        lesson.entries.push(entry);
    }
    if let Some(result) = &figure.result {
        check_result(result, figure.shows.len(), &lesson.entries, names, &root.key("result"))?;
        lesson.result = Some(result.clone());
    }
    lesson.questions = questions::check(figure, &lesson.entries, names, &root.key("questions"))?;
    let is_one_protocol = file.systems.iter().all(|other| other.protocol == names.entry.name);
    let axis = super::layout::axis(figure, file.duration, &root)?;
    lesson.options = FigureOptions {
        captions: super::layout::captions(figure, names, is_one_protocol, &root)?,
        columns: figure.columns.clone(),
        tags: figure.tags.clone(),
        outage,
        ..axis
    };
    lesson.is_wordless = figure.omits.iter().any(|part| part == "words");
    lesson.chooses_events = file.has_figure() || figure.outage.is_some();
    for (index, word) in figure.omits.iter().enumerate() {
        let known = PARTS.iter().chain(names.entry.messages).copied();
        if known.clone().any(|known| known == word) {
            lesson.options.omits.push(word.clone());
        } else if is_one_protocol {
            let path = root.key("omits").index(index);
            return Err(Complaint::unknown(&path, "part or message", word, known));
        }
    }
    for (index, name) in figure.lanes.iter().enumerate() {
        match nodes(name, names, &root.key("lanes").index(index)) {
            Ok(nodes) => lesson.options.lanes.extend(nodes),
            // Another system may have that node.
            Err(_) if !is_one_protocol => {}
            Err(complaint) => return Err(complaint),
        }
    }
    Ok(lesson)
}

/// `shows` is the number of entries for all systems, `entries` are those of this one.
pub(super) fn check_result(
    result: &str,
    shows: usize,
    entries: &[Entry],
    names: &Names<'_>,
    path: &Path,
) -> Result<(), Complaint> {
    if shows == 0 {
        return Err(Complaint::new(path, "`result` needs `shows`"));
    }
    for placeholder in placeholders(result, path)? {
        match values::of_entry(placeholder) {
            Some((position, name)) if position < shows => {
                if let Some(entry) = entries.iter().find(|entry| entry.index == position) {
                    check_caption(&format!("{{{name}}}"), &entry.wanted, names, path)?;
                }
            }
            None if names.node_list.find(placeholder).is_some() => {}
            Some(_) | None => {
                let what = format!("unknown placeholder `{{{placeholder}}}`");
                let hint = "`{2.node}` is the node of entry 2 of `shows`, counted from 0";
                return Err(Complaint::new(path, what).hint(hint.to_owned()));
            }
        }
    }
    Ok(())
}

/// A missing step is no error: `--set` and `shrink` change the steps and leave the figure.
fn captioned_step(file: &ScenarioFile, system: &str, position: usize) -> Option<CaptionedStep> {
    let is_own = |step: &&StepFile| {
        step.only.as_ref().is_none_or(|only| only.iter().any(|name| name == system))
    };
    let template = file.steps.get(position).filter(is_own)?.say.clone()?;
    let position = file.steps.iter().take(position).filter(is_own).count();
    Some(CaptionedStep { position, template })
}

fn outage(file: &OutageFile, names: &Names<'_>, path: &Path) -> Result<ShownOutage, Complaint> {
    let [client] = names.clients(&file.client, &path.key("client"))?[..] else {
        return Err(Complaint::new(&path.key("client"), "`client` must name one client"));
    };
    let mut hosts = Vec::new();
    for (host, members) in &file.hosts {
        let mut ids = Vec::new();
        for (index, name) in members.iter().enumerate() {
            ids.extend(nodes(name, names, &path.key("hosts").key(host).index(index))?);
        }
        hosts.push((host.clone(), ids));
    }
    Ok(ShownOutage { client, hosts })
}

fn applies(
    file: &ScenarioFile,
    shown: &ShownFile,
    system: &str,
    path: &Path,
) -> Result<bool, Complaint> {
    let Some(only) = &shown.only else { return Ok(true) };
    let systems = file.systems.iter().map(|system| system.name.as_str());
    if let Some(index) = only.iter().position(|name| systems.clone().all(|known| known != name)) {
        let path = path.key("only").index(index);
        return Err(Complaint::unknown(&path, "system", &only[index], systems));
    }
    Ok(only.iter().any(|name| name == system))
}

fn entry(
    index: usize,
    shown: &ShownFile,
    wanted: Wanted,
    names: &Names<'_>,
    path: &Path,
) -> Result<Entry, Complaint> {
    check_fields(shown, &wanted, path)?;
    let select = |field, name: &Option<String>| {
        name.as_ref().map(|name| nodes(name, names, &path.key(field))).transpose()
    };
    let clients = shown.reply.as_ref().map(|name| names.clients(name, &path.key("reply")));
    let clients = clients.transpose()?;
    if let Wanted::Fact(fact) = &wanted
        && let Some(known) = (names.entry.detail_names)(fact)
        && let Some(name) = shown.with.keys().find(|name| !known.contains(&name.as_str()))
    {
        return Err(Complaint::unknown(&path.key("with").key(name), "detail", name, known));
    }
    if let Some(say) = &shown.say {
        check_caption(say, &wanted, names, &path.key("say"))?;
    }
    if let Some(label) = &shown.label {
        check_caption(label, &wanted, names, &path.key("label"))?;
    }
    let count = shown.count.unwrap_or(1);
    if !(1..=SHOWN_MAX).contains(&count) {
        let what = format!("`count` must be between 1 and {SHOWN_MAX}");
        return Err(Complaint::new(&path.key("count"), what));
    }
    let details = shown.with.iter().map(|(name, value)| {
        (name.clone(), value.as_str().map_or_else(|| value.to_string(), str::to_owned))
    });
    Ok(Entry {
        index,
        wanted,
        nodes: clients.or(select("node", &shown.node)?).or(select("from", &shown.from)?),
        receivers: select("to", &shown.to)?,
        details: details.collect(),
        not_before: Instant::ZERO + shown.at.unwrap_or_default(),
        skip: shown.skip,
        count,
        begins: shown.begins.clone().unwrap_or_default(),
        say: shown.say.clone(),
        label: shown.label.clone(),
        measure: measure(index, shown, path)?,
        table: shown.table.clone(),
    })
}

fn measure(index: usize, shown: &ShownFile, path: &Path) -> Result<Option<Measure>, Complaint> {
    let Some(text) = &shown.measure else {
        let lacks =
            |_| Err(Complaint::new(&path.key("since"), "`since` needs a `measure`".to_owned()));
        return shown.since.map_or(Ok(None), lacks);
    };
    if index == 0 || shown.since.is_some_and(|since| since >= index) {
        let what = "a `measure` must begin at an earlier entry".to_owned();
        let hint = "`since` counts the entries of `shows` from 0".to_owned();
        return Err(Complaint::new(&path.key("measure"), what).hint(hint));
    }
    let path = path.key("measure");
    if let Some(name) = placeholders(text, &path)?.into_iter().find(|name| *name != "length") {
        return Err(Complaint::unknown(&path, "placeholder", name, ["length"]));
    }
    Ok(Some(Measure { text: text.clone(), since: shown.since }))
}

fn wanted(
    shown: &ShownFile,
    step: Option<Wanted>,
    names: &Names<'_>,
    path: &Path,
) -> Result<Wanted, Complaint> {
    let mut all = Vec::from_iter(step);
    if let Some(name) = &shown.fact {
        names.fact(name, &path.key("fact"))?;
        all.push(Wanted::Fact(name.clone()));
    }
    if let Some(name) = &shown.role {
        names.role(name, &path.key("role"))?;
        all.push(Wanted::Role(name.clone()));
    }
    if let Some(name) = &shown.timer {
        names.timer(name, &path.key("timer"))?;
        all.push(Wanted::Timer(name.clone()));
    }
    let mut message = |field, kind: &Option<String>, wanted: fn(String) -> Wanted| {
        let Some(kind) = kind else { return Ok(()) };
        all.push(wanted(kind.clone()));
        names.message(kind, &path.key(field))
    };
    message("sent", &shown.sent, Wanted::Sent)?;
    message("delivered", &shown.delivered, Wanted::Delivered)?;
    message("lost", &shown.lost, Wanted::Lost)?;
    all.extend(shown.reply.as_ref().map(|_| Wanted::Reply));
    match all.pop() {
        Some(wanted) if all.is_empty() => Ok(wanted),
        Some(_) => Err(Complaint::new(path, format!("use only one of {EVENTS}"))),
        None if shown.at.is_some() && shown.table.is_some() => Ok(Wanted::Moment),
        None => Err(Complaint::new(path, format!("an entry needs one of {EVENTS}"))
            .hint("`at` and `table` together show the state at a time".to_owned())),
    }
}

/// Refuses the fields that this kind of event does not have.
fn check_fields(shown: &ShownFile, wanted: &Wanted, path: &Path) -> Result<(), Complaint> {
    let allowed: &[&str] = match wanted {
        Wanted::Fact(_) => &["say", "label", "measure", "node", "with"],
        Wanted::Role(_) | Wanted::Timer(_) => &["say", "label", "measure", "node"],
        Wanted::Sent(_) | Wanted::Delivered(_) | Wanted::Lost(_) => {
            &["say", "label", "measure", "from", "to", "begins"]
        }
        Wanted::Reply => &["say", "label", "measure"],
        Wanted::Step(_) => &["label"],
        Wanted::Moment => &[],
    };
    let present = [
        shown.say.as_ref().map(|_| "say"),
        shown.label.as_ref().map(|_| "label"),
        shown.measure.as_ref().map(|_| "measure"),
        shown.begins.as_ref().map(|_| "begins"),
        shown.node.as_ref().map(|_| "node"),
        shown.from.as_ref().map(|_| "from"),
        shown.to.as_ref().map(|_| "to"),
        shown.with.keys().next().map(|_| "with"),
    ];
    let Some(field) = present.into_iter().flatten().find(|field| !allowed.contains(field)) else {
        return Ok(());
    };
    let hint = "messages have `from` and `to`; facts, states and timers have `node`";
    let complaint = Complaint::new(&path.key(field), format!("`{field}` does not fit this entry"));
    Err(complaint.hint(hint.to_owned()))
}

fn nodes(name: &str, names: &Names<'_>, path: &Path) -> Result<Vec<NodeId>, Complaint> {
    let nodes = names.named(name);
    if nodes.is_empty() {
        let known = names.node_list.iter().map(|(_, spec)| spec.name.as_str());
        return Err(Complaint::unknown(path, "node, role or place", name, known));
    }
    Ok(nodes)
}

fn check_caption(
    say: &str,
    wanted: &Wanted,
    names: &Names<'_>,
    path: &Path,
) -> Result<(), Complaint> {
    let mut known = match wanted {
        Wanted::Fact(name) => (names.entry.detail_names)(name).unwrap_or_default(),
        Wanted::Sent(_) | Wanted::Delivered(_) | Wanted::Lost(_) => vec!["from", "to"],
        Wanted::Reply => vec!["operation", "result"],
        Wanted::Timer(_) => vec!["waited"],
        // The placeholders are those of its `say`, which a change can replace.
        Wanted::Step(_) => return placeholders(say, path).map(drop),
        Wanted::Role(_) | Wanted::Moment => Vec::new(),
    };
    known.push("node");
    for name in placeholders(say, path)? {
        // The caption of a fact has values of its own, which only a run shows.
        let may_be_value = matches!(wanted, Wanted::Fact(_))
            && !name.contains('.')
            && nearest(name, known.iter().copied()).is_none();
        if !known.contains(&name) && names.node_list.find(name).is_none() && !may_be_value {
            let what = format!("unknown placeholder `{{{name}}}`");
            return Err(Complaint::new(path, what).hint(suggest(name, known)));
        }
    }
    Ok(())
}
