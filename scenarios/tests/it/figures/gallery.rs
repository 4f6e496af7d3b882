//! The figures in the gallery are up to date.

#![expect(clippy::unwrap_used, reason = "a test that cannot draw must fail")]

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use partitura::internal::file::Lang;
use reports::comparison::Comparison;
use scenarios::Translations;
use scenarios::registry::shipped;
use scenarios::{catalog, compared, measure};

use crate::figures::layout::report_of;
use crate::support::folder::Folder;
use crate::support::selection::systems;

const FIGURES: [&str; 5] = [
    "split-brain",
    "raft-vote-up-to-date --mutant no-log-check",
    "raft-prevote-rejoin",
    "quorum-new-old-inversion --preset poster",
    "zab-minority-proposal --preset poster",
];

/// Draws a scenario with the binary.
fn draw(name: &str, lang: Lang) -> String {
    if ["registry-same-faults", "crash-the-leader"].contains(&name) {
        return draw_comparison(name, Size::Full, lang);
    }
    let output = Command::new(env!("CARGO_BIN_EXE_partitura"))
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/figures"))
        .args(name.split(' '))
        .args(["--no-files", "--export", "svg=-", "--lang", lang.code()])
        .output()
        .unwrap();
    // A mutant violates an invariant.
    let code = i32::from(name.contains("--mutant"));
    assert_eq!(output.status.code(), Some(code), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[derive(Clone, Copy)]
enum Size {
    Full,
    Small,
}

/// Draws a picture of all systems of a scenario.
fn draw_comparison(name: &str, size: Size, lang: Lang) -> String {
    let scenario = shipped().load(name).unwrap();
    let _language = Translations::load(lang, &[]).unwrap().enter(Some(&scenario));
    let reports = systems(&scenario).into_iter().map(|prepared| {
        report_of(&prepared, measure(&scenario, &prepared, scenario.seed()).unwrap().0)
    });
    let reports: Vec<_> = reports.collect();
    let systems = compared(&scenario, &reports).unwrap();
    let comparison = Comparison::new(&systems).unwrap();
    match size {
        Size::Full => comparison.svg(),
        Size::Small => comparison.small_svg(),
    }
}

fn file(name: &str) -> PathBuf {
    let gallery = Path::new(env!("CARGO_MANIFEST_DIR")).join("../reports/gallery");
    gallery.join(format!("{}.svg", name.replace(" --preset ", "-").replace(" --mutant ", "-")))
}

#[test]
fn gallery_command_refuses_a_file_as_its_directory() {
    let mut command = Command::new(env!("CARGO_BIN_EXE_partitura"));
    let output = command.arg("gallery").arg(file("split-brain")).output().unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("split-brain.svg"));
}

#[test]
fn gallery_shares_the_script_and_shortens_a_long_run() {
    let folder = Folder::new("gallery");
    assert!(folder.run("gallery out kafka-steady").status.success());
    let read = |path: &str| std::fs::read_to_string(folder.0.join("out").join(path)).unwrap();
    let player = read("kafka-steady/kafka/report.html");
    assert!(player.len() < 75_000, "{} bytes", player.len());
    assert!(player.contains("src=\"../../player.js\""));
    assert!(read("player.js").contains("class Player"));
    assert!(read("benchmarks.html").contains("href=\"kafka-steady/kafka/report.html\""));
}

/// `REWRITE=1` redraws them: check each one before you commit it.
#[test]
#[expect(clippy::disallowed_methods, reason = "the variable selects between writing and checking")]
fn generated_gallery_is_up_to_date() {
    let chapters = crate::manual::markdown::chapters();
    let links = chapters.iter().flat_map(crate::manual::markdown::Page::links);
    let of_course =
        links.filter_map(|link| link.strip_prefix("../../reports/gallery/")?.strip_suffix(".svg"));
    let is_lesson = |name: &&str| name.split('@').next().and_then(catalog::find).is_some();
    let names: BTreeSet<&str> = of_course.filter(is_lesson).collect();
    let mut figures = Vec::from(FIGURES.map(|name| (name.to_owned(), draw(name, Lang::En))));
    for name in ["lost-write", "lost-write-edited"] {
        figures.push((format!("editing/{name}"), draw(&format!("{name}.json"), Lang::En)));
    }
    for (lang, folder) in [(Lang::En, ""), (Lang::Zh, "zh/")] {
        figures.extend(names.iter().map(|name| (format!("{folder}{name}"), draw(name, lang))));
        let small = draw_comparison("one-partition-six-systems", Size::Small, lang);
        figures.push((format!("{folder}comparison-small"), small));
    }
    for (name, drawn) in figures {
        if std::env::var("REWRITE").is_ok() {
            std::fs::write(file(&name), &drawn).unwrap();
        }
        let kept = std::fs::read_to_string(file(&name)).unwrap_or_default();
        assert!(
            drawn == kept,
            "the figure of {name} has changed; if that is intended, run `.ci/generate`"
        );
    }
}
