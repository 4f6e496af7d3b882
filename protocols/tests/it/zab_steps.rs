//! Single steps of a ZooKeeper server, for events that the text scripts cannot cause.

use protocols::zab::{
    Alarm, Durable, Message, Notification, PeerState, Port, Vote, ZabConfig, ZabNode, ZabRole, Zxid,
};
use sim_engine::{Effect, Event, LinkId, Node, NodeHarness, NodeId, NodeList, NodeSpec};

const ME: NodeId = NodeId::new(0);
const N3: NodeId = NodeId::new(2);

fn sets_timer(effects: &[Effect<ZabNode>], alarm: Alarm) -> bool {
    effects.iter().any(|effect| matches!(effect, Effect::SetTimer { timer, .. } if *timer == alarm))
}

#[test]
fn disk_error_cancels_the_wait_for_better_votes() {
    let server = |name: &str| NodeSpec {
        name: name.to_owned(),
        kind: "server".to_owned(),
        is_client: false,
        role: ZabRole::Server {},
        place: None,
    };
    let node_list = NodeList::new(vec![server("n1"), server("n2"), server("n3")]);
    let mut harness = NodeHarness::<ZabNode>::new(ZabConfig::default(), node_list, ME);
    let disk = Durable::default();
    let mut node = harness.boot(&disk);
    harness.step(&mut node, Event::Started);

    let vote = Vote { leader: N3, zxid: Zxid::default(), epoch: 0 };
    let message = Message::Notification(Notification { state: PeerState::Looking, vote, round: 1 });
    let link = LinkId::accepted(N3, Port::Election);
    let effects = harness.step(&mut node, Event::Received { link, message });
    assert!(sets_timer(&effects, Alarm::Finalize), "two of three servers agree");

    node.reread(&disk);
    let effects = harness.step(&mut node, Event::DiskFailed);
    let cancels =
        effects.iter().any(|effect| matches!(effect, Effect::CancelTimer(Alarm::Finalize)));
    assert!(cancels, "the server would lead with its own vote alone");
    assert!(!sets_timer(&effects, Alarm::Finalize), "the new vote has no quorum");

    let effects = harness.step(&mut node, Event::Timer(Alarm::Notification));
    assert!(sets_timer(&effects, Alarm::Notification), "the new election goes on");
}
