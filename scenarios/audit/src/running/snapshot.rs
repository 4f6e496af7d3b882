//! What the running servers have told, without secrets. A saved one is checked like any input.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use partitura::Problem;
use partitura::internal::document::Document;
use serde::{Deserialize, Serialize};

use super::claims;
use super::connection::Mishap;
use super::gaps::{Cause, Gaps, admission_warning, fill_gaps};
use super::write_blockers::{self, WriteBlocker};
use crate::deployment::{
    Address, Condition, Deployment, Kind, Process, Role, Settings, System, Version,
};
use crate::read;

const FORMAT: &str = "partitura-servers/1";
const SLOT_MAX: u16 = 16_383;
const UNREAD_LOGINS: &str = "Where passwords are unread, replicas can log in to each other.";

/// A deployment as its running servers have described it.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Snapshot {
    format: String,
    /// True if the audit has run in Kubernetes.
    is_in_pod: bool,
    systems: Vec<Group>,
    /// For each further name of an IP address, the host that stands for it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) aliases: BTreeMap<String, String>,
    #[serde(skip)]
    pub(super) refused_login: Option<Problem>,
}

/// The members of one system.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Group {
    pub(super) kind: Kind,
    pub(super) name: String,
    pub(super) product: String,
    pub(super) version: Vec<u32>,
    /// True if the servers report that they take no writes.
    pub(super) is_stopped: bool,
    /// True if the audit could not learn whether Sentinels monitor the master.
    pub(super) may_have_sentinels: bool,
    pub(super) members: Vec<Member>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "each one comes from another reply")]
pub(super) struct Member {
    pub(super) address: String,
    pub(super) role: Duty,
    pub(super) state: State,
    /// Modeled options, as the server spells their values.
    pub(super) settings: BTreeMap<String, String>,
    /// Why some of them are missing.
    pub(super) unread: Option<Cause>,
    /// The options without a model that differ from their defaults.
    pub(super) not_modeled: BTreeSet<String>,
    /// The members to which it reports no connection.
    pub(super) unreached: BTreeSet<String>,
    /// True if it is the first process of its namespace.
    pub(super) is_in_container: bool,
    /// True if it lacks a command with which Sentinels promote a replica.
    pub(super) has_renamed_commands: bool,
    pub(super) logins: Option<Logins>,
    /// True if `INFO` shows that its unread `min-replicas-to-write` is above 0.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) needs_replicas: bool,
    /// True if it is known whether its ACL lets the Sentinels promote it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) shows_sentinel_rights: bool,
    /// True if it has rejected the given user, and its default user has told all.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) rejects_user: bool,
    #[serde(rename = "obstacle", skip_serializing_if = "Option::is_none")]
    pub(super) write_blocker: Option<WriteBlocker>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub(super) enum Duty {
    Master {
        slots: Vec<[u16; 2]>,
    },
    Replica {
        master: String,
        has_link: bool,
    },
    Sentinel,
    #[default]
    Voter,
    Observer,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum State {
    #[default]
    Up,
    Down,
    /// It is unread, and the other members do not show that it is down. It counts as down.
    Disputed,
}

/// Which replica can log in to which master. Equal passwords have the same number, as have equal
/// names of users; 0 is no password, and the default user.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Logins {
    pub(super) sent_user: usize,
    pub(super) sent_password: usize,
    pub(super) required_password: usize,
    /// `None` if `ACL LIST` is refused.
    pub(super) users: Option<Vec<Account>>,
}

/// A line of `ACL LIST`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Account {
    pub(super) user: usize,
    pub(super) is_on: bool,
    pub(super) passwords: Vec<usize>,
    pub(super) has_all_commands: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) may_replicate: bool,
}

impl Group {
    pub(super) fn new(kind: Kind, name: &str, members: Vec<Member>) -> Self {
        Self {
            kind,
            name: name.to_owned(),
            product: kind.model().products()[0].to_owned(),
            version: Vec::new(),
            is_stopped: false,
            may_have_sentinels: false,
            members,
        }
    }
}

impl Member {
    pub(super) fn new(address: &Address, role: Duty) -> Self {
        Self { address: address.to_string(), role, ..Self::default() }
    }

    /// Notes why it was not read. `is_reported_up` is what the other members say.
    pub(super) fn set_unread(&mut self, mishap: &Mishap, is_reported_up: bool) {
        self.unread = Some(mishap.cause());
        if !mishap.is_refusal() {
            self.state = if is_reported_up { State::Disputed } else { State::Down };
        }
    }

