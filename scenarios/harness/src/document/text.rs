//! The one way in for text: files and standard input, in the encodings that editors write.

use std::collections::BTreeSet;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock, PoisonError};

use super::locate::position;
use super::{BYTES_MAX, ENDS_EARLY, Problem};

/// The path that stands for standard input.
pub const STDIN: &str = "-";

const OTHER_ENCODING: &str = "if it has another encoding, such as GBK or Latin-1, save it as UTF-8";

/// The real paths of the files that this process has read.
static READ: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

/// True if this process has read a file, by whichever path.
pub fn was_read(file: &Path) -> bool {
    let read = READ.lock().unwrap_or_else(PoisonError::into_inner);
    file.canonicalize().is_ok_and(|file| read.contains(&file))
}

/// Counts a file as read although another program reads it, so that no output replaces it.
pub fn note_read(path: &str) {
    // Standard input can be redirected from a file.
    let file = std::fs::canonicalize(if path == STDIN { "/dev/stdin" } else { path });
    let file = file.ok().filter(|file| file.is_file());
    READ.lock().unwrap_or_else(PoisonError::into_inner).extend(file);
}

/// Reads a text file of the size of a scenario.
pub fn read(path: &str) -> Result<String, Problem> {
    read_at_most(path, BYTES_MAX)
}

/// Reads a text file of at most `most` bytes, or standard input for `-`. It can be UTF-8, or UTF-16
/// with a byte order mark.
pub fn read_at_most(path: &str, most: usize) -> Result<String, Problem> {
    // A command can read its file twice, but a pipe has its data only once.
    static PIPED: OnceLock<Result<String, Problem>> = OnceLock::new();
    let text = || decode(&bytes_of(path, most)?)?.strict();
    let text = if is_piped(path) { PIPED.get_or_init(text).clone() } else { text() };
    text.map_err(|problem| Problem { origin: Some(path.to_owned()), ..problem })
}

/// A text in which U+FFFD can stand for invalid bytes.
#[derive(Debug)]
pub struct Lossy {
    pub text: String,
    pub has_invalid_bytes: bool,
}

impl Lossy {
    /// The text, or the position of its first invalid byte.
    fn strict(self) -> Result<String, Problem> {
        // No text has a NUL, but ASCII in a wider encoding does.
        let replaced =
            self.text.find(char::REPLACEMENT_CHARACTER).filter(|_| self.has_invalid_bytes);
        let Some(invalid) = self.text.find('\0').or(replaced) else { return Ok(self.text) };

        let is_last = self.text[invalid..].chars().count() == 1;
        let hint = if is_last { ENDS_EARLY } else { OTHER_ENCODING };

        let problem = Problem::new("this file is not UTF-8 or UTF-16 text").hint(hint.to_owned());
        Err(Problem { position: Some(position(&self.text, invalid)), ..problem })
    }
}

/// Like [`read_at_most`], for a log in which some lines can have another encoding.
pub fn read_lossy(path: &str, most: usize) -> Result<Lossy, Problem> {
    let text = bytes_of(path, most).and_then(|bytes| decode(&bytes));
    text.map_err(|problem| Problem { origin: Some(path.to_owned()), ..problem })
}

fn is_piped(path: &str) -> bool {
    [STDIN, "/dev/stdin"].contains(&path)
}

fn bytes_of(path: &str, most: usize) -> Result<Vec<u8>, Problem> {
    note_read(path);
    if is_piped(path) {
        return read_to_end(std::io::stdin(), Vec::new(), most);
    }
    let file = open(path, most)?;
    // A buffer that grows can reserve twice the size of the file.
    let length = file.metadata().ok().and_then(|about| usize::try_from(about.len()).ok());
    read_to_end(file, Vec::with_capacity(length.unwrap_or(0).min(most)), most)
}

fn open(path: &str, most: usize) -> Result<std::fs::File, Problem> {
    let about = std::fs::metadata(path).map_err(|error| io_problem(&error))?;
    if about.is_dir() {
        return Err(Problem::new("this is a directory, not a file"));
    }
    if is_named_pipe(path, &about) {
        let hint = "use `-` to read from standard input".to_owned();
        return Err(Problem::new("this is a named pipe, not a file").hint(hint));
    }
    if usize::try_from(about.len()).is_ok_and(|bytes| bytes > most) {
        let found = about.len();
        return Err(Problem::new(format!("a file can have at most {most} bytes; found {found}")));
    }
    std::fs::File::open(path).map_err(|error| io_problem(&error))
}

fn read_to_end(source: impl Read, mut bytes: Vec<u8>, most: usize) -> Result<Vec<u8>, Problem> {
    // The length of a pipe or a device is unknown, and it may be endless.
    let limit = u64::try_from(most).unwrap_or(u64::MAX).saturating_add(1);
    source.take(limit).read_to_end(&mut bytes).map_err(|error| io_problem(&error))?;
    if bytes.len() > most {
        return Err(Problem::new(format!("a file can have at most {most} bytes")));
    }
    Ok(bytes)
}

fn decode(bytes: &[u8]) -> Result<Lossy, Problem> {
    if matches!(bytes, [0x1f, 0x8b, ..] | [b'P', b'K', 3, 4, ..]) {
        let hint = "unpack it first; `-` reads from a pipe".to_owned();
        return Err(Problem::new("this file is compressed").hint(hint));
    }

    // A byte order mark selects its own encoding, and is removed.
    let (text, _, has_invalid_bytes) = encoding_rs::UTF_8.decode(bytes);
    Ok(Lossy { text: text.into_owned(), has_invalid_bytes })
}

/// True for a named pipe: opening one without a writer blocks.
#[cfg(unix)]
fn is_named_pipe(path: &str, about: &std::fs::Metadata) -> bool {
    use std::os::unix::fs::FileTypeExt;
    // The files in these directories are open already.
    let is_open = ["/dev/", "/proc/"].iter().any(|folder| path.starts_with(folder));
    about.file_type().is_fifo() && !is_open
}

#[cfg(not(unix))]
fn is_named_pipe(_: &str, _: &std::fs::Metadata) -> bool {
    false
}

/// The error of the operating system; that of a missing file is reworded.
fn io_problem(error: &std::io::Error) -> Problem {
    let is_missing = error.kind() == std::io::ErrorKind::NotFound;
    Problem::new(if is_missing { "no such file".to_owned() } else { error.to_string() })
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "{\"title\": \"脑裂 🧠\"}\r\n";

    #[test]
    fn each_encoding_gives_the_same_text() {
        let marked = format!("\u{feff}{TEXT}");
        let little = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();

        for bytes in [TEXT.into(), marked.into_bytes(), little, big] {
            assert_eq!(decode(&bytes).unwrap().strict().unwrap(), TEXT);
        }
    }

    #[test]
    fn the_first_invalid_byte_is_located() {
        for (bytes, line, column) in [
            (&b"{\n \"\xc4\xd4\xc1\xd1\""[..], 2, 3),
            (b"\xff\xfea\0b\0c", 1, 3),
            (b"\xff\xfea\0\0\xd8", 1, 2),
        ] {
            let position = decode(bytes).unwrap().strict().unwrap_err().position.unwrap();
            assert_eq!((position.line, position.column), (line, column));
        }
    }
}
