//! Collects what an outcome does not contain: commands with their replies, and the final states.
//!
//! The engine shows a run to invariants, whatever it records. The observer is therefore one, which
//! is never violated and is removed from the outcome.

use std::sync::mpsc::{Receiver, Sender, channel};

use sim_engine::{
    Admin, End, Fact, Instant, Invariant, Look, Meaning, Moment, Node, NodeId, NodeList, Violation,
};

/// What the observer has seen in a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Observed {
    /// The commands with a reply, and those without one.
    pub(super) commands: Vec<Command>,
    pub(super) had_leader: bool,
    /// The state of each node at the end; `None` if it is down.
    pub(super) nodes: Vec<Option<FinalState>>,
}

/// Stands in for the fact of a refusal, if a node ignores a command in silence.
const IGNORED: &str = "command-ignored";

/// A command of an administrator.
#[derive(Clone, Debug)]
pub(super) struct Command {
    /// The time of its reply; without one, the time at which it was sent.
    pub(super) at: Instant,
    pub(super) node: NodeId,
    /// As the protocol prints it, which can leave out options.
    pub(super) text: String,
    /// As the steps of the scenario have it.
    pub(super) typed: Vec<String>,
    pub(super) reply: Option<String>,
    /// The steps with this command, by their index in the engine.
    pub(super) steps: Vec<usize>,
    /// The name of the fact with which its node has refused it.
    pub(super) refusal: Option<&'static str>,
}

impl Command {
    pub(super) fn refusal_sentence(&self, nodes: &NodeList<()>) -> String {
        let refused = format!("{} refused `{}`", nodes.name(self.node), self.text);
        match &self.reply {
            Some(reply) => format!("{refused}: {}", reply.trim_matches('"')),
            None => refused,
        }
    }
}

/// The text of a command in a step.
#[derive(Clone, Debug)]
pub(crate) struct Spelling {
    /// Identifies the command, whose type the observer does not know.
    debug: String,
    /// True if the command selects a node. `debug` then has no names of nodes: they vary.
    has_selector: bool,
    /// Empty for a command that is written as an object.
    typed: String,
    /// The index of the step in the engine.
    step: usize,
    /// The nodes that would ignore the command.
    pub(crate) ignored_by: Vec<NodeId>,
}

impl Spelling {
    pub(crate) fn new(
        step: usize,
        mut command: impl Admin,
        typed: &str,
        nodes: &NodeList<()>,
    ) -> Self {
        let words: Vec<&str> = typed.split_whitespace().collect();
        let mut has_selector = false;
        command.rename_nodes(&mut |name| {
            if name.starts_with('"') {
                // An unknown name, as the engine sends it.
                *name = name.trim_matches('"').to_owned();
            } else if nodes.find(name).is_none() {
                has_selector = true;
            }
        });
        let debug = identity(&command, has_selector);
        Self { debug, has_selector, typed: words.join(" "), step, ignored_by: Vec::new() }
    }
}

fn identity(command: &impl Admin, ignores_nodes: bool) -> String {
    let mut command = command.clone();
    if ignores_nodes {
        command.rename_nodes(&mut String::clear);
    }
    format!("{command:?}")
}

/// A running node at the end.
#[derive(Clone, Debug)]
pub(super) struct FinalState {
    pub(super) role: &'static str,
    /// Its details and the rows of its view, by name.
    pub(super) values: Vec<(&'static str, String)>,
}

impl FinalState {
    fn of<N: Node>(node: &N, nodes: &NodeList<N::Role>) -> Self {
        let mut values = Vec::new();
        for (name, detail) in node.details() {
            values.push((name, detail.text(nodes)));
        }
        for row in node.view().rows {
            let owner = row.of.map_or("", |owner| nodes.name(owner));
            values.push((row.name, format!("{owner}{}", row.value)));
        }
        Self { role: node.standing().role, values }
    }
}

/// Sends what it has seen at the end of the run.
#[derive(Debug)]
pub(crate) struct Observer {
    observed: Observed,
    /// The commands that may still get a reply, oldest first.
    waiting: Vec<Command>,
    spellings: Vec<Spelling>,
    /// [`Protocol::is_refusal`](sim_engine::Protocol::is_refusal).
    is_refusal: fn(&str, &str, &str) -> bool,
    sender: Sender<Observed>,
}

impl Observer {
    pub(crate) fn new() -> (Self, Receiver<Observed>) {
        let (sender, receiver) = channel();
        let observed = Observed::default();
        let is_refusal = |_: &str, _: &str, _: &str| false;
        (
            Self { observed, waiting: Vec::new(), spellings: Vec::new(), is_refusal, sender },
            receiver,
        )
    }

