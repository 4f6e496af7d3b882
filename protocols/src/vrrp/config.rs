//! The settings and the roles. Settings have the names of `keepalived.conf`.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::{Duration, NodeId, NodeList, SetupError, SetupPart, Spellings};

use crate::kit::{ClientTimes, Settings};

/// The priority of the router that owns the address. It ignores weights and `nopreempt`.
pub(super) const OWNER: u8 = 255;
/// The priority with which a master resigns.
pub(super) const RESIGNS: u8 = 0;

/// The settings of a run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct VrrpConfig {
    /// The version of VRRP, 2 or 3. Version 3 allows intervals below a second, and scales the skew
    /// with the interval.
    #[setting(default = 2, random("2", "3"))]
    #[spelling("vrrp_version", Number)]
    pub vrrp_version: u8,
    /// The time between two adverts of a master.
    #[setting(default = 1s, random("200ms", "1s", "2s"))]
    #[spelling("advert_int", Seconds)]
    pub advert_int: Duration,
    /// Whether a backup leaves the address to a master with a lower priority.
    #[setting(default = false, random("true", "false"))]
    #[spelling("nopreempt", YesNo)]
    pub nopreempt: bool,
    /// The time for which a backup accepts a master with a lower priority.
    #[setting(default = 0s, range = ..=1000s, random("0s", "3s"))]
    #[spelling("preempt_delay", Seconds)]
    pub preempt_delay: Duration,
    /// Whether a master sends a last advert when it yields, so that the winner repeats its
    /// gratuitous ARPs.
    #[setting(default = false, random("true", "false"))]
    #[spelling("higher_prio_send_advert", YesNo)]
    pub higher_prio_send_advert: bool,
    /// The number of gratuitous ARPs in a burst.
    #[setting(default = 5, range = 1..=20, random("1", "5"))]
    #[spelling("garp_master_repeat", Number)]
    pub garp_master_repeat: u8,
    /// The time until a master sends its second burst; 0 for none.
    #[setting(default = 5s, random("0s", "5s"))]
    #[spelling("garp_master_delay", Seconds)]
    pub garp_master_delay: Duration,
    /// The script with which each router checks its service; default: none.
    #[setting(random(
        "null",
        r#"{"weight": 0}"#,
        r#"{"weight": -60, "fall": 2, "rise": 3}"#,
        r#"{"weight": 120, "interval": "2s"}"#
    ))]
    #[setting(options = TrackScript::OPTIONS)]
    pub track_script: Option<TrackScript>,
    /// A client trusts a confirmed ARP entry for a random time between half and one and a half
    /// times this, as in Linux.
    #[setting(default = 30s, range = 100ms..=3600s, random("2s", "10s"))]
    pub base_reachable_time: Duration,
    /// Time until a client repeats its request.
    #[setting(default = 500ms, random("200ms", "1s"))]
    pub client_retry: Duration,
    /// Time until a client gives up; the outcome of its operation is then unknown.
    #[setting(default = 2s, random("1s", "5s"))]
    pub client_give_up: Duration,
}

/// A script that succeeds while the service of its router works.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema, Settings)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
#[setting(group = "track_script")]
pub struct TrackScript {
    /// The time between two runs.
    #[setting(default = 1s, range = 10ms..=3600s)]
    #[spelling("interval", Seconds)]
    pub interval: Duration,
    /// The number of failures in a row after which the script counts as failed.
    #[setting(default = 1, range = 1..)]
    #[spelling("fall", Number)]
    pub fall: u8,
    /// The number of successes in a row after which it counts as succeeded.
    #[setting(default = 1, range = 1..)]
    #[spelling("rise", Number)]
    pub rise: u8,
    /// A negative weight is added to the priority while the script fails, a positive one while it
    /// succeeds. With 0, a failure puts the router into the state `fault`.
    #[setting(default = 0, range = -253..=253)]
    #[spelling("weight", Custom(weight))]
    pub weight: i16,
}

impl VrrpConfig {
    pub(super) const fn client_times(&self) -> ClientTimes {
        ClientTimes { client_retry: self.client_retry, client_give_up: self.client_give_up }
    }

    /// The wait that lets the backup with the highest priority go first.
    pub(super) fn skew(&self, priority: u8) -> Duration {
        let unit = if self.vrrp_version == 3 { self.advert_int } else { Duration::secs(1) };
        Duration::nanos(unit.as_nanos() * (256 - u64::from(priority)) / 256)
    }

    /// The silence after which a backup takes over.
    pub(super) fn down_time(&self, priority: u8) -> Duration {
        self.advert_int.times(3) + self.skew(priority)
    }

    /// Returns `true` if a backup with this priority replaces a master with a lower one.
    pub(super) const fn preempts(&self, priority: u8) -> bool {
        !self.nopreempt || priority == OWNER
    }

