//! The workloads in `simulacra`. Its tasks have one fixed delay for each link: 5 ms.

use peers::{GOSSIP_FANOUT, GOSSIP_INTERVAL, GOSSIP_NODES, HEARTBEAT_INTERVAL, HEARTBEAT_NODES};
use peers::{Message, Workload, count_delivery, measure, random_peer};
use simulacra::{Duration, NodeContext, NodeId, TaskSimBuilder, Time, TopologyBuilder};

type Context = NodeContext<Message>;

async fn receive_until(context: &Context, deadline: u64, mut take: impl FnMut(Message)) {
    while context.now().as_nanos() < deadline {
        let left = Duration::from_nanos(deadline - context.now().as_nanos());
        if let Some(envelope) = context.recv_timeout(left).await {
            count_delivery();
            take(envelope.payload);
        }
    }
}

async fn heartbeat(context: Context) {
    if context.id() == NodeId(0) { lead(context).await } else { follow(context).await }
}

async fn lead(context: Context) {
    for term in 1.. {
        receive_until(&context, term * HEARTBEAT_INTERVAL, |_| ()).await;
        for follower in 1..HEARTBEAT_NODES {
            context.send(NodeId(follower), Message::Beat(term)).await;
        }
    }
}

async fn follow(context: Context) {
    loop {
        let envelope = context.recv().await;
        count_delivery();
        if let Message::Beat(term) = envelope.payload {
            context.send(envelope.src, Message::Echo(term)).await;
        }
    }
}

async fn gossip(context: Context) {
    let me = context.id().as_u32();
    let mut random = fastrand::Rng::with_seed(me.into());
    let mut deadline = random.u64(1..=GOSSIP_INTERVAL);
    let mut own = 0;
    loop {
        let take = |message| {
            if let Message::Gossip(number) = message {
                own = number.max(own) + 1;
            }
        };
        receive_until(&context, deadline, take).await;
        for _ in 0..GOSSIP_FANOUT {
            context.send(NodeId(random_peer(&mut random, me)), Message::Gossip(own)).await;
        }
        deadline += GOSSIP_INTERVAL;
    }
}

fn mesh(nodes: u32) -> TaskSimBuilder<Message> {
    let topology = TopologyBuilder::new(nodes as usize).full_mesh(Duration::from_millis(5));
    TaskSimBuilder::new(topology.build(), 1)
}

fn main() {
    measure("simulacra", |workload, duration| {
        let goes_on = move |now: Time| now.as_nanos() <= duration;
        match workload {
            Workload::Heartbeat => mesh(HEARTBEAT_NODES).build(heartbeat).run_until(goes_on),
            Workload::Gossip => mesh(GOSSIP_NODES).build(gossip).run_until(goes_on),
        };
    });
}
