//! The clock, files and programs. WebAssembly has none of its own, and asks its host.

#[cfg(unix)]
mod native;
#[cfg(not(unix))]
mod wasm;

#[cfg(unix)]
pub(crate) use native::*;
#[cfg(not(unix))]
pub(crate) use wasm::*;

/// A file or directory that exists.
#[derive(serde::Deserialize)]
pub(crate) struct Entry {
    /// Absolute, and without links.
    pub path: std::path::PathBuf,
    /// `None` for anything but a file.
    pub bytes: Option<u64>,
}

/// What a program has written.
#[derive(serde::Deserialize)]
pub(crate) struct Output {
    pub success: bool,
    pub stdout: String,
    pub stderr: String,
}

pub(crate) fn is_file(path: &std::path::Path) -> bool {
    entry(path).is_ok_and(|entry| entry.bytes.is_some())
}
