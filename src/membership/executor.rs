//! An operator's transactions at a DittoEntryPoint.

use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::SolValue;
use anyhow::bail;
use ditto_chain::{LATEST, Rpc, RpcError};
use ditto_executor::contracts::DittoEntryPoint as Dep;

use super::eigenlayer::operatorSaltIsSpentCall;
use super::steps::{Step, step};

/// A Safe's owners may take days to sign. The signature need not expire, because it names this entry point, which
/// accepts it only from the operator itself.
const EXPIRY: U256 = U256::MAX;
/// Each registration spends a salt. This bounds the search if a directory reports all of them as spent.
const MAX_SALTS: u64 = 1_000;

alloy::sol! {
    /// OblsRestaking's name for `operatorSaltIsSpent`.
    function isSpent(address operator, bytes32 salt) returns (bool);
}

/// A registration that waits for the operator's signature. It stays the same until it is sent.
pub struct Registration {
    entry_point: Address,
    operator: Address,
    salt: B256,
    pub(crate) digest: B256,
}

impl Registration {
    /// Finds the operator's first unspent salt.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn next(rpc: &Rpc, entry_point: Address, operator: Address) -> anyhow::Result<Self> {
        let block = rpc.header(LATEST).await?.hash;
        let directory = rpc.call(entry_point, &Dep::avsDirectoryCall {}, block).await?;
        for salt in (0..MAX_SALTS).map(|number| keccak256((entry_point, number).abi_encode())) {
            let is_spent = match rpc.call(directory, &operatorSaltIsSpentCall { operator, salt }, block).await {
                Err(RpcError::Reverted(_)) => rpc.call(directory, &isSpentCall { operator, salt }, block).await?,
                answer => answer?,
            };
            if !is_spent {
                let digest = Dep::calculateOperatorAVSRegistrationDigestHashCall { operator, salt, expiry: EXPIRY };
                return Ok(Self { entry_point, operator, salt, digest: rpc.call(entry_point, &digest, block).await? });
            }
        }
        bail!("{directory} reports {MAX_SALTS} earlier registrations; check `--contract-addr`")
    }

    /// The transaction of an operator that has a key.
    ///
    /// # Errors
    /// When the key does not sign.
    pub fn signed_by(&self, key: &PrivateKeySigner) -> anyhow::Result<Step> {
        Ok(self.with_signature(key.sign_hash_sync(&self.digest)?.as_bytes().into()))
    }

    pub(crate) fn with_signature(&self, signature: Bytes) -> Step {
        let signed = Dep::SignatureWithSaltAndExpiry { signature, salt: self.salt, expiry: EXPIRY };
        let call = Dep::registerOperatorToAVSCall { operator: self.operator, operatorSignature: signed };
        step("register this operator for vaults' workflows", self.entry_point, call)
    }
}

/// The operator's transaction that names its delegated signer.
#[must_use]
pub fn set_signer(entry_point: Address, signer: Address) -> Step {
    let call = Dep::setDelegatedSignerCall { newDelegatedSigner: signer };
    step(format!("make {signer} the delegated signer"), entry_point, call)
}

/// The delegated signer's transaction that asks for turns, or gives them up.
#[must_use]
pub fn set_active(entry_point: Address, active: bool) -> Step {
    if active {
        step("take part in running vaults' workflows", entry_point, Dep::activateExecutorCall {})
    } else {
        step("take no part in running vaults' workflows", entry_point, Dep::deactivateExecutorCall {})
    }
}

pub(crate) fn deregister(entry_point: Address, operator: Address) -> Step {
    let call = Dep::deregisterOperatorFromAVSCall { operator };
    step("end this operator's registration for vaults' workflows", entry_point, call)
}
