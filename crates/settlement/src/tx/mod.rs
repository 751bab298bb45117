//! The cost and income of the submitter's transactions. `ditto-tx` sends them.

pub mod costs;

pub use costs::Costs;

// Released names.
#[doc(hidden)]
pub use ditto_tx::{
    Account, Broadcast, Fees, Log, NodeReply, NonceGuard, NonceGuard as Turn, Payload, Receipt, RelayError, Seen,
    Signed, Stage, Submission, TxResult,
};
