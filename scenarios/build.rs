//! Sets `cfg(unoptimized)`. Such a program recommends the optimized one for long searches, and its
//! tests leave out those that run many seeds. Also lists the files of the course, so that the
//! program contains them.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(unoptimized, fuzzing, player_engine)");
    if env::var_os("OPT_LEVEL").is_some_and(|level| level == "0") {
        println!("cargo::rustc-cfg=unoptimized");
    }
    list_course()
}

fn list_course() -> io::Result<()> {
    let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    // `course` is a symbolic link, which `cargo package` replaces by the files. In a checkout on
    // Windows it can be a plain file.
    let linked = package.join("course");
    let course = if linked.is_dir() { linked } else { package.join("../docs/course") };
    println!("cargo::rerun-if-changed={}", course.display());

    let mut table = "&[\n".to_owned();
    for folder in ["", "zh/"] {
        for name in file_names(&course.join(folder))? {
            let name = format!("{folder}{name}");
            let path = course.join(&name).display().to_string();
            let _infallible = writeln!(table, "    ({name:?}, include_str!({path:?})),");
        }
    }
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    fs::write(out.join("course.rs"), table + "]\n")
}

/// The pages and pictures in a folder, in alphabetical order.
fn file_names(folder: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_known = entry.path().extension().is_some_and(|end| end == "md" || end == "svg");
        // Editors keep their locks in hidden files.
        if is_known && !name.starts_with('.') {
            names.push(name);
        }
    }
    names.sort();
    Ok(names)
}
