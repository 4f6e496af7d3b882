//! The faults of a disk reach the calls of a program as errors.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::sync::{Arc, Mutex};

use partitura_tokio::Node;
use partitura_tokio::fs::{self, File};
use tokio::io::AsyncWriteExt;
use tokio::time::{Duration, sleep};

use crate::{calm, failure};

const FAIL_SYNC: &str = r#"{"at":"50ms","do":{"fail-sync":{"node":"n1"}}}"#;
const POWER_FAILURE: &str = r#"{"at":"300ms","do":{"crash":{"node":"n1"}},"lasts":"1ms"}"#;

/// The contents of a file after a failed sync, a successful one and a power failure.
fn contents_after_retry(writes_again: bool) -> Vec<String> {
    let found: Arc<Mutex<BTreeSet<String>>> = Arc::default();
    let shared = Arc::clone(&found);
    let main = move |node: Node| {
        let found = Arc::clone(&shared);
        async move {
            if node.last_crash().is_some() {
                let content = fs::read_to_string("log").await?;
                found.lock().unwrap().insert(content);
                return Ok(());
            }
            let mut file = File::create("log").await?;
            File::open(".").await?.sync_all().await?;
            sleep(Duration::from_millis(100)).await;
            file.write_all(b"entry").await?;
            let other = File::open("log").await?;
            assert!(file.sync_all().await.is_err());
            assert!(other.sync_all().await.is_err());
            assert_eq!(fs::read_to_string("log").await?, "entry");
            if writes_again {
                fs::write("log", "entry").await?;
            }
            file.sync_all().await
        }
    };
    let test = calm(1, main).set(&format!("steps=[{FAIL_SYNC},{POWER_FAILURE}]"));
    test.set("duration=400ms").seeds(0..30).run().unwrap();
    found.lock().unwrap().iter().cloned().collect()
}

#[test]
fn a_second_sync_does_not_save_what_a_failed_one_has_lost() {
    assert_eq!(contents_after_retry(false), [""]);
    assert_eq!(contents_after_retry(true), ["entry"]);
}

#[test]
fn a_full_disk_refuses_only_writes_that_need_space() {
    let main = |_: Node| async move {
        fs::write("old", "abc").await?;
        let mut sparse = File::create("sparse").await?;
        sparse.set_len(100).await?;
        sleep(Duration::from_millis(100)).await;
        let error = fs::write("new", "abc").await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::StorageFull);
        sparse.write_all(b"abc").await?;
        assert_eq!(sparse.flush().await.unwrap_err().kind(), ErrorKind::StorageFull);
        let mut old = File::options().write(true).open("old").await?;
        old.write_all(b"xyz").await?;
        old.flush().await?;
        old.sync_all().await?;
        fs::remove_file("new").await?;
        sleep(Duration::from_millis(200)).await;
        fs::write("new", "abc").await?;
        io::Result::Ok(())
    };
    let full = r#"steps=[{"at":"50ms","do":{"full-disk":{"node":"n1"}},"lasts":"200ms"}]"#;
    calm(1, main).set(full).set("duration=400ms").seeds(0..10).run().unwrap();
}

#[test]
fn a_fault_that_no_server_can_notice_is_refused() {
    let test = partitura_tokio::cluster(1, |_: Node| async {}).clients(0);
    let error = failure(test.set(r#"chaos.kinds=["corrupt-read"]"#).run());
    assert!(error.contains("cannot notice the fault `corrupt-read`"), "{error}");
}
