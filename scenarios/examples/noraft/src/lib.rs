//! A replicated key-value store on the crate `noraft`. Reads and writes go through the log, and an
//! operator can add and remove voters. `is_mutant` marks an intentional mistake.

use std::collections::BTreeMap;
use std::time::Duration;

use noraft::{
    Action, ClusterConfig, Log, LogEntries, LogEntry, LogIndex, LogPosition, Message, Node, NodeId,
    Term,
};
use partitura::cluster::{Call, Context, Key, Operation, Reply, Request, Server};

const HEARTBEAT: Duration = Duration::from_millis(30);
/// An election timeout is between one and two times this long.
const ELECTION_MILLIS: u64 = 100;

/// Requests by their index in the log. The entries of `noraft` have no content.
type Commands = BTreeMap<u64, Request>;

#[derive(Clone, Debug)]
pub enum Record {
    Vote(Term, Option<NodeId>),
    Entries(LogEntries, Commands),
}

pub struct Store {
    pub node: Node,
    commands: Commands,
    values: BTreeMap<Key, i64>,
    applied: u64,
    /// The id of the request that this server has proposed at each index.
    proposed: BTreeMap<u64, u64>,
    heard_leader: Duration,
}

impl Store {
    /// Carries out what `noraft` has asked for. `received` came with the message of this step.
    fn drive(&mut self, cx: &mut Context<Self>, received: &Commands) {
        while let Some(action) = self.node.actions_mut().next() {
            match action {
                Action::SetElectionTimeout => self.set_timeout(cx),
                Action::SaveCurrentTerm | Action::SaveVotedFor => {
                    cx.write(Record::Vote(self.node.current_term(), self.node.voted_for()));
                    cx.sync();
                }
                Action::AppendLogEntries(entries) => self.append(cx, entries, received),
                Action::BroadcastMessage(message) => {
                    self.node.peers().for_each(|peer| self.send(cx, peer, message.clone()));
                }
                Action::SendMessage(to, message) => self.send(cx, to, message),
                Action::InstallSnapshot(_) => unreachable!("the log is never compacted"),
            }
        }
        while self.applied < self.node.commit_index().get() {
            self.applied += 1;
            let entry = self.node.log().entries().get_entry(LogIndex::new(self.applied));
            if entry == Some(LogEntry::Command) {
                self.apply(cx, self.commands[&self.applied]);
            }
        }
    }

    fn set_timeout(&self, cx: &mut Context<Self>) {
        let timeout = if self.node.role().is_leader() {
            HEARTBEAT
        } else {
            Duration::from_millis(ELECTION_MILLIS + cx.random(ELECTION_MILLIS))
        };
        cx.wake_at(cx.now() + timeout);
    }

    fn append(&mut self, cx: &mut Context<Self>, entries: LogEntries, received: &Commands) {
        let first = entries.prev_position().index.get() + 1;
        self.commands.extend(received.range(first..));
        let commands = self.commands_of(&entries);
        cx.write(Record::Entries(entries, commands));
        if cx.is_mutant("entries-not-synced") {
            return;
        }
        cx.sync();
    }

    fn send(&self, cx: &mut Context<Self>, to: NodeId, message: Message) {
        let commands = match &message {
            Message::AppendEntriesCall { entries, .. } => self.commands_of(entries),
            _ => Commands::new(),
        };
        cx.send(to.get(), (message, commands));
    }

    fn commands_of(&self, entries: &LogEntries) -> Commands {
        let first = entries.prev_position().index.get() + 1;
        let end = entries.last_position().index.get() + 1;
        self.commands.range(first..end).map(|(index, request)| (*index, *request)).collect()
    }

    fn apply(&mut self, cx: &mut Context<Self>, request: Request) {
        let reply = match request.operation {
            Operation::Read { key } => Reply::Value(self.values.get(&key).copied()),
            Operation::Write { key, value } => {
                self.values.insert(key, value);
                Reply::Done
            }
            other => unreachable!("the clients read and write; found `{other}`"),
        };
        // Another leader can have put another request at this index.
        if self.proposed.remove(&self.applied) == Some(request.id) {
            cx.reply(request.id, reply);
        }
    }
}

impl Server for Store {
    type Message = (Message, Commands);
    type Record = Record;

