//! Finds the steps of a scenario that did not do what they say.

use reports::findings::{Finding, Subject, Weight};
use reports::sweep::{MAY_BE_IDLE, MAY_MISS};
use sim_engine::Outcome;

use super::expectation::{Expectation, Line};
use crate::document::quoted;
use crate::run::incident::Refusal;

/// The actions whose effect the engine records for each step. That of others shows only later.
const IMMEDIATE: [&str; 10] = [
    "heal",
    "clear",
    "crash",
    "restart",
    "recover",
    "wipe-disk",
    "clear-disk",
    "resume",
    "clear-cpu",
    "clear-clock",
];

/// When the nodes of a protocol wait for their disks, if by default they do not.
const RARE_SYNCS: &[(&str, &str)] =
    &[("kafka", "a running broker waits for its log only with `flush.messages`")];

/// Adds the steps that were not executed or had no effect.
pub(super) fn judge_steps(
    expectation: &Expectation,
    outcome: &Outcome,
    refusals: &[Refusal],
    findings: &mut Vec<Finding>,
) {
    for line in own_lines(expectation, &outcome.steps_not_executed) {
        findings.push(idle_step(line, "was not executed"));
    }

    for line in own_lines(expectation, &outcome.steps_without_effect) {
        let what = if line.needs_leader {
            "had no effect: there was no leader at that time"
        } else if line.kind == "wipe-disk" {
            "had no effect: the node was running or its disk was empty; to erase a disk, `crash` \
             its node first"
        } else if matches!(line.kind, "drop" | "hold") {
            &format!("had no effect: no message matched it; {MAY_MISS}")
        } else {
            "had no effect"
        };
        findings.push(idle_step(line, what));
    }

    for refusal in refusals {
        let line = &expectation.lines()[refusal.step];
        let is_expected = expectation.expect.reaches.iter().any(|fact| fact == refusal.fact);
        if !line.may_miss && !is_expected {
            let mut finding = idle_step(line, &format!("had no effect: {}", refusal.why));

            // A file with expectations of its own may be about the refusal, so they decide.
            if expectation.has_own_expectations() {
                finding.subject = Subject::RefusedCommand;
                finding.weight = Weight::Counted;
            }
            findings.push(finding);
        }
    }

    for fault in &outcome.faults {
        if fault.injected > 0 && fault.effective == 0 && !IMMEDIATE.contains(&fault.kind) {
            findings.extend(idle_fault(expectation, fault.kind));
        }
    }
}

/// The lines of those steps that should have an effect. Random faults have no line.
fn own_lines<'e>(expectation: &'e Expectation, steps: &[u32]) -> Vec<&'e Line> {
    let indexes = steps.iter().filter_map(|step| usize::try_from(*step).ok());
    let lines = indexes.filter_map(|index| expectation.lines().get(index));
    lines.filter(|line| !line.may_miss).collect()
}

fn idle_step(line: &Line, what: &str) -> Finding {
    let step = line.name();
    let why = format!("`{step}` (`{}`) {what}", line.kind);
    Finding::new(Subject::IdleStep, &step, Weight::Missing, why).excused_if(line.may_be_forestalled)
}

/// The finding on the steps that inject a kind of fault which never took effect.
fn idle_fault(expectation: &Expectation, kind: &str) -> Option<Finding> {
    let lines = expectation.lines().iter().filter(|line| line.kind == kind && line.is_required());
    // One seed can spare all messages. A sweep still demands an effect in some seed.
    let is_by_chance = lines.clone().all(|line| line.is_by_chance);
    let steps: Vec<String> = lines.map(Line::name).collect();
    let steps: Vec<&str> = steps.iter().map(String::as_str).collect();
    let first = steps.first()?;

    let reason = why_without_effect(kind, expectation.protocol);
    let why =
        format!("the fault `{kind}` of {} did not take effect{reason}; {MAY_MISS}", quoted(&steps));
    let finding = Finding::new(Subject::Missed, first, Weight::Missing, why);
    Some(finding.excused_if(is_by_chance || MAY_BE_IDLE.contains(&kind)))
}

/// The end of the sentence about a fault without effect; empty if the reason is not known.
fn why_without_effect(fault: &str, protocol: &str) -> String {
    if fault != "slow-disk" {
        return String::new();
    }
    let rule = RARE_SYNCS.iter().find(|(name, _)| *name == protocol);
    let rule = rule.map(|(_, rule)| format!("; {rule}")).unwrap_or_default();
    format!(": no node waited for a slow sync{rule}")
}
