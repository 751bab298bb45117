//! The functions of `native`, through the host: `workflows/sdk/command/host.js`.

use std::ffi::OsString;
use std::io::{Error, Result};
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::json;

use crate::entry::Entry;
use crate::host::{host, host_task};

/// A reading of the host's monotonic clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Instant(Duration);

impl Instant {
    pub fn now() -> Self {
        Self(Duration::from_millis(host(&json!(["uptimeMs"])).unwrap_or_default()))
    }

    pub fn elapsed(&self) -> Duration {
        Self::now().0.saturating_sub(self.0)
    }
}

impl std::ops::Add<Duration> for Instant {
    type Output = Self;

    fn add(self, time: Duration) -> Self {
        Self(self.0 + time)
    }
}

pub async fn sleep(time: Duration) {
    // It fails only after the command has ended.
    drop(host_task::<()>(json!(["sleep", time.as_secs_f64()])).await);
}

pub async fn interrupted() -> Result<()> {
    host_task(json!(["interrupted"])).await
}

pub fn now_ms() -> u64 {
    host(&json!(["now"])).unwrap_or_default()
}

pub fn entry(path: &Path) -> Result<Entry> {
    host(&json!(["entry", path]))
}

pub fn read(path: &Path) -> Result<Vec<u8>> {
    hex::decode(host::<String>(&json!(["read", path]))?).map_err(Error::other)
}

pub fn read_start(path: &Path, most: u64) -> Result<Vec<u8>> {
    hex::decode(host::<String>(&json!(["readStart", path, most]))?).map_err(Error::other)
}

/// The host warns if others may read the file.
pub fn read_secret(path: &Path, most: u64) -> Result<Vec<u8>> {
    hex::decode(host::<String>(&json!(["readSecret", path, most]))?).map_err(Error::other)
}

pub fn list_dir(path: &Path) -> Result<Vec<PathBuf>> {
    let names: Vec<String> = host(&json!(["listDir", path]))?;
    Ok(names.iter().map(|name| path.join(name)).collect())
}

pub fn create_dir_all(path: &Path) -> Result<()> {
    host(&json!(["createDir", path]))
}

pub fn write_file(path: &Path, content: impl AsRef<[u8]>) -> Result<()> {
    host(&json!(["writeFile", path, hex::encode(content)]))
}

pub fn rename(from: &Path, to: &Path) -> Result<()> {
    host(&json!(["rename", from, to]))
}

pub fn remove_file(path: &Path) -> Result<()> {
    host(&json!(["removeFile", path]))
}

pub fn remove_dir(path: &Path) -> Result<()> {
    host(&json!(["removeDir", path]))
}

pub fn current_dir() -> Result<PathBuf> {
    host(&json!(["currentDir"]))
}

pub(crate) fn home_dir() -> Option<PathBuf> {
    host(&json!(["homeDir"])).ok()
}

pub fn arguments() -> impl Iterator<Item = OsString> {
    host::<Vec<String>>(&json!(["arguments"])).unwrap_or_default().into_iter().map(OsString::from)
}

pub fn variables() -> impl Iterator<Item = (OsString, OsString)> {
    let all: Vec<(String, String)> = host(&json!(["variables"])).unwrap_or_default();
    all.into_iter().map(|(name, value)| (name.into(), value.into()))
}

pub fn print(line: &str) {
    // If printing fails, the error cannot be printed either.
    drop(host::<()>(&json!(["print", line])));
}

pub fn print_error(line: &str) {
    drop(host::<()>(&json!(["printError", line])));
}

pub fn shows_errors() -> bool {
    host(&json!(["showsErrors"])).unwrap_or_default()
}

pub(crate) fn read_line(prompt: &str) -> Result<Option<String>> {
    host(&json!(["readLine", prompt]))
}

pub fn read_password(prompt: &str) -> Result<Option<String>> {
    host(&json!(["readPassword", prompt]))
}
