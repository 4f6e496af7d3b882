//! A set. If it only grows, its reads determine an order without a search.

use super::tree::Trees;
use super::{Direct, Machine, State, describe_list, elements};
use crate::history::{Answer, Call, ClientHistory, ClientOperation, Value, index, to_u32};

/// A state is an array with one bit for each element that can be inserted.
#[derive(Debug)]
pub(super) struct Set {
    trees: Trees,
    /// The sorted value ids of these elements.
    members: Vec<u32>,
    initial: State,
    steps: Vec<Step>,
}

/// Elements are positions in `Set::members`.
#[derive(Clone, Debug)]
enum Step {
    Read {
        state: State,
        members: Vec<u32>,
    },
    Put {
        member: u32,
        is_in: bool,
    },
    Has {
        member: u32,
        is_in: bool,
    },
    /// A read without a response.
    Unanswered,
    Impossible,
}

impl Set {
    pub(super) fn new(history: &ClientHistory, operations: &[ClientOperation]) -> Self {
        let first = elements(history, history.initial()).unwrap_or_default();
        let mut members: Vec<u32> = operations.iter().map(|op| op.call.values()[0].0).collect();
        members.extend(&first);
        members.sort_unstable();
        members.dedup();
        let trees = Trees::new(members.len().div_ceil(32));
        let mut set = Self { trees, members, initial: 0, steps: Vec::new() };
        if let Some(Step::Read { state, .. }) = set.read(&first) {
            set.initial = state;
        }
        for operation in operations {
            let step = set.step_of(history, operation).unwrap_or(Step::Impossible);
            set.steps.push(step);
        }
        set
    }

    fn position(&self, value: u32) -> Option<u32> {
        self.members.binary_search(&value).ok().map(to_u32)
    }

    fn read(&mut self, values: &[u32]) -> Option<Step> {
        let positions = values.iter().map(|value| self.position(*value));
        let mut members: Vec<u32> = positions.collect::<Option<_>>()?;
        members.sort_unstable();
        members.dedup();
        let mut words = vec![0; members.last().map_or(0, |last| index(last / 32) + 1)];
        for member in &members {
            words[index(member / 32)] |= 1 << (member % 32);
        }
        Some(Step::Read { state: self.trees.of(words), members })
    }

    fn step_of(&mut self, history: &ClientHistory, operation: &ClientOperation) -> Option<Step> {
        let member = self.position(operation.call.values()[0].0)?;
        let is_in = matches!(operation.call, Call::Insert(_));
        match (operation.call, operation.answer) {
            (Call::Insert(_) | Call::Remove(_), Answer::Refused) => {
                Some(Step::Has { member, is_in })
            }
            (Call::Insert(_) | Call::Remove(_), _) => Some(Step::Put { member, is_in }),
            (Call::Read, Answer::Ok(value)) => self.read(&elements(history, value)?),
            (Call::Contains(_), Answer::Ok(value)) => match history.value_of(value) {
                Value::Bool(is_in) => Some(Step::Has { member, is_in: *is_in }),
                _ => None,
            },
            (_, Answer::Unknown) => Some(Step::Unanswered),
            (_, _) => None,
        }
    }

    fn has(&self, state: State, member: u32) -> bool {
        self.trees.get(state, index(member / 32)) & (1 << (member % 32)) != 0
    }

    /// Gives each operation its earliest possible time, and sorts by it. The reads of a growing set
    /// are ordered by size, and an insertion lies between the last read without its element and the
    /// first one with it.
    fn order_of_growth(&self, operations: &[ClientOperation]) -> Option<Vec<u32>> {
        let mut reads = Vec::new();
        let mut earliest: Vec<Option<usize>> = vec![None; self.members.len()];
        for (at, step) in self.steps.iter().enumerate() {
            match step {
                Step::Read { members, .. } => reads.push((at, members)),
                Step::Put { member, .. } => {
                    let known = earliest[index(*member)].get_or_insert(at);
                    if operations[at].invoked < operations[*known].invoked {
                        *known = at;
                    }
                }
                Step::Impossible => return None,
                Step::Has { .. } | Step::Unanswered => {}
            }
        }
        reads.sort_by_key(|(at, members)| (members.len(), operations[*at].invoked));
        let mut first_read = vec![reads.len(); self.members.len()];
        let mut points = Vec::new();
        let mut now = 0;
        let mut seen = 0;
        for (rank, (at, members)) in reads.iter().enumerate() {
            for member in members.iter().map(|member| index(*member)) {
                if first_read[member] > rank {
                    first_read[member] = rank;
                    now = now.max(operations[earliest[member]?].invoked);
                    seen += 1;
                }
            }
            now = now.max(operations[*at].invoked);
            if seen != members.len() || now > operations[*at].ended {
                return None;
            }
            points.push((now, 2 * rank + 1, *at));
        }
        for (at, (step, operation)) in self.steps.iter().zip(operations).enumerate() {
            let Step::Put { member, .. } = step else { continue };
            let rank = first_read[index(*member)];
            let after = rank.checked_sub(1).map_or(0, |before| points[before].0);
            let point = operation.invoked.max(after);
            let is_open = operation.answer == Answer::Unknown;
            if !is_open && point > operation.ended {
                return None;
            }
            if !is_open || (rank < reads.len() && earliest[index(*member)] == Some(at)) {
                points.push((point, 2 * rank, at));
            }
        }
        points.sort_unstable();
        Some(points.into_iter().map(|(.., at)| to_u32(at)).collect())
    }
}

