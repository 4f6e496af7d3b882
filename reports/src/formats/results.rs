//! The results of the invariants in the terminal report of a run.

use crate::findings::{Subject, Weight, acceptance_sentence};
use sim_engine::{InvariantResult, Status, ViolationRecord};

use super::terminal::{Style, Writer};
use crate::lang::lists::{names_or_number, unchecked};
use crate::lang::{columns, fragment, invariant_title, invariant_titles, pad, padded};
use crate::preset::Detail;
use crate::report::Report;
use crate::sort::Sort;
use crate::sweep::late_sentence;
use crate::words;

/// A longer message of a violation is complete only with `--detail full`.
const WHY_MAX: usize = 320;
/// The column after the sign and the word of a result.
const INDENT: usize = 19;
/// Further violations mostly follow from the first ones, and are only named.
const EXPLAINED_MAX: usize = 3;

/// How a result is marked.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Mark(char, &'static str, Style);

const HELD: Mark = Mark('✓', "held", Style::Good);
const LATE: Mark = Mark('!', "held", Style::Unsure);
const FAILING: Mark = Mark('✕', "violated", Style::Bad);
const ALLOWED: Mark = Mark('!', "violated", Style::Unsure);
const KNOWN_LIMIT: Mark = Mark('!', "known limit", Style::Unsure);
const NOT_CHECKED: Mark = Mark('–', "not checked", Style::Dim);

fn mark_of_violation(report: &Report, name: &str, violation: &ViolationRecord) -> Mark {
    let is_given_up = report.finding_on(name).is_some_and(|finding| finding.setting.is_some());
    if report.is_failed_by(name) {
        FAILING
    } else if violation.exemption.is_some() && !is_given_up {
        KNOWN_LIMIT
    } else if report.subject.as_deref() == Some(name) {
        FAILING
    } else {
        ALLOWED
    }
}

fn with_status(report: &Report, status: Status) -> impl Iterator<Item = &InvariantResult> {
    report.outcome.invariants.iter().filter(move |result| result.status() == status)
}

impl Writer {
    fn marked(&self, Mark(sign, word, style): Mark) -> String {
        format!("  {}  ", self.paint(style, &format!("{sign} {}", padded(word, 13))))
    }

    /// The invariants that held, in one line.
    pub(super) fn held(&mut self, report: &Report) {
        let names: Vec<&str> = with_status(report, Status::Held).map(|it| it.name).collect();
        if !names.is_empty() {
            self.wrapped(&self.marked(HELD), INDENT, &fragment(names_or_number(&names, INDENT)));
        }
    }

    pub(super) fn invariants(&mut self, report: &Report) {
        if report.outcome.invariants.is_empty() {
            return;
        }
        self.line("");
        if report.detail == Detail::Full {
            self.each_invariant(report);
        } else {
            self.held(report);
            self.violations(report);
            self.hint(report);
            self.not_checked(report);
        }
        self.late_recoveries(report);
        self.other_expectations(report);
    }

    /// The liveness properties that have missed the time limit of the file, and held afterwards.
    fn late_recoveries(&mut self, report: &Report) {
        for result in with_status(report, Status::Held) {
            let name = result.name;
            let Some(overtime) = result.overtime else { continue };
            // If the file insists on the limit, this stands among its unmet expectations.
            if report.findings.iter().any(|it| it.name == name && it.weight != Weight::Counted) {
                continue;
            }

            let text = words::spoken(&late_sentence(name, overtime));
            self.wrapped(&self.marked(LATE), INDENT, &text);
        }
    }

    /// A violation in a script is often what its author wants to show.
    fn hint(&mut self, report: &Report) {
        if report.unexpected_violation().is_some() && report.is_own_incident() {
            let hint =
                format!("`--rows` shows its causes; {}", acceptance_sentence(&report.findings));
            self.wrapped(&" ".repeat(INDENT), INDENT, &hint);
        }
    }

    fn each_invariant(&mut self, report: &Report) {
        let all = report.outcome.invariants.iter();
        let listed = all.filter(|result| result.status() != Status::NotExercised);
        let widths = listed.clone().map(|result| columns(&invariant_title(result.name)));
        let width = widths.max().unwrap_or(0);
        for result in listed {
            if let Some(violation) = &result.violation {
                self.violation(report, result.name, violation, width);
                continue;
            }
            let mark = match result.status() {
                Status::Undecided => Mark('?', "undecided", Style::Unsure),
                Status::Suspended => Mark('–', "suspended", Style::Unsure),
                Status::Held | Status::Violated | Status::NotExercised => HELD,
            };
            let head =
                format!("{}{}  ", self.marked(mark), pad(&invariant_title(result.name), width));
            let mut clauses = vec![report.short(result.name)];
            clauses.extend(result.suspended.clone());
            self.wrapped(&head, INDENT + width + 2, &clauses.join("; "));
        }
        let idle: Vec<&str> = with_status(report, Status::NotExercised).map(|it| it.name).collect();
        if !idle.is_empty() {
            let head = self.marked(Mark('–', "not exercised", Style::Dim));
            self.wrapped(&head, INDENT, &fragment(invariant_titles(&idle)));
        }
    }

