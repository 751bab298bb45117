//! The aggregator's libp2p key (ed25519), stored in its state directory. It identifies the node to its peers, whose
//! configuration may name it. Another key proves who it is, so a lost file only causes a new peer id.
//!
//! Operators have a new key at each start: with a stored one, a copy of a whole state directory would have the
//! original's peer id, and could not connect to it.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

use ditto_daemon::{owner, write_atomically};
use libp2p::PeerId;
use libp2p::identity::Keypair;
use zeroize::Zeroizing;

const NAME: &str = "p2p.key";

/// Why the key cannot be loaded or created.
#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    /// A file system error.
    #[error("{path}: {source}; {}{}", remedy(source), owner::remedy(path, source))]
    Io {
        /// The file.
        path: PathBuf,
        /// Its error.
        source: io::Error,
    },
    /// Others could have read the key.
    #[error("{path} is readable by others (mode {mode:o}); run: chmod 600 {path}")]
    Permissions { path: PathBuf, mode: u32 },
    /// The file does not contain a key.
    #[error("{path} does not hold a libp2p key; move it away to get a new one (with a new peer id)")]
    Malformed { path: PathBuf },
}

fn remedy(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => "the disk is full: make room",
        _ => "the state directory must exist and be writable by this service",
    }
}

/// The peer id from the directory's `p2p.key`; `None` if the file does not exist yet.
///
/// # Errors
/// When a node could not start with it.
pub fn known_peer_id(directory: &Path) -> Result<Option<PeerId>, KeyFileError> {
    match load(&directory.join(NAME)) {
        Ok(key) => Ok(Some(key.public().to_peer_id())),
        Err(KeyFileError::Io { source, .. }) if source.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}

/// Loads `p2p.key` from the directory, or creates it there (mode 0600).
pub fn load_or_create(directory: &Path) -> Result<Keypair, KeyFileError> {
    let path = directory.join(NAME);
    match load(&path) {
        Err(KeyFileError::Io { source, .. }) if source.kind() == io::ErrorKind::NotFound => create(directory, &path),
        other => other,
    }
}

fn load(path: &Path) -> Result<Keypair, KeyFileError> {
    let io = |source| KeyFileError::Io { path: path.into(), source };
    let mode = fs::metadata(path).map_err(io)?.permissions().mode() & 0o7777;
    if mode & 0o077 != 0 {
        return Err(KeyFileError::Permissions { path: path.into(), mode });
    }
    let bytes = Zeroizing::new(fs::read(path).map_err(io)?);
    Keypair::from_protobuf_encoding(&bytes).map_err(|_| KeyFileError::Malformed { path: path.into() })
}

/// Writes a temporary file and links it into place. So a crash leaves no partial key, and if two processes start at
/// once, both use the same key.
fn create(directory: &Path, path: &Path) -> Result<Keypair, KeyFileError> {
    let io = |source| KeyFileError::Io { path: path.into(), source };
    let key = Keypair::generate_ed25519();
    let bytes = Zeroizing::new(key.to_protobuf_encoding().map_err(|_| KeyFileError::Malformed { path: path.into() })?);
    let temporary = directory.join(format!("{NAME}.{}.new", std::process::id()));
    match write_atomically(&temporary, 0o600, &bytes, |temporary| fs::hard_link(temporary, path)) {
        Ok(()) => Ok(key),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => load(path),
        Err(error) => Err(io(error)),
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn a_key_is_made_once_and_kept_private() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(known_peer_id(directory.path()).unwrap(), None);
        let first = load_or_create(directory.path()).unwrap().public();
        assert_eq!(known_peer_id(directory.path()).unwrap(), Some(first.to_peer_id()));
        assert_eq!(load_or_create(directory.path()).unwrap().public(), first);
        let path = directory.path().join(NAME);
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 1);

        fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).unwrap();
        assert!(load_or_create(directory.path()).unwrap_err().to_string().contains("chmod 600"));
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
        fs::write(&path, b"junk").unwrap();
        assert_matches!(load_or_create(directory.path()), Err(KeyFileError::Malformed { .. }));
        assert!(known_peer_id(directory.path()).is_err());
        assert_matches!(load_or_create(Path::new("/nonexistent")), Err(KeyFileError::Io { .. }));
    }
}
