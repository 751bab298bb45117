//! How many workflows the scheduler visits in a slot although nothing has changed for them.

use parking_lot::Mutex;

/// The event triggers that search their past in the first slot. The number grows by a quarter while the searches finish
/// within a slot, and otherwise shrinks by half.
pub(crate) const FIRST_SEARCHES: usize = 256;
/// This many start in every slot, even if earlier ones do not finish.
const LEAST_SEARCHES: usize = 16;

#[derive(Debug)]
pub(crate) struct Visits {
    /// Workflows that are new, or stay awake.
    pub awake: usize,
    searches: Mutex<usize>,
}

impl Visits {
    pub(crate) fn new(awake: usize) -> Self {
        Self { awake, searches: Mutex::new(FIRST_SEARCHES) }
    }

    /// The searches that may start now, given those that were in progress and those that still are.
    pub(crate) fn searches(&self, started: usize, unfinished: usize) -> usize {
        let part = &mut *self.searches.lock();
        if started >= *part {
            *part = if unfinished > *part / 8 { *part / 2 } else { *part + *part / 4 }.max(LEAST_SEARCHES);
        }
        part.saturating_sub(unfinished).max(LEAST_SEARCHES)
    }
}
