//! The same small programs on real tokio and in the simulator. For each of them, some seed must
//! have the result of Linux.

#![cfg(target_os = "linux")]

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::io::{self, SeekFrom};
use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::task::{Context, Waker};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};
use tokio::time::sleep;

use crate::{calm, folder};

/// Enough for a segment to cross loopback.
const SETTLE: Duration = Duration::from_millis(100);

/// The name of each program, with its result.
#[derive(Default)]
struct Results(Vec<String>);

impl Results {
    fn add<T: Debug>(&mut self, name: &str, result: io::Result<T>) {
        self.0.push(format!("{name}: {:?}", result.map_err(|error| error.kind())));
    }
}

/// Defines the programs for the modules `fs` and `net`, so that both systems get the same code.
macro_rules! programs {
    () => {
        use fs::{File, OpenOptions};
        use net::{TcpListener, TcpStream, UdpSocket};

        use super::*;

        pub(super) async fn all(folder: &Path) -> io::Result<Vec<String>> {
            let mut results = Results::default();
            closes(&mut results).await?;
            half_closes(&mut results).await?;
            addresses(&mut results).await?;
            fs::create_dir_all(folder).await?;
            sizes(&mut results, folder).await?;
            names(&mut results, folder).await?;
            handles(&mut results, folder).await?;
            Ok(results.0)
        }

        async fn pair() -> io::Result<(TcpStream, TcpStream)> {
            let listener = TcpListener::bind("127.0.0.1:0").await?;
            let dialed = TcpStream::connect(listener.local_addr()?).await?;
            Ok((dialed, listener.accept().await?.0))
        }

        async fn closes(results: &mut Results) -> io::Result<()> {
            let (mut own, peer) = pair().await?;
            drop(peer);
            sleep(SETTLE).await;
            results.add("the first write after a close", own.write(b"x").await);
            sleep(SETTLE).await;
            results.add("the second write after a close", own.write(b"x").await);

            let (mut own, peer) = pair().await?;
            own.write_all(b"unread").await?;
            peer.readable().await?;
            drop(peer);
            results.add("a close with unread bytes", own.read(&mut [0; 8]).await);
            results.add("the read after a reset", own.read(&mut [0; 8]).await);

            let listener = TcpListener::bind("127.0.0.1:0").await?;
            let mut own = TcpStream::connect(listener.local_addr()?).await?;
            sleep(SETTLE).await;
            drop(listener);
            results.add("a listener that has not accepted", own.read(&mut [0; 8]).await);

            let (mut own, peer) = pair().await?;
            let writer = tokio::spawn(async move { own.write_all(&vec![0; 64 << 20]).await });
            peer.readable().await?;
            sleep(SETTLE).await;
            drop(peer);
            results.add("a blocked writer whose peer closes", writer.await?);
            Ok(())
        }

        async fn half_closes(results: &mut Results) -> io::Result<()> {
            let (mut own, mut peer) = pair().await?;
            own.shutdown().await?;
            results.add("the end of one direction", peer.read(&mut [0; 8]).await);
            peer.write_u8(7).await?;
            results.add("the other direction", own.read_u8().await);
            results.add("a write after `shutdown`", own.write(b"x").await);

            let (mut own, mut peer) = pair().await?;
            own.write_all(b"last words").await?;
            drop(own);
            results.add("bytes before a close", peer.read_to_end(&mut Vec::new()).await);

            let (own, mut peer) = pair().await?;
            let (_reader, writer) = own.into_split();
            drop(writer);
            results.add("a dropped half", peer.read(&mut [0; 8]).await);
            Ok(())
        }

        async fn addresses(results: &mut Results) -> io::Result<()> {
            let listener = TcpListener::bind("127.0.0.1:0").await?;
            let open = listener.local_addr()?;
            let closed = TcpListener::bind("127.0.0.1:0").await?.local_addr()?;
            results.add("a closed port", TcpStream::connect(closed).await.map(drop));
            let both: &[SocketAddr] = &[closed, open];
            results.add("a list of addresses", TcpStream::connect(both).await.map(drop));
            results.add("a port in use", TcpListener::bind(open).await.map(drop));

            let sender = UdpSocket::bind("0.0.0.0:0").await?;
            let receiver = UdpSocket::bind("127.0.0.1:0").await?;
            sender.connect(receiver.local_addr()?).await?;
            results.add("a connected UDP socket", sender.local_addr().map(|own| own.ip()));
            sender.send(b"0123456789").await?;
            results.add("a short buffer", receiver.recv(&mut [0; 4]).await);
            Ok(())
        }

        async fn sizes(results: &mut Results, folder: &Path) -> io::Result<()> {
            let path = folder.join("large");
            let mut bytes = vec![1; 3 << 20];
            let mut file = File::create(&path).await?;
            results.add("one large write", file.write(&bytes).await);
            file.flush().await?;
            file.set_len(3 << 20).await?;
            results.add("one large read", File::open(&path).await?.read(&mut bytes).await);
            fs::remove_file(path).await
        }

        async fn names(results: &mut Results, folder: &Path) -> io::Result<()> {
            let at = |name: &str| folder.join(name);
            fs::write(at("a"), "hello").await?;
            results.add("a file with a slash", File::open(at("a/")).await.map(drop));
            results.add("a new file with a slash", File::create(at("new/")).await.map(drop));
            results.add("a removal with a slash", fs::remove_file(at("a/")).await);
            results.add("a long name", File::create(at(&"n".repeat(300))).await.map(drop));
            results.add("a name with NUL", File::create(at("a\0b")).await.map(drop));
            let missing = File::open(at("none")).await.err();
            results.add("the number of an error", Ok(missing.map(|error| error.raw_os_error())));
            results.add("`remove_dir_all` of a file", fs::remove_dir_all(at("a")).await);
            Ok(())
        }

        async fn handles(results: &mut Results, folder: &Path) -> io::Result<()> {
            let at = |name: &str| folder.join(name);
            let mut file = File::open(at("a")).await?;
            results.add("a write without the right", file.write_all(b"x").await);
            results.add("the sync after it", file.sync_all().await);
            results.add("the flush after it fails", Ok(file.flush().await.is_err()));

            let mut file = OpenOptions::new().read(true).write(true).open(at("a")).await?;
            fs::rename(at("a"), at("b")).await?;
            file.seek(SeekFrom::End(2)).await?;
            file.write_all(b"!").await?;
            file.flush().await?;
            results.add("a write with a hole, after a rename", fs::read(at("b")).await);
            Ok(())
        }
    };
}

