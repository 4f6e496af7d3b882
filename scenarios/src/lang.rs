//! The translation files of the program, and their order for a scenario.

use std::collections::BTreeSet;
use std::sync::Arc;

use partitura::Scenario;
use partitura::internal::check::read;
use partitura::internal::document::{Document, Path, Problem};
use partitura::internal::file::{Lang, table};
use reports::lang::{self, Language, Scope, Table, Translator};
use reports::sort::Sort;
use serde_json::Value;

use crate::family::FAMILIES;

/// The files whose texts all families share.
const GENERAL: [(&str, &str); 4] = [
    ("general", include_str!("../lang/zh/general.json")),
    ("player", include_str!("../lang/zh/player.json")),
    ("kit", include_str!("../lang/zh/kit.json")),
    ("titles", include_str!("../lang/zh/titles.json")),
];

/// The files of commands. Their short templates would also fit texts of other commands.
const OF_COMMANDS: &[(&str, &str)] = if cfg!(player_engine) {
    &[]
} else {
    &[
        ("audit", include_str!("../lang/zh/audit.json")),
        ("explain", include_str!("../lang/zh/explain.json")),
        ("explore", include_str!("../lang/zh/explore.json")),
        ("show", include_str!("../lang/zh/show.json")),
        ("sweep", include_str!("../lang/zh/sweep.json")),
    ]
};

/// The names and texts of the Chinese files. A test compares them with the directory.
fn chinese() -> impl Iterator<Item = (&'static str, &'static str)> {
    let families = FAMILIES.iter().map(|family| (family.name, family.chinese));
    OF_COMMANDS.iter().copied().chain(GENERAL).chain(families)
}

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
        let mut files = Vec::new();
        let mut added = Vec::new();
        if lang == Lang::Zh {
            for (name, text) in chinese() {
                files.push((name.to_owned(), parse(name, text)?));
            }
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
        // The scenarios that an audit writes have the family `audit`.
        self.enter_command(scenario.map_or("", |scenario| scenario.family()), scenario)
    }

    /// Like [`Self::enter`], with the file of a command before the general files.
    pub(crate) fn enter_command(&self, command: &str, scenario: Option<&Scenario>) -> Scope {
        let language = match self.lang {
            Lang::En => return lang::english(),
            Lang::Zh => Language::CHINESE,
        };
        let own = scenario.and_then(|scenario| scenario.file.translations.get(&self.lang));
        let own = own.and_then(|entries| table(entries, &Path::root()).ok()).map(Arc::new);
        let mut files = self.files.clone();
        files.retain(|(name, _)| name == command || OF_COMMANDS.iter().all(|(own, _)| name != own));
        files.order_by(|(name, _)| scenario.map(|scenario| Relevance::of(name, scenario)));
        let files = files.into_iter().map(|(_, table)| table);
        let tables = own.into_iter().chain(self.added.clone()).chain(files).collect();
        let names = scenario.map(|scenario| names(scenario.value())).unwrap_or_default();
        Translator::new(language, tables, names).enter()
    }
}

/// What a translation file is to a scenario. Of two translations of a text, the earlier one wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Relevance {
    OwnFamily,
    General,
    FamilyOfOneSystem,
    OtherFamily,
}

impl Relevance {
    fn of(file: &str, scenario: &Scenario) -> Self {
        let Some(family) = FAMILIES.iter().find(|family| family.name == file) else {
            return Self::General;
        };
        let systems = &scenario.file.systems;
        let own = systems.iter().filter(|system| family.protocols.contains(&&*system.protocol));
        let own = own.count();
        if scenario.family() == file || own == systems.len() {
            Self::OwnFamily
        } else if own > 0 {
            Self::FamilyOfOneSystem
        } else {
            Self::OtherFamily
        }
    }
}

fn parse(origin: &str, text: &str) -> Result<Arc<Table>, Problem> {
    let document = Document::parse(origin, text)?;
    let table = table(&document.typed()?, &Path::root());
    table.map(Arc::new).map_err(|complaint| document.problem(complaint))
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
