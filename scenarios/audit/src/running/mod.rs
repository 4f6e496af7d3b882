//! Reads a deployment from its running servers.
//!
//! Each system's module asks the given server, then the members that it reports, and describes them
//! as a [`Snapshot`]. That has no secrets, and is what `--save` writes. Only `connection` touches
//! the network. A reply can quote a password, so no message contains the text of a reply.

mod candidates;
mod claims;
mod connection;
mod etcd;
mod gaps;
mod redis;
mod snapshot;
mod target;
mod tls;
mod write_blockers;
mod zookeeper;

pub(crate) use candidates::mark_candidates;
pub(crate) use claims::Claim;
pub(crate) use gaps::{Gaps, conditions, guesses_without_login};
pub use snapshot::Snapshot;
pub use target::{Credentials, Target};
pub(crate) use write_blockers::WriteBlocker;

use std::collections::BTreeMap;
use std::net::IpAddr;

use partitura::Problem;
use sim_engine::VecMap;

use crate::deployment::Address;
use connection::Mishap;
use target::Scheme;

/// The most addresses that are asked.
const MEMBERS_MAX: usize = 1_000;
/// So many members are asked at once, since each one that is down can take a whole timeout.
const THREADS_MAX: usize = 128;
/// Enough for the most deeply nested reply that `redis::client` accepts.
const STACK_BYTES: usize = 8 << 20;

impl Target {
    /// Asks the server and the members that it reports.
    pub fn read(&self) -> Result<Snapshot, Problem> {
        let snapshot = match self.scheme {
            Scheme::Redis => redis::read(self),
            Scheme::Etcd => etcd::read(self),
            Scheme::ZooKeeper => zookeeper::read(self),
        };
        let mut snapshot =
            snapshot.map_err(|problem| Problem { origin: self.origin(), ..problem })?;
        let hosts = Vec::from_iter(snapshot.hosts());
        let ips = in_parallel(&hosts, |host| connection::ips_of(host));
        snapshot.aliases = aliases(&hosts, &ips);
        Ok(snapshot)
    }

    /// The reading of the first given address that answers, or else why the first one does not.
    fn first_answer<T: Send>(
        &self,
        ask: impl Fn(&Address) -> Result<T, Mishap> + Sync,
    ) -> Result<(Address, T), Problem> {
        let mut first_mishap = None;
        for (address, answer) in self.addresses.iter().zip(in_parallel(&self.addresses, ask)) {
            match answer {
                Ok(reading) => return Ok((address.clone(), reading)),
                Err(mishap) => first_mishap.get_or_insert(mishap),
            };
        }
        Err(first_mishap.expect("a target has an address").problem(self))
    }
}

/// Maps each host to the first one with which it shares an IP address, if that is another one.
fn aliases(hosts: &[String], ips: &[Vec<IpAddr>]) -> BTreeMap<String, String> {
    let mut owners: VecMap<IpAddr, &String> = VecMap::new();
    let mut aliases = BTreeMap::new();
    for (host, own) in hosts.iter().zip(ips) {
        let main = own.iter().find_map(|ip| owners.get(ip).copied()).unwrap_or(host);
        owners.extend(own.iter().map(|ip| (*ip, main)));
        if main != host {
            aliases.insert(host.clone(), main.clone());
        }
    }
    aliases
}

/// The results for all items, in their order.
fn in_parallel<I: Sync, T: Send>(items: &[I], ask: impl Fn(&I) -> T + Sync) -> Vec<T> {
    let mut results = Vec::new();
    for batch in items.chunks(THREADS_MAX) {
        std::thread::scope(|scope| {
            let mut threads = Vec::new();
            for item in batch {
                let builder = std::thread::Builder::new().stack_size(STACK_BYTES);
                threads.push((item, builder.spawn_scoped(scope, || ask(item))));
            }
            for (item, thread) in threads {
                results.push(match thread {
                    Ok(thread) => thread.join().expect("asking a server does not panic"),
                    // The system has no thread to spare.
                    Err(_) => ask(item),
                });
            }
        });
    }
    results
}

fn too_many_members() -> Problem {
    let hint = "give the configuration files of a part of the deployment".to_owned();
    Problem::new(format!("the servers report more than {MEMBERS_MAX} members")).hint(hint)
}

/// The address at which others reach a process that `reporter` knows as `host` and `port`. What is
/// loopback to a remote server is its own host, and not that of the audit.
fn reported_address(reporter: &Address, host: &str, port: &str) -> Option<Address> {
    let port = port.parse().ok().filter(|port| *port != 0)?;
    let host = if host.is_empty() { reporter.host.clone() } else { crate::read::valid_host(host)? };
    let is_wildcard = host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified());
    // Members on the host of the audit can have the addresses 127.0.0.2 and up, and names for them.
    let is_neighbor = host.starts_with("127.0.0.")
        && host != "127.0.0.1"
        && connection::ips_of(&reporter.host).iter().any(IpAddr::is_loopback);
    let is_remote = !reporter.is_loopback() && !is_neighbor;
    let is_own = is_wildcard || (crate::read::is_loopback(&host) && is_remote);
    Some(Address { host: if is_own { reporter.host.clone() } else { host }, port })
}

/// The numbers at the beginning of a version such as `3.8.0-5a02a05`.
fn version_number(text: &str) -> Vec<u32> {
    let dotted = text.split(|letter: char| letter != '.' && !letter.is_ascii_digit()).next();
    dotted.unwrap_or_default().split('.').map_while(|part| part.parse().ok()).take(3).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_with_a_common_address_are_one_host() {
        let ip = |last: u8| IpAddr::from([192, 0, 2, last]);
        let hosts = ["a", "a.test", "b", "c", "d"].map(str::to_owned);
        let ips = [vec![ip(1)], vec![ip(9), ip(1)], vec![ip(2)], vec![], vec![]];
        assert_eq!(aliases(&hosts, &ips), BTreeMap::from([("a.test".to_owned(), "a".to_owned())]));
    }

    #[test]
    fn loopback_in_the_reply_of_a_remote_server_is_its_own_host() {
        let at = |host: &str| Address { host: host.to_owned(), port: 1 };
        let reported = |reporter: &str, host: &str| reported_address(&at(reporter), host, "1");
        assert_eq!(reported("192.0.2.1", "127.0.0.1"), Some(at("192.0.2.1")));
        assert_eq!(reported("192.0.2.1", "0.0.0.0"), Some(at("192.0.2.1")));
        assert_eq!(reported("127.0.0.1", "127.0.0.2"), Some(at("127.0.0.2")));
        assert_eq!(reported("192.0.2.1", "127.0.0.2"), Some(at("192.0.2.1")));
        if cfg!(target_os = "linux") {
            // Only the resolver reads this number as 127.0.0.1.
            assert_eq!(reported("2130706433", "127.0.0.2"), Some(at("127.0.0.2")));
        }
        assert_eq!(reported("192.0.2.1", "a b"), None);
        assert_eq!(reported_address(&at("a"), "b", "0"), None);
    }
}
