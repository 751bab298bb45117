//! Turns the log of a command into notes.

use crate::dry_run::notes::Notes;

/// The warnings that are logged from now on. In one process, only the first caller gets any. WebAssembly has no log.
pub(crate) fn collect() -> Notes {
    let notes = Notes::default();
    #[cfg(not(target_family = "wasm"))]
    {
        use tracing_subscriber::prelude::*;
        tracing_subscriber::registry().with(super::log_layer::LogNotes(notes.clone())).try_init().ok();
    }
    notes
}
