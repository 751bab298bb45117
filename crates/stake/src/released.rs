//! The delegated signers whose proposals the `Slasher` of release `9e081520` attributes to an operator. Only released
//! callers use this.

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::obls::OBLS::{controllerOfCall, controllerOfKeyCall, signerReleasedAtCall};
use ditto_chain::{Rpc, RpcError};

use crate::L1Block;
use crate::bindings::slasher::Slasher::penaltyCapCall;
use crate::convictions::L1Contracts;
use crate::reads::none_if_reverted;

/// An operator answers for a replaced signer for 14 days. This leaves two of them to deliver a proof.
const REPLACED_SECONDS: u64 = 12 * 86_400;

/// L1's record of signers, at one block.
pub struct L1Signers<'a> {
    l1: &'a Rpc,
    obls: Address,
    block: L1Block,
}

impl<'a> L1Signers<'a> {
    /// `None` if the network's slasher takes no proofs, so that its signers do not matter.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn find(l1: &'a Rpc, governance: Address, block: L1Block) -> Result<Option<Self>, RpcError> {
        let Some(contracts) = L1Contracts::find(l1, governance, block).await? else { return Ok(None) };
        let cap = none_if_reverted(l1.call(contracts.domain.handler, &penaltyCapCall {}, block.hash).await)?;
        Ok(cap.map(|_| Self { l1, obls: contracts.obls, block }))
    }

    /// Whether two proposals by this signer would cost the stake of the operator with this key hash.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn knows(&self, key: B256, signer: Address) -> Result<bool, RpcError> {
        let Self { l1, obls, block } = *self;
        let controller = l1.call(obls, &controllerOfKeyCall { keyHash: key }, block.hash).await?;
        if l1.call(obls, &controllerOfCall { signer }, block.hash).await? == controller {
            return Ok(!controller.is_zero());
        }
        // An older OBLS forgets replaced signers, so requiring them would jail every operator that changes its key.
        let released = none_if_reverted(l1.call(obls, &signerReleasedAtCall { controller, signer }, block.hash).await)?;
        Ok(released.is_none_or(|time| block.timestamp.saturating_sub(time.saturating_to()) <= REPLACED_SECONDS))
    }
}
