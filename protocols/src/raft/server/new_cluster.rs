//! `--force-new-cluster`: a server removes all other members without a vote
//! (`restartAsStandaloneNode` in `etcdserver/raft.go` of etcd 3.4).

use std::sync::Arc;

use sim_engine::NodeId;

use super::{Cx, Out, Server};
use crate::raft::state::{Delta, Entry, Membership, Payload};

impl Server {
    /// Does what a restart with the flag does to the log. The restart itself takes no time.
    pub(super) fn force_new_cluster(
        &mut self,
        cx: &mut Cx<'_>,
        out: &mut Out,
    ) -> Result<(), &'static str> {
        if !cx.config().etcd_server {
            return Err("only the etcd server has this flag; set `profile` to `etcd`");
        }
        let term = self.durable.term;
        if term == 0 {
            return Err("it has no data");
        }
        self.become_follower(cx, term, None, out);
        self.incoming = None;
        self.exits_at = None;
        // The old cluster may have committed these entries, too, but this server has no proof.
        let keep = self.commit;
        if keep < self.durable.log.last_index() {
            out.persist(&mut self.durable, Delta::TruncateAfter(keep));
            self.note_truncated_members(cx, keep, out);
        }
        // etcd writes one entry for each removed member, and marks them as committed.
        let members = Arc::new(Membership::forced(self.id));
        let entry = Entry::new(term, Payload::Members(members));
        out.persist(&mut self.durable, Delta::Append(vec![entry]));
        self.note_appended_members(cx, keep + 1, out);
        self.commit = keep + 1;
        out.persist(&mut self.durable, Delta::Commit(self.commit));
        self.apply_committed(cx, out);
        Ok(())
    }

    /// Returns true for a server of the old cluster. Its log can differ from this one at the same
    /// index and term, so none of its messages is accepted.
    pub(super) fn is_of_old_cluster(&self, cx: &Cx<'_>, node: NodeId) -> bool {
        // A new member that still catches up does not know all members yet.
        self.members.is_forced()
            && self.members.is_member(self.id)
            && !self.members.is_member(node)
            && cx.node_list().node_spec(node).role.is_server()
    }

    /// Returns true if a server of the old cluster still has the log of that cluster.
    pub(super) fn has_old_log(&self, cx: &Cx<'_>, node: NodeId) -> bool {
        self.is_of_old_cluster(cx, node)
            && self.configs.is_initial(node)
            && cx.node_list().wipes(node) == 0
    }
}
