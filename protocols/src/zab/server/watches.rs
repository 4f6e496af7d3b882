//! The watches of the clients of this server. They are not replicated: a client that comes from
//! another server sets them again.

use std::collections::{BTreeMap, BTreeSet};

use sim_engine::NodeId;

use super::clients::send;
use super::{Cx, Out, Server};
use crate::zab::message::Message;
use crate::zab::mutants::{FORGOTTEN_CHANGE, IGNORES_ADD_WATCH, WATCHES_PERSIST};
use crate::zab::state::{Change, Path, Watch, WatchKind, Watched, Zxid};

/// The clients of each watch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Watches(BTreeMap<Watch, BTreeSet<NodeId>>);

impl Watches {
    pub(super) fn add(&mut self, watch: Watch, client: NodeId) {
        self.0.entry(watch).or_default().insert(client);
    }

    pub(super) fn remove(&mut self, client: NodeId) {
        for watchers in self.0.values_mut() {
            watchers.remove(&client);
        }
    }

    /// Reports a change to the clients that watch the node or its parent.
    pub(super) fn notify(&mut self, change: Change, zxid: Zxid, out: &mut Out) {
        use WatchKind::{Children, Data, Exists, Persistent};
        let (path, what, kinds): (_, _, &[WatchKind]) = match change {
            _ if self.0.is_empty() => return,
            Change::Create { path, .. } => (path, Watched::Created, &[Exists, Persistent]),
            Change::Set { path, .. } => (path, Watched::Changed, &[Data, Persistent]),
            Change::Delete { path } => (path, Watched::Deleted, &[Data, Children, Persistent]),
            Change::CreateSession { .. } | Change::CloseSession | Change::Error(_) => return,
        };
        for kind in kinds {
            self.trigger((*kind, path), what, zxid, out);
        }
        self.notify_ancestors(path, what, zxid, out);
        if let Some(parent) = path.parent()
            && what != Watched::Changed
        {
            // The list of an operation begins to exist with its first child.
            for kind in [Exists, Children, Persistent] {
                self.trigger((kind, parent), Watched::Children, zxid, out);
            }
        }
    }

    /// The event of a recursive watch names the node that has changed, once for each client.
    fn notify_ancestors(&self, path: Path, what: Watched, zxid: Zxid, out: &mut Out) {
        let ancestors = std::iter::successors(Some(path), |below| below.parent());
        let watchers = ancestors.filter_map(|above| self.0.get(&(WatchKind::Recursive, above)));
        let watch = (WatchKind::Recursive, path);
        for client in watchers.flatten().collect::<BTreeSet<_>>() {
            send(*client, Message::WatchEvent { watch, what, zxid }, out);
        }
    }

    fn trigger(&mut self, watch: Watch, what: Watched, zxid: Zxid, out: &mut Out) {
        for client in self.0.get(&watch).into_iter().flatten() {
            send(*client, Message::WatchEvent { watch, what, zxid }, out);
        }
        if !watch.0.stays() {
            self.0.remove(&watch);
        }
    }
}

impl Server {
    /// Sets the watch that a call requests.
    pub(super) fn add_watch(&mut self, cx: &Cx<'_>, watch: Watch, client: NodeId) {
        let (kind, path) = watch;
        if cx.mutant(IGNORES_ADD_WATCH) && kind.stays() {
            return;
        }
        if cx.mutant(WATCHES_PERSIST) {
            self.clients.watches.add((WatchKind::Persistent, path), client);
        }
        self.clients.watches.add(watch, client);
    }

    /// Sets the watches of a client that comes from another server. What changed in the meantime is
    /// reported at once.
    pub(super) fn set_watches(
        &mut self,
        cx: &Cx<'_>,
        client: NodeId,
        (seen, watches): (Zxid, Vec<Watch>),
        out: &mut Out,
    ) {
        let zxid = self.applied_zxid();
        for watch in watches {
            if let Some(what) = self.tree.changed_since(watch, seen)
                && !cx.mutant(FORGOTTEN_CHANGE)
            {
                send(client, Message::WatchEvent { watch, what, zxid }, out);
            } else {
                self.clients.watches.add(watch, client);
            }
        }
    }
}
