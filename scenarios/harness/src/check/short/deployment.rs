//! The nodes and settings with which a protocol works if a file states none.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Map, Value, json};
use sim_engine::{Duration, Selector};

use crate::document::{Complaint, Document, Path, split};
use crate::file::NODES_MAX;

/// The deployments of a registry.
#[derive(Debug, Default)]
pub(crate) struct Deployments {
    listed: Vec<Deployment>,
    /// For a protocol of a user: three servers and a client.
    usual: Deployment,
    /// Returns the name of the deployment for a word that none lists.
    other_name: Option<fn(&str) -> Option<&'static str>>,
}

/// A protocol or a product, as it is usually run.
#[derive(Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Deployment {
    /// Its name, and other names for it.
    names: Vec<String>,
    /// Rare names, which hints and the schema do not list.
    synonyms: Vec<String>,
    /// The protocol of a product. Otherwise, that is the first name.
    protocol: Option<String>,
    /// Settings by their paths.
    config: Map<String, Value>,
    /// The timeouts in `config` that are shorter than those of the real system.
    pub(super) shortened: Vec<String>,
    /// For each role, the loss that the system is meant to survive. A product has that of its
    /// protocol, unless it lists its own.
    pub(super) survives: Option<BTreeMap<String, Tolerance>>,
    nodes: Vec<Group>,
    /// The role whose nodes `"nodes": 5` counts.
    counted: String,
    /// A setting whose value is the number of those nodes.
    size_setting: Option<String>,
    has_leader: bool,
    /// How long the consequences of a step take, besides the detection of a failure.
    pub(super) settles: Duration,
    /// The `keys` and the `mix` of a workload; null if clients take no operations.
    pub(super) workload: Value,
    /// The `admin` action that keeps a protocol without clients at work.
    pub(super) command: Value,
    pub(super) start: Option<Start>,
    /// The setting behind a detection of failures that takes longer than most scripts.
    pub(super) timeout: Option<String>,
    /// A valid `admin` action, for hints; null if the protocol has no commands.
    admin: Value,
    /// The settings of a client that uses a certain server, for hints; null if there are none.
    pub(crate) pinned_client: Value,
}

/// How many nodes of one role a system is meant to do without.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Tolerance {
    Minority,
    OneOfThree,
    OneOfSix,
    AllButOne,
    All,
}

impl Tolerance {
    /// The most nodes that may be lost of so many.
    pub(crate) fn of(self, count: usize) -> usize {
        match self {
            Self::Minority => count.saturating_sub(1) / 2,
            Self::OneOfThree => usize::from(count >= 3),
            Self::OneOfSix => usize::from(count >= 6),
            Self::AllButOne => count.saturating_sub(1),
            Self::All => count,
        }
    }
}

/// The end of the start of a system.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Start {
    pub(super) fact: String,
    /// What the fact shows, as the end of the sentence "This fault comes before …".
    pub(super) before: String,
}

/// The nodes with one role.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Group {
    role: String,
    /// The beginning of the names.
    prefix: String,
    /// The usual number. Without one, there is a single node, whose name has no number.
    count: Option<u64>,
    /// The settings of the role.
    settings: Map<String, Value>,
    /// The settings of all nodes but the first, such as `replica_of`.
    others: Option<Value>,
    /// True if the nodes are masters with one replica each. A number below the usual one could not
    /// fail over, so it counts the masters.
    are_pairs: bool,
}

impl Default for Deployment {
    fn default() -> Self {
        let group = |role: &str, prefix: &str, count| Group {
            role: role.to_owned(),
            prefix: prefix.to_owned(),
            count: Some(count),
            ..Group::default()
        };
        Self {
            names: Vec::new(),
            synonyms: Vec::new(),
            protocol: None,
            config: Map::new(),
            shortened: Vec::new(),
            survives: None,
            nodes: vec![group("client", "c", 1), group("server", "n", 3)],
            counted: "server".to_owned(),
            size_setting: None,
            has_leader: true,
            settles: Duration::secs(2),
            workload: json!({ "keys": ["x", "y"], "mix": { "read": 1, "write": 1 } }),
            command: Value::Null,
            start: None,
            timeout: None,
            admin: Value::Null,
            pinned_client: Value::Null,
        }
    }
}

