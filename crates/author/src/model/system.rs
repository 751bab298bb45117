//! The clock, files, programs, the terminal and the compiler of scripts. WebAssembly has none of its own, and asks its host.

#[cfg(unix)]
mod native;
#[cfg(not(unix))]
mod wasm;

use ditto_core::config::{ConfigError, Layers};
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
    pub is_dir: bool,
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

pub(crate) fn is_dir(path: &std::path::Path) -> bool {
    entry(path).is_ok_and(|entry| entry.is_dir)
}

pub(crate) fn read_text(path: &std::path::Path) -> std::io::Result<String> {
    ditto_core::text::of(&read(path)?)
}

/// A configuration that begins with a file.
pub(crate) fn layers(path: &std::path::Path) -> Result<Layers, ConfigError> {
    let text = read_text(path).map_err(|cause| ConfigError::Unreadable { path: path.to_owned(), cause })?;
    let mut layers = Layers::new();
    layers.text(path, &text)?;
    Ok(layers)
}
