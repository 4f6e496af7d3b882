//! Answers the system calls that `filter` has stopped. Most of them end the test, but the kernel
//! can't tell a log on `/dev/null` from a real file, so the harmless ones are repeated from here.
#![expect(unsafe_code, reason = "this is the handler of a signal")]

use std::ffi::{CStr, c_int, c_long, c_void};
use std::mem::MaybeUninit;

use super::escapes::{Escape, OWN_TASKS, notice, refuses_thread};

/// With this value in an argument that it doesn't use, a call passes the filter.
pub(super) const APPROVED: u64 = 0x7061_7274_6974_7572;
pub(super) const APPROVED_ARGUMENT: u8 = 5;

const OWN_FILES: &str = "no simulated crash reaches that file; use `partitura_tokio::fs`, and \
                         send logs to stderr";
const OWN_SOCKETS: &str = "use `partitura_tokio::net`; a library gets it if its manifest names \
                           `partitura-as-tokio` as `tokio`";
const OWN_FAKE: &str = "in tests, replace that call, for example by `node.note`";

const WRITE: Escape = Escape { does: "writes a real file", hint: OWN_FILES };
const CREATE: Escape = Escape { does: "creates or empties a real file", hint: OWN_FILES };
const RENAME: Escape = Escape { does: "renames a real file", hint: OWN_FILES };
const REMOVE: Escape = Escape { does: "removes a real file", hint: OWN_FILES };
const SYNC: Escape = Escape { does: "syncs a real file", hint: OWN_FILES };
const FOLDER: Escape = Escape { does: "creates a real folder", hint: OWN_FILES };
const LINK: Escape = Escape { does: "creates a real link", hint: OWN_FILES };
const MODE: Escape = Escape { does: "changes the permissions of a real file", hint: OWN_FILES };
const SOCKET: Escape = Escape { does: "opens a real socket", hint: OWN_SOCKETS };
const TRAFFIC: Escape = Escape { does: "uses a real socket", hint: OWN_SOCKETS };
const SLEEP: Escape = Escape { does: "sleeps in real time", hint: OWN_TASKS };
const PROCESS: Escape = Escape { does: "starts a process", hint: OWN_FAKE };
const OTHER: Escape = Escape { does: "reaches the real system", hint: OWN_FAKE };

/// What each call does, and its name in messages.
const KNOWN: &[(c_long, Escape, &str)] = &[
    (libc::SYS_openat, CREATE, "open"),
    (libc::SYS_write, WRITE, "write"),
    (libc::SYS_writev, WRITE, "writev"),
    (libc::SYS_pwrite64, WRITE, "pwrite"),
    (libc::SYS_ftruncate, WRITE, "ftruncate"),
    (libc::SYS_mmap, WRITE, "mmap"),
    (libc::SYS_fsync, SYNC, "fsync"),
    (libc::SYS_fdatasync, SYNC, "fdatasync"),
    (libc::SYS_renameat2, RENAME, "rename"),
    (libc::SYS_unlinkat, REMOVE, "unlink"),
    (libc::SYS_mkdirat, FOLDER, "mkdir"),
    (libc::SYS_linkat, LINK, "link"),
    (libc::SYS_symlinkat, LINK, "symlink"),
    (libc::SYS_fchmod, MODE, "chmod"),
    (libc::SYS_fchmodat, MODE, "chmod"),
    (libc::SYS_bind, SOCKET, "bind"),
    (libc::SYS_connect, SOCKET, "connect"),
    (libc::SYS_accept4, TRAFFIC, "accept"),
    (libc::SYS_sendto, TRAFFIC, "send"),
    (libc::SYS_sendmsg, TRAFFIC, "send"),
    (libc::SYS_sendmmsg, TRAFFIC, "send"),
    (libc::SYS_recvfrom, TRAFFIC, "recv"),
    (libc::SYS_clone, PROCESS, "clone"),
    (libc::SYS_execve, PROCESS, "exec"),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_rename, RENAME, "rename"),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_unlink, REMOVE, "unlink"),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_rmdir, REMOVE, "rmdir"),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_mkdir, FOLDER, "mkdir"),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_symlink, LINK, "symlink"),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_link, LINK, "link"),
    #[cfg(target_arch = "x86_64")]
    (libc::SYS_chmod, MODE, "chmod"),
];

/// The place where glibc looks for its cache of host and user names.
const NAME_CACHE: &CStr = c"/var/run/nscd/socket";

/// A system call, as the registers of its thread describe it.
#[derive(Clone, Copy)]
struct Call {
    number: c_long,
    arguments: [c_long; 4],
}

/// # Safety
///
/// Only the kernel may call this, as the handler of `SIGSYS`.
pub(super) unsafe extern "C" fn on_refused_call(
    _: c_int,
    _: *mut libc::siginfo_t,
    context: *mut c_void,
) {
    // SAFETY: the kernel passes the registers of the thread, and restores them afterwards.
    let registers = unsafe { &mut (*context.cast::<libc::ucontext_t>()).uc_mcontext };

    #[cfg(target_arch = "x86_64")]
    {
        let position = |register: c_int| usize::try_from(register).unwrap_or_default();
        let [number, arguments @ ..] =
            [libc::REG_RAX, libc::REG_RDI, libc::REG_RSI, libc::REG_RDX, libc::REG_R10]
                .map(|register| registers.gregs[position(register)]);
        registers.gregs[position(libc::REG_RAX)] = Call { number, arguments }.answer();
    }
    #[cfg(target_arch = "aarch64")]
    {
        let [number, arguments @ ..] = [8, 0, 1, 2, 3].map(|at| registers.regs[at].cast_signed());
        registers.regs[0] = Call { number, arguments }.answer().cast_unsigned();
    }
}

