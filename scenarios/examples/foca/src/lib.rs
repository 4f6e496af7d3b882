//! Cluster membership with the crate `foca`, which implements SWIM. There are no clients.

use std::num::NonZeroUsize;
use std::time::Duration;

use foca::{
    AccumulatingRuntime, Codec, Config, Error, Foca, Identity, NoCustomBroadcast,
    OwnedNotification, PeriodicParams, PostcardCodec, Timer,
};
use partitura::cluster::{Context, Server};
use rand::SeedableRng;
use rand::rngs::SmallRng;
use serde::{Deserialize, Serialize};

/// A server that restarts, or is declared down, joins again with the next generation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Id {
    pub server: u64,
    pub generation: u64,
}

impl Identity for Id {
    type Addr = u64;

    fn renew(&self) -> Option<Self> {
        Some(Self { generation: self.generation + 1, ..*self })
    }

    fn addr(&self) -> u64 {
        self.server
    }

    fn win_addr_conflict(&self, other: &Self) -> bool {
        self.generation > other.generation
    }
}

pub struct Agent {
    pub foca: Foca<Id, PostcardCodec, SmallRng, NoCustomBroadcast>,
    pub has_heard_itself: bool,
    runtime: AccumulatingRuntime<Id>,
    /// In the order in which they expire.
    timers: Vec<(Duration, Timer<Id>)>,
    saved_generation: u64,
}

impl Agent {
    /// Carries out what `foca` has asked for.
    fn drive(&mut self, cx: &mut Context<Self>) {
        let generation = self.foca.identity().generation;
        if generation > self.saved_generation {
            self.saved_generation = generation;
            cx.write(generation);
            cx.sync();
        }
        while let Some((to, data)) = self.runtime.to_send() {
            cx.send(to.server, data.to_vec());
        }
        while let Some((delay, timer)) = self.runtime.to_schedule() {
            self.timers.push((cx.now() + delay, timer));
        }
        self.timers.sort();
        if let Some((due, _)) = self.timers.first() {
            cx.wake_at(*due);
        }
        while let Some(notification) = self.runtime.to_notify() {
            if let OwnedNotification::MemberDown(member) = notification {
                cx.note(format!("declares n{} down", member.server));
            }
        }
    }
}

fn every(millis: u64) -> Option<PeriodicParams> {
    let num_members = NonZeroUsize::new(2)?;
    Some(PeriodicParams { frequency: Duration::from_millis(millis), num_members })
}

impl Server for Agent {
    type Message = Vec<u8>;
    /// A generation.
    type Record = u64;

    const TICK: Duration = Duration::from_millis(100);

    fn boot(cx: &mut Context<Self>, disk: Vec<u64>) -> Self {
        let mut config = Config {
            probe_period: Duration::from_millis(100),
            probe_rtt: Duration::from_millis(40),
            suspect_to_down_after: Duration::from_millis(200),
            notify_down_members: true,
            periodic_announce: every(300),
            periodic_announce_to_down_members: every(300),
            periodic_gossip: every(50),
            ..Config::simple()
        };
        if cx.is_mutant("no-announce-to-down") {
            config.periodic_announce_to_down_members = None;
        }
        let saved_generation = disk.last().copied().unwrap_or(0);
        let id = Id { server: cx.id(), generation: saved_generation + 1 };
        let rng = SmallRng::seed_from_u64(cx.random(u64::MAX));
        let foca = Foca::new(id, config, rng, PostcardCodec);
        let runtime = AccumulatingRuntime::new();
        Self { foca, has_heard_itself: false, runtime, timers: Vec::new(), saved_generation }
    }

    /// Joins, as long as the agent is alone.
    fn on_tick(&mut self, cx: &mut Context<Self>) {
        if self.foca.num_members() == 0 {
            for server in cx.servers().filter(|server| *server != cx.id()) {
                let peer = Id { server, generation: 0 };
                self.foca.announce(peer, &mut self.runtime).expect("the message fits a packet");
            }
        }
        self.drive(cx);
    }

    fn on_message(&mut self, cx: &mut Context<Self>, _from: u64, data: Vec<u8>) {
        match self.foca.handle_data(&data, &mut self.runtime) {
            Err(Error::DataFromOurselves) => self.has_heard_itself = true,
            result => result.expect("peers send valid messages"),
        }
        self.drive(cx);
    }

    fn on_wake(&mut self, cx: &mut Context<Self>) {
        let expired = self.timers.partition_point(|(due, _)| *due <= cx.now());
        for (_, timer) in self.timers.drain(..expired) {
            self.foca.handle_timer(timer, &mut self.runtime).expect("timers expire in order");
        }
        self.drive(cx);
    }

    fn label(data: &Vec<u8>) -> String {
        let header = Codec::<Id>::decode_header(&mut PostcardCodec, data.as_slice());
        format!("{:?}", header.expect("agents send valid messages").message)
    }

    fn record_label(generation: &u64) -> String {
        format!("generation {generation}")
    }

    fn state(&self) -> Vec<(&'static str, String)> {
        let mut peers: Vec<u64> = self.foca.iter_members().map(|peer| peer.id().server).collect();
        peers.sort_unstable();
        let generation = self.foca.identity().generation;
        vec![("generation", generation.to_string()), ("peers", format!("{peers:?}"))]
    }
}
