//! The known limits of quorum stores.

use sim_engine::Limit;

pub(super) const NO_OVERLAP: Limit = Limit::named("quorums-do-not-overlap")
    .of(&["linearizability", "regularity"])
    .because("quorums overlap only if W + R > N (Gifford 1979)")
    .given_up_by(&["write_quorum", "read_quorum"])
    .example("run cap-two-node-choice");

pub(super) const NO_WRITE_BACK: Limit = Limit::named("read-without-write-back")
    .of(&["linearizability"])
    .because("reads do not write back (Attiya, Bar-Noy and Dolev 1995)")
    .given_up_by(&["reads"])
    .example("run quorum-new-old-inversion");

pub(super) const SMALL_REPAIR: Limit = Limit::named("repair-of-too-few")
    .of(&["linearizability"])
    .because(
        "a read only repairs the R replicas that it has asked, and the next read can miss them \
         all",
    )
    .given_up_by(&["read_quorum"])
    .example("replay scenarios/tests/testdata/known-limits/repair-of-too-few.json");

pub(super) const COUNTERS: Limit = Limit::named("versions-from-counters")
    .of(&["linearizability", "regularity"])
    .because("own counters order the writes of one client only")
    .given_up_by(&["versions"])
    .example("replay scenarios/tests/testdata/known-limits/versions-from-counters.json");

pub(super) const PARTIAL_WRITE: Limit = Limit::named("read-after-partial-write")
    .of(&["requests-answered", "operations-succeed"])
    .because("after a partial write, a read that waits for W equal copies never ends")
    .given_up_by(&["reads"])
    .example("run scenarios/tests/testdata/known-limits/read-after-partial-write.json");

pub(super) const CLOCKS: Limit = Limit::named("versions-from-clocks")
    .of(&["linearizability", "regularity"])
    .because("clocks can give a later write a lower version (Lamport 1978)")
    .example("run quorum-concurrent-writers");

pub(super) const ALL: &[Limit] =
    &[NO_OVERLAP, NO_WRITE_BACK, SMALL_REPAIR, COUNTERS, PARTIAL_WRITE, CLOCKS];
