//! Runs of Raft under random faults: a cluster, clients, and a random schedule.

use protocols::compiled::Compiled;
use protocols::raft::{Admin, Raft, RaftConfig, RaftNode, Reads};
use sim_engine::{
    Action, Chaos, ChaosKind, Delay, Direct, DiskSpec, Duration, Fault, FilterAction, Instant,
    Link, Mutant, NodeId, Operation, Outcome, PlannedOperation, Protocol, Release, Rng, RngPurpose,
    Selector, Span, Spec, Step, faults::Partition,
};

use crate::common::node_list;

/// The setup of a run under random faults.
#[derive(Clone, Debug)]
pub(crate) struct ChaosSetup {
    pub(crate) servers: u16,
    /// The number of additional servers outside the initial configuration.
    pub(crate) spares: u16,
    /// The administrator's actions.
    pub(crate) admin_actions: &'static [AdminAction],
    /// The time between two actions.
    pub(crate) actions_every: Span,
    /// The maximum number of servers that are down at the same time.
    pub(crate) down_max: u16,
    pub(crate) kinds: Vec<ChaosKind>,
    /// The maximum message delay.
    pub(crate) delay_max: Duration,
    /// The maximum time between two faults.
    pub(crate) every_max: Duration,
    pub(crate) config: RaftConfig,
}

/// A random action of an administrator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AdminAction {
    /// Transfer leadership to a random server.
    Transfer,
    /// Take a snapshot at a random server.
    Snapshot,
    /// Add or remove one random server.
    Member,
    /// Add and remove random servers through a joint configuration.
    Joint,
    /// Not an action, but a delay: acknowledgements to the leader arrive after a partition that
    /// isolated it together with a client.
    LateAcks,
}

impl ChaosSetup {
    /// Five servers, every kind of fault.
    pub(crate) fn usual(config: RaftConfig) -> Self {
        Self {
            servers: 5,
            spares: 0,
            admin_actions: &[],
            actions_every: Span { min: Duration::millis(100), max: Duration::millis(500) },
            down_max: 2,
            kinds: ChaosKind::USUAL.to_vec(),
            delay_max: Duration::millis(10),
            every_max: Duration::millis(600),
            config,
        }
    }

    /// Nine setups in turn, as mutants differ in what they need: few servers, slow links, short
    /// messages or an administrator.
    pub(crate) fn of(seed: u64) -> Self {
        let usual = Self::usual(RaftConfig::paper());
        let short = RaftConfig { max_entries_per_append: 1, ..RaftConfig::paper() };
        let few = Self { servers: 3, down_max: 1, ..usual.clone() };
        match seed % 9 {
            0 => usual,
            1 => Self { config: short, ..few },
            2 => Self { delay_max: Duration::millis(250), ..few },
            3 => Self {
                down_max: 4,
                kinds: vec![ChaosKind::Partition, ChaosKind::Crash],
                every_max: Duration::millis(250),
                config: RaftConfig { pre_vote: seed % 8 == 7, ..short },
                ..usual
            },
            4 => Self {
                config: quick_etcd(),
                admin_actions: &[AdminAction::Transfer, AdminAction::Snapshot],
                ..few
            },
            5 => Self {
                servers: 4,
                spares: 1,
                admin_actions: &[AdminAction::Member],
                actions_every: Span { min: Duration::millis(60), max: Duration::millis(200) },
                kinds: vec![ChaosKind::Partition, ChaosKind::Crash],
                delay_max: Duration::millis(100),
                every_max: Duration::millis(250),
                config: RaftConfig { reads: Reads::ReadIndex, ..short },
                ..usual
            },
            6 => Self {
                servers: 3,
                spares: 2,
                admin_actions: &[AdminAction::Joint, AdminAction::Member, AdminAction::Transfer],
                every_max: Duration::millis(250),
                ..usual
            },
            7 => Self {
                admin_actions: &[AdminAction::Snapshot],
                delay_max: Duration::millis(140),
                every_max: Duration::millis(250),
                config: RaftConfig {
                    reads: Reads::ReadIndex,
                    pre_vote: true,
                    client_retry: Duration::millis(30),
                    client_give_up: Duration::secs(3),
                    compact_after: 5,
                    ..RaftConfig::paper()
                },
                ..few
            },
            _ => Self {
                kinds: vec![ChaosKind::Duplicate],
                admin_actions: &[AdminAction::LateAcks],
                actions_every: Span { min: Duration::millis(600), max: Duration::millis(900) },
                config: RaftConfig {
                    reads: Reads::ReadIndex,
                    client_retry: Duration::millis(40),
                    client_give_up: Duration::millis(120),
                    ..RaftConfig::paper()
                },
                ..few
            },
        }
    }
}

/// etcd's profile with the timeouts of the paper and frequent compaction.
pub(crate) fn quick_etcd() -> RaftConfig {
    let RaftConfig { election_timeout, heartbeat_interval, .. } = RaftConfig::paper();
    RaftConfig {
        election_timeout,
        heartbeat_interval,
        tick: Duration::millis(10),
        pre_vote: true,
        compact_after: 20,
        compact_keeps: 5,
        snapshot_chunk: 2,
        max_inflight: 2,
        max_entries_per_append: 2,
        client_retry: Duration::millis(100),
        client_give_up: Duration::secs(1),
        ..RaftConfig::etcd()
    }
}

