//! The options that choose a language.

use partitura::document::Problem;
use partitura::file::Lang;

use crate::lang::Translations;

#[derive(Clone, Debug, Default, clap::Args)]
pub(super) struct LanguageArguments {
    /// Language of figures, pages and text: en or zh
    #[arg(long, value_enum, hide_possible_values = true, default_value_t)]
    pub(super) lang: Lang,
    /// Also use this translation file; repeatable
    #[arg(long, value_name = "FILE", requires = "lang")]
    translations: Vec<String>,
}

impl LanguageArguments {
    pub(super) fn load(&self) -> Result<Translations, Problem> {
        Translations::load(self.lang, &self.translations)
    }
}
