//! Jails the operators that were convicted while OBLS refused to jail, under a new power source's notice.

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::{Rpc, RpcError};
use futures::future::try_join_all;

use crate::bindings::handler::InternalTaskHandler::isConvictedCall;
use crate::{Certified, ChainState, Domain, Message};

/// How long a conviction jails: the contracts' `STAKE_NOTICE`.
const CONVICTION_SECONDS: u64 = 18 * 86_400;

/// The calls that are due at the block of `chain`, which has this Unix time.
///
/// # Errors
/// When there is no answer.
pub async fn late_jailings(
    target: &Rpc,
    domain: Domain,
    obls: Address,
    chain: &ChainState,
    (block, timestamp): (B256, u64),
) -> Result<Vec<Certified>, RpcError> {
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
