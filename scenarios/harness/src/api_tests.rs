//! Public functions that no test of a run calls.

use protocols::raft::Raft;

use crate::check::is_path;
use crate::document::{Document, Part, Path};
use crate::fake::{self, SCENARIO};
#[cfg(unix)]
use crate::output::command::quoted;
use crate::run::{Entry, prepare};

#[test]
fn variant_replaces_only_the_texts_that_it_has() {
    let own_lesson = r#""name": "liar", "lesson": "A reply can be false.","#;
    let text = SCENARIO.replace(r#""name": "liar","#, own_lesson);
    let scenario = fake::registry().parse("f.json", &text).unwrap();
    assert_eq!(scenario.lesson(), "Each request gets a reply.");
    let variant = scenario.at_variant("liar").unwrap();
    assert_eq!(variant.lesson(), "A reply can be false.");
    assert_eq!(variant.title(), "A register");
    assert_eq!(variant.label(), "small@liar");
}

#[test]
fn path_holds_the_paths_that_extend_it() {
    let step = Path::root().key("steps").part(Part::Index(2));
    let action = step.join(&Path::root().key("do"));
    assert_eq!(action.to_string(), "steps[2].do");
    assert_eq!(step.parts(), [Part::Key("steps".to_owned()), Part::Index(2)]);
    assert!(step.holds(&step) && step.holds(&action));
    assert!(!action.holds(&step));
}

#[test]
fn only_a_described_entry_has_a_schema() {
    assert!(Entry::described::<Raft>().words.is_some());
    assert!(Entry::of::<Raft>().words.is_none());
}

#[test]
fn simulated_nodes_have_no_logs() {
    let scenario = fake::registry().parse("f.json", SCENARIO).unwrap();
    assert!(prepare(&scenario, "one", None).unwrap().logs().is_empty());
}

#[test]
fn argument_is_a_path_by_its_separator_or_extension() {
    for path in ["-", "./store", r"tests\store", "store.json", "store.JSONC"] {
        assert!(is_path(path), "{path}");
    }
    for name in ["split-brain", "redis-7.2"] {
        assert!(!is_path(name), "{name}");
    }
}

#[test]
fn document_above_its_limit_is_refused() {
    assert_eq!(Document::parse_at_most("f.json", "{}", 2).unwrap().origin(), "f.json");
    let problem = Document::parse_at_most("f.json", "{ }", 2).unwrap_err().to_string();
    assert!(problem.contains("at most 2 bytes; found 3"), "{problem}");
}

#[test]
#[cfg(unix)]
fn word_is_quoted_only_if_a_shell_would_change_it() {
    assert_eq!(quoted("config.patience=40ms"), "config.patience=40ms");
    assert_eq!(quoted(""), "''");
    assert_eq!(quoted("a b"), "'a b'");
    assert_eq!(quoted("it's"), r"'it'\''s'");
}
