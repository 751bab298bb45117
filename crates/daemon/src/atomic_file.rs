//! Writes a file so that a crash or a full disk leaves either all of it or nothing.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use crate::owner;

/// Writes `content` to the temporary file `draft`, with this mode less the umask. `install` then gives the draft its
/// final name in the same directory: by renaming it to replace a file, or by linking it to keep an existing one.
///
/// # Errors
/// When the draft cannot be written, or `install` fails.
pub fn write_atomically(
    draft: &Path,
    mode: u32,
    content: &[u8],
    install: impl FnOnce(&Path) -> io::Result<()>,
) -> io::Result<()> {
    write_atomically_with(draft, mode, |file| file.write_all(content), install)
}

/// Like [`write_atomically`], for content that `write` produces piece by piece.
///
/// # Errors
/// When the draft cannot be written, or `write` or `install` fails.
pub fn write_atomically_with(
    draft: &Path,
    mode: u32,
    write: impl FnOnce(&mut File) -> io::Result<()>,
    install: impl FnOnce(&Path) -> io::Result<()>,
) -> io::Result<()> {
    // A crashed process may have left it.
    fs::remove_file(draft).ok();
    let installed = write_draft(draft, mode, write).and_then(|()| install(draft));
    // After linking or a failure the draft is useless, and after renaming it is gone.
    fs::remove_file(draft).ok();
    installed?;
    File::open(owner::directory_of(draft))?.sync_all()
}

fn write_draft(draft: &Path, mode: u32, write: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
    let mut file = owner::create(OpenOptions::new().write(true).mode(mode), draft)?;
    write(&mut file)?;
    file.sync_all()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_installation_keeps_the_old_file_and_leaves_no_draft() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("file");
        let draft = directory.path().join("draft");
        fs::write(&draft, "left by a crash").unwrap();
        write_atomically(&draft, 0o600, b"old", |draft| fs::rename(draft, &path)).unwrap();

        let error = write_atomically(&draft, 0o600, b"new", |draft| fs::hard_link(draft, &path)).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(fs::read(&path).unwrap(), b"old");
        assert!(!draft.exists());
    }
}
