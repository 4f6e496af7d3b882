//! `sweep --vary` answers with a table.

use crate::support::folder::Folder;

const TICKS: &str = "sweep failover-timeout --seeds 2 --vary config.tick_time=200ms,400ms";

/// The cells of a row; row 0 is the head.
fn cells(out: &str, row: usize) -> Vec<&str> {
    let line = out.lines().nth(row).unwrap_or_default();
    line.split("  ").map(str::trim).filter(|cell| !cell.is_empty()).collect()
}

#[test]
fn a_short_timeout_has_false_failovers() {
    let folder = Folder::new("vary-table");
    let (code, out, _) = folder.texts(&format!("{TICKS} --out out"));
    assert!(code == 0 && out.lines().count() <= 15, "{out}");
    assert_eq!([0, 1, 2].map(|row| cells(&out, row)[3]), ["false failovers", "2", "0"]);
    let report = std::fs::read_to_string(folder.0.join("out/report.html")).unwrap();
    assert!(report.contains("<main>\n<a class=\"chart\" href=\"./charts/values.svg\">"));
    assert!(folder.0.join("out/charts/values.svg").is_file());
}

#[test]
fn each_system_has_outages_but_not_each_has_failovers() {
    let folder = Folder::new("vary-systems");
    for system in ["raft", "zab", "redis", "sentinel", "redis-cluster", "2pc", "3pc", "quorum"] {
        let words = format!("sweep {system} --seeds 1 --no-files --vary chaos.search=plain,aimed");
        let (_, out, notes) = folder.texts(&words);
        for row in [cells(&out, 1), cells(&out, 2)] {
            assert!(row.len() == 6 && row[1] != "–", "{system}: {out}{notes}");
            assert!(!["2pc", "quorum"].contains(&system) || row[3] == "–", "{out}");
            assert!(system != "sentinel" || row[4] != "–", "{out}");
        }
    }
    assert!(folder.names(".").is_empty());
}

#[test]
fn the_table_says_what_was_not_measured() {
    let folder = Folder::new("vary-extent");
    let (_, out, _) = folder.texts("sweep raft-elect --seeds 201 --vary seed=1 --no-files");
    assert!(out.contains("the first 200 of 201 seeds"), "{out}");
    let (_, out, _) = folder.texts(&format!("{TICKS} --budget 10m --no-files"));
    assert!(cells(&out, 1)[1..5] == ["–"; 4] && out.contains("Not measured"), "{out}");
}

#[test]
fn the_table_is_translated() {
    let (_, out, _) = Folder::new("vary-zh").texts(&format!("{TICKS} --no-files --lang zh"));
    assert!(!out.contains("outage") && out.contains("测量了"), "{out}");
}
