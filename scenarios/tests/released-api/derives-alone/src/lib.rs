//! The derives with the engine, but without the kit.

use protocols_derive::{Message, Timer};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Message)]
pub enum Message {
    #[message(label = "ping {round}", routine)]
    Ping { round: u64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Timer)]
pub enum Timer {
    Tick,
}
