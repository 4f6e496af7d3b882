//! Reads a Compose file as containers with their configurations.

mod checks;
mod dockerfile;
mod network;
mod service;
mod volumes;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use partitura::Problem;

pub(super) use self::network::{groups, place};
use self::service::{Service, can_be_server};
use self::volumes::Stored;
use super::Draft;
use super::creation::Creation;
use super::images::Image;
use super::machine::Machine;
use super::snippet::{Snippet, statements};
use super::store::Store;
use super::variables::{COMPOSE_SEPARATORS, Variables};
use super::yaml::Node;
use crate::deployment::Version;
use crate::read::files::Input;
use crate::read::format::mentions_product;
use crate::read::line::shown;
use crate::read::paths::{file_name, folder};
use crate::read::skipped::Reason;
use crate::read::{PROCESSES_MAX, address, too_large};

const RESOLVED: &str = "give the output of `docker compose config`";

/// A Compose file.
pub(super) struct Project {
    pub(super) path: String,
    /// The files that its services read.
    pub(super) files: BTreeSet<String>,
    /// The script or the Makefile that creates its cluster.
    pub(super) script: Option<String>,
    containers: Vec<Container>,
    creations: Vec<Creation>,
    /// The services that run no server and create no cluster, by name.
    others: BTreeMap<String, Snippet>,
}

/// A container in which a server runs.
struct Container {
    at: Snippet,
    host: String,
    /// All names and addresses under which other containers reach it.
    aliases: Vec<String>,
    /// Each port of the machine, with the port of the container that it leads to.
    published: Vec<(String, String)>,
    /// The names and addresses of `extra_hosts`.
    pinned: Vec<(String, String)>,
    stored: Vec<Stored>,
    is_on_host_network: bool,
    is_on_bridge: bool,
    /// The networks on which names lead to containers. `None` if it uses another's network.
    networks: Option<BTreeSet<String>>,
    /// Without this profile, Compose does not start it.
    profile: Option<String>,
    version: Option<Version>,
    drafts: Vec<Draft>,
}

/// The map of the services. The first version of the format has it at the top.
pub(super) fn services(document: &Node) -> Option<&Node> {
    let is_service = |node: &Node| node.text("image").is_some() || node.get("build").is_some();
    let has_only_services =
        |map: &&Node| !map.entries.is_empty() && map.entries.values().all(is_service);
    let listed = document.get("services").filter(|map| {
        map.entries.values().any(|node| is_service(node) || node.get("extends").is_some())
    });
    listed.or(Some(document).filter(has_only_services))
}

/// Applies a `compose.override.yaml`.
pub(super) fn merge(base: &mut Node, other: Node) {
    for (key, mut value) in other.entries {
        let is_empty = !value.is_scalar && value.items.is_empty() && value.entries.is_empty();
        if value.replaces && is_empty {
            base.entries.remove(&key);
            continue;
        }
        let is_replaced =
            value.replaces || value.is_scalar || matches!(key.as_str(), "command" | "entrypoint");
        let is_environment = key == "environment";
        let own = base.entries.entry(key).or_default();
        if is_environment {
            // One file can have a list where the other has a map.
            list_to_map(own);
            list_to_map(&mut value);
        }
        if is_replaced || (own.items.is_empty() && own.entries.is_empty()) {
            *own = value;
        } else {
            merge(own, value);
        }
    }
    base.items.extend(other.items);
}

/// Turns the items `NAME=VALUE` and `NAME` into entries.
fn list_to_map(environment: &mut Node) {
    for item in std::mem::take(&mut environment.items) {
        let (name, value) = match item.at.text.split_once('=') {
            Some((name, value)) => (name, Node { at: item.at.with(value), ..item.clone() }),
            None => (item.at.text.as_str(), Node::default()),
        };
        environment.entries.insert(name.to_owned(), value);
    }
}

impl Project {
    pub(super) fn read(mut document: Node, store: &mut Store<'_>) -> Result<Self, Problem> {
        let at = document.at.clone();
        let mut variables = Variables::default();
        variables.set("PWD", at.with("."));
        // A `.env` that leads out of the folder is not read.
        if let Ok(Some(lines)) = store.open(&at, &beside(&at, ".env")) {
            variables.load(&lines, COMPOSE_SEPARATORS, store)?;
        }
        interpolate(&mut document, &variables, store)?;
        if let Some(include) = document.get("include") {
            return Err(include.at.problem("`include` of Compose is not followed", RESOLVED));
        }
        let mut project = Self {
            path: at.path,
            files: BTreeSet::new(),
            script: None,
            containers: Vec::new(),
            creations: Vec::new(),
            others: BTreeMap::new(),
        };
        for (name, node) in services(&document).iter().flat_map(|map| &map.entries) {
            let service = Service { name, node, document: &document, variables: &variables };
            project.add(&service, store)?;
        }
        for (name, node) in services(&document).iter().flat_map(|map| &map.entries) {
            if let Some(extends) = node.get("extends")
                && (!project.is_empty() || mentions_product(name))
            {
                return Err(extends.at.problem("`extends` of Compose is not followed", RESOLVED));
            }
        }
        for (name, node) in services(&document).iter().flat_map(|map| &map.entries) {
            if project.others.contains_key(shown(name)) {
                let service = Service { name, node, document: &document, variables: &variables };
                service.check_helper(&project)?;
            }
        }
        project.files = std::mem::take(&mut store.used);
        Ok(project)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.containers.is_empty()
    }

