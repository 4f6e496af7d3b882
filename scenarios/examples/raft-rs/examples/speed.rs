//! Runs the same store under a similar test on turmoil and on Partitura, and prints their speeds.
//!
//! `cargo run --release --features turmoil --example speed -- [SEEDS]`
//!
//! Both have 3 servers, 3 clients, 6 simulated seconds, crashes and partitions. Only Partitura
//! checks the history and runs some seeds twice. Only turmoil has to encode the messages.

use std::net::{Ipv4Addr, SocketAddr};
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cpu_time::ProcessTime;
use fastrand::Rng;
use partitura::cluster::{Cluster, Key, Operation, Reply};
use protobuf::Message as _;
use raft::eraftpb::Message;
use raft_rs_store::{Command, Io, Record, Store};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, sleep_until, timeout};
use turmoil::Sim;
use turmoil::net::UdpSocket;

const SERVERS: u64 = 3;
const CLIENTS: u64 = 3;
const PORT: u16 = 7000;
const DURATION: Duration = Duration::from_secs(6);
const FAULTS_FROM: Duration = Duration::from_millis(200);
const FAULTS_UNTIL: Duration = Duration::from_secs(4);
const TICK: Duration = Duration::from_millis(10);
const RETRY: Duration = Duration::from_millis(30);
/// The steps of turmoil's clock: its default, and one that is faster but rounds delays more.
const RESOLUTIONS: [Duration; 2] = [Duration::from_millis(1), Duration::from_millis(5)];
const GIVE_UP: Duration = Duration::from_millis(300);

/// The first byte of a datagram to a server.
const FROM_PEER: u8 = 0;
const FROM_CLIENT: u8 = 1;

/// The synced records of a server, which outlive its process.
type Disk = Arc<Mutex<Vec<Record>>>;

/// A datagram to a client.
#[derive(Serialize, Deserialize)]
struct Answer {
    request: u64,
    /// `None` is a redirect.
    reply: Option<serde_json::Value>,
}

enum Effect {
    Send(SocketAddr, Vec<u8>),
    Write(Record),
    Sync,
}

/// The surroundings of a store on turmoil. The store cannot await, so its effects are queued.
struct Process {
    id: u64,
    rng: Rng,
    servers: Vec<SocketAddr>,
    clients: Vec<SocketAddr>,
    disk: Disk,
    unsynced: Vec<Record>,
    effects: Vec<Effect>,
}

impl Io for Process {
    fn id(&self) -> u64 {
        self.id
    }

    fn servers(&self) -> RangeInclusive<u64> {
        1..=SERVERS
    }

    fn random(&mut self, n: u64) -> u64 {
        self.rng.u64(..n)
    }

    fn send(&mut self, message: Message) {
        let mut bytes = vec![FROM_PEER];
        message.write_to_vec(&mut bytes).expect("a message is plain data");
        self.effects.push(Effect::Send(self.servers[message.to as usize - 1], bytes));
    }

    fn write(&mut self, record: Record) {
        self.effects.push(Effect::Write(record));
    }

    fn sync(&mut self) {
        self.effects.push(Effect::Sync);
    }

    fn reply(&mut self, request: u64, reply: Reply) {
        let reply = serde_json::to_value(reply).expect("a reply is plain data");
        self.answer(&Answer { request, reply: Some(reply) });
    }

    fn redirect(&mut self, request: u64) {
        self.answer(&Answer { request, reply: None });
    }
}

impl Process {
    fn answer(&mut self, answer: &Answer) {
        let client = self.clients[(answer.request % CLIENTS) as usize];
        let bytes = serde_json::to_vec(answer).expect("an answer is plain data");
        self.effects.push(Effect::Send(client, bytes));
    }

    async fn flush(&mut self, socket: &UdpSocket) -> turmoil::Result {
        for effect in self.effects.drain(..) {
            match effect {
                Effect::Send(to, bytes) => {
                    socket.send_to(&bytes, to).await?;
                }
                Effect::Write(record) => self.unsynced.push(record),
                Effect::Sync => {
                    sleep(millis(&mut self.rng, 1..=5)).await;
                    self.disk.lock().expect("no host has panicked").append(&mut self.unsynced);
                }
            }
        }
        Ok(())
    }
}

async fn serve(id: u64, seed: u64, disk: Disk) -> turmoil::Result {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
    let records = disk.lock().expect("no host has panicked").clone();
    let mut process = Process {
        id,
        // Each boot draws other numbers.
        rng: Rng::with_seed(seed ^ records.len() as u64),
        servers: addresses("n", SERVERS),
        clients: addresses("c", CLIENTS),
        disk,
        unsynced: Vec::new(),
        effects: Vec::new(),
    };
    let mut store = Store::start(&mut process, &records);
    let mut ticks = interval(TICK);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut buffer = vec![0_u8; 64 * 1024];
    loop {
        process.flush(&socket).await?;
        tokio::select! {
            // Otherwise the choice is random, and not from the seed.
            biased;
            _ = ticks.tick() => store.tick(&mut process),
            received = socket.recv_from(&mut buffer) => {
                let (length, _) = received?;
                let bytes = &buffer[1..length];
                if buffer[0] == FROM_PEER {
                    store.receive(&mut process, Message::parse_from_bytes(bytes)?);
                } else {
                    store.request(&mut process, Command::decode(bytes));
                }
            }
        }
    }
}

struct Client {
    socket: UdpSocket,
    /// The first one gets the next request.
    servers: Vec<SocketAddr>,
}

