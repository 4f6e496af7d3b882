//! The agents find each other after random faults, unless they give up on members that are down.

use foca_agent::Agent;
use partitura::cluster::{Cluster, TestError};

fn cluster() -> Cluster<Agent> {
    let agents = Cluster::<Agent>::new(4).clients(0).out(env!("CARGO_TARGET_TMPDIR"));
    agents.after_faults("all-are-members", |world| {
        for (id, agent) in world.up() {
            let peers = agent.foca.num_members();
            assert!(peers == 3, "n{id} has {peers} of 3 peers");
        }
    })
}

#[track_caller]
fn assert_violates(cluster: Cluster<Agent>, invariant: &str) {
    let error = cluster.run().expect_err("the bug must be found").to_string();
    assert!(error.contains(&format!("`{invariant}` is violated")), "{error}");
}

#[test]
fn the_agents_find_each_other() -> Result<(), TestError> {
    cluster().run()
}

/// The two halves of a long partition declare each other down, and never meet again.
#[test]
fn not_announcing_to_down_members_is_caught() {
    let partitions = cluster().set(r#"chaos.kinds=["partition"]"#).set("chaos.lasts=1s");
    assert_violates(partitions.seeds(0..20).mutant("no-announce-to-down"), "all-are-members");
}

/// `announce_to_down` also chooses a former identity of the agent itself. Few seeds show this.
#[test]
fn known_failure_an_agent_announces_itself_to_itself() {
    let agents = cluster().seeds(214..215).after_each_step("no-message-to-itself", |world| {
        for (id, agent) in world.up() {
            assert!(!agent.has_heard_itself, "n{id} gets a message of its own");
        }
    });
    assert_violates(agents, "no-message-to-itself");
}
