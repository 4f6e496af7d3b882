//! An audit as a web page: the hosts with their processes, the table, and the worst runs.

use partitura::Problem;
use partitura::output::files::Files;
use reports::player::{page, prose};

use super::Output;
use super::table::{self, Entry, HEAD};
use crate::audit::deployment::{Kind, Process, System};
use crate::audit::effect::{Loss, Summary, Writes};
use crate::audit::{failure, why, words};

const FIGURES_MAX: usize = 3;

impl Output<'_> {
    /// Returns the page, and adds its figures to the files.
    pub(super) fn page(&self, files: &mut Files) -> Result<String, Problem> {
        let audit = self.audit;
        let entries = table::entries(audit);
        let class = if self.passes() { "passed" } else { "stop" };
        let mut body = vec![
            format!("<h1>{}</h1>", prose(&audit.headline())),
            format!("<p id=\"verdict\" class=\"{class}\">{}</p>", prose(&self.verdict())),
            "<h2>Hosts</h2><div id=\"hosts\">".to_owned(),
        ];
        body.extend(
            failure::hosts(&audit.deployment.systems).into_iter().map(|host| self.host(host)),
        );
        body.push("</div>".to_owned());
        if !audit.advice.is_empty() {
            let items = audit
                .advice
                .iter()
                .map(|advice| format!("{} `{}`", advice.sentences(), advice.options()));
            body.push(format!("<h2>Advice, each change simulated alone</h2>{}", list(items)));
        }
        body.push(format!(
            "<h2>Failures, the worst first</h2><div id=\"table\"><table><tr><th>{}<th>why",
            HEAD.join("<th>")
        ));
        body.extend(entries.iter().map(|entry| self.row(entry)));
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
                .notes()
                .into_iter()
                .map(|(heading, notes)| format!("<dt>{heading}<dd>{}", list(notes))),
        );
        body.push("</dl>\n".to_owned());
        Ok(page(&audit.headline(), include_str!("page.css"), &body.join("\n")))
    }

    fn host(&self, host: &str) -> String {
        let audit = self.audit;
        let own = audit.findings.iter().find(|finding| {
            finding.failure.is_one_host_down() && finding.failure.targets() == host
        });
        let worst = own.expect("each host is tried").worst();
        let zones = audit.zones.iter().filter(|(_, hosts)| hosts.contains(host));
        let title: Vec<&str> =
            [host].into_iter().chain(zones.map(|(zone, _)| zone.as_str())).collect();
        let processes = audit.deployment.systems.iter().flat_map(|system| {
            let own = system.processes.iter().filter(|process| process.address.host == host);
            own.map(move |process| described(system, process))
        });
        format!(
            "<section class=\"{}\"><h3>{}</h3>{}<p>Without it: writes {}</p></section>",
            class(worst),
            prose(&title.join(" · ")),
            list(processes),
            words::writes(worst),
        )
    }

    fn row(&self, entry: &Entry<'_>) -> String {
        let lines = entry.lines();
        let cell = |column: usize| {
            lines.iter().map(|cells| prose(&cells[column])).collect::<Vec<_>>().join("<br>")
        };
        let cells: Vec<String> = (0..HEAD.len()).map(cell).collect();
        let remarks =
            entry.remarks().into_iter().chain([format!("`{}`", self.command(entry.finding))]);
        format!(
            "<tr class=\"{}\"><td>{}<td>{}",
            class(entry.finding.worst()),
            cells.join("<td>"),
            list(remarks)
        )
    }
}

/// `6379 replica of orders`.
fn described(system: &System, process: &Process) -> String {
    let master = process.master().and_then(|master| system.find(master)).unwrap_or(process);
    let group = match system.kind {
        Kind::Cluster if master.slots().is_empty() => "no slots".to_owned(),
        Kind::Cluster => master.slots_text(),
        Kind::ZooKeeper | Kind::Etcd => system.kind.title().to_owned(),
        Kind::Replication | Kind::Sentinel => system.name.clone(),
    };
    let state = if process.is_down { ", down" } else { "" };
    format!("`{}` {} of {group}{state}", process.address.port, process.role.word())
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