impl Deployments {
    /// Reads a list of deployments, which is part of the program.
    pub(crate) fn parse(text: &str, other_name: fn(&str) -> Option<&'static str>) -> Self {
        let listed: Value = serde_json::from_str(text).expect("the deployments are JSON");
        let listed = Vec::deserialize(&listed).expect("the deployments are valid");
        Self { listed, usual: Deployment::default(), other_name: Some(other_name) }
    }

    /// All names of protocols and products.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.listed.iter().flat_map(|deployment| &deployment.names).map(String::as_str)
    }

    /// The deployment that lists a word, in any case and with any separator.
    pub(crate) fn called(&self, word: &str) -> Option<&Deployment> {
        let plain = word.to_lowercase().replace([' ', '_'], "-");
        self.listed.iter().find(|it| it.names.contains(&plain) || it.synonyms.contains(&plain))
    }

    /// The deployment for a name. `is_exact` if that is the name of a protocol.
    pub(super) fn find(&self, name: &str, is_exact: bool) -> &Deployment {
        let found = if is_exact {
            self.called(name).filter(|deployment| deployment.protocol() == Some(name))
        } else {
            self.called(name).or_else(|| self.called(self.other_name?(name)?))
        };
        found.unwrap_or(&self.usual)
    }
}

/// True if some `expect` of a file limits a time, which short timeouts would make too easy to meet.
fn limits_a_time(file: &Value) -> bool {
    let entries = |field: &str| file[field].as_array().into_iter().flatten();
    let owners = entries("systems").chain(entries("variants")).chain([file]);
    let bounds = owners.filter_map(|owner| owner["expect"]["measurements"].as_object()).flatten();

    // Times are texts such as "3s", whereas counts are numbers.
    bounds.flat_map(|(_, bound)| [bound, &bound["min"], &bound["max"]]).any(Value::is_string)
}

/// Gives each system its nodes, if the file has none or only their number.
pub(super) fn expand_nodes(
    document: &mut Document,
    deployments: &[&Deployment],
) -> Result<(), Complaint> {
    let shared = Path::root().key("nodes");
    document.counted_role = deployments.first().map(|deployment| deployment.counted.clone());
    for (index, deployment) in deployments.iter().enumerate() {
        let own = Path::root().key("systems").index(index).key("nodes");
        let has_own = document.at(&own).is_some_and(|nodes| !nodes.is_null());
        let source = if has_own { &own } else { &shared };
        if document.at(source).is_some_and(Value::is_array) {
            deployment.expand_roles(document, source);
            continue;
        }

        let nodes = deployment.counted_nodes(document, source)?;
        document.is_short = true;
        document.assume(if deployments.len() == 1 { source } else { &own }, nodes);
    }

    // Several systems have each got their own nodes from the shared number.
    if deployments.len() > 1 && document.at(&shared).is_some_and(|nodes| !nodes.is_array()) {
        let first = document.value["systems"][0]["nodes"].clone();
        document.assume(&shared, first);
    }
    Ok(())
}

impl Deployment {
    /// Its main name; `None` for the usual deployment.
    pub(crate) fn name(&self) -> Option<&str> {
        self.names.first().map(String::as_str)
    }

    pub(crate) fn has_clients(&self) -> bool {
        self.nodes.iter().any(|group| group.role == "client")
    }

