//! The locations of nodes: rooms, data centers, and the links between rooms.

use std::collections::BTreeSet;

use petgraph::algo::dijkstra;
use petgraph::graphmap::UnGraphMap;
use petgraph::visit::EdgeFiltered;

use crate::conditions::{Delay, Link};
use crate::time::Duration;

/// A room. Messages between nodes in the same room use no room link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Room {
    /// The name, to which nodes refer as their `place`.
    pub name: String,
    /// The data center that contains the room, if any.
    pub data_center: Option<String>,
}

/// A bidirectional link between two rooms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoomLink {
    /// The indexes of the two rooms.
    pub between: (u16, u16),
    /// The delay of a message on this link.
    pub delay: Delay,
}

/// Rooms and the links between them.
///
/// Messages take the shortest path, by the sum of the [usual delays](Delay::usual). Among equal
/// paths, the one with the fewest links is taken, then the one through the room that is listed
/// first.
///
/// ```
/// use sim_engine::{Delay, Duration, Room, RoomLink, Topology};
/// let room = |name: &str| Room { name: name.to_owned(), data_center: None };
/// let link = |a, b, ms| RoomLink { between: (a, b), delay: Delay::Fixed(Duration::millis(ms)) };
/// let rooms = vec![room("a"), room("b"), room("c")];
/// let topology = Topology::new(rooms, vec![link(0, 1, 1), link(1, 2, 1), link(0, 2, 9)]);
/// assert_eq!(topology.path(0, 2), Some(vec![0, 1]), "through b");
/// ```
#[derive(Clone, Debug)]
pub struct Topology {
    rooms: Vec<Room>,
    links: Vec<RoomLink>,
    graph: UnGraphMap<u16, u16>,
    routes: Routes,
}

/// The next link on the path from each room to each destination.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Routes(Vec<Option<u16>>);

impl Topology {
    /// Creates a topology.
    ///
    /// # Panics
    ///
    /// Panics if a link refers to a missing room, connects a room to itself, or duplicates another
    /// link.
    pub fn new(rooms: Vec<Room>, links: Vec<RoomLink>) -> Self {
        let n = number(rooms.len());
        let mut graph = UnGraphMap::new();
        for room in 0..n {
            graph.add_node(room);
        }
        for (index, link) in (0_u16..).zip(&links) {
            let (a, b) = link.between;
            assert!(
                a != b && a < n && b < n,
                "a link must connect two different rooms of the list"
            );
            assert!(graph.add_edge(a, b, index).is_none(), "two rooms can have only one link");
        }
        let mut topology = Self { rooms, links, graph, routes: Routes(Vec::new()) };
        topology.routes = topology.routes_without(&BTreeSet::new());
        topology
    }

    /// Returns the rooms, in the order of the scenario file.
    pub fn rooms(&self) -> &[Room] {
        &self.rooms
    }

    /// Returns the links, in the order of the scenario file.
    pub fn links(&self) -> &[RoomLink] {
        &self.links
    }

    /// Returns the index of the room `name`.
    pub fn find(&self, name: &str) -> Option<u16> {
        (0_u16..).zip(&self.rooms).find(|(_, room)| room.name == name).map(|(index, _)| index)
    }

    /// Returns `true` if `location` is the room `room` or its data center.
    pub fn is_within(&self, room: &str, location: &str) -> bool {
        let is_in_center = |candidate: &Room| {
            candidate.name == room
                && candidate.data_center.as_deref().is_some_and(|name| name == location)
        };
        room == location || self.rooms.iter().any(is_in_center)
    }

    /// Returns `true` if there is a room or data center `name`.
    pub fn has_location(&self, name: &str) -> bool {
        self.rooms.iter().any(|room| self.is_within(&room.name, name))
    }

    /// Returns the index of the link between two rooms.
    pub fn link_between(&self, a: &str, b: &str) -> Option<u16> {
        self.graph.edge_weight(self.find(a)?, self.find(b)?).copied()
    }

