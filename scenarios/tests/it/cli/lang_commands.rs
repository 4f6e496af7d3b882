//! `--lang zh` in `audit`, `explore` and `sweep`: no English is left, and names stay.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use reports::lang::{columns, invariant_title, translate};
use scenarios::registry::shipped;
use scenarios::{Lang, Translations, registry};

use crate::support::folder::Folder;

const SENTINEL: &str = include_str!("../../../examples/deployment/sentinel.conf");
const ELECTION: &str = include_str!("../../../examples/explore/election.json");
const ENSEMBLE: &str = "clientPort=2181\nserver.1=master:2888:3888\n\
    server.2=replica:2888:3888\nserver.3=leader:2888:3888\n";
const SWEEP: &str = "sweep raft-chaos --seeds 2..3 --mutant commit-old-term";

/// The text without the parts from each `open` to the next `close`.
fn without(text: &str, open: char, close: char) -> String {
    let mut kept = String::new();
    let mut rest = text;
    while let Some((before, inner)) = rest.split_once(open) {
        kept.extend([before, "|"]);
        rest = inner.split_once(close).map_or("", |(_, after)| after);
    }
    kept + rest
}

/// Fails on two English words in a row, apart from commands, code and settings in brackets.
#[track_caller]
fn assert_chinese(text: &str) {
    let prose = without(&without(text, '`', '`'), '（', '）');
    let is_word = |word: &&str| word.len() > 1 && word.chars().all(|c| c.is_ascii_lowercase());
    let is_english = |line: &&str| {
        let words: Vec<&str> = line.split(' ').collect();
        !line.contains("partitura ") && words.windows(2).any(|pair| pair.iter().all(is_word))
    };
    let english: Vec<&str> = prose.lines().filter(is_english).collect();
    assert_eq!(english, [""; 0], "{text}");
}

/// The texts of a page or a figure, without styles and code.
fn texts_of(folder: &Folder, path: &str) -> String {
    let markup = std::fs::read_to_string(folder.0.join(path)).unwrap();
    let (_, body) = markup.split_once("</style>").unwrap();
    without(&body.replace("<code>", "`").replace("</code>", "`"), '<', '>')
}

fn chinese(folder: &Folder, words: &str) -> String {
    let (_, out, notes) = folder.texts(&format!("{words} --lang zh"));
    assert!(!out.is_empty(), "{notes}");
    assert_chinese(&out);
    out
}

#[test]
fn audit_is_chinese_in_the_terminal_and_on_its_page() {
    let folder = Folder::new("lang-audit");
    folder.file("sentinel.conf", SENTINEL);
    for options in ["--no-files", "--detail full --zone a=192.0.2.1 --max-outage 1s --out out"] {
        let out = chinese(&folder, &format!("audit sentinel.conf --seeds 1 {options}"));
        assert!(out.contains("\n建议\n") && out.contains("主机 192.0.2.1 宕机"), "{out}");
        assert!(out.lines().all(|line| columns(line) <= 100 || line.contains("partitura")));
    }
    assert_chinese(&texts_of(&folder, "out/report.html"));
    for name in folder.names("out/figures") {
        assert_chinese(&texts_of(&folder, &format!("out/figures/{name}")));
    }
    let json = std::fs::read_to_string(folder.0.join("out/audit.json")).unwrap();
    assert!(!json.contains("写入"), "{json}");
}

#[test]
fn audit_keeps_hosts_whose_names_have_a_translation() {
    let folder = Folder::new("lang-hosts");
    folder.file("zoo.cfg", ENSEMBLE);
    let out = chinese(&folder, "audit zoo.cfg --seeds 1 --no-files --detail full");
    for part in ["\n  master  ", "\n  replica  ", "\n  leader  ", "主机 leader 宕机"] {
        assert!(out.contains(part), "{part}: {out}");
    }
}

#[test]
fn json_of_an_audit_does_not_depend_on_the_language() {
    let folder = Folder::new("lang-audit-json");
    folder.file("sentinel.conf", SENTINEL);
    let words = "audit sentinel.conf --seeds 1 --no-files --format json";
    assert_eq!(folder.run(words).stdout, folder.run(&format!("{words} --lang zh")).stdout);
}

