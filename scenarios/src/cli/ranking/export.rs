//! What the search of the website needs to rank as `list` does.

use partitura::internal::document::Problem;
use partitura::internal::file::Lang;
use reports::lang;
use serde_json::{Value, json};

use super::{Candidate, PART_MAX, PARTIAL_MAX, WORDS_MAX, suitability, weight};
use crate::cli::contents::index::Indexed;
use crate::cli::glossary::{self, PROTOCOL_ALIASES, Phrase, Term, VARIANTS, plain};
use crate::lang::Translations;
use crate::registry;

/// `SearchIndex` of `reports/web/site.d.ts`, as JSON.
pub(in crate::cli) fn index(scenarios: &[Indexed]) -> Result<String, Problem> {
    let english: Vec<Candidate<'_>> = {
        let _language = lang::english();
        scenarios.iter().map(Candidate::new).collect()
    };
    let _language = Translations::load(Lang::Zh, &[])?.enter(None);
    let mut options = Vec::new();
    for entry in registry::ALL.iter() {
        let spellings = entry.spellings.options.iter();
        options.extend(spellings.map(|spelling| (Phrase::of(spelling.option), entry.name)));
    }
    let index = json!({
        "limits": { "partial": PARTIAL_MAX, "part": PART_MAX, "words": WORDS_MAX },
        "subjectWeight": weight::SUBJECT,
        "variants": VARIANTS.iter().collect::<Vec<_>>(),
        "aliases": PROTOCOL_ALIASES,
        "options": options,
        "terms": glossary::all().map(term).collect::<Vec<_>>(),
        "candidates": english.iter().map(candidate).collect::<Vec<_>>(),
    });
    Ok(index.to_string())
}

fn term(term: &Term) -> Value {
    let names: Vec<String> = term.all_names().map(plain).collect();
    json!({ "names": names, "phrases": term.phrases, "lessons": term.lessons })
}

/// The current language must be Chinese.
fn candidate(english: &Candidate<'_>) -> Value {
    let scenario = english.scenario;
    let mut chinese = Candidate::new(scenario).texts;
    chinese.retain(|text| !english.texts.contains(text));
    json!({
        "name": scenario.name,
        "protocol": scenario.protocols[0],
        "suitability": suitability(scenario),
        "subjects": english.subjects,
        "texts": english.texts,
        "chineseTexts": chinese,
        "plain": scenario.plain_text(),
        "chinesePlain": scenario.plain_translation(),
    })
}
