//! The scenarios that are embedded in the program.

#[doc(inline)]
pub use partitura::internal::run::CatalogEntry;

/// All scenarios in the order of `partitura list`. A test compares the list with the directory.
pub const ALL: &[CatalogEntry] = crate::family::SCENARIOS;

/// The scenario called `name`.
pub fn find(name: &str) -> Option<&'static CatalogEntry> {
    ALL.iter().find(|entry| entry.name == name)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::*;
    use crate::registry::shipped;

    fn files() -> BTreeSet<(String, String)> {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("catalog");
        let name = |path: &Path| path.file_stem().unwrap().to_str().unwrap().to_owned();
        let mut found = BTreeSet::new();
        for family in std::fs::read_dir(root).unwrap() {
            let family = family.unwrap().path();
            for file in std::fs::read_dir(&family).unwrap() {
                found.insert((name(&family), name(&file.unwrap().path())));
            }
        }
        found
    }

    #[test]
    fn list_and_directory_have_the_same_scenarios() {
        let listed: BTreeSet<_> =
            ALL.iter().map(|entry| (entry.family.to_owned(), entry.name.to_owned())).collect();
        assert_eq!(listed, files());
        assert_eq!(listed.len(), ALL.len(), "no scenario is listed twice");
    }

    #[test]
    fn formatted_files_have_the_same_values() {
        for entry in ALL {
            let before: serde_json::Value = serde_json::from_str(entry.text).unwrap();
            let text = partitura::internal::document::compact(&before);
            let after: serde_json::Value = serde_json::from_str(&text).unwrap();
            assert_eq!(after, before, "{}", entry.name);
        }
    }

    #[test]
    fn names_are_unique_and_match_the_files() {
        let names: BTreeSet<_> = ALL.iter().map(|entry| entry.name).collect();
        assert_eq!(names.len(), ALL.len());
        for entry in ALL {
            let scenario = shipped().load(entry.name).unwrap();
            assert_eq!((scenario.family(), scenario.name()), (entry.family, entry.name));
        }
    }
}
