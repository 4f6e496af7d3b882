//! What leaves the simulation ends its test.

#![cfg(all(target_os = "linux", target_env = "gnu"))]
#![expect(clippy::disallowed_methods, reason = "these are the subject")]

use std::backtrace::Backtrace;
use std::fs::File;
use std::io::Write;
use std::net::UdpSocket;
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Once};
use std::time::Duration;

use crate::{calm, failure, folder};

fn appending(path: &Path) -> std::io::Result<File> {
    File::options().append(true).open(path)
}

#[test]
fn a_thread_a_real_file_and_a_real_socket_are_named_with_their_place() {
    static THREAD: Once = Once::new();
    drop(std::fs::remove_dir_all(folder()));
    std::fs::create_dir_all(folder()).unwrap();
    for (case, words) in [
        ("thread", "n1 starts a thread (`pthread_create`)"),
        ("write", "n1 writes a real file (`write`)"),
        ("create", "n1 creates or empties a real file (`open`)"),
        ("copy", "n1 creates or empties a real file (`open`)"),
        ("shorten", "n1 writes a real file (`ftruncate`)"),
        ("rename", "n1 renames a real file (`rename`)"),
        ("remove", "n1 removes a real file (`unlink`)"),
        ("sync", "n1 syncs a real file (`fsync`)"),
        ("wipe", "n1 removes a real file (`unlink`)"),
        ("folder", "n1 creates a real folder (`mkdir`)"),
        ("link", "n1 creates a real link (`link`)"),
        ("mode", "n1 changes the permissions of a real file (`chmod`)"),
        ("owner", "n1 reaches the real system (`system call"),
        ("process", "n1 starts a process (`clone`)"),
        ("sleep", "n1 sleeps in real time (`sleep`)"),
        ("listener", "n1 opens a real socket (`bind`)"),
        ("tokio", "`partitura-as-tokio`"),
    ] {
        let path = folder().join("real");
        std::fs::write(&path, "old").unwrap();
        let main = move |_| {
            let path = path.clone();
            async move {
                match case {
                    // Only the first run of the process starts it.
                    "thread" => THREAD.call_once(|| drop(std::thread::spawn(|| ()))),
                    "write" => appending(&path)?.write_all(b"x")?,
                    "create" => drop(File::create(path)?),
                    "copy" => drop(std::fs::copy(&path, path.with_extension("copy"))?),
                    "shorten" => appending(&path)?.set_len(1)?,
                    "rename" => std::fs::rename(&path, path.with_extension("new"))?,
                    "remove" => std::fs::remove_file(path)?,
                    "sync" => appending(&path)?.sync_all()?,
                    "wipe" => std::fs::remove_dir_all(path.parent().unwrap())?,
                    "folder" => std::fs::create_dir(path.with_extension("new"))?,
                    "link" => std::fs::hard_link(&path, path.with_extension("new"))?,
                    "mode" => std::fs::set_permissions(&path, path.metadata()?.permissions())?,
                    "owner" => std::os::unix::fs::chown(&path, None, None)?,
                    "process" => drop(Command::new("rm").arg(path).status()?),
                    "sleep" => std::thread::sleep(Duration::from_millis(1)),
                    "listener" => drop(std::net::TcpListener::bind("127.0.0.1:0")?),
                    _ => drop(tokio::net::TcpListener::bind("127.0.0.1:0").await?),
                }
                Ok(())
            }
        };
        let text = failure(calm(1, main).run());
        assert!(text.contains(words), "{case}: {text}");
        assert!(text.contains("escapes::") || text.contains("`debug = 1`"), "{case}: {text}");

        assert_eq!(std::fs::read_to_string(folder().join("real")).unwrap(), "old", "{case}");
        assert_eq!(std::fs::read_dir(folder()).unwrap().count(), 1, "{case}");
    }
}

#[test]
fn a_socket_from_before_the_run_sends_nothing_unless_real_io_is_allowed() {
    let collector = UdpSocket::bind("127.0.0.1:0").unwrap();
    collector.set_nonblocking(true).unwrap();
    let address = collector.local_addr().unwrap();
    let metrics = Arc::new(UdpSocket::bind("127.0.0.1:0").unwrap());
    let test = calm(1, move |_| std::future::ready(metrics.send_to(b"1", address).map(drop)));

    assert!(failure(test.run()).contains("n1 uses a real socket (`send`)"));
    assert!(collector.recv(&mut [0; 8]).is_err());

    test.allow_real_io().run().unwrap();
    assert!(collector.recv(&mut [0; 8]).is_ok());
}

