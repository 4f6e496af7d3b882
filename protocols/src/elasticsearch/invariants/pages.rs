//! Computes the result of each search from the documents that the copies had when they were asked.

use std::collections::VecDeque;

use sim_engine::{EventId, InvariantInfo, Look, NodeId, Reads, Violation};

use super::SEARCH_PAGE;
use crate::elasticsearch::Node;
use crate::elasticsearch::commands::Page;
use crate::elasticsearch::config::{ElasticsearchConfig, SearchType};
use crate::elasticsearch::disk::Document;
use crate::elasticsearch::facts::{Fact, SEARCHES, SearchResult};
use crate::elasticsearch::routing::ShardId;
use crate::elasticsearch::shard::ranked;
use crate::kit::{Checked, FactInvariant};

/// The number of views that are remembered for searches that have not ended.
const VIEWS_MAX: usize = 1024;

#[derive(Debug, Default)]
pub(super) struct RightPage {
    views: VecDeque<View>,
}

/// The documents of a copy up to the end of the page of a search.
#[derive(Debug)]
struct View {
    search: u64,
    shard: ShardId,
    node: NodeId,
    best: Vec<Document>,
}

impl RightPage {
    fn note_view(
        &mut self,
        look: &Look<'_, Node>,
        search: u64,
        shard: u32,
        page: Page,
    ) -> Option<()> {
        let shard = ShardId::try_from(shard).ok()?;
        let copy = look.memory(look.node)?.server()?.parts.shards.readable(shard)?;
        let best = Page { from: 0, size: page.end() }.cut(copy.documents.searchable());
        if self.views.len() == VIEWS_MAX {
            self.views.pop_front();
        }
        self.views.push_back(View { search, shard, node: look.node, best });
        Some(())
    }

    /// Returns the right result; `None` if a shard has failed.
    fn expected(
        &self,
        config: &ElasticsearchConfig,
        result: &SearchResult,
    ) -> Option<Vec<Document>> {
        let has_own_pages = config.search_type == SearchType::QueryAndFetch;
        let mut all = Vec::new();
        for (shard, source) in (0..).zip(&result.sources) {
            let is_used = |view: &&View| {
                view.search == result.search && view.shard == shard && Some(view.node) == *source
            };
            let best = self.views.iter().find(is_used)?.best.clone();
            all.extend(if has_own_pages { result.page.cut(best) } else { best });
        }
        Some(if has_own_pages { ranked(all) } else { result.page.cut(ranked(all)) })
    }
}

impl FactInvariant<Node> for RightPage {
    const INFO: InvariantInfo = SEARCH_PAGE;

    fn reads(_: &ElasticsearchConfig) -> Reads {
        Reads::facts(SEARCHES)
    }

    fn check(&mut self, fact: &Fact, event: EventId, look: &Look<'_, Node>) -> Checked {
        if let Fact::Queried { search, shard, page, .. } = *fact {
            self.note_view(look, search, shard, page);
        }
        let Fact::SearchCompleted { result, .. } = fact else { return Ok(false) };
        let expected = self.expected(look.config(), result);
        self.views.retain(|view| view.search != result.search);
        let Some(expected) = expected else { return Ok(false) };
        if expected == result.documents {
            return Ok(true);
        }
        let [found, expected] = [&result.documents, &expected]
            .map(|hits| hits.iter().map(|hit| hit.value).collect::<Vec<_>>());
        let node = look.node_list().name(look.node);
        Err(Violation::new(
            format!("{node} returns the hits {found:?} instead of {expected:?}"),
            [event],
        ))
    }
}
