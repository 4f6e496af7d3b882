//! The checks of a step that do not depend on a protocol: its times, and fields that exclude each
//! other.

use sim_engine::faults::Recover;
use sim_engine::{Duration, Fault, Interference};

use super::rules::{Checked, before_end, check_length, check_span, ends_in_time};
use crate::document::{Complaint, Path};
use crate::file::{ActionFile, REPEATS_MAX, SpanFile, StepFile};

pub(super) fn check_step(step: &StepFile, end: Duration, systems: &[&str], path: &Path) -> Checked {
    if let Some(at) = step.at {
        before_end(at, end, &path.key("at"))?;
        if step.when.is_some() {
            let what = "use only one of `at` and `when`";
            return Err(Complaint::new(&path.key("when"), what));
        }
        if step.after.is_some() {
            let what = "use only one of `at` and `after`";
            return Err(Complaint::new(&path.key("after"), what));
        }
    }
    if let Some(after) = step.after {
        before_end(after, end, &path.key("after"))?;
    }
    if let Some(before) = step.before {
        let path = path.key("before");
        if step.when.is_none() {
            return Err(Complaint::new(&path, "`before` requires `when`"));
        }
        if before == Duration::ZERO {
            return Err(Complaint::new(&path, "`before` must be greater than 0"));
        }
    }
    check_lasting(step, end, path)?;
    if let ActionFile::Shorten { min, max, .. } = step.action {
        let path = path.key("do").key("shorten");
        check_span(SpanFile { min, max }, &path)?;
        if min == Duration::ZERO {
            return Err(Complaint::new(&path.key("min"), "`min` must be greater than 0"));
        }
    }
    if let ActionFile::Drop(choose) | ActionFile::Deliver(choose) = &step.action
        && choose.until.is_some()
    {
        let path = path.key("do").key(step.action.kind()).key("until");
        return Err(Complaint::new(&path, "only `hold` has the field `until`"));
    }
    if let ActionFile::Intercept { with, .. } = step.action {
        check_interception(step, with, path)?;
    }
    for (index, name) in step.only.iter().flatten().enumerate() {
        if !systems.contains(&name.as_str()) {
            let path = path.key("only").index(index);
            return Err(Complaint::unknown(&path, "system", name, systems.iter().copied()));
        }
    }
    if step.only.as_ref().is_some_and(Vec::is_empty) {
        return Err(Complaint::new(&path.key("only"), "`only` must name at least one system"));
    }
    Ok(())
}

fn check_interception(step: &StepFile, with: Interference, path: &Path) -> Checked {
    if step.at.is_none() || step.repeat.is_some() {
        return Err(Complaint::new(path, "`intercept` requires `at`, and has no `repeat`"));
    }
    let path = path.key("do").key("intercept").key("with");
    match with {
        Interference::LateTimer { by: Duration::ZERO } => {
            Err(Complaint::new(&path, "`by` must be greater than 0"))
        }
        Interference::Crash { after, lost: lost @ 1.., .. } if lost >= after => {
            let what = format!("`lost` must be less than `after`, {after}; found {lost}");
            Err(Complaint::new(&path, what))
        }
        Interference::Hold { lasts }
        | Interference::LateTimer { by: lasts }
        | Interference::Crash { lasts: Some(lasts), .. } => check_length(lasts, &path),
        Interference::Lose {} | Interference::EarlyTimer { .. } | Interference::Crash { .. } => {
            Ok(())
        }
    }
}

/// Checks `lasts`, `within` and `repeat`.
fn check_lasting(step: &StepFile, end: Duration, path: &Path) -> Checked {
    let first = step.at.or(step.after).unwrap_or(Duration::ZERO);
    if let Some(lasts) = step.lasts {
        let path = path.key("lasts");
        if lasts == Duration::ZERO {
            return Err(Complaint::new(&path, "`lasts` must be greater than 0"));
        }
        ends_in_time(first + lasts, end, &path)?;
    }
    if let ActionFile::Fault(Fault::Recover(Recover { within: Some(within), .. })) = &step.action {
        let path = path.key("do").key("recover").key("within");
        if *within == Duration::ZERO {
            return Err(Complaint::new(&path, "`within` must be greater than 0"));
        }
        ends_in_time(first + *within, end, &path)?;
    }
    let Some(repeat) = step.repeat else { return Ok(()) };
    let path = path.key("repeat");
    if !(2..=REPEATS_MAX).contains(&repeat.times) {
        let what = format!("`times` must be between 2 and {REPEATS_MAX}; found {}", repeat.times);
        return Err(Complaint::new(&path.key("times"), what));
    }
    let Some(every) = repeat.every else {
        if step.when.is_some() {
            return Ok(());
        }
        return Err(Complaint::new(&path, "`repeat` requires `every` or `when`"));
    };
    let path = path.key("every");
    if every == Duration::ZERO {
        return Err(Complaint::new(&path, "`every` must be greater than 0"));
    }
    if let Some(lasts) = step.lasts.filter(|lasts| *lasts >= every) {
        let what = format!("`every` must be greater than `lasts`, {lasts}; found {every}");
        return Err(Complaint::new(&path, what));
    }
    let last = first + every.times(u64::from(repeat.times) - 1);
    ends_in_time(last, end, &path)
}