#[test]
fn a_check_cannot_write_a_real_file_either() {
    std::fs::create_dir_all(folder()).unwrap();
    let path = folder().join("dump");
    let dump = path.clone();
    let test = calm(1, |_| async { Ok(()) }).at_end("dumps", move |_| drop(File::create(&dump)));
    assert!(failure(test.run()).contains("a check creates or empties a real file"));
    assert!(!path.exists());
}

#[test]
fn a_write_in_a_destructor_is_noticed() {
    std::fs::create_dir_all(folder()).unwrap();
    let path = folder().join("real");
    std::fs::write(&path, "old").unwrap();
    let main = move |_| {
        let path = path.clone();
        async move {
            let mut log = std::io::BufWriter::new(appending(&path)?);
            log.write_all(b"entry")?;
            tokio::spawn(async move {
                let _open = log;
                std::future::pending::<()>().await;
            });
            Ok(())
        }
    };
    let text = failure(calm(1, main).run());
    assert!(text.contains("n1 writes a real file (`write`)"), "{text}");
}

#[test]
fn a_server_can_log_to_a_device_and_read_a_real_file() {
    let main = |_| async {
        File::create("/dev/null")?.write_all(b"a line of a log")?;
        assert!(std::fs::remove_file("no-such-file").is_err());
        assert!(!std::fs::read("Cargo.toml")?.is_empty());
        assert!(std::fs::read_dir(".")?.count() > 0);
        assert!(Backtrace::force_capture().to_string().contains("partitura_tokio"));
        std::io::stderr().write_all(b" ")?;
        Ok(())
    };
    calm(1, main).run().unwrap();
}

#[test]
fn a_call_of_std_on_a_simulated_path_is_named() {
    for call in ["statx", "open", "opendir", "unlink"] {
        let main = move |_| async move {
            assert!(!Path::new("data/state").exists(), "this answer is right");
            partitura_tokio::fs::create_dir("data").await?;
            partitura_tokio::fs::write("data/state", "1").await?;
            match call {
                "statx" => _ = Path::new("data/state").exists(),
                "open" => drop(std::fs::read("data/state")),
                "opendir" => drop(std::fs::read_dir("data")),
                _ => drop(std::fs::remove_file("data/state")),
            }
            Ok(())
        };
        let text = failure(calm(1, main).run());
        assert!(text.contains(&format!("(`{call}`)")) && text.contains("`try_exists`"), "{text}");
    }
}

#[test]
fn options_can_be_set_through_std() {
    use std::os::fd::AsFd;

    use partitura_tokio::net::{TcpListener, TcpStream};
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    let main = |_| async {
        let listener = TcpListener::bind("127.0.0.1:80").await?;
        let stream = TcpStream::connect("127.0.0.1:80").await?;
        std::net::TcpStream::from(stream.as_fd().try_clone_to_owned()?).set_nodelay(true)?;
        let socket = stream.into_std()?;
        socket.set_nodelay(true)?;
        TcpStream::from_std(socket)?.write_all(b"PING").await?;
        let mut received = String::new();
        listener.accept().await?.0.read_to_string(&mut received).await?;
        assert_eq!(received, "PING");
        Ok(())
    };
    calm(1, main).run().unwrap();
}

#[test]
fn a_host_name_resolves_inside_the_simulation_or_ends_the_test() {
    use std::net::ToSocketAddrs;

    let resolves_a_server = |_| async {
        let addresses: Vec<String> = "n2:80".to_socket_addrs()?.map(|it| it.to_string()).collect();
        assert_eq!(addresses, ["10.0.0.2:80"]);
        Ok(())
    };
    calm(2, resolves_a_server).run().unwrap();

    // No resolver would send a query for a name with an empty label.
    let resolves_a_stranger = |_| async { "a..invalid:80".to_socket_addrs().map(drop) };
    let text = failure(calm(1, resolves_a_stranger).run());
    assert!(text.contains(r#"n1 looks up a host name (`getaddrinfo("a..invalid")`)"#), "{text}");
}
