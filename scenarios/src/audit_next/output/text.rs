//! An audit for a terminal.

use reports::lang::{columns, padded, wrap_columns};

use super::Output;
use super::table::{self, Entry, HEAD};

const ENTRIES_MAX: usize = 12;
const WIDTH: usize = 100;

impl Output<'_> {
    pub(crate) fn text(&self) -> String {
        let mut lines = vec![self.audit.headline(), String::new()];
        lines.extend(self.table());
        if !self.audit.advice.is_empty() {
            lines.push("\nAdvice, each change simulated alone".to_owned());
        }
        for advice in &self.audit.advice {
            lines.extend(hanging("  ", &advice.sentences(), 6));
            lines.push(format!("      {}", advice.options()));
        }
        lines.push(String::new());
        for (mut heading, notes) in self.audit.notes() {
            for note in notes {
                lines.extend(hanging(&format!("  {:13}", std::mem::take(&mut heading)), &note, 15));
            }
        }
        if self.missing_files.is_none() {
            lines.push(format!("  {:13}{}", "report", self.folder.join("report.html").display()));
        }
        lines.push(format!("\n{}\n", self.verdict()));
        lines.join("\n")
    }

    fn table(&self) -> Vec<String> {
        let entries = table::entries(self.audit);
        let (shown, hidden) = entries.split_at(entries.len().min(ENTRIES_MAX));
        let head = HEAD.map(str::to_owned);
        let all: Vec<_> = shown.iter().flat_map(Entry::lines).chain([head.clone()]).collect();
        let width =
            |column: usize| all.iter().map(|cells| columns(&cells[column])).max().unwrap_or(0);
        let line = |cells: &[String; 4]| {
            let cells = cells.iter().enumerate().map(|(column, cell)| padded(cell, width(column)));
            format!("  {}", cells.collect::<Vec<_>>().join("  ").trim_end())
        };
        let mut lines = vec![line(&head)];
        for entry in shown {
            lines.extend(entry.lines().iter().map(line));
            lines.extend(entry.remarks().iter().flat_map(|remark| hanging("      ", remark, 8)));
            if self.missing_files.is_none() {
                lines.push(format!("      {}", self.command(entry.finding)));
            }
        }
        if !hidden.is_empty() {
            lines.push(format!("  report.html and `--format json` have {} more.", hidden.len()));
        }
        lines.extend(table::rest(self.audit).map(|rest| format!("  {rest}")));
        lines
    }
}

/// Wraps a text after a prefix, and indents its later lines.
fn hanging(prefix: &str, text: &str, indent: usize) -> Vec<String> {
    let lines = wrap_columns(text, WIDTH - indent).into_iter().enumerate();
    lines
        .map(
            |(number, line)| {
                if number == 0 {
                    format!("{prefix}{line}")
                } else {
                    format!("{:indent$}{line}", "")
                }
            },
        )
        .collect()
}
