//! Observes the run: executions on the chain ([`chain`]), the processes' own metrics ([`scrape`]), both combined
//! per slot ([`slots`]), time per process and stage ([`time`]), resource usage ([`load`]), and machine speed ([`speed`]).

pub mod chain;
pub mod ledger;
pub mod load;
pub mod scrape;
pub mod slots;
pub mod speed;
pub mod time;
pub(crate) mod unexecuted;

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

/// Shared between the observing tasks.
pub type Shared<T> = Arc<Mutex<T>>;

/// Locks; the data of a panicked task is still valid.
pub fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock()
}
