//! How many workflows the scheduler visits in a slot although nothing has changed for them.

use parking_lot::Mutex;

/// The event triggers that may query their past logs in the first slot. It grows by a quarter while the searches finish
/// within a slot, and otherwise shrinks by half.
pub(crate) const FIRST_SEARCHES: usize = 256;
/// This many start in every slot, even if earlier ones do not finish.
const MIN_SEARCHES: usize = 16;

#[derive(Debug)]
pub(crate) struct Visits {
    /// The limit per slot on workflows that are new, or stay awake.
    pub awake: usize,
    /// The limit on event triggers that query their past logs at once.
    searches: Mutex<usize>,
}

impl Visits {
    pub(crate) fn new(awake: usize) -> Self {
        Self { awake, searches: Mutex::new(FIRST_SEARCHES) }
    }

    /// The searches that may start now, given those that were in progress and those that still are.
    pub(crate) fn searches(&self, started: usize, unfinished: usize) -> usize {
        let mut limit = self.searches.lock();
        if started >= *limit {
            let is_behind = unfinished > *limit / 8;
            let next = if is_behind { *limit / 2 } else { *limit + *limit / 4 };
            *limit = next.max(MIN_SEARCHES);
        }
        limit.saturating_sub(unfinished).max(MIN_SEARCHES)
    }
}