    /// A hint with a whole step that sends a command; `None` for the protocol of a user.
    pub(crate) fn admin_hint(&self) -> Option<String> {
        let name = self.name()?;
        if self.admin.is_null() {
            return Some(format!("`{name}` has no commands; remove the step"));
        }
        let node = &self.admin["node"];
        let command = on_one_line(&self.admin["command"]);
        let action = format!(r#"{{"admin": {{"node": {node}, "command": {command}}}}}"#);
        Some(format!(r#"a valid step is `{{"at": "5s", "do": {action}}}`"#))
    }

    /// A value of `nodes` with the usual number for each role.
    pub(crate) fn usual_counts(&self) -> String {
        let counts = self.nodes.iter().map(|it| (it.role.clone(), json!(it.count.unwrap_or(1))));
        on_one_line(&Value::Object(counts.collect()))
    }

    /// The name of its protocol; `None` for the usual deployment.
    pub(super) fn protocol(&self) -> Option<&str> {
        self.protocol.as_ref().or(self.names.first()).map(String::as_str)
    }

    /// Expands each role that is a word. It gets the settings that the deployment gives it.
    fn expand_roles(&self, document: &mut Document, nodes: &Path) {
        for group in document.entries(nodes) {
            let path = group.key("role");
            let Some(role) = document.at(&path).and_then(Value::as_str) else { continue };
            let usual = self.nodes.iter().find(|group| group.role == role);
            let settings = usual.map(|group| group.settings.clone()).unwrap_or_default();
            document.replace(&path, json!({ role: settings }));
        }
    }

    /// The groups for the value at `path`: nothing, a number, or a number for each role.
    fn counted_nodes(&self, document: &Document, path: &Path) -> Result<Value, Complaint> {
        let mut counts: Vec<(&str, u64)> = Vec::new();
        match document.at(path) {
            None => {}
            Some(Value::Object(roles)) => {
                for (role, number) in roles {
                    let path = path.key(role);
                    counts.push((self.role_called(role, &path)?, count(number, &path)?));
                }
            }
            Some(number) => counts.push((&self.counted, count(number, path)?)),
        }

        let file = &document.value;
        let named_clients = last_client(&file["steps"]).max(last_client(&file["workload"]));
        // One client alone has no concurrent operations, which a search needs.
        let searching_clients = if file["chaos"].is_null() { 0 } else { 2 };
        let mut groups = Vec::new();
        for group in &self.nodes {
            let stated = counts.iter().find(|(role, _)| *role == group.role);
            let count = match stated {
                Some((_, count)) => Some(*count),
                None if group.role == "client" => {
                    group.count.max(Some(named_clients.max(searching_clients)))
                }
                None => group.count,
            };
            groups.extend(group.in_file(count));
        }
        Ok(Value::Array(groups))
    }

    /// The role with this name, which may be a plural.
    fn role_called(&self, name: &str, path: &Path) -> Result<&str, Complaint> {
        let roles = self.nodes.iter().map(|group| group.role.as_str());
        let found =
            roles.clone().find(|role| *role == name || name.strip_suffix('s') == Some(role));
        found.ok_or_else(|| Complaint {
            is_at_key: true,
            ..Complaint::unknown(path, "role", name, roles)
        })
    }

    /// Adds the settings that the file lacks. In the long form, only a product has any.
    pub(super) fn assume_settings(&self, document: &mut Document, system: usize) {
        if !document.is_short && self.protocol.is_none() {
            return;
        }
        let config = Path::root().key("systems").index(system).key("config");
        let is_timed = document.has_real_timeouts || limits_a_time(&document.value);
        for (setting, value) in &self.config {
            if is_timed && self.shortened.contains(setting) {
                continue;
            }
            let path = split(setting).iter().fold(config.clone(), |path, part| path.key(part));
            document.assume_if_missing(&path, value.clone());
        }
        if let Some(setting) = &self.size_setting {
            let size = self.size(&document.value, system);
            document.assume_if_missing(&config.key(setting), json!(size));
        }
    }

    /// The number of nodes of a system that have the counted role.
    fn size(&self, file: &Value, system: usize) -> u64 {
        let groups = file["systems"][system]["nodes"].as_array().or(file["nodes"].as_array());
        let mut size: u64 = 0;
        for group in groups.into_iter().flatten() {
            if group["role"].get(&self.counted).is_some() {
                let names = group["names"].as_array().map_or(1, Vec::len);
                let count = group["count"].as_u64().or(u64::try_from(names).ok());
                size = size.saturating_add(count.unwrap_or(0));
            }
        }
        size
    }

    /// Refuses a step that selects the leader of a protocol without one. Earlier releases have
    /// opened such a file in the long form, so there the step only has no effect.
    pub(super) fn check_leader(&self, document: &Document) -> Result<(), Complaint> {
        if self.has_leader || !document.is_short {
            return Ok(());
        }
        let steps = document.entries(&Path::root().key("steps"));
        for path in steps.iter().flat_map(|step| [step.key("bind"), step.key("do")]) {
            let Some(value) = document.at(&path) else { continue };
            if texts(value)
                .iter()
                .any(|text| ["leader", "the side with leader", Selector::MINORITY].contains(text))
            {
                let what = format!("`{}` has no leader", self.protocol().unwrap_or_default());
                let hint = if value.get("admin").is_some() {
                    self.admin_hint()
                } else {
                    Some(format!("name a node: {}", in_words(&document.value["nodes"])))
                };
                return Err(Complaint::new(&path, what).hint(hint));
            }
        }
        Ok(())
    }
}

impl Group {
    /// The entries of `nodes` for this number of nodes.
    fn in_file(&self, count: Option<u64>) -> Vec<Value> {
        let Self { role, prefix, settings, .. } = self;
        let Some(mut count) = count.filter(|count| *count > 1 || self.count.is_some()) else {
            return vec![json!({ "name": prefix, "role": { role: settings } })];
        };
        if self.are_pairs && Some(count) < self.count {
            count *= 2;
        }

        let first = json!({ "name": format!("{prefix}1"), "role": { role: settings } });
        match &self.others {
            _ if count == 1 => vec![first],
            Some(others) => {
                let names: Vec<String> = (2..=count).map(|n| format!("{prefix}{n}")).collect();
                vec![first, json!({ "names": names, "role": { role: others } })]
            }
            None => vec![json!({ "count": count, "prefix": prefix, "role": { role: settings } })],
        }
    }
}

/// A value of a deployment as people type it.
pub(crate) fn on_one_line(value: &Value) -> String {
    value.to_string().replace("\":", "\": ").replace(",\"", ", \"")
}

fn count(number: &Value, path: &Path) -> Result<u64, Complaint> {
    let fits = |count: &u64| usize::try_from(*count).is_ok_and(|it| (1..=NODES_MAX).contains(&it));
    number.as_u64().filter(fits).ok_or_else(|| {
        Complaint::new(
            path,
            format!("expected a number of nodes from 1 to {NODES_MAX}; found {number}"),
        )
    })
}

/// The highest number of the clients `c1` to `c9` that a value names.
fn last_client(value: &Value) -> u64 {
    let numbers = texts(value).into_iter().filter_map(|text| text.strip_prefix('c')?.parse().ok());
    numbers.filter(|number| *number <= 9).max().unwrap_or(0)
}

/// The texts in a value that can select nodes.
fn texts(value: &Value) -> Vec<&str> {
    const OF_DATA: [&str; 5] = ["key", "keys", "lock", "read", "say"];
    match value {
        Value::String(text) => vec![text],
        Value::Array(entries) => entries.iter().flat_map(texts).collect(),
        Value::Object(fields) => {
            let others = fields
                .iter()
                .filter(|(name, value)| value.is_object() || !OF_DATA.contains(&name.as_str()));
            others.flat_map(|(_, value)| texts(value)).collect()
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => Vec::new(),
    }
}

/// A list of groups in words: `c1 (client), n1 to n3 (server)`.
pub(super) fn in_words(nodes: &Value) -> String {
    let mut groups = Vec::new();
    for group in nodes.as_array().into_iter().flatten() {
        let prefix = group["prefix"].as_str().unwrap_or("n");
        let names = match group["count"].as_u64() {
            Some(count) => format!("{prefix}1 to {prefix}{count}"),
            None => texts(group.get("names").unwrap_or(&group["name"])).join(" "),
        };
        for (role, settings) in group["role"].as_object().into_iter().flatten() {
            groups.push(match settings["replica_of"].as_str() {
                Some(master) => format!("{names} (replica of {master})"),
                None => format!("{names} ({role})"),
            });
        }
    }
    groups.join(", ")
}
