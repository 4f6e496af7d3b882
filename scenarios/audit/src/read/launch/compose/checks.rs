//! Refuses the keys of a service that are not understood, and containers that cannot work together.

use std::collections::BTreeSet;

use partitura::Problem;
use sim_engine::VecMap;

use super::network::pieces;
use super::service::Service;
use super::volumes::Source;
use super::{Container, Project};
use crate::read::address::{is_ip, is_loopback, is_wildcard};
use crate::read::launch::Draft;
use crate::read::launch::programs::changes_servers;
use crate::read::launch::store::cleaned;
use crate::read::line::{is_digits, is_listed, shown};
use crate::read::paths::{ending, file_name};

#[rustfmt::skip]
const READ: &[&str] = &[
    "image", "build", "command", "entrypoint", "environment", "env_file", "working_dir", "volumes",
    "tmpfs", "configs", "networks", "network_mode", "links", "ports", "extra_hosts",
    "container_name", "hostname", "profiles", "deploy", "scale", "extends",
];
/// These change neither a setting nor a connection between servers.
#[rustfmt::skip]
const HARMLESS: &[&str] = &[
    "x-*", "restart", "depends_on", "healthcheck", "label*", "annotations", "logging", "log_*",
    "expose", "user", "group_add", "init", "tty", "stdin_open", "ulimits", "sysctls", "cap_*",
    "security_opt", "privileged", "platform", "pull_*", "secrets", "stop_*", "mem*", "cpu*",
    "shm_size", "pids_limit", "oom_*", "domainname", "mac_address", "dns*", "attach", "develop",
    "userns_mode",
];
/// The programs with which a helper usually writes files.
const WRITERS: &[&str] =
    &["sh", "bash", "ash", "dash", "sed", "cp", "mv", "tee", "envsubst", "awk", "perl"];
const SHARED_FILE: &str = "Several Sentinels mount the same sentinel.conf, so they cannot each \
    keep their own id and state in it.";

impl Service<'_> {
    pub(super) fn check_keys(&self) -> Result<(), Problem> {
        for (key, value) in &self.node.entries {
            let text = value.at.text.as_str();
            let is_known = match key.as_str() {
                "network_mode" => {
                    text.is_empty() || is_listed(text, &["host", "bridge", "none", "service:*"])
                }
                "deploy" => value.text("mode").is_none_or(|mode| mode.text == "replicated"),
                "read_only" => text == "false",
                other => is_listed(other, READ) || is_listed(other, HARMLESS),
            };
            if !is_known {
                let what = format!("the audit does not know what this `{}` changes", shown(key));
                return Err(value.at.problem(what, "remove the key from this service"));
            }
        }
        let test =
            self.node.get("healthcheck").map(|check| check.texts("test")).unwrap_or_default();
        if let Some(first) = test.first()
            && changes_servers(&test)
        {
            let what = "this health check changes the servers while they run";
            return Err(first.problem(what, "let it only ask, as `redis-cli ping` does"));
        }
        Ok(())
    }

    /// Refuses a service without a server if it can rewrite what a server reads.
    ///
    /// An application often mounts the whole project for its own sources. That counts only if it
    /// runs a script.
    pub(super) fn check_helper(&self, project: &Project) -> Result<(), Problem> {
        let command = [self.node.texts("entrypoint"), self.node.texts("command")].concat();
        let mut words = command.iter().flat_map(|part| part.text.split_whitespace());
        let runs_script =
            words.any(|word| is_listed(file_name(word), WRITERS) || ending(word) == "sh");
        let drafts = project.containers.iter().flat_map(|container| &container.drafts);
        let lines = drafts.flat_map(|draft| &draft.lines);
        let mut files: BTreeSet<&str> = lines.map(|line| line.path.as_str()).collect();
        files.remove(project.path.as_str());
        for volume in self.volumes().iter().filter(|volume| !volume.is_read_only) {
            let Source::Bind(source) = &volume.source else { continue };
            let is_mounted = |file: &str| cleaned(file.as_ref()).starts_with(cleaned(source));
            if is_mounted(&project.path) && !runs_script {
                continue;
            }
            if files.iter().any(|file| is_mounted(file)) {
                let what = "this service can rewrite the configuration of a server";
                return Err(volume.at.problem(what, "if it does not, mount this read-only"));
            }
        }
        Ok(())
    }
}

