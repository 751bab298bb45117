//! The calls with which an operator joins and leaves a network. The commands and the devnet send them.

mod admins;
mod allocation;
mod eigenlayer;
pub mod executor;
mod l1;
pub(crate) mod safe_message;
mod seat;
mod steps;

use alloy::primitives::Address;
pub use ditto_chain::registration;
use ditto_protocol::bls::SecretKey;

pub use self::l1::{L1, Position};
pub(crate) use self::l1::{announced, target_chain};
pub(crate) use self::seat::{NoSeat, Seat};
pub use self::steps::Step;

/// [`registration`] as a transaction.
#[must_use]
pub fn register(consensus: &SecretKey, signer: Address, controller: Address, chain: u64, obls: Address) -> Step {
    let what = format!("register the configured consensus key, and the delegated signer {signer}");
    steps::step(what, obls, registration(consensus, signer, controller, chain, obls))
}
