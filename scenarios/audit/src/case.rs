//! A system under one failure, in an order that does not depend on addresses. Cases with the same
//! [`Shape`] have the same runs, apart from names and slots.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use super::access::{Barrier, Purpose};
use super::deployment::{Address, Kind, Process, Role, Settings, System};
use super::failure::{self, Failure, Fault, Order};
use super::names::ShortNames;
use super::running::WriteBlocker;

/// The longest name of a node in a scenario.
const NAME_MAX: usize = 24;
/// A figure cuts the end of a longer name, which is the part in which addresses differ.
const LABEL_MAX: usize = 12;

#[derive(Clone, Debug)]
pub(super) struct Case<'d> {
    pub(super) system: &'d System,
    pub(super) failure: &'d Failure,
    /// Each master is followed by its replicas.
    pub(super) nodes: Vec<Node<'d>>,
    pub(super) groups: Vec<Group>,
    pub(super) probes: Vec<Probe>,
    pub(super) shape: Shape,
}

#[derive(Clone, Debug)]
pub(super) struct Node<'d> {
    pub(super) process: &'d Process,
    pub(super) name: String,
    /// The position of its master.
    pub(super) master: Option<usize>,
    pub(super) fails: Fails,
    /// The replica with a [`WriteBlocker`] because of which the model must not promote it.
    pub(super) barred_by: Option<&'d Process>,
    /// Those of the process, with that bar.
    pub(super) settings: Settings,
}

/// The faults of a failure that apply to a process. Simultaneous ones count as the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Fails {
    pub(super) first: bool,
    pub(super) second: bool,
}

impl Fails {
    pub(super) const fn ever(self) -> bool {
        self.first || self.second
    }
}

/// What takes writes as one: a master with its replicas, or an ensemble.
#[derive(Clone, Debug)]
pub(super) struct Group {
    pub(super) name: String,
    /// The position of its probe. Equal shards without a failing node share one.
    pub(super) probe: usize,
}

/// A client that writes to a group.
#[derive(Clone, Copy, Debug)]
pub(super) struct Probe {
    /// The position of the master, or of the first leader.
    pub(super) leader: usize,
}

/// All that the runs of a case depend on.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Shape {
    kind: Kind,
    fault: Fault,
    order: Option<Order>,
    has_all_slots: bool,
    trees: Vec<Tree>,
    pub(super) barriers: BTreeSet<StagedBarrier>,
}

/// A barrier between the nodes at two positions.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct StagedBarrier {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) purpose: Purpose,
    pub(super) spares_link: bool,
}

/// A process with its replicas. In this order, a failing voter is the last one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Tree {
    role: &'static str,
    is_up: bool,
    fails: Fails,
    has_slots: bool,
    settings: Settings,
    replicas: Vec<Self>,
}

impl Tree {
    /// Also returns its processes, each before its replicas.
    fn of<'d>(
        process: &'d Process,
        system: &'d System,
        failure: &Failure,
    ) -> (Self, Vec<&'d Process>) {
        let replicas = system.replicas_of(&process.address);
        let (replicas, members) = in_order(replicas, system, failure);
        let tree = Self {
            role: process.role.word(),
            is_up: !process.is_down,
            fails: fails(process, failure),
            has_slots: !process.slots().is_empty(),
            settings: settings(process, system, failure),
            replicas,
        };
        (tree, std::iter::once(process).chain(members).collect())
    }

    fn is_untouched(&self) -> bool {
        !self.fails.ever() && self.replicas.iter().all(Self::is_untouched)
    }
}

fn in_order<'d>(
    roots: impl Iterator<Item = &'d Process>,
    system: &'d System,
    failure: &Failure,
) -> (Vec<Tree>, Vec<&'d Process>) {
    let mut trees: Vec<_> = roots.map(|root| Tree::of(root, system, failure)).collect();
    trees.sort_by(|(one, _), (other, _)| one.cmp(other));
    let (trees, members): (Vec<_>, Vec<_>) = trees.into_iter().unzip();
    (trees, members.concat())
}

fn fails(process: &Process, failure: &Failure) -> Fails {
    let first = !process.is_down && failure.target.contains(&process.address);
    let Some((order, second)) = &failure.second else { return Fails { first, second: false } };
    let second = !process.is_down && second.contains(&process.address);
    if *order == Order::Together {
        Fails { first: first || second, second: false }
    } else {
        Fails { first, second }
    }
}

/// An unfit replica bars a process only if it is up at the last failover that the process can win.
fn barred_by<'d>(process: &Process, system: &'d System, failure: &Failure) -> Option<&'d Process> {
    let fails_later = fails(process, failure).second;
    let returns = failure.order() == Some(Order::AfterReturn);
    WriteBlocker::rival_of(process, system, |replica| {
        let Fails { first, second } = fails(replica, failure);
        if fails_later { !first } else { !second && (returns || !first) }
    })
}

/// The model has no ACL or memory, so a setting prevents a failover that could end without writes.
fn settings(process: &Process, system: &System, failure: &Failure) -> Settings {
    let mut settings = process.settings.clone();
    if barred_by(process, system, failure).is_some() {
        let is_cluster = system.kind == Kind::Cluster;
        let (option, value) = if is_cluster {
            (WriteBlocker::CLUSTER_OPTION, "yes")
        } else {
            ("replica-priority", "0")
        };
        settings.insert(option, value.to_owned());
    }
    settings
}

