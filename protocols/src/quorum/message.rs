//! The messages.

use sim_engine::{Key, Meaning};

use super::state::Register;
use crate::kit;

/// A message. `round` identifies the phase of an operation: replies to earlier phases are ignored.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
pub enum Message {
    /// A client reads a register.
    #[message(label = "read {key}")]
    Read {
        /// The phase.
        round: u64,
        /// The register.
        key: Key,
    },
    /// A replica returns the content of a register.
    #[message(label = "{register}", epoch = register.record.version.counter)]
    ReadReply {
        /// The phase.
        round: u64,
        /// The register.
        register: Register,
    },
    /// A client writes a register, or writes it back.
    #[message(label = "{register}", epoch = register.record.version.counter)]
    Write {
        /// The phase.
        round: u64,
        /// The register.
        register: Register,
    },
    /// A replica has stored this version or a later one.
    #[message(label = "ack")]
    #[message(means = Meaning::Acknowledgment)]
    WriteReply {
        /// The phase.
        round: u64,
    },
    /// A client updates a replica that replied to a read with an older version.
    #[message(label = "repair {register}", epoch = register.record.version.counter)]
    Repair {
        /// The register.
        register: Register,
    },
}