impl Call {
    /// The result of the call. Like the kernel, this returns an error as its negative number.
    fn answer(self) -> c_long {
        let [first, second, ..] = self.arguments;
        let descriptor = c_int::try_from(first).unwrap_or(libc::AT_FDCWD);

        match self.number {
            libc::SYS_write | libc::SYS_writev => match status_of(descriptor) {
                Some(status) if keeps_no_state(&status) => self.approve(),
                Some(status) if status.st_mode & libc::S_IFMT == libc::S_IFSOCK => {
                    refuse(TRAFFIC, "write")
                }
                _ => self.refuse(),
            },
            libc::SYS_openat
                if status_at(descriptor, second).is_some_and(|it| keeps_no_state(&it)) =>
            {
                self.approve()
            }

            // A program may try to remove a file that it has never had.
            libc::SYS_unlinkat if status_at(descriptor, second).is_none() => error(libc::ENOENT),
            #[cfg(target_arch = "x86_64")]
            libc::SYS_unlink | libc::SYS_rmdir if status_at(libc::AT_FDCWD, first).is_none() => {
                error(libc::ENOENT)
            }

            // glibc makes these calls to look up `localhost`, and none of them sends anything.
            libc::SYS_bind | libc::SYS_connect if is_lookup_service(second) => error(libc::ENOENT),
            libc::SYS_connect if is_for_datagrams(descriptor) => self.approve(),

            libc::SYS_clone
                if first & c_long::from(libc::CLONE_THREAD) != 0 && refuses_thread() =>
            {
                error(libc::EAGAIN)
            }

            // `std` panics if a sleep fails.
            libc::SYS_nanosleep | libc::SYS_clock_nanosleep => {
                notice(SLEEP, "sleep");
                0
            }
            _ => self.refuse(),
        }
    }

    fn approve(self) -> c_long {
        let [first, second, third, fourth] = self.arguments;
        // SAFETY: the interrupted code has made this very call, which has at most four arguments.
        let result =
            unsafe { libc::syscall(self.number, first, second, third, fourth, 0, APPROVED) };
        if result >= 0 {
            return result;
        }
        error(std::io::Error::last_os_error().raw_os_error().unwrap_or(libc::EIO))
    }

    fn refuse(self) -> c_long {
        match KNOWN.iter().find(|(number, ..)| *number == self.number) {
            Some((_, escape, name)) => refuse(*escape, name),
            None => refuse(OTHER, &format!("system call {}", self.number)),
        }
    }
}

fn refuse(escape: Escape, call: &str) -> c_long {
    notice(escape, call);
    error(libc::EACCES)
}

fn error(number: c_int) -> c_long {
    -c_long::from(number)
}

fn pointer<T>(argument: c_long) -> *const T {
    std::ptr::with_exposed_provenance(argument.cast_unsigned().try_into().unwrap_or_default())
}

fn status_of(descriptor: c_int) -> Option<libc::stat> {
    let mut status = MaybeUninit::uninit();
    // SAFETY: `fstat` fills the structure if it returns 0.
    unsafe { (libc::fstat(descriptor, status.as_mut_ptr()) == 0).then(|| status.assume_init()) }
}

fn status_at(folder: c_int, path: c_long) -> Option<libc::stat> {
    let mut status = MaybeUninit::uninit();
    // SAFETY: the kernel checks the path, and fills the structure if it returns 0.
    unsafe {
        let result = libc::fstatat(folder, pointer(path), status.as_mut_ptr(), 0);
        (result == 0).then(|| status.assume_init())
    }
}

/// True for a terminal, `/dev/null`, an `eventfd`, and whatever stdout or stderr leads to.
fn keeps_no_state(status: &libc::stat) -> bool {
    let is_same =
        |other: libc::stat| (other.st_dev, other.st_ino) == (status.st_dev, status.st_ino);
    let mut streams = [libc::STDOUT_FILENO, libc::STDERR_FILENO].into_iter().filter_map(status_of);
    matches!(status.st_mode & libc::S_IFMT, 0 | libc::S_IFCHR) || streams.any(is_same)
}

/// True for the address of the kernel's list of interfaces, or of glibc's cache of names.
fn is_lookup_service(address: c_long) -> bool {
    let address: *const libc::sockaddr_un = pointer(address);
    // SAFETY: every address begins with its family, and only a Unix address has a path.
    unsafe {
        match c_int::from((*address).sun_family) {
            libc::AF_UNIX => CStr::from_ptr((&raw const (*address).sun_path).cast()) == NAME_CACHE,
            family => family == libc::AF_NETLINK,
        }
    }
}

fn is_for_datagrams(socket: c_int) -> bool {
    let mut kind: c_int = 0;
    let mut size = c_int::BITS / 8;
    let value = (&raw mut kind).cast();
    // SAFETY: the value of this option is an integer.
    unsafe { libc::getsockopt(socket, libc::SOL_SOCKET, libc::SO_TYPE, value, &raw mut size) };
    kind == libc::SOCK_DGRAM
}
