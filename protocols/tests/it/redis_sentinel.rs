//! The votes of a Sentinel, step by step.

use protocols::redis::state::{Command, Disk, Query, Reply};
use protocols::redis::{
    Message, Port, RedisConfig, RedisNode, RedisRole, SentinelSettings, ServerSettings,
};
use sim_engine::{Durable, Effect, Event, LinkId, NodeHarness, NodeId, NodeList, NodeSpec, Role};

const MASTER: NodeId = NodeId::new(0);
const SENTINEL: NodeId = NodeId::new(1);
const FIRST: NodeId = NodeId::new(2);
const SECOND: NodeId = NodeId::new(3);

fn harness() -> NodeHarness<RedisNode> {
    let node_spec = |name: &str, role: RedisRole| NodeSpec {
        name: name.to_owned(),
        kind: role.kind().to_owned(),
        is_client: false,
        role,
        place: None,
    };
    let sentinel = |name| node_spec(name, RedisRole::Sentinel(SentinelSettings::default()));
    let server = node_spec("redis1", RedisRole::Server(ServerSettings::default()));
    let nodes = vec![server, sentinel("sentinel1"), sentinel("sentinel2"), sentinel("sentinel3")];
    NodeHarness::new(RedisConfig::default(), NodeList::new(nodes), SENTINEL)
}

/// Requests a vote. Returns the vote in the reply. Writes reach the disk.
fn request(
    harness: &mut NodeHarness<RedisNode>,
    node: &mut RedisNode,
    disk: &mut Disk,
    (candidate, epoch): (NodeId, u64),
) -> Option<(NodeId, u64)> {
    let query = Query::IsMasterDown { master: MASTER, epoch, wants_vote: true };
    let message = Message::Command { number: 1, command: Command::Sentinel(query) };
    let link = LinkId::accepted(candidate, Port::Commands);
    let mut vote = None;
    for effect in harness.step(node, Event::Received { link, message }) {
        match effect {
            Effect::Persist { delta, .. } => disk.apply(&delta),
            Effect::Transmit {
                message: Message::Reply { reply: Reply::MasterDown { vote: given, .. }, .. },
                ..
            } => vote = given,
            _ => {}
        }
    }
    vote
}

#[test]
fn first_candidate_of_an_epoch_gets_the_vote() {
    let mut harness = harness();
    let mut disk = Disk::default();
    let mut node = harness.boot(&disk);
    let mut ask = |of| request(&mut harness, &mut node, &mut disk, of);
    assert_eq!(ask((FIRST, 1)), Some((FIRST, 1)));
    assert_eq!(ask((SECOND, 1)), Some((FIRST, 1)), "the vote of epoch 1 is given");
    assert_eq!(ask((SECOND, 2)), Some((SECOND, 2)));
    assert_eq!(ask((FIRST, 1)), Some((SECOND, 2)), "epoch 1 is over");
}

#[test]
fn restarted_sentinel_does_not_vote_again_in_the_same_epoch() {
    let mut harness = harness();
    let mut disk = Disk::default();
    let mut node = harness.boot(&disk);
    assert_eq!(request(&mut harness, &mut node, &mut disk, (FIRST, 1)), Some((FIRST, 1)));
    let mut node = harness.boot(&disk.clone());
    // The disk has the epoch of the vote, but not the candidate.
    assert_eq!(request(&mut harness, &mut node, &mut disk, (SECOND, 1)), None);
    assert_eq!(request(&mut harness, &mut node, &mut disk, (SECOND, 2)), Some((SECOND, 2)));
}
