//! The manual leads somewhere: its links exist, its commands run, and the course has every lesson.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use scenarios::catalog;
use scenarios::registry::shipped;

use crate::support::folder::Folder;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_owned()
}

/// A Markdown file.
pub(crate) struct Page {
    /// From the root of the repository.
    path: PathBuf,
    text: String,
}

fn pages_in(folder: &str) -> Vec<Page> {
    let files = std::fs::read_dir(root().join(folder)).unwrap().map(|entry| entry.unwrap().path());
    let files: BTreeSet<PathBuf> =
        files.filter(|file| file.extension().is_some_and(|kind| kind == "md")).collect();
    let page = |file: &PathBuf| Page {
        path: file.strip_prefix(root()).unwrap().to_owned(),
        text: std::fs::read_to_string(file).unwrap(),
    };
    files.iter().map(page).collect()
}

fn all_pages() -> Vec<Page> {
    let folders =
        ["", "docs", "docs/course", "docs/reference", "docs/findings", "docs/fleet", "protocols"];
    folders.into_iter().flat_map(pages_in).collect()
}

/// The pages of the course, without its contents.
pub(crate) fn chapters() -> Vec<Page> {
    let mut pages = pages_in("docs/course");
    pages.retain(|page| !page.path.ends_with("README.md"));
    pages
}

impl Page {
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// Its lines, each with the language of its code block; `None` outside of one.
    fn lines(&self) -> impl Iterator<Item = (Option<&str>, &str)> {
        let mut block = None;
        self.text.lines().filter_map(move |line| match line.trim_start().strip_prefix("```") {
            Some(language) => {
                block = if block.is_some() { None } else { Some(language) };
                None
            }
            None => Some((block, line)),
        })
    }

    /// The targets of its links and pictures, except those on the web.
    pub(crate) fn links(&self) -> impl Iterator<Item = &str> {
        let prose = self.lines().filter(|(block, _)| block.is_none());
        let targets = prose.flat_map(|(_, line)| line.split("](").skip(1));
        targets.filter_map(|rest| rest.split(')').next()).filter(|link| !link.starts_with("http"))
    }

    /// True if GitHub gives one of its headings this anchor.
    fn has_anchor(&self, anchor: &str) -> bool {
        let headings =
            self.lines().filter(|(block, line)| block.is_none() && line.starts_with('#'));
        headings.map(|(_, line)| line.trim_start_matches('#').trim().to_lowercase()).any(
            |heading| {
                let letters = heading.chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
                letters.collect::<String>().replace(' ', "-") == anchor
            },
        )
    }

    /// The commands of its `sh` blocks. Those of `sh example` need something of the reader.
    fn commands(&self) -> Vec<String> {
        let lines = self.lines().filter(|(block, _)| *block == Some("sh"));
        let script = lines.map(|(_, line)| line.trim_start()).collect::<Vec<_>>().join("\n");
        let script = script.replace("\\\n", " ");
        script.lines().filter(|line| line.starts_with("partitura ")).map(str::to_owned).collect()
    }

    /// The names in the first column of the tables below `## Lessons`.
    fn lessons(&self) -> Vec<&str> {
        let (_, rest) = self.text.split_once("\n## Lessons\n").unwrap_or_default();
        let rows = rest.split("\n## ").next().unwrap().lines();
        let cells = rows.filter_map(|row| row.strip_prefix('|')?.split('|').next());
        cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)).collect()
    }
}

