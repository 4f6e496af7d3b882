//! Types and checks the roles and the initial disks of the nodes.

use sim_engine::{
    Durable, Node, NodeList, NodeSpec, Protocol, Role, SetupError, SetupPart, Topology,
};

use super::protocol::Draft;
use crate::check::{NodeFile, nodes_path};
use crate::document::{Complaint, Path, suggest, typed};

pub(super) fn node_list<P: Protocol>(
    node_specs: &[NodeFile<'_>],
) -> Result<NodeList<<P::Node as Node>::Role>, Complaint> {
    let node_spec = |node_spec: &NodeFile<'_>| {
        let role: <P::Node as Node>::Role = typed(node_spec.role, &node_spec.path.key("role"))?;
        Ok(NodeSpec {
            name: node_spec.name.clone(),
            kind: role.kind().to_owned(),
            is_client: role.is_client(),
            role,
            place: node_spec.place.map(str::to_owned),
        })
    };
    Ok(NodeList::new(node_specs.iter().map(node_spec).collect::<Result<_, Complaint>>()?))
}

pub(super) fn durables<P: Protocol>(
    node_specs: &[NodeFile<'_>],
    node_list: &NodeList<<P::Node as Node>::Role>,
) -> Result<Vec<<P::Node as Node>::Durable>, Complaint> {
    let durable = |node_spec: &NodeFile<'_>| match node_spec.durable {
        None => Ok(<P::Node as Node>::Durable::default()),
        Some(value) => {
            let path = node_spec.path.key("durable");
            let initial = typed(value, &path)?;
            <P::Node as Node>::Durable::initial(&initial, &|name| node_list.find(name))
                .map_err(|what| Complaint::new(&path, what))
        }
    };
    node_specs.iter().map(durable).collect()
}

/// Checks that no place has the name of a role, because selectors accept both.
pub(super) fn check_roles<R>(
    node_list: &NodeList<R>,
    topology: Option<&Topology>,
) -> Result<(), Complaint> {
    let room_of = |kind: &str| topology.is_some_and(|topology| topology.has_location(kind));
    match node_list.iter().find(|(_, node_spec)| room_of(&node_spec.kind)) {
        None => Ok(()),
        Some((_, node_spec)) => {
            let what = format!("`{}` is a role; a place must have another name", node_spec.kind);
            Err(Complaint::new(&Path::root().key("topology"), what))
        }
    }
}

/// The complaint of a protocol about its nodes, with the path of the node.
pub(super) fn complaint(misfit: &SetupError, draft: &Draft<'_>) -> Complaint {
    let path = match misfit.at {
        SetupPart::Config => Path::root().key("systems").index(draft.system).key("config"),
        SetupPart::NodeList => nodes_path(draft.file, draft.system),
        SetupPart::Role(id) => draft.node_specs[id.index()].path.key("role"),
        SetupPart::Disk(id) => draft.node_specs[id.index()].path.key("durable"),
    };
    let hint = misfit
        .unknown
        .as_ref()
        .and_then(|(name, known)| suggest(name, known.iter().map(String::as_str)));
    Complaint::new(&path, misfit.what.clone()).hint(hint)
}
