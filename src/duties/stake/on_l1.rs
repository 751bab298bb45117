//! Turns calls on L1 into messages for the members of L1's own operator set to sign.

use std::sync::Arc;

use alloy::primitives::Address;
use ditto_chain::{Rpc, SetReader};
use ditto_stake::bindings::slasher::Slasher::Message as L1Message;
use ditto_stake::convictions::L1Contracts;
use ditto_stake::{Certified, L1Block, Message, ReadError, RemoteMessages};

/// The pending messages for L1.
#[derive(Debug, Default)]
pub struct OnL1 {
    /// The messages that L1's operator set must sign.
    pub messages: Option<RemoteMessages>,
    /// A message that needs no signature.
    pub ready: Option<Certified>,
}

impl OnL1 {
    /// Reads the set that decides on these calls at a block of L1. Stale powers there are synchronised with the stake:
    /// before the next call if that is soon enough, and otherwise on their own. An idle round clears slashed tokens.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn of(
        calls: Vec<L1Message>,
        l1: &Arc<Rpc>,
        governance: Address,
        block: L1Block,
    ) -> Result<Self, ReadError> {
        let Some(contracts) = L1Contracts::find(l1, governance, block).await? else { return Ok(Self::default()) };
        if calls.is_empty() {
            let mut ready = if contracts.settles_slowly(l1).await? { contracts.sync(l1).await? } else { None };
            if ready.is_none() {
                ready = contracts.clearing(l1).await?;
            }
            return Ok(Self { messages: None, ready });
        }
        let ready = contracts.sync(l1).await?;
        let Some(set) = contracts.set_in_force(l1).await? else { return Ok(Self { messages: None, ready }) };
        let members = SetReader::new(l1.clone(), contracts.obls, 0).set(set, block.hash).await?;
        let messages = calls.into_iter().map(|call| Message::OnL1 { call, set }).collect();
        Ok(Self { messages: Some(RemoteMessages { domain: contracts.domain, set: members, messages }), ready })
    }
}
