//! Client operations, drawn from the seed as a list before the run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use sim_engine::{
    Chaos, Delay, Duration, Instant, Key, NodeId, Operation, PlannedOperation, Rng, RngPurpose,
    VecMap,
};

use super::custom;
use super::names::Names;
use super::own::{DrawnCommand, OwnDraws};
use crate::document::{Complaint, Path};
use crate::file::{
    ActionFile, DELETE, EpilogueFile, OPERATIONS_MAX, OperationAtFile, READ_BACK, ScenarioFile,
    WorkloadFile, delete,
};

/// The longest prefix of inserted keys: the rest of a key is its number.
pub(super) const PREFIX_MAX: usize = 7;

/// The operations of a scenario, listed and random ones.
#[derive(Clone, Debug)]
pub(crate) struct Workloads {
    loads: Vec<Workload>,
    /// The operations that the file lists.
    listed: Vec<PlannedOperation>,
    /// Values written by steps and listed operations. Drawn operations write other ones, so that
    /// each value is written once.
    taken: BTreeSet<i64>,
    own: Option<Arc<dyn OwnDraws>>,
}

#[derive(Clone, Debug)]
struct Workload {
    clients: Vec<NodeId>,
    from: Instant,
    until: Instant,
    every: Delay,
    keys: Vec<Key>,
    mix: Vec<(Kind, u64)>,
}

/// The kinds of operations in a mix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Read,
    Write,
    Cas,
    Append,
    Increment,
    Acquire,
    Release,
    Transfer,
    Delete,
    Insert,
    ReadLatest,
    ReadBack,
    /// The begin or the end of a transaction.
    Boundary(&'static str),
    /// One of [`custom::NAMES`].
    Custom(&'static str),
}

impl Kind {
    const ALL: [Self; 15] = [
        Self::Read,
        Self::Write,
        Self::Cas,
        Self::Append,
        Self::Increment,
        Self::Acquire,
        Self::Release,
        Self::Transfer,
        Self::Delete,
        Self::Insert,
        Self::ReadLatest,
        Self::ReadBack,
        Self::Boundary("begin"),
        Self::Boundary("commit"),
        Self::Boundary("abort"),
    ];

    /// The name in a mix.
    fn name(self, keys: (Key, Key)) -> &'static str {
        match self {
            Self::Delete => DELETE,
            Self::Insert => "insert",
            Self::ReadLatest => "read-latest",
            Self::ReadBack => READ_BACK,
            Self::Boundary(name) | Self::Custom(name) => name,
            _ => self.operation(keys, 1, 0).name(),
        }
    }

    /// The operation of this kind on these keys; `value` is unique.
    fn operation(self, (key, other): (Key, Key), value: i64, seen: i64) -> Operation {
        match self {
            Self::Custom(_) => unreachable!("custom operations are drawn"),
            Self::Read | Self::ReadLatest | Self::ReadBack => Operation::Read { key },
            Self::Write | Self::Insert => Operation::Write { key, value },
            Self::Cas => Operation::Cas { key, old: seen, new: value },
            Self::Append => Operation::Append { key, value },
            Self::Increment => Operation::Increment { key },
            Self::Acquire => Operation::Acquire { lock: key },
            Self::Release => Operation::Release { lock: key },
            Self::Transfer => Operation::Transfer { from: key, to: other, amount: 1 },
            Self::Delete => delete(key),
            Self::Boundary(word) => {
                let Ok(word) = word.to_owned().try_into() else { unreachable!("it is short") };
                Operation::Custom(word)
            }
        }
    }
}

/// A drawn operation before it gets its value.
struct Draft {
    at: Instant,
    client: NodeId,
    kind: Kind,
    keys: (Key, Key),
}

impl Workloads {
    /// Checks the workloads of a file against its nodes and its protocol.
    pub(crate) fn new(file: &ScenarioFile, names: &Names<'_>) -> Result<Self, Complaint> {
        let path = Path::root().key("workload");
        let load = |(index, load): (usize, &WorkloadFile)| {
            let until = Instant::ZERO + load.until.unwrap_or(file.duration);
            Workload::new(load, until, names, &path.index(index))
        };
        let loads: Vec<Workload> =
            file.workload.iter().enumerate().map(load).collect::<Result<_, _>>()?;
        let listed_n = u64::try_from(file.operations.len()).unwrap_or(u64::MAX);
        let n = loads.iter().fold(listed_n, |n, load| n.saturating_add(load.length()));
        if n > OPERATIONS_MAX {
            let what = format!("there can be at most {OPERATIONS_MAX} operations");
            return Err(Complaint::new(&path, what));
        }
        let listed = listed(&file.operations, names)?;
        let steps = file.steps.iter().flat_map(|step| written(&step.action));
        let taken = steps.chain(listed.iter().flat_map(|planned| values_of(&planned.operation)));
        let taken = taken.collect();
        Ok(Self { loads, listed, taken, own: None })
    }

