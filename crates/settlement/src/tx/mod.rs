//! The transactions of the submitter's account.
//!
//! [`Account`] assigns the nonces and signs, and nothing else does. A [`Submission`] has one nonce and every transaction
//! signed for it; the ledger stores it before [`Broadcast`] sends anything, and [`Stage`] is its state. [`NodeReply`]
//! is a node's response to a transaction, and [`Costs`] has the cost and income of a mined one.

mod account;
mod broadcast;
pub mod costs;
mod node_reply;
mod nonces;
mod receipt;
mod state;
mod transaction;

pub use account::{Account, NonceGuard, Payload};
pub use broadcast::{Broadcast, RelayError};
pub use costs::Costs;
pub use node_reply::NodeReply;
pub use receipt::{Log, Receipt};
pub use state::{Seen, Stage, TxResult};
pub use transaction::{Fees, Signed, Submission};

// Released names.
#[doc(hidden)]
pub use NonceGuard as Turn;
