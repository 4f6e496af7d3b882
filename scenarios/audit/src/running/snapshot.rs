//! What the running servers have told, without secrets. A saved one is checked like any input.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use partitura::Problem;
use partitura::document::Document;
use serde::{Deserialize, Serialize};

use super::connection::Mishap;
use super::gaps::{Cause, Gaps, Guess};
use crate::access::{Access, Bind, Login, Secret, User};
use crate::deployment::{
    Address, Condition, Deployment, Kind, Process, Role, Settings, Supports, System, Version,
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
    /// It does not answer the audit, but another member reports it as up. It counts as down.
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
        if mishap.is_refusal() {
            self.unread = Some(Cause::LoginRefused);
        } else {
            self.unread = Some(Cause::NoAnswer);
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
        Self { format: FORMAT.to_owned(), is_in_pod, systems }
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
        for group in &self.systems {
            let system = group.system()?;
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
        let mut provided = |clause: String, cure: &str, supports: Supports| {
            deployment.conditions.push(Condition::Unshown {
                clause,
                cure: cure.to_owned(),
                supports,
            });
        };
        if self.may_have_sentinels {
            let clause = format!("no Sentinel monitors {name} (its announcements are unread)");
            provided(clause, "otherwise give the address of a Sentinel", Supports::Failure);
        }
        let is_renamed = self.members.iter().any(|member| member.has_renamed_commands);
        if is_renamed && self.kind == Kind::Sentinel {
            let clause = format!("the Sentinels of {name} know the commands that are renamed");
            let cure =
                "check `sentinel rename-command` for `SLAVEOF`, `CONFIG`, `CLIENT` and `EXEC`";
            provided(clause, cure, Supports::Success);
        }
        // A Sentinel does not reveal as which user it logs in.
        let logins = self.members.iter().filter_map(|member| member.logins.as_ref());
        let mut accounts = logins.flat_map(|logins| logins.users.iter().flatten());
        if self.kind == Kind::Sentinel && accounts.any(|it| it.is_on && !it.has_all_commands) {
            let clause = format!("the ACL user of the Sentinels of {name} may run a failover");
            let cure = "check in `ACL LIST` that it has `+slaveof`, `+multi` and `+exec`";
            provided(clause, cure, Supports::Success);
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
        // No process has a connection to one that is down.
        let is_up = |address: &String| {
            members.iter().any(|other| other.address == *address && other.state == State::Up)
        };
        let mut access = self.logins.as_ref().map(Logins::access).unwrap_or_default();
        for other in self.unreached.iter().filter(|other| is_up(other)) {
            access.unreached.insert(valid(other)?);
        }
        let role = match &self.role {
            Duty::Master { slots } => Role::Master { slots: ranges(slots)? },
            Duty::Replica { master, has_link } => {
                access.has_broken_link = !has_link && is_up(master);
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
            gaps: Gaps { cause: self.unread, is_disputed, ..Gaps::default() },
            ..Process::new(address, role, settings)
        })
    }
}

impl Logins {
    /// The audit has connected to the server, so neither `bind` nor protected mode is in the way.
    fn access(&self) -> Access {
        let secret = |number: &usize| match number {
            0 => Secret::Empty,
            _ => Secret::of(format!("password-{number}").as_bytes()),
        };
        let name = |number: usize| match number {
            0 => b"default".to_vec(),
            _ => format!("user-{number}").into_bytes(),
        };
        let user = |account: &Account| User {
            is_on: account.is_on,
            passwords: account.passwords.iter().map(secret).collect(),
            has_all_commands: account.has_all_commands,
            has_all_channels: true,
        };
        let accounts = self.users.iter().flatten();
        let sent_user = if self.sent_user == 0 { None } else { Some(name(self.sent_user)) };
        Access {
            bind: Some(Bind::Other),
            is_protected: Some(false),
            requirepass: Some(secret(&self.required_password)),
            users: accounts.map(|account| (name(account.user), user(account))).collect(),
            has_all_users: self.users.is_some(),
            to_servers: Login { user: sent_user, password: Some(secret(&self.sent_password)) },
            ..Access::default()
        }
    }
}

/// Marks the essential options that are unread. Sentinels, and the members of an ensemble, are
/// meant to have equal settings, so they get those of a peer.
fn fill_gaps(system: &mut System) {
    let model = system.kind.model();
    let has_peers = |process: &Process| model.is_ensemble() || process.role == Role::Sentinel;
    let mut of_peers = Settings::new();
    for peer in system.processes.iter().filter(|process| has_peers(process)) {
        of_peers.extend(peer.settings.clone());
    }
    for process in system.processes.iter_mut().filter(|process| process.gaps.cause.is_some()) {
        let copied = if has_peers(process) { of_peers.clone() } else { Settings::new() };
        for option in model.essentials(&process.role) {
            if !process.settings.contains_key(option) {
                let guess =
                    if copied.contains_key(option) { Guess::OfPeer } else { Guess::Default };
                process.gaps.unread.insert(option, guess);
            }
        }
        for (option, value) in copied {
            process.settings.entry(option).or_insert(value);
        }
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
