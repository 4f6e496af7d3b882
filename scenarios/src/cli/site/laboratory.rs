//! The data of the laboratory: the systems of `laboratory.json`, with the rules of their chapters.

use partitura::internal::document::{Problem, compact};
use partitura::internal::run::prepare;
use reports::lang::translate;
use reports::player::{self, Chapter, Link};
use serde_json::{Value, json};

use super::Built;
use super::outline::{Outline, chapter};
use crate::family::{PRODUCTS, TEMPLATES};
use crate::registry;
use crate::registry::shipped;

const SYSTEMS: &str = include_str!("../../../laboratory.json");
/// By the lesson of a rule: what exactly its switch removes, and its challenge.
const SWITCHES: &str = include_str!("../../../switches.json");
const CHALLENGES: &str = include_str!("../../../challenges.json");
const FILE: &str = "laboratory.html";
/// The heading of the rules, and the words before the lesson of a rule, in each language.
const HEADINGS: [&str; 2] = ["\n## The rules\n", "\n## 规则\n"];
const LESSON_MARKS: [&str; 2] = [" Lesson: `", " 场景：`"];

/// Adds the page, if the site has a chapter about one of its systems. These chapters link to it.
pub(super) fn add(
    outline: &Outline,
    chapters: &mut [Chapter],
    built: &mut Built,
) -> Result<Option<Link>, Problem> {
    let position = |name: &Value| {
        let mut parts = outline.parts.iter();
        parts.position(|part| {
            *name == part.name && part.page.as_ref().is_some_and(|it| it.is_of_course)
        })
    };
    let mut data = data(&|name| position(name).is_some())?;
    if data["systems"][0].is_null() {
        return Ok(None);
    }

    for system in data["systems"].as_array().into_iter().flatten() {
        let Some(index) = position(&system["chapter"]) else { continue };
        let protocol = system["protocol"].as_str().unwrap_or_default();
        let title = system["title"].as_str().unwrap_or_default();
        let words = translate("Try it in the laboratory");
        let link = format!("<p>{words} → <a href=\"{FILE}#system={protocol}\">{title}</a></p>\n");
        chapters[index].text.insert_str(0, &link);
    }

    data["hasPlayers"] = json!(true);
    let twin = outline.twin.as_ref().map(|root| root.join(FILE));
    built.files.add(FILE, player::laboratory_page(&data.to_string(), twin));
    let title = translate("Try it in the laboratory").into_owned();
    Ok(Some(Link { path: FILE.to_owned(), title }))
}

/// True if the laboratory offers a protocol as one of its systems.
pub(in crate::cli) fn has_system(protocol: &str) -> Result<bool, Problem> {
    let systems: Vec<Value> = parse(SYSTEMS)?;
    Ok(systems.iter().any(|system| system["protocol"] == protocol))
}

/// `LabData` of `reports/web/types.d.ts`, with the systems of some chapters.
pub(in crate::cli) fn data(has_chapter: &dyn Fn(&Value) -> bool) -> Result<Value, Problem> {
    let mut examples = json!({});
    for template in TEMPLATES.iter().chain(PRODUCTS) {
        examples[template.name] = json!(template.script);
    }

    let mut systems: Vec<Value> = parse(SYSTEMS)?;
    systems.retain(|system| has_chapter(&system["chapter"]));
    for system in &mut systems {
        let field = |name: &str| system[name].as_str().unwrap_or_default();
        let text = chapter(field("chapter")).map(|page| page.text).unwrap_or_default();
        let rules = rules(&text, field("protocol"), &mut examples)?;
        system["title"] = json!(translate(field("title")));
        system["rules"] = Value::Array(rules);
    }
    Ok(json!({ "systems": systems, "examples": examples }))
}

fn parse<T: serde::de::DeserializeOwned>(text: &str) -> Result<T, Problem> {
    serde_json::from_str(text).map_err(|error| Problem::new(error.to_string()))
}

