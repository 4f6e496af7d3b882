//! The report of sweeps: one page with their results, their failures and the changes since a
//! baseline.

use std::time::Duration;

use super::page::{escaped, page};
use crate::sweep::{Cell, FaultEffect, InvariantTally, Seconds, SweepSummary, Violated, count};

/// One sweep in the report. Paths are relative to the page.
#[derive(Clone, Debug)]
pub struct SweepSection<'s> {
    /// The results.
    pub summary: &'s SweepSummary,
    /// The path of its chart.
    pub chart: String,
    /// One entry for each of `summary.violated`.
    pub failures: Vec<Option<ShownFailure>>,
}

/// The files of a failure.
#[derive(Clone, Debug)]
pub struct ShownFailure {
    /// The path of the failure file, its figure and its player, without the extension.
    pub stem: String,
    /// How far it was minimized.
    pub note: String,
}

/// The page. Failed sweeps come first.
pub fn sweep_page(sections: &[SweepSection<'_>], baseline: &[SweepSummary]) -> String {
    let with =
        |word: &'static str| sections.iter().filter(move |it| it.summary.expectation == word);
    let words = ["not-met", "undecided", "met"];
    let counts = words.iter().filter(|word| with(word).next().is_some());
    let counts = counts.map(|word| format!("{} {}", with(word).count(), verdict(word).1));
    let title = format!("Sweep report: {}", counts.collect::<Vec<_>>().join(", "));
    let runs = count(sections.iter().map(|it| it.summary.seeds.run).sum(), "run");
    let commit = sections.first().map(|it| commit(it.summary)).unwrap_or_default();
    let all = words.into_iter().flat_map(with);
    let all: String = all.map(|it| section(it, baseline, sections.len() == 1)).collect();
    let body = format!(
        "<header>\n<h1>{title}</h1>\n<p>{runs}{commit} · <a href=\"summary.json\">Summary</a> · \
         <a href=\"failing-seeds.jsonl\">Failing seeds</a></p>\n</header>\n<main>\n{all}</main>\n"
    );
    page(&title, include_str!("../../web/sweep.css"), &body)
}

fn verdict(expectation: &str) -> (char, &'static str) {
    match expectation {
        "met" => ('✓', "passed"),
        "not-met" => ('✕', "failed"),
        _ => ('?', "undecided"),
    }
}

fn commit(sweep: &SweepSummary) -> String {
    sweep.commit.as_ref().map(|it| prose(&format!(" at commit `{it}`"))).unwrap_or_default()
}

fn section(section: &SweepSection<'_>, baseline: &[SweepSummary], is_alone: bool) -> String {
    let sweep = section.summary;
    let (seeds, timing, (sign, class)) = (sweep.seeds, sweep.timing, verdict(&sweep.expectation));
    let open = if is_alone || !sweep.is_met() { " open" } else { "" };
    let (label, chart) = (escaped(&sweep.label()), escaped(&section.chart));
    let mut parts = vec![
        format!("<details{open}>\n<summary><h2 class=\"{class}\">{sign} {label}</h2></summary>"),
        paragraph(&format!(
            "{} of the range {}..{} in {} s, with {} and {} s of CPU time.",
            count(seeds.run, "seed"),
            seeds.from,
            seeds.to,
            timing.wall_s,
            count(timing.jobs, "thread"),
            timing.cpu_s
        )),
    ];
    parts.extend(sweep.unmet.iter().map(|why| format!("<p class=\"{class}\">{}</p>", prose(why))));
    parts.extend(sweep.aborted().map(|it| paragraph(&format!("`{}`: {}", it.command, it.message))));
    parts.extend((!baseline.is_empty()).then(|| comparison(sweep, baseline)));
    let failures = sweep.violated.iter().zip(&section.failures);
    parts.extend(failures.map(|(violated, shown)| failure(sweep, violated, shown.as_ref())));
    parts.push(format!(
        "<h3>Seeds by invariant</h3>\n{}\n<h3>Seeds by invariant and fault</h3>\n\
         <a href=\"./{chart}\">\
         <img src=\"./{chart}\" alt=\"Chart: {label}\" loading=\"lazy\"></a>\n\
         </details>\n",
        invariants(sweep)
    ));
    parts.join("\n")
}

fn failure(sweep: &SweepSummary, violated: &Violated, shown: Option<&ShownFailure>) -> String {
    let Violated { invariant, first_seed, at, why, command, .. } = violated;
    let (name, seeds) = (escaped(invariant), count(violated.seeds, "seed"));
    let expected = if violated.expected { ", as expected" } else { "" };
    let mut parts = vec![
        format!("<h3>{name} is violated in {seeds}{expected}</h3>"),
        paragraph(&format!("Seed {first_seed} at {at}: {why}")),
        paragraph(&format!("`{command}`")),
        paragraph(&time_to_find(sweep, violated)),
    ];
    parts.extend(tally(sweep, invariant).map(|invariant| faults(sweep, invariant)));
    parts.extend(shown.map(|shown| {
        let (stem, note) = (escaped(&shown.stem), prose(&shown.note));
        format!(
            "<p><a href=\"./{stem}.html\">Player</a> · <a href=\"./{stem}.json\">Failure file</a> \
             for <code>partitura replay</code> and <code>partitura why</code>. {note}</p>\n\
             <a href=\"./{stem}.html\">\
             <img src=\"./{stem}.svg\" alt=\"Figure: {name} is violated\" loading=\"lazy\"></a>"
        )
    }));
    format!("<article>\n{}\n</article>", parts.join("\n"))
}

/// Times are estimated from the mean CPU time of a seed, so they do not depend on the shards.
fn time_to_find(sweep: &SweepSummary, violated: &Violated) -> String {
    let cost = |seeds: u64| {
        let all = sweep.timing.cpu_s.0.as_millis() * u128::from(seeds);
        let text = count(seeds, "seed");
        match u64::try_from(all.div_ceil(sweep.seeds.run.max(1).into())) {
            Ok(0) | Err(_) => text,
            Ok(ms) => format!("{text} (about {} CPU s)", Seconds(Duration::from_millis(ms))),
        }
    };
    let first = cost(violated.first_seed.saturating_sub(sweep.seeds.from) + 1);
    let mean = cost((sweep.seeds.run + violated.seeds / 2) / violated.seeds.max(1));
    format!("Time to find: {first} in this sweep, {mean} on average.")
}

fn faults(sweep: &SweepSummary, invariant: &InvariantTally) -> String {
    let kinds = sweep.invariant_by_fault.get(&invariant.name).into_iter().flatten();
    let rows = kinds.filter(|(kind, _)| *kind != "none").map(|(kind, _)| {
        let effect = FaultEffect::of(sweep, invariant, kind);
        let FaultEffect { with, without } = effect;
        let finding = match (effect.is_harmful(), without.violated) {
            (true, 0) => "✕ only with this fault",
            (true, _) => "✕ more often with this fault",
            _ if without.seeds() == 0 => "no seed without this fault",
            _ if without.exceeds(with) => "less often with this fault",
            _ => "no clear difference",
        };
        (effect.is_harmful(), vec![kind.clone(), rate(with), rate(without), finding.to_owned()])
    });
    table(&["fault", "violated with this fault", "without this fault", "finding"], rows)
}

fn invariants(sweep: &SweepSummary) -> String {
    let rows = sweep.invariants.iter().map(|it| {
        let counts = [it.held, it.violated, it.not_exercised, it.undecided, it.suspended];
        let cells = [it.name.clone()].into_iter().chain(counts.map(|n| n.to_string()));
        let fails = sweep.violated.iter().any(|own| own.invariant == it.name && !own.expected);
        (fails, cells.collect())
    });
    table(&["invariant", "held", "violated", "not exercised", "undecided", "suspended"], rows)
}

/// Compares a sweep with that of the same system in the baseline, if possible with equal changes.
fn comparison(now: &SweepSummary, baseline: &[SweepSummary]) -> String {
    let same = baseline.iter().filter(|it| it.scenario == now.scenario && it.system == now.system);
    let Some(earlier) = same.min_by_key(|it| it.changes != now.changes) else {
        return paragraph("The baseline does not contain this scenario and system.");
    };
    let cell = |it: &InvariantTally| Cell { held: it.held, violated: it.violated };
    let removed = earlier.invariants.iter().filter(|it| tally(now, &it.name).is_none());
    let rows =
        now.invariants.iter().chain(removed).filter_map(|InvariantTally { name, .. }| {
            let [old, new] = [earlier, now].map(|it| tally(it, name).map(cell).unwrap_or_default());
            let change = change(old, new)?;
            Some((
                change.starts_with('✕'),
                vec![name.clone(), rate(old), rate(new), change.to_owned()],
            ))
        });
    let is_reached = |fact| now.milestones.get(fact).is_some_and(|n| *n > 0);
    let lost = earlier.milestones.iter().filter(|(fact, n)| **n > 0 && !is_reached(*fact));
    let lost: String =
        lost.map(|it| paragraph(&format!("`{}` is no longer reached.", it.0))).collect();
    format!(
        "<h3>Compared with the baseline</h3>\n\
         <p>The baseline is {}, {}{}: {}. The runs are {}. Seeds per second: {} then, {} now.</p>\n\
         {}{lost}",
        escaped(&earlier.label()),
        count(earlier.seeds.run, "seed"),
        commit(earlier),
        verdict(&earlier.expectation).1,
        if earlier.digest == now.digest { "identical" } else { "different" },
        earlier.timing.seeds_per_second,
        now.timing.seeds_per_second,
        table(&["invariant", "violated in the baseline", "now", "change"], rows)
    )
}

fn change(old: Cell, new: Cell) -> Option<&'static str> {
    Some(match (old.violated, new.violated) {
        _ if old.seeds() > 0 && new.seeds() == 0 => "✕ no longer exercised",
        (0, 0) => return None,
        (0, _) => "✕ newly violated",
        (_, 0) => "no longer violated",
        _ if new.exceeds(old) => "✕ more often",
        _ if old.exceeds(new) => "less often",
        _ => "no clear difference",
    })
}

