//! The messages, the timers and the facts. Facts have the names of keepalived's recordings.

use sim_engine::{Duration, Meaning, NodeId};

use crate::kit::{self, Request, Response};

/// A message. There is one virtual address, so no message names it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Message)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the sentence of a variant says what its fields are")]
pub enum Message {
    /// A client sends a request to the machine in its ARP entry.
    #[message(request)]
    Request(Request),
    /// A machine with the address responds.
    #[message(response)]
    Response(Response),
    /// A master tells all routers its priority; with 0 it resigns.
    #[message(label = "advert {priority}", routine = *priority > 0)]
    Advert { priority: u8 },
    /// A master tells all clients that it has the address.
    #[message(label = "gratuitous ARP")]
    GratuitousArp,
    /// A client asks one machine or all of them for the address.
    #[message(label = "who has?")]
    ArpRequest,
    /// A machine answers that it has the address.
    #[message(label = "is at")]
    ArpReply,
}

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, kit::Timer)]
#[non_exhaustive]
#[timer(of = super::Vrrp)]
pub enum Alarm {
    /// A client repeats its request.
    Retry,
    /// A client gives up.
    GiveUp,
    /// The ARP entry of a client changes its state.
    Arp,
    /// A master advertises.
    #[timer(pause = "{node} waits until its next advert", by = advert_int)]
    Advert,
    /// A backup takes over.
    #[timer(deadline = "{node} waits for an advert of a master", by = advert_int)]
    MasterDown,
    /// A new master repeats its gratuitous ARPs.
    #[timer(deadline = "{node} waits until it repeats its gratuitous ARPs", by = garp_master_delay)]
    Garp,
    /// A master repeats those that followed a lower advert.
    #[timer(deadline = "{node} waits until it repeats its gratuitous ARPs", by = garp_master_delay)]
    GarpLowerPrio,
    /// The tracked script runs.
    Script,
}

/// A fact.
#[derive(Clone, Debug, PartialEq, Eq, Hash, kit::Fact)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the caption of a variant says what its fields are")]
pub enum Fact {
    /// A master sent an advert.
    Advert { priority: u8 },
    /// A master sent a burst of gratuitous ARPs.
    #[fact(weight = 40)]
    Garp { count: u8 },
    /// The timer of a backup ended.
    #[fact(weight = 78, caption = "The timer of {node} ends after {silence}.")]
    MasterDown { silence: Duration },
    /// A router took the address.
    #[fact(weight = 90, caption = "{node} becomes master and takes the address.")]
    BecameMaster,
    /// A router started, yielded, or left the state `fault`.
    #[fact(weight = 30)]
    BecameBackup,
    /// A script without a weight excluded its router.
    #[fact(weight = 84, caption = "{node} enters the state fault.")]
    BecameFault,
    /// A backup ignored a master, and lets its timer run.
    #[fact(weight = 62, caption = "{node} ignores the advert of {from}: {priority} is too low.")]
    AdvertDiscarded { from: NodeId, priority: u8 },
    /// A master met a master with a lower priority or address.
    #[fact(weight = 80, caption = "{node} outranks {from}, and announces the address again.")]
    LowerAdvertReceived { from: NodeId, priority: u8, own: u8 },
    /// A master met a master with a higher priority or address.
    #[fact(weight = 86, caption = "{node} yields to {from} and gives up the address.")]
    HigherAdvertReceived { from: NodeId, priority: u8, own: u8 },
    /// A router learned that a master resigns.
    #[fact(weight = 66, caption = "{node} learns that {from} resigns.")]
    PriorityZeroReceived { from: NodeId },
    /// A backup began to wait before it replaces a master with a lower priority.
    #[fact(weight = 70, caption = "{node} tolerates a lower priority for {delay}.")]
    PreemptDelayStarted { delay: Duration },
    /// keepalived received SIGTERM.
    #[fact(weight = 20)]
    Stopping,
    /// A master gave up the address.
    #[fact(weight = 84, caption = "{node} resigns with priority 0 and gives up the address.")]
    Resigned,
    /// The exit status of the script changed.
    #[fact(weight = 20)]
    ScriptStatus { exit: u8 },
    /// The script counts as failed.
    #[fact(weight = 74, caption = "The script of {node} has failed.")]
    ScriptFailed,
    /// The script counts as succeeded.
    #[fact(weight = 30)]
    ScriptSucceeded,
    /// A script changed the priority.
    #[fact(weight = 82, caption = "The priority of {node} changes from {from} to {to}.")]
    PriorityChanged { from: u8, to: u8 },
    /// A request reached a machine that has the address.
    Reached { client: NodeId },
    /// The ARP entry of a client changed.
    #[fact(
        weight = 76,
        caption = "The ARP entry of {node} now points to {router}.",
        means = Meaning::RoutesTo { server: Some(*router), color: u64::from(*number) }
    )]
    EntryChanged {
        router: NodeId,
        #[fact(hidden)]
        number: u32,
    },
    /// A client removed its ARP entry, because the machine did not confirm it.
    #[fact(
        weight = 82,
        caption = "{router} does not answer for the address: {node} drops its ARP entry.",
        means = Meaning::RoutesTo { server: None, color: 0 }
    )]
    EntryExpired { router: NodeId },
}
