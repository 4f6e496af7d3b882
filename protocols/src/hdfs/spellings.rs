//! The options of `hdfs-site.xml` and `core-site.xml`, and the values that random runs draw.

use serde_json::Value;
use sim_engine::Unit::{Custom, Millis, Seconds};
use sim_engine::{Setting, Spelling, Spellings};

pub(super) const SPELLINGS: Spellings = Spellings::new(
    "HDFS",
    &[
        Spelling::new("dfs.qjournal.write-txns.timeout.ms", "write_timeout", Millis),
        Spelling::new("dfs.qjournal.prepare-recovery.timeout.ms", "recovery_timeout", Millis),
        Spelling::new("dfs.ha.tail-edits.period", "tail_edits_period", Seconds),
        Spelling::new("dfs.ha.log-roll.period", "log_roll_period", Seconds),
        Spelling::new("dfs.ha.fencing.methods", "fencing_method", Custom(fencing_method)),
        Spelling::new("dfs.ha.fencing.ssh.connect-timeout", "ssh_connect_timeout", Millis),
        Spelling::new(
            "ha.failover-controller.graceful-fence.rpc-timeout.ms",
            "graceful_fence_timeout",
            Millis,
        ),
        Spelling::new("ha.zookeeper.session-timeout.ms", "zookeeper_session_timeout", Millis),
        Spelling::new("ha.health-monitor.check-interval.ms", "health_check_interval", Millis),
        Spelling::new("ha.health-monitor.rpc-timeout.ms", "health_rpc_timeout", Millis),
    ],
    &[
        "dfs.ha.tail-edits.in-progress",
        "dfs.journalnode.enable.sync",
        "dfs.qjournal.queued-edits.limit.mb",
        "dfs.qjournal.start-segment.timeout.ms",
        "dfs.replication",
        "ha.failover-controller.new-active.rpc-timeout.ms",
    ],
);

fn fencing_method(text: &str) -> Result<Vec<(&'static str, Value)>, &'static str> {
    let method = match text {
        "sshfence" => "sshfence",
        "shell(/bin/true)" | "shell(true)" | "shell-true" => "shell-true",
        _ => return Err("`sshfence` or `shell(/bin/true)`"),
    };
    Ok(vec![("fencing_method", method.into())])
}

pub(super) const SETTINGS: &[Setting] = &[
    Setting::one_of("write_timeout", &["600ms", "1s", "2s"]),
    Setting::one_of("recovery_timeout", &["800ms", "2s"]),
    Setting::one_of("tail_edits_period", &["200ms", "1s"]),
    Setting::one_of("log_roll_period", &["200ms", "1s", "60s"]),
    Setting::one_of("fencing_method", &["sshfence", "shell-true"]),
    Setting::one_of("graceful_fence_timeout", &["100ms", "400ms"]),
    Setting::one_of("ssh_connect_timeout", &["200ms", "1s"]),
    Setting::one_of("zookeeper_session_timeout", &["500ms", "1s"]),
    Setting::one_of("health_check_interval", &["50ms", "200ms"]),
    Setting::one_of("health_rpc_timeout", &["300ms", "1s"]),
    Setting::one_of("restart_delay", &["20ms", "500ms"]),
    Setting::one_of("client_retry", &["50ms", "150ms"]),
    Setting::one_of("client_give_up", &["800ms", "2s"]),
];
