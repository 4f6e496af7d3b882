//! Hands out numbers over TCP. It knows nothing of the simulator: only `Cargo.toml` does.

use std::io;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// Gives each connection the next number. The counter is only in memory.
///
/// # Errors
///
/// If it cannot listen on the address.
pub async fn serve(address: &str) -> io::Result<()> {
    let listener = TcpListener::bind(address).await?;
    let mut number = 0;
    loop {
        let (mut stream, _) = listener.accept().await?;
        number += 1;
        tokio::spawn(async move { stream.write_u32(number).await });
    }
}

/// Asks a server for a number.
///
/// # Errors
///
/// If the connection fails.
pub async fn next_number(address: &str) -> io::Result<u32> {
    TcpStream::connect(address).await?.read_u32().await
}
