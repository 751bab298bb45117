//! File metadata that is available on both targets.

/// A file or directory that exists.
#[derive(serde::Deserialize)]
pub struct Entry {
    /// The canonical path: absolute, with symbolic links resolved.
    pub path: std::path::PathBuf,
    /// The size of a regular file; otherwise `None`.
    pub bytes: Option<u64>,
    pub is_dir: bool,
}