/// Each `LabRule` of `reports/web/types.d.ts`. Adds their lessons to the examples of the editor.
fn rules(chapter: &str, protocol: &str, examples: &mut Value) -> Result<Vec<Value>, Problem> {
    let chapter = chapter.replace("\r\n", "\n").replace("\n   ", " ");
    let found = HEADINGS.iter().find_map(|heading| chapter.split_once(*heading));
    let (_, rest) = found.unwrap_or_default();
    let section = rest.lines().take_while(|line| !line.starts_with("## "));
    let switches: Value = parse(SWITCHES)?;
    let challenges: Value = parse(CHALLENGES)?;
    let mut rules = Vec::new();
    for (title, text, lesson) in section.filter_map(parse_rule) {
        let file = standalone(lesson)?;
        let system = &file["systems"][0];
        if system["protocol"] != protocol && !has_mutant(protocol, &system["mutant"]) {
            continue;
        }
        // A lesson without a mutant breaks its rule with the settings of its variant.
        let mut config = json!({});
        let mut intact = system["config"].clone();
        if system["mutant"].is_null() {
            let mut usual = standalone(lesson.split('@').next().unwrap_or(lesson))?;
            intact = usual["systems"][0]["config"].take();
            for (name, value) in system["config"].as_object().into_iter().flatten() {
                if intact[name] != *value {
                    config[name] = value.clone();
                }
            }
        }

        let challenge = challenges.get(lesson).filter(|_| system["protocol"] == protocol);
        let path = player::player_path(lesson, system["name"].as_str().unwrap_or_default());
        rules.push(json!({
            "title": title, "text": text, "player": path,
            "mutant": system["mutant"], "config": config, "intact": intact,
            "lesson": lesson, "switch": switches[lesson], "challenge": challenge,
        }));
        examples[lesson] = json!(compact(&file));
    }
    Ok(rules)
}

/// A rule also applies to another protocol of its chapter that has the mutant of its lesson.
fn has_mutant(protocol: &str, mutant: &Value) -> bool {
    let mut mutants = registry::find(protocol).into_iter().flat_map(|entry| entry.mutants);
    mutants.any(|info| *mutant == info.mutant.0)
}

/// The title, the statement and the lesson of an item whose lines are joined.
fn parse_rule(item: &str) -> Option<(&str, &str, &str)> {
    let (_number, rest) = item.split_once(". **")?;
    let (title, rest) = rest.split_once("**")?;
    let (text, rest) = LESSON_MARKS.iter().find_map(|mark| rest.split_once(*mark))?;
    let (lesson, _code) = rest.split_once('`')?;
    Some((title, text.trim(), lesson))
}

fn standalone(lesson: &str) -> Result<Value, Problem> {
    let scenario = shipped().load(lesson)?;
    let prepared = prepare(&scenario, scenario.systems()[0], None)?;
    Ok(prepared.standalone(scenario.seed()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::contents::course::course_file;

    #[test]
    fn each_rule_says_what_its_switch_removes_and_each_promise_names_invariants() {
        let data = data(&|_| true).unwrap();
        for system in data["systems"].as_array().unwrap() {
            for rule in system["rules"].as_array().unwrap() {
                assert!(rule["switch"]["label"]["zh"].is_string(), "{}", rule["lesson"]);
            }
            let known = registry::find(system["protocol"].as_str().unwrap()).unwrap().invariants;
            let promises = system["promises"].as_array().unwrap();
            for name in promises.iter().flat_map(|it| it["invariants"].as_array().unwrap()) {
                assert!(known.iter().any(|info| *name == info.name), "{name}");
            }
        }
    }

    #[test]
    fn three_phase_commit_has_the_rules_that_it_shares_with_two_phase_commit() {
        let chapter = course_file("atomic-commit.md").unwrap();
        let found = rules(chapter, "three-phase-commit", &mut json!({})).unwrap();
        let mutants: Vec<_> = found.iter().filter_map(|rule| rule["mutant"].as_str()).collect();
        assert_eq!(mutants, ["majority-vote", "yes-before-prepared-force", "unlock-at-vote"]);
    }
}