    /// The only timer is the wake-up.
    const TICK: Duration = Duration::from_secs(3_600);

    fn boot(cx: &mut Context<Self>, disk: Vec<Record>) -> Self {
        let mut config = ClusterConfig::new();
        config.voters.extend(cx.servers().map(NodeId::new));
        let mut log = Log::new(config, LogEntries::new(LogPosition::ZERO));
        let mut term = Term::ZERO;
        let mut vote = None;
        let mut commands = Commands::new();
        for record in disk {
            match record {
                Record::Vote(saved_term, saved_vote) => (term, vote) = (saved_term, saved_vote),
                Record::Entries(entries, saved_commands) => {
                    assert!(log.append_suffix(&entries), "the log on the disk has a gap");
                    commands.extend(saved_commands);
                }
            }
        }
        let mut store = Self {
            node: Node::restart(NodeId::new(cx.id()), term, vote, log),
            commands,
            values: BTreeMap::new(),
            applied: 0,
            proposed: BTreeMap::new(),
            heard_leader: Duration::ZERO,
        };
        store.drive(cx, &Commands::new());
        store
    }

    fn on_request(&mut self, cx: &mut Context<Self>, request: Request) {
        let position = self.node.propose_command();
        if position.is_invalid() {
            return cx.redirect(request.id);
        }
        self.commands.insert(position.index.get(), request);
        self.proposed.insert(position.index.get(), request.id);
        self.drive(cx, &Commands::new());
    }

    fn on_message(&mut self, cx: &mut Context<Self>, _: u64, (message, commands): Self::Message) {
        // A removed server would depose each leader (Raft paper, section 6).
        let is_recent = cx.now() < self.heard_leader + Duration::from_millis(ELECTION_MILLIS);
        let has_leader = self.node.role().is_leader() || is_recent;
        if has_leader && self.node.could_be_disruptive_request_vote(&message) {
            return;
        }
        if matches!(message, Message::AppendEntriesCall { .. }) {
            self.heard_leader = cx.now();
        }
        self.node.handle_message(&message).expect("there is no snapshot to conflict with");
        self.drive(cx, &commands);
    }

    fn on_wake(&mut self, cx: &mut Context<Self>) {
        self.node.handle_election_timeout();
        // `noraft` asks for no new timeout while the server is no voter.
        self.set_timeout(cx);
        self.drive(cx, &Commands::new());
    }

    /// Proposes `add ID` or `remove ID`. `noraft` refuses it unless this server leads.
    fn on_action(&mut self, cx: &mut Context<Self>, action: Call) {
        let server = NodeId::new(action.argument(0));
        let config = self.node.config();
        let is_voter = config.voters.contains(&server);
        let joint = match action.name() {
            "add" if !is_voter => config.to_joint_consensus(&[server], &[]),
            "remove" if is_voter && config.voters.len() > 1 => {
                config.to_joint_consensus(&[], &[server])
            }
            _ => return,
        };
        if !self.node.propose_config(joint).is_invalid() {
            cx.note(format!("proposes to {} n{}", action.name(), server.get()));
            self.drive(cx, &Commands::new());
        }
    }

    fn leads(&self) -> Option<u64> {
        self.node.role().is_leader().then(|| self.node.current_term().get())
    }

    fn label((message, _): &Self::Message) -> String {
        let text = format!("{message:?}");
        text.split(' ').next().unwrap_or_default().to_owned()
    }

    fn record_label(record: &Record) -> String {
        match record {
            Record::Vote(term, None) => format!("term {}", term.get()),
            Record::Vote(term, Some(vote)) => format!("term {}, vote n{}", term.get(), vote.get()),
            Record::Entries(entries, _) => {
                format!("log to {}", entries.last_position().index.get())
            }
        }
    }

    fn state(&self) -> Vec<(&'static str, String)> {
        let voters: Vec<u64> = self.node.config().voters.iter().map(|voter| voter.get()).collect();
        vec![
            ("role", format!("{:?}", self.node.role())),
            ("term", self.node.current_term().get().to_string()),
            ("last index", self.node.log().last_position().index.get().to_string()),
            ("commit index", self.node.commit_index().get().to_string()),
            ("voters", format!("{voters:?}")),
        ]
    }
}
