//! The known limits of gossip.

use sim_engine::Limit;

pub(super) const NO_ANTI_ENTROPY: Limit = Limit::named("rumor-misses-nodes")
    .of(&["dissemination"])
    .because("without anti-entropy, a rumor can miss nodes (Demers et al. 1.4)")
    .given_up_by(&["anti_entropy"])
    .example("run gossip-rumor-residue");

pub(super) const NO_SWIM: Limit = Limit::named("no-member-lists")
    .of(&["membership-convergence"])
    .because("without SWIM, nodes have no member lists")
    .note("The invariant then has nothing to compare, so it is never actually violated.");

pub(super) const ALL: &[Limit] = &[NO_ANTI_ENTROPY, NO_SWIM];
