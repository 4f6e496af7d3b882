//! The order in which the scenarios are learned. Each chapter has a page in `docs/course/`.

use crate::scenario::Scenario;

/// The lessons of a family. Within a chapter, they have the order of the catalog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Chapter {
    /// A family, or a protocol of a family with several chapters.
    pub(super) name: &'static str,
    pub(super) title: &'static str,
}

const fn chapter(name: &'static str, title: &'static str) -> Chapter {
    Chapter { name, title }
}

pub(super) const CHAPTERS: &[Chapter] = &[
    chapter("cap", "CAP and BASE"),
    chapter("primary-backup", "Primary-backup replication"),
    chapter("lease", "Leases"),
    chapter("quorum", "Quorums"),
    chapter("dynamo", "Eventual consistency"),
    chapter("sharding", "Sharding"),
    chapter("gossip", "Gossip"),
    chapter("atomic-commit", "Atomic commit"),
    chapter("paxos", "Paxos"),
    chapter("raft", "Raft"),
    chapter("zab", "ZooKeeper"),
    chapter("redis-replication", "Redis replication"),
    chapter("redis-sentinel", "Redis Sentinel"),
    chapter("redis-cluster", "Redis Cluster"),
    chapter("locks", "Distributed locks"),
    chapter("elasticsearch", "Elasticsearch"),
    chapter("kafka", "Kafka"),
    chapter(COMPARISON, "Comparisons"),
];

const COMPARISON: &str = "comparison";

/// What a scenario is for. The variants have the order of the gallery.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Purpose {
    /// A lesson of the chapter at this position.
    Lesson(usize),
    Chaos,
    Benchmark,
}

impl Purpose {
    /// That of a scenario. Its variants share it.
    pub(super) fn of(scenario: &Scenario) -> Self {
        let (file, family) = (&scenario.file, scenario.family());
        let position = |name: &str| CHAPTERS.iter().position(|chapter| chapter.name == name);
        let chapter = position(family).or_else(|| position(&file.systems.first()?.protocol));
        match chapter.filter(|_| file.has_figure() || family == COMPARISON) {
            Some(chapter) => Self::Lesson(chapter),
            None if file.chaos.is_some() => Self::Chaos,
            None => Self::Benchmark,
        }
    }

    /// The heading of its scenarios.
    pub(super) const fn title(self) -> &'static str {
        match self {
            Self::Lesson(chapter) => CHAPTERS[chapter].title,
            Self::Chaos => "Random faults",
            Self::Benchmark => "Benchmarks",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_contents_of_the_course_have_these_chapters_in_this_order() {
        let contents = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/course/README.md");
        let contents = std::fs::read_to_string(contents).unwrap();
        let link = |Chapter { name, title }: &Chapter| format!("[{title}]({name}.md)");
        let places: Vec<_> =
            CHAPTERS.iter().map(|chapter| contents.rfind(&link(chapter))).collect();
        assert!(places.iter().all(Option::is_some) && places.is_sorted(), "{places:?}");
    }
}
