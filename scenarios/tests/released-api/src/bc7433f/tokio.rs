//! A user's async servers in `partitura-tokio`.

use std::ffi::OsString;
use std::fmt::Debug;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::task::{Context, Poll};

use partitura_tokio::fs::{self, DirEntry, File, FileType, Metadata, OpenOptions, ReadDir};
use partitura_tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf, ReadHalf, WriteHalf};
use partitura_tokio::net::{TcpListener, TcpStream, ToSocketAddrs, UdpSocket, lookup_host};
use partitura_tokio::{
    Call, Cluster, Crash, Disk, Draw, Exit, Key, Method, Node, Operation, Process, Record, Reply,
    Request, Responder, TestError, World, cluster,
};
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite, ReadBuf};

partitura_tokio::deterministic!();

pub const VOTE: Method<u64, bool> = Method::new("vote").labeled(u64::to_string, bool::to_string);

/// The traits that tasks need, so that a type cannot lose one.
fn shared<T: Debug + Send + Sync + Unpin>(_: &T) {}
fn cloned<T: Clone>(_: &T) {}
fn copied<T: Copy>(_: T) {}
fn reader<T: AsyncRead + Debug + Send + Sync + Unpin>(_: &T) {}
fn writer<T: AsyncWrite + Debug + Send + Sync + Unpin>(_: &T) {}
fn seeker<T: AsyncSeek>(_: &T) {}
fn address<T: ToSocketAddrs + ?Sized>() {}

