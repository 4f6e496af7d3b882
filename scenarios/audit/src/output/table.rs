//! The table for people: equivalent failures are one entry, and similar shards one line.

use reports::lang::translate;

use crate::effect::Loss;
use crate::{Audit, CaseResult, Row, words};

pub(super) const HEAD: [&str; 4] = ["failure", "group", "writes", "lost"];
/// A longer list of slots is cut.
const GROUP_MAX: usize = 32;

pub(super) struct Entry<'a> {
    pub(super) finding: &'a CaseResult,
    /// The targets of the equivalent failures.
    alike: Vec<String>,
}

/// The failures with an effect, the worst first.
pub(super) fn entries(audit: &Audit) -> Vec<Entry<'_>> {
    let harmful = audit.findings.iter().filter(|finding| !finding.worst().is_harmless());
    let harmful: Vec<&CaseResult> = harmful.collect();
    let classes =
        harmful.chunk_by(|one, next| (one.study, one.system) == (next.study, next.system));
    classes
        .map(|class| Entry {
            finding: class[0],
            alike: class[1..]
                .iter()
                .map(|other| other.failure.targets().replace(',', "+"))
                .collect(),
        })
        .collect()
}

/// The sentence on the failures that the table leaves out.
pub(super) fn rest(audit: &Audit) -> Option<String> {
    let harmless = audit.findings.iter().filter(|finding| finding.worst().is_harmless()).count();
    (harmless > 0)
        .then(|| format!("Writes are unaffected by {}.", super::counted(harmless, "other failure")))
}

pub(super) fn cut_group(group: &str) -> String {
    if group.chars().count() > GROUP_MAX {
        group.chars().take(GROUP_MAX).chain(['…']).collect()
    } else {
        group.to_owned()
    }
}

impl Entry<'_> {
    /// The cells below [`HEAD`], in the current language. Of several shards, a line has the worst.
    pub(super) fn lines(&self, has_ranges: bool) -> Vec<[String; 4]> {
        let class = |row: &Row| {
            let is_lossless = row.summary.loss == Loss::None;
            (row.summary.writes, row.lasts_as_long_as_fault, is_lossless, row.is_direct)
        };
        let translated = |text: String| translate(&text).into_owned();
        let mut failure = translated(self.finding.failure.to_string());
        let line = |rows: &[Row]| {
            let group = match rows {
                [row] => cut_group(&row.group),
                _ if failure.is_empty() => translated(format!("{} other shards", rows.len())),
                _ => translated(format!("{} shards", rows.len())),
            };
            let worst = &rows[0];
            let writes =
                if has_ranges { worst.writes_text_with_range() } else { worst.writes_text() };
            [std::mem::take(&mut failure), group, translated(writes), translated(worst.loss_text())]
        };
        self.finding.rows.chunk_by(|one, next| class(one) == class(next)).map(line).collect()
    }

    pub(super) fn remarks(&self) -> Vec<String> {
        let alike = (!self.alike.is_empty())
            .then(|| format!("the same for a failure of {}", words::some_of(&self.alike, 4)));
        self.finding.rows[0].why.lines.iter().cloned().chain(alike).collect()
    }

    /// The main reason, unless that is the failure itself.
    pub(super) fn reason(&self) -> Option<&str> {
        let main = self.finding.rows[0].why.main.as_deref();
        main.filter(|reason| *reason != self.finding.failure.to_string())
    }

    /// What follows the failure in a brief table: ` (or zk-2, zk-3)`, or nothing.
    pub(super) fn alternatives(&self) -> String {
        let words = match self.alike.len() {
            0 => return String::new(),
            1 | 2 if self.finding.failure.is_one_host_or_zone_down() => {
                format!("(or {})", self.alike.join(", "))
            }
            count => format!("(or {})", super::counted(count, "other")),
        };
        let words = translate(&words);
        // A full-width bracket has its own space.
        if words.starts_with('(') { format!(" {words}") } else { words.into_owned() }
    }
}
