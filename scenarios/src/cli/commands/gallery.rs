//! `partitura gallery`: the course, or a selection of lessons and pages, as a static website.

use std::path::PathBuf;

use clap::Args;
use partitura::document::Problem;
use reports::program::PROGRAM;

use crate::catalog;
use crate::cli::answer::{Answer, MET, UNMET, io_problem};
use crate::cli::language::LanguageArguments;
use crate::cli::site::{self, Outline};
use crate::cli::{folder, input};

#[derive(Debug, Args)]
pub(crate) struct GalleryArguments {
    /// Output directory; created if missing
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// Names of lessons, scenario files and Markdown pages, in their order; or words that the
    /// scenarios must contain, such as `2pc` [default: the whole course]
    #[arg(value_name = "WORD")]
    words: Vec<String>,
    /// Include only scenarios of this protocol or family
    #[arg(long, value_name = "PROTOCOL")]
    family: Option<String>,
    #[command(flatten)]
    language: LanguageArguments,
}

pub(crate) fn answer(arguments: &GalleryArguments) -> Result<Answer, Problem> {
    let folder = &arguments.folder;
    folder::check_path(folder)?;
    if let Some(lesson) = folder.to_str().and_then(catalog::find)
        && !arguments.words.iter().any(|word| word == lesson.name)
    {
        let what = format!("`{}` is a lesson, but the first argument is the folder", lesson.name);
        let hint = format!("write `{PROGRAM} gallery site {}`", lesson.name);
        return Err(Problem::new(what).hint(hint));
    }
    let translations = arguments.language.load()?;
    let _language = translations.enter(None);
    let outline = Outline::of(&arguments.words, arguments.family.as_deref())?;
    let built = site::build(&outline, &translations)?;
    for (path, _) in built.files.iter() {
        let target = folder.join(path);
        input::check_not_read(&target)?;
        if target.is_dir() {
            let what = format!("cannot write `{}`: it is a folder", target.display());
            return Err(Problem::new(what).hint("remove it, or choose another folder".to_owned()));
        }
    }
    built.files.write(folder).map_err(|error| io_problem(folder, &error))?;
    let out = format!("{}\n", folder.join("index.html").display());
    let code = if built.has_unmet { UNMET } else { MET };
    Ok(Answer { out, notes: outline.notes + &built.notes, code })
}
