//! The messages that Sentinels publish on all servers.

use sim_engine::NodeId;

/// A message on the channel `__sentinel__:hello`: a Sentinel announces itself and its view of the
/// master. Servers relay it to subscribers and to their replicas without reading it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Hello {
    /// The Sentinel. Its address and its ID.
    pub sentinel: NodeId,
    /// The current epoch of the Sentinel.
    pub epoch: u64,
    /// The master that it monitors.
    pub master: NodeId,
    /// The epoch of its configuration of that master.
    pub config_epoch: u64,
    /// The [address](sim_engine::NodeList::address) of the Sentinel.
    pub address: u32,
    /// The address that it has for the master.
    pub master_address: u32,
    /// Its ID, which changes when its disk is [wiped](sim_engine::NodeList::wipes).
    pub id: u32,
}

impl Hello {
    /// Returns the length of the text: `ip,port,runid,epoch,name,ip,port,epoch` with addresses of
    /// ten characters, ports of five and four, and the name `mymaster`.
    pub fn bytes(&self) -> u64 {
        let digits = |epoch: u64| u64::from(epoch.checked_ilog10().unwrap_or(0)) + 1;
        10 + 5 + 40 + 8 + 10 + 4 + 7 + digits(self.epoch) + digits(self.config_epoch)
    }
}
