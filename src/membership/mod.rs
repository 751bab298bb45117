//! The calls with which an operator joins and leaves a network. The commands and the devnet send them.

pub(crate) mod eigenlayer;
pub mod executor;
mod l1;
pub(crate) mod safe_message;
mod steps;

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::obls::OBLS;
use ditto_protocol::bls::{Purpose, SecretKey, possession_digest};

pub use self::l1::{L1, Position};
pub use self::steps::Step;

/// The registration at a chain's OBLS. Its proof of possession is valid only there, and only for this controller.
#[must_use]
pub fn registration(
    consensus: &SecretKey,
    signer: Address,
    controller: Address,
    chain: u64,
    obls: Address,
) -> OBLS::registerCall {
    let key = consensus.public();
    let digest = possession_digest(controller, chain, obls, &key);
    let possession = consensus.sign(&digest.0, Purpose::Possession).to_eip2537();
    OBLS::registerCall {
        key: key.to_eip2537().to_vec().into(),
        possession: std::array::from_fn(|word| B256::from_slice(&possession[word * 32..(word + 1) * 32])),
        signer,
    }
}

/// [`registration`] as a transaction.
#[must_use]
pub fn register(consensus: &SecretKey, signer: Address, controller: Address, chain: u64, obls: Address) -> Step {
    let what = format!("register the configured consensus key, and the delegated signer {signer}");
    steps::step(what, obls, registration(consensus, signer, controller, chain, obls))
}
