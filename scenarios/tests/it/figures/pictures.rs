//! `--export png` and `--export pdf`.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use scenarios::registry::shipped;
use serde_json::json;

use crate::support::folder::Folder;

/// The width and height in the header of a PNG, or of the first `<svg>` at twice its size.
fn size(folder: &Folder, file: &str) -> [u32; 2] {
    let bytes = std::fs::read(folder.0.join(file)).unwrap();
    if bytes.starts_with(b"\x89PNG") {
        return [16, 20].map(|at| u32::from_be_bytes(bytes[at..at + 4].try_into().unwrap()));
    }
    let svg = String::from_utf8(bytes).unwrap();
    [" width=\"", " height=\""].map(|name| {
        2 * svg
            .split(name)
            .nth(1)
            .unwrap()
            .split(['"', '.'])
            .next()
            .unwrap()
            .parse::<u32>()
            .unwrap()
    })
}

#[test]
fn a_picture_shows_the_figure_the_comparison_or_a_chart() {
    let folder = Folder::new("pictures");
    let (code, _, notes) =
        folder.texts("raft-elect --preset slide --export png=a.png --export pdf=a.pdf");
    assert_eq!((code, size(&folder, "a.png")), (0, [2560, 1440]), "{notes}");
    let pdf = String::from_utf8_lossy(&std::fs::read(folder.0.join("a.pdf")).unwrap()).into_owned();
    assert!(pdf.starts_with("%PDF") && pdf.contains("/MediaBox [0 0 960 540]"));
    assert!(pdf.contains("/FontDescriptor"), "the text stays text");

    let mut scenario = shipped().load("split-brain").unwrap().value().clone();
    let system = |name| json!({"name": name, "protocol": "raft"});
    scenario["systems"] = json!([system("one"), system("two")]);
    folder.file("two.json", &scenario.to_string());
    for (flags, svg) in
        [("", "comparison.svg"), ("--picture comparison-small", "comparison-small.svg")]
    {
        let (_, _, notes) = folder.texts(&format!("two.json --out out --export png=b.png {flags}"));
        let [width, height] = size(&folder, "b.png");
        let [expected_width, expected_height] = size(&folder, &format!("out/{svg}"));
        assert!(width == expected_width && height.abs_diff(expected_height) <= 2, "{svg}: {notes}");
    }
}

#[test]
fn a_picture_needs_a_file_and_a_name_that_the_run_has() {
    let folder = Folder::new("pictures");
    for (flags, part) in [
        ("--export png=-", "cannot go to stdout"),
        ("--export pdf=a.pdf --picture outages", "it has `figure`"),
        ("--export svg=a.svg --picture figure", "needs `--export png=FILE`"),
    ] {
        let (code, _, notes) = folder.texts(&format!("raft-elect {flags}"));
        assert!(code == 2 && notes.contains(part), "{flags}: {notes}");
    }
    assert_eq!(folder.names("."), [""; 0]);
}
