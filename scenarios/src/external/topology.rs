//! The neighbors that the workload `broadcast` suggests to the servers.

use clap::ValueEnum;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A topology of Maelstrom.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema, ValueEnum)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "ExternalTopology")]
pub(crate) enum Topology {
    #[default]
    Grid,
    Line,
    Total,
    Tree,
    Tree2,
    Tree3,
    Tree4,
}

impl Topology {
    /// Returns the neighbors of each node.
    pub(super) fn neighbors(self, names: &[&str]) -> Value {
        let side = (names.len() - 1).isqrt() + 1;
        let of_node = |one: usize| {
            let others = (0..names.len()).filter(|other| one != *other);
            let linked = others.filter(|other| self.links(one.min(*other), one.max(*other), side));
            linked.map(|other| names[other]).collect::<Value>()
        };
        names.iter().enumerate().map(|(index, name)| (*name, of_node(index))).collect()
    }

    const fn links(self, low: usize, high: usize, side: usize) -> bool {
        match self {
            Self::Grid => (high / side - low / side) + (high % side).abs_diff(low % side) == 1,
            Self::Line => high == low + 1,
            Self::Total => true,
            Self::Tree | Self::Tree2 => (high - 1) / 2 == low,
            Self::Tree3 => (high - 1) / 3 == low,
            Self::Tree4 => (high - 1) / 4 == low,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn neighbors_are_those_of_maelstrom() {
        let names = ["n0", "n1", "n2", "n3", "n4"];
        for (topology, of_n1) in [
            (Topology::Grid, json!(["n0", "n2", "n4"])),
            (Topology::Line, json!(["n0", "n2"])),
            (Topology::Total, json!(["n0", "n2", "n3", "n4"])),
            (Topology::Tree, json!(["n0", "n3", "n4"])),
            (Topology::Tree3, json!(["n0", "n4"])),
            (Topology::Tree4, json!(["n0"])),
        ] {
            assert_eq!(topology.neighbors(&names)["n1"], of_n1, "{topology:?}");
        }
    }
}
