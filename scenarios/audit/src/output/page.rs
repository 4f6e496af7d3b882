//! An audit as a web page: the hosts with their processes, the table, and the worst runs.

use partitura::Problem;
use partitura::internal::output::files::Files;
use reports::lang::translate;
use reports::player::{page, prose};

use super::Output;
use super::hosts::Host;
use super::table::{self, Entry, HEAD};
use crate::effect::{Loss, Summary, Writes};
use crate::names::{NAME_MAX, ShortNames};
use crate::{CaseResult, failure, scenario, why, words};

const FIGURES_MAX: usize = 3;

impl Output<'_> {
    /// Returns the page, and adds its figures to the files.
    pub(super) fn page(&self, files: &mut Files) -> Result<String, Problem> {
        let audit = self.audit;
        let entries = table::entries(audit);
        let mut body = vec![
            format!("<h1>{}</h1>", html(&audit.headline())),
            self.verdict_html(),
            format!("<h2>{}</h2><div id=\"hosts\">", html("Hosts")),
        ];
        body.extend(audit.hosts().iter().map(|host| self.host(host)));
        body.push("</div>".to_owned());
        body.extend(self.advice());
        body.push(format!(
            "<h2>{}</h2><div id=\"table\"><table><tr><th>{}<th>{}",
            html("Failures, the worst first"),
            HEAD.map(html).join("<th>"),
            html("why")
        ));
        let names = ShortNames::of(&failure::hosts(audit.setup.systems()), NAME_MAX);
        body.extend(entries.iter().map(|entry| self.row(entry, &names)));
        body.push(format!(
            "</table></div><p>{}</p>",
            html(&table::rest(audit).unwrap_or_default())
        ));
        body.push(format!("<h2>{}</h2>", html("The worst runs")));
        for Entry { finding, .. } in entries.iter().take(FIGURES_MAX) {
            let path = format!("figures/{}.svg", finding.name);
            let description = html(&format!("The run {}", finding.name));
            body.push(format!("<img src=\"{path}\" alt=\"{description}\">"));
            files.add(path, self.figure(finding)?);
        }
        body.push(format!("<h2>{}</h2><dl>", html("What the results rest on")));
        body.extend(
            audit
                .notes(true)
                .into_iter()
                .map(|(heading, notes)| format!("<dt>{}<dd>{}", html(heading), list(notes))),
        );
        body.push("</dl>\n".to_owned());
        Ok(page(&audit.headline(), include_str!("page.css"), &body.join("\n")))
    }

    /// Draws the typical run of a finding, with the translations that its scenario file gets.
    fn figure(&self, finding: &CaseResult) -> Result<String, Problem> {
        let case = self.audit.case(finding);
        let study = &self.audit.studies[finding.study];
        let path = super::scenario_path(finding);
        let file = scenario::file(&case, study.typical.seed, study.typical.schedule);
        let parsed = study.typical.registry.parse(&path, &file.to_string())?;
        let _language = (self.language_of)(&parsed);
        let report = why::recorded(&case, study, format!("partitura {path}"))?;
        let svg = reports::formats::find("svg").expect("figures are a format");
        Ok((svg.render)(&report))
    }

    fn verdict_html(&self) -> String {
        let verdict = self.verdict();
        let class = if self.passes() {
            "passed"
        } else if self.is_undecided() {
            "undecided"
        } else {
            "stop"
        };
        let warnings = self.audit.warnings().into_iter().map(|text| format!("Warning: {text}"));
        let lines = std::iter::once(verdict.loss).chain(verdict.unjudged);
        let remarks = lines.chain(verdict.remarks).chain(warnings);
        let remarks: Vec<String> = remarks.map(|text| format!("<p>{}</p>", html(&text))).collect();
        let statement = html(&verdict.statement);
        format!("<p id=\"verdict\" class=\"{class}\">{statement}</p>{}", remarks.concat())
    }

    fn advice(&self) -> Option<String> {
        let plan = &self.audit.plan;
        let together = html(&plan.together.as_ref()?.sentences(usize::MAX));
        let items = plan.advice.iter().map(|advice| {
            let options = advice.options().into_iter().map(|option| format!(" `{option}`"));
            html(&advice.sentences()) + &prose(&options.collect::<String>())
        });
        let items = items.collect::<Vec<_>>().join("<li>");
        Some(format!("<h2>{}</h2><ol><li>{items}</ol><p>{together}</p>", html("Advice")))
    }

    fn host(&self, host: &Host<'_>) -> String {
        let own = self.audit.findings.iter().find(|finding| {
            finding.failure.is_one_host_down() && finding.failure.targets() == host.name
        });
        let worst = own.expect("each host is tried").worst();
        format!(
            "<section class=\"{}\"><h3>{}</h3>{}<p>{}</p></section>",
            class(worst),
            prose(&host.title()),
            list(host.described().iter().map(|process| translate(process).into_owned())),
            html(&format!("Without it: writes {}{}", words::writes(worst), words::range(worst))),
        )
    }

    /// The command has a row of its own, in which it has the whole width.
    fn row(&self, entry: &Entry<'_>, names: &ShortNames<'_>) -> String {
        let lines = entry.lines(true);
        let cell = |column: usize| {
            let texts = lines.iter().map(|cells| prose(&names.apply(&cells[column])));
            texts.collect::<Vec<_>>().join("<br>")
        };
        let cells: Vec<String> = (0..HEAD.len()).map(cell).collect();
        format!(
            "<tr class=\"{}\"><td>{}<td>{}<tr class=\"command\"><td colspan=\"5\">{}",
            class(entry.finding.worst()),
            cells.join("<td>"),
            list(entry.remarks().iter().map(|remark| names.apply(&translate(remark)))),
            prose(&format!("`{}`", self.command(entry.finding))),
        )
    }
}

/// Translates a text and escapes it.
fn html(text: &str) -> String {
    prose(&translate(text))
}

fn class(summary: &Summary) -> &'static str {
    match summary.writes {
        Writes::Stop => "stop",
        _ if summary.loss != Loss::None => "loss",
        Writes::Resume | Writes::Unaffected => "passed",
    }
}

fn list(items: impl IntoIterator<Item = String>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| prose(&item)).collect();
    format!("<ul><li>{}</ul>", items.join("<li>"))
}
