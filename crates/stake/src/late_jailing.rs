//! Jails the operators that were convicted while OBLS refused to jail, under a new power source's notice.

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Rpc, RpcError};
use futures::future::try_join_all;
use futures::lock::Mutex;

use crate::bindings::handler::InternalTaskHandler::{isConvictedCall, jailConvictedCall};
use crate::{Certified, ChainState, Domain, Message};

/// How long a conviction jails: the contracts' `STAKE_NOTICE`.
const CONVICTION_SECONDS: u64 = 18 * 86_400;

/// Finds the operators to jail. The handlers of 1.0.0-rc.3 and earlier jail at once, so they are asked only once.
#[derive(Debug, Default)]
pub struct LateJailings {
    /// The last handler, and whether it has `jailConvicted`.
    handler: Mutex<Option<(Address, bool)>>,
}

impl LateJailings {
    /// The calls that are due at the block of `chain`, which has this Unix time.
    ///
    /// # Errors
    /// When there is no answer.
    pub async fn due(
        &self,
        target: &Rpc,
        domain: Domain,
        obls: Address,
        chain: &ChainState,
        (block, timestamp): (B256, u64),
    ) -> Result<Vec<Certified>, RpcError> {
        if !self.is_supported(target, domain.handler, block).await? {
            return Ok(Vec::new());
        }
        let notice_ends = target.call(obls, &OBLS::powerSourceNoticeEndsCall {}, block).await?;
        if !(notice_ends..notice_ends.saturating_add(CONVICTION_SECONDS)).contains(&timestamp) {
            return Ok(Vec::new());
        }
        let free = chain.registrations.values().filter(|registration| !registration.jailed);
        let reads = free.map(|registration| async move {
            let controller = registration.controller;
            let is_convicted = target.call(domain.handler, &isConvictedCall { controller }, block).await?;
            Ok::<_, RpcError>(is_convicted.then(|| Certified::by_nobody(Message::JailConvicted(controller), domain)))
        });
        Ok(try_join_all(reads).await?.into_iter().flatten().collect())
    }

    async fn is_supported(&self, target: &Rpc, handler: Address, block: B256) -> Result<bool, RpcError> {
        let mut known = self.handler.lock().await;
        if let Some((_, is_supported)) = known.filter(|(known, _)| *known == handler) {
            return Ok(is_supported);
        }
        // The function refuses this address with a reason. A contract without it gives none.
        let is_supported = match target.call(handler, &jailConvictedCall { controller: Address::ZERO }, block).await {
            Ok(_) => true,
            Err(RpcError::Reverted(reason)) => !reason.is_empty(),
            Err(error) => return Err(error),
        };
        *known = Some((handler, is_supported));
        Ok(is_supported)
    }
}
