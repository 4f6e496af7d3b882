//! Whether the threads of a process and of its descendants sleep, according to Linux's `/proc`.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;

/// The largest number of processes of a node.
pub(super) const PROCESSES_MAX: usize = 200;
/// A shorter sleep, in nanoseconds, is part of a computation: Go sleeps before it steals work.
const SLEEP_MIN: u64 = 10_000;
/// The bit of `SIGALRM` in a set of signals.
const ALARM: u64 = 1 << 13;
/// The bit of `SIGSTKFLT`. Linux never sends it: only a runtime like Go's, which catches every
/// signal, has a handler.
const UNUSED_SIGNAL: u64 = 1 << 15;
/// The time for which the monitor thread of Go sleeps if the program has no timer.
const GO_MONITOR_SLEEP: [u64; 2] = [60, 0];

/// What a thread does. That of several threads is the greatest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Activity {
    /// It waits for stdin, a lock or a child, without a timeout.
    Blocked,
    /// It waits for several files, without a timeout. One of them may be a timer.
    Listening,
    /// It sleeps, and a timer may wake it.
    Asleep,
    /// The system has no `/proc`.
    Unknown,
    Running,
}

/// The threads of a process and of its descendants.
#[derive(Debug)]
pub(super) struct Threads {
    processes: Vec<u32>,
    all: Vec<Thread>,
}

/// The files of a thread. They stay open, because they are read after every message.
#[derive(Debug)]
struct Thread {
    process: u32,
    stat: Entry,
    schedstat: Entry,
    syscall: Entry,
    children: Entry,
    /// The number of threads of its process, and its children, when the files were opened.
    relatives: (usize, String),
}

/// A file that some kernels lack or protect.
#[derive(Debug)]
struct Entry(Option<File>);

impl Entry {
    fn text(&self) -> String {
        let mut bytes = [0; 2048];
        let length = self.0.as_ref().and_then(|file| file.read_at(&mut bytes, 0).ok());
        String::from_utf8_lossy(&bytes[..length.unwrap_or(0)]).into_owned()
    }
}

impl Threads {
    pub(super) fn of(root: u32) -> Self {
        let mut processes = vec![root];
        let mut all = Vec::new();
        for index in 0..PROCESSES_MAX {
            let Some(&process) = processes.get(index) else { break };
            let tasks = fs::read_dir(format!("/proc/{process}/task"));
            let tasks: Vec<_> = tasks.into_iter().flatten().flatten().collect();
            for task in &tasks {
                let [stat, schedstat, syscall, children] =
                    ["stat", "schedstat", "syscall", "children"]
                        .map(|name| Entry(File::open(task.path().join(name)).ok()));
                let relatives = (tasks.len(), children.text());
                processes.extend(relatives.1.split(' ').filter_map(|id| id.parse::<u32>().ok()));
                all.push(Thread { process, stat, schedstat, syscall, children, relatives });
            }
        }
        Self { processes, all }
    }

    pub(super) fn processes(&self) -> &[u32] {
        &self.processes
    }

    /// Threads are examined one after the other, and a later one can wake an earlier one. They
    /// have all slept at the same time only if none was scheduled meanwhile.
    pub(super) fn activity(&mut self) -> Activity {
        if self.all.is_empty() || self.processes.len() > PROCESSES_MAX {
            return Activity::Unknown;
        }
        let before = self.schedules();
        let mut greatest = Activity::Blocked;
        for thread in &self.all {
            let Some(activity) = thread.activity() else {
                *self = Self::of(self.processes[0]);
                return Activity::Running;
            };
            if activity == Activity::Running {
                return activity;
            }
            greatest = greatest.max(activity);
        }
        if before == self.schedules() { greatest } else { Activity::Running }
    }

    /// Returns `true` if only input can wake the threads.
    pub(super) fn need_input(&mut self) -> bool {
        let has_timer = |process: &u32| {
            let Ok(files) = fs::read_dir(format!("/proc/{process}/fd")) else { return true };
            let mut targets = files.flatten().filter_map(|file| fs::read_link(file.path()).ok());
            targets.any(|target| target.as_os_str() == "anon_inode:[timerfd]")
        };
        self.activity() <= Activity::Listening && !self.processes.iter().any(has_timer)
    }

    fn schedules(&self) -> String {
        self.all.iter().map(|thread| thread.schedstat.text()).collect()
    }
}

impl Thread {
    /// Returns `None` if a thread or a process has begun or ended. The fields are in `proc(5)`.
    fn activity(&self) -> Option<Activity> {
        let stat = self.stat.text();
        let mut fields = stat.rsplit_once(") ")?.1.split(' ');
        let state = fields.next()?;
        if (fields.nth(16)?.parse().ok()?, self.children.text()) != self.relatives {
            return None;
        }
        let caught: u64 = fields.nth(13)?.parse().ok()?;
        Some(match state {
            "R" | "D" => Activity::Running,
            "Z" => Activity::Blocked,
            _ if caught & (ALARM | UNUSED_SIGNAL) != ALARM => self.system_call(),
            _ => self.system_call().max(Activity::Asleep),
        })
    }

    fn system_call(&self) -> Activity {
        let text = self.syscall.text();
        let words: Vec<&str> = text.split_whitespace().collect();
        match (std::env::consts::ARCH, words.as_slice()) {
            (_, ["running"]) => Activity::Running,
            // `read` of stdin, `wait4`, and `futex` without a timeout.
            ("x86_64", ["0", "0x0", ..] | ["61", ..] | ["202", _, _, _, "0x0", ..])
            | ("aarch64", ["63", "0x0", ..] | ["260", ..] | ["98", _, _, _, "0x0", ..]) => {
                Activity::Blocked
            }
            // `epoll_wait` and `epoll_pwait` with the timeout -1.
            ("x86_64", ["232" | "281", _, _, _, time, ..])
            | ("aarch64", ["22", _, _, _, time, ..])
                if time.ends_with("ffffffff") =>
            {
                Activity::Listening
            }
            // `futex` with a relative timeout.
            ("x86_64", ["202", _, "0x80", _, time, ..])
            | ("aarch64", ["98", _, "0x80", _, time, ..])
                if self.timespec(time) == Some(GO_MONITOR_SLEEP) =>
            {
                Activity::Blocked
            }
            // `nanosleep`.
            ("x86_64", ["35", time, ..]) | ("aarch64", ["101", time, ..])
                if self.timespec(time).is_some_and(|time| time < [0, SLEEP_MIN]) =>
            {
                Activity::Running
            }
            _ => Activity::Asleep,
        }
    }

    /// Returns the seconds and nanoseconds at an address in the process.
    fn timespec(&self, address: &str) -> Option<[u64; 2]> {
        let address = u64::from_str_radix(address.strip_prefix("0x")?, 16).ok()?;
        let mut time = [[0; 8]; 2];
        let memory = File::open(format!("/proc/{}/mem", self.process)).ok()?;
        memory.read_exact_at(time.as_flattened_mut(), address).ok()?;
        Some(time.map(u64::from_ne_bytes))
    }
}