    /// Returns the links that leave a room or data center.
    pub fn links_leaving(&self, location: &str) -> Vec<u16> {
        let is_inside = |room: u16| self.is_within(&self.rooms[usize::from(room)].name, location);
        let leaves = |link: &RoomLink| is_inside(link.between.0) != is_inside(link.between.1);
        (0_u16..).zip(&self.links).filter(|(_, link)| leaves(link)).map(|(n, _)| n).collect()
    }

    /// Returns the links on the shortest path between two rooms; `None` if there is no path.
    pub fn path(&self, from: u16, to: u16) -> Option<Vec<u16>> {
        self.walk(&self.routes, from, to)
    }

    /// Returns the longest time on a path between two rooms, given the time for each delay.
    pub(crate) fn longest_path(&self, time: impl Fn(Delay) -> Duration) -> Duration {
        let add = |sum, link: u16| sum + time(self.links[usize::from(link)].delay);
        let pairs =
            (0..number(self.rooms.len())).flat_map(|to| (0..to).map(move |from| (from, to)));
        let paths = pairs.filter_map(|(from, to)| self.path(from, to));
        paths.map(|links| links.into_iter().fold(Duration::ZERO, add)).max().unwrap_or_default()
    }

    /// The link within a room, with the delay of the longest path between rooms if that is longer.
    pub(crate) fn slowest_link(&self, within: Link) -> Link {
        let longest = self.longest_path(|delay| delay.longest());
        if longest <= within.delay.longest() {
            return within;
        }
        Link { delay: Delay::Uniform { min: Duration::ZERO, max: longest }, ..within }
    }

    /// Returns the groups of rooms that can reach each other, in the order of the scenario file.
    pub fn components(&self) -> Vec<Vec<u16>> {
        self.islands_along(&self.routes)
    }

    pub(crate) fn islands_along(&self, routes: &Routes) -> Vec<Vec<u16>> {
        let mut components: Vec<Vec<u16>> = Vec::new();
        for room in 0..number(self.rooms.len()) {
            let reaches = |island: &&mut Vec<u16>| self.reaches(routes, room, island[0]);
            match components.iter_mut().find(reaches) {
                Some(island) => island.push(room),
                None => components.push(vec![room]),
            }
        }
        components
    }

    /// Returns the routes without faults.
    pub(crate) fn routes(&self) -> &Routes {
        &self.routes
    }

    /// Returns the routes if some links are cut.
    pub(crate) fn routes_without(&self, cut: &BTreeSet<u16>) -> Routes {
        let n = number(self.rooms.len());
        let mut next = vec![None; self.rooms.len() * self.rooms.len()];
        for destination in 0..n {
            let open = EdgeFiltered::from_fn(&self.graph, |(_, _, link): (u16, u16, &u16)| {
                !cut.contains(link)
            });
            let costs = dijkstra(&open, destination, None, |(_, _, link)| self.cost(*link));
            for room in (0..n).filter(|room| *room != destination) {
                let edges = self.graph.edges(room).filter(|(_, _, link)| !cut.contains(link));
                let next_hops = edges.filter_map(|(_, other, link)| {
                    Some((self.cost(*link) + costs.get(&other)?, other, *link))
                });
                next[self.cell(room, destination)] = next_hops.min().map(|(_, _, link)| link);
            }
        }
        Routes(next)
    }

    /// Returns the usual delay of a link, plus 1 so that paths with fewer links win.
    fn cost(&self, link: u16) -> u128 {
        (u128::from(self.links[usize::from(link)].delay.usual().as_nanos()) << 16) + 1
    }

    fn cell(&self, from: u16, to: u16) -> usize {
        usize::from(from) * self.rooms.len() + usize::from(to)
    }

    /// Returns `true` if there is a path between two rooms.
    pub(crate) fn reaches(&self, routes: &Routes, from: u16, to: u16) -> bool {
        from == to || routes.0[self.cell(from, to)].is_some()
    }

