//! An audit as JSON and as JUnit.

use std::collections::BTreeSet;

use quick_junit::{NonSuccessKind, Report, TestCase, TestCaseStatus, TestSuite};
use serde::Serialize;
use serde_json::{Value, json};

use super::{Output, conditions_text};
use crate::audit::effect::{Loss, Percentiles, Writes};
use crate::audit::{Finding, Row};

#[derive(Serialize)]
struct AuditJson<'a> {
    format: &'static str,
    passed: bool,
    conditions: Vec<String>,
    already_stopped: &'a [String],
    results: Vec<ResultJson<'a>>,
    advice: Vec<Value>,
    assumed: Vec<String>,
    not_modeled: &'a BTreeSet<String>,
    versions: BTreeSet<String>,
    files_read: usize,
    files_skipped: usize,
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
    seeds: usize,
    passed: bool,
    why: String,
    command: String,
}

fn why(row: &Row) -> String {
    if row.summary.is_harmless() {
        "no write fails".to_owned()
    } else if row.why.is_empty() {
        "the failure itself delays writes".to_owned()
    } else {
        row.why.join("; ")
    }
}

impl Output<'_> {
    fn rows(&self) -> impl Iterator<Item = (&Finding, &Row)> {
        self.audit
            .findings
            .iter()
            .flat_map(|finding| finding.rows.iter().map(move |row| (finding, row)))
    }

    pub(crate) fn json(&self) -> String {
        let audit = self.audit;
        let results = self.rows().map(|(finding, row)| ResultJson {
            fault: finding.failure.kind(),
            target: finding.failure.targets(),
            system: audit.deployment.systems[finding.system].kind.title(),
            group: &row.group,
            writes: row.summary.writes,
            lasts_as_long_as_fault: row.lasts_as_long_as_fault,
            accepted_again_ms: row.summary.accepted_again_ms,
            without_writes_ms: row.summary.without_writes_ms,
            lost_ms: match row.summary.loss {
                Loss::None => Some(0),
                Loss::Of(time) => Some(time.as_millis()),
                Loss::AllUnsaved => None,
            },
            loses_all_unsaved: row.summary.loss == Loss::AllUnsaved,
            seeds: audit.studies[finding.study].seeds,
            passed: self.breach(finding, row).is_none(),
            why: why(row),
            command: self.command(finding),
        });
        let advice = audit.advice.iter().map(|advice| {
            let remedy = &advice.remedy;
            let set: Vec<String> = remedy.changes.iter().map(ToString::to_string).collect();
            json!({
                "change": remedy.title, "result": advice.result, "cost": remedy.cost, "set": set,
            })
        });
        let whole = AuditJson {
            format: "partitura-audit/1",
            passed: self.passes(),
            conditions: audit.deployment.conditions.chunks(1).filter_map(conditions_text).collect(),
            already_stopped: &audit.already_stopped,
            results: results.collect(),
            advice: advice.collect(),
            assumed: audit.assumed(),
            not_modeled: &audit.deployment.not_modeled,
            versions: audit.versions(),
            files_read: audit.deployment.files_read,
            files_skipped: audit.deployment.files_skipped,
        };
        serde_json::to_string_pretty(&whole).expect("all keys are strings") + "\n"
    }

    /// One case for each failure and group.
    pub(crate) fn junit(&self) -> String {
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
            case.set_system_out(format!("writes {}", row.writes_text()));
            suite.add_test_case(case);
        }
        let mut report = Report::new("partitura");
        report.add_test_suite(suite);
        report.to_string().expect("writing to memory cannot fail")
    }
}
