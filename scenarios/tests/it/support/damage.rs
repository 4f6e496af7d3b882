//! Randomly changed scenario files of the catalog, for tests and an example.

use std::panic::{AssertUnwindSafe, catch_unwind};

use scenarios::registry::shipped;
use scenarios::{Scenario, catalog, prepare};
use serde_json::Value;
use sim_engine::{Rng, RngPurpose};

/// Texts that are inserted into a file.
const TOKENS: &[&str] = &[
    "{",
    "}",
    "[",
    "]",
    ",",
    ":",
    "\"",
    "\\",
    "null",
    "true",
    "{}",
    "[]",
    "\"\"",
    "-1",
    "0",
    "1",
    "1e400",
    "-0",
    "1.5",
    "65536",
    "4294967296",
    "18446744073709551615",
    "18446744073709551616",
    "\"leader\"",
    "\"n1\"",
    "\"rest\"",
    "\"all nodes\"",
    "\"the side with leader\"",
    "\"0ms\"",
    "\"18446744073709551615ns\"",
    "\"99999999999h\"",
    "\"-5ms\"",
    "\"100%\"",
    "\"\\ud800\"",
    "\"é\u{301}\u{0}\"",
    "\u{feff}",
    "//",
    "\n",
];

/// Values that replace others.
const VALUES: &[&str] = &[
    "null",
    "true",
    "{}",
    "[]",
    "[[]]",
    "\"\"",
    "\"leader\"",
    "\"n1\"",
    "\"rest\"",
    "0",
    "1",
    "-1",
    "2",
    "255",
    "65535",
    "65536",
    "4294967295",
    "1000000000",
    "18446744073709551615",
    "1.5",
    "1e300",
    "\"0ms\"",
    "\"1ns\"",
    "\"18446744073709551615ns\"",
    "\"213503982334601d\"",
    "\"5000h\"",
    "\"0%\"",
    "\"100%\"",
    "\"0.0001%\"",
    "\"x y\"",
    "\"é\"",
    "\"{old}\"",
    "\"a/b\"",
    "\"..\"",
    "{\"fixed\": \"0ms\"}",
    "{\"uniform\": {\"min\": \"9ms\", \"max\": \"1ms\"}}",
    "{\"crash\": {}}",
];

/// The result for one file.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    /// It is a valid scenario.
    Usable,
    /// It is rejected with this problem.
    Refused(String),
    /// It caused a panic.
    Panicked,
}

/// The changed file with this number.
pub(crate) fn file(number: u64) -> Vec<u8> {
    let mut rng = Rng::new(number, RngPurpose::Choice, 0);
    let base = pick(&mut rng, catalog::ALL).text;
    let changes = rng.between(1, 4);
    if rng.chance(350_000) {
        let mut bytes = base.as_bytes().to_vec();
        (0..changes).for_each(|_| change_bytes(&mut bytes, &mut rng));
        return bytes;
    }
    let mut value: Value = serde_json::from_str(base).unwrap_or_default();
    (0..changes).for_each(|_| change_value(&mut value, &mut rng));
    value.to_string().into_bytes()
}

/// Parses a file and prepares all systems of it and of its variants.
pub(crate) fn answer(bytes: &[u8]) -> Answer {
    let Ok(text) = std::str::from_utf8(bytes) else {
        return Answer::Refused("not UTF-8".to_owned());
    };
    let read = || -> Result<(), scenarios::Problem> {
        let scenario = shipped().parse("file.json", text)?;
        let variants =
            scenario.variants().into_iter().map(|name| scenario.clone().at_variant(name));
        let variants: Vec<Scenario> = variants.collect::<Result<_, _>>()?;
        for scenario in std::iter::once(&scenario).chain(&variants) {
            for system in scenario.systems() {
                prepare(scenario, system, None)?;
            }
        }
        Ok(())
    };
    match catch_unwind(AssertUnwindSafe(read)) {
        Ok(Ok(())) => Answer::Usable,
        Ok(Err(problem)) => Answer::Refused(problem.to_string()),
        Err(_) => Answer::Panicked,
    }
}

fn pick<'a, T>(rng: &mut Rng, all: &'a [T]) -> &'a T {
    &all[below(rng, all.len())]
}

/// A random index below `length`, which must not be 0.
fn below(rng: &mut Rng, length: usize) -> usize {
    usize::try_from(rng.below(u64::try_from(length).unwrap_or(u64::MAX))).unwrap_or(0)
}