    /// Many projects leave `redis-cli --cluster create` to a script beside the Compose file.
    pub(super) fn add_creation_of_script(&mut self, inputs: &[Input], store: &mut Store<'_>) {
        let has_nodes =
            self.containers.iter().flat_map(|container| &container.drafts).any(Draft::is_node);
        let creates = |text: &str| text.contains("--cluster create");
        let mut scripts = Vec::new();
        for input in inputs.iter().filter(|input| input.path.starts_with(folder(&self.path))) {
            if !has_nodes || !creates(&input.text) {
                continue;
            }
            if input.skipped == Some(Reason::Script) {
                scripts.push(Snippet::whole(input));
            } else if matches!(file_name(&input.path), "Makefile" | "makefile" | "GNUmakefile") {
                let recipes = statements(&Snippet::whole(input).lines());
                scripts.extend(recipes.into_iter().filter(|recipe| creates(&recipe.text)));
            }
        }
        for script in scripts {
            if !self.creations.is_empty() {
                return;
            }
            let mut machine = Machine::new(store);
            // If the script cannot be followed, the audit asks for the list of the nodes.
            if machine.run(&script).is_ok()
                && let Some(creation) = machine.creation
            {
                self.creations.push(creation);
                self.files.insert(script.path.clone());
                self.script = Some(script.path);
            }
        }
    }

    fn add(&mut self, service: &Service<'_>, store: &mut Store<'_>) -> Result<(), Problem> {
        let Service { name, node, .. } = *service;
        let mut machine = Machine::new(store);
        let version = match service.run(&mut machine) {
            Ok(version) => version,
            Err(problem) => {
                // The other services of a project are no concern of the audit.
                let image = node.text("image").map_or("", |image| image.text.as_str());
                let is_known = machine.image.is_some_and(|image| image != Image::Other);
                if is_known || machine.has_started || can_be_server(name) || can_be_server(image) {
                    return Err(problem);
                }
                self.others.insert(shown(name).to_owned(), node.at.clone());
                return Ok(());
            }
        };
        if machine.drafts.is_empty() && machine.creation.is_none() {
            self.others.insert(shown(name).to_owned(), node.at.clone());
        }
        self.creations.extend(machine.creation.take());
        if machine.drafts.is_empty() {
            return Ok(());
        }
        service.check_keys()?;
        let stored = service.stored(&machine)?;
        let scale =
            node.get("deploy").and_then(|deploy| deploy.text("replicas")).or(node.text("scale"));
        let count = scale
            .map_or(Ok(1), |text| text.line().whole_number::<usize>("`replicas`", &text.text))?;
        if count.saturating_add(self.containers.len()) > PROCESSES_MAX {
            return Err(too_large());
        }
        let mode = node.text("network_mode").map_or("", |mode| mode.text.as_str());
        let host = address::host(node.at.line(), mode.strip_prefix("service:").unwrap_or(name))?;
        for number in 1..=count {
            for draft in &machine.drafts {
                machine.store.spend_on(&draft.lines)?;
            }
            self.containers.push(Container {
                at: node.at.clone(),
                host: if count == 1 { host.clone() } else { format!("{host}-{number}") },
                aliases: if number == 1 { service.aliases(&host) } else { Vec::new() },
                published: if number == 1 {
                    node.list("ports").iter().filter_map(published).collect()
                } else {
                    Vec::new()
                },
                pinned: service.pinned(),
                stored: stored.clone(),
                is_on_host_network: mode == "host",
                is_on_bridge: service.is_on_bridge(mode),
                networks: service.networks(mode),
                profile: service.profile(),
                version: version.clone(),
                drafts: machine.drafts.clone(),
            });
        }
        Ok(())
    }
}

/// A path of the Compose file. One in a home folder, or with a variable, is outside any input.
fn beside(at: &Snippet, path: &str) -> PathBuf {
    let base = if path.starts_with(['~', '$']) { "/" } else { folder(&at.path) };
    Path::new(base).join(path)
}

fn interpolate(
    node: &mut Node,
    variables: &Variables,
    store: &mut Store<'_>,
) -> Result<(), Problem> {
    node.at.text = variables.expand(&node.at.text);
    store.spend(&node.at, node.at.text.len())?;
    let mut children = node.items.iter_mut().chain(node.entries.values_mut());
    children.try_for_each(|child| interpolate(child, variables, store))
}

fn published(port: &Node) -> Option<(String, String)> {
    if let Some((outer, inner)) = port.text("published").zip(port.text("target")) {
        return Some((outer.text.clone(), inner.text.clone()));
    }
    let mut parts = port.at.text.trim_end_matches("/tcp").rsplit(':');
    let inner = parts.next()?;
    Some((parts.next()?.to_owned(), inner.to_owned()))
}