pub async fn server(node: Node) {
    let _: (u64, RangeInclusive<u64>, &'static str) = (node.id(), node.servers(), node.role());
    let _: (Vec<u64>, Option<Crash>) = (node.servers_with("voter"), node.last_crash());
    let _: (u64, bool) = (node.random(3), node.is_mutant("reply-early"));
    let action: Call = node.action().await;
    node.note(action.name());
    node.note(action.to_string());
    node.set_leads(Some(1));
    node.expose("term", 1_u64);
    let request: Request = node.request().await;
    match request.operation {
        Operation::Write { .. } => node.reply(request, Reply::Done),
        Operation::Read { .. } => node.redirect(request),
        _ => node.refuse(request),
    }
}

pub async fn calls(node: Node) {
    shared(&node);
    shared(&VOTE);
    cloned(&node);
    copied(VOTE);
    let _: bool = node.call(2, VOTE, 1).await;
    node.send(2, VOTE, 1);
    node.serve(VOTE, |term: u64| async move { term > 0 });
    let (term, responder): (u64, Responder<bool>) = node.accept(VOTE).await;
    let caller: u64 = responder.caller();
    responder.respond(term > caller);
}

pub async fn records(node: Node) {
    let disk: Disk<(Key, i64)> = node.disk();
    shared(&disk);
    cloned(&disk);
    let records: Vec<(Key, i64)> = disk.records();
    disk.write(records[0]);
    disk.delete(|record: &(Key, i64)| record.1 < 0);
    disk.sync().await;
}

pub fn addresses() {
    address::<SocketAddr>();
    address::<SocketAddrV4>();
    address::<SocketAddrV6>();
    address::<(IpAddr, u16)>();
    address::<(Ipv4Addr, u16)>();
    address::<(Ipv6Addr, u16)>();
    address::<[SocketAddr]>();
    address::<(&str, u16)>();
    address::<(String, u16)>();
    address::<str>();
    address::<String>();
    address::<&String>();
}

pub async fn tcp(_: Node) -> io::Result<()> {
    let _: Option<SocketAddr> = lookup_host("n1:80").await?.next();
    let listener: TcpListener = TcpListener::bind("0.0.0.0:80").await?;
    shared(&listener);
    let (_, _): (TcpStream, SocketAddr) = listener.accept().await?;
    let mut stream: TcpStream = TcpStream::connect(listener.local_addr()?).await?;
    reader(&stream);
    writer(&stream);
    let mut bytes = [0_u8; 8];
    let _: [SocketAddr; 2] = [stream.local_addr()?, stream.peer_addr()?];
    stream.set_nodelay(stream.nodelay()?)?;
    stream.readable().await?;
    stream.writable().await?;
    let _: usize = stream.peek(&mut bytes).await?;
    let _: [usize; 2] = [stream.try_read(&mut bytes)?, stream.try_write(&bytes)?];
    let _: &TcpStream = stream.as_ref();

    macro_rules! halves {
        ($read:ident, $write:ident) => {
            reader(&$read);
            writer(&$write);
            let _: [&TcpStream; 2] = [$read.as_ref(), $write.as_ref()];
            let _: [SocketAddr; 2] = [$read.local_addr()?, $read.peer_addr()?];
            let _: [SocketAddr; 2] = [$write.local_addr()?, $write.peer_addr()?];
            $read.readable().await?;
            $write.writable().await?;
            let _: [usize; 2] = [$read.try_read(&mut bytes)?, $write.try_write(&bytes)?];
        };
    }
    let (read, write): (ReadHalf<'_>, WriteHalf<'_>) = stream.split();
    halves!(read, write);
    let (read, write): (OwnedReadHalf, OwnedWriteHalf) = stream.into_split();
    halves!(read, write);
    Ok(())
}

pub async fn udp(_: Node) -> io::Result<()> {
    let socket: UdpSocket = UdpSocket::bind("0.0.0.0:53").await?;
    shared(&socket);
    socket.connect(("n2", 53_u16)).await?;
    let [_, peer]: [SocketAddr; 2] = [socket.local_addr()?, socket.peer_addr()?];
    let mut bytes = [0_u8; 8];
    socket.writable().await?;
    let _: [usize; 2] = [socket.send(&bytes).await?, socket.send_to(&bytes, "n2:53").await?];
    let _: [usize; 2] = [socket.try_send(&bytes)?, socket.try_send_to(&bytes, peer)?];
    socket.readable().await?;
    let _: [usize; 2] = [socket.recv(&mut bytes).await?, socket.try_recv(&mut bytes)?];
    let _: (usize, SocketAddr) = socket.recv_from(&mut bytes).await?;
    let _: (usize, SocketAddr) = socket.try_recv_from(&mut bytes)?;
    Ok(())
}

pub fn polls(cx: &mut Context<'_>, listener: &TcpListener, socket: &UdpSocket, to: SocketAddr) {
    let mut bytes = [0_u8; 8];
    let _: Poll<io::Result<(TcpStream, SocketAddr)>> = listener.poll_accept(cx);
    let _: Poll<io::Result<usize>> = socket.poll_send_to(cx, &bytes, to);
    let _: Poll<io::Result<SocketAddr>> = socket.poll_recv_from(cx, &mut ReadBuf::new(&mut bytes));
}

pub async fn paths(_: Node) -> io::Result<()> {
    fs::create_dir("data").await?;
    fs::create_dir_all(Path::new("data/log")).await?;
    fs::write("a", "text").await?;
    fs::write(PathBuf::from("a"), [1_u8]).await?;
    let _: (Vec<u8>, String) = (fs::read("a").await?, fs::read_to_string("a").await?);
    let _: (u64, bool) = (fs::copy("a", "b").await?, fs::try_exists("b").await?);
    fs::rename("b", "c").await?;
    fs::hard_link("c", "d").await?;
    fs::remove_file("d").await?;
    fs::remove_dir("data/log").await?;
    fs::remove_dir_all("data").await
}

pub async fn listing(_: Node) -> io::Result<()> {
    let mut folder: ReadDir = fs::read_dir("data").await?;
    let entry: DirEntry = folder.next_entry().await?.ok_or(io::ErrorKind::NotFound)?;
    let (path, _): (PathBuf, OsString) = (entry.path(), entry.file_name());
    let [metadata, _]: [Metadata; 2] = [entry.metadata().await?, fs::metadata(path).await?];
    let kind: FileType = entry.file_type().await?;
    let _: [bool; 3] = [kind.is_dir(), kind.is_file(), kind == metadata.file_type()];
    let _: (bool, bool, u64) = (metadata.is_dir(), metadata.is_file(), metadata.len());
    shared(&(&folder, &entry, &metadata, kind));
    cloned(&metadata);
    copied(kind);
    Ok(())
}

pub async fn files(_: Node) -> io::Result<()> {
    let _: [File; 2] = [File::create("a").await?, File::create_new("b").await?];
    let [mut options, _, _]: [OpenOptions; 3] =
        [OpenOptions::new(), OpenOptions::default(), File::options()];
    shared(&options);
    cloned(&options);
    options.read(true).write(true).append(false).truncate(true);
    let file: File = options.create(true).create_new(false).mode(0o600).open("a").await?;
    reader(&file);
    writer(&file);
    seeker(&file);
    let _: [File; 2] = [File::open("a").await?, file.try_clone().await?];
    let metadata: Metadata = file.metadata().await?;
    file.set_len(metadata.len()).await?;
    file.sync_data().await?;
    file.sync_all().await
}

pub fn of_any<M: Future<Output: Exit> + Send + 'static>(main: fn(Node) -> M) -> Cluster<Process> {
    cluster(3_u16, main)
}

/// Each future must stay `Send`.
pub fn clusters() -> Vec<Cluster<Process>> {
    let mut all = vec![of_any(calls), of_any(records), of_any(tcp), of_any(udp)];
    all.extend([of_any(paths), of_any(listing), of_any(files)]);
    all
}

pub fn check(world: &World<'_, Process>) {
    let process: Option<&Process> = world.server(1);
    let _: Option<Arc<u64>> = process.and_then(|process| process.exposed::<u64>("term"));
    let disk: Vec<&Record> = world.disk(1);
    let _: Option<&(Key, i64)> = disk[0].get::<(Key, i64)>();
    let _: String = format!("{process:?} {disk:?}");
}

pub fn test() -> Result<(), TestError> {
    cluster(3, server).action("resign", Draw::server).at_end("has-a-term", check).run()
}