impl Client {
    /// Follows redirects until a server replies.
    async fn call(&mut self, command: Command) -> turmoil::Result {
        let mut request = vec![FROM_CLIENT];
        request.extend(command.encode());
        loop {
            self.socket.send_to(&request, self.servers[0]).await?;
            if self.answer_to(command.id).await?.reply.is_some() {
                return Ok(());
            }
            self.servers.rotate_left(1);
            sleep(RETRY).await;
        }
    }

    async fn answer_to(&self, request: u64) -> turmoil::Result<Answer> {
        let mut buffer = [0_u8; 256];
        loop {
            let (length, _) = self.socket.recv_from(&mut buffer).await?;
            let answer: Answer = serde_json::from_slice(&buffer[..length])?;
            if answer.request == request {
                return Ok(answer);
            }
        }
    }
}

async fn work(index: u64, mut rng: Rng, successes: Arc<AtomicU64>) -> turmoil::Result {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT)).await?;
    let mut client = Client { socket, servers: addresses("n", SERVERS) };
    client.servers.rotate_left((index % SERVERS) as usize);
    let mut id = index;
    loop {
        let next = Instant::now() + millis(&mut rng, 50..=150);
        let name = if rng.bool() { "x" } else { "y" };
        let key: Key = name.parse()?;
        let operation = match rng.u8(..4) {
            0 => Operation::Write { key, value: id as i64 },
            1 => Operation::Increment { key },
            _ => Operation::Read { key },
        };
        let outcome = timeout(GIVE_UP, client.call(Command { id, operation })).await;
        if let Ok(result) = outcome {
            result?;
            successes.fetch_add(1, Ordering::Relaxed);
        } else {
            client.servers.rotate_left(1);
        }
        id += CLIENTS;
        sleep_until(next).await;
    }
}

/// A server that is down, or cut off from the other servers.
struct Fault {
    server: u64,
    is_crash: bool,
    until: Duration,
}

impl Fault {
    fn begin(&self, sim: &mut Sim<'_>) {
        if self.is_crash {
            sim.crash(host(self.server));
        } else {
            self.peers().for_each(|peer| sim.partition(host(self.server), host(peer)));
        }
    }

    fn end(&self, sim: &mut Sim<'_>) {
        if self.is_crash {
            sim.bounce(host(self.server));
        } else {
            self.peers().for_each(|peer| sim.repair(host(self.server), host(peer)));
        }
    }

    fn peers(&self) -> impl Iterator<Item = u64> {
        (1..=SERVERS).filter(move |peer| *peer != self.server)
    }
}

fn run_on_turmoil(seed: u64, resolution: Duration, successes: &Arc<AtomicU64>) -> turmoil::Result {
    let mut rng = Rng::with_seed(seed);
    let mut sim = turmoil::Builder::new()
        .rng_seed(seed)
        .tick_duration(resolution)
        .min_message_latency(Duration::from_millis(1))
        .max_message_latency(Duration::from_millis(10))
        .build();
    // The delays are exponential. This brings their mean to the middle of the range.
    sim.set_message_latency_curve(1.5);
    for id in 1..=SERVERS {
        let disk = Disk::default();
        let seed = rng.u64(..);
        sim.host(host(id), move || serve(id, seed, Arc::clone(&disk)));
    }
    for index in 0..CLIENTS {
        sim.client(format!("c{}", index + 1), work(index, rng.fork(), Arc::clone(successes)));
    }
    let mut faults: Vec<Fault> = Vec::new();
    let mut next_fault = FAULTS_FROM;
    while sim.elapsed() < DURATION {
        let now = sim.elapsed();
        for fault in faults.extract_if(.., |fault| fault.until <= now) {
            fault.end(&mut sim);
        }
        if (next_fault..FAULTS_UNTIL).contains(&now) {
            next_fault = now + millis(&mut rng, 20..=300);
            let until = FAULTS_UNTIL.min(now + millis(&mut rng, 10..=600));
            let fault = Fault { server: rng.u64(1..=SERVERS), is_crash: rng.bool(), until };
            if faults.iter().all(|other| other.server != fault.server) {
                fault.begin(&mut sim);
                faults.push(fault);
            }
        }
        sim.step()?;
    }
    Ok(())
}

fn host(server: u64) -> String {
    format!("n{server}")
}

fn addresses(prefix: &str, count: u64) -> Vec<SocketAddr> {
    let address = |number: u64| SocketAddr::new(turmoil::lookup(format!("{prefix}{number}")), PORT);
    (1..=count).map(address).collect()
}

fn millis(rng: &mut Rng, range: RangeInclusive<u64>) -> Duration {
    Duration::from_millis(rng.u64(range))
}

fn main() -> turmoil::Result {
    let seeds: u64 = match std::env::args().nth(1) {
        Some(text) => text.parse()?,
        None => 300,
    };
    let speed = |since: ProcessTime| seeds as f64 / since.elapsed().as_secs_f64();

    for resolution in RESOLUTIONS {
        let successes = Arc::new(AtomicU64::new(0));
        let start = ProcessTime::now();
        for seed in 0..seeds {
            run_on_turmoil(seed, resolution, &successes)?;
        }
        println!(
            "turmoil, steps of {resolution:?}: {:.0} seeds per CPU second, {:.0} operations served",
            speed(start),
            successes.load(Ordering::Relaxed) as f64 / seeds as f64,
        );
    }

    let start = ProcessTime::now();
    Cluster::<Store>::new(SERVERS as u16)
        .seeds(0..seeds)
        .set(r#"workload.0.mix={"read":2,"write":1,"increment":1}"#)
        .set(r#"chaos.kinds=["partition","crash"]"#)
        .run()?;
    println!("Partitura: {:.0} seeds per CPU second", speed(start));
    Ok(())
}