impl Project {
    pub(super) fn check(&self, warnings: &mut BTreeSet<String>) -> Result<(), Problem> {
        let mut writers = VecMap::new();
        for (index, container) in self.containers.iter().enumerate() {
            // Elsewhere, each machine can have its own copy of a volume.
            let is_local = container.is_on_bridge || container.is_on_host_network;
            if is_local {
                for stored in &container.stored {
                    if *writers.entry(&stored.path).or_insert(index) == index {
                        continue;
                    }
                    // Since Redis 6.2, Sentinel fails to replace such a file, and goes on.
                    if !stored.is_single_file {
                        let what =
                            "several servers write the same sentinel.conf or data in this volume";
                        return Err(stored.at.problem(what, "give each a folder of its own"));
                    }
                    warnings.insert(SHARED_FILE.to_owned());
                }
            }
            self.check_pinned(container)?;
            for draft in &container.drafts {
                self.check_announced(container, draft)?;
                container.check_listeners(draft)?;
            }
        }
        Ok(())
    }

    fn check_pinned(&self, container: &Container) -> Result<(), Problem> {
        for (name, address) in &container.pinned {
            let mut others = self.containers.iter().filter(|other| other.host != container.host);
            if others.any(|other| other.is_called(name) && !other.is_called(address)) {
                let what =
                    format!("`extra_hosts` does not lead `{}` to its container", shown(name));
                return Err(container.at.problem(what, "name the `ipv4_address` of that service"));
            }
        }
        Ok(())
    }

    /// Another port than its own leads to a server only on the machine that publishes it.
    fn check_announced(&self, container: &Container, draft: &Draft) -> Result<(), Problem> {
        let default = if draft.has("sentinel") { "26379" } else { "6379" };
        let port = draft.value("port").unwrap_or(default);
        let bus = port.parse::<u32>().map_or(0, |port| port.saturating_add(10_000)).to_string();
        let own =
            [Some(port), Some(bus.as_str()), draft.value("tls-port"), draft.value("cluster-port")];
        let is_own = |port: &str| own.contains(&Some(port));
        let is_machine = |host: &str| !self.containers.iter().any(|other| other.is_called(host));
        let announces_machine = draft.lines.iter().any(|line| {
            let words = line.line().words();
            let &[.., name, host] = words.as_slice() else { return false };
            name.ends_with("announce-ip") && is_machine(host)
        });
        for line in &draft.lines {
            let words = line.line().words();
            let &[.., name, port] = words.as_slice() else { continue };
            let is_announcement = name.contains("announce-") && name.ends_with("-port");
            if !is_announcement || !is_digits(port) || port == "0" || is_own(port) {
                continue;
            }
            let mut published = container.published.iter();
            if !announces_machine || !published.any(|(outer, inner)| outer == port && is_own(inner))
            {
                let what = format!(
                    "`{}` announces {port}, which does not lead to this server",
                    shown(name)
                );
                let hint = "announce its own port; a replica of bitnami needs `REDIS_REPLICA_PORT`";
                return Err(line.problem(what, hint));
            }
        }
        Ok(())
    }
}

impl Container {
    /// etcd exits if it cannot listen on an address.
    fn check_listeners(&self, draft: &Draft) -> Result<(), Problem> {
        let is_foreign = |host: &str| {
            is_ip(host) && !is_wildcard(host) && !is_loopback(host) && !self.is_called(host)
        };
        for line in draft.lines.iter().filter(|line| line.text.starts_with("listen-")) {
            let mut hosts = pieces(&line.text).filter_map(|piece| piece.strip_suffix(':'));
            if !self.is_on_host_network && hosts.any(is_foreign) {
                let what = "etcd listens on an address that the files do not give to its container";
                return Err(line.problem(what, "listen on 0.0.0.0"));
            }
        }
        Ok(())
    }
}
