//! The rooms of a scenario: checks names, places of nodes, and that all rooms are connected.

use std::collections::BTreeSet;

use sim_engine::faults::RoomLinks;
use sim_engine::{Room, RoomLink, Topology, VecMap};

use super::nodes::NodeFile;
use super::rules::{check_delay, plain_name};
use crate::document::{Complaint, Path, list};
use crate::file::{ROOMS_MAX, RoomLinkFile, ScenarioFile, TopologyFile};

/// The rooms of a file, if it has any.
pub(crate) fn topology(
    file: &ScenarioFile,
    nodes: &[NodeFile<'_>],
) -> Result<Option<Topology>, Complaint> {
    let Some(topology) = &file.topology else { return Ok(None) };
    let path = Path::root().key("topology");
    let rooms = rooms(topology, nodes, &path)?;
    let links = links(&topology.links, &rooms, &path.key("links"))?;
    let topology = Topology::new(rooms, links);
    if let [first, other, ..] = topology.components().as_slice() {
        let name = |island: &[u16]| &topology.rooms()[usize::from(island[0])].name;
        let what = format!(
            "`links` must connect all rooms; `{}` and `{}` are not connected",
            name(first),
            name(other)
        );
        return Err(Complaint::new(&path, what));
    }
    check_places(nodes, &topology)?;
    Ok(Some(topology))
}

fn rooms(file: &TopologyFile, nodes: &[NodeFile<'_>], path: &Path) -> Result<Vec<Room>, Complaint> {
    let mut taken: VecMap<&str, &str> =
        nodes.iter().map(|node| (node.name.as_str(), "node")).collect();
    let mut take = |name, thing, path: &Path| {
        plain_name(name, thing, path)?;
        match taken.insert(name, thing) {
            None => Ok(()),
            Some(other) => {
                let what = format!("`{name}` is already the name of a {other}");
                Err(Complaint::new(path, what))
            }
        }
    };
    let mut rooms = Vec::new();
    for (index, center) in file.data_centers.iter().enumerate() {
        let path = path.key("data_centers").index(index);
        take(&center.name, "data center", &path.key("name"))?;
        if center.rooms.is_empty() {
            return Err(Complaint::new(&path.key("rooms"), "`rooms` must have at least one entry"));
        }
        for (index, name) in center.rooms.iter().enumerate() {
            take(name, "room", &path.key("rooms").index(index))?;
            let data_center = Some(center.name.clone());
            rooms.push(Room { name: name.clone(), data_center });
        }
    }
    for (index, name) in file.rooms.iter().enumerate() {
        take(name, "room", &path.key("rooms").index(index))?;
        rooms.push(Room { name: name.clone(), data_center: None });
    }
    if !(1..=ROOMS_MAX).contains(&rooms.len()) {
        let what = format!("there must be 1 to {ROOMS_MAX} rooms; found {}", rooms.len());
        return Err(Complaint::new(path, what));
    }
    Ok(rooms)
}

fn links(files: &[RoomLinkFile], rooms: &[Room], path: &Path) -> Result<Vec<RoomLink>, Complaint> {
    let mut joined = BTreeSet::new();
    let mut links = Vec::new();
    for (index, file) in files.iter().enumerate() {
        let path = path.index(index);
        let (a, b) = ends(&file.between, rooms, &path.key("between"))?;
        check_delay(&file.delay, &path.key("delay"))?;
        if !joined.insert((a.min(b), a.max(b))) {
            let [a, b] = &file.between;
            let what = format!("duplicate link between `{a}` and `{b}`");
            return Err(Complaint::new(&path.key("between"), what));
        }
        links.push(RoomLink { between: (a, b), delay: file.delay });
    }
    Ok(links)
}

/// The indices of two different rooms.
fn ends(names: &[String; 2], rooms: &[Room], path: &Path) -> Result<(u16, u16), Complaint> {
    let find = |end: usize| {
        let name = names[end].as_str();
        let found = (0_u16..).zip(rooms).find(|(_, room)| room.name == name);
        found.map(|(index, _)| index).ok_or_else(|| unknown_room(name, rooms, &path.index(end)))
    };
    let a = find(0)?;
    let b = find(1)?;
    if a == b {
        let what = "`between` must name two different rooms";
        return Err(Complaint::new(path, what)
            .hint("`network.delay` is the delay within a room".to_owned()));
    }
    Ok((a, b))
}

fn unknown_room(name: &str, rooms: &[Room], path: &Path) -> Complaint {
    let inside = |room: &&Room| room.data_center.as_deref() == Some(name);
    let inside: Vec<&str> = rooms.iter().filter(inside).map(|room| room.name.as_str()).collect();
    if inside.is_empty() {
        return Complaint::unknown(path, "room", name, rooms.iter().map(|r| r.name.as_str()));
    }
    let what = format!("expected a room; `{name}` is a data center");
    Complaint::new(path, what).hint(list(&inside))
}

/// Checks that each node is in a room.
fn check_places(nodes: &[NodeFile<'_>], topology: &Topology) -> Result<(), Complaint> {
    for node in nodes {
        let Some(place) = node.place else {
            let what = format!("`{}` must have a `place`", node.name);
            let rooms: Vec<&str> = topology.rooms().iter().map(|r| r.name.as_str()).collect();
            return Err(Complaint::new(&node.path, what).hint(list(&rooms)));
        };
        if topology.find(place).is_none() {
            return Err(unknown_room(place, topology.rooms(), &node.path.key("place")));
        }
    }
    Ok(())
}

/// Checks that links between rooms exist.
pub(crate) fn check_links(
    links: &RoomLinks,
    topology: &Topology,
    path: &Path,
) -> Result<(), Complaint> {
    let rooms = || topology.rooms().iter().map(|room| room.name.as_str());
    match links {
        RoomLinks::Around(place) => {
            let centers = topology.rooms().iter().filter_map(|r| r.data_center.as_deref());
            let places: BTreeSet<&str> = rooms().chain(centers).collect();
            if !places.contains(place.as_str()) {
                return Err(Complaint::unknown(path, "room or data center", place, places));
            }
            if topology.links_leaving(place).is_empty() {
                let what = format!("`{place}` has no links");
                return Err(Complaint::new(path, what));
            }
        }
        RoomLinks::Between(a, b) => {
            for (end, name) in [a, b].into_iter().enumerate() {
                if topology.find(name).is_none() {
                    return Err(Complaint::unknown(&path.index(end), "room", name, rooms()));
                }
            }
            if topology.link_between(a, b).is_none() {
                let what = format!("no link between `{a}` and `{b}`");
                return Err(Complaint::new(path, what));
            }
        }
    }
    Ok(())
}
