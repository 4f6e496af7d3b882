//! Figures, exports, pages and summaries.

use reports::figure::{self, Detail, Figure, Options, Preset, Theme};
use reports::player::{self, Exhibit, ShownFailure, SweepPictures};
use reports::sweep::{self, Judgment, Seeds, SweepSummary, Violated};
use reports::{Change, Contrast, Report, Source, Story, StoryStep, formats};
use sim_engine::{Outcome, Trace};

pub fn report(outcome: Outcome, trace: Trace, other: Report) -> Report {
    let change = Change { name: "nodes".to_owned(), values: ["3".to_owned(), "5".to_owned()] };
    Report {
        scenario: "ping".to_owned(),
        system: "ping".to_owned(),
        title: "Two peers".to_owned(),
        lesson: String::new(),
        subtitle: Vec::new(),
        mutant: None,
        changes: Vec::new(),
        command: "ping".to_owned(),
        outcome,
        trace,
        invariants: Vec::new(),
        refusals: &[],
        topology: None,
        unmet: Vec::new(),
        subject: None,
        files: Vec::new(),
        preset: Preset::Figure,
        detail: Detail::Lesson,
        contrast: Some(Contrast { report: Box::new(other), comes_first: true, change }),
        source: Some(Source { scenario: String::new(), engine: None, engine_url: "engine.js" }),
    }
}

pub fn draw(report: &Report) -> Vec<String> {
    let options = match report.preset {
        Preset::Figure | Preset::Readme => Options::on(report.preset).in_theme(Theme::Dark),
        Preset::Slide | Preset::Poster => {
            Options { preset: report.preset, id_prefix: "a".to_owned(), theme: Theme::Light }
        }
        Preset::Steps => return figure::steps(report),
    };
    let Figure { svg, labels_omitted: _, collisions: _ } = figure::render(report, &options);
    vec![svg]
}

pub fn export(report: &Report) -> Vec<String> {
    let mut texts = vec![
        report.headline(),
        reports::causes_dot(report),
        reports::facts(report),
        reports::jepsen(report),
        reports::terminal(report, report.is_met() || report.is_undecided()),
        reports::topology_dot(report),
        reports::trace_jsonl(report),
    ];
    let outcome: reports::OutcomeJson = reports::outcome_json(report);
    texts.extend(serde_json::to_string(&outcome));
    texts.extend(reports::why(&report.trace, "bounded"));
    let all = formats::ALL.iter().chain(formats::find("svg"));
    for format in all.filter(|format| format.check(report).is_ok()) {
        texts.push(format!("{} {} {}", format.name, format.file, (format.render)(report)));
    }
    texts
}

pub fn captions(report: &Report) -> Vec<String> {
    let Story { steps, .. } = Story::of(report);
    steps
        .into_iter()
        .map(|StoryStep { number, sentence, .. }| format!("{number} {sentence}"))
        .collect()
}

pub fn pages(report: &Report, summaries: &[SweepSummary]) -> [String; 5] {
    let page = player::html(report);
    let engine =
        if player::links_engine(&page) { player::engine_script(&[]) } else { String::new() };
    let exhibit = Exhibit {
        group: "ping".to_owned(),
        name: report.scenario.clone(),
        picture: "figure.svg".to_owned(),
        systems: vec![report.system.clone()],
        title: report.title.clone(),
        lesson: report.lesson.clone(),
        command: report.command.clone(),
    };
    let failure =
        ShownFailure { stem: "a".to_owned(), violation: String::new(), note: String::new() };
    let pictures = SweepPictures { chart: "a.svg".to_owned(), failures: vec![Some(failure)] };
    let sweeps = player::sweep_page(summaries, &[pictures], &[]);
    [page, engine, player::runs_json(&[report]), player::gallery(&[exhibit]), sweeps]
}

pub fn merge(text: &str, later: &SweepSummary) -> serde_json::Result<Vec<String>> {
    let mut whole: SweepSummary = serde_json::from_str(text)?;
    sweep::append(&mut whole, later);
    let Seeds { from: _, to: _, run } = whole.seeds;
    let violated = whole.violated.iter().map(|Violated { invariant, .. }| invariant.clone());
    let mut texts: Vec<String> = violated.collect();
    texts.push(match whole.expectation {
        Judgment::Met => sweep::count(run, "seed"),
        Judgment::NotMet | Judgment::Undecided => whole.label(),
    });
    texts.extend([sweep::FORMAT.to_owned(), sweep::chart(&whole), sweep::terminal(&whole, false)]);
    let all = [whole];
    texts.extend([sweep::junit(&all), sweep::markdown(&all), sweep::annotations(&all)]);
    Ok(texts)
}
