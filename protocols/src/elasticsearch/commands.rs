//! A node passes the commands of an administrator to the master, or refuses them.

use super::admin::ElasticsearchCommand;
use super::facts::Fact;
use super::io::Io;
use super::message::Message;
use super::roles::is_eligible;
use super::routing::ShardId;
use super::state::{AllocationId, Applied, Voter};

const ACKNOWLEDGED: &str = "acknowledged";

pub(super) fn on_command(io: &mut Io<'_, '_>, applied: &Applied, command: &ElasticsearchCommand) {
    let Some(master) = applied.master else {
        return answer(io, command, "master not discovered");
    };
    match request_for(io, command) {
        Err(refusal) => answer(io, command, refusal),
        // Only the master knows whether the shard has a primary by now.
        Ok(
            request @ (Message::AllocateStalePrimary { .. } | Message::AllocateEmptyPrimary { .. }),
        ) => {
            io.send(master, request);
        }
        Ok(request) => {
            io.send(master, request);
            answer(io, command, ACKNOWLEDGED);
        }
    }
}

pub(super) fn on_allocate_reply(
    io: &mut Io<'_, '_>,
    shard: ShardId,
    is_accepted: bool,
    is_empty: bool,
) {
    let command = if is_empty {
        ElasticsearchCommand::AllocateEmptyPrimary { shard }
    } else {
        ElasticsearchCommand::AllocateStalePrimary { shard }
    };
    answer(io, &command, if is_accepted { ACKNOWLEDGED } else { "primary is already assigned" });
}

fn request_for(
    io: &mut Io<'_, '_>,
    command: &ElasticsearchCommand,
) -> Result<Message, &'static str> {
    match *command {
        ElasticsearchCommand::AllocateStalePrimary { shard } => {
            let store = io.disk.stores.get(&shard).ok_or("no data for the shard on this node")?;
            Ok(Message::AllocateStalePrimary { shard, id: store.id })
        }
        ElasticsearchCommand::AllocateEmptyPrimary { shard } => {
            if shard >= io.config().number_of_shards {
                return Err("no such shard");
            }
            if !io.cx.node_spec().role.holds_data() {
                return Err("not a data node");
            }
            let id = AllocationId { node: io.me(), number: io.cx.nonce() };
            Ok(Message::AllocateEmptyPrimary { shard, id })
        }
        ElasticsearchCommand::VotingConfigExclusions { .. }
        | ElasticsearchCommand::ClearVotingConfigExclusions {}
            if io.config().is_zen() =>
        {
            Err("Zen has no voting configuration")
        }
        ElasticsearchCommand::VotingConfigExclusions { ref nodes } => {
            let voter = |name: &String| {
                let node = io.nodes().find(name).filter(|node| is_eligible(io.nodes(), *node))?;
                Some(Voter::of(io.nodes(), node))
            };
            let voters: Option<Vec<Voter>> = nodes.iter().map(voter).collect();
            let voters = voters.filter(|voters| !voters.is_empty());
            voters.map(Message::ExcludeVoters).ok_or("no such master-eligible node")
        }
        ElasticsearchCommand::ClearVotingConfigExclusions {} => Ok(Message::ClearExclusions),
        ElasticsearchCommand::RetryFailed {} => Ok(Message::RetryFailed),
    }
}

fn answer(io: &mut Io<'_, '_>, command: &ElasticsearchCommand, reply: &'static str) {
    io.emit(match *command {
        ElasticsearchCommand::AllocateStalePrimary { shard } => {
            Fact::StalePrimaryRequested { shard, reply }
        }
        _ => Fact::CommandAnswered { command: command.to_string(), reply },
    });
}