    /// Checks the workload of an epilogue, whose times count from its start.
    pub(super) fn of_epilogue(file: &EpilogueFile, names: &Names<'_>) -> Result<Self, Complaint> {
        let path = Path::root().key("epilogue").key("workload");
        let mut loads = Vec::new();

        // The short form adds a workload to every script, and minimizing can remove all clients.
        let has_clients = names.node_list.iter().any(|(_, node)| node.is_client);
        if let Some(workload) = file.workload.as_ref().filter(|_| has_clients) {
            let until = Instant::ZERO + workload.until.unwrap_or(file.duration);
            loads.push(Workload::new(workload, until, names, &path)?);
        }

        if loads.iter().any(|load| load.length() > OPERATIONS_MAX) {
            let what = format!("there can be at most {OPERATIONS_MAX} operations");
            return Err(Complaint::new(&path, what));
        }
        Ok(Self { loads, listed: Vec::new(), taken: BTreeSet::new(), own: None })
    }

    pub(super) fn with_own(self, own: Option<Arc<dyn OwnDraws>>) -> Self {
        Self { own, ..self }
    }

    /// The random commands of one seed. A run without random faults has none.
    pub(super) fn commands(&self, seed: u64, chaos: Option<&Chaos>) -> Vec<DrawnCommand> {
        match (&self.own, chaos) {
            (Some(own), Some(chaos)) => own.commands(seed, chaos),
            _ => Vec::new(),
        }
    }

    /// The operations of one seed in a run that ends at `end`. A test of Rust code adds idle
    /// periods to those of a run with random faults.
    pub(super) fn draw_for(
        &self,
        seed: u64,
        chaos: Option<&Chaos>,
        end: Instant,
    ) -> Vec<PlannedOperation> {
        let mut operations = self.draw(seed);
        if let (Some(own), Some(chaos)) = (&self.own, chaos) {
            let mut drawn = operations.split_off(self.listed.len());
            own.add_idle_periods(seed, (chaos, end), &mut drawn);
            operations.append(&mut drawn);
        }
        operations
    }

    /// The operations of one seed: listed ones, then random ones in the order of time.
    pub(crate) fn draw(&self, seed: u64) -> Vec<PlannedOperation> {
        let mut rng: VecMap<NodeId, Rng> = VecMap::new();
        let mut drafts = Vec::new();
        for load in &self.loads {
            for client in &load.clients {
                let rng = rng
                    .entry(*client)
                    .or_insert_with(|| Rng::new(seed, RngPurpose::Workload, client.number()));
                load.draw(*client, rng, &mut drafts);
            }
        }
        drafts.sort_by_key(|draft| draft.at);
        let mut planned = self.listed.clone();
        planned.reserve(drafts.len());
        planned.extend(self.with_values(&drafts, seed));
        if let Some(own) = &self.own {
            own.replace_operations(seed, &mut planned[self.listed.len()..]);
        }
        planned
    }

    /// Adds the values, which increase with time: in a figure the larger one is newer.
    fn with_values(&self, drafts: &[Draft], seed: u64) -> impl Iterator<Item = PlannedOperation> {
        let mut rng = None;
        let mut value = 0;
        let mut newest: BTreeMap<Key, i64> = BTreeMap::new();
        let mut inserted: Vec<Key> = Vec::new();
        let mut read_back = 0;
        let mut latest: VecMap<NodeId, (i64, Key)> = VecMap::new();
        drafts.iter().filter_map(move |draft| {
            let mut key = draft.keys.0;
            let old = newest.get(&key).copied().unwrap_or(0);
            if matches!(draft.kind, Kind::Write | Kind::Cas | Kind::Append | Kind::Insert) {
                newest.insert(key, self.next_value(&mut value));
            }
            if draft.kind == Kind::Insert {
                key = format!("{key}{value}").parse().ok()?;
                inserted.push(key);
                latest.insert(draft.client, (value, key));
            } else if draft.kind == Kind::ReadLatest {
                let last =
                    latest.iter().max_by_key(|(client, it)| (**client != draft.client, it.0));
                key = last.map_or(key, |(_, (_, key))| *key);
            } else if draft.kind == Kind::ReadBack {
                key = *inserted.get(read_back)?;
                read_back += 1;
            }
            let operation = if let Kind::Custom(name) = draft.kind {
                let rng = rng.get_or_insert_with(|| Rng::new(seed, RngPurpose::Workload, u16::MAX));
                custom::draw(name, draft.keys, rng, |key| match key {
                    Some(key) => self.next_value(newest.entry(key).or_default()),
                    None => self.next_value(&mut value),
                })?
            } else {
                draft.kind.operation((key, draft.keys.1), value, old)
            };
            Some(PlannedOperation { at: draft.at, client: draft.client, operation })
        })
    }

    fn next_value(&self, value: &mut i64) -> i64 {
        *value += 1;
        while self.taken.contains(value) {
            *value += 1;
        }
        *value
    }
}

