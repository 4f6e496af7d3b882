//! After a recovery, operations succeed, unless the run itself shows why they cannot.

use scenarios::registry::shipped;
use serde_json::{Value, json};

use crate::support::folder::{Folder, assert_result};

fn folder_with(name: &str, change: impl FnOnce(&mut Value)) -> Folder {
    let mut file = shipped().load(name).expect("it is in the catalog").value().clone();
    file.as_object_mut().expect("a file is an object").remove("variants");
    change(&mut file);
    let folder = Folder::new("verdicts-success");
    folder.file("s.json", &file.to_string());
    folder
}

/// All transfers need the same two locks, so each overlaps others.
fn contended(file: &mut Value) {
    file["workload"] = json!([{
        "clients": "client", "every": "60ms", "until": "11800ms",
        "keys": ["ann", "cyd"], "mix": {"transfer": 1},
    }]);
}

#[test]
fn transactions_that_abort_on_a_leaked_lock_do_not_excuse_each_other() {
    let folder = folder_with("txn2-chaos", contended);
    assert_result(&folder, "sweep s.json --seeds 5", 0, "✓ passed");
    let words = "sweep s.json --seeds 5 --mutant keeps-locks-after-abort";
    assert_result(&folder, words, 1, "`operations-succeed` was violated");
}

#[test]
fn a_time_limit_includes_the_delay_between_rooms() {
    let folder = folder_with("txn2-chaos", |file| {
        contended(file);
        let link = json!({"between": ["a", "b"], "delay": "80ms"});
        file["topology"] = json!({"rooms": ["a", "b"], "links": [link]});
        for (index, group) in file["nodes"].as_array_mut().unwrap().iter_mut().enumerate() {
            group["place"] = json!(if index == 1 { "b" } else { "a" });
        }
    });
    let (_, out, _) = folder.texts("s.json --no-files --detail full");
    let out = out.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(out.contains("a vote can take 168 ms, but the time limit is 150 ms"), "{out}");
}

#[test]
fn a_file_that_loses_messages_has_no_seed_with_a_timely_network() {
    let words = "sweep s.json --randomize --seeds 5 --format json --no-files";
    let strict_seeds = |loss: Option<&str>| {
        let folder = folder_with("txn3-chaos", |file| {
            if let Some(loss) = loss {
                file["network"]["loss"] = json!(loss);
            }
        });
        folder.texts(words).1.parse::<Value>().unwrap()["strict_seeds"].as_u64()
    };
    assert_eq!([strict_seeds(None), strict_seeds(Some("2%"))], [Some(1), None]);
}

#[test]
fn a_write_in_the_step_of_a_crash_hides_no_earlier_one() {
    let folder = folder_with("redis-cluster-chaos", |file| {
        file["systems"][0]["config"]["appendonly"] = json!(true);
        file["systems"][0]["config"]["appendfsync"] = json!("always");
        file["nodes"][1]["count"] = json!(1);
        file["steps"] = json!([]);
        file["chaos"]["kinds"] = json!(["crash-in-step"]);
        file["chaos"]["every"] = json!({"min": "250ms", "max": "750ms"});
        file["chaos"]["lasts"] = json!({"min": "10ms", "max": "250ms"});
        file["expect"] = json!({"holds": ["acknowledged-writes-survive"]});
    });
    assert_result(&folder, "sweep s.json --seeds 200", 0, "✓ passed");
}

#[test]
fn no_setting_is_blamed_for_the_clients_that_a_mutant_leaves_stuck() {
    let folder = Folder::new("verdicts-success");
    let run = "sen-second-vote --seed 0 --mutant name-first-master";
    assert_result(&folder, run, 1, "c2 still tries redis1, although redis3 has taken over");

    let (_, out, _) = folder.texts(&format!("{run} --no-files"));
    let text = out.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(!text.contains("setting causes this"), "{out}");
}
