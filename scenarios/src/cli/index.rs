//! The scenarios of the catalog with their variants, for lists, searches and explanations.

use partitura::document::{Problem, nearest, suggest};
use partitura::file::{ExpectFile, Lang};

use super::course::{CHAPTERS, Purpose};
use super::terms;
use crate::catalog;
use crate::lang::Translations;
use crate::registry;
use crate::scenario::Scenario;

/// A scenario or a variant.
#[derive(Clone, Debug)]
pub(crate) struct Indexed {
    pub(super) name: String,
    pub(super) family: String,
    pub(super) purpose: Purpose,
    pub(super) systems: Vec<String>,
    /// The protocols of the systems. The first one names the group in lists.
    pub(super) protocols: Vec<String>,
    pub(super) title: String,
    pub(super) lesson: String,
    pub(super) tags: Vec<String>,
    pub(super) mutants: Vec<String>,
    /// The invariants that it is expected to violate.
    pub(super) violates: Vec<String>,
    /// The faults in its steps, then those that are drawn from the seed.
    pub(super) faults: Vec<String>,
}

/// All scenarios of the catalog, each followed by its variants.
pub(super) fn all() -> Vec<Indexed> {
    // A test loads every scenario of the catalog and every variant.
    let with_variants = |entry: &catalog::CatalogEntry| -> Result<Vec<Indexed>, Problem> {
        let scenario = Scenario::load(entry.name)?;
        let purpose = Purpose::of(&scenario);
        Ok(scenario.with_variants()?.iter().map(|one| indexed(one, purpose)).collect())
    };
    catalog::ALL.iter().flat_map(with_variants).flatten().collect()
}

fn indexed(scenario: &Scenario, purpose: Purpose) -> Indexed {
    let file = &scenario.file;
    let variant = scenario.variant.as_ref();
    let expect = variant.and_then(|variant| variant.expect.as_ref()).unwrap_or(&file.expect);
    let own = file.systems.iter().filter_map(|system| system.expect.as_ref());
    let violates = |expect: &ExpectFile| expect.violates.clone();
    let mut protocols: Vec<String> = Vec::new();
    for system in &file.systems {
        if !protocols.contains(&system.protocol) {
            protocols.push(system.protocol.clone());
        }
    }
    let steps = file.steps.iter().map(|step| step.action.kind().to_owned());
    let drawn = file.chaos.iter().flat_map(|chaos| chaos.kinds.iter().cloned());
    let mutants = file.systems.iter().filter_map(|system| system.mutant.clone());
    Indexed {
        name: scenario.label(),
        family: scenario.family().to_owned(),
        purpose,
        systems: scenario.systems().into_iter().map(str::to_owned).collect(),
        protocols,
        title: scenario.title().to_owned(),
        lesson: scenario.lesson().to_owned(),
        tags: file.tags.clone(),
        mutants: mutants.chain(variant.and_then(|variant| variant.mutant.clone())).collect(),
        violates: std::iter::once(expect).chain(own).flat_map(violates).collect(),
        faults: steps.chain(drawn).collect(),
    }
}

/// The scenarios of a protocol that contain all words; all scenarios without words.
pub(super) fn matching(words: &[String], family: Option<&str>) -> Result<Vec<Indexed>, Problem> {
    let all = all();
    let mut found = all.clone();
    if let Some(family) = family {
        found.retain(|one| one.belongs_to(family));
        if found.is_empty() {
            let known = registry::ALL.iter().map(|protocol| protocol.name);
            let known = known.chain(CHAPTERS.iter().map(|chapter| chapter.name));
            let what = format!("unknown protocol `{family}`");
            return Err(Problem::new(what).hint(suggest(family, known)));
        }
    }
    let text = words.join(" ");
    // Chinese words find their scenarios in any language of the output.
    let is_chinese = reports::lang::columns(&text) > text.chars().count();
    let needs_chinese = is_chinese && reports::lang::current().is_none();
    let chinese = needs_chinese.then(|| Translations::load(Lang::Zh, &[])).transpose()?;
    let _language = chinese.map(|translations| translations.enter(None));
    // The words may be one term, such as `in doubt`, or occur apart from each other.
    let shown_by = terms::find(&text).and_then(|term| term.scenario);
    found.retain(|one| {
        Some(one.name.as_str()) == shown_by
            || one.contains(&text)
            || words.iter().all(|word| one.contains(word))
    });
    if found.is_empty() {
        let similar = similar(&all, &text).filter(|word| *word != text);
        let hint = similar.map(|word| format!("did you mean `{word}`?"));
        return Err(Problem::new(format!("no scenario contains `{text}`")).hint(hint));
    }
    Ok(found)
}

impl Indexed {
    /// Whether a word occurs in the names, tags, title or lesson, under any of its aliases.
    pub(super) fn contains(&self, word: &str) -> bool {
        let text = [&self.name, &self.title, &self.lesson, &self.family].into_iter();
        let translated = [&self.title, &self.lesson].map(|text| reports::lang::template(text));
        let lists = self.systems.iter().chain(&self.protocols).chain(&self.mutants);
        let lists = lists.chain(&self.tags).chain(&translated);
        let text = text.chain(lists).map(|text| plain(text)).collect::<Vec<_>>().join(" ");
        let mut names = vec![plain(word)];
        names.extend(terms::aliases(word).into_iter().map(plain));
        names.iter().any(|name| text.contains(name.as_str()))
    }

    /// Whether a name means the group of the scenario: a protocol or the `family` of its file.
    pub(super) fn belongs_to(&self, name: &str) -> bool {
        let aliases = terms::aliases(name);
        let names = || std::iter::once(name).chain(aliases.iter().copied());
        names().any(|name| self.protocols[0] == name || self.family == name)
    }
}

/// Lower case with single spaces: `Two-phase commit` and `two-phase-commit` are equal.
pub(super) fn plain(text: &str) -> String {
    let text = text.to_lowercase().replace(['-', '_'], " ");
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// The word of all titles and names that is most similar to an unknown one.
fn similar(all: &[Indexed], word: &str) -> Option<String> {
    let text = all.iter().flat_map(|one| [plain(&one.name), plain(&one.title)]);
    let text = text.collect::<Vec<_>>().join(" ");
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| word.len() > 2);
    let names = terms::all().flat_map(|term| term.names.iter().copied());
    nearest(word, words.chain(names)).map(str::to_owned)
}
