//! The state of a node for figures and tables, independent of the protocol.

use std::fmt;

use crate::id::NodeId;

/// The class of a role, for figures and selectors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RoleClass {
    /// Leader, primary, master or acting coordinator.
    Leader,
    /// A node that tries to become leader or to reach a decision: candidate, looking, prepared.
    Candidate,
    /// Follower, replica or working participant.
    Follower,
    /// A participant that knows the decision: committed or aborted.
    Decided,
    /// A node without a vote: learner or observer.
    Observer,
    /// A client.
    Client,
}

/// The current role and epoch of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Standing {
    /// The name of the role in the protocol: `leader`, `candidate`.
    pub role: &'static str,
    /// The class of the role.
    pub class: RoleClass,
    /// Whether the node considers itself the leader.
    pub leads: bool,
    /// The term, epoch or ballot; 0 before the first one. Determines the color in a figure.
    /// Protocols with decisions instead of epochs use 1 for open, 2 for in doubt, 3 for committed
    /// and 4 for aborted.
    pub epoch: u64,
}

impl Standing {
    /// Returns `true` if nothing has changed. Role names are constants, so comparing their
    /// addresses is usually enough.
    #[inline]
    pub(crate) fn is_still(&self, now: &Self) -> bool {
        self.epoch == now.epoch
            && self.leads == now.leads
            && self.class == now.class
            && (std::ptr::eq(self.role, now.role) || self.role == now.role)
    }
}

/// The state of a node for tables and snapshots. Created only when it is shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeView {
    /// The entries of a log or history.
    pub cells: Vec<Cell>,
    /// Named values: `commit 3`, `voted for n1`.
    pub rows: Vec<Row>,
}

impl NodeView {
    /// Inserts the names of nodes.
    pub(crate) fn with_names<R>(mut self, node_list: &super::node_list::NodeList<R>) -> Self {
        // A recording keeps many views.
        self.cells.shrink_to_fit();
        for row in &mut self.rows {
            if let Some(node) = row.of.take() {
                row.value.insert_str(0, node_list.name(node));
            }
        }
        self
    }
}

/// One entry of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cell {
    /// The index, from 1.
    pub index: u64,
    /// The content: `x=2`.
    pub value: String,
    /// The epoch in which the entry was created.
    pub epoch: u64,
    /// Whether this node knows that the entry is committed.
    pub committed: bool,
}

/// A named value in the state of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The name, used as the head of a column.
    pub name: &'static str,
    /// The value.
    pub value: String,
    /// The style in a table.
    pub tone: Tone,
    /// The node whose name precedes the value, as in `n1#2`.
    pub of: Option<NodeId>,
}

/// The style of a value in a table. The number selects the color, like an epoch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Tone {
    /// Plain text.
    #[default]
    Plain,
    /// A box with a solid border: decided or durable.
    Settled(u64),
    /// A box with a dashed border: in doubt or undecided.
    Open(u64),
}

impl Row {
    /// Creates a value in plain text.
    pub fn plain(name: &'static str, value: impl Into<String>) -> Self {
        Self { name, value: value.into(), tone: Tone::Plain, of: None }
    }

    /// Creates a value in plain text that begins with the name of a node.
    pub fn of_node(name: &'static str, node: NodeId, value: impl Into<String>) -> Self {
        Self { of: Some(node), ..Self::plain(name, value) }
    }

    /// Creates a value in a box.
    ///
    /// ```
    /// use sim_engine::{Row, Tone};
    ///
    /// let vote = Row::boxed("last log record", "PREPARED T7", Tone::Open(2));
    /// assert_eq!(vote.tone, Tone::Open(2));
    /// ```
    pub fn boxed(name: &'static str, value: impl Into<String>, tone: Tone) -> Self {
        Self { name, value: value.into(), tone, of: None }
    }
}

/// A typed value in a caption or in the details of a fact.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Detail {
    /// A node, displayed by its name.
    Node(NodeId),
    /// Several nodes, displayed by their names.
    Nodes(Vec<NodeId>),
    /// Something that a node created, numbered by that node: `n1#2`.
    Created(NodeId, u64),
    /// A number.
    Number(u64),
    /// A duration.
    Time(crate::time::Duration),
    /// Text.
    Text(String),
}

