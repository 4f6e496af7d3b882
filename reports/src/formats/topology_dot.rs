//! The topology for Graphviz: rooms, their nodes, and the links between them.

use std::fmt::Write;

use sim_engine::{Room, Topology, VecMap};

use super::causes_dot::escaped;
use crate::report::Report;

const HEAD: &str = "graph topology {
  rankdir=LR;
  fontname=\"Helvetica\"; fontsize=11;
  node [shape=box, style=rounded, fontname=\"Helvetica\", margin=\"0.2,0.1\"];
  edge [fontname=\"Helvetica\", fontsize=11];
";

/// The rooms of a run as `dot` source. Without a topology: the nodes grouped by location.
pub fn topology_dot(report: &Report) -> String {
    let mut out = String::from(HEAD);
    let words = report.subtitle.iter().map(|words| escaped(words));
    let words: Vec<String> = std::iter::once(escaped(&report.scenario)).chain(words).collect();
    let title = words.join("\\n");
    line(&mut out, 1, &format!("label=\"{title}\";"));
    let names = names_by_location(report);
    match &report.topology {
        Some(topology) => draw(&mut out, topology, &names),
        None => {
            for (number, (place, names)) in names.iter().enumerate() {
                line(&mut out, 1, &format!("r{number} [label=\"{}\"];", label(place, names)));
            }
        }
    }
    out.push_str("}\n");
    out
}

/// Node names by location; the empty name stands for nodes without one.
fn names_by_location(report: &Report) -> VecMap<&str, Vec<&str>> {
    let mut names: VecMap<&str, Vec<&str>> = VecMap::new();
    for (_, node_spec) in report.trace.node_list.iter() {
        names
            .entry(node_spec.place.as_deref().unwrap_or_default())
            .or_default()
            .push(&node_spec.name);
    }
    names
}

fn draw(out: &mut String, topology: &Topology, nodes: &VecMap<&str, Vec<&str>>) {
    let mut centers: Vec<Option<&str>> = Vec::new();
    for room in topology.rooms() {
        if !centers.contains(&room.data_center.as_deref()) {
            centers.push(room.data_center.as_deref());
        }
    }
    for (number, center) in centers.iter().enumerate() {
        let depth = if let Some(name) = center {
            line(out, 1, &format!("subgraph cluster_{number} {{"));
            line(out, 2, &format!("label=\"{}\";", escaped(name)));
            2
        } else {
            1
        };
        let inside = |room: &&Room| room.data_center.as_deref() == *center;
        for room in topology.rooms().iter().filter(inside) {
            let names = nodes.get(room.name.as_str()).map_or(&[][..], Vec::as_slice);
            let id = topology.find(&room.name).unwrap_or_default();
            line(out, depth, &format!("r{id} [label=\"{}\"];", label(&room.name, names)));
        }
        if center.is_some() {
            line(out, 1, "}");
        }
    }
    for link in topology.links() {
        let (a, b) = link.between;
        let delay = escaped(&link.delay.words());
        line(out, 1, &format!("r{a} -- r{b} [label=\"{delay}\"];"));
    }
}

/// A location with its nodes, six per line.
fn label(place: &str, names: &[&str]) -> String {
    let mut label = escaped(place);
    for row in names.chunks(6) {
        label.push_str(if label.is_empty() { "" } else { "\\n" });
        label.push_str(&escaped(&row.join(" ")));
    }
    label
}

fn line(out: &mut String, depth: usize, text: &str) {
    let _infallible = writeln!(out, "{}{text}", "  ".repeat(depth));
}

#[cfg(test)]
mod tests {
    use sim_engine::{Delay, Duration, NodeList, RoomLink};

    use super::*;
    use crate::sample;

    #[test]
    fn rooms_are_grouped_by_data_center() {
        let mut report = sample::split_brain();
        let place = |n: usize| if n == 0 { "west-1" } else { "east-1" };
        let node_specs = report.trace.node_list.iter().enumerate().map(|(n, (_, node_spec))| {
            sim_engine::NodeSpec { place: Some(place(n).to_owned()), ..node_spec.clone() }
        });
        report.trace.node_list = NodeList::new(node_specs.collect());
        let room = |name: &str, center: Option<&str>| Room {
            name: name.to_owned(),
            data_center: center.map(str::to_owned),
        };
        let rooms = vec![room("east-1", Some("ea\"st")), room("west-1", None), room("spare", None)];
        let delay = Delay::Uniform { min: Duration::millis(20), max: Duration::millis(30) };
        let link = |a, b| RoomLink { between: (a, b), delay };
        report.topology = Some(Topology::new(rooms, vec![link(0, 1), link(2, 1)]));
        let dot = topology_dot(&report);
        let body: Vec<&str> = dot.lines().skip(6).map(str::trim).collect();
        let expected = [
            "subgraph cluster_0 {",
            "label=\"ea\\\"st\";",
            "r0 [label=\"east-1\\nn2 n3 n4 n5 c1 c2\"];",
            "}",
            "r1 [label=\"west-1\\nn1\"];",
            "r2 [label=\"spare\"];",
            "r0 -- r1 [label=\"20–30 ms\"];",
            "r2 -- r1 [label=\"20–30 ms\"];",
            "}",
        ];
        assert_eq!(body, expected, "{dot}");
    }

    #[test]
    fn nodes_are_grouped_by_location_without_a_topology() {
        let dot = topology_dot(&sample::split_brain());
        assert_eq!(dot.matches("[label=\"").count(), 1, "{dot}");
        assert!(!dot.contains("--"), "{dot}");
    }
}
