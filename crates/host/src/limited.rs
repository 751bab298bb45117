//! Reads files and streams up to a limit, so that a wrong path cannot exhaust the memory.

use std::io::{Error, ErrorKind, Read, Result};
use std::path::Path;

use crate::target::{entry, read_start};

const KIB: u64 = 1 << 10;
const MIB: u64 = 1 << 20;
/// The limit of a file whose kind has none of its own. `docs/reference/configuration.md` lists the limits.
pub const MAX_FILE_BYTES: u64 = 4 * MIB;

/// Reads a whole file of at most `limit` bytes. A larger file is not read. A pipe or a device has no size, and is read up
/// to one byte beyond the limit.
///
/// # Errors
/// When it cannot be read, and [`ErrorKind::FileTooLarge`].
pub fn read_limited(path: &Path, limit: u64) -> Result<Vec<u8>> {
    // If the file cannot be examined, reading it reports why.
    if entry(path).is_ok_and(|entry| entry.bytes.is_some_and(|bytes| bytes > limit)) {
        return Err(too_large(limit));
    }
    within(read_start(path, limit + 1)?, limit)
}

/// Like [`read_limited`], for a stream that is already open.
///
/// # Errors
/// As [`read_limited`].
pub fn read_limited_from(from: impl Read, limit: u64) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    from.take(limit + 1).read_to_end(&mut bytes)?;
    within(bytes, limit)
}

fn within(bytes: Vec<u8>, limit: u64) -> Result<Vec<u8>> {
    if bytes.len() as u64 > limit { Err(too_large(limit)) } else { Ok(bytes) }
}

fn too_large(limit: u64) -> Error {
    let size = if limit.is_multiple_of(MIB) {
        format!("{} MiB", limit / MIB)
    } else if limit.is_multiple_of(KIB) {
        format!("{} KiB", limit / KIB)
    } else {
        format!("{limit} bytes")
    };
    Error::new(ErrorKind::FileTooLarge, format!("it is larger than the limit of {size}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_read_up_to_the_limit_and_refused_beyond_it() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "four").unwrap();
        assert_eq!(read_limited(file.path(), 4).unwrap(), b"four");
        assert_eq!(read_limited(file.path(), 3).unwrap_err().to_string(), "it is larger than the limit of 3 bytes");
        assert_eq!(read_limited(&file.path().with_extension("none"), 4).unwrap_err().kind(), ErrorKind::NotFound);
    }

    #[test]
    fn endless_input_is_refused() {
        let error = read_limited(Path::new("/dev/zero"), MAX_FILE_BYTES).unwrap_err();
        assert_eq!(error.to_string(), "it is larger than the limit of 4 MiB");
        assert_eq!(read_limited_from(std::io::repeat(0), 9).unwrap_err().kind(), ErrorKind::FileTooLarge);
    }
}
