//! `partitura assignment`: a folder with the skeleton of a Raft server, and its four stages.

use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use partitura::document::Problem;
use reports::program::{PROGRAM, quoted};

use crate::cli::answer::{Answer, io_problem};
use crate::cli::files::Files;
use crate::cli::folder;

/// The folder with the stages, in that of a solution.
pub(super) const STAGES_FOLDER: &str = "stages";

/// The names of files in a folder of `scenarios/assignment`, each with its text.
macro_rules! embedded {
    ($folder:literal: $($name:literal),*) => {
        &[$(($name, include_str!(concat!("../../../assignment/", $folder, "/", $name)))),*]
    };
}

pub(super) const STAGES: &[(&str, &str)] = embedded!(
    "stages": "1-elections.json", "2-replication.json", "3-restarts.json", "4-hard-faults.json"
);
const PYTHON: &[(&str, &str)] = embedded!("python": "raft.py", "node.py");
const GO: &[(&str, &str)] = embedded!("go": "raft.go", "node.go", "go.mod");

/// How the stages name the program in Python, and the one in Go.
const PYTHON_PROGRAM: &str = r#""bin": "python3", "args": ["raft.py"]"#;
const GO_PROGRAM: &str = r#""bin": ".""#;

#[derive(Debug, Args)]
pub(crate) struct AssignmentArguments {
    /// Folder to create
    #[arg(value_name = "DIR", default_value = "my-raft")]
    folder: PathBuf,
    /// Programming language of the skeleton
    #[arg(long, value_enum, value_name = "NAME", default_value_t = Skeleton::Python)]
    skeleton: Skeleton,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Skeleton {
    Python,
    Go,
}

pub(crate) fn answer(arguments: &AssignmentArguments) -> Result<Answer, Problem> {
    let folder = &arguments.folder;
    folder::check_path(folder)?;
    let (sources, program) = match arguments.skeleton {
        Skeleton::Python => (PYTHON, PYTHON_PROGRAM),
        Skeleton::Go => (GO, GO_PROGRAM),
    };

    let mut files = Files::default();
    for (name, text) in sources {
        files.add(name, *text);
    }
    for (name, text) in STAGES {
        assert!(text.contains(PYTHON_PROGRAM), "each stage names its program");
        files.add(Path::new(STAGES_FOLDER).join(name), text.replace(PYTHON_PROGRAM, program));
    }

    for (path, _) in files.iter() {
        let path = folder.join(path);
        if path.symlink_metadata().is_ok() {
            let hint = format!("name another folder: `{PROGRAM} assignment DIR`");
            return Err(Problem::new(format!("`{}` exists already", path.display())).hint(hint));
        }
    }
    files.write(folder).map_err(|error| io_problem(folder, &error))?;

    let (own_file, _) = sources[0];
    let out = format!(
        "Complete {}, as the chapter \"Write your own Raft\" of the course describes.\n\
         Then grade it:\n  {PROGRAM} grade {}\n",
        folder.join(own_file).display(),
        quoted(&folder.display().to_string())
    );
    Ok(Answer { out, ..Answer::default() })
}
