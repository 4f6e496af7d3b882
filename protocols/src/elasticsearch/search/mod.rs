//! Searches: the coordinating node merges what one copy of each shard has found.

mod coordinator;
mod searcher;

pub(super) use coordinator::Searches;
pub(super) use searcher::Searcher;

use super::config::{ElasticsearchConfig, SearchType};

/// Returns `true` if the shards return their own pages with the documents, so that there is no
/// fetch phase. For a single shard the result is the same.
pub(super) fn has_one_phase(config: &ElasticsearchConfig) -> bool {
    config.search_type == SearchType::QueryAndFetch || config.number_of_shards == 1
}