    /// Returns `true` if a failing script excludes its router.
    pub(super) fn failure_is_fault(&self) -> bool {
        self.track_script.is_some_and(|script| script.weight == 0)
    }

    /// The priority of a router whose script has this state.
    pub(super) fn effective_priority(&self, base: u8, succeeds: bool) -> u8 {
        let weight = self.track_script.map_or(0, |script| script.weight);
        if base == OWNER || succeeds != (weight > 0) {
            return base;
        }
        let total = (i16::from(base) + weight).clamp(1, 254);
        u8::try_from(total).expect("the priority is clamped")
    }

    pub(super) fn check(&self) -> Result<(), String> {
        self.check_interval()?;
        self.check_ranges()?;
        if self.nopreempt && self.preempt_delay > Duration::ZERO {
            let rule = "`preempt_delay` has no effect with `nopreempt`; remove one of them";
            return Err(rule.to_owned());
        }
        self.track_script.as_ref().map_or(Ok(()), TrackScript::check_ranges)?;
        self.client_times().check()
    }

    /// An advert carries the interval in 8 bits of seconds, or in 12 bits of centiseconds.
    fn check_interval(&self) -> Result<(), String> {
        let (unit, units_max, rule) = match self.vrrp_version {
            2 => (
                Duration::secs(1),
                255,
                "`advert_int` must be 1 to 255 whole seconds; `vrrp_version` 3 allows fractions",
            ),
            3 => (
                Duration::millis(10),
                4_095,
                "`advert_int` must be a multiple of 10ms between 10ms and 40.95s",
            ),
            _ => return Err("`vrrp_version` must be 2 or 3".to_owned()),
        };
        let is_whole = self.advert_int.as_nanos().is_multiple_of(unit.as_nanos());
        let fits = (unit..=unit.times(units_max)).contains(&self.advert_int);
        if is_whole && fits { Ok(()) } else { Err(rule.to_owned()) }
    }
}

/// The options of `keepalived.conf`.
pub(super) const SPELLINGS: Spellings = Spellings::new(
    "keepalived",
    VrrpConfig::OPTIONS,
    &[
        "state",
        "virtual_router_id",
        "garp_master_refresh",
        "lower_prio_no_advert",
        "unicast_peer",
        "use_vmac",
        "track_interface",
        "authentication",
    ],
);

fn weight(text: &str) -> Result<Vec<(&'static str, serde_json::Value)>, &'static str> {
    let weight: i16 = text.parse().or(Err("a whole number from -253 to 253"))?;
    Ok(vec![("track_script.weight", weight.into())])
}

/// The role of a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
#[non_exhaustive]
pub enum VrrpRole {
    /// A machine with keepalived and a service. A later router has a higher IP address, which
    /// decides between masters of equal priority.
    Router {
        /// From 1 to 255; default: 100. A router with 255 ignores weights and `nopreempt`.
        #[serde(default = "default_priority")]
        priority: u8,
    },
    /// A client in the same network. A read returns the number of the router that replies.
    Client {},
}

const fn default_priority() -> u8 {
    100
}

impl VrrpRole {
    /// The configured priority of a router.
    pub(super) const fn priority(&self) -> Option<u8> {
        match self {
            Self::Router { priority } => Some(*priority),
            Self::Client {} => None,
        }
    }
}

impl sim_engine::Role for VrrpRole {
    fn kind(&self) -> &'static str {
        match self {
            Self::Router { .. } => "router",
            Self::Client {} => "client",
        }
    }

    fn is_client(&self) -> bool {
        matches!(self, Self::Client {})
    }
}

/// The routers with their configured priorities.
pub(super) fn routers(node_list: &NodeList<VrrpRole>) -> impl Iterator<Item = (NodeId, u8)> {
    node_list.iter().filter_map(|(id, node_spec)| Some((id, node_spec.role.priority()?)))
}

/// The position of a router among the routers, from 1. It is also its color in figures.
pub(super) fn router_number(node_list: &NodeList<VrrpRole>, router: NodeId) -> u32 {
    routers(node_list).filter(|(id, _)| *id <= router).map(|_| 1).sum()
}

pub(super) fn check_routers(node_list: &NodeList<VrrpRole>) -> Result<(), SetupError> {
    if routers(node_list).next().is_none() {
        let what = "at least one node must have the role `router`";
        return Err(SetupError::new(SetupPart::NodeList, what));
    }
    if let Some((id, _)) = routers(node_list).find(|(_, priority)| *priority == RESIGNS) {
        let what = "`priority` must be 1 to 255; 0 is the priority with which a master resigns";
        return Err(SetupError::new(SetupPart::Role(id), what));
    }
    if let Some((id, _)) = routers(node_list).filter(|(_, priority)| *priority == OWNER).nth(1) {
        let what = "only one router can have the `priority` 255; give the others at most 254";
        return Err(SetupError::new(SetupPart::Role(id), what));
    }
    Ok(())
}
