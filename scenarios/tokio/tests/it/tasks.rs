//! Time, tasks, crashes and panics.

use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use partitura_tokio::{Method, Node, TestError};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, timeout};

use crate::{calm, failure};

const fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

#[test]
fn timers_fire_in_simulated_time() -> Result<(), TestError> {
    let main = |_| async {
        let start = Instant::now();
        let (sender, mut receiver) = mpsc::channel(1);
        tokio::spawn(async move {
            sleep(millis(300)).await;
            sender.send(7).await.unwrap();
        });
        assert!(timeout(millis(100), receiver.recv()).await.is_err());
        assert_eq!(start.elapsed(), millis(101));
        tokio::select! {
            biased;
            () = sleep(millis(500)) => panic!("the channel is first"),
            number = receiver.recv() => assert_eq!(number, Some(7)),
        }
        assert_eq!(start.elapsed(), millis(301));
        Ok(())
    };
    calm(2, main).run()
}

#[test]
fn a_timer_fires_after_its_deadline() -> Result<(), TestError> {
    let main = |_| async {
        let deadline = Instant::now() + millis(100);
        tokio::time::sleep_until(deadline).await;
        assert!(Instant::now() > deadline);
        Ok(())
    };
    calm(1, main).run()
}

#[test]
fn a_paused_process_sees_the_whole_pause_at_once() -> Result<(), TestError> {
    let main = |_| async {
        let start = Instant::now();
        sleep(millis(200)).await;
        assert_eq!(start.elapsed(), millis(600));
        Ok(())
    };
    calm(1, main)
        .set(r#"steps=[{"at":"100ms","do":{"pause":{"node":"n1"}},"lasts":"500ms"}]"#)
        .run()
}

#[test]
fn a_crash_drops_all_tasks_and_their_destructors_have_no_effect() -> Result<(), TestError> {
    struct Farewell(Node, Arc<AtomicU64>);
    impl Drop for Farewell {
        fn drop(&mut self) {
            self.0.disk().write("farewell");
            tokio::spawn(async {});
            self.1.fetch_add(1, Ordering::Relaxed);
        }
    }
    let dropped = Arc::new(AtomicU64::new(0));
    let counter = Arc::clone(&dropped);
    let main = move |node: Node| {
        let dropped = Arc::clone(&counter);
        async move {
            if node.last_crash().is_none() {
                node.disk().write("hello");
                let _farewell = Farewell(node, dropped);
                return std::future::pending().await;
            }
            assert_eq!(node.disk::<&str>().records(), ["hello"]);
            assert!(dropped.load(Ordering::Relaxed) > 0);
            Ok(())
        }
    };
    let crash = r#"{"at":"100ms","do":{"crash":{"node":"n1","of":"process"}},"lasts":"1ms"}"#;
    calm(1, main).set(&format!("steps=[{crash}]")).run()
}

#[test]
fn the_first_panic_of_any_task_is_the_violation() {
    let main = |_| async {
        let task = tokio::spawn(async { panic!("the cause") });
        task.await.expect("a consequence")
    };
    let text = failure(calm(1, main).run());
    assert!(text.contains("`no-panic` is violated") && text.contains("the cause"), "{text}");
    assert!(text.contains("tasks.rs") && !text.contains("a consequence"), "{text}");
}

#[test]
fn a_blocking_closure_runs_as_a_task() -> Result<(), TestError> {
    let main = |node: Node| async move {
        assert_eq!(partitura_tokio::task::spawn_blocking(move || node.id()).await?, 1);
        Ok(())
    };
    calm(1, main).run()
}

#[test]
fn wrong_uses_are_named() {
    const NUMBER: Method<u64, ()> = Method::new("same");
    const TEXT: Method<&str, ()> = Method::new("same");
    let cases = [
        ("error", "n1 ends with the error Kind(NotFound)"),
        ("blocking", "n1 calls `spawn_blocking`"),
        ("real-file", "import those of `partitura_tokio`"),
        ("no-server", "`Node::call`: the ids are 1 to 1; found 2"),
        ("two-methods", "two methods are called `same`"),
    ];
    for (case, words) in cases {
        let main = move |node: Node| async move {
            match case {
                "error" => return Err(std::io::ErrorKind::NotFound.into()),
                "blocking" => tokio::task::spawn_blocking(|| ()).await?,
                "real-file" => drop(tokio::fs::File::open(".").await?),
                "no-server" => node.call(2, NUMBER, 0).await,
                _ => {
                    node.send(1, NUMBER, 0);
                    node.accept(TEXT).await;
                }
            }
            Ok(())
        };
        let text = failure(calm(1, main).run());
        assert!(text.contains(words), "{case}: {text}");
    }
}

#[test]
#[ignore = "it ends its process, so the next test runs it"]
fn endless_yielding() -> Result<(), TestError> {
    let main = |_| async {
        sleep(millis(50)).await;
        loop {
            tokio::task::yield_now().await;
        }
    };
    calm(1, main).run()
}

#[test]
fn a_task_that_never_waits_ends_the_test_with_a_message() {
    let mut binary = Command::new(std::env::current_exe().unwrap());
    let output = binary.args(["--ignored", "--exact", "tasks::endless_yielding"]).output().unwrap();
    let text = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(101), "{text}");
    let words = "tasks::endless_yielding: seed 0: at 51 ms, a task of n1 has not waited";
    assert!(text.contains(words), "{text}");
}
