//! The volumes of a service, and what its servers store in them.

use std::path::PathBuf;

use partitura::Problem;

use super::beside;
use super::service::Service;
use crate::read::format::Format;
use crate::read::launch::Draft;
use crate::read::launch::machine::Machine;
use crate::read::launch::snippet::Snippet;
use crate::read::launch::store::cleaned;
use crate::read::launch::yaml::Node;

pub(super) enum Source {
    Bind(PathBuf),
    Named(String),
    Tmpfs,
}

pub(super) struct Volume {
    pub(super) at: Snippet,
    pub(super) source: Source,
    pub(super) target: String,
    pub(super) is_read_only: bool,
}

/// A file or a folder outside its container that a server writes.
#[derive(Clone)]
pub(super) struct Stored {
    pub(super) at: Snippet,
    /// A named volume stands as the first folder.
    pub(super) path: PathBuf,
    /// Whether it is a `sentinel.conf` that is mounted without its folder.
    pub(super) is_single_file: bool,
}

impl Service<'_> {
    pub(super) fn volumes(&self) -> Vec<Volume> {
        let of_tmpfs = self.node.list("tmpfs").iter().map(|entry| Volume {
            at: entry.at.clone(),
            source: Source::Tmpfs,
            target: entry.at.text.split(':').next().unwrap_or_default().to_owned(),
            is_read_only: false,
        });
        let listed = self.node.list("volumes").iter().filter_map(|entry| self.volume(entry));
        listed.chain(of_tmpfs).collect()
    }

    /// Returns `None` for a volume without a name.
    fn volume(&self, entry: &Node) -> Option<Volume> {
        let text = |key: &str| entry.text(key).map_or("", |value| value.text.as_str());
        let long = (text("source"), text("target"));
        let (source, rest) = entry.at.text.rsplit_once(":/").unwrap_or(long);
        let definition = self.document.get("volumes").and_then(|all| all.get(source));
        let driver = definition.and_then(|volume| volume.get("driver_opts")?.text("type"));
        let is_path = source.contains(['/', '\\', '$']) || source.starts_with(['.', '~']);
        let source = if text("type") == "tmpfs" || driver.is_some_and(|kind| kind.text == "tmpfs") {
            Source::Tmpfs
        } else if is_path || text("type") == "bind" {
            Source::Bind(beside(&entry.at, source))
        } else if source.is_empty() {
            return None;
        } else {
            Source::Named(source.to_owned())
        };
        let target = rest.split(':').next().unwrap_or_default().trim_matches('/');
        let mut modes = rest.split([':', ',']).skip(1);
        let is_read_only = modes.any(|mode| mode == "ro") || text("read_only") == "true";
        Some(Volume { at: entry.at.clone(), source, target: format!("/{target}"), is_read_only })
    }

    /// Refuses data that a restart does not find again, because the models have it on a disk.
    pub(super) fn stored(&self, machine: &Machine<'_, '_>) -> Result<Vec<Stored>, Problem> {
        let volumes = self.volumes();
        let mut stored = Vec::new();
        for draft in &machine.drafts {
            for path in written(draft) {
                let place = machine.resolve(&path);
                let covering = volumes.iter().filter(|volume| place.starts_with(&volume.target));
                let innermost = covering.max_by_key(|volume| volume.target.len());
                let Some(volume) = innermost else { continue };
                let is_data = draft.rewritten.is_none();
                let root = match &volume.source {
                    Source::Bind(source) if !volume.is_read_only => cleaned(source),
                    Source::Named(name) if !volume.is_read_only => format!("volume:{name}").into(),
                    Source::Tmpfs if !is_data => continue,
                    Source::Tmpfs | Source::Bind(_) | Source::Named(_) => {
                        let what = "this server has its data on a `tmpfs` or a read-only volume";
                        return Err(volume.at.problem(what, "give it a writable volume on a disk"));
                    }
                };
                let inner = place.strip_prefix(&volume.target).unwrap_or(&place);
                let is_single_file = !is_data && inner.as_os_str().is_empty();
                stored.push(Stored {
                    at: volume.at.clone(),
                    path: root.join(inner),
                    is_single_file,
                });
            }
        }
        Ok(stored)
    }
}

/// The paths in its container at which a server keeps its state.
fn written(draft: &Draft) -> Vec<String> {
    if draft.format != Format::Conf {
        let names = ["dataDir", "dataLogDir", "data-dir", "wal-dir"];
        return names.into_iter().filter_map(|name| draft.value(name)).map(str::to_owned).collect();
    }
    if draft.has("sentinel") {
        return draft.rewritten.iter().cloned().collect();
    }
    let folder = draft.value("dir").unwrap_or(".");
    vec![format!("{folder}/{}", draft.value("dbfilename").unwrap_or("dump.rdb"))]
}