/// A sentence with named placeholders, so that captions can be counted, tested and translated.
///
/// `{name}` is replaced by the value with that name, `{node}` by the node that emitted the fact.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Caption {
    /// The sentence with its placeholders.
    pub template: &'static str,
    /// The values of the placeholders.
    pub values: Vec<(&'static str, Detail)>,
}

impl Caption {
    /// Returns the sentence with its values.
    pub fn fill<R>(&self, node: NodeId, node_list: &super::node_list::NodeList<R>) -> String {
        let mut text = self.template.to_owned();
        for (name, slot) in &self.values {
            text = text.replace(&format!("{{{name}}}"), &slot.text(node_list));
        }
        text.replace("{node}", node_list.name(node))
    }

    /// Embeds the sentence in another one at `{sentence}` and adds a value, for the facts of
    /// embedded nodes.
    ///
    /// ```
    /// use sim_engine::{Caption, Detail, NodeId, NodeList, NodeSpec};
    /// let node = NodeSpec {
    ///     name: "n1".to_owned(),
    ///     kind: "server".to_owned(),
    ///     role: (),
    ///     place: None,
    ///     is_client: false,
    /// };
    /// let caption = Caption { template: "{node} leads.", values: Vec::new() };
    /// let group = ("group", Detail::Text("g2".to_owned()));
    /// let within = caption.within("{group}: {sentence}", group);
    /// assert_eq!(within.fill(NodeId::new(0), &NodeList::new(vec![node])), "g2: n1 leads.");
    /// ```
    #[must_use]
    pub fn within(self, template: &'static str, slot: (&'static str, Detail)) -> Self {
        let sentence = ("sentence", Detail::Text(self.template.to_owned()));
        let values = [slot, sentence].into_iter().chain(self.values).collect();
        Self { template, values }
    }
}

impl Detail {
    /// Returns the value as text.
    pub fn text<R>(&self, node_list: &super::node_list::NodeList<R>) -> String {
        match self {
            Self::Node(id) => node_list.name(*id).to_owned(),
            Self::Nodes(ids) => {
                ids.iter().map(|id| node_list.name(*id)).collect::<Vec<_>>().join(", ")
            }
            Self::Created(id, number) => format!("{}#{number}", node_list.name(*id)),
            Self::Number(n) => n.to_string(),
            Self::Time(length) => length.to_string(),
            Self::Text(text) => text.clone(),
        }
    }
}

/// The symbol that a figure draws for a fact.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Mark {
    /// No symbol.
    None,
    /// A majority is complete: a hollow diamond.
    Majority,
    /// The client operation that caused the fact waits for this node: a dotted line with this
    /// label, such as `waits for p2's lock`, until the node replies.
    Waits(&'static str),
}

/// A fact in the trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FactView {
    /// The name of the event, as in the logs of the real system if there is one.
    pub name: &'static str,
    /// `name=value` pairs, in the order of the real system.
    pub details: Vec<(&'static str, Detail)>,
    /// The importance for captions, from 0 to 100. Facts with 0 are never shown.
    pub weight: u8,
    /// The caption.
    pub caption: Option<Caption>,
    /// The symbol that a figure draws.
    pub mark: Mark,
}

impl FactView {
    /// Returns the details in the form of the recordings: `to=n2 term=2`.
    pub fn details_text<R>(&self, node_list: &super::node_list::NodeList<R>) -> String {
        let pairs = self.details.iter().map(|(name, slot)| {
            let text = slot.text(node_list);
            if name.is_empty() { text } else { format!("{name}={}", text.replace(", ", ",")) }
        });
        pairs.collect::<Vec<_>>().join(" ")
    }
}

/// A protocol's terms for epochs and logs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lexicon {
    /// The term for an epoch, such as `term`, or for what the color shows, such as `decision`.
    pub epoch: &'static str,
    /// The prefix of an epoch in a figure, such as `T`. If it is empty, figures show the role
    /// instead.
    pub epoch_sign: &'static str,
    /// The heading of the log entries: `Logs`.
    pub cells: &'static str,
}

impl fmt::Display for RoleClass {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Leader => "in charge",
            Self::Candidate => "trying",
            Self::Follower => "following",
            Self::Decided => "decided",
            Self::Observer => "observing",
            Self::Client => "client",
        })
    }
}
