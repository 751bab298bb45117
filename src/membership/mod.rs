//! The calls with which an operator joins and leaves a network. The commands and the devnet send them.

pub(crate) mod eigenlayer;
mod l1;
mod steps;

use alloy::primitives::{Address, B256, U256};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::Rpc;
use ditto_chain::bindings::obls::OBLS;
use ditto_executor::contracts::DittoEntryPoint as Dep;
use ditto_protocol::bls::{Purpose, SecretKey, possession_digest};

pub use self::l1::{L1, Position};
pub use self::steps::Step;

/// Seconds for which the signature of a registration at a DittoEntryPoint is valid.
const SIGNATURE_SECONDS: u64 = 3_600;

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

/// The signed registration at a DittoEntryPoint.
///
/// # Errors
/// When the endpoint does not answer.
pub async fn executor_registration(
    rpc: &Rpc,
    entry_point: Address,
    key: &PrivateKeySigner,
) -> anyhow::Result<Dep::registerOperatorToAVSCall> {
    let (block, operator) = (l1::Block::latest(rpc).await?, key.address());
    // A chain that mines on demand may have an old head.
    let now = std::time::UNIX_EPOCH.elapsed()?.as_secs().max(block.timestamp);
    let (salt, expiry) = (B256::from(rand::random::<[u8; 32]>()), U256::from(now + SIGNATURE_SECONDS));
    let digest = Dep::calculateOperatorAVSRegistrationDigestHashCall { operator, salt, expiry };
    let signature = key.sign_hash_sync(&rpc.call(entry_point, &digest, block.hash).await?)?.as_bytes().into();
    Ok(Dep::registerOperatorToAVSCall {
        operator,
        operatorSignature: Dep::SignatureWithSaltAndExpiry { signature, salt, expiry },
    })
}
