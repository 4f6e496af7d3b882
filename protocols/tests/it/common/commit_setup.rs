//! Runs of atomic commit under random faults: a bank with three participants, and four clients.

use protocols::atomic_commit::{
    ClientSettings, CommitNode, CommitRole, Config, CoordinatorSettings, ParticipantSettings,
    Presumption, ThreePhaseCommit, TwoPhaseCommit, Variant,
};
use sim_engine::{
    Chaos, ChaosKind, Delay, DiskSpec, Duration, Instant, Link, Mutant, NodeId, NodeList, NodeSpec,
    Operation, PlannedOperation, Protocol, Rng, RngPurpose, Role, Span, Spec,
};

/// The setup of a run under random faults.
#[derive(Clone, Debug)]
pub(crate) struct ChaosSetup {
    pub(crate) is_three: bool,
    pub(crate) participants: u16,
    pub(crate) backups: u16,
    pub(crate) kinds: Vec<ChaosKind>,
    /// The maximum message delay.
    pub(crate) delay_max: Duration,
    /// The maximum duration of a sync.
    pub(crate) sync_max: Duration,
    /// The maximum number of nodes that are down at the same time.
    pub(crate) down_max: u16,
    /// The maximum time between two faults.
    pub(crate) every_max: Duration,
    pub(crate) config: Config,
}

impl ChaosSetup {
    /// Two-phase commit: each presumption in turn, with and without cooperation and a last agent,
    /// with fast and slow links.
    pub(crate) fn two(seed: u64) -> Self {
        let presumption =
            [Presumption::Nothing, Presumption::Abort, Presumption::Commit][usize_of(seed % 3)];
        let config = Config {
            presumption,
            cooperative: seed.is_multiple_of(2),
            last_agent: (seed / 6).is_multiple_of(2),
            ..Config::default()
        };
        let is_slow = seed % 5 == 4;
        Self {
            is_three: false,
            participants: 3,
            backups: u16::from(seed % 7 == 3),
            kinds: ChaosKind::USUAL.to_vec(),
            delay_max: Duration::millis(if is_slow { 140 } else { 10 }),
            sync_max: Duration::millis(8),
            down_max: 2,
            every_max: Duration::millis(400),
            config,
        }
    }

    /// Three-phase commit: with quorums under all faults; Skeen's first protocol under crashes
    /// only.
    pub(crate) fn three(seed: u64) -> Self {
        let two = Self::two(seed);
        if seed.is_multiple_of(2) {
            let config = Config { variant: Variant::Quorum, ..Config::default() };
            return Self { is_three: true, participants: 4, backups: 0, config, ..two };
        }
        let config = Config {
            variant: Variant::Skeen,
            vote_timeout: Duration::millis(60),
            doubt_timeout: Some(Duration::millis(150)),
            lock_timeout: Duration::millis(30),
            ..Config::default()
        };
        Self {
            is_three: true,
            participants: 4,
            backups: 0,
            kinds: vec![ChaosKind::Crash],
            delay_max: Duration::millis(5),
            sync_max: Duration::millis(3),
            every_max: Duration::millis(200),
            config,
            ..two
        }
    }
}

fn usize_of(n: u64) -> usize {
    usize::try_from(n).expect("a small number")
}

fn node_list(setup: &ChaosSetup) -> NodeList<CommitRole> {
    let coordinator = |backup| CommitRole::Coordinator(CoordinatorSettings { backup });
    let participant = |n: u16| {
        let accounts = ["a", "b"].map(|letter| (key(&format!("{letter}{n}")), 5));
        CommitRole::Participant(ParticipantSettings { accounts: accounts.into() })
    };
    let node_spec = |name: String, role: CommitRole| NodeSpec {
        name,
        kind: role.kind().to_owned(),
        is_client: role.is_client(),
        role,
        place: None,
    };
    let node_specs = std::iter::once(node_spec("co".to_owned(), coordinator(false)))
        .chain((0..setup.backups).map(|_| node_spec("bk".to_owned(), coordinator(true))))
        .chain((1..=setup.participants).map(|n| node_spec(format!("p{n}"), participant(n))))
        .chain(
            (1..=4)
                .map(|n| node_spec(format!("c{n}"), CommitRole::Client(ClientSettings::default()))),
        );
    NodeList::new(node_specs.collect())
}

fn key(name: &str) -> sim_engine::Key {
    name.parse().expect("a short key")
}

/// A run with six seconds of random faults and three seconds without.
pub(crate) fn chaos_spec(
    seed: u64,
    setup: &ChaosSetup,
    mutant: Option<Mutant>,
) -> Spec<CommitNode> {
    let node_list = node_list(setup);
    let span = |max| Span { min: Duration::millis(30), max };
    let chaos = Chaos {
        from: Instant::ZERO + Duration::millis(200),
        until: Instant::ZERO + Duration::secs(6),
        kinds: setup.kinds.clone(),
        every: span(setup.every_max),
        lasts: span(Duration::millis(600)),
        down_max: setup.down_max,
        knobs: std::collections::BTreeMap::new(),
        core: None,
        within: None,
    };
    let steps = chaos.draw(seed, &node_list);
    let (config, invariants) = if setup.is_three {
        (ThreePhaseCommit::configure(setup.config.clone()), ThreePhaseCommit::invariants())
    } else {
        (TwoPhaseCommit::configure(setup.config.clone()), TwoPhaseCommit::invariants())
    };
    let first_client = 1 + setup.backups + setup.participants;
    let sync = Delay::Uniform { min: Duration::micros(200), max: setup.sync_max };
    let delay = Delay::Uniform { min: Duration::millis(1), max: setup.delay_max };
    Spec {
        steps,
        operations: operations(seed, first_client, setup.participants),
        mutant,
        link: Link::clean(delay),
        disk: DiskSpec { sync },
        invariants,
        events_max: 200_000,
        ..Spec::new(seed, config, node_list, Duration::secs(9))
    }
}

/// Three hundred operations of four clients: mostly transfers, and changes of a key that all
/// participants replicate.
fn operations(seed: u64, first_client: u16, participants: u16) -> Vec<PlannedOperation> {
    let mut rng = Rng::new(seed, RngPurpose::Workload, 0);
    let account = |rng: &mut Rng| {
        let letter = if rng.below(2) == 0 { "a" } else { "b" };
        key(&format!("{letter}{}", rng.below(u64::from(participants)) + 1))
    };
    let operation = |n: u16, rng: &mut Rng| match rng.below(8) {
        0 => Operation::Read { key: account(rng) },
        1 => Operation::Increment { key: key("day") },
        2 => Operation::Write { key: key("day"), value: i64::from(n) },
        _ => {
            let from = account(rng);
            let to = account(rng);
            Operation::Transfer { from, to, amount: 1 + i64::from(n % 3) }
        }
    };
    (0..300_u16)
        .map(|n| PlannedOperation {
            at: Instant::ZERO + Duration::millis(u64::from(n) * 23),
            client: NodeId::new(first_client + n % 4),
            operation: operation(n, &mut rng),
        })
        .collect()
}