impl Machine for Set {
    fn initial(&mut self) -> State {
        self.initial
    }

    fn step(&mut self, state: State, at: usize) -> Option<State> {
        match self.steps[at] {
            Step::Read { state: read, .. } => (state == read).then_some(state),
            Step::Has { member, is_in } => (self.has(state, member) == is_in).then_some(state),
            Step::Put { member, is_in } if self.has(state, member) == is_in => Some(state),
            Step::Put { member, .. } => {
                let word = self.trees.get(state, index(member / 32)) ^ (1 << (member % 32));
                Some(self.trees.with(state, index(member / 32), word))
            }
            Step::Unanswered | Step::Impossible => None,
        }
    }

    fn direct(&self, operations: &[ClientOperation]) -> Option<Direct> {
        let is_other =
            |step: &Step| matches!(step, Step::Has { .. } | Step::Put { is_in: false, .. });
        if self.initial != super::tree::ZEROS || self.steps.iter().any(is_other) {
            return None;
        }
        Some(self.order_of_growth(operations).map_or(Direct::NoOrder, Direct::Order))
    }

    fn work(&self) -> u64 {
        self.trees.nodes.work()
    }

    fn bytes(&self) -> usize {
        self.trees.nodes.bytes()
    }

    fn describe(&self, history: &ClientHistory, state: State) -> String {
        let present = (0..).zip(&self.members).filter(|(member, _)| self.has(state, *member));
        describe_list(history, present.map(|(_, value)| *value))
    }
}

#[cfg(test)]
mod tests {
    use sim_engine::{Rng, RngPurpose};

    use super::*;
    use crate::history::{Model, ValueId};
    use crate::search::{Progress, Search};

    fn random(seed: u64) -> ClientHistory {
        let mut rng = Rng::new(seed, RngPurpose::Workload, 5);
        let mut history = ClientHistory::default();
        let key = history.key("x");
        let values = [0, 1, 2].map(|n| history.value(n));
        for process in 0..=rng.below(7) {
            let invoked = rng.below(12);
            let ended = invoked + rng.below(6);
            let (call, answer) = if rng.below(3) == 0 {
                let elements = (0..3).filter(|_| rng.below(2) == 0).map(Value::Int).collect();
                (Call::Read, Answer::Ok(history.value(Value::List(elements))))
            } else {
                let call = Call::Insert(values[usize::try_from(rng.below(3)).unwrap()]);
                (call, if rng.below(4) == 0 { Answer::Unknown } else { Answer::Ok(ValueId::NIL) })
            };
            history.push(process, key, call, (invoked, ended, answer));
        }
        history.operations.sort_by_key(|operation| operation.invoked);
        history
    }

    #[test]
    fn the_direct_verdict_equals_that_of_a_search() {
        let mut legal = 0;
        let mut illegal = 0;
        for seed in 0..20_000 {
            let history = random(seed);
            let sources: Vec<u32> = (0..to_u32(history.operations.len())).collect();
            let start = || Search::new(Model::Set, &history, &history.operations, &sources);
            // Few enough steps that the search does not use the shortcut.
            let searched = start().advance(&mut 250);
            if searched != Progress::Undecided {
                assert_eq!(start().decide_without_search(), Some(searched), "seed {seed}");
                *(if searched == Progress::Legal { &mut legal } else { &mut illegal }) += 1;
            }
        }
        assert!(legal > 2_000 && illegal > 2_000, "{legal} legal, {illegal} illegal");
    }
}
