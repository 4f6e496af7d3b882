//! Cut links: between nodes, in one or both directions, or between rooms.

use std::ops::Not;

use schemars::JsonSchema;
use serde::ser::SerializeMap;
use serde::{Deserialize, Serializer};

use super::draw::pick;
use super::form::{Selectors, link_fault};
use super::{Fault, RoomLinks};
use crate::id::NodeId;
use crate::rng::Rng;
use crate::scenario::selector::Selector;

link_fault! {
    /// Cuts links. Other links still work, so a node may send without receiving, and a node
    /// connected to two sides can be a bridge. Cuts add up with each other and with a partition.
    ///
    /// A message is lost if its link is cut when it is sent or when it would arrive. A connection
    /// soon stalls in the other direction, too, since its acknowledgments are lost.
    Cut {
        /// True to cut both directions.
        #[serde(default, skip_serializing_if = "Not::not")]
        both: bool,
    }
}

link_fault! {
    /// Heals cut links, whichever fault cut them. A partition stays.
    ///
    /// Messages in flight arrive from now on. Lost messages stay lost.
    HealLinks {
        /// True to heal both directions.
        #[serde(default, skip_serializing_if = "Not::not")]
        both: bool,
    }
}

/// The links to cut or heal: between nodes, one way unless `both`; around a place; or between two
/// rooms.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "LinkSelection")]
pub(super) struct Form<S> {
    /// A room or a data center with all its links to others.
    place: Option<String>,
    /// Two rooms with the link between them.
    between: Option<[String; 2]>,
    /// The senders; all nodes if absent.
    from: Option<Selectors<S>>,
    /// The receivers; all nodes if absent.
    to: Option<Selectors<S>>,
    /// Also the links in the opposite direction, from `to` to `from`.
    #[serde(default)]
    both: bool,
}

/// Links of nodes or of rooms.
#[derive(Deserialize)]
#[serde(try_from = "Form<S>", bound(deserialize = "S: Deserialize<'de>"))]
pub(super) enum Links<S> {
    Nodes { from: Option<Vec<S>>, to: Option<Vec<S>>, both: bool },
    Rooms(RoomLinks),
}

impl<S> TryFrom<Form<S>> for Links<S> {
    type Error = &'static str;

    fn try_from(form: Form<S>) -> Result<Self, Self::Error> {
        let Form { place, between, from, to, both } = form;
        let names_nodes = from.is_some() || to.is_some() || both;
        match (place, between) {
            (None, None) => {
                let from = from.map(|from| from.0);
                let to = to.map(|to| to.0);
                Ok(Self::Nodes { from, to, both })
            }
            (Some(place), None) if !names_nodes => Ok(Self::Rooms(RoomLinks::Around(place))),
            (None, Some([a, b])) if !names_nodes => Ok(Self::Rooms(RoomLinks::Between(a, b))),
            _ => Err("use only one of `from`/`to`, `place` and `between`"),
        }
    }
}

impl<S> Links<S> {
    pub(super) fn cut(self) -> Fault<S> {
        match self {
            Self::Nodes { from, to, both } => Fault::Cut(Cut { from, to, both }),
            Self::Rooms(links) => Fault::CutRooms(links),
        }
    }

    pub(super) fn heal(self) -> Fault<S> {
        match self {
            Self::Nodes { from: None, to: None, both: false } => Fault::Heal,
            Self::Nodes { from, to, both } => Fault::HealLinks(HealLinks { from, to, both }),
            Self::Rooms(links) => Fault::HealRooms(links),
        }
    }
}

/// Writes an object without fields: all links.
pub(super) fn write_all<Z: Serializer>(serializer: Z) -> Result<Z::Ok, Z::Error> {
    serializer.serialize_map(Some(0))?.end()
}

impl Cut<Selector> {
    /// Cuts all messages from, or all messages to, a random server.
    pub(super) fn draw(servers: &[NodeId], rng: &mut Rng) -> Option<Fault<Selector>> {
        let node = Some(vec![Selector::Node(pick(servers, rng)?)]);
        let (from, to) = if rng.chance(500_000) { (node, None) } else { (None, node) };
        Some(Fault::Cut(Self { from, to, both: false }))
    }
}

/// `cut the links from n1 to n2, both ways`.
pub(super) fn sentence(verb: &str, ends: &str, both: bool) -> String {
    format!("{verb} the links{ends}{}", if both { ", both ways" } else { "" })
}

/// `cut the links around room-a`, `heal the link between room-a and room-b`.
pub(super) fn sentence_of_rooms(verb: &str, links: &RoomLinks) -> String {
    match links {
        RoomLinks::Around(place) => format!("{verb} the links around {place}"),
        RoomLinks::Between(a, b) => format!("{verb} the link between {a} and {b}"),
    }
}