/// A run with three clients, eight seconds of random faults and two seconds without.
pub(crate) fn chaos_spec(seed: u64, setup: &ChaosSetup, mutant: Option<Mutant>) -> Spec<RaftNode> {
    let node_list = node_list(setup.servers, setup.spares, 3);
    let span = |max| Span { min: Duration::millis(50), max };
    let chaos = Chaos {
        from: Instant::ZERO + Duration::millis(300),
        until: Instant::ZERO + Duration::secs(8),
        kinds: setup.kinds.clone(),
        every: span(setup.every_max),
        lasts: span(Duration::millis(900)),
        down_max: setup.down_max,
        knobs: std::collections::BTreeMap::new(),
        core: None,
        within: Some(Duration::millis(1_900)),
    };
    let mut steps = chaos.draw(seed, &node_list);
    steps.extend(admin_actions(seed, setup));
    let sync = Delay::Uniform { min: Duration::micros(200), max: Duration::millis(8) };
    let delay = Delay::Uniform { min: Duration::millis(1), max: setup.delay_max };
    Spec {
        steps,
        operations: operations(seed, setup),
        mutant,
        link: Link::clean(delay),
        disk: DiskSpec { sync },
        invariants: Raft::invariants(),
        events_max: 200_000,
        ..Spec::new(seed, setup.config.clone(), node_list, Duration::secs(10))
    }
}

/// The administrator's actions and delayed acknowledgements.
fn admin_actions(seed: u64, setup: &ChaosSetup) -> Vec<Step<Admin>> {
    let mut rng = Rng::new(seed, RngPurpose::Workload, 1);
    let mut at = Instant::ZERO + Duration::millis(400);
    let mut steps = Vec::new();
    while !setup.admin_actions.is_empty() && at < Instant::ZERO + Duration::secs(8) {
        let position = rng.below(u64::try_from(setup.admin_actions.len()).expect("few actions"));
        let action = setup.admin_actions[usize::try_from(position).expect("few actions")];
        if action == AdminAction::LateAcks {
            steps.extend(late_acks(at, setup, &mut rng));
        } else {
            steps.push(Step::at(at, admin_step(action, setup, &mut rng)));
        }
        let Span { min, max } = setup.actions_every;
        at = at + Duration::millis(rng.between(min.as_millis(), max.as_millis()));
    }
    steps
}

fn admin_step(action: AdminAction, setup: &ChaosSetup, rng: &mut Rng) -> Action<Admin> {
    let mut server = || format!("n{}", 1 + rng.below(u64::from(setup.servers + setup.spares)));
    let one = server();
    let two = server();
    let command = match (action, rng.below(5)) {
        (AdminAction::Transfer, _) => Admin::Transfer { to: one },
        (AdminAction::Snapshot | AdminAction::LateAcks, _) => Admin::Snapshot {},
        (AdminAction::Member, 0 | 1) => Admin::AddVoter { server: one },
        (AdminAction::Member, 2) => Admin::AddLearner { server: one },
        (AdminAction::Member, _) => Admin::Remove { server: one },
        (AdminAction::Joint, n) => Admin::Join {
            add: vec![one],
            learn: vec![],
            remove: if n < 3 { vec![two] } else { vec![] },
            leave_by_hand: false,
        },
    };
    // Deposed leaders get the command, too.
    let is_for_all = action != AdminAction::Transfer;
    let nodes = if is_for_all { Selector::Named("server".to_owned()) } else { Selector::Leader };
    Action::Admin { nodes, command }
}

fn late_acks(at: Instant, setup: &ChaosSetup, rng: &mut Rng) -> [Step<Admin>; 4] {
    let kind = Some("AppendEntriesReply".to_owned());
    let hold = Direct {
        action: FilterAction::Hold,
        kind: kind.clone(),
        from: None,
        to: Some(Selector::Leader),
        count: Some(1),
        until: None,
    };
    let client = u16::try_from(rng.below(3)).expect("below three");
    let client = NodeId::new(setup.servers + client);
    let groups = vec![vec![Selector::Leader, Selector::Node(client)], vec![Selector::Rest]];
    let release = Release { kind, from: None, to: None, count: Some(1), drop: false };
    let cut_at = at + Duration::millis(rng.between(60, 160));
    let heal_at = cut_at + Duration::millis(rng.between(250, 450));
    [
        Step::at(at, Action::Direct(hold)),
        Step::at(cut_at, Action::Fault(Fault::Partition(Partition { groups }))),
        Step::at(heal_at, Action::Fault(Fault::Heal)),
        Step::at(heal_at, Action::Release(release)),
    ]
}

/// Two hundred operations of three clients.
fn operations(seed: u64, setup: &ChaosSetup) -> Vec<PlannedOperation> {
    let servers = setup.servers + setup.spares;
    // Use more reads where they bypass the log.
    let kinds = if setup.config.reads == Reads::Log { 3 } else { 6 };
    let mut rng = Rng::new(seed, RngPurpose::Workload, 0);
    let operation = |n: u16, rng: &mut Rng| {
        let key = if rng.below(2) == 0 { "x" } else { "y" }.parse().expect("a short key");
        match rng.below(kinds) {
            0 | 3.. => Operation::Read { key },
            1 => Operation::Write { key, value: i64::from(n) },
            2 => Operation::Increment { key },
        }
    };
    (0..200_u16)
        .map(|n| PlannedOperation {
            at: Instant::ZERO + Duration::millis(u64::from(n) * 45),
            client: NodeId::new(servers + n % 3),
            operation: operation(n, &mut rng),
        })
        .collect()
}

/// Runs the simulation.
pub(crate) fn run_chaos(seed: u64, setup: &ChaosSetup, mutant: Option<Mutant>) -> Outcome {
    Raft::execute(chaos_spec(seed, setup, mutant), None).0
}
