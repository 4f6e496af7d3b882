//! `list` and `explain` find a lesson by the words of textbooks, manuals and interview notes.

use crate::support::folder::Folder;
use crate::support::selection::sample;

/// Searches, each with a lesson that must be among the first three.
const SEARCHES: &[(&str, &str)] = &[
    ("分布式锁", "lock-setnx-crash-before-expire"),
    ("故障转移", "sen-failover-end-to-end"),
    ("预下线", "rcl-pfail-to-fail"),
    ("抽屉原理", "quorum-read-cases"),
    ("时钟向量", "dyn-vector-clock-siblings"),
    ("差异化同步", "zab-sync-strategies"),
    ("回滚同步", "zab-sync-strategies@trunc"),
    ("病毒协议", "gossip-spread"),
    ("续命", "lock-watchdog-renewal-race"),
    ("误删", "lock-expiry-deletes-others"),
    ("闪断", "rrep-partial-resync-or-full"),
    ("槽指派", "rcl-slots-assign-and-coverage"),
    ("共同一致", "raft-joint-consensus"),
    ("断点续传", "rrep-partial-resync-or-full"),
    ("去中心化", "rcl-gossip-convergence-vs-zk-watch"),
    ("单点故障", "txn2-coordinator-crash-blocks-locks"),
    ("候选人", "raft-elect"),
    ("虚结点", "shard-consistent-ring-vnodes"),
    ("一致性Hash算法", "shard-ring-join"),
    ("２ＰＣ", "txn2-commit-and-abort"),
    ("16384", "rcl-slots-assign-and-coverage"),
    ("2000", "rcl-large-2000"),
    ("W+R>N", "quorum-nwr-basic"),
    ("thundering herd", "lock-zk-sequential"),
    ("Service registries", "registry-same-faults"),
    ("min.insync.replicas", "kafka-isr-shrink-and-commit"),
    ("min-slaves-to-write", "rrep-min-replicas"),
    ("raft-chaos", "raft-chaos"),
    // The glossary has only parts of these.
    ("kafka脑裂", "kafka-controller-failover-fencing"),
    ("Raft的日志压缩", "raft-snapshot-install-lagging"),
    ("redis哨兵主观下线", "sen-sdown-to-odown"),
    ("Eureka自我保护机制", "registry-eureka-ap-partition"),
    ("zookeeper watcher mechanism", "zab-watch-reconnect"),
];

#[test]
fn sampled_a_term_finds_its_lesson_among_the_first_three() {
    let folder = Folder::new("glossary-list");
    for (words, lesson) in SEARCHES.iter().step_by(sample(5, 1)) {
        let (code, out, notes) = folder.texts(&format!("list {words}"));
        let mut first = out.lines().take(3).filter_map(|line| line.split_whitespace().next());
        assert!(code == 0 && first.any(|name| name == *lesson), "{words}: {out}{notes}");
    }
}

#[test]
fn explain_answers_in_the_language_of_the_option_or_else_of_the_name() {
    let folder = Folder::new("glossary-explain");
    for (arguments, part) in [
        ("quorum --lang zh", "常见误解："),
        ("--lang zh split brain", "两个节点同时充当领导者。"),
        ("split brain --lang=zh", "演示：partitura split-brain --lang zh"),
        ("脑裂", "反例：partitura raft-partition-two-leaders@local-reads"),
        ("脑裂 --lang en", "Refuted by: partitura raft-partition-two-leaders@local-reads"),
        ("仲裁", "quorum-nwr-basic"),
        ("主观下线", "sen-sdown-to-odown"),
        ("误删", "lock-expiry-deletes-others"),
        ("kafka脑裂", "kafka-controller-failover-fencing"),
        ("slow-disk --lang zh", "每次刷盘"),
        ("选举安全性", "election-safety"),
        ("syncLimit --lang zh", "zab 的配置项"),
        ("-odown --lang zh", "的事实"),
    ] {
        let (code, out, notes) = folder.texts(&format!("explain {arguments}"));
        assert!(code == 0 && out.contains(part), "{arguments}: {out}{notes}");
    }
}

#[test]
fn explain_refuses_an_unknown_option() {
    let (code, _, notes) = Folder::new("glossary-option").texts("explain quorum --langg zh");
    assert!(code == 2 && notes.contains("unexpected argument '--langg'"), "{notes}");
}
