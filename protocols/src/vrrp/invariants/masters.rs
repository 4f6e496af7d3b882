//! One router advertises at the end of a recovery, and it is the right one.

use sim_engine::{EventId, Instant, Look, NodeId, Reads, Recovery, VecMap, Violation};

use super::{ONE_MASTER, disturbance, election_time, hosts};
use crate::kit::time_bounds::{Delays, excuse_any_loss};
use crate::kit::{RecoveringService, RecoveryInvariant, RecoveryWatch, too_slow};
use crate::vrrp::VrrpNode;
use crate::vrrp::message::Fact;
use crate::vrrp::server::Host;

#[derive(Debug, Default)]
pub(super) struct OneMaster {
    /// The routers that were up when the recovery began.
    members: Vec<NodeId>,
    /// The last advert of each router. A single router sends none, so its facts count.
    adverts: VecMap<NodeId, (Instant, EventId)>,
}

/// The routers that can become master, with the priorities that their services give them.
fn candidates(recovery: &Recovery<'_, VrrpNode>) -> Vec<(NodeId, u8)> {
    let config = recovery.config();
    let eligible = hosts(recovery).into_iter().filter(|(_, host)| host.is_eligible(config));
    let with_priority = eligible.filter_map(|(id, host)| {
        let base = recovery.node_list().node_spec(id).role.priority()?;
        Some((id, config.effective_priority(base, host.service_works())))
    });
    with_priority.collect()
}

impl OneMaster {
    /// Returns what is wrong with the masters, and their last adverts.
    fn defect(&self, recovery: &Recovery<'_, VrrpNode>) -> Option<(String, Vec<EventId>)> {
        let config = recovery.config();
        let name = |id| recovery.node_list().name(id);
        let is_recent = |at: Instant| recovery.at.since(at) <= config.advert_int.times(2);
        let recent = self.adverts.iter().filter(|(_, (at, _))| is_recent(*at));
        let (masters, adverts): (Vec<NodeId>, Vec<EventId>) =
            recent.map(|(id, (_, event))| (*id, *event)).unzip();
        let candidates = candidates(recovery);
        let why = match masters[..] {
            [] => candidates.first().map(|_| "no router is master".to_owned())?,
            [master] => match candidates.iter().find(|(id, _)| *id == master) {
                None => format!("{} is master, although its script fails", name(master)),
                Some((_, own)) => {
                    let outranks = |other: u8| other > *own && config.preempts(other);
                    let (rival, _) = candidates.iter().find(|(_, other)| outranks(*other))?;
                    format!(
                        "{} is master, but {} has a higher priority",
                        name(master),
                        name(*rival)
                    )
                }
            },
            [one, two, ..] => format!("{} and {} are both master", name(one), name(two)),
        };
        Some((why, adverts))
    }
}

impl RecoveryInvariant<VrrpNode> for OneMaster {
    const NAME: &'static str = ONE_MASTER.name;
    const READS: Reads = Reads::FACTS;

    fn look(&mut self, look: &Look<'_, VrrpNode>, _: bool) {
        if let Some((event, _)) = look.facts().find(|(_, fact)| matches!(fact, Fact::Advert { .. }))
        {
            self.adverts.insert(look.node, (look.at, event));
        }
    }

    fn is_due(&self, watch: &mut RecoveryWatch, recovery: &Recovery<'_, VrrpNode>) -> bool {
        let suspension = |recovery: &Recovery<'_, VrrpNode>| {
            if Host::members(recovery) != self.members {
                return Some("a router crashed or started during the recovery".to_owned());
            }
            let need = election_time(recovery.config(), Delays::usual(recovery));
            disturbance(recovery)
                .or_else(|| too_slow("an election", need, recovery.window.length()))
        };
        watch.judges(recovery, &suspension)
    }

    fn begin(&mut self, recovery: &Recovery<'_, VrrpNode>) {
        self.members = Host::members(recovery);
    }

    fn check(&self, recovery: &Recovery<'_, VrrpNode>) -> Result<u64, Violation> {
        excuse_any_loss(recovery);

        let Some((why, adverts)) = self.defect(recovery) else { return Ok(1) };
        Err(Violation::new(why, adverts.into_iter().chain([recovery.event])))
    }
}
