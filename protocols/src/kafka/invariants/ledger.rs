//! Collects the evidence for the [`Account`] of each partition: from the stores of the quorum, the
//! logs of the brokers, and their messages.

use sim_engine::{Invariant, InvariantInfo, Moment, NodeId, Violation};

use super::Look;
use super::account::Account;
use super::caches::Caches;
use super::restarts::Restarts;
use crate::kafka::admin::Election;
use crate::kafka::broker::Broker;
use crate::kafka::controller::QuorumController;
use crate::kafka::epochs::EpochEnd;
use crate::kafka::message::Api;
use crate::kafka::metadata::{Metadata, MetadataRecord, Subject};
use crate::kafka::topic::Topic;
use crate::kafka::{KafkaNode, Server};
use crate::kit::{safety, to_u64};
use crate::zab::{Path, Tree};

/// Invariants share no state, so each one that needs a ledger keeps its own.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    topic: Topic,
    pub(super) accounts: Vec<Account>,
    pub(super) caches: Caches,
    restarts: Restarts,
    /// What KRaft has committed.
    metadata: Metadata,
    /// The digest of the last tree of ZooKeeper.
    tree: u64,
    /// The sender of each request for an unclean election that has no response.
    unclean_requests: Vec<NodeId>,
}

impl Ledger {
    pub(super) fn note(&mut self, look: &Look<'_>) {
        if self.accounts.is_empty() {
            self.topic = Topic::new(look.config(), look.node_list());
            self.accounts = self.topic.partitions().map(Account::new).collect();
            self.metadata = Metadata::new(&self.topic);
        }
        match look.memory(look.node).map(KafkaNode::server) {
            None => {
                self.caches.note_crash(look);
                self.note_last_messages(look);
            }
            Some(None) => return,
            Some(Some(server)) => self.note_server(look, server),
        }
        self.note_requests(look);
    }

    fn note_server(&mut self, look: &Look<'_>, server: &Server) {
        if let Some(broker) = server.broker() {
            self.note_broker(look, broker);
        } else if let Some(controller) = server.controller() {
            self.note_log(look, controller);
        } else if let Some(tree) = server.tree() {
            self.note_tree(look, tree);
        }
    }

    /// Notes the requests that can excuse a loss.
    fn note_requests(&mut self, look: &Look<'_>) {
        for (_, peer, message) in look.sent() {
            match message.api() {
                Some(Api::Fetch(fetch)) if fetch.broker_epoch.is_none() => {
                    let account = &mut self.accounts[fetch.partition.index()];
                    account.note_unregistered_fetch(look.node, fetch.offset);
                }
                Some(Api::AlterPartition(proposal)) => {
                    self.accounts[proposal.partition.index()].note_proposal(proposal);
                }
                Some(&Api::BrokerRegistration { incarnation, previous_epoch: Some(epoch) }) => {
                    self.restarts.note_clean_stop(look.node, incarnation, epoch);
                }
                Some(Api::ElectLeaders(Election::Unclean)) => self.unclean_requests.push(look.node),
                Some(Api::ElectLeadersResponse(_)) => {
                    self.unclean_requests.extract_if(.., |sender| *sender == peer).next();
                }
                _ => continue,
            }
            for account in &mut self.accounts {
                account.is_unclean_requested = !self.unclean_requests.is_empty();
            }
        }
    }

