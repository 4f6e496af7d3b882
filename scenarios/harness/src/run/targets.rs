//! Converts the action and the condition of a step and checks their names.

use sim_engine::faults::{CrashInStep, Partition, RoomLinks};
use sim_engine::{
    Action, Condition, Direct, Fault, FilterAction, Instant, Interception, NodeId, Occurrence,
    Release, Selector, Span, TimerLimit, VecMap,
};

use super::names::{Bound, Names};
use super::steps::{AdminFile, Found};
use crate::check::{check_delay, check_links};
use crate::document::{Complaint, Path};
use crate::file::{ActionFile, ChooseFile, ReleaseFile, StepFile, WhenFile};

/// The names that are known at a step.
pub(crate) struct Targets<'a> {
    pub(crate) names: &'a Names<'a>,
    pub(crate) bound: &'a Bound,
}

impl Targets<'_> {
    fn one(&self, text: &str, path: &Path) -> Found<Selector> {
        self.names.selector(text, self.bound, path)
    }

    fn maybe(&self, text: Option<&String>, path: &Path) -> Found<Option<Selector>> {
        text.map(|text| self.one(text, path)).transpose()
    }

    pub(super) fn several(&self, nodes: &[String], path: &Path) -> Found<Vec<Selector>> {
        if nodes.is_empty() {
            return Err(Complaint::new(path, "this must name at least one node"));
        }
        let one = |(index, text): (usize, &String)| {
            // A single selector may be written without a list.
            let path = if nodes.len() == 1 { path.clone() } else { path.index(index) };
            self.one(text, &path)
        };
        nodes.iter().enumerate().map(one).collect()
    }

    pub(crate) fn condition(&self, when: &WhenFile, path: &Path) -> Found<Condition> {
        let (what, node, count) = match when {
            WhenFile::Fact { name, node, count } => {
                let path = path.key("fact");
                self.names.fact(name, &path.key("name"))?;
                let node = self.maybe(node.as_ref(), &path.key("node"))?;
                (Occurrence::Fact(name.clone()), node, *count)
            }
            WhenFile::Role { role, node, count } => {
                let path = path.key("role");
                self.names.role(role, &path.key("role"))?;
                let node = self.maybe(node.as_ref(), &path.key("node"))?;
                (Occurrence::Role(role.clone()), node, *count)
            }
            WhenFile::Delivered { kind, from, to, count } => {
                let path = path.key("delivered");
                self.names.message(kind, &path.key("kind"))?;
                let from = self.maybe(from.as_ref(), &path.key("from"))?;
                let to = self.maybe(to.as_ref(), &path.key("to"))?;
                (Occurrence::Delivered { kind: kind.clone(), from }, to, *count)
            }
        };
        if count == 0 {
            return Err(Complaint::new(path, "`count` must be at least 1"));
        }
        Ok(Condition { what, node, count })
    }

    pub(crate) fn action(&self, step: &StepFile, path: &Path) -> Found<Action<AdminFile>> {
        let node = path.key("node");
        Ok(match &step.action {
            ActionFile::Fault(fault) => Action::Fault(self.fault(fault, path)?),
            ActionFile::Client { client, operation } => {
                self.names.clients(client, &path.key("client"))?;
                self.names.operation(operation, &path.key("operation"))?;
                Action::Client { client: Selector::parse(client), operation: *operation }
            }
            ActionFile::Admin { node: whom, command } => Action::Admin {
                nodes: self.one(whom, &node)?,
                command: AdminFile {
                    value: command.clone(),
                    path: path.key("command"),
                    bound: self.bound.clone(),
                },
            },
            ActionFile::Hold(choose) => self.direct(FilterAction::Hold, choose, path)?,
            ActionFile::Drop(choose) => self.direct(FilterAction::Drop, choose, path)?,
            ActionFile::Deliver(choose) => self.direct(FilterAction::Deliver, choose, path)?,
            ActionFile::Release(release) => self.release(release, path)?,
            ActionFile::Fire { node: whom, timer } => {
                self.names.timer(timer, &path.key("timer"))?;
                Action::Fire { nodes: self.one(whom, &node)?, timer: timer.clone() }
            }
            ActionFile::Shorten { timer, min, max } => {
                self.names.timer(timer, &path.key("timer"))?;
                let span = Span { min: *min, max: *max };
                Action::Shorten(TimerLimit { timer: timer.clone(), span })
            }
            ActionFile::Intercept { node: name, skip, with } => {
                let nodes = &self.names.node_list;
                let Some(node) = nodes.find(name) else {
                    let known = nodes.iter().map(|(_, node_spec)| node_spec.name.as_str());
                    return Err(Complaint::unknown(&node, "node", name, known));
                };
                let at = Instant::ZERO + step.at.expect("the step is checked");
                Action::Intercept(Interception { at, node, skip: *skip, with: *with, step: None })
            }
            ActionFile::Start { node: whom } => Action::Start { nodes: self.one(whom, &node)? },
            ActionFile::Move(restart) => Action::Fault(self.fault(&restart.fault(), path)?),
            ActionFile::Mark => Action::Mark,
        })
    }

    fn fault(&self, fault: &Fault<String>, path: &Path) -> Found<Fault<Selector>> {
        fault.check().map_err(|invalid| {
            let path = invalid.field.map_or_else(|| path.clone(), |field| path.key(field));
            Complaint::new(&path, invalid.what).hint(invalid.hint.map(str::to_owned))
        })?;
        if let Some((field, delay)) = fault.delay() {
            check_delay(&delay, &path.key(field))?;
        }
        match fault {
            Fault::Partition(partition) => {
                let partition = self.partition(&partition.groups, &path.key("groups"))?;
                return Ok(Fault::Partition(partition));
            }
            Fault::CutRooms(links) | Fault::HealRooms(links) => self.check_rooms(links, path)?,
            Fault::CrashInStep(CrashInStep { on: Some(on), .. }) => {
                self.names.occasion(on, &path.key("on"))?;
            }
            _ => {}
        }
        fault.resolve_fields(|field, nodes| self.several(nodes, &path.key(field)))
    }

    fn check_rooms(&self, links: &RoomLinks, path: &Path) -> Found<()> {
        let path = path.key(match links {
            RoomLinks::Around(_) => "place",
            RoomLinks::Between(..) => "between",
        });
        let Some(topology) = self.names.topology else {
            let what = "`place` and `between` require a `topology`";
            return Err(Complaint::new(&path, what));
        };
        check_links(links, topology, &path)
    }

    /// Checks that no node is in two groups, as far as that is known before the run.
    fn partition(&self, groups: &[Vec<String>], path: &Path) -> Found<Partition<Selector>> {
        if groups.is_empty() {
            return Err(Complaint::new(path, "`groups` must have at least one entry"));
        }
        let mut taken = VecMap::new();
        let mut has_rest = false;
        let mut parted = Vec::new();
        for (index, group) in groups.iter().enumerate() {
            let path = path.index(index);
            if group.is_empty() {
                return Err(Complaint::new(&path, "a group must name at least one node"));
            }
            let mut selectors = Vec::new();
            for (position, text) in group.iter().enumerate() {
                let path = path.index(position);
                if has_rest {
                    return Err(Complaint::new(&path, "`rest` must be the last selector"));
                }
                let selector = self.one(text, &path)?;
                has_rest = selector == Selector::Rest;
                for id in self.known_nodes(&selector) {
                    if taken.insert(id, index).is_some_and(|group| group != index) {
                        let what = format!("`{}` is in two groups", self.names.node_list.name(id));
                        return Err(Complaint::new(&path, what));
                    }
                }
                selectors.push(selector);
            }
            parted.push(selectors);
        }
        Ok(Partition { groups: parted })
    }

    /// The nodes that a selector matches in every run.
    fn known_nodes(&self, selector: &Selector) -> Vec<NodeId> {
        match selector {
            Selector::Named(name) if !self.bound.contains(name) => self.names.named(name),
            Selector::Node(id) => vec![*id],
            _ => Vec::new(),
        }
    }

    fn direct(
        &self,
        action: FilterAction,
        choose: &ChooseFile,
        path: &Path,
    ) -> Found<Action<AdminFile>> {
        let kind = self.kind(choose.kind.as_ref(), choose.count, path)?;
        let from = self.maybe(choose.from.as_ref(), &path.key("from"))?;
        let to = self.maybe(choose.to.as_ref(), &path.key("to"))?;
        Ok(Action::Direct(Direct {
            action,
            kind,
            from,
            to,
            count: choose.count,
            until: choose.until,
        }))
    }

    fn release(&self, release: &ReleaseFile, path: &Path) -> Found<Action<AdminFile>> {
        let kind = self.kind(release.kind.as_ref(), release.count, path)?;
        let from = self.maybe(release.from.as_ref(), &path.key("from"))?;
        let to = self.maybe(release.to.as_ref(), &path.key("to"))?;
        let count = release.count;
        let drop = release.drop;
        Ok(Action::Release(Release { kind, from, to, count, drop }))
    }

    fn kind(
        &self,
        kind: Option<&String>,
        count: Option<u32>,
        path: &Path,
    ) -> Found<Option<String>> {
        if count == Some(0) {
            return Err(Complaint::new(&path.key("count"), "`count` must be at least 1"));
        }
        if let Some(kind) = kind {
            self.names.message(kind, &path.key("kind"))?;
        }
        Ok(kind.cloned())
    }
}