fn tally<'s>(sweep: &'s SweepSummary, invariant: &str) -> Option<&'s InvariantTally> {
    sweep.invariants.iter().find(|tally| tally.name == invariant)
}

fn rate(cell: Cell) -> String {
    format!("{} ({} of {})", cell.percent(), cell.violated, cell.seeds())
}

/// A table of rows that may be marked; nothing without rows.
fn table(head: &[&str], rows: impl Iterator<Item = (bool, Vec<String>)>) -> String {
    let rows = rows.map(|(is_marked, cells)| {
        let cells: Vec<String> = cells.iter().map(|cell| escaped(cell)).collect();
        let class = if is_marked { " class=\"failed\"" } else { "" };
        format!("<tr{class}><td>{}\n", cells.join("<td>"))
    });
    match rows.collect::<Vec<_>>().concat() {
        rows if rows.is_empty() => rows,
        rows => format!("<table>\n<tr><th>{}\n{rows}</table>", head.join("<th>")),
    }
}

fn paragraph(text: &str) -> String {
    format!("<p>{}</p>", prose(text))
}

/// Escapes a text. Parts between backticks become code.
fn prose(text: &str) -> String {
    let parts = text.split('`').map(escaped).zip([false, true].into_iter().cycle());
    parts
        .map(|(part, is_code)| if is_code { format!("<code>{part}</code>") } else { part })
        .collect()
}
