//! The servers and places whose loss a file must survive.

use sim_engine::Duration;

use crate::check::{NodeFile, Scenario};
use crate::document::{Complaint, Path};
use crate::file::{DURATION_MAX, ScenarioFile, SurvivesFile};
use crate::run::protocol::Draft;

/// The checked `expect.survives` of a system.
#[derive(Clone, Debug)]
pub(in crate::run) struct Survival {
    /// The longest outage that a loss may cause.
    pub(super) within: Duration,
    /// Each single server, and then each place with several.
    pub(super) losses: Vec<Loss>,
}

/// Servers that are lost together.
#[derive(Clone, Debug)]
pub(super) struct Loss {
    /// The name of the server or of the place.
    pub(super) name: String,
    pub(super) servers: Vec<String>,
}

impl Survival {
    /// Checks `survives`, which is at `path` in the file. `clients` has the names of the clients.
    pub(in crate::run) fn new(
        file: &SurvivesFile,
        path: &Path,
        (scenario, draft): (&Scenario, &Draft<'_>),
        clients: &[String],
    ) -> Result<Self, Complaint> {
        if file.within == Duration::ZERO || file.within > DURATION_MAX {
            let what = format!("`within` must be greater than 0, and at most {DURATION_MAX}");
            return Err(Complaint::new(&path.key("within"), what));
        }
        if clients.is_empty() || super::scenario::workloads(scenario, draft.system).is_empty() {
            let what = "`survives` measures the outages of clients, but no client has operations";
            let hint = "add a `workload` if the protocol supports one, or remove `survives`";
            return Err(Complaint::new(path, what).hint(hint.to_owned()));
        }

        let mut nodes: Vec<&NodeFile<'_>> = draft.node_specs.iter().collect();
        nodes.retain(|node| !clients.contains(&node.name));
        let mut servers: Vec<Server<'_>> =
            nodes.iter().map(|node| Server::of(node, draft.file)).collect();
        check_exceptions(&file.except, &servers, &path.key("except"))?;

        // Without a `start` step, a late node never runs.
        if super::scenario::starts(scenario).is_empty() {
            servers.retain(|server| !server.node.is_late);
        }

        let losses = list_losses(&servers, &file.except);
        if losses.is_empty() {
            let what = "`except` leaves no server to lose";
            let hint = "remove `survives` if the system can't lose any".to_owned();
            return Err(Complaint::new(&path.key("except"), what).hint(hint));
        }
        Ok(Self { within: file.within, losses })
    }
}

/// A server, with the places that contain it.
struct Server<'s> {
    node: &'s NodeFile<'s>,
    /// Its room, and then the data center of that room.
    places: Vec<&'s str>,
}

impl<'s> Server<'s> {
    fn of(node: &'s NodeFile<'s>, file: &'s ScenarioFile) -> Self {
        let mut centers = file.topology.iter().flat_map(|topology| &topology.data_centers);
        let center =
            centers.find(|it| it.rooms.iter().any(|room| Some(room.as_str()) == node.place));
        let places = node.place.into_iter().chain(center.map(|it| it.name.as_str())).collect();
        Self { node, places }
    }

    fn is_excepted(&self, except: &[String]) -> bool {
        except.iter().any(|word| *word == self.node.name || word == role_of(self.node))
    }
}

/// Checks that each exception is the role, the name or a place of a server.
fn check_exceptions(
    except: &[String],
    servers: &[Server<'_>],
    path: &Path,
) -> Result<(), Complaint> {
    let mut known: Vec<&str> = Vec::new();
    for server in servers {
        known.extend([role_of(server.node), &server.node.name]);
        known.extend(&server.places);
    }
    known.sort_unstable();
    known.dedup();

    let Some(index) = except.iter().position(|word| !known.contains(&word.as_str())) else {
        return Ok(());
    };
    Err(Complaint::unknown(&path.index(index), "role, server or place", &except[index], known))
}

/// Each server, and then each place with several, unless `except` has it.
fn list_losses(servers: &[Server<'_>], except: &[String]) -> Vec<Loss> {
    let names_in = |place: &str| -> Vec<String> {
        let inside = servers.iter().filter(|server| server.places.contains(&place));
        inside.map(|server| server.node.name.clone()).collect()
    };

    // A loss is skipped if it includes an excepted server, or all servers of an excepted place.
    let mut excepted: Vec<Vec<String>> = except.iter().map(|word| names_in(word)).collect();
    excepted.retain(|names| !names.is_empty());
    let excepted_servers = servers.iter().filter(|server| server.is_excepted(except));
    excepted.extend(excepted_servers.map(|server| vec![server.node.name.clone()]));

    let singles = servers.iter().map(|server| &server.node.name);
    let singles = singles.map(|name| Loss { name: name.clone(), servers: vec![name.clone()] });
    let places = servers.iter().flat_map(|server| &server.places);
    let places = places.map(|place| Loss { name: (*place).to_owned(), servers: names_in(place) });

    let mut losses: Vec<Loss> = Vec::new();
    for loss in singles.chain(places) {
        let includes = |names: &Vec<String>| names.iter().all(|name| loss.servers.contains(name));
        let is_repeated = losses.iter().any(|earlier| earlier.servers == loss.servers);
        if !is_repeated && !excepted.iter().any(includes) {
            losses.push(loss);
        }
    }
    losses
}

/// The name of a role, which the long form writes as the only key of an object.
pub(super) fn role_of<'s>(node: &NodeFile<'s>) -> &'s str {
    let key = node.role.as_object().and_then(|role| role.keys().next());
    key.map(String::as_str).or(node.role.as_str()).unwrap_or_default()
}
