//! A text that is read, replaced and appended to. A log is a text of four bytes per element.

use std::borrow::Cow;

use super::arena::Arena;
use super::prefixes::{EMPTY, Prefixes};
use super::{Machine, Observation, State, describe_list, elements};
use crate::history::{Answer, Call, ClientHistory, ClientOperation, Model, Value, ValueId, to_u32};

/// The text of one key.
#[derive(Debug)]
pub(crate) struct Text {
    prefixes: Prefixes,
    steps: Vec<Step>,
    initial: State,
    is_log: bool,
}

#[derive(Clone, Copy, Debug)]
enum Step {
    /// With the position of its result among those of all reads.
    Equals(u32),
    Set(u32),
    Append(u32),
    /// A read without a response.
    Unanswered,
    Impossible,
}

impl Text {
    pub(crate) fn new(
        model: Model,
        history: &ClientHistory,
        operations: &[ClientOperation],
    ) -> Self {
        let is_log = model == Model::Log;
        let mut texts = Arena::new();
        let mut reads = Vec::new();
        let whole = |texts: &mut Arena<u8>, id: ValueId| {
            if !is_log {
                return Some(texts.intern(text_of(history.value_of(id)).as_bytes()));
            }
            let bytes = elements(history, id)?.into_iter().flat_map(u32::to_be_bytes);
            Some(texts.intern(&bytes.collect::<Vec<u8>>()))
        };
        let step = |operation: &ClientOperation| match (operation.call, operation.answer) {
            (Call::Read, Answer::Unknown) => Some(Step::Unanswered),
            (_, Answer::Refused) => None,
            (Call::Write(value), _) => whole(&mut texts, value).map(Step::Set),
            (Call::Append(value), _) if is_log => {
                Some(Step::Append(texts.intern(&value.0.to_be_bytes())))
            }
            (Call::Append(value), _) => whole(&mut texts, value).map(Step::Append),
            (Call::Read, Answer::Ok(value)) => {
                whole(&mut texts, value).inspect(|text| reads.push(*text)).map(Step::Equals)
            }
            (_, _) => None,
        };
        let steps = operations.iter().map(step).map(|step| step.unwrap_or(Step::Impossible));
        let mut steps: Vec<Step> = steps.collect();
        let first = whole(&mut texts, history.initial());
        let mut prefixes = Prefixes::new(texts, reads);
        for step in &mut steps {
            if let Step::Equals(text) = step {
                *text = prefixes.position(*text);
            }
        }
        let initial = first.map_or(EMPTY, |text| prefixes.extended(EMPTY, text));
        Self { prefixes, steps, initial, is_log }
    }
}

/// Splits a text into the operations that wrote its pieces. `pieces` is sorted, and none is a
/// prefix of another.
fn split_into_pieces(mut text: &[u8], pieces: &[(&[u8], u32)]) -> Option<Vec<u32>> {
    let mut found = Vec::new();
    while !text.is_empty() {
        // Only the last piece that is not greater than the text can be its prefix.
        let after = pieces.partition_point(|(piece, _)| *piece <= text);
        let (piece, at) = pieces[after.checked_sub(1)?];
        text = text.strip_prefix(piece)?;
        found.push(at);
    }
    Some(found)
}

/// Converts a value to text; nil is the empty text.
fn text_of(value: &Value) -> Cow<'_, str> {
    match value {
        Value::Nil => Cow::Borrowed(""),
        Value::Text(text) => Cow::Borrowed(text),
        Value::Bool(_) | Value::Int(_) | Value::List(_) | Value::Map(_) => {
            Cow::Owned(value.to_string())
        }
    }
}

impl Machine for Text {
    fn initial(&mut self) -> State {
        self.initial
    }

    fn step(&mut self, state: State, index: usize) -> Option<State> {
        match self.steps[index] {
            Step::Equals(read) => self.prefixes.equals(state, read).then_some(state),
            Step::Set(text) => Some(self.prefixes.extended(EMPTY, text)),
            Step::Append(more) => Some(self.prefixes.extended(state, more)),
            Step::Unanswered | Step::Impossible => None,
        }
    }

    fn has_lookahead(&self) -> bool {
        true
    }

    fn overwrites(&self, index: usize) -> bool {
        matches!(self.steps[index], Step::Set(_))
    }

    fn can_reach(&self, state: State, next_read: usize) -> bool {
        match self.steps[next_read] {
            Step::Equals(read) => self.prefixes.begins(state, read),
            Step::Set(_) | Step::Append(_) | Step::Unanswered | Step::Impossible => true,
        }
    }

    fn observations(&self) -> Option<Vec<Observation>> {
        if self.initial != EMPTY {
            return None;
        }
        let piece = |(at, step): (usize, &Step)| match step {
            Step::Set(text) | Step::Append(text) => {
                Some((self.prefixes.texts.get(*text), to_u32(at)))
            }
            Step::Equals(_) | Step::Unanswered | Step::Impossible => None,
        };
        let mut pieces: Vec<(&[u8], u32)> =
            self.steps.iter().enumerate().filter_map(piece).collect();
        pieces.sort_unstable();
        let is_empty = pieces.first().is_some_and(|(piece, _)| piece.is_empty());
        if is_empty || pieces.windows(2).any(|pair| pair[1].0.starts_with(pair[0].0)) {
            return None;
        }
        let observation = |step: &Step| match step {
            Step::Set(_) => Observation::Overwrites,
            Step::Append(_) => Observation::Appends,
            Step::Equals(read) => split_into_pieces(self.prefixes.read(*read), &pieces)
                .map_or(Observation::Impossible, Observation::Read),
            Step::Unanswered => Observation::Unknown,
            Step::Impossible => Observation::Impossible,
        };
        Some(self.steps.iter().map(observation).collect())
    }

    fn work(&self) -> u64 {
        self.prefixes.texts.work() + self.prefixes.states.work()
    }

    fn bytes(&self) -> usize {
        self.prefixes.texts.bytes() + self.prefixes.states.bytes()
    }

    fn describe(&self, history: &ClientHistory, state: State) -> String {
        let text = self.prefixes.text(state);
        if self.is_log {
            return describe_list(
                history,
                text.as_chunks().0.iter().copied().map(u32::from_be_bytes),
            );
        }
        format!("{:?}", String::from_utf8_lossy(&text))
    }
}
