//! Proven faults: two signatures by one key that no honest node gives.
//!
//! A record contains everything that was signed, in the fields of the signed types, so that anybody can verify it
//! without a chain, a peer or another file. Each fault is one file in `evidence/` below the state directory, which
//! can be read while the aggregator runs, copied, or handed to a judge.

mod record;
mod store;

pub use record::{Consent, Evidence, Fault, Header, Rejection, SignedProposal, SignedVote, Unproven};
pub use store::{Listed, Store, StoreError, StoreOutcome, describe, directory, list, read};

// Released names.
#[doc(hidden)]
pub use StoreOutcome as Kept;
