//! `--lang zh`: the catalog is translated, texts fit, and data does not change.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use reports::figure::{Figure, Options, Preset, render};
use reports::lang::{self, Language, Table, Translator, translate};
use scenarios::registry::shipped;
use scenarios::{Lang, Scenario, Translations};
use serde_json::json;

use crate::support::folder::Folder;
use crate::support::selection::{scenarios, systems};
use crate::systems::every_run::Drawn;

/// Loading also compares the placeholders of each entry.
fn chinese() -> Translations {
    Translations::load(Lang::Zh, &[]).unwrap_or_else(|problem| panic!("{problem}"))
}

/// The scenarios of the families that have a translation file.
fn translated(chinese: &Translations) -> impl Iterator<Item = &'static Scenario> {
    scenarios().iter().filter(|scenario| chinese.files().any(|name| name == scenario.family()))
}

#[test]
fn all_translation_files_are_embedded() {
    let folder = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/lang/zh")).unwrap();
    let files: BTreeSet<_> =
        folder.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    assert_eq!(files, chinese().files().map(|name| format!("{name}.json")).collect());
}

#[test]
fn each_old_wording_leads_to_a_translated_text() {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let entries = |file: PathBuf| -> BTreeMap<String, String> {
        serde_json::from_str(&std::fs::read_to_string(file).unwrap()).unwrap()
    };
    let files = std::fs::read_dir(package.join("lang/zh")).unwrap();
    let texts = files.flat_map(|file| entries(file.unwrap().path()).into_keys());
    let texts: BTreeSet<String> = texts.map(|text| text.trim_end_matches('.').to_owned()).collect();
    for current in entries(package.join("../reports/src/lang/reworded.json")).values() {
        assert!(texts.contains(current), "not in use: {current}");
    }
}

#[test]
fn titles_lessons_captions_and_invariants_are_translated() {
    let chinese = chinese();
    let _language = chinese.enter(None);
    for scenario in translated(&chinese) {
        let invariants = systems(scenario).into_iter().flat_map(|system| system.invariants.iter());
        scenario.texts().chain(invariants.map(|it| it.short)).map(lang::template).for_each(drop);
    }
    assert_eq!(lang::untranslated(), [""; 0], "see docs/reference/translations.md");
}

/// The first scenario of each protocol and all lessons are translated, and their texts fit.
pub(crate) fn check_chinese(drawn: &Drawn) {
    thread_local! {
        static CHINESE: Translations = chinese();
    }
    let Drawn { scenario, prepared, report, .. } = drawn;
    let has_lesson = scenario.file.figure_texts().next().is_some();
    let is_of_protocol = |other: &&Scenario| other.file.systems[0].protocol == prepared.protocol;
    let first = scenarios().iter().find(is_of_protocol);
    let is_first = first.is_some_and(|first| first.label() == scenario.label());
    if prepared.system != scenario.systems()[0] || !(is_first || has_lesson) {
        return;
    }
    let _language = CHINESE.with(|chinese| chinese.enter(Some(scenario)));
    let mut presets = vec![Preset::Figure];
    if is_first {
        presets.push(Preset::Slide);
    }
    for preset in presets {
        let Figure { labels_omitted, collisions, .. } = render(report, &Options::on(preset));
        assert_eq!([labels_omitted, collisions].concat(), [""; 0], "{preset:?}");
    }
    let text = reports::terminal(report, false);
    assert_eq!(text.lines().find(|line| lang::columns(line) > 100), None);
    assert_eq!(lang::untranslated(), [""; 0]);
}

#[test]
fn a_sentence_is_translated_completely_or_not_at_all() {
    let mut table = Table::default();
    table.insert("{a} sends {what} to {b}.", "{a} 向 {b} 发送 {what}。").unwrap();
    table.insert("votes", "选票").unwrap();
    let names = BTreeSet::from(["east".to_owned()]);
    let scope = Translator::new(Language::CHINESE, vec![Arc::new(table)], names).enter();
    assert_eq!(translate("east sends votes to n2, n3."), "east 向 n2、n3 发送选票。");
    assert_eq!(translate("Votes: n1 sends x=2 to n2"), "选票：n1 向 n2 发送 x=2");
    assert_eq!(translate("n1 sends votes to (1, x)"), "n1 向 (1, x) 发送选票");
    assert_eq!(translate("Votes. n1 sends old votes to n2."), "选票。n1 sends old votes to n2.");
    assert_eq!(lang::untranslated(), ["{0} sends old votes to {1}"]);
    drop(scope);
    assert_eq!(translate("votes"), "votes");
}

#[test]
fn lines_break_between_characters_but_not_before_punctuation() {
    assert_eq!(lang::wrap_columns("网络分区，n1 退位。", 8), ["网络分", "区，n1", "退位。"]);
    assert_eq!(lang::padded("成立", 6), "成立  ");
}

#[test]
fn json_does_not_depend_on_the_language() {
    let folder = Folder::new("lang-json");
    let words = "raft-figure8-indirect-commit --mutant commit-old-term --no-files --format json";
    assert_eq!(folder.run(words), folder.run(&format!("{words} --lang zh")));
}

#[test]
fn scenario_files_and_added_files_bring_translations() {
    let folder = Folder::new("lang-own");
    let mut scenario = shipped().load("split-brain").unwrap().value().clone();
    (scenario["title"], scenario["lesson"]) = (json!("My title"), json!("My lesson."));
    scenario["variants"] = json!([]);
    scenario["translations"] = json!({"zh": {"My title": "我的标题"}});
    folder.file("mine.json", &scenario.to_string());
    let out = |words: &str| String::from_utf8(folder.run(words).stdout).unwrap();
    assert_eq!(out("untranslated mine.json --lang zh --all"), "{\n  \"My lesson.\": \"\"\n}\n");

    let words = "mine.json --no-files --lang zh --translations more.json";
    folder.file("more.json", r#"{"My lesson.": "我的要点。"}"#);
    assert!(out(words).starts_with("我的标题\n我的要点。\n"));
    let refused = folder.file("more.json", r#"{"{a} waits": "{b} 等待"}"#).run(words);
    let message = String::from_utf8(refused.stderr).unwrap();
    assert_eq!(refused.status.code(), Some(2));
    assert!(message.contains("more.json:1:") && message.contains("`{a}` must occur"), "{message}");
}
