//! The cluster that `redis-cli --cluster create` forms.

use partitura::Problem;
use reports::sort::Sort;

use super::Draft;
use super::snippet::Snippet;
use crate::deployment::Address;
use crate::read::format::Format;
use crate::read::{PROCESSES_MAX, too_large};

const SLOTS: usize = 16_384;

#[derive(Clone)]
pub(super) struct Creation {
    pub(super) at: Snippet,
    /// Each is `HOST:PORT`, and not yet validated.
    pub(super) nodes: Vec<String>,
    /// For each master.
    replicas: usize,
}

impl Creation {
    pub(super) fn new(
        at: &Snippet,
        nodes: Vec<String>,
        replicas: Option<&Snippet>,
    ) -> Result<Self, Problem> {
        let count =
            |text: &Snippet| text.line().whole_number::<u8>("the number of replicas", &text.text);
        let replicas = usize::from(replicas.map_or(Ok(0), count)?);
        if nodes.len() > PROCESSES_MAX {
            return Err(too_large());
        }
        if nodes.len() < 3 * (replicas + 1) {
            let what = "this command does not show the addresses of 3 masters and their replicas";
            return Err(at.problem(what, "give the output of `redis-cli cluster nodes`"));
        }
        Ok(Self { at: at.clone(), nodes, replicas })
    }

    pub(super) fn of(arguments: &[Snippet]) -> Result<Option<Self>, Problem> {
        let is_start = |pair: &[Snippet]| pair[0].text == "--cluster" && pair[1].text == "create";
        let Some(start) = arguments.windows(2).position(is_start) else { return Ok(None) };
        let pairs = || arguments.windows(2);
        let replicas = pairs().find(|pair| pair[0].text == "--cluster-replicas");
        let nodes = pairs()
            .skip(start)
            .filter(|pair| {
                pair[1].text.contains(':')
                    && !matches!(pair[0].text.as_str(), "-a" | "--pass" | "-u")
            })
            .map(|pair| pair[1].text.trim().to_owned());
        Self::new(&arguments[start], nodes.collect(), replicas.map(|pair| &pair[1])).map(Some)
    }

    /// The lines of `CLUSTER NODES`, with the roles that `clusterManagerCommandCreate` begins with.
    pub(super) fn table(&self, nodes: &[Address]) -> Draft {
        // The hosts take turns.
        let turn = |index: usize| {
            let is_beside = |other: &Address| other.host == nodes[index].host;
            let earlier = nodes[..index].iter().filter(|other| is_beside(other)).count();
            (earlier, nodes.iter().position(is_beside))
        };
        let mut masters: Vec<usize> = (0..nodes.len()).collect();
        masters.order_by_cached(|&index| turn(index));
        let mut spare = masters.split_off(nodes.len() / (self.replicas + 1));
        if !spare.is_empty() {
            spare.rotate_left(1);
        }
        let line = |index: usize, role: &str, slots: &str| {
            self.at.with(format!("{index:040x} {} {role} 0 0 1 connected {slots}", nodes[index]))
        };
        let border = |rank: usize| (2 * rank * SLOTS + masters.len()) / (2 * masters.len());
        let mut lines = Vec::new();
        for (rank, &master) in masters.iter().enumerate() {
            let role = if rank == 0 { "myself,master -" } else { "master -" };
            lines.push(line(master, role, &format!("{}-{}", border(rank), border(rank + 1) - 1)));
        }
        let planned = masters.iter().flat_map(|master| std::iter::repeat_n(master, self.replicas));
        for &master in planned.chain(masters.iter().cycle()).take(spare.len()) {
            let elsewhere = spare.iter().position(|&index| nodes[index].host != nodes[master].host);
            lines.push(line(
                spare.remove(elsewhere.unwrap_or(0)),
                &format!("slave {master:040x}"),
                "",
            ));
        }
        Draft::new(Format::Nodes, &self.at.path, lines)
    }
}
