//! Commands and replies of Redis.

use std::collections::BTreeMap;

use redis_protocol::resp2::types::{OwnedFrame as Frame, Resp2Frame};
use redis_protocol::resp2::{decode::decode, encode::encode};

use crate::deployment::Address;
use crate::running::connection::{Connection, Mishap};
use crate::running::target::{Login, Target};

/// The most arrays in a reply. The decoder calls itself for each level of them.
const ARRAYS_MAX: usize = 1_200;

const PROTECTED: Mishap = Mishap::Refuses(
    "the server is in protected mode",
    "audit from its own host, or give it a password",
);

/// Names with their values.
pub(super) type Record = BTreeMap<String, String>;

#[derive(Clone, Debug)]
pub(super) struct Reply(Frame);

pub(super) struct Client {
    connection: Connection,
    /// True if the server has rejected each login, but serves its default user without one.
    pub(super) is_rejected: bool,
}

impl Client {
    /// Connects, and logs in with the first of the logins that the server accepts.
    pub(super) fn open(
        target: &Target,
        address: &Address,
        logins: &[&Login],
    ) -> Result<Self, Mishap> {
        let mut client =
            Self { connection: Connection::open(target, address)?, is_rejected: false };
        // A password goes only to a server that has replied as Redis does.
        let pong = client.call(&["PING"])?;
        if pong.is_error("DENIED") {
            return Err(PROTECTED);
        }
        let needs_password = pong.is_error("NOAUTH");
        for login in logins.iter().filter(|login| needs_password || login.user.is_some()) {
            let words = ["AUTH"].into_iter().chain(login.user.as_deref());
            let words: Vec<&str> = words.chain([login.password.as_str()]).collect();
            client.is_rejected = client.call(&words)?.is_error("");
            if !client.is_rejected {
                return Ok(client);
            }
        }
        if !needs_password {
            Ok(client)
        } else if logins.is_empty() {
            Err(Mishap::NoPassword)
        } else {
            Err(Mishap::WrongPassword)
        }
    }

    pub(super) fn call(&mut self, words: &[&str]) -> Result<Reply, Mishap> {
        let words = words.iter().map(|word| Frame::BulkString(word.as_bytes().to_vec()));
        let command = Frame::Array(words.collect());
        let mut bytes = vec![0; command.encode_len(false)];
        encode(&mut bytes, &command, false).expect("the buffer has the length of the command");
        self.connection.send(&bytes)?;
        let reply = self.next()?;
        if reply.is_error("ERR max number of clients") {
            Err(Mishap::Full)
        } else if reply.is_error("BUSY ") {
            Err(Mishap::Busy)
        } else {
            Ok(reply)
        }
    }

    /// The next reply or message, within the time of the last command.
    pub(super) fn next(&mut self) -> Result<Reply, Mishap> {
        loop {
            let received = &mut self.connection.received;
            if received.windows(2).filter(|pair| pair == b"\n*").count() > ARRAYS_MAX {
                return Err(Mishap::Foreign);
            }
            if let Some((frame, length)) = decode(received).map_err(|_| Mishap::Foreign)? {
                received.drain(..length);
                return Ok(Reply(frame));
            }
            if !self.connection.receive()? {
                return Err(Mishap::Foreign);
            }
        }
    }
}

impl Reply {
    /// True for an error that begins with this word.
    pub(super) fn is_error(&self, word: &str) -> bool {
        matches!(&self.0, Frame::Error(text) if text.starts_with(word))
    }

    pub(super) const fn is_null(&self) -> bool {
        matches!(self.0, Frame::Null)
    }

    pub(super) fn bytes(&self) -> Option<&[u8]> {
        match &self.0 {
            Frame::SimpleString(bytes) | Frame::BulkString(bytes) => Some(bytes),
            Frame::Error(_) | Frame::Integer(_) | Frame::Array(_) | Frame::Null => None,
        }
    }

    pub(super) fn text(&self) -> Option<String> {
        if let Frame::Integer(number) = self.0 {
            return Some(number.to_string());
        }
        self.bytes().map(|bytes| String::from_utf8_lossy(bytes).into_owned())
    }

    pub(super) fn items(self) -> Option<Vec<Self>> {
        let Frame::Array(items) = self.0 else { return None };
        Some(items.into_iter().map(Self).collect())
    }

    /// An array in which names and values alternate.
    pub(super) fn record(self) -> Option<Record> {
        let items = self.items()?;
        let pairs = items.chunks_exact(2);
        Some(pairs.filter_map(|pair| Some((pair[0].text()?, pair[1].text()?))).collect())
    }

    /// A text with lines `name:value`, as `INFO` returns it.
    pub(super) fn lines(&self) -> Option<Record> {
        let text = self.text()?;
        let pairs = text.lines().filter_map(|line| line.split_once(':'));
        Some(pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect())
    }
}
