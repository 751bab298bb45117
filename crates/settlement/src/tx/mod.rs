//! The transactions of the submitter's account.
//!
//! [`Account`] assigns the nonces and signs, and nothing else does. A [`Submission`] has one nonce and every transaction
//! signed for it; the ledger stores it before [`Broadcast`] sends anything, and [`Stage`] is its state. [`NodeReply`] says
//! what a node made of a transaction, and [`Costs`] what a mined one cost and earned.

mod account;
mod broadcast;
pub mod costs;
mod node_reply;
mod nonces;
mod receipt;
mod state;
mod transaction;

pub use account::{Account, Payload, Turn};
pub use broadcast::{Broadcast, RelayError};
pub use costs::Costs;
pub use node_reply::NodeReply;
pub use receipt::{Log, Receipt};
pub use state::{Seen, Stage, TxResult};
pub use transaction::{Fees, Signed, Submission};
