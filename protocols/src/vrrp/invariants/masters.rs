//! One router advertises at the end of a recovery, and it is the right one.

use sim_engine::{
    EventId, Instant, Invariant, Look, NodeId, Phase, Reads, Recovery, VecMap, Violation,
};

use super::{ONE_MASTER, disturbance, election_time, hosts};
use crate::kit::time_bounds::Delays;
use crate::kit::{RecoveringService, RecoveryWatch, too_slow};
use crate::vrrp::VrrpNode;
use crate::vrrp::config::VrrpConfig;
use crate::vrrp::message::Fact;
use crate::vrrp::server::Host;

#[derive(Debug, Default)]
pub(super) struct OneMaster {
    watch: RecoveryWatch,
    /// The routers that were up when the recovery began.
    members: Vec<NodeId>,
    /// The last advert of each router. A single router sends none, so its facts count.
    adverts: VecMap<NodeId, (Instant, EventId)>,
    exercised: u64,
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

impl Invariant<VrrpNode> for OneMaster {
    fn name(&self) -> &'static str {
        ONE_MASTER.name
    }

    fn reads(&self, _: &VrrpConfig) -> Reads {
        Reads::FACTS
    }

    fn look(&mut self, look: &Look<'_, VrrpNode>) -> Result<(), Violation> {
        if let Some((event, _)) = look.facts().find(|(_, fact)| matches!(fact, Fact::Advert { .. }))
        {
            self.adverts.insert(look.node, (look.at, event));
        }
        Ok(())
    }

    fn recovery(&mut self, recovery: &Recovery<'_, VrrpNode>) -> Result<(), Violation> {
        if recovery.phase == Phase::Begins {
            self.members = Host::members(recovery);
        }
        let suspension = |recovery: &Recovery<'_, VrrpNode>| {
            if Host::members(recovery) != self.members {
                return Some("a router crashed or started during the recovery".to_owned());
            }
            let need = election_time(recovery.config(), Delays::usual(recovery));
            disturbance(recovery)
                .or_else(|| too_slow("an election", need, recovery.window.length()))
        };
        if !self.watch.judges(recovery, &suspension) {
            return Ok(());
        }
        self.exercised += 1;
        let Some((why, adverts)) = self.defect(recovery) else { return Ok(()) };
        Err(Violation::new(why, adverts.into_iter().chain([recovery.event])))
    }

    fn suspension_reason(&self) -> Option<&str> {
        self.watch.suspension_reason()
    }

    fn exercised(&self) -> u64 {
        self.exercised
    }
}
