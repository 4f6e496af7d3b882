//! What crosses the network, and how traces and figures show it.

use std::fmt::{self, Debug};

use crate::net::{Datagram, Segment};
use crate::remote::Envelope;

/// A message between two [processes](crate::Process).
#[derive(Clone)]
pub struct Packet(pub(crate) Content);

#[derive(Clone)]
pub(crate) enum Content {
    Remote(Envelope),
    Datagram(Datagram),
    Segment(Segment),
}

impl Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.0 {
            Content::Remote(envelope) => envelope.fmt(f),
            Content::Datagram(Datagram { target, bytes, .. }) => {
                write!(f, "UDP {}: {}", target.port(), bytes.escape_ascii())
            }
            Content::Segment(Segment::Data(bytes)) => write!(f, "{}", bytes.escape_ascii()),
            Content::Segment(Segment::Fin) => f.write_str("FIN"),
            Content::Segment(Segment::Reset) => f.write_str("RST"),
            Content::Segment(Segment::Credit(bytes)) => write!(f, "window +{bytes}"),
        }
    }
}

impl Packet {
    pub(crate) fn label(&self) -> String {
        match &self.0 {
            Content::Remote(envelope) => envelope.label(),
            Content::Datagram(Datagram { bytes, .. }) | Content::Segment(Segment::Data(bytes)) => {
                excerpt(bytes)
            }
            Content::Segment(_) => format!("{self:?}"),
        }
    }
}

/// The first line of a text, or the number of other bytes.
pub(crate) fn excerpt(bytes: &[u8]) -> String {
    const BYTES_MAX: usize = 60;
    let start = &bytes[..bytes.len().min(BYTES_MAX)];
    let mut lines = start.split(|byte| b"\r\n".contains(byte));
    let first = lines.next().unwrap_or_default();
    // In the protocol of Redis, a line with a length precedes each word.
    let is_length = |line: &[u8]| matches!(line, [b'*' | b'$', b'0'..=b'9', ..]);
    let announces_word = |line: &[u8]| matches!(line, [b'$', b'1'..=b'9', ..]);
    let mut is_word = announces_word(first);
    let mut words: Vec<&[u8]> = Vec::new();
    for line in lines.filter(|line| !line.is_empty()) {
        if is_word || !is_length(line) {
            words.push(line);
        }
        is_word = !is_word && announces_word(line);
    }
    let line = if is_length(first) && !words.is_empty() { &words.join(&b' ') } else { first };
    let is_text = line.iter().all(|byte| byte.is_ascii_graphic() || *byte == b' ');
    match bytes.len() {
        _ if is_text && !line.is_empty() => String::from_utf8_lossy(line).into_owned(),
        1 => "1 byte".to_owned(),
        length => format!("{length} bytes"),
    }
}