fn change_bytes(bytes: &mut Vec<u8>, rng: &mut Rng) {
    if bytes.is_empty() {
        return;
    }
    let index = below(rng, bytes.len());
    let rest = below(rng, bytes.len() - index).min(1 + below(rng, 40));
    match rng.below(7) {
        0 => bytes[index] ^= 1 << rng.below(8),
        1 => bytes[index] = u8::try_from(rng.below(256)).unwrap_or(0),
        2 => drop(bytes.drain(index..index + rest)),
        3 => {
            let copy = bytes[index..index + rest].to_vec();
            let to = below(rng, bytes.len());
            bytes.splice(to..to, copy);
        }
        4 => bytes.truncate(index),
        5 => {
            let token = pick(rng, TOKENS).bytes();
            bytes.splice(index..index, token);
        }
        _ => {
            let token = pick(rng, TOKENS).bytes();
            bytes.splice(index..index + rest, token);
        }
    }
}

/// The number of values in a value, itself included.
fn count(value: &Value) -> usize {
    1 + match value {
        Value::Array(items) => items.iter().map(count).sum(),
        Value::Object(fields) => fields.values().map(count).sum(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => 0,
    }
}

/// The value with this number, in the order of the text.
fn nth(value: &mut Value, number: usize) -> Option<&mut Value> {
    if number == 0 {
        return Some(value);
    }
    let mut left = number - 1;
    let inner: Vec<&mut Value> = match value {
        Value::Array(items) => items.iter_mut().collect(),
        Value::Object(fields) => fields.values_mut().collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => Vec::new(),
    };
    for child in inner {
        let size = count(child);
        if left < size {
            return nth(child, left);
        }
        left -= size;
    }
    None
}

fn change_value(whole: &mut Value, rng: &mut Rng) {
    let size = count(whole);
    let other = below(rng, size);
    let other = nth(whole, other).cloned().unwrap_or_default();
    let Some(value) = nth(whole, below(rng, size)) else { return };
    match rng.below(6) {
        0 => *value = other,
        1 => {
            let text: &str = VALUES[below(rng, VALUES.len())];
            *value = serde_json::from_str(text).unwrap_or_default();
        }
        2 => change_inside(value, other, rng),
        3 => change_word(value, rng),
        4 => {
            if let Some(number) = value.as_u64() {
                let near = [0, number.wrapping_sub(1), number.saturating_add(1), number << 20];
                *value = Value::from(*pick(rng, &near));
            }
        }
        _ => repeat(value, rng),
    }
}

/// Removes, adds or renames an entry of a list or an object.
fn change_inside(value: &mut Value, other: Value, rng: &mut Rng) {
    match value {
        Value::Array(items) if !items.is_empty() && rng.chance(500_000) => {
            items.remove(below(rng, items.len()));
        }
        Value::Array(items) => items.insert(below(rng, items.len() + 1), other),
        Value::Object(fields) if !fields.is_empty() => {
            let keys: Vec<String> = fields.keys().cloned().collect();
            let taken = fields.remove(pick(rng, &keys)).unwrap_or_default();
            if rng.chance(500_000) {
                let words = ["nodes", "at", "when", "after", "lasts", "repeat", "only", "node", ""];
                fields.insert((*pick(rng, &words)).to_owned(), taken);
            }
        }
        Value::Object(_) | Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// Changes one character of a word.
fn change_word(value: &mut Value, rng: &mut Rng) {
    let Value::String(word) = value else { return };
    let mut characters: Vec<char> = word.chars().collect();
    let index = below(rng, characters.len() + 1);
    let character = *pick(rng, &['0', '9', '-', ' ', '%', '@', '{', '}', '"', 'é', '\u{0}', 's']);
    match rng.below(3) {
        0 => characters.insert(index, character),
        _ if index == characters.len() => {}
        1 => characters[index] = character,
        _ => drop(characters.remove(index)),
    }
    *word = characters.into_iter().collect();
}

/// Repeats an entry, a string or a level up to some thousand times.
fn repeat(value: &mut Value, rng: &mut Rng) {
    let times = 1 << rng.below(13);
    match value {
        Value::Array(items) if !items.is_empty() => {
            let item = pick(rng, items).clone();
            if count(&item) * times < 20_000 {
                items.extend(std::iter::repeat_n(item, times));
            }
        }
        Value::String(word) if word.len() < 64 => *word = word.repeat(times),
        Value::Object(_) if times < 200 => {
            for _ in 0..times {
                *value = Value::from(vec![value.take()]);
            }
        }
        Value::Array(_)
        | Value::Object(_)
        | Value::Null
        | Value::Bool(_)
        | Value::Number(_)
        | Value::String(_) => {}
    }
}