    pub(crate) fn with_commands(
        self,
        spellings: Vec<Spelling>,
        is_refusal: fn(&str, &str, &str) -> bool,
    ) -> Self {
        Self { spellings, is_refusal, ..self }
    }

    /// Records what a fact of a node says about its commands.
    fn note(&mut self, at: Instant, node: NodeId, fact: &'static str, meanings: Vec<Meaning>) {
        let mut has_reply = false;
        for meaning in meanings {
            let Meaning::Replies { command: text, reply } = meaning else { continue };
            has_reply = true;

            let is_answered = |sent: &Command| sent.node == node && sent.text == text;
            let sent = self.waiting.iter().position(is_answered).map(|it| self.waiting.remove(it));
            let (typed, steps) = sent.map(|sent| (sent.typed, sent.steps)).unwrap_or_default();
            let refusal = (self.is_refusal)(fact, &text, &reply).then_some(fact);
            let reply = Some(reply);
            self.observed.commands.push(Command { at, node, text, typed, reply, steps, refusal });
        }

        // A refusal without a reply is about the latest command.
        if !has_reply
            && (self.is_refusal)(fact, "", "")
            && let Some(sent) = self.waiting.iter_mut().rfind(|sent| sent.node == node)
        {
            sent.refusal = Some(fact);
        }
    }

    fn send(&mut self) {
        let sent = self.sender.send(std::mem::take(&mut self.observed));
        assert!(sent.is_ok(), "the receiver outlives the run");
    }
}

impl<N: Node> Invariant<N> for Observer {
    fn name(&self) -> &'static str {
        "observer"
    }

    fn commanded(&mut self, at: Instant, node: NodeId, command: &N::Admin) {
        let own = self.spellings.iter().filter(|it| it.debug == identity(command, it.has_selector));
        let is_ignored = own.clone().any(|spelling| spelling.ignored_by.contains(&node));
        let refusal = is_ignored.then_some(IGNORED);
        let (typed, steps) = own.map(|spelling| (spelling.typed.clone(), spelling.step)).unzip();
        let text = command.to_string();
        self.waiting.push(Command { at, node, text, typed, reply: None, steps, refusal });
    }

    fn look(&mut self, look: &Look<'_, N>) -> Result<(), Violation> {
        if look.moment == Moment::Boot {
            // A new incarnation does not answer what was sent before it.
            let lost = self.waiting.extract_if(.., |sent| sent.node == look.node);
            self.observed.commands.extend(lost);
        }
        self.observed.had_leader |= look
            .memory(look.node)
            .is_some_and(|node| node.standing().leads || node.led_shards().is_some());
        for (_, fact) in look.facts() {
            self.note(look.at, look.node, fact.name(), fact.meanings());
        }
        Ok(())
    }

    fn at_end(&mut self, end: &End<'_, N>) -> Result<(), Violation> {
        let nodes = end.node_list();
        for id in nodes.ids() {
            self.observed.nodes.push(end.memory(id).map(|node| FinalState::of(node, nodes)));
        }
        self.observed.commands.append(&mut self.waiting);
        self.send();
        Ok(())
    }

    fn exercised(&self) -> u64 {
        0
    }
}