#[test]
fn sweep_is_chinese_and_its_columns_are_aligned() {
    let folder = Folder::new("lang-sweep");
    chinese(&folder, &format!("{SWEEP} --no-files"));
    let out = chinese(&folder, &format!("{SWEEP} --out out --detail full"));
    let rows = out.lines().filter_map(|line| line.split_once("  成立 "));
    let starts: Vec<usize> = rows.map(|(before, _)| columns(before)).collect();
    assert!(starts.len() > 10 && starts.iter().all(|start| *start == starts[0]), "{out}");
    assert!(out.contains("✓ 选举安全性") && !out.contains("election-safety"), "{out}");
    assert_chinese(&texts_of(&folder, "out/report.html"));
    assert_chinese(&texts_of(&folder, "out/raft-chaos-raft.svg"));
    let json = std::fs::read_to_string(folder.0.join("out/summary.json")).unwrap();
    assert!(json.contains("election-safety") && !json.contains("种子"), "{json}");
}

#[test]
fn search_is_chinese() {
    let folder = Folder::new("lang-explore");
    folder.file("election.json", ELECTION);
    let out = chinese(&folder, "explore election.json --no-files");
    assert!(out.contains("次运行") && out.contains("CPU 时间"), "{out}");
}

#[test]
fn words_of_a_textbook_find_their_lessons() {
    let folder = Folder::new("lang-list");
    for (word, lesson) in
        [("logIndex", "raft-figure7-repair"), ("集中式", "rcl-gossip-convergence-vs-zk-watch")]
    {
        let (_, out, notes) = folder.texts(&format!("list {word} --lang zh"));
        assert_eq!(out.split_whitespace().next(), Some(lesson), "{out}{notes}");
    }
}

#[test]
fn errors_of_list_and_explain_are_chinese_and_suggest_something() {
    let folder = Folder::new("lang-errors");
    for (words, part) in [
        ("list 量子纠缠", "没有场景包含 `量子纠缠`\n提示：含有相同汉字的术语：`"),
        ("list xqzxqzxqz", "提示：`partitura list --lang zh`"),
        ("list --family rafts", "`rafts`\n提示：是不是要找 `raft`？\n"),
        ("explain 量子纠缠", "未知的名称 `量子纠缠`\n提示：含有相同汉字的术语：`"),
        ("explain quorom", "提示：是不是要找 `quorum`？\n"),
    ] {
        let (code, _, notes) = folder.texts(&format!("{words} --lang zh"));
        assert!(code == 2 && notes.starts_with("错误：") && notes.contains(part), "{notes}");
        assert_chinese(&notes);
    }
}

#[test]
fn steps_expectations_and_settings_are_chinese() {
    let folder = Folder::new("lang-show");
    let out = chinese(&folder, "show split-brain");
    for part in ["n1 至 n5（服务器）", "“选举安全性”", "0 ms 时：触发 n1 的选举定时器"]
    {
        assert!(out.contains(part), "{part}: {out}");
    }
    let out = chinese(&folder, "explain max_inflight");
    assert!(out.contains("尚未得到确认"), "{out}");
}

#[test]
fn each_invariant_has_a_title() {
    let _language = Translations::load(Lang::Zh, &[]).unwrap().enter(None);
    let invariants = registry::ALL.iter().flat_map(|protocol| protocol.invariants.iter());
    let names = invariants.map(|info| info.name);
    let untitled: Vec<&str> = names.filter(|name| invariant_title(name) == *name).collect();
    assert_eq!(untitled, [""; 0], "add them to lang/zh/titles.json");
}

#[test]
fn sentences_have_the_titles_of_invariants_and_timers() {
    let scenario = shipped().load("split-brain").unwrap();
    let _language = Translations::load(Lang::Zh, &[]).unwrap().enter(Some(&scenario));
    assert_eq!(translate("violates isolation"), "违反“隔离性”");
    assert_eq!(translate("Also violated: `durability` · my-own"), "同时违反了“持久性”、my-own");
    assert_eq!(translate("master-down timer"), "主路由器失效定时器");
    assert_eq!(translate("parallel-syncs 1"), "parallel-syncs 1");
}

#[test]
fn a_label_of_a_user_that_begins_like_one_of_paxos_stays_as_it_is() {
    let _language = Translations::load(Lang::Zh, &[]).unwrap().enter(None);
    assert_eq!(translate("Prepare after 0"), "Prepare after 0");
    assert_eq!(translate("prepare 7"), "准备 7");
}
