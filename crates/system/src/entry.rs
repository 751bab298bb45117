//! What both targets know about a path.

/// A file or directory that exists.
#[derive(serde::Deserialize)]
pub struct Entry {
    /// Absolute, and without links.
    pub path: std::path::PathBuf,
    /// `None` for anything but a file.
    pub bytes: Option<u64>,
    pub is_dir: bool,
}
