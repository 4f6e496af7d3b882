//! The order in which the scenarios are learned. Each chapter has a page in `docs/course/`.

pub(super) use crate::family::CHAPTERS;
use crate::family::Chapter;
use crate::scenario::Scenario;

const COMPARISON: &str = "comparison";

/// The chapter before those of the families. Its figures are lessons of other chapters.
pub(super) const BASICS: Chapter = Chapter {
    name: "basics",
    title: "Nodes, messages and faults",
    subject: "what can go wrong in a distributed system, and how to read a figure",
};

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
        let file = &scenario.file;
        let family = scenario.family();
        let position = |name: &str| CHAPTERS.iter().position(|chapter| chapter.name == name);
        let chapter = position(family).or_else(|| position(&file.systems.first()?.protocol));
        match chapter {
            Some(chapter) if file.has_figure() || family == COMPARISON => Self::Lesson(chapter),
            _ if file.chaos.is_some() => Self::Chaos,
            _ => Self::Benchmark,
        }
    }

    /// The name of its page in the gallery.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Lesson(chapter) => CHAPTERS[chapter].name,
            Self::Chaos => "random-faults",
            Self::Benchmark => "benchmarks",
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

    fn link(chapter: &Chapter) -> String {
        format!("[{}]({}.md)", chapter.title, chapter.name)
    }

    /// Checks what follows the last `marker` of a page. `REWRITE=1` writes it.
    #[expect(clippy::disallowed_methods, reason = "the variable selects writing or checking")]
    fn check_ending(page: &str, marker: &str, ending: &str) {
        let file = format!("{}/../docs/course/{page}.md", env!("CARGO_MANIFEST_DIR"));
        let text = std::fs::read_to_string(&file).unwrap();
        let (own, kept) = text.rsplit_once(marker).unwrap_or_else(|| panic!("{file}: {marker}"));
        if std::env::var("REWRITE").is_ok() {
            std::fs::write(&file, format!("{own}{marker}{ending}")).unwrap();
        } else {
            assert_eq!(kept, ending, "{file} is outdated; run `.ci/generate`");
        }
    }

    #[test]
    fn generated_contents_and_links_follow_the_chapters() {
        let row = |(number, chapter): (u32, &Chapter)| {
            format!("| {number} | {} | {} |\n", link(chapter), chapter.subject)
        };
        let mut chapters = vec![BASICS];
        chapters.extend(CHAPTERS);
        let rows: String = (0..).zip(&chapters).map(row).collect();
        check_ending("README", "|---|---|---|\n", &rows);
        for (chapter, next) in chapters.iter().zip(&chapters[1..]) {
            check_ending(chapter.name, "Next:", &format!(" {}\n", link(next)));
        }
    }
}