    /// Keeps an option if the audit knows it. No such option holds a secret.
    pub(super) fn add_option(&mut self, kind: Kind, name: &str, value: &str) {
        match read::setting(kind, name, value) {
            Ok(setting) => self.settings.extend(setting.map(|(name, value)| (name.into(), value))),
            // Checking the snapshot refuses it.
            Err(_) => self.settings.extend([(name.to_owned(), value.to_owned())]),
        }
        self.not_modeled.extend(read::unmodeled_name(kind, name, value).map(str::to_owned));
    }
}

impl Snapshot {
    pub(super) fn new(systems: Vec<Group>, is_in_pod: bool) -> Self {
        Self {
            format: FORMAT.to_owned(),
            is_in_pod,
            systems,
            aliases: BTreeMap::new(),
            refused_login: None,
        }
    }

    /// The error for a member that has refused the login. `Output::needs_login` tells if it counts.
    pub const fn refused_login(&self) -> Option<&Problem> {
        self.refused_login.as_ref()
    }

    /// The hosts of the members that may be running.
    pub(super) fn hosts(&self) -> BTreeSet<String> {
        let members = self.systems.iter().flat_map(|group| &group.members);
        let running = members.filter(|member| member.state != State::Down);
        running.filter_map(|member| Some(read::valid_address(&member.address)?.host)).collect()
    }

    /// The text of a file, which `partitura audit` reads.
    pub fn text(&self) -> String {
        serde_json::to_string_pretty(self).expect("all keys are strings") + "\n"
    }

    pub(crate) fn is_meant(text: &str) -> bool {
        text.trim_start().starts_with('{') && text.contains("\"partitura-servers/")
    }

    pub(crate) fn parse(path: &str, text: &str) -> Result<Self, Problem> {
        if !text.contains(&format!("\"{FORMAT}\"")) {
            let what = format!("this file is not of the format `{FORMAT}`");
            let hint = "a later release has saved it".to_owned();
            return Err(Problem { origin: Some(path.to_owned()), ..Problem::new(what) }.hint(hint));
        }
        Document::parse(path, text)?.typed()
    }

    pub(crate) fn deployment(&self) -> Result<Deployment, Problem> {
        let mut deployment = Deployment { is_running: true, ..Deployment::default() };
        let mut containers = BTreeSet::new();
        if self.systems.is_empty() {
            return Err(invalid("there is no system"));
        }
        for (alias, host) in &self.aliases {
            let host =
                read::valid_host(host).ok_or_else(|| invalid("an alias must name a host"))?;
            deployment.aliases.insert(alias.clone(), host);
        }
        for group in &self.systems {
            let mut system = group.system()?;
            deployment.warnings.extend(write_blockers::mark(&mut system, &group.members));
            for (member, process) in group.members.iter().zip(&system.processes) {
                if member.is_in_container || self.is_in_pod || read::is_pod(&process.address.host) {
                    containers.insert(process.address.host.clone());
                }
            }
            group.add_notes(&mut deployment);
            deployment.systems.push(system);
        }
        containers.retain(|host| !read::is_loopback(host));
        if containers.len() > 1 {
            let are_pods = self.is_in_pod || containers.iter().any(|host| read::is_pod(host));
            deployment.conditions.push(Condition::Containers { hosts: containers, are_pods });
        }
        Ok(deployment)
    }
}

impl Group {
    fn system(&self) -> Result<System, Problem> {
        let Self { kind, name, members, .. } = self;
        let is_allowed = |letter: char| letter.is_alphanumeric() || ".-_:@/+[]".contains(letter);
        if !(1..=300).contains(&name.len()) || !name.chars().all(is_allowed) {
            return Err(invalid("the name of a master can have letters, digits and `.-_:@/+`"));
        }
        let mut processes = Vec::new();
        for member in members {
            processes.push(member.process(*kind, members)?);
        }
        let product = kind.model().products().iter().find(|known| **known == self.product);
        let product = *product.ok_or_else(|| invalid("the product is unknown"))?;
        let version = Some(Version { product, number: self.version.clone() });
        let mut system = System { kind: *kind, name: name.clone(), processes, version };
        check_roles(&system)?;
        fill_gaps(&mut system);
        claims::mark_open(self, &mut system);
        Ok(system)
    }

