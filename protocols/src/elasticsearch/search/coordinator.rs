//! The searches that a node coordinates (`AbstractSearchAsyncAction`, `FetchSearchPhase`).

use sim_engine::{NodeId, Reply, VecMap};

use super::has_one_phase;
use crate::elasticsearch::admin::Page;
use crate::elasticsearch::disk::Document;
use crate::elasticsearch::facts::{Fact, SearchResult};
use crate::elasticsearch::io::Io;
use crate::elasticsearch::message::{ContextId, Fetch, Hits, Message, Query};
use crate::elasticsearch::requests::{NO_MASTER, blocks_reads, respond};
use crate::elasticsearch::routing::{ShardId, shard_of};
use crate::elasticsearch::shard::ranked;
use crate::elasticsearch::state::{Applied, Shard};
use crate::kit::{Answer, RequestId, to_u64};

/// The open searches.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::elasticsearch) struct Searches {
    open: VecMap<u64, Search>,
    /// Selects the copies for the next search.
    turn: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Search {
    id: u64,
    request: RequestId,
    page: Page,
    shards: Vec<ShardSearch>,
    is_merged: bool,
    /// The number of ids and documents that the shards have sent.
    rows: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct ShardSearch {
    /// The first one is in use; there is none if the shard has failed.
    copies: Vec<NodeId>,
    is_waiting: bool,
    hits: Vec<Document>,
}

impl Searches {
    pub(in crate::elasticsearch) fn begin(
        &mut self,
        io: &mut Io<'_, '_>,
        applied: &Applied,
        request: RequestId,
        page: Page,
    ) {
        if blocks_reads(io.config(), applied) {
            return respond(io, request, Answer::Refused(NO_MASTER));
        }
        if page.end() > io.config().max_result_window {
            return respond(io, request, Answer::Refused("result window is too large"));
        }
        let shard_search = |shard: &Shard| ShardSearch {
            copies: shard.started_in_turn(self.turn),
            is_waiting: false,
            hits: Vec::new(),
        };
        let shards = applied.state.shards.iter().map(shard_search).collect();
        self.turn += 1;
        let id = io.cx.nonce();
        let mut search = Search { id, request, page, shards, is_merged: false, rows: 0 };
        for shard in 0..io.config().number_of_shards {
            search.query(io, shard);
        }
        if !search.advance(io) {
            self.open.insert(id, search);
        }
    }

    /// Processes a reply of either phase.
    pub(in crate::elasticsearch) fn on_hits(
        &mut self,
        io: &mut Io<'_, '_>,
        from: NodeId,
        hits: Hits,
    ) {
        let Some(search) = self.open.get_mut(&hits.search) else { return };
        search.on_result(io, from, hits.shard, hits.rows);
        if search.advance(io) {
            self.open.remove(&hits.search);
        }
    }

    pub(in crate::elasticsearch) fn on_disconnected(&mut self, io: &mut Io<'_, '_>, peer: NodeId) {
        self.open.retain(|_, search| {
            for shard in 0..io.config().number_of_shards {
                search.on_result(io, peer, shard, None);
            }
            !search.advance(io)
        });
    }
}

impl Search {
    fn query(&mut self, io: &mut Io<'_, '_>, shard: ShardId) {
        let part = &mut self.shards[usize::from(shard)];
        if let Some(&copy) = part.copies.first() {
            part.is_waiting = true;
            io.send(copy, Message::Query(Query { search: self.id, shard, page: self.page }));
        } else {
            io.emit(Fact::SearchShardFailed { shard, phase: "query" });
        }
    }

    fn on_result(
        &mut self,
        io: &mut Io<'_, '_>,
        from: NodeId,
        shard: ShardId,
        rows: Option<Vec<Document>>,
    ) {
        let part = &mut self.shards[usize::from(shard)];
        if !part.is_waiting || part.copies.first() != Some(&from) {
            return;
        }
        part.is_waiting = false;
        if let Some(rows) = rows {
            self.rows += to_u64(rows.len());
            part.hits = rows;
        } else if self.is_merged {
            // Only this copy has the view in which the hits were found.
            part.copies.clear();
            io.emit(Fact::SearchShardFailed { shard, phase: "fetch" });
        } else {
            part.copies.remove(0);
            self.query(io, shard);
        }
    }

    fn is_waiting(&self) -> bool {
        self.shards.iter().any(|part| part.is_waiting)
    }

    fn hits(&self) -> Vec<Document> {
        ranked(self.shards.iter().flat_map(|part| &part.hits).copied().collect())
    }

    /// Begins the next phase if all shards have replied. Returns `true` if the search has ended.
    fn advance(&mut self, io: &mut Io<'_, '_>) -> bool {
        if !self.is_waiting() && !self.is_merged && !has_one_phase(io.config()) {
            self.fetch(io);
        }
        let has_ended = !self.is_waiting();
        if has_ended {
            self.finish(io);
        }
        has_ended
    }

    fn fetch(&mut self, io: &mut Io<'_, '_>) {
        let shards = io.config().number_of_shards;
        let winners = self.page.cut(self.hits());
        self.is_merged = true;
        io.emit(Fact::Merged {
            rows: self.rows,
            kept: to_u64(winners.len()),
            shards: shards.into(),
        });
        for (shard, part) in (0..).zip(&mut self.shards) {
            if part.hits.is_empty() {
                continue;
            }
            let Some(&copy) = part.copies.first() else {
                continue;
            };
            let keys = winners.iter().map(|hit| hit.key);
            let keys: Vec<_> = keys.filter(|key| shard_of(*key, shards) == shard).collect();
            part.hits.clear();
            part.is_waiting = !keys.is_empty();
            let context = ContextId { search: self.id, shard };
            if keys.is_empty() {
                io.send(copy, Message::FreeContext(context));
            } else {
                io.send(copy, Message::Fetch(Fetch { context, keys }));
            }
        }
    }

    fn finish(&self, io: &mut Io<'_, '_>) {
        let config = io.config();
        let documents = self.hits();
        let sources: Vec<_> = self.shards.iter().map(|part| part.copies.first().copied()).collect();
        let failed: u32 = sources.iter().map(|source| u32::from(source.is_none())).sum();
        let shards = u32::from(config.number_of_shards);
        let answer = if failed == shards {
            Answer::Refused("all shards failed")
        } else if failed > 0 && !config.allow_partial_search_results {
            Answer::Refused("partial shards failure")
        } else {
            Answer::Applied(Reply::List(documents.iter().map(|hit| hit.value).collect()))
        };
        let hits = to_u64(documents.len());
        let result =
            Box::new(SearchResult { search: self.id, page: self.page, sources, documents });
        io.emit(Fact::SearchCompleted { hits, failed, shards, rows: self.rows, result });
        respond(io, self.request, answer);
    }
}
