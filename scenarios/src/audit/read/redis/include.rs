//! Follows `include` among the files of the input. No other file is opened.

use std::collections::BTreeSet;

use partitura::Problem;

use crate::audit::read::files::Input;
use crate::audit::read::format::Format;
use crate::audit::read::line::lines;
use crate::audit::read::notes::Notes;
use crate::audit::read::paths::{file_name, folder};
use crate::audit::read::sections::Section;

const INCLUDES_MAX: usize = 32;

/// Replaces each `include` with the lines of its file, and returns the paths of those files.
pub(in crate::audit::read) fn follow_includes<'a>(
    sections: &mut Vec<Section<'a>>,
    inputs: &'a [Input],
    notes: &mut Notes,
) -> Result<BTreeSet<&'a str>, Problem> {
    let mut included = BTreeSet::new();
    for section in sections.iter_mut().filter(|section| section.format == Format::Conf) {
        let mut pending = std::mem::take(&mut section.lines);
        pending.reverse();
        let mut followed = 0;
        while let Some(line) = pending.pop() {
            section.lines.push(line);
            if !line.first_word().eq_ignore_ascii_case("include") {
                continue;
            }
            let name = line.words().last().copied().map(file_name);
            let Some(input) = inputs.iter().find(|input| {
                input.path != line.path
                    && folder(&input.path) == folder(line.path)
                    && Some(file_name(&input.path)) == name
            }) else {
                notes.assume("A file that `include` names was not given, and sets nothing.");
                continue;
            };
            followed += 1;
            if followed > INCLUDES_MAX {
                let what = format!("a file can include at most {INCLUDES_MAX} others");
                return Err(line.problem(what, "check whether the files include each other"));
            }
            included.insert(input.path.as_str());
            let start = pending.len();
            pending.extend(lines(&input.path, &input.text).filter(|line| line.has_content()));
            pending[start..].reverse();
        }
    }
    sections.retain(|section| !included.contains(section.path));
    Ok(included)
}