    /// Those that fail the run come first.
    fn violations(&mut self, report: &Report) {
        let results = report.outcome.invariants.iter();
        let all = results.filter_map(|it| Some((it.name, it.violation.as_ref()?)));
        let mut all: Vec<_> =
            all.map(|(name, it)| (name, it, mark_of_violation(report, name, it))).collect();
        all.order_by(|(_, violation, mark)| (*mark != FAILING, violation.event));
        // A single one takes no more room with its message.
        let explained = if all.len() > EXPLAINED_MAX + 1 { EXPLAINED_MAX } else { all.len() };
        let (first, others) = all.split_at(explained);
        let width = first.iter().map(|(name, ..)| columns(&invariant_title(name))).max();
        for (name, violation, _) in first {
            self.violation(report, name, violation, width.unwrap_or(0));
        }
        for mark in [FAILING, ALLOWED, KNOWN_LIMIT] {
            let names: Vec<&str> = others.iter().filter(|it| it.2 == mark).map(|it| it.0).collect();
            if !names.is_empty() {
                self.wrapped(&self.marked(mark), INDENT, &fragment(invariant_titles(&names)));
            }
        }
    }

    /// One entry for each reason.
    fn not_checked(&mut self, report: &Report) {
        let mut groups: Vec<(&str, Vec<&str>)> = Vec::new();
        for result in &report.outcome.invariants {
            let reason = match result.status() {
                Status::Held | Status::Violated => continue,
                Status::NotExercised => "no event triggered a check",
                Status::Undecided => "the check did not end",
                Status::Suspended => result.suspended.as_deref().unwrap_or_default(),
            };
            match groups.iter_mut().find(|(own, _)| *own == reason) {
                Some((_, names)) => names.push(result.name),
                None => groups.push((reason, vec![result.name])),
            }
        }
        for (reason, names) in groups {
            let text = unchecked(&names, &words::spoken(reason), INDENT);
            self.wrapped(&self.marked(NOT_CHECKED), INDENT, &text);
        }
    }

    /// What is unmet besides the violations, without the reasons that stand above.
    fn other_expectations(&mut self, report: &Report) {
        let mark = if report.is_undecided() {
            Mark('?', "undecided", Style::Unsure)
        } else {
            Mark('✕', "not met", Style::Bad)
        };
        for finding in report.findings.iter().filter(|it| it.weight != Weight::Counted) {
            let text = match finding.subject {
                Subject::Violation => continue,
                Subject::NotChecked | Subject::Unrecovered => {
                    format!("`{}` was not checked", finding.name)
                }
                _ => words::spoken(&finding.why),
            };
            self.wrapped(&self.marked(mark), INDENT, &text);
        }
    }

    /// Writes a violation, and its evidence below. `width` is that of the column of names.
    fn violation(&mut self, report: &Report, name: &str, found: &ViolationRecord, width: usize) {
        let is_full = report.detail == Detail::Full;
        let mark = mark_of_violation(report, name, found);
        let head = format!("{}{}  ", self.marked(mark), pad(&invariant_title(name), width));
        let indent = INDENT + width + 2;
        let why = match found.why.as_str() {
            why if is_full => why.to_owned(),
            why if why.len() <= WHY_MAX => words::spoken(why),
            why => words::spoken(&words::first_clauses(why)),
        };
        let at = words::moment(found.at);
        let is_headline = report.headline_clause() == Some(found.why.as_str());
        let text = if is_headline { format!("at {at}") } else { format!("at {at}: {why}") };
        self.wrapped(&head, indent, &text);
        let events: Vec<_> = found.witness.iter().map(ToString::to_string).collect();
        if !events.is_empty() && is_full {
            let events = format!("witnesses: events {}", events.join(", "));
            self.wrapped(&" ".repeat(indent), indent, &events);
        }
        if let Some(setting) = report.finding_on(name).and_then(|finding| finding.setting.clone()) {
            self.wrapped(&" ".repeat(INDENT), INDENT, &setting);
        } else if let Some(reason) = found.exemption {
            self.wrapped(&" ".repeat(INDENT), INDENT, &format!("known limit: {reason}"));
        }
    }
}
