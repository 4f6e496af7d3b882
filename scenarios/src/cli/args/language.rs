//! The options that choose a language.

use partitura::internal::document::Problem;
use partitura::internal::file::Lang;

use crate::lang::Translations;

#[derive(Clone, Debug, Default, clap::Args)]
pub(in crate::cli) struct LanguageArguments {
    /// Language of figures, pages and text: en or zh
    #[arg(long, value_enum, hide_possible_values = true, default_value_t)]
    pub(in crate::cli) lang: Lang,
    /// Also use this translation file; repeatable
    #[arg(long, value_name = "FILE", requires = "lang")]
    translations: Vec<String>,
}

impl LanguageArguments {
    pub(in crate::cli) fn load(&self) -> Result<Translations, Problem> {
        Translations::load(self.lang, &self.translations)
    }
}
