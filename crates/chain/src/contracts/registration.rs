//! An operator's registration.

use alloy::primitives::{Address, B256};
use ditto_protocol::bls::{Purpose, SecretKey, possession_digest};

use crate::contracts::bindings::obls::OBLS;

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
