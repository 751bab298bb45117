//! Writes the files about announcements in a node's state directory.

use std::path::PathBuf;

use ditto_keys::keystore;
use serde::Serialize;

/// Replaces a JSON file atomically. A failure only costs time at the next start, so it is logged.
pub(super) async fn save(path: PathBuf, content: &impl Serialize) {
    let content = serde_json::json!(content).to_string();
    let write = move || {
        if let Err(error) = keystore::replace(&path, content.as_bytes()) {
            tracing::warn!(%error, "cannot store the announcements; a restart needs an endpoint with their logs");
        }
    };
    // A simulation has one thread.
    if ditto_daemon::threads::enabled() {
        // The panic hook has reported a panic, and the next start can do without the file.
        drop(tokio::task::spawn_blocking(write).await);
    } else {
        write();
    }
}
