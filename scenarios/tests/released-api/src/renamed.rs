//! The names of the release 3bef29a that have deprecated aliases.

pub use protocols::atomic_commit::promises::{
    AbortHasCause, Agreement, BoundedDoubt, EverybodyDecides, Finality, LocksHeld, MoneyConserved,
    NoChoiceAfterYes, Unanimity,
};
pub use protocols::atomic_commit::{
    Asked, By, Few, Latest, Lean, Ruling, Run, UnderWay, Why, Word, Work,
};
pub use protocols::multi_raft::promises::{GroupSight, GroupsIndependent, KeyOwnership};
pub use protocols::raft::{
    Answer, Append, Appended, Asker, Ballot, Beat, BeatReply, OwnReads, Pace, Poll, Reader, Vote,
    Waiter,
};
pub use reports::format::{ALL, Format, find};
pub use reports::sweep::{Panicked, PromiseTally};
pub use sim_engine::embed::{PerGuest, Surroundings};
pub use sim_engine::faults::{Calm, Delaying, DiskTrouble, HostTrouble, Mend, OCCASIONS};
pub use sim_engine::script::ScriptedCast;
pub use sim_engine::{
    Broken, Cast, Concern, Death, Dialler, Dice, Happening, Knobs, Meant, Misfit, MisfitAt,
    Promise, PromiseInfo, PromiseResult, Rehearsal, Seat, Slot, Vocabulary, What,
};

use sim_engine::{Effects, Node, RoleClass, StepContext};

pub fn announce<N: Node>(cx: &StepContext<'_, N>, fact: N::Fact, out: &mut Effects<N>) -> u32 {
    let cast: &Cast<N::Role> = cx.cast();
    if cast.seat(cx.id()).name == cx.seat().name {
        out.announce(fact);
    }
    cx.life()
}

pub fn leads(class: RoleClass) -> bool {
    matches!(class, RoleClass::InCharge)
}
