//! The selection of the replica that becomes the master.

use std::cmp::Reverse;

use sim_engine::{Duration, NodeId};

use super::Sentinel;
use super::instance::Monitored;
use super::mutants::{
    LARGEST_RUN_ID, OFFSET_FIRST, PROMOTE_PRIORITY_0, PROMOTE_STALE, REQUIRE_LINK,
};
use crate::redis::obstacles::Obstacle;
use crate::redis::{Cx, Out};

/// The maximum age of `INFO` while the master is up.
const INFO_AGE: Duration = Duration::secs(30);
/// The same while it is down.
const INFO_AGE_DOWN: Duration = Duration::secs(5);

const NEVER_PROMOTED: &str = "has replica-priority 0";
const STALE: &str = "has been without its master for too long";

impl Sentinel {
    /// Returns the replica that becomes the master, and the rule that decided: the smallest
    /// priority, then the highest offset, then the smallest run ID.
    pub(super) fn select(&self, cx: &Cx<'_>) -> Option<(NodeId, &'static str)> {
        let replicas = self.replicas.iter().map(|replica| &replica.instance);
        let mut good: Vec<&Monitored> =
            replicas.filter(|it| self.exclusion(cx, it).is_none()).collect();
        good.sort_by_key(|it| {
            let info = &it.info;
            let offset = Reverse(info.offset);
            let run_id = info.run_id.unwrap_or(u64::MAX);
            let run_id = if cx.mutant(LARGEST_RUN_ID) { u64::MAX - run_id } else { run_id };
            let before = if cx.mutant(OFFSET_FIRST) { offset } else { Reverse(0) };
            // The highest offset loses the fewest writes, but the priority of the administrator
            // comes first. The run ID only breaks ties (`compareSlavesForPromotion`).
            (before, info.priority, offset, run_id)
        });
        let first = good.first()?;
        let why = match good.get(1).map(|second| &second.info) {
            None => "no other replica qualifies",
            Some(second) if second.priority != first.info.priority => {
                "it has the smallest replica-priority"
            }
            Some(second) if second.offset != first.info.offset => "it has the highest offset",
            Some(_) => "offsets are equal, and it has the smallest run ID",
        };
        Some((first.node, why))
    }

    /// Returns why a replica may not become the master.
    fn exclusion(&self, cx: &Cx<'_>, replica: &Monitored) -> Option<&'static str> {
        let now = cx.local_now();
        let info = &replica.info;
        let down_for = self.master.down_since.map(|since| now.since(since));
        let info_age = if down_for.is_some() { INFO_AGE_DOWN } else { INFO_AGE };
        // Each replica loses its link when the master fails, so that time does not count against it
        // (`sentinelSelectSlave`).
        let link_limit =
            cx.config().sentinel.down_after.times(10) + down_for.unwrap_or(Duration::ZERO);
        let is_stale = info.link_down_for.is_some_and(|time| time > link_limit);
        if replica.is_down() || !replica.link.is_available(now) {
            Some("is down")
        } else if info.priority == 0 && !cx.mutant(PROMOTE_PRIORITY_0) {
            Some(NEVER_PROMOTED)
        } else if info.at.is_none_or(|at| now.since(at) > info_age) {
            Some("has sent no recent INFO")
        } else if is_stale && !cx.mutant(PROMOTE_STALE) {
            Some(STALE)
        } else if cx.mutant(REQUIRE_LINK) && info.link_down_for.is_some() {
            Some("is down")
        } else {
            None
        }
    }

    /// Names the options that exclude replicas.
    pub(super) fn explain_exclusions(&self, cx: &Cx<'_>, out: &mut Out) {
        for replica in &self.replicas {
            let obstacle = match self.exclusion(cx, &replica.instance) {
                Some(NEVER_PROMOTED) => Obstacle::PriorityZero,
                Some(STALE) => Obstacle::LongDisconnected,
                Some(_) | None => continue,
            };
            out.explain(|| obstacle.meaning(cx.config()));
        }
    }

    /// Returns why no replica can become the master, in words.
    pub(super) fn exclusions(&self, cx: &Cx<'_>) -> String {
        let replicas = self.replicas.iter().map(|replica| &replica.instance);
        let is_stale = replicas.clone().any(|replica| self.exclusion(cx, replica) == Some(STALE));
        let reasons = replicas.filter_map(|replica| {
            let why = self.exclusion(cx, replica)?;
            Some(format!("{} {why}", cx.node_list().name(replica.node)))
        });
        let reasons: Vec<String> = reasons.collect();
        let mut words =
            if reasons.is_empty() { "none is known".to_owned() } else { reasons.join(", ") };
        if is_stale {
            let limit = cx.config().sentinel.down_after.times(10);
            words = format!("{words}; 10 × down-after-milliseconds allows {limit} before SDOWN");
        }
        words
    }
}
