//! Follows one service of a Compose file: its image, mounts, variables and command.

use partitura::Problem;

use super::dockerfile::{self, Start};
use super::{RESOLVED, beside, services};
use crate::deployment::Version;
use crate::read::address;
use crate::read::format::mentions_product;
use crate::read::launch::images::{self, Image};
use crate::read::launch::machine::{COPY_OUT, Machine};
use crate::read::launch::snippet::Snippet;
use crate::read::launch::variables::{COMPOSE_SEPARATORS, Variables};
use crate::read::launch::yaml::Node;
use crate::read::line::{is_among, is_name};

#[derive(Clone, Copy)]
pub(super) struct Service<'n> {
    pub(super) name: &'n str,
    pub(super) node: &'n Node,
    pub(super) document: &'n Node,
    /// Those of `.env`.
    pub(super) variables: &'n Variables,
}

impl Service<'_> {
    /// Returns the version of Redis that the image has.
    pub(super) fn run(&self, machine: &mut Machine<'_, '_>) -> Result<Option<Version>, Problem> {
        let node = self.node;
        let at = &node.at;
        let mut start =
            Start { image: node.text("image").cloned().unwrap_or_default(), ..Start::default() };
        machine.image = Some(Image::of(&start.image.text));
        if let Some(build) = node.get("build") {
            start = dockerfile::build(build, machine)?;
        }
        if let Some(folder) = node.text("working_dir") {
            machine.folder = machine.resolve(&folder.text);
        }
        self.mount(machine);
        machine.variables.set("HOSTNAME", at.with(self.name));
        for file in node.list("env_file") {
            let Some(path) = file.scalar().or(file.text("path")) else { continue };
            let lines = machine.store.open(path, &beside(path, &path.text))?;
            if lines.is_none() && file.text("required").is_none_or(|value| value.text != "false") {
                return Err(path.problem("this `env_file` is not among the files", RESOLVED));
            }
            machine.variables.load(
                &lines.unwrap_or_default(),
                COMPOSE_SEPARATORS,
                machine.store,
            )?;
        }
        if let Some(environment) = node.get("environment") {
            assign(environment, self.variables, &mut machine.variables);
        }
        if let Some(entrypoint) = node.get("entrypoint") {
            start.entrypoint = words(entrypoint)?;
            start.command.clear();
        }
        if let Some(command) = node.get("command") {
            start.command = words(command)?;
        }
        let image = machine.image.unwrap_or(Image::Other);
        let command = if start.entrypoint.is_empty() {
            image.command(at, start.command)
        } else {
            [start.entrypoint, start.command].concat()
        };
        machine.execute(&command, Vec::new())?;
        // Without this check, the deployment would silently lack a process.
        let is_expected = match image {
            Image::Other => command.is_empty() && is_server_image(&start.image.text),
            _ if machine.creation.is_some() => false,
            _ => !machine.has_client || self.name.contains("sentinel"),
        };
        if is_expected && machine.drafts.is_empty() {
            return Err(
                at.problem("the files do not show how this service starts its server", COPY_OUT)
            );
        }
        Ok(images::version(&start.image.text))
    }

    fn mount(&self, machine: &mut Machine<'_, '_>) {
        for volume in self.node.list("volumes") {
            let long = volume.text("source").zip(volume.text("target"));
            let long = long.map(|(source, target)| (source.text.as_str(), target.text.as_str()));
            let Some((source, rest)) = long.or(volume.at.text.rsplit_once(":/")) else { continue };
            // Any other source is the name of a volume, which begins empty.
            if source.contains(['/', '\\', '$']) || source.starts_with(['.', '~']) {
                let target = rest.split(':').next().unwrap_or_default();
                let is_read_only = rest.split([':', ',']).skip(1).any(|mode| mode == "ro")
                    || volume.text("read_only").is_some_and(|value| value.text == "true");
                let source = beside(&volume.at, source);
                machine.mount(&volume.at, &source, &format!("/{target}"), is_read_only);
            }
        }
        for config in self.node.list("configs") {
            let Some(name) = config.scalar().or(config.text("source")) else { continue };
            let target = name.with(format!("/{}", config.text("target").unwrap_or(name).text));
            let definition = self.document.get("configs").and_then(|all| all.get(&name.text));
            if let Some(file) = definition.and_then(|node| node.text("file")) {
                machine.mount(file, &beside(file, &file.text), &target.text, true);
            } else if let Some(content) = definition.and_then(|node| node.text("content")) {
                machine.write(&target, content.lines());
            }
        }
    }

    /// Its first profile, unless `.env` activates one.
    pub(super) fn profile(&self) -> Option<String> {
        let active = self.variables.get("COMPOSE_PROFILES").map_or("", |list| list.text.as_str());
        let profiles = self.node.texts("profiles");
        let is_active = |profile: &Snippet| active.split(',').any(|name| name == profile.text);
        let first = profiles.first().filter(|_| !profiles.iter().any(is_active))?;
        Some(if is_name(&first.text) { first.text.clone() } else { "…".to_owned() })
    }

    pub(super) fn aliases(&self, host: &str) -> Vec<String> {
        let mut names = [self.node.texts("container_name"), self.node.texts("hostname")].concat();
        for network in self.node.get("networks").iter().flat_map(|map| map.entries.values()) {
            names.extend(
                ["aliases", "ipv4_address", "ipv6_address"]
                    .into_iter()
                    .flat_map(|key| network.texts(key)),
            );
        }
        let all = services(self.document).into_iter().flat_map(|map| map.entries.values());
        for link in all.flat_map(|service| service.list("links")) {
            let alias = link.at.text.split_once(':').filter(|&(service, _)| service == self.name);
            names.extend(alias.map(|(_, alias)| link.at.with(alias)));
        }
        let valid = names.iter().filter_map(|name| address::valid_host(&name.text));
        valid.chain([host.to_owned()]).collect()
    }
}

/// Whether a third party's image has the name of a server, as `someone/redis-sentinel:5` has.
fn is_server_image(reference: &str) -> bool {
    let name = reference.rsplit('/').next().and_then(|name| name.split(':').next());
    let known = "redis valkey sentinel cluster zookeeper etcd docker stack server";
    name.is_some_and(|name| {
        mentions_product(name) && name.split(['-', '_']).all(|part| is_among(part, known))
    })
}

/// Sets the variables of a map or a list. A name without a value has that of `outer`.
pub(super) fn assign(environment: &Node, outer: &Variables, variables: &mut Variables) {
    let of_map =
        environment.entries.iter().map(|(name, value)| (name.as_str(), value.scalar().cloned()));
    let of_list = environment.items.iter().map(|item| match item.at.text.split_once('=') {
        Some((name, value)) => (name, Some(item.at.with(value))),
        None => (item.at.text.as_str(), None),
    });
    for (name, value) in of_map.chain(of_list) {
        if let Some(value) = value.or_else(|| outer.get(name).cloned()) {
            variables.set(name, value);
        } else if name.contains("PASS") && variables.get(name).is_none() {
            // The shell that runs Compose has the password.
            variables.set(name, environment.at.with(format!("${{{name}}}")));
        }
    }
}

/// A `command` or an `entrypoint`, as a string or a list.
fn words(node: &Node) -> Result<Vec<Snippet>, Problem> {
    node.scalar()
        .map_or_else(|| Ok(node.items.iter().map(|item| item.at.clone()).collect()), Snippet::split)
}