impl Workload {
    fn new(
        file: &WorkloadFile,
        until: Instant,
        names: &Names<'_>,
        path: &Path,
    ) -> Result<Self, Complaint> {
        let mut clients = BTreeSet::new();
        for text in &file.clients.0 {
            clients.extend(names.clients(text, &path.key("clients"))?);
        }
        if clients.is_empty() {
            return Err(Complaint::new(
                &path.key("clients"),
                "`clients` must name at least one client",
            ));
        }
        let keys = (file.keys[0], file.keys[file.keys.len() - 1]);
        let custom: &[&str] = if names.is_external() { &custom::NAMES } else { &[] };
        let mut mix = Vec::new();
        for (name, weight) in &file.mix {
            let path = path.key("mix").key(name);
            if let Some(name) = custom.iter().find(|known| *known == name) {
                mix.push((Kind::Custom(name), u64::from(*weight)));
                continue;
            }
            let known = Kind::ALL.iter().map(|kind| kind.name(keys)).chain(custom.iter().copied());
            let Some(kind) = Kind::ALL.into_iter().find(|kind| kind.name(keys) == name) else {
                return Err(Complaint::unknown(&path, "operation", name, known));
            };
            names.operation(&kind.operation(keys, 1, 0), &path)?;
            if kind == Kind::Insert && file.keys.iter().any(|key| key.as_str().len() > PREFIX_MAX) {
                let what = format!("`insert` requires `keys` of at most {PREFIX_MAX} bytes");
                return Err(Complaint::new(&path, what));
            }
            if kind == Kind::Transfer && keys.0 == keys.1 {
                return Err(Complaint::new(&path, "`transfer` requires at least two `keys`"));
            }
            mix.push((kind, u64::from(*weight)));
        }
        Ok(Self {
            clients: clients.into_iter().collect(),
            from: Instant::ZERO + file.from,
            until,
            every: file.every,
            keys: file.keys.clone(),
            mix,
        })
    }

    /// The approximate number of operations.
    fn length(&self) -> u64 {
        let mean = typical_delay(self.every).as_nanos();
        let clients = u64::try_from(self.clients.len()).unwrap_or(u64::MAX);
        let window = (self.until - self.from).as_nanos();
        window.checked_div(mean).map_or(u64::MAX, |n| n.saturating_mul(clients))
    }

    /// Draws the same numbers for each operation, so that `mix` does not change the times.
    fn draw(&self, client: NodeId, rng: &mut Rng, drafts: &mut Vec<Draft>) {
        let n_keys = u64::try_from(self.keys.len()).unwrap_or(u64::MAX);
        let total: u64 = self.mix.iter().map(|(_, weight)| weight).sum();
        let mut at = self.from + self.every.draw(rng);
        while at < self.until {
            let mut ticket = rng.below(total);
            let mut kind = self.mix[0].0;
            for (candidate, weight) in &self.mix {
                kind = *candidate;
                if ticket < *weight {
                    break;
                }
                ticket -= weight;
            }
            let first = rng.below(n_keys);
            let second = (first + 1 + rng.below(n_keys.max(2) - 1)) % n_keys;
            let key = |index: u64| self.keys[usize::try_from(index).unwrap_or(0)];
            drafts.push(Draft { at, client, kind, keys: (key(first), key(second)) });
            at = at + self.every.draw(rng);
        }
    }
}

/// The mean of a delay. For one with a long tail, this is less than the mean.
pub(super) fn typical_delay(delay: Delay) -> Duration {
    match delay {
        Delay::Fixed(length) => length,
        Delay::Uniform { min, max } => Duration::nanos(min.as_nanos().midpoint(max.as_nanos())),
        Delay::Exponential { min, mean } => min + mean,
        Delay::LogNormal { median: least, .. } | Delay::Pareto { min: least, .. } => least,
    }
}

/// The operations that a file lists.
fn listed(list: &[OperationAtFile], names: &Names<'_>) -> Result<Vec<PlannedOperation>, Complaint> {
    let path = Path::root().key("operations");
    let mut planned = Vec::new();
    for (index, OperationAtFile { at, client, operation }) in list.iter().enumerate() {
        let path = path.index(index);
        names.operation(operation, &path.key("operation"))?;
        for client in names.clients(client, &path.key("client"))? {
            let at = Instant::ZERO + *at;
            planned.push(PlannedOperation { at, client, operation: *operation });
        }
    }
    Ok(planned)
}

/// The values that an action writes.
fn written(action: &ActionFile) -> Vec<i64> {
    let ActionFile::Client { operation, .. } = action else { return Vec::new() };
    values_of(operation)
}

/// The values that an operation writes.
fn values_of(operation: &Operation) -> Vec<i64> {
    match operation {
        Operation::Write { value, .. } | Operation::Append { value, .. } => vec![*value],
        Operation::Cas { new, .. } => vec![*new],
        Operation::Custom(words) => custom::values(words.as_str()),
        Operation::Read { .. }
        | Operation::Increment { .. }
        | Operation::Acquire { .. }
        | Operation::Release { .. }
        | Operation::Transfer { .. } => Vec::new(),
    }
}