    fn note_broker(&mut self, look: &Look<'_>, broker: &Broker) {
        let is_cache_lost = self.caches.note_step(look, broker);
        let mut has_lost_records = false;
        for replica in broker.replicas() {
            let account = &mut self.accounts[replica.partition().index()];
            let log = broker.log(replica.partition());
            if look.moment == Moment::Boot {
                has_lost_records |= account.note_boot(look.node, replica, log, is_cache_lost);
            }
            account.note_step(look, replica, log);
        }
        if look.moment == Moment::Boot {
            self.restarts.note_boot(look, has_lost_records);
        }

        for (_, _, message) in look.sent() {
            match message.api() {
                Some(Api::ProduceResponse(receipt)) => {
                    self.accounts[receipt.partition.index()].note_acknowledgment(look, receipt);
                    self.caches.note_confirmation(look, broker, receipt.partition, receipt.end);
                }
                Some(Api::Fetch(fetch)) => {
                    let Some(epoch) = fetch.last_epoch else { continue };
                    let end = EpochEnd { epoch, offset: fetch.offset };
                    let account = &mut self.accounts[fetch.partition.index()];
                    account.note_fetch(look.node, fetch.leader_epoch, end);
                    self.caches.note_confirmation(look, broker, fetch.partition, end);
                }
                Some(Api::ConsumeResponse { receipt, .. }) => {
                    let account = &mut self.accounts[receipt.partition.index()];
                    account.commit(look, receipt.leader_epoch, receipt.end);
                }
                _ => {}
            }
        }
    }

    /// A node that crashes in a step leaves no memory to observe.
    fn note_last_messages(&mut self, look: &Look<'_>) {
        for (_, _, message) in look.sent() {
            match message.api() {
                Some(Api::Fetch(fetch)) => {
                    self.accounts[fetch.partition.index()]
                        .note_last_message(look.node, fetch.offset);
                }
                Some(Api::FetchResponse(batch)) => {
                    let end = batch.offset + to_u64(batch.records.len());
                    self.accounts[batch.partition.index()].note_last_message(look.node, end);
                }
                Some(Api::ProduceResponse(receipt)) => {
                    self.accounts[receipt.partition.index()].note_last_receipt(look.node, receipt);
                }
                _ => {}
            }
        }
    }

    fn note_log(&mut self, look: &Look<'_>, controller: &QuorumController) {
        while self.metadata.offset < controller.server().commit() {
            self.metadata.offset += 1;
            let Some(record) = controller.record_at(self.metadata.offset) else { continue };
            match &record {
                MetadataRecord::Partition(partition, state) => {
                    let old = self.metadata.partition(*partition);
                    let had_member = old.members().any(|member| self.metadata.is_active(member));
                    self.accounts[partition.index()].note_state(look, state, had_member);
                }
                MetadataRecord::Broker(broker, new) => {
                    let old = self.metadata.brokers.get(broker);
                    if old.is_none_or(|old| old.epoch != new.epoch) {
                        let is_clean =
                            old.is_some_and(|old| self.restarts.is_clean(*broker, old, new));
                        for account in &mut self.accounts {
                            account.note_registration(look, *broker, is_clean);
                        }
                    }
                }
            }
            self.metadata.apply(&record);
        }
    }

    fn note_tree(&mut self, look: &Look<'_>, tree: &Tree) {
        if std::mem::replace(&mut self.tree, tree.digest()) == tree.digest() {
            return;
        }
        for partition in self.topic.partitions() {
            let subject = Subject::Partition(partition);
            if let Some((value, _)) = tree.get(Path::of(subject.key()))
                && let MetadataRecord::Partition(_, state) = subject.record(value, &self.topic)
            {
                self.accounts[partition.index()].note_state(look, &state, false);
            }
        }
    }
}

pub(super) const COMPLETENESS: InvariantInfo = safety(
    "isr-completeness",
    "the ISR has all committed records",
    "each leader and each member of the ISR and the ELR has every record that was below a high \
     watermark, consumed, or acknowledged with acks=all, except what an unclean election or the \
     loss of its own records in a crash has taken",
);

#[derive(Debug, Default)]
pub(super) struct IsrCompleteness(Ledger);

impl Invariant<KafkaNode> for IsrCompleteness {
    fn name(&self) -> &'static str {
        COMPLETENESS.name
    }

    fn look(&mut self, look: &Look<'_>) -> Result<(), Violation> {
        self.0.note(look);
        self.0.accounts.iter_mut().find_map(|account| account.violation.take()).map_or(Ok(()), Err)
    }

    fn exercised(&self) -> u64 {
        self.0.accounts.iter().map(|account| account.checks).sum()
    }
}
