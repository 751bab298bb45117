//! Proofs of operators' faults: double signing, a proposal that a quorum rejected, and a vote against a quorum.
//!
//! A record contains everything that was signed, in the fields of the signed types, so that anybody can verify the
//! accused's signatures without a chain, a peer or another file. Each record is one file in `evidence/` below the state
//! directory, which can be read while the node runs.

mod double_signing;
pub(crate) mod export;
pub(crate) mod files;
pub(crate) mod record;
mod retention;
pub(crate) mod signed;
mod store;

pub use self::export::{Exported, export};
pub use self::files::{RecordFile, paths_in, record_paths};
pub use self::record::{Kind, Record};
pub use double_signing::{Evidence, Fault};
pub use files::directory;
pub use signed::{Consent, Header, Rejection, SignedProposal, SignedVote, Unproven};
pub use store::{Listed, Store, StoreError, StoreOutcome, describe, list, read};

// Released names.
#[doc(hidden)]
pub use StoreOutcome as Kept;
