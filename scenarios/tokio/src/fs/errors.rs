//! Errors with the numbers of the system, which `raw_os_error` returns.

use std::io;

#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub(super) fn numbered(error: io::Error) -> io::Error {
    const NUMBERS: [i32; 10] = [
        libc::ENOENT,
        libc::EEXIST,
        libc::ENOTDIR,
        libc::EISDIR,
        libc::ENOTEMPTY,
        libc::EPERM,
        libc::EBUSY,
        libc::EINVAL,
        libc::ENOSPC,
        libc::ENAMETOOLONG,
    ];
    // An error with a text of its own comes from `std`, and not from the system.
    if error.get_ref().is_some() {
        return error;
    }
    let mut of_system = NUMBERS.into_iter().map(io::Error::from_raw_os_error);
    of_system.find(|other| other.kind() == error.kind()).unwrap_or(error)
}

#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
pub(super) const fn numbered(error: io::Error) -> io::Error {
    error
}

/// `EIO`, for which `std` has no kind.
pub(super) fn device_error() -> io::Error {
    const EIO: i32 = 5;
    if cfg!(unix) { io::Error::from_raw_os_error(EIO) } else { io::Error::other("the disk fails") }
}