impl<'d> Case<'d> {
    pub(super) fn new(system: &'d System, barriers: &[Barrier], failure: &'d Failure) -> Self {
        let roots = system.processes.iter().filter(|process| process.master().is_none());
        let (trees, processes) = in_order(roots, system, failure);
        assert_eq!(processes.len(), system.processes.len(), "each replica leads to a master");
        // A port follows the name of a host with several processes.
        let hosts = failure::hosts(std::slice::from_ref(system));
        let room = if hosts.len() == processes.len() { LABEL_MAX } else { LABEL_MAX - 2 };
        let labels = ShortNames::of(&hosts, room);
        let mut names = BTreeSet::new();
        let node = |process: &&'d Process| Node {
            process,
            name: unused_name(&process.address, system, &labels, &mut names),
            master: processes.iter().position(|other| Some(&other.address) == process.master()),
            fails: fails(process, failure),
            barred_by: barred_by(process, system, failure),
            settings: settings(process, system, failure),
        };
        let nodes = processes.iter().map(node).collect();
        let slots: usize =
            processes.iter().flat_map(|process| process.slots()).map(ExactSizeIterator::len).sum();
        let shape = Shape {
            kind: system.kind,
            fault: failure.fault,
            order: failure.order(),
            has_all_slots: slots == 16_384,
            trees,
            barriers: staged(barriers, &processes),
        };
        let mut case =
            Self { system, failure, nodes, groups: Vec::new(), probes: Vec::new(), shape };
        if system.kind == Kind::Cluster {
            case.add_shards();
        } else {
            let can_lead =
                |node: &Node<'_>| matches!(node.process.role, Role::Master { .. } | Role::Voter);
            let leader = case.nodes.iter().rposition(can_lead).expect("systems are checked");
            case.probes.push(Probe { leader });
            case.groups.push(Group { name: system.name.clone(), probe: 0 });
        }
        case
    }

    fn add_shards(&mut self) {
        let masters = self.nodes.iter().enumerate().filter(|(_, node)| node.master.is_none());
        let mut previous = None;
        for ((leader, node), tree) in
            masters.zip(&self.shape.trees).filter(|(_, tree)| tree.has_slots)
        {
            if previous.replace(tree) != Some(tree) || !tree.is_untouched() {
                self.probes.push(Probe { leader });
            }
            self.groups
                .push(Group { name: node.process.slots_text(), probe: self.probes.len() - 1 });
        }
    }

    /// Whether a client can wait for the master of a probe while another one replaces it.
    pub(super) fn has_waiting_client(&self, probe: Probe) -> bool {
        let keeps_connections = self.system.kind.model().keeps_client_waiting(self.failure.fault);
        keeps_connections && self.nodes[probe.leader].fails.first
    }

    /// The positions of the masters above a node, the nearest one first.
    pub(super) fn masters_of(&self, node: &Node<'_>) -> impl Iterator<Item = usize> {
        std::iter::successors(node.master, |master| self.nodes[*master].master)
    }
}

fn staged(barriers: &[Barrier], processes: &[&Process]) -> BTreeSet<StagedBarrier> {
    let addresses = processes.iter().map(|process| &process.address);
    let positions: BTreeMap<&Address, usize> = addresses.zip(0..).collect();
    let stage = |barrier: &Barrier| StagedBarrier {
        from: positions[&barrier.from],
        to: positions[&barrier.to],
        purpose: barrier.purpose,
        spares_link: barrier.spares_link,
    };
    barriers.iter().map(stage).collect()
}

/// `10.0.3.31` for the only process of its host, or else `3.31_6379`.
fn short_name(address: &Address, label: &str, system: &System) -> Option<String> {
    let Address { host, port } = address;
    let all = system.processes.iter().map(|process| &process.address);
    let is_alone = all.clone().all(|other| other.host != *host || other == address);
    if host.parse::<Ipv4Addr>().is_err() {
        // Without a digit, it could be a selector. Clients are `app1`.
        let stem = label.trim_end_matches(char::is_numeric);
        let is_distinct =
            label.contains(char::is_numeric) && !matches!(stem, "" | "app" | "local" | "waiter");
        let is_valid = label.len() <= NAME_MAX && !label.contains(':');
        return (is_alone && is_distinct && is_valid).then(|| label.to_owned());
    }
    if is_alone && host.len() <= LABEL_MAX {
        return Some(host.clone());
    }
    let (dot, _) = host.match_indices('.').nth(1)?;
    let end = &host[dot..];
    let is_long = address.to_string().len() > LABEL_MAX;
    let is_unique = all.filter(|other| other.host.ends_with(end)).all(|other| other.host == *host);
    (is_long && is_unique).then(|| format!("{}_{port}", &end[1..]))
}

/// A short name, or the address in the letters that a scenario allows: `10.0.3.31_6379`.
fn unused_name(
    address: &Address,
    system: &System,
    labels: &ShortNames<'_>,
    used: &mut BTreeSet<String>,
) -> String {
    let label = labels.get(&address.host);
    let plain = label.replace(|c: char| !c.is_ascii_alphanumeric() && c != '.', "-");
    let port = address.port;
    let names = (1..=used.len() + 1).map(|number| {
        let end = if number == 1 { format!("_{port}") } else { format!("-{number}_{port}") };
        // IPv6 addresses differ at their end.
        let kept = &plain[plain.len().saturating_sub(NAME_MAX - end.len())..];
        format!("{}{end}", kept.trim_start_matches(['-', '.']))
    });
    let mut names = short_name(address, label, system).into_iter().chain(names);
    let name = names.find(|name| !used.contains(name)).expect("there are more names than nodes");
    used.insert(name.clone());
    name
}
