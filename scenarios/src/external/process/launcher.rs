//! Starts programs, and ensures that none outlives its run.

use std::collections::BTreeSet;
use std::fs::DirBuilder;
use std::io::{self, Write};
use std::os::unix::fs::DirBuilderExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use rustix::fs::{Access, access};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

use super::Process;

/// Reads lists of process groups until its input ends, which it also does if Partitura is killed.
/// It then kills the last list and all processes with the environment of the run, such as daemons.
const WATCHDOG: &str = r#"
trap '' HUP INT TERM
while read -r line; do groups=$line; done
for group in $groups; do kill -s KILL -- "-$group"; done
for file in $(grep -lF "PARTITURA_DATA=$1/" /proc/[0-9]*/environ); do
    file=${file#/proc/}
    kill -s KILL "${file%/environ}"
done
rm -rf "$1"
"#;

/// Each thread of a program needs four open files.
const FILES: u64 = 65_536;

static IS_ALLOWED: AtomicBool = AtomicBool::new(false);

/// Lets scenarios start programs. Only the command line does: to the library, a scenario is data.
pub(crate) fn allow_programs() {
    IS_ALLOWED.store(true, Ordering::Relaxed);
}

/// Checks that a program can be started.
pub(crate) fn check_program(bin: &str) -> Result<(), String> {
    if !IS_ALLOWED.load(Ordering::Relaxed) {
        return Err("only the command line runs external programs".to_owned());
    }
    let path = locate(bin).ok_or_else(|| format!("`bin` must name a file; found `{bin}`"))?;
    access(&path, Access::EXEC_OK).map_err(|_| format!("`{bin}` is not executable; try `chmod +x`"))
}

/// Returns the file in the working directory, or else in `PATH`.
fn locate(bin: &str) -> Option<PathBuf> {
    let paths = std::env::var_os("PATH").filter(|_| !bin.contains('/')).unwrap_or_default();
    let commands = std::env::split_paths(&paths).map(|folder| folder.join(bin));
    std::iter::once(Path::new(".").join(bin)).chain(commands).find(|path| path.is_file())
}

/// The processes of a run.
#[derive(Debug, Default)]
pub(crate) struct Launcher {
    watchdog: Option<Child>,
    /// Contains a directory for each node.
    folder: PathBuf,
    groups: BTreeSet<u32>,
}

impl Launcher {
    /// Starts the program of a node in a process group of its own.
    pub(in crate::external) fn start(
        &mut self,
        bin: &str,
        args: &[String],
        node: &str,
        seed: u64,
    ) -> io::Result<Process> {
        if self.watchdog.is_none() {
            self.prepare()?;
        }
        let data = self.folder.join(node);
        std::fs::create_dir_all(&data)?;
        let mut command = Command::new(locate(bin).ok_or(io::ErrorKind::NotFound)?);
        command.args(args).process_group(0);
        command.env("PARTITURA_DATA", data).env("PARTITURA_SEED", seed.to_string());
        // Python orders sets by a random hash. With one processor, Go leaves a goroutine waiting
        // while all threads sleep.
        let defaults = [("PYTHONHASHSEED", "0"), ("GOMAXPROCS", "2")];
        command.envs(defaults.into_iter().filter(|(name, _)| std::env::var_os(name).is_none()));
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let child = command.spawn()?;
        self.groups.insert(child.id());
        self.report_groups();
        Process::new(child)
    }

    /// Ends a process and returns what it wrote to stderr.
    pub(in crate::external) fn kill(&mut self, mut process: Process) -> Vec<u8> {
        self.groups.remove(&process.child.id());
        let log = std::mem::take(&mut process.log);
        drop(process);
        self.report_groups();
        log
    }

    fn prepare(&mut self) -> io::Result<()> {
        static RUNS: AtomicU64 = AtomicU64::new(0);
        let limit = getrlimit(Resource::Nofile);
        let current = limit.current.map(|now| now.max(limit.maximum.unwrap_or(FILES).min(FILES)));
        let _ignored = setrlimit(Resource::Nofile, Rlimit { current, ..limit });
        loop {
            let (process, run) = (std::process::id(), RUNS.fetch_add(1, Ordering::Relaxed));
            self.folder = std::env::temp_dir().join(format!("partitura-data-{process}-{run}"));
            match DirBuilder::new().mode(0o700).create(&self.folder) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                result => break result?,
            }
        }
        let mut command = Command::new("/bin/sh");
        command.args(["-c", WATCHDOG, "watchdog"]).arg(&self.folder).process_group(0);
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        self.watchdog = Some(command.spawn()?);
        Ok(())
    }

    fn report_groups(&mut self) {
        let groups: Vec<String> = self.groups.iter().map(u32::to_string).collect();
        if let Some(input) = self.watchdog.as_mut().and_then(|watchdog| watchdog.stdin.as_mut()) {
            // Without the watchdog, processes still end when they are dropped.
            let _ignored = input.write_all((groups.join(" ") + "\n").as_bytes());
        }
    }
}

impl Drop for Launcher {
    fn drop(&mut self) {
        // Waiting closes the input of the watchdog.
        let _ignored = self.watchdog.as_mut().map(Child::wait);
    }
}
