//! Prevents contradictory signatures, also after a restart, a crash or a move to another server.
//!
//! Every signature is in the signing [`Journal`] on disk before it is made. [`interchange`] moves a journal to another
//! server. [`rollback_guard`] notices a journal that is older than it should be, such as one from a backup.

mod first_slot;
pub mod interchange;
pub(crate) mod journal;
mod location;
mod owner_file;
mod record;
pub mod rollback_guard;

pub use journal::{Entry, Journal, JournalError};
