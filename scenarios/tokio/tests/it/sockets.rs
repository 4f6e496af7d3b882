//! TCP and UDP.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::sync::Mutex;
use std::time::Duration;

use partitura_tokio::net::{TcpListener, TcpStream, UdpSocket};
use partitura_tokio::{Node, TestError};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

use crate::{calm, failure};

const fn millis(count: u64) -> Duration {
    Duration::from_millis(count)
}

fn pattern(length: usize) -> Vec<u8> {
    (0..=250).cycle().take(length).collect()
}

#[test]
fn a_stream_arrives_whole_through_loss_and_ends_in_each_direction() -> Result<(), TestError> {
    const LENGTH: usize = 600_000;
    let main = |node: Node| async move {
        let mut bytes = Vec::new();
        if node.id() == 1 {
            let (mut stream, peer) = TcpListener::bind("0.0.0.0:80").await?.accept().await?;
            assert_eq!(peer.ip().to_string(), "10.0.0.2");
            stream.read_to_end(&mut bytes).await?;
            assert!(bytes == pattern(LENGTH));
            return stream.write_all(b"thanks").await;
        }
        let (mut reader, mut writer) = TcpStream::connect("n1:80").await?.into_split();
        writer.write_all(&pattern(LENGTH)).await?;
        drop(writer);
        reader.read_to_end(&mut bytes).await?;
        assert_eq!(bytes, b"thanks");
        Ok(())
    };
    let test = calm(2, main).set("network.loss=10%").set("network.duplication=20%");
    test.set("duration=12s").seeds(0..3).run()
}

#[test]
fn a_writer_waits_until_its_peer_reads() -> Result<(), TestError> {
    let main = |node: Node| async move {
        if node.id() == 1 {
            let (mut stream, _) = TcpListener::bind("n1:80").await?.accept().await?;
            sleep(millis(500)).await;
            return stream.read_to_end(&mut Vec::new()).await.map(drop);
        }
        let mut stream = TcpStream::connect(("n1", 80)).await?;
        stream.write_all(&pattern(256 << 10)).await?;
        assert!(timeout(millis(400), stream.write_all(b"more")).await.is_err());
        timeout(millis(200), stream.write_all(b"more")).await?
    };
    calm(2, main).run()
}

#[test]
fn errors_are_those_of_a_real_network() -> Result<(), TestError> {
    static ENDS: Mutex<BTreeSet<ErrorKind>> = Mutex::new(BTreeSet::new());
    let kind = |result: std::io::Result<TcpStream>| result.unwrap_err().kind();
    let main = move |node: Node| async move {
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        let _inner = TcpListener::bind("127.0.0.1:81").await?;
        if node.id() == 1 && node.last_crash().is_none() {
            let _connection = listener.accept().await?;
            std::future::pending::<()>().await;
        } else if node.id() == 2 {
            let _outer = TcpListener::bind("n2:81").await?;
            UdpSocket::bind("0.0.0.0:0").await?.send_to(b"lost", "192.0.2.1:53").await?;
            let taken = TcpListener::bind("localhost:80").await.unwrap_err();
            assert_eq!(taken.kind(), ErrorKind::AddrInUse);
            let foreign = TcpListener::bind("n1:81").await.unwrap_err();
            assert_eq!(foreign.kind(), ErrorKind::AddrNotAvailable);
            assert_eq!(kind(TcpStream::connect("n1:81").await), ErrorKind::ConnectionRefused);
            assert_eq!(kind(TcpStream::connect("192.0.2.1:80").await), ErrorKind::HostUnreachable);
            let mut stream = TcpStream::connect("n1:80").await?;
            let end = stream.read_u8().await.unwrap_err().kind();
            ENDS.lock().unwrap().insert(end);
        }
        Ok(())
    };
    let crash = r#"{"at":"300ms","do":{"crash":{"node":"n1","of":"process"}},"lasts":"1ms"}"#;
    calm(2, main).set(&format!("steps=[{crash}]")).seeds(0..10).run()?;
    // Nothing was unread, so Linux ends the stream of the dead process in the usual way.
    assert_eq!(*ENDS.lock().unwrap(), BTreeSet::from([ErrorKind::UnexpectedEof]));
    Ok(())
}

#[test]
fn a_read_that_is_dropped_inside_a_frame_loses_bytes() {
    let main = |node: Node| async move {
        if node.id() == 2 {
            let mut stream = TcpStream::connect("n1:80").await?;
            for number in 0..40 {
                stream.write_all(&[number; 100]).await?;
                sleep(millis(20)).await;
            }
            return Ok(());
        }
        let (mut stream, _) = TcpListener::bind("n1:80").await?.accept().await?;
        let mut frame = [0; 100];
        for number in 0..40 {
            while timeout(millis(1), stream.read_exact(&mut frame)).await.is_err() {}
            assert_eq!(frame, [number; 100], "a frame is lost");
        }
        Ok(())
    };
    let text = failure(calm(2, main).set("duration=2s").seeds(0..3).run());
    assert!(text.contains("a frame is lost"), "{text}");
}

#[test]
fn a_server_can_connect_to_itself() -> Result<(), TestError> {
    let main = |_| async {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let mut client = TcpStream::connect(listener.local_addr()?).await?;
        let (mut server, peer) = listener.accept().await?;
        assert_eq!(peer, client.local_addr()?);
        client.write_u64(7).await?;
        assert_eq!(server.read_u64().await?, 7);
        Ok(())
    };
    calm(1, main).run()
}

#[test]
fn a_datagram_has_its_sender_and_is_cut_to_the_buffer() -> Result<(), TestError> {
    let main = |node: Node| async move {
        let mut buffer = [0; 4];
        if node.id() == 1 {
            let socket = UdpSocket::bind("0.0.0.0:53").await?;
            let (length, sender) = socket.recv_from(&mut buffer).await?;
            assert_eq!(&buffer[..length], b"ques");
            UdpSocket::bind("0.0.0.0:0").await?.send_to(b"junk", sender).await?;
            sleep(millis(50)).await;
            return socket.send_to(b"yes", sender).await.map(drop);
        }
        let socket = UdpSocket::bind("0.0.0.0:0").await?;
        socket.connect("n1:53").await?;
        socket.send(b"question").await?;
        let length = socket.recv(&mut buffer).await?;
        assert_eq!(&buffer[..length], b"yes");
        Ok(())
    };
    calm(2, main).run()
}

#[test]
fn a_loop_on_a_closed_socket_is_a_violation() {
    let main = |node: Node| async move {
        if node.id() == 2 {
            return TcpStream::connect("n1:80").await.map(drop);
        }
        let (mut stream, _) = TcpListener::bind("n1:80").await?.accept().await?;
        while stream.read(&mut [0; 8]).await.is_ok() {}
        Ok(())
    };
    let text = failure(calm(2, main).run());
    assert!(text.contains("use a closed socket") && text.contains("PARTITURA_REPLAY="), "{text}");
}

#[test]
fn a_loop_that_peeks_at_a_closed_socket_is_a_violation() {
    let main = |node: Node| async move {
        if node.id() == 2 {
            return TcpStream::connect("n1:80").await.map(drop);
        }
        let (stream, _) = TcpListener::bind("n1:80").await?.accept().await?;
        while stream.peek(&mut [0; 4]).await? < 4 {}
        Ok(())
    };
    let text = failure(calm(2, main).run());
    assert!(text.contains("use a closed socket"), "{text}");
}
