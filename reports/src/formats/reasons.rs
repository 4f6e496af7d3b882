//! The reasons of outages, for reports that cover many runs.

use std::collections::BTreeMap;

use sim_engine::{Caption, Duration, Instant, NodeId};

use crate::report::Report;
use crate::story::outages::{self, Explained, Kind, Share};

/// All the time of an outage that has one reason.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct OutageReason {
    /// The time.
    pub length: Duration,
    /// Whether it ends by itself.
    pub is_wait: bool,
    /// Whether a rule refuses, or something is missing.
    pub is_blocked: bool,
    /// The reason, without initial capital and full stop.
    pub clause: String,
    /// The clause with its values, and the node that `{node}` stands for. Rules, ordinary work and
    /// faults other than a node that is down have none.
    pub caption: Option<(NodeId, Caption)>,
    /// The name of a setting and its value.
    pub setting: Option<String>,
}

/// For each client, the reasons of all its outages that end after this time.
pub fn outage_reasons(report: &Report, after: Instant) -> BTreeMap<String, Vec<OutageReason>> {
    let mut by_client: Vec<Explained> = Vec::new();
    for explained in outages::of(report).into_iter().filter(|found| found.outage.time.end > after) {
        match by_client.iter_mut().find(|first| first.outage.client == explained.outage.client) {
            Some(first) => first.parts.extend(explained.parts),
            None => by_client.push(explained),
        }
    }
    let reason = |share: Share<'_>| OutageReason {
        length: Duration::nanos(share.nanos),
        is_wait: share.reason.kind == Kind::Wait,
        is_blocked: share.reason.kind == Kind::Blocked,
        clause: share.reason.clause.clone(),
        caption: share.reason.caption.clone(),
        setting: share.reason.setting.clone(),
    };
    let name = |all: &Explained| report.trace.node_list.name(all.outage.client).to_owned();
    by_client
        .iter()
        .map(|all| (name(all), all.shares().into_iter().map(reason).collect()))
        .collect()
}
