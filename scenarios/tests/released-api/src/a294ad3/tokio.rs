//! The sockets and files that async servers have gained.

use std::io;
use std::net::SocketAddr;

use partitura_tokio::fs::DirBuilder;
use partitura_tokio::net::{TcpListener, TcpSocket};

pub async fn start(address: SocketAddr) -> io::Result<TcpListener> {
    DirBuilder::new().recursive(true).mode(0o700).create("data/log").await?;
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    socket.bind(address)?;
    socket.listen(16)
}