    fn add_notes(&self, deployment: &mut Deployment) {
        let name = &self.name;
        let names = self.members.iter().flat_map(|member| &member.not_modeled);
        let known =
            names.filter(|name| self.kind.model().unmodeled().iter().any(|it| it.0 == *name));
        deployment.not_modeled.extend(known.cloned());
        if self.is_stopped {
            deployment.stopped.push(name.clone());
        }
        // A Sentinel can be a member of several groups.
        for warning in self.members.iter().filter_map(admission_warning) {
            if !deployment.warnings.contains(&warning) {
                deployment.warnings.push(warning);
            }
        }
        let lacks_logins = |member: &Member| {
            let is_server = matches!(member.role, Duty::Master { .. } | Duty::Replica { .. });
            is_server && member.state == State::Up && member.logins.is_none()
        };
        let is_noted = deployment.assumed.iter().any(|sentence| sentence == UNREAD_LOGINS);
        if self.members.len() > 1 && self.members.iter().any(lacks_logins) && !is_noted {
            deployment.assumed.push(UNREAD_LOGINS.to_owned());
        }
    }
}

impl Member {
    fn process(&self, kind: Kind, members: &[Self]) -> Result<Process, Problem> {
        let address = valid(&self.address)?;
        let mut settings = Settings::new();
        for (name, value) in &self.settings {
            let refused = |rule: String| invalid(&format!("on {address}, {rule}"));
            let setting = read::setting(kind, name, value).map_err(refused)?;
            settings.extend([setting.ok_or_else(|| refused("an option is unknown".to_owned()))?]);
        }
        // No process has a connection to or from one that is down.
        let is_up = |address: &String| {
            members.iter().any(|other| other.address == *address && other.state != State::Down)
        };
        let mut access = self.logins.as_ref().map(Logins::access).unwrap_or_default();
        for other in self.unreached.iter().filter(|other| self.state == State::Up && is_up(other)) {
            access.unreached.insert(valid(other)?);
        }
        let role = match &self.role {
            Duty::Master { slots } => Role::Master { slots: ranges(slots)? },
            Duty::Replica { master, has_link } => {
                access.has_broken_link = !has_link && is_up(master);
                if *has_link {
                    access.linked_master = Some(valid(master)?);
                }
                Role::Replica { master: valid(master)? }
            }
            Duty::Sentinel => Role::Sentinel,
            Duty::Voter => Role::Voter,
            Duty::Observer => Role::Observer,
        };
        let is_disputed = self.state == State::Disputed;
        Ok(Process {
            is_down: self.state != State::Up,
            access,
            gaps: Gaps {
                cause: self.unread,
                is_disputed,
                needs_replicas: self.needs_replicas,
                ..Gaps::default()
            },
            ..Process::new(address, role, settings)
        })
    }
}

/// The simulation relies on these rules.
fn check_roles(system: &System) -> Result<(), Problem> {
    let System { kind, processes, .. } = system;
    let addresses: BTreeSet<&Address> = processes.iter().map(|process| &process.address).collect();
    if addresses.len() < processes.len() {
        return Err(invalid("two members have the same address"));
    }
    let mut masters = 0;
    for process in processes {
        let fits = match &process.role {
            Role::Voter | Role::Observer => kind.is_ensemble(),
            Role::Sentinel => *kind == Kind::Sentinel,
            Role::Master { slots } => {
                masters += 1;
                *kind == Kind::Cluster || (!kind.is_ensemble() && slots.is_empty() && masters == 1)
            }
            Role::Replica { .. } => {
                let chain = std::iter::successors(Some(process), |it| system.find(it.master()?));
                let top = chain.take(processes.len() + 1).last();
                top.is_some_and(|top| matches!(top.role, Role::Master { .. }))
            }
        };
        if !fits {
            return Err(invalid(&format!(
                "the role of {} does not fit the others",
                process.address
            )));
        }
    }
    Ok(())
}

fn ranges(slots: &[[u16; 2]]) -> Result<Vec<RangeInclusive<u16>>, Problem> {
    if slots.iter().any(|[first, last]| first > last || *last > SLOT_MAX) {
        return Err(invalid(&format!("slots must be ranges up to {SLOT_MAX}")));
    }
    Ok(slots.iter().map(|[first, last]| *first..=*last).collect())
}

fn valid(address: &str) -> Result<Address, Problem> {
    read::valid_address(address).ok_or_else(|| invalid("an address must be `HOST:PORT`"))
}

fn invalid(what: &str) -> Problem {
    let hint = "read the servers again when no failover or change is in progress";
    Problem::new(what).hint(hint.to_owned())
}
