//! The warnings of a run that the author should see. They explain, for example, why a read failed.

use std::sync::Arc;

use parking_lot::Mutex;

/// Maximum number of warnings that are kept.
const MAX_NOTES: usize = 32;

/// Keeps warnings and errors. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notes(Arc<Mutex<Vec<String>>>);

impl Notes {
    pub(crate) fn add(&self, text: String) {
        let mut kept = self.0.lock();
        if kept.len() < MAX_NOTES && !kept.contains(&text) {
            kept.push(text);
        }
    }

    /// Returns the captured messages, without duplicates.
    #[must_use]
    pub(crate) fn take(&self) -> Vec<String> {
        std::mem::take(&mut *self.0.lock())
    }
}
