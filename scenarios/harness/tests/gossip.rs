//! Gossip in a ring: each server passes on the highest id that it has heard of.

use partitura::cluster::{Cluster, Context, Server, TestError};

struct Gossip {
    highest: u64,
}

impl Server for Gossip {
    type Message = u64;
    type Record = ();

    fn boot(cx: &mut Context<Self>, _disk: Vec<()>) -> Self {
        Self { highest: cx.id() }
    }

    fn on_tick(&mut self, cx: &mut Context<Self>) {
        cx.send(cx.id() % 3 + 1, self.highest);
    }

    fn on_message(&mut self, _: &mut Context<Self>, _from: u64, highest: u64) {
        self.highest = self.highest.max(highest);
    }
}

#[test]
fn all_servers_agree_after_random_faults() -> Result<(), TestError> {
    let test = Cluster::<Gossip>::new(3).clients(0).after_faults("all-agree", |world| {
        assert!(world.up().all(|(_, server)| server.highest == 3));
    });
    test.run()
}