    /// Returns the next link on the path, and the room at its other end.
    pub(crate) fn next(&self, routes: &Routes, from: u16, to: u16) -> Option<(u16, u16)> {
        let link = routes.0[self.cell(from, to)]?;
        let (a, b) = self.links[usize::from(link)].between;
        Some((link, if a == from { b } else { a }))
    }

    /// Returns the links on the path.
    pub(crate) fn walk(&self, routes: &Routes, from: u16, to: u16) -> Option<Vec<u16>> {
        let mut current = from;
        let mut links = Vec::new();
        while current != to {
            let (link, room) = self.next(routes, current, to)?;
            links.push(link);
            current = room;
        }
        Some(links)
    }
}

fn number(n: usize) -> u16 {
    u16::try_from(n).unwrap_or(u16::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::time::Duration;

    fn topology(n: u16, links: &[(u16, u16, u64)]) -> Topology {
        let room = |n: u16| Room { name: format!("room-{n}"), data_center: None };
        let link = |(a, b, ms): &(u16, u16, u64)| RoomLink {
            between: (*a, *b),
            delay: Delay::Fixed(Duration::millis(*ms)),
        };
        Topology::new((0..n).map(room).collect(), links.iter().map(link).collect())
    }

    #[test]
    fn shortest_path_is_taken_in_both_directions() {
        let square = topology(4, &[(0, 1, 5), (1, 2, 5), (2, 3, 5), (3, 0, 20)]);
        assert_eq!(square.path(0, 3), Some(vec![0, 1, 2]));
        assert_eq!(square.path(3, 0), Some(vec![2, 1, 0]));
        assert_eq!(square.path(2, 2), Some(vec![]));
    }

    #[test]
    fn ties_are_resolved_by_links_then_by_room_order() {
        let with_shortcut = topology(3, &[(0, 1, 5), (1, 2, 5), (0, 2, 10)]);
        assert_eq!(with_shortcut.path(0, 2), Some(vec![2]), "one link rather than two");
        let diamond = topology(4, &[(0, 2, 5), (2, 3, 5), (0, 1, 5), (1, 3, 5)]);
        assert_eq!(diamond.path(0, 3), Some(vec![2, 3]), "through room 1, which is listed first");
        let free = topology(4, &[(0, 2, 0), (2, 3, 0), (0, 1, 0), (1, 3, 0)]);
        assert_eq!(free.path(3, 0), Some(vec![3, 2]), "links without delay");
    }

    #[test]
    fn cut_links_are_bypassed_while_a_path_exists() {
        let ring = topology(3, &[(0, 1, 1), (1, 2, 1), (2, 0, 9)]);
        let without = |cut: &[u16]| ring.routes_without(&cut.iter().copied().collect());
        assert_eq!(ring.walk(&without(&[0]), 0, 1), Some(vec![2, 1]));
        assert_eq!(ring.walk(&without(&[0, 2]), 0, 1), None);
        assert_eq!(ring.islands_along(&without(&[0, 2])), [vec![0], vec![1, 2]]);
        assert_eq!(ring.components(), [[0, 1, 2]]);
    }

    #[test]
    fn links_inside_a_data_center_do_not_leave_it() {
        let room = |name: &str, center: Option<&str>| Room {
            name: name.to_owned(),
            data_center: center.map(str::to_owned),
        };
        let rooms = vec![room("a", Some("east")), room("b", Some("east")), room("c", None)];
        let link = |a, b| RoomLink { between: (a, b), delay: Delay::Fixed(Duration::ZERO) };
        let topology = Topology::new(rooms, vec![link(0, 1), link(1, 2), link(2, 0)]);
        assert_eq!(topology.links_leaving("a"), [0, 2]);
        assert_eq!(topology.links_leaving("east"), [1, 2]);
        assert!(topology.is_within("b", "east") && !topology.is_within("c", "east"));
        assert_eq!(topology.link_between("c", "b"), Some(1));
    }
}
