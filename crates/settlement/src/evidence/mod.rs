//! Proofs of operators' faults: double signing, a proposal that a quorum rejected, and a vote against a quorum.
//!
//! A record contains everything that was signed, in the fields of the signed types, so that anybody can verify the
//! accused's signatures without a chain, a peer or another file. Each record is one file in `evidence/` below the state
//! directory, which can be read while the node runs.

mod double_signing;
mod export;
pub(crate) mod files;
pub(crate) mod record;
mod retention;
pub(crate) mod signed;
mod store;

pub use export::{Exported, export};
pub use files::{RecordFile, directory, paths_in, record_paths};
pub use record::{Kind, Record};
pub use signed::{Consent, Header, Rejection, SignedProposal, SignedVote, Unproven};
pub use store::{Store, StoreError, StoreOutcome, describe};
