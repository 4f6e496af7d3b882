//! The workloads in `dscale`, with delays from 1 to 10 ms.

use dscale::{Distr, Jiffies, MessagePtr, Pid, Process, Seed, SimulationBuilder, TimerId};
use dscale::{pid, schedule_timer_after, send_to};
use peers::{GOSSIP_FANOUT, GOSSIP_INTERVAL, GOSSIP_NODES, HEARTBEAT_INTERVAL, HEARTBEAT_NODES};
use peers::{MILLISECOND, Message, Workload, count_delivery, measure, random_peer};

struct Envelope(Message);

impl dscale::Message for Envelope {}

fn jiffies(nanoseconds: u64) -> Jiffies {
    Jiffies(nanoseconds as usize)
}

#[derive(Default)]
struct Heartbeat {
    term: u64,
}

impl Process for Heartbeat {
    fn on_start(&mut self, _: Seed) {
        if pid() == 0 {
            schedule_timer_after(jiffies(HEARTBEAT_INTERVAL));
        }
    }

    fn on_message(&mut self, from: Pid, message: MessagePtr) {
        count_delivery();
        if let Message::Beat(term) = message.as_type::<Envelope>().0 {
            self.term = term;
            send_to(from, Envelope(Message::Echo(term)));
        }
    }

    fn on_timer(&mut self, _: TimerId) {
        for follower in 1..HEARTBEAT_NODES {
            send_to(follower as Pid, Envelope(Message::Beat(self.term)));
        }
        self.term += 1;
        schedule_timer_after(jiffies(HEARTBEAT_INTERVAL));
    }
}

#[derive(Default)]
struct Gossip {
    number: u64,
    random: fastrand::Rng,
}

impl Process for Gossip {
    fn on_start(&mut self, _: Seed) {
        self.random.seed(pid() as u64);
        schedule_timer_after(jiffies(self.random.u64(1..=GOSSIP_INTERVAL)));
    }

    fn on_message(&mut self, _: Pid, message: MessagePtr) {
        count_delivery();
        if let Message::Gossip(number) = message.as_type::<Envelope>().0 {
            self.number = self.number.max(number) + 1;
        }
    }

    fn on_timer(&mut self, _: TimerId) {
        for _ in 0..GOSSIP_FANOUT {
            let peer = random_peer(&mut self.random, pid() as u32);
            send_to(peer as Pid, Envelope(Message::Gossip(self.number)));
        }
        schedule_timer_after(jiffies(GOSSIP_INTERVAL));
    }
}

fn simulate<P: Process + Default + Send + 'static>(nodes: u32, duration: u64) {
    let delay = Distr::Uniform { low: jiffies(MILLISECOND), high: jiffies(10 * MILLISECOND) };
    SimulationBuilder::default()
        .add_pool::<P>("nodes", nodes as usize)
        .seed(1)
        .default_latency(delay)
        .time_budget(jiffies(duration))
        .seq_sched()
        .build()
        .run_full_budget();
}

fn main() {
    measure("dscale", |workload, duration| match workload {
        Workload::Heartbeat => simulate::<Heartbeat>(HEARTBEAT_NODES, duration),
        Workload::Gossip => simulate::<Gossip>(GOSSIP_NODES, duration),
    });
}