mod real {
    use tokio::{fs, net};
    programs!();
}

mod simulated {
    use partitura_tokio::{fs, net};
    programs!();
}

#[test]
fn the_simulator_can_do_what_linux_does() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let expected = runtime.block_on(real::all(&folder().join("real"))).unwrap();

    let seen: Arc<Mutex<BTreeSet<String>>> = Arc::default();
    let shared = Arc::clone(&seen);
    let main = move |_| {
        let seen = Arc::clone(&shared);
        async move {
            let results = simulated::all(Path::new("/data")).await?;
            seen.lock().unwrap().extend(results);
            Ok(())
        }
    };
    calm(1, main).set("duration=2s").seeds(0..2).run().unwrap();
    let seen = seen.lock().unwrap();
    let missing: Vec<&String> = expected.iter().filter(|result| !seen.contains(*result)).collect();
    assert!(missing.is_empty(), "only Linux has {missing:#?}; the simulator has {seen:#?}");
}

/// On real tokio, that depends on a race with another thread.
#[test]
fn a_read_of_a_file_waits_and_loses_nothing_if_it_is_dropped() {
    let main = |_| async {
        partitura_tokio::fs::write("a", "x").await?;
        let mut file = partitura_tokio::fs::File::open("a").await?;
        let first = Box::pin(file.read_u8()).as_mut().poll(&mut Context::from_waker(Waker::noop()));
        assert!(first.is_pending());
        assert_eq!(file.read_u8().await?, b'x');
        Ok(())
    };
    calm(1, main).run().unwrap();
}
