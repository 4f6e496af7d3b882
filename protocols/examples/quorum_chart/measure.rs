//! Availability and stale reads of quorums, measured in simulated runs and by formula.

use std::collections::BTreeSet;

use protocols::quorum::{ClientSettings, QuorumConfig, QuorumNode, QuorumRole, Versions};
use sim_engine::faults::{Cut, Fault};
use sim_engine::{
    Action, Duration, Ending, Instant, NodeId, NodeList, NodeSpec, Operation, PlannedOperation,
    Reply, Rng, RngPurpose, Role, Selector, Simulation, Spec, Step,
};

/// A replica is up with this probability, in tenths.
pub(crate) const UP_TENTHS: u64 = 9;

/// A share: `count` of `of`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Share {
    /// How many.
    pub(crate) count: u64,
    /// Of how many.
    pub(crate) of: u64,
}

/// The sizes of quorums: N, W and R.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Sizes {
    /// The number of replicas.
    pub(crate) replicas: u64,
    /// The acknowledgments for a write.
    pub(crate) write: u64,
    /// The replies for a read.
    pub(crate) read: u64,
}

impl Sizes {
    /// The probability that at least `needed` replicas are up.
    pub(crate) fn expected_availability(self, needed: u64) -> Share {
        let down_tenths = 10 - UP_TENTHS;
        let case = |up: u64| {
            let up_power = power(UP_TENTHS, up);
            let down_power = power(down_tenths, self.replicas - up);
            choose(self.replicas, up) * up_power * down_power
        };
        Share { count: (needed..=self.replicas).map(case).sum(), of: power(10, self.replicas) }
    }

    /// The probability that R random replicas include none of the W with the last write.
    pub(crate) fn expected_stale_reads(self) -> Share {
        let without = self.replicas - self.write;
        Share { count: choose(without, self.read), of: choose(self.replicas, self.read) }
    }

    /// Runs a write and then a read with random replicas down. Returns how often each succeeded.
    pub(crate) fn measured_availability(self, runs: u64) -> [Share; 2] {
        let mut ok = [0, 0];
        for seed in 0..runs {
            let mut rng = Rng::new(seed, RngPurpose::Workload, 0);
            let mut spec = self.spec(seed);
            spec.late = self.nodes().filter(|_| rng.below(10) >= UP_TENTHS).collect();
            for (ok, ending) in ok.iter_mut().zip(endings(spec)) {
                *ok += u64::from(matches!(ending, Some(Ending::Ok(_))));
            }
        }
        ok.map(|count| Share { count, of: runs })
    }

    /// Runs a write that reaches W random replicas and then a read. Returns how often the read
    /// missed the write.
    pub(crate) fn measured_stale_reads(self, runs: u64) -> Share {
        let mut count = 0;
        for seed in 0..runs {
            let mut rng = Rng::new(seed, RngPurpose::Workload, 0);
            let mut missed: BTreeSet<NodeId> = BTreeSet::new();
            while u64::try_from(missed.len()).is_ok_and(|n| n < self.replicas - self.write) {
                missed.extend(self.nodes().nth(index(rng.below(self.replicas))));
            }
            let mut spec = self.spec(seed);
            if !missed.is_empty() {
                let to = missed.into_iter().map(Selector::Node).collect();
                let from = Some(vec![Selector::Node(self.client(0))]);
                let cut = Fault::Cut(Cut { from, to: Some(to), both: false });
                spec.steps.push(Step::at(Instant::ZERO, Action::Fault(cut)));
            }
            let is_stale = endings(spec).pop() == Some(Some(Ending::Ok(Reply::Value(None))));
            count += u64::from(is_stale);
        }
        Share { count, of: runs }
    }

    fn nodes(self) -> impl Iterator<Item = NodeId> {
        (0..u16::try_from(self.replicas).unwrap_or(u16::MAX)).map(NodeId::new)
    }

    /// The first client writes, the second one reads.
    fn client(self, n: u16) -> NodeId {
        NodeId::new(u16::try_from(self.replicas).unwrap_or(u16::MAX) + n)
    }

    fn spec(self, seed: u64) -> Spec<QuorumNode> {
        let replicas = self.nodes().map(|_| QuorumRole::Replica {});
        let clients = (0..2).map(|_| QuorumRole::Client(ClientSettings::default()));
        let node_spec = |(n, role): (u32, QuorumRole)| NodeSpec {
            name: format!("n{n}"),
            kind: role.kind().to_owned(),
            is_client: role.is_client(),
            role,
            place: None,
        };
        let node_list = NodeList::new((1..).zip(replicas.chain(clients)).map(node_spec).collect());
        let config = QuorumConfig {
            write_quorum: Some(self.write),
            read_quorum: Some(self.read),
            versions: Versions::Counted,
            client_retry: Duration::millis(50),
            client_give_up: Duration::millis(50),
            ..QuorumConfig::default()
        };
        let mut spec = Spec::new(seed, config, node_list, Duration::millis(150));
        let Ok(key) = "x".parse() else { return spec };
        let operation = |at, client, operation| PlannedOperation {
            at: Instant::ZERO + Duration::millis(at),
            client: self.client(client),
            operation,
        };
        spec.operations = vec![
            operation(1, 0, Operation::Write { key, value: 1 }),
            operation(60, 1, Operation::Read { key }),
        ];
        spec
    }
}

/// Runs the operations and returns their results.
fn endings(spec: Spec<QuorumNode>) -> Vec<Option<Ending>> {
    let (outcome, _) = Simulation::new(spec).run();
    let records = outcome.history.operations.into_iter();
    records.map(|record| record.ended.map(|ended| ended.ending)).collect()
}

fn index(n: u64) -> usize {
    usize::try_from(n).unwrap_or(usize::MAX)
}

fn power(base: u64, exponent: u64) -> u64 {
    (0..exponent).fold(1, |product, _| product * base)
}

/// The number of ways to choose `k` of `n`.
fn choose(n: u64, k: u64) -> u64 {
    if k > n { 0 } else { (0..k).fold(1, |ways, i| ways * (n - i) / (i + 1)) }
}
