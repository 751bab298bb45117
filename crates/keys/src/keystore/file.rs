//! Writes key files atomically, readable only by their owner, and never over an existing file. Files that root writes
//! belong to the owner of the directory ([`ditto_daemon::owner`]).

use std::path::{Path, PathBuf};
use std::{fs, io};

use ditto_daemon::{owner, write_atomically};
use ditto_host::exposed::shown;

/// Why a key file was not written.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    /// The path exists already.
    #[error("{} is there already and is not overwritten; move it away, or choose another path", shown(.0))]
    Exists(PathBuf),
    /// The file cannot be written.
    #[error("cannot write {}: {cause}", shown(path))]
    Write {
        path: PathBuf,
        /// The operating system's error.
        #[source]
        cause: io::Error,
    },
}

/// Writes a new file with mode 600, and creates its directory (mode 700) if needed. The content is on the disk when
/// this returns.
///
/// # Errors
/// When the path exists, or cannot be written.
pub fn write_new(path: &Path, content: &[u8]) -> Result<(), FileError> {
    aside(path, content, |aside| fs::hard_link(aside, path))
}

/// Replaces a file atomically: at every moment it holds the old content or the new.
///
/// # Errors
/// When it cannot be written.
pub fn replace(path: &Path, content: &[u8]) -> Result<(), FileError> {
    aside(path, content, |aside| fs::rename(aside, path))
}

fn aside(path: &Path, content: &[u8], install: impl FnOnce(&Path) -> io::Result<()>) -> Result<(), FileError> {
    let directory = path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let aside = directory.join(format!(".{name}.{}.new", std::process::id()));
    let written =
        owner::create_dir_all(directory, 0o700).and_then(|()| write_atomically(&aside, 0o600, content, install));
    written.map_err(|cause| match cause.kind() {
        io::ErrorKind::AlreadyExists => FileError::Exists(path.to_owned()),
        _ => FileError::Write { path: path.to_owned(), cause },
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::assert_matches;
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_key_file_is_private_and_never_overwritten() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("keys/one.json");
        write_new(&path, b"first").unwrap();
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(fs::metadata(path.parent().unwrap()).unwrap().permissions().mode() & 0o777, 0o700);
        assert_matches!(write_new(&path, b"second"), Err(FileError::Exists(_)));
        assert_eq!(fs::read(&path).unwrap(), b"first");
        replace(&path, b"third").unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"third");
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(fs::read_dir(path.parent().unwrap()).unwrap().count(), 1, "no temporary file remains");
        assert_matches!(write_new(Path::new("/proc/nowhere/x"), b""), Err(FileError::Write { .. }));
    }
}
