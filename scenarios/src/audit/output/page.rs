//! An audit as a web page: the hosts with their processes, the table, and the worst runs.

use partitura::Problem;
use partitura::output::files::Files;
use reports::player::{page, prose};

use super::hosts::Host;
use super::table::{self, Entry, HEAD};
use super::{NAME_MAX, Output};
use crate::audit::effect::{Loss, Summary, Writes};
use crate::audit::names::ShortNames;
use crate::audit::{failure, why, words};

const FIGURES_MAX: usize = 3;

impl Output<'_> {
    /// Returns the page, and adds its figures to the files.
    pub(super) fn page(&self, files: &mut Files) -> Result<String, Problem> {
        let audit = self.audit;
        let entries = table::entries(audit);
        let mut body = vec![
            format!("<h1>{}</h1>", prose(&audit.headline())),
            self.verdict_html(),
            "<h2>Hosts</h2><div id=\"hosts\">".to_owned(),
        ];
        body.extend(audit.hosts().iter().map(|host| self.host(host)));
        body.push("</div>".to_owned());
        body.extend(self.advice());
        body.push(format!(
            "<h2>Failures, the worst first</h2><div id=\"table\"><table><tr><th>{}<th>why",
            HEAD.join("<th>")
        ));
        let names = ShortNames::of(&failure::hosts(audit.setup.systems()), NAME_MAX);
        body.extend(entries.iter().map(|entry| self.row(entry, &names)));
        body.push(format!("</table></div><p>{}</p>", table::rest(audit).unwrap_or_default()));
        body.push("<h2>The worst runs</h2>".to_owned());
        for Entry { finding, .. } in entries.iter().take(FIGURES_MAX) {
            let command = format!("partitura {}", super::scenario_path(finding));
            let report =
                why::recorded(&audit.case(finding), &audit.studies[finding.study], command)?;
            let svg = reports::formats::find("svg").expect("figures are a format");
            let path = format!("figures/{}.svg", finding.name);
            body.push(format!("<img src=\"{path}\" alt=\"The run {}\">", finding.name));
            files.add(path, (svg.render)(&report));
        }
        body.push("<h2>What the results rest on</h2><dl>".to_owned());
        body.extend(
            audit
                .notes(true)
                .into_iter()
                .map(|(heading, notes)| format!("<dt>{heading}<dd>{}", list(notes))),
        );
        body.push("</dl>\n".to_owned());
        Ok(page(&audit.headline(), include_str!("page.css"), &body.join("\n")))
    }

    fn verdict_html(&self) -> String {
        let verdict = self.verdict();
        let class = if self.passes() { "passed" } else { "stop" };
        let warnings = self.audit.warnings().into_iter().map(|text| format!("Warning: {text}"));
        let remarks = verdict.remarks.into_iter().chain(warnings);
        let remarks: Vec<String> = remarks.map(|text| format!("<p>{}</p>", prose(&text))).collect();
        let statement = prose(&verdict.statement);
        format!("<p id=\"verdict\" class=\"{class}\">{statement}</p>{}", remarks.concat())
    }

    fn advice(&self) -> Option<String> {
        let plan = &self.audit.plan;
        let together = prose(&plan.together.as_ref()?.sentences(usize::MAX));
        let items = plan.advice.iter().map(|advice| {
            let options = advice.options().into_iter().map(|option| format!(" `{option}`"));
            prose(&(advice.sentences() + &options.collect::<String>()))
        });
        let items = items.collect::<Vec<_>>().join("<li>");
        Some(format!("<h2>Advice</h2><ol><li>{items}</ol><p>{together}</p>"))
    }

    fn host(&self, host: &Host<'_>) -> String {
        let own = self.audit.findings.iter().find(|finding| {
            finding.failure.is_one_host_down() && finding.failure.targets() == host.name
        });
        let worst = own.expect("each host is tried").worst();
        format!(
            "<section class=\"{}\"><h3>{}</h3>{}<p>Without it: writes {}{}</p></section>",
            class(worst),
            prose(&host.title()),
            list(host.described()),
            words::writes(worst),
            words::range(worst),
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
            list(entry.remarks().iter().map(|remark| names.apply(remark))),
            prose(&format!("`{}`", self.command(entry.finding))),
        )
    }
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
