//! Sends transactions: the one implementation of nonces, signing, broadcasting, replacement and receipts.
//!
//! A [`Submission`] is one nonce and every transaction signed for it. It takes these steps:
//!
//! 1. [`Account`] assigns the nonce, and finds gaps among the nonces. `pool.rs` says whether a node would hold it.
//! 2. [`Transmitter`] signs a [`Call`], writes it to a [`Store`], and sends it through [`Broadcast`]. [`NodeReply`]
//!    classifies the response.
//! 3. [`Poll`] reads the receipts of any number of submissions in one batch, and a [`Tracker`] turns that into the
//!    [`Status`] of one.
//! 4. Once a block has left the transaction out ([`SentAt`]), the [`FeeRule`] prices a replacement, and step 2 repeats.
//!
//! The caller chooses the store and the fee rule, and owns the loop: settlement has many submissions in flight and
//! stores them in its ledger, while the executor has one in memory. [`sender::Sender`] is the loop for callers that
//! send one transaction and wait for it.

#![cfg_attr(not(any(test, target_family = "wasm")), warn(unused_crate_dependencies))]
// WebAssembly leaves out the callers of many items. The native build reports those that nothing uses.
#![cfg_attr(target_family = "wasm", allow(unused))]

mod account;
mod data_gas;
mod fees;
mod lookup;
mod node_reply;
mod nonces;
mod pool;
pub mod safe;
pub mod sender;
mod signer;
mod state;
mod submission;
#[cfg(test)]
mod testing;
mod tracker;
mod transmitter;
mod unmined;

pub use account::{Account, Call, NonceGuard, release_nonce, upfront_cost};
pub use broadcast::Broadcast;
pub use data_gas::{data_gas, offered_data_gas};
pub use fees::{FeeRule, Fees};
pub use node_reply::NodeReply;
pub use pool::{Pool, PoolFull, SenderState};
pub use signer::{SignError, Signer};
pub use state::{Seen, Stage, TxResult};
pub use submission::{Signed, Submission};
pub use tracker::{NonceUser, Poll, SentAt, Status, Tracker, receipts};
pub use transmitter::{InMemory, Response, Store, TransmitError, Transmitter};

cfg_select! {
    target_family = "wasm" => {
        #[path = "wasm_broadcast.rs"]
        mod broadcast;
    }
    _ => {
        mod broadcast;
        mod bundles;
        mod relay;
        pub mod web3signer;

        pub use broadcast::Private;
        pub use bundles::{NextBlock, probe_builder};
        pub use relay::RelayError;
    }
}
