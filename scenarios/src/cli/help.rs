//! The commands in `--help`, grouped by use. The argument parser has only one list of them.

use std::fmt::Write;

use clap::Command;

const GROUPS: [(&str, &[&str]); 5] = [
    ("Learn and teach", &["run", "list", "show", "explain", "gallery"]),
    ("Write scenarios", &["new", "schema", "upgrade", "untranslated"]),
    ("Find bugs", &["test", "sweep", "explore", "merge", "shrink", "replay", "why", "mutants"]),
    ("Check real systems", &["audit", "node", "check-history", "conform"]),
    ("Other commands", &["verify", "bench", "completions", "man"]),
];

/// Replaces the list of commands by their groups.
pub(super) fn grouped(program: Command) -> Command {
    let style = *program.get_styles().get_header();
    let literal = *program.get_styles().get_literal();
    let width =
        program.get_subcommands().map(|command| command.get_name().len()).max().unwrap_or(0);
    let mut groups = String::new();
    for (heading, names) in GROUPS {
        let _infallible = writeln!(groups, "{style}{heading}:{style:#}");
        for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
            let name = command.get_name();
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            let _infallible = writeln!(groups, "  {literal}{name:width$}{literal:#}  {about}");
        }
        groups.push('\n');
    }
    program.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{groups}\
         {style}Arguments:{style:#}\n{{positionals}}\n\n\
         {style}Options:{style:#}\n{{options}}{{after-help}}"
    ))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::cli::args::Arguments;

    #[test]
    fn each_command_is_in_one_group() {
        for command in Arguments::command().get_subcommands() {
            let groups = GROUPS.iter().filter(|(_, names)| names.contains(&command.get_name()));
            assert_eq!(groups.count(), 1, "{}", command.get_name());
        }
    }
}