#[test]
fn links_lead_to_files_and_headings() {
    let mut pages = all_pages();
    pages.extend(pages_in("docs/course/zh"));
    let mut broken = Vec::new();
    for page in &pages {
        for link in page.links() {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let own = root().join(&page.path);
            let target = if file.is_empty() { own } else { own.with_file_name(file) };
            let has_anchor = |target: &PathBuf| {
                let is_target =
                    |other: &&Page| root().join(&other.path).canonicalize().unwrap() == *target;
                anchor.is_empty()
                    || pages.iter().find(is_target).is_some_and(|other| other.has_anchor(anchor))
            };
            if !target.canonicalize().is_ok_and(|target| has_anchor(&target)) {
                broken.push(format!("{}: {link}", page.path.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn the_readme_is_short_and_has_the_same_commands_in_both_languages() {
    let pages = pages_in("");
    let readme = |name: &str| pages.iter().find(|page| page.path == Path::new(name)).unwrap();
    let english = readme("README.md");
    let chinese = readme("README.zh-CN.md");
    let without_comments = |page: &Page| -> Vec<String> {
        page.commands()
            .iter()
            .map(|line| line.split(" #").next().unwrap().trim().replace(" --lang zh", ""))
            .collect()
    };
    assert_eq!(without_comments(english), without_comments(chinese));
    for readme in [english, chinese] {
        assert!(readme.links().any(|link| link == "docs/README.md"), "{}", readme.path.display());
    }
}

#[test]
fn each_index_links_the_pages_beside_it() {
    for folder in ["docs", "docs/course", "docs/reference"] {
        let (index, pages): (Vec<Page>, Vec<Page>) =
            pages_in(folder).into_iter().partition(|page| page.path.ends_with("README.md"));
        for page in pages {
            let is_linked = index[0].links().any(|link| Path::new(folder).join(link) == page.path);
            assert!(is_linked, "{folder}/README.md lacks {}", page.path.display());
        }
    }
}

#[test]
fn the_readme_shows_the_output_of_its_first_command() {
    let (_, out, _) = Folder::new("readme").texts("--scenario split-brain");
    for name in ["README.md", "README.zh-CN.md"] {
        let text = std::fs::read_to_string(root().join(name)).unwrap();
        let (_, rest) = text.split_once("```text\n").unwrap();
        let (sample, _) = rest.split_once("```").unwrap();
        assert!(out.contains(sample), "{name}: {out}");
    }
}

#[test]
fn the_course_has_each_lesson_once_and_in_the_order_of_the_catalog() {
    let is_lesson = |entry: &&catalog::CatalogEntry| {
        entry.family == "comparison" || shipped().load(entry.name).unwrap().file.has_figure()
    };
    let all: Vec<&str> = catalog::ALL.iter().filter(is_lesson).map(|entry| entry.name).collect();
    let chapters = chapters();
    let mut listed = Vec::new();
    for chapter in &chapters {
        let lessons = chapter.lessons();
        let in_order: Vec<&str> =
            all.iter().copied().filter(|name| lessons.contains(name)).collect();
        assert_eq!(lessons, in_order, "{}", chapter.path.display());
        listed.extend(lessons);
    }
    let missing: Vec<_> = all.iter().filter(|name| !listed.contains(name)).collect();
    assert!(missing.is_empty() && listed.len() == all.len(), "{missing:?}");
}

/// True if Bash, zsh, PowerShell 5 and 7, and `cmd` give a command the same arguments.
fn is_portable(line: &str) -> bool {
    let (command, comment) = line.split_once(" # ").unwrap_or((line, ""));
    let is_plain = |c: char| c.is_alphanumeric() || " -_./=@+:,%>".contains(c);
    let parts: Vec<&str> = command.split('"').collect();
    let mut outside = parts.iter().step_by(2);
    let mut inside = parts.iter().skip(1).step_by(2);
    // Only a whole word may be quoted. `cmd` takes the text between two % for a variable.
    let are_words_quoted = parts
        .windows(3)
        .step_by(2)
        .all(|it| it[0].ends_with(' ') && (it[2].is_empty() || it[2].starts_with(' ')));
    are_words_quoted
        && outside.all(|part| part.chars().all(is_plain) && !part.contains(" @"))
        && inside.all(|part| !part.contains(['$', '`', '\\', '!']))
        && command.split(' ').all(|word| word.matches('%').count() < 2 || word.contains("%,"))
        // Windows PowerShell reads the items of an unquoted list as numbers, and drops units.
        && !parts.iter().step_by(2).any(|part| part.contains(','))
        // `cmd` and an interactive zsh have no comments.
        && !comment.contains(|sign| "<>|&;`()[]*?!$'\"".contains(sign))
}

#[test]
fn the_commands_for_learners_work_in_every_shell() {
    // These pages are about scripts for CI, and about a command that only Unix has.
    const FOR_UNIX: [&str; 2] = ["docs/your-repository.md", "docs/your-node.md"];
    for wrong in [
        r#"p --set 'a={"b":1}'"#,
        r#"p --set "a={"b":1}""#,
        "p --set a=[b]",
        "p *.json",
        "p # W > N",
    ] {
        assert!(!is_portable(wrong), "{wrong}");
    }

    let mut pages = all_pages();
    pages.extend(pages_in("docs/course/zh"));
    pages.retain(|page| FOR_UNIX.iter().all(|path| page.path != Path::new(path)));
    let mut wrong = Vec::new();
    for page in &pages {
        let lines =
            page.lines().filter(|(block, line)| block.is_some() && line.starts_with("partitura "));
        let unportable = lines.filter(|(_, line)| !is_portable(line));
        wrong.extend(unportable.map(|(_, line)| format!("{}: {line}", page.path.display())));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_command_fits_on_a_line() {
    // The width of a new terminal on Windows. The shells share no way to continue a line.
    const COLUMNS: usize = 120;

    let mut long = Vec::new();
    for page in all_pages().into_iter().chain(pages_in("docs/course/zh")) {
        for line in page.commands() {
            let command = line.split(" # ").next().unwrap().trim_end();
            if command.chars().count() > COLUMNS {
                long.push(format!("{}: {command}", page.path.display()));
            }
        }
    }
    assert!(long.is_empty(), "move their changes into a variant: {long:#?}");
}

/// The command with the first three of its seeds.
fn with_few_seeds(command: &str) -> String {
    // The tests of the catalog and `.ci/seeds` run the further seeds of the whole catalog.
    if command.split('#').next().unwrap().trim() == "partitura test" {
        return "partitura test --seeds 0..1".to_owned();
    }
    let Some((before, rest)) = command.split_once(" --seeds ") else { return command.to_owned() };
    let (range, after) = rest.split_once(' ').unwrap_or((rest, ""));
    let first: u64 = range.split_once("..").map_or(0, |(first, _)| first.parse().unwrap());
    format!("{before} --seeds {first}..{} {after}", first + 3)
}

/// The exit code that the comment of a command states: `# exits 1`.
fn stated_code(command: &str) -> i32 {
    let comment = command.split_once(" #").map_or("", |(_, comment)| comment);
    let code = comment
        .split_once("exits ")
        .and_then(|(_, rest)| rest.split(|c: char| !c.is_ascii_digit()).next());
    code.map_or(0, |code| code.parse().unwrap())
}

#[test]
#[cfg(unix)]
fn the_commands_of_the_pages_run() {
    let mut failures = Vec::new();
    let mut count = 0;
    // The Chinese README has the commands of the English one.
    for page in all_pages().iter().filter(|page| !page.path.ends_with("README.zh-CN.md")) {
        let folder = Folder::new("manual");
        for name in ["scenarios", "docs"] {
            std::os::unix::fs::symlink(root().join(name), folder.0.join(name)).unwrap();
        }
        for command in page.commands() {
            let script =
                format!("partitura() {{ \"$PROGRAM\" \"$@\"; }}\n{}", with_few_seeds(&command));
            let mut shell = Command::new("sh");
            shell.args(["-c", &script]).env("PROGRAM", env!("CARGO_BIN_EXE_partitura"));
            let output =
                shell.current_dir(&folder.0).env_remove("GITHUB_ACTIONS").output().unwrap();
            if output.status.code() != Some(stated_code(&command)) {
                let notes = String::from_utf8_lossy(&output.stderr);
                failures.push(format!(
                    "{}: {command}: {}\n{notes}",
                    page.path.display(),
                    output.status
                ));
            }
            count += 1;
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(count >= 60, "only {count} commands");
}
