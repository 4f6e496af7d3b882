//! Translations, as scenario files and the files of `lang/` contain them.

use std::collections::BTreeMap;

use reports::lang::Table;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::document::{Complaint, Path};

/// A language of reports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize, JsonSchema)]
#[cfg_attr(feature = "clap", derive(clap::ValueEnum))]
#[serde(rename_all = "lowercase")]
pub enum Lang {
    /// English
    #[default]
    #[serde(skip)]
    En,
    /// Simplified Chinese
    Zh,
}

impl Lang {
    /// Its name in files and on the command line.
    pub const fn code(self) -> &'static str {
        match self {
            Self::En => "en",
            Self::Zh => "zh",
        }
    }
}

/// English templates with their translations.
pub(crate) type Entries = BTreeMap<String, String>;

/// Checks the placeholders of the entries at `path`.
pub fn table(entries: &Entries, path: &Path) -> Result<Table, Complaint> {
    let mut table = Table::default();
    for (english, translation) in entries {
        let complaint = |what| Complaint::new(&path.key(english), what);
        table.insert(english, translation).map_err(complaint)?;
    }
    Ok(table)
}
