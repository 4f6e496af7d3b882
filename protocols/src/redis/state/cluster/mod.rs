//! Data of a cluster: slots, `nodes.conf`, packets of the bus, and commands.

mod command;
mod nodes_conf;
mod packet;
mod slots;

pub use command::{ClusterCommand, CommandLine, FailoverMode, Redirect, Reshard, SlotState};
pub use nodes_conf::{Edit, Identity, Migration, NodesConf};
pub use packet::{Claim, Header, Packet};
pub(crate) use packet::{Gossip, HEADER_BYTES};
pub use slots::{SLOTS, Slots, key_slot};
pub(crate) use slots::{SlotMap, crc16, parse_slot, slot_of};
