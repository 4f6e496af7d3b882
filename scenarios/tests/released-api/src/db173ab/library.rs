//! Scenarios, loaded and run without the command line.

use reports::Report;
use reports::charts::{Declared, Series};
use reports::comparison::Comparison;
use reports::measure::Measured;
use scenarios::catalog::{self, CatalogEntry};
use scenarios::registry::{self, Entry};
use scenarios::{
    Expectation, Lang, Part, Path, Position, Prepared, Problem, Randomized, Run, Sampled, Scenario,
    Translations, what_if,
};
use serde_json::Value;
use sim_engine::{InvariantInfo, Mutant, MutantInfo, Recorded, Recording, Setting, Topology};

pub fn load() -> Result<Vec<Scenario>, Problem> {
    let found: Option<&'static CatalogEntry> = catalog::find("split-brain");
    let CatalogEntry { family: _, name, text } = *found.unwrap_or(&catalog::ALL[0]);
    let parsed = Scenario::parse(name, text)?.at_variant("check-quorum")?;
    let mut all = Scenario::load("split-brain")?.with_sets(&["nodes=7"])?.with_variants()?;
    all.push(parsed.with_sets(&[String::from("seed=1")])?);
    Ok(all)
}

pub fn describe(scenario: &Scenario) -> String {
    let texts: [&str; 6] = [
        scenario.argument(),
        scenario.name(),
        scenario.family(),
        scenario.title(),
        scenario.lesson(),
        scenario.source(),
    ];
    let label: String = scenario.label();
    let names: [Vec<&str>; 3] =
        [scenario.systems(), scenario.variants(), scenario.texts().collect()];
    let seed: u64 = scenario.seed();
    let is_slow: bool = scenario.is_slow();
    let value: &Value = scenario.value();
    format!("{label} {texts:?} {names:?} {seed} {is_slow} {value} {:?}", scenario.clone())
}

pub fn protocols() -> Vec<&'static str> {
    let all: &'static Vec<Entry> = &registry::ALL;
    let raft: Option<&'static Entry> = registry::find("raft");
    all.iter().chain(registry::ALL.iter()).chain(raft).map(|entry| entry.name).collect()
}

pub fn tables(entry: Entry) -> String {
    let invariants: &[InvariantInfo] = entry.invariants;
    let mutants: &[MutantInfo] = entry.mutants;
    let recorded: &[Recorded] = entry.recorded;
    let settings: &[Setting] = entry.settings;
    let details: Option<Vec<&str>> = (entry.detail_names)("became-leader");
    let names: [&[&str]; 7] = [
        entry.refusals,
        entry.facts,
        entry.messages,
        entry.timers,
        entry.roles,
        entry.commands,
        entry.survives,
    ];
    let about = entry.about;
    format!("{about} {invariants:?} {mutants:?} {recorded:?} {settings:?} {details:?} {names:?}")
}

pub fn run(scenario: &Scenario) -> Result<Report, Problem> {
    let prepared: Prepared = scenarios::prepare(scenario, "raft", Some("commit-old-term"))?;
    let Run { outcome, trace, unmet: _ } = scenarios::run(&prepared, 1, Recording::Everything);
    let unmet: Vec<String> = scenarios::judge(&prepared.expectation, &outcome);
    Ok(scenarios::report(&prepared, Run { outcome, trace, unmet }, "partitura".to_owned()))
}

pub fn fields(prepared: &Prepared) -> String {
    let texts: [&String; 4] =
        [&prepared.scenario, &prepared.system, &prepared.title, &prepared.lesson];
    let expectation: &Expectation = &prepared.expectation;
    let lists: [&[String]; 3] = [expectation.violates(), expectation.reaches(), &prepared.subtitle];
    let mutant: Option<Mutant> = prepared.mutant;
    let topology: &Option<Topology> = &prepared.topology;
    let Prepared { protocol, invariants, refusals, .. } = prepared;
    format!("{protocol} {texts:?} {lists:?} {mutant:?} {topology:?} {invariants:?} {refusals:?}")
}

pub fn pin(scenario: &Scenario, seed: u64) -> Result<Value, Problem> {
    let Randomized { scenario, prepared, changes } =
        scenarios::randomized(scenario, "raft", None, seed)?;
    let _changes: Vec<(String, Value)> = changes;
    scenarios::concrete(&scenario, &prepared, seed)
}

pub fn compare(scenario: &Scenario, prepared: &Prepared) -> Option<[String; 3]> {
    let (run, _): (Run, Measured) = scenarios::measure(scenario, prepared, 1)?;
    let reports = [scenarios::report(prepared, run, String::new())];
    let compared = scenarios::compared(scenario, &reports)?;
    let comparison = Comparison::new(&compared)?;
    Some([comparison.text(), comparison.svg(), comparison.small_svg()])
}

pub fn charts(scenario: &Scenario, prepared: &Prepared) -> Result<Vec<Declared>, Problem> {
    let runs: Vec<Sampled> = vec![scenarios::sample(scenario, prepared, 1)?];
    let series = Series { system: prepared.system.clone(), varied: Vec::new(), runs };
    Ok(scenarios::charts(scenario, &[series], false))
}

pub fn in_language(scenario: &Scenario, lang: Lang) -> Result<String, Problem> {
    let code = match lang {
        Lang::En | Lang::Zh => lang.code(),
    };
    let translations = Translations::load(lang, &[format!("{code}.json")])?;
    let _files: Vec<&str> = translations.files().collect();
    let _scope: reports::lang::Scope = translations.enter(Some(scenario));
    Ok(reports::lang::translate(scenario.title()).into_owned())
}

pub fn schema_and_player() -> [String; 2] {
    [scenarios::schema(), what_if::answer("{}")]
}

pub fn problem() -> Box<dyn std::error::Error + Send + Sync> {
    let path = Path::root().key("steps").index(0).part(Part::Key("at".to_owned()));
    let indices = path.parts().iter().filter(|part| match part {
        Part::Key(_) => false,
        Part::Index(_) => true,
    });
    let position = Position { line: indices.count(), column: 1 };
    let what = Problem::new("invalid").hint("a hint".to_owned()).to_string();
    let path = Path::root().join(&path);
    Box::new(Problem { origin: None, position: Some(position), path, what, hint: None })
}

/// Threads share a scenario; each prepares its own system.
pub fn on_threads(scenario: &Scenario) {
    std::thread::scope(|scope| {
        scope.spawn(|| run(scenario).map(|report| report.unmet));
    });
}
