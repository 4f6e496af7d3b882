//! Describes the steps of a scenario.

use sim_engine::Interference;
use sim_engine::faults::CrashOf;

use super::step::{ActionFile, StepFile, WhenFile};

/// Describes when a step is executed.
pub fn when(step: &StepFile) -> String {
    let after = step.after.map(|after| format!("{after} after ")).unwrap_or_default();
    let only = match &step.only {
        Some(systems) => format!(" (only {})", systems.join(", ")),
        None => String::new(),
    };
    let words = match (&step.at, &step.when) {
        (Some(at), _) => format!("at {at}"),
        (None, None) if step.after.is_some() => format!("{after}that"),
        (None, None) => "then".to_owned(),
        (None, Some(when)) => {
            let before = step.before.map(|before| format!(" before {before}")).unwrap_or_default();
            format!("{after}{}{before}", condition(when))
        }
    };
    let names = step.bind.iter().map(|(name, whom)| format!(", {name} is {whom}"));
    format!("{words}{only}{}", names.collect::<String>())
}

/// Describes how long a step lasts and how often it is repeated.
pub fn lasting(step: &StepFile) -> String {
    let lasts = step.lasts.map(|lasts| format!(", for {lasts}")).unwrap_or_default();
    let repeat = step.repeat.map(|repeat| match repeat.every {
        Some(every) => format!(", {} times, every {every}", repeat.times),
        None => format!(", the first {} times", repeat.times),
    });
    format!("{lasts}{}", repeat.unwrap_or_default())
}

fn condition(when: &WhenFile) -> String {
    let times = |count: u32| {
        if count > 1 { format!(" for the {} time", ordinal(count)) } else { String::new() }
    };
    let at = |node: &Option<String>| node.as_deref().unwrap_or("a node").to_owned();
    match when {
        WhenFile::Fact { name, node, count } => {
            format!("{} emits {name}{}", at(node), times(*count))
        }
        WhenFile::Role { role, node, count } => {
            format!("{} becomes {role}{}", at(node), times(*count))
        }
        WhenFile::Delivered { kind, from, to, count } => {
            format!("{kind} from {} to {} is delivered{}", at(from), at(to), times(*count))
        }
    }
}

/// `2nd`.
fn ordinal(n: u32) -> String {
    let is_teen = (11..=13).contains(&(n % 100));
    let ending = match n % 10 {
        1 if !is_teen => "st",
        2 if !is_teen => "nd",
        3 if !is_teen => "rd",
        _ => "th",
    };
    format!("{n}{ending}")
}

/// Describes what a step does.
pub fn action(action: &ActionFile) -> String {
    let kind = action.kind();
    match action {
        ActionFile::Fault(fault) => fault.sentence(),
        ActionFile::Move(restart) => format!("{} with a new address", restart.fault().sentence()),
        ActionFile::Mark => kind.to_owned(),
        ActionFile::Client { client, operation } => format!("{client}: {operation}"),
        ActionFile::Admin { node, command } => format!("{node}: admin command {command}"),
        ActionFile::Hold(choose) | ActionFile::Drop(choose) | ActionFile::Deliver(choose) => {
            let what = chosen(choose.count, choose.kind.as_deref());
            let until = match choose.until {
                Some(sim_engine::HoldUntil::Return) => " until the receiver has its role again",
                Some(_) => " until the sender or the receiver changes",
                None => "",
            };
            format!("{kind} {what}{}{until}", ends(choose.from.clone(), choose.to.clone()))
        }
        ActionFile::Release(choose) => {
            let what = chosen(choose.count, choose.kind.as_deref());
            let end = if choose.drop { "drop held" } else { "release held" };
            format!("{end} {what}{}", ends(choose.from.clone(), choose.to.clone()))
        }
        ActionFile::Fire { node, timer } => format!("the {timer} timer of {node} fires"),
        ActionFile::Shorten { timer, min, max } => {
            format!("the {timer} timer lasts {min} to {max} from now on")
        }
        ActionFile::Intercept { node, skip, with } => intercepted(node, *skip, *with),
        ActionFile::Start { node } => format!("start {node}"),
    }
}

fn intercepted(node: &str, skip: u32, with: Interference) -> String {
    let next = if skip == 0 { "next".to_owned() } else { ordinal(skip.saturating_add(1)) };
    match with {
        Interference::Lose {} => format!("lose the {next} message that reaches {node}"),
        Interference::Hold { lasts } => {
            format!("hold the {next} message that reaches {node}, for {lasts}")
        }
        Interference::EarlyTimer { .. } => {
            format!("let a timer of {node} expire before the {next} message that reaches it")
        }
        Interference::LateTimer { by } => format!("postpone the {next} timer of {node} by {by}"),
        Interference::Crash { after, lasts, of, lost } => {
            let without =
                if lost == 0 { String::new() } else { format!(", without the first {lost}") };
            let what = match of {
                CrashOf::Machine => node.to_owned(),
                CrashOf::Process => format!("the process of {node}"),
            };
            let lasts = lasts.map(|lasts| format!(", for {lasts}")).unwrap_or_default();
            format!("crash {what} in its {next} step, after {after} of its effects{without}{lasts}")
        }
    }
}

/// ` from n1 to n2, n3`.
fn ends(from: Option<String>, to: Option<String>) -> String {
    let from = from.map(|from| format!(" from {from}")).unwrap_or_default();
    let to = to.map(|to| format!(" to {to}")).unwrap_or_default();
    format!("{from}{to}")
}

/// `the next 2 AppendEntries`.
fn chosen(count: Option<u32>, kind: Option<&str>) -> String {
    let kind = kind.unwrap_or("messages");
    match count {
        None => format!("every {kind}"),
        Some(1) => format!("the next {kind}"),
        Some(count) => format!("the next {count} {kind}"),
    }
}
