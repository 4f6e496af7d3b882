//! The two phases of a search on a data node (`SearchService`).

use sim_engine::{Duration, Instant, NodeId, VecMap};

use super::has_one_phase;
use crate::elasticsearch::admin::Page;
use crate::elasticsearch::disk::Document;
use crate::elasticsearch::facts::Fact;
use crate::elasticsearch::io::Io;
use crate::elasticsearch::message::{ContextId, Fetch, Hits, Message, Query};
use crate::elasticsearch::mutants::SIZE_ONLY;
use crate::elasticsearch::shard::Shards;
use crate::elasticsearch::state::AllocationId;
use crate::kit::to_u64;

/// The default of `search.default_keep_alive`.
const KEEP_ALIVE: Duration = Duration::secs(300);

/// The searches that are between their phases, or wait for a refresh.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::elasticsearch) struct Searcher {
    contexts: VecMap<ContextId, Context>,
    /// With their coordinating nodes.
    waiting: Vec<(NodeId, Query)>,
}

/// The view of the query phase, which later refreshes do not change.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Context {
    copy: AllocationId,
    hits: Vec<Document>,
    opened: Instant,
}

impl Searcher {
    pub(in crate::elasticsearch) fn on_query(
        &mut self,
        io: &mut Io<'_, '_>,
        shards: &mut Shards,
        from: NodeId,
        query: Query,
    ) {
        let Query { search, shard, page } = query;
        let has_sources = has_one_phase(io.config());
        let Some(copy) = shards.readable_mut(shard) else {
            let hits = Hits { search, shard, rows: None, has_sources };
            return io.reply(from, Message::QueryReply(hits));
        };
        let now = io.cx.monotonic();
        if copy.note_search(now) {
            io.emit(Fact::SearchAwaitsRefresh { shard });
            return self.waiting.push((from, query));
        }
        let wanted = if has_sources {
            page
        } else if io.mutant(SIZE_ONLY) {
            Page { from: 0, size: page.size }
        } else {
            // All hits of the page, and all before it, can be on this shard.
            Page { from: 0, size: page.end() }
        };
        let hits = wanted.cut(copy.documents.searchable());
        let rows = to_u64(hits.len());
        io.out.emit_now(Fact::Queried { shard, rows, search, page });
        if !has_sources && !hits.is_empty() {
            self.contexts.retain(|_, context| now.since(context.opened) < KEEP_ALIVE);
            let context = Context { copy: copy.id, hits: hits.clone(), opened: now };
            self.contexts.insert(ContextId { search, shard }, context);
        }
        io.reply(from, Message::QueryReply(Hits { search, shard, rows: Some(hits), has_sources }));
    }

    pub(in crate::elasticsearch) fn on_refreshed(
        &mut self,
        io: &mut Io<'_, '_>,
        shards: &mut Shards,
    ) {
        for (from, query) in std::mem::take(&mut self.waiting) {
            self.on_query(io, shards, from, query);
        }
    }

    pub(in crate::elasticsearch) fn free(&mut self, context: ContextId) {
        self.contexts.remove(&context);
    }

    pub(in crate::elasticsearch) fn on_fetch(
        &mut self,
        io: &mut Io<'_, '_>,
        shards: &Shards,
        from: NodeId,
        fetch: &Fetch,
    ) {
        let ContextId { search, shard } = fetch.context;
        let context = self.contexts.remove(&fetch.context);
        let is_open =
            |context: &Context| shards.readable(shard).is_some_and(|copy| copy.id == context.copy);
        let mut rows = context.filter(is_open).map(|context| context.hits);
        if let Some(rows) = &mut rows {
            rows.retain(|hit| fetch.keys.contains(&hit.key));
        }
        io.reply(from, Message::FetchReply(Hits { search, shard, rows, has_sources: true }));
    }
}
