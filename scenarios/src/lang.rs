//! The translation files of the program, and their order for a scenario.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use partitura::check::read;
use partitura::document::{Document, Path, Problem};
use partitura::file::{Lang, table};
use reports::lang::{self, Language, Scope, Table, Translator};
use serde_json::Value;

use crate::scenario::Scenario;

/// English texts with their translations.
type Entries = BTreeMap<String, String>;

macro_rules! embed {
    ($lang:literal: $($name:literal),* $(,)?) => {
        &[$(($name, include_str!(concat!("../lang/", $lang, "/", $name, ".json")))),*]
    };
}

/// The general files, then one for each family. A test compares the list with the directory.
const CHINESE: &[(&str, &str)] = embed!["zh":
    "general",
    "player",
    "kit",
    "raft",
    "atomic-commit",
    "quorum",
    "dynamo",
    "zab",
    "redis",
    "paxos",
    "lease",
    "primary-backup",
    "elasticsearch",
    "locks",
    "sharding",
    "gossip",
    "kafka",
    "comparison",
    "cap",
];

/// The translation files of a language.
#[derive(Clone, Debug)]
pub struct Translations {
    lang: Lang,
    files: Vec<(String, Arc<Table>)>,
    /// Files with other names than those of the program.
    added: Vec<Arc<Table>>,
}

impl Translations {
    /// The files of the program and those at `paths`, which replace files of the same name.
    pub fn load(lang: Lang, paths: &[String]) -> Result<Self, Problem> {
        let (mut files, mut added) = (Vec::new(), Vec::new());
        for (name, text) in if lang == Lang::Zh { CHINESE } else { &[] } {
            files.push(((*name).to_owned(), parse(name, text)?));
        }
        for path in paths {
            let stem = std::path::Path::new(path).file_stem().unwrap_or_default();
            let table = parse(path, &read(path)?)?;
            match files.iter_mut().find(|(name, _)| stem == name.as_str()) {
                Some(file) => file.1 = table,
                None => added.push(table),
            }
        }
        Ok(Self { lang, files, added })
    }

    /// The names of the files of the program.
    pub fn files(&self) -> impl Iterator<Item = &str> {
        self.files.iter().map(|(name, _)| name.as_str())
    }

    /// Translates all reports of this thread until the result is dropped. The translations of the
    /// scenario take precedence, then added files, then the file of its family.
    pub fn enter(&self, scenario: Option<&Scenario>) -> Scope {
        let language = match self.lang {
            Lang::En => return lang::english(),
            Lang::Zh => Language::CHINESE,
        };
        let own = scenario.and_then(|scenario| scenario.file.translations.get(&self.lang));
        let own = own.map(|entries| with_current_wordings(entries.clone()));
        let own = own.and_then(|entries| table(&entries, &Path::root()).ok()).map(Arc::new);
        let mut files = self.files.clone();
        files.sort_by_key(|(name, _)| !scenario.is_some_and(|scenario| is_of(scenario, name)));
        let files = files.into_iter().map(|(_, table)| table);
        let tables = own.into_iter().chain(self.added.clone()).chain(files).collect();
        let names = scenario.map(|scenario| names(scenario.value())).unwrap_or_default();
        Translator::new(language, tables, names).enter()
    }
}

fn is_of(scenario: &Scenario, family: &str) -> bool {
    scenario.family() == family
        || scenario.file.systems.iter().all(|system| system.protocol.starts_with(family))
}

fn parse(origin: &str, text: &str) -> Result<Arc<Table>, Problem> {
    let document = Document::parse(origin, text)?;
    let table = table(&with_current_wordings(document.typed()?), &Path::root());
    table.map(Arc::new).map_err(|complaint| document.problem(complaint))
}

/// The old wordings of texts of protocols and of the catalog, with the current ones.
fn reworded() -> Entries {
    serde_json::from_str(include_str!("../lang/reworded.json")).unwrap_or_default()
}

/// Lets the translation of an old wording serve the current one, unless that has its own.
fn with_current_wordings(mut entries: Entries) -> Entries {
    let bare = |text: &str| text.strip_suffix('.').unwrap_or(text).to_owned();
    let translated = entries.iter().filter(|(_, translation)| !translation.is_empty());
    let known: Entries =
        translated.map(|(text, translation)| (bare(text), translation.clone())).collect();
    for (old, current) in reworded() {
        if let Some(translation) = known.get(&old).filter(|_| !known.contains_key(&current)) {
            entries.insert(current, translation.clone());
        }
    }
    entries
}

/// The words of a scenario outside its prose: nodes, rooms, keys, values.
fn names(value: &Value) -> BTreeSet<String> {
    const PROSE: [&str; 7] =
        ["title", "lesson", "say", "figure", "tags", "variants", "translations"];
    match value {
        Value::String(text) => text.split([' ', '=']).map(str::to_owned).collect(),
        Value::Array(values) => values.iter().flat_map(names).collect(),
        Value::Object(fields) => {
            let fields = fields.iter().filter(|(key, _)| !PROSE.contains(&key.as_str()));
            fields.flat_map(|(_, value)| names(value)).collect()
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => BTreeSet::new(),
    }
}

impl Scenario {
    /// The texts of its file that people read: title, lesson, captions and the titles of charts.
    pub fn texts(&self) -> impl Iterator<Item = &str> {
        let captions = self.file.steps.iter().filter_map(|step| step.say.as_deref());
        let charts = self.file.charts.iter().map(|chart| chart.title.as_str());
        let of_figure = self.file.figure_texts();
        [self.title(), self.lesson()].into_iter().chain(captions).chain(of_figure).chain(charts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_translation_of_an_old_wording_serves_the_current_one() {
        let reworded = reworded();
        assert!(reworded.len() > 50);
        let shipped: String = CHINESE.iter().map(|(_, text)| *text).collect();
        for (old, current) in reworded {
            let entries = with_current_wordings([(format!("{old}."), old.clone())].into());
            assert_eq!(entries[&current], old);
            assert!(table(&entries, &Path::root()).is_ok(), "other placeholders: {current}");
            let both = [(old.clone(), old), (current.clone(), current.clone())];
            assert_eq!(with_current_wordings(both.into())[&current], current);
            let key = Value::from(current.as_str()).to_string();
            assert!(shipped.contains(key.trim_end_matches('"')), "not in use: {current}");
        }
    }
}
