//! An audit as JSON and as JUnit.

use std::collections::BTreeSet;

use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use serde::Serialize;
use serde_json::{Value, json};

use super::Output;
use super::hosts::Host;
use super::verdict::Proviso;
use crate::access::Barrier;
use crate::advice::Advice;
use crate::effect::{Loss, Percentiles, Writes};
use crate::{CaseResult, Row, worst_loss};

#[derive(Serialize)]
struct AuditJson<'a> {
    format: &'static str,
    passed: bool,
    undecided: bool,
    verdict: String,
    loss: String,
    remarks: Vec<String>,
    not_judged: &'a BTreeSet<String>,
    conditions: Vec<String>,
    warnings: Vec<String>,
    /// One of the results.
    worst_loss: Option<ResultJson<'a>>,
    hosts: Vec<Host<'a>>,
    barriers: Vec<Value>,
    already_stopped: &'a [String],
    results: Vec<ResultJson<'a>>,
    advice: Vec<Value>,
    advice_together: Option<Value>,
    assumed: Vec<String>,
    not_modeled: &'a BTreeSet<String>,
    versions: BTreeSet<String>,
    files_read: usize,
    files_skipped: usize,
    skipped: &'a [String],
}

#[derive(Serialize)]
struct ResultJson<'a> {
    fault: String,
    target: String,
    system: &'static str,
    group: &'a str,
    writes: Writes,
    lasts_as_long_as_fault: bool,
    accepted_again_ms: Option<Percentiles>,
    without_writes_ms: Option<Percentiles>,
    /// `None` if all unsaved writes are lost.
    lost_ms: Option<u64>,
    loses_all_unsaved: bool,
    /// `waits` if only the client without a timeout loses that much, or else `times-out`.
    losing_client: Option<&'static str>,
    /// As `lost_ms`, for the clients that time out.
    lost_with_timeout_ms: Option<u64>,
    /// The directive due to which writes stop.
    directive: Option<&'static str>,
    seeds: usize,
    passed: bool,
    reason: Option<&'a str>,
    why: String,
    command: String,
}

fn why(row: &Row) -> String {
    if row.summary.is_harmless() {
        "no write fails".to_owned()
    } else if row.why.lines.is_empty() {
        "the failure itself delays writes".to_owned()
    } else {
        row.why.lines.join("; ")
    }
}

fn lost_ms(loss: Loss) -> Option<u64> {
    match loss {
        Loss::None => Some(0),
        Loss::Of(time) => Some(time.as_millis()),
        Loss::AllUnsaved => None,
    }
}

fn advice_json(advice: &Advice) -> Value {
    let remedy = &advice.remedy;
    let set: Vec<String> = remedy.changes.iter().map(ToString::to_string).collect();
    json!({"change": remedy.title, "result": advice.result, "cost": remedy.cost, "set": set})
}

fn barrier_json(barrier: &Barrier) -> Value {
    json!({
        "from": barrier.from.to_string(), "to": barrier.to.to_string(),
        "directive": barrier.directive, "is_present": barrier.is_present,
        "why": barrier.sentence, "cure": barrier.cure,
    })
}

impl Output<'_> {
    pub(super) fn rows(&self) -> impl Iterator<Item = (&CaseResult, &Row)> {
        self.audit
            .findings
            .iter()
            .flat_map(|finding| finding.rows.iter().map(move |row| (finding, row)))
    }

    fn result<'r>(&self, finding: &CaseResult, row: &'r Row) -> ResultJson<'r> {
        let summary = &row.summary;
        let client = if summary.is_loss_of_waiting_client() { "waits" } else { "times-out" };
        ResultJson {
            fault: finding.failure.kind(),
            target: finding.failure.targets(),
            system: self.audit.setup.systems()[finding.system].kind.title(),
            group: &row.group,
            writes: summary.writes,
            lasts_as_long_as_fault: row.lasts_as_long_as_fault,
            accepted_again_ms: summary.accepted_again_ms,
            without_writes_ms: summary.without_writes_ms,
            lost_ms: lost_ms(summary.loss),
            loses_all_unsaved: summary.loss == Loss::AllUnsaved,
            losing_client: (summary.loss != Loss::None).then_some(client),
            lost_with_timeout_ms: lost_ms(summary.loss_with_timeout),
            directive: row.barrier.as_ref().map(|barrier| barrier.directive),
            seeds: self.audit.studies[finding.study].seeds,
            passed: self.breach(finding, row).is_none(),
            reason: row.why.main.as_deref(),
            why: why(row),
            command: self.command(finding),
        }
    }

    /// An object of the format `partitura-audit/1`.
    pub fn json(&self) -> String {
        let verdict = self.verdict();
        let audit = self.audit;
        let deployment = &audit.setup.deployment;
        let provisos = deployment.conditions.iter().map(Proviso::of);
        let together = audit.plan.together.as_ref().map(|together| {
            json!({"advice": together.taken, "result": together.result, "costs": together.costs})
        });
        let whole = AuditJson {
            format: "partitura-audit/1",
            passed: self.passes(),
            undecided: self.is_undecided(),
            verdict: verdict.statement,
            loss: verdict.loss,
            remarks: verdict.remarks,
            not_judged: &deployment.not_judged,
            conditions: provisos
                .map(|Proviso { clause, cure }| format!("{clause}; {cure}"))
                .collect(),
            warnings: audit.warnings(),
            worst_loss: worst_loss(&audit.findings).map(|(finding, row)| self.result(finding, row)),
            hosts: audit.hosts(),
            barriers: audit.setup.barriers.iter().flatten().map(barrier_json).collect(),
            already_stopped: &audit.already_stopped,
            results: self.rows().map(|(finding, row)| self.result(finding, row)).collect(),
            advice: audit.plan.advice.iter().map(advice_json).collect(),
            advice_together: together,
            assumed: audit.assumed(),
            not_modeled: &deployment.not_modeled,
            versions: audit.versions(),
            files_read: deployment.files_read,
            files_skipped: deployment.files_skipped.len(),
            skipped: &deployment.files_skipped,
        };
        serde_json::to_string_pretty(&whole).expect("all keys are strings") + "\n"
    }

    /// One case for each failure and group.
    pub fn junit(&self) -> String {
        let mut suite = TestSuite::new("audit");
        for (finding, row) in self.rows() {
            let mut status = TestCaseStatus::success();
            if let Some(breach) = self.breach(finding, row) {
                status = TestCaseStatus::non_success(NonSuccessKind::Failure);
                status.set_message(breach).set_description(format!(
                    "{}\n{}",
                    why(row),
                    self.command(finding)
                ));
            }
            let mut case = TestCase::new(finding.failure.to_string(), status);
            case.set_classname(row.group.clone());
            case.set_system_out(format!("writes {}", row.writes_text_with_range()));
            suite.add_test_case(case);
        }
        for group in &self.audit.already_stopped {
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
            status.set_message(format!("writes to {group} are already stopped"));
            let mut case = TestCase::new("no failure", status);
            case.set_classname(group.clone());
            suite.add_test_case(case);
        }
        if self.is_undecided() {
            let verdict = self.verdict();
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Error);
            status.set_message(verdict.statement).set_description(verdict.remarks.join("\n"));
            let mut case = TestCase::new("verdict", status);
            case.set_classname("audit");
            suite.add_test_case(case);
        }
        let mut report = Report::new("partitura");
        report.add_test_suite(suite);
        report.to_string().expect("writing to memory cannot fail")
    }
}
