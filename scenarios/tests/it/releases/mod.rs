//! What a release wrote and accepted keeps working. `testdata/releases/` has a folder for each.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

mod commands;
mod defaults;
mod files;
mod format_1;
mod names;
mod outputs;
mod short_form;

use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::support::folder::Folder;

/// The folder of one release.
#[derive(Debug)]
struct Release(PathBuf);

/// What the program printed.
#[derive(Debug)]
struct Printed {
    code: i32,
    out: String,
    notes: String,
}

impl Release {
    fn all() -> Vec<Self> {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/testdata/releases");
        let mut folders: Vec<PathBuf> = entries(&root).filter(|path| path.is_dir()).collect();
        folders.sort();
        assert!(!folders.is_empty());
        folders.into_iter().map(Self).collect()
    }

    /// The releases whose commands and names are still supported: all but 0.1.0.
    fn with_current_names() -> Vec<Self> {
        Self::all().into_iter().filter(|release| !release.has_format_1()).collect()
    }

    /// The releases that have a file.
    fn with(file: &str) -> Vec<Self> {
        let mut releases = Self::all();
        releases.retain(|release| release.0.join(file).exists());
        assert!(!releases.is_empty(), "no release has {file}");
        releases
    }

    fn path(&self, file: &str) -> String {
        self.0.join(file).display().to_string()
    }

    fn text(&self, file: &str) -> String {
        std::fs::read_to_string(self.path(file)).unwrap()
    }

    fn json<T: DeserializeOwned>(&self, file: &str) -> T {
        serde_json::from_str(&self.text(file)).unwrap()
    }

    /// True if its files have format 1.
    fn has_format_1(&self) -> bool {
        self.json::<Value>("failures/found.json")["format"] == "partitura-failure/1"
    }

    /// True for 0.1.0 to 0.1.9. The earliest of them don't state their version in any file.
    fn is_before_0_2(&self) -> bool {
        let failure: Value = self.json("failures/found.json");
        failure["release"].as_str().is_none_or(|version| version.starts_with("0.1."))
    }

    /// A file with the current names.
    fn current<T: DeserializeOwned>(&self, file: &str) -> T {
        let text = self.text(file);
        let text = if self.has_format_1() { format_1::with_current_names(&text) } else { text };
        serde_json::from_str(&text).unwrap()
    }

    /// A copy of the folder, in which commands may write.
    fn copy(&self) -> Folder {
        let folder = Folder::new("release");
        copy_folder(&self.0, &folder.0);
        folder
    }
}

impl Printed {
    fn of(folder: &Folder, words: &str) -> Self {
        let output = folder.run(words);
        Self {
            code: output.status.code().unwrap(),
            out: String::from_utf8(output.stdout).unwrap(),
            notes: String::from_utf8(output.stderr).unwrap(),
        }
    }

    fn json(&self) -> Value {
        serde_json::from_str(&self.out).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> {
    std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path())
}

fn copy_folder(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for path in entries(from) {
        let target = to.join(path.file_name().unwrap());
        if path.is_dir() {
            copy_folder(&path, &target);
        } else {
            std::fs::copy(&path, &target).unwrap();
        }
    }
}

/// The field `key` of each object in a list.
fn column<'v>(list: &'v Value, key: &str) -> Vec<&'v Value> {
    list.as_array().unwrap().iter().map(|row| &row[key]).collect()
}
