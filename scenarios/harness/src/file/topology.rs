//! The rooms of a scenario file.

use schemars::JsonSchema;
use serde::Deserialize;
use sim_engine::Delay;

/// Rooms, the data centers they are in, and the links between them.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct TopologyFile {
    /// The data centers, each with its rooms.
    #[serde(default)]
    pub(crate) data_centers: Vec<DataCenterFile>,
    /// Rooms in no data center.
    #[serde(default)]
    pub(crate) rooms: Vec<String>,
    /// The links between rooms. Messages take a path of links from room to room.
    #[serde(default)]
    pub(crate) links: Vec<RoomLinkFile>,
}

/// A data center with its rooms.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct DataCenterFile {
    /// The name by which faults and selectors refer to the data center.
    pub(crate) name: String,
    /// The names of its rooms.
    pub(crate) rooms: Vec<String>,
}

/// A link between two rooms, the same both ways.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RoomLinkFile {
    /// The names of the two rooms.
    pub(crate) between: [String; 2],
    /// The time that a message takes over the link.
    pub(crate) delay: Delay,
}
