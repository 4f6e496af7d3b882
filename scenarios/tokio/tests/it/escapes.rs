//! What leaves the simulation ends its test.

#![cfg(all(target_os = "linux", target_env = "gnu"))]
#![expect(clippy::disallowed_methods, reason = "these are the subject")]

use std::io::Write;
use std::sync::Once;

use crate::{calm, failure, folder};

#[test]
fn a_thread_a_real_file_and_a_real_socket_are_named_with_their_place() {
    static THREAD: Once = Once::new();
    std::fs::create_dir_all(folder()).unwrap();
    for (case, words) in [
        ("thread", "n1 starts a thread (`pthread_create`)"),
        ("write", "n1 writes a real file (`write`)"),
        ("sync", "n1 syncs a real file (`fsync`)"),
        ("listener", "n1 opens a real socket (`bind`)"),
        ("tokio", "`partitura-as-tokio`"),
    ] {
        let path = folder().join("real");
        let main = move |_| {
            let path = path.clone();
            async move {
                match case {
                    // Only the first run of the process starts it.
                    "thread" => THREAD.call_once(|| drop(std::thread::spawn(|| ()))),
                    "write" => std::fs::write(path, "x")?,
                    "sync" => std::fs::File::create(path)?.sync_all()?,
                    "listener" => drop(std::net::TcpListener::bind("127.0.0.1:0")?),
                    _ => drop(tokio::net::TcpListener::bind("127.0.0.1:0").await?),
                }
                Ok(())
            }
        };
        let text = failure(calm(1, main).run());
        assert!(text.contains(words), "{case}: {text}");
        assert!(text.contains("escapes::") || text.contains("`debug = 1`"), "{case}: {text}");
    }
}

#[test]
fn a_server_can_log_to_a_device_and_read_a_real_file() {
    let main = |_| async {
        std::fs::File::create("/dev/null")?.write_all(b"a line of a log")?;
        assert!(!std::fs::read("Cargo.toml")?.is_empty());
        Ok(())
    };
    calm(1, main).run().unwrap();
}
