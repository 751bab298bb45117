//! Reads governance's pending changes to who can approve operations. Owners can leave until they take effect.

use alloy::primitives::{Address, B256};
use ditto_chain::bindings::attestation_center::AttestationCenter::definitionNoticeEndsCall;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::bindings::validator_module::DittoValidatorModule::nextHookCall;
use ditto_chain::{ContractsConfig, Rpc, RpcError};

/// Seconds for which a proposed quorum rule stays applicable. Earlier contracts do not show that it was applied.
const PROPOSAL_LIFETIME: u64 = 7 * 86_400;

/// Governance's state at a block.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Pending {
    /// The proposed hook, and the Unix time from which it can be applied.
    pub hook: Option<(Address, u64)>,
    pub set: Option<PendingSet>,
    /// The Unix time from which a proposed quorum rule can be applied.
    pub quorum: Option<u64>,
    /// A shorter notice for sets and quorum rules, in seconds, and the Unix time from which it applies.
    pub notice: Option<(u64, u64)>,
    /// The address that assigns voting power. It changes at once, but acts only through a new set.
    pub power_source: Address,
}

/// An operator set that is not in force yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PendingSet {
    pub id: u32,
    /// The Unix time from which it is in force.
    pub from: u64,
    pub members: usize,
}

impl Pending {
    /// Reads the state at a block with this timestamp.
    ///
    /// # Errors
    /// When the endpoint does not answer.
    pub async fn read(rpc: &Rpc, contracts: &ContractsConfig, block: B256, now: u64) -> Result<Self, RpcError> {
        let obls = contracts.obls;
        let hook = unless_reverted(rpc.call(contracts.validator_module, &nextHookCall {}, block).await)?;
        let hook = hook
            .map(<(Address, alloy::primitives::U256)>::from)
            .filter(|(hook, _)| !hook.is_zero())
            .map(|(hook, from)| (hook, from.saturating_to()));
        let id = rpc.call(obls, &OBLS::currentSetIdCall {}, block).await?;
        let from = unless_reverted(rpc.call(obls, &OBLS::countsFromCall { setId: id }, block).await)?;
        // A withdrawn set never comes into force.
        let set = match from.filter(|from| *from > now && *from != u64::MAX) {
            Some(from) => Some(PendingSet {
                id,
                from,
                members: rpc.call(obls, &OBLS::membersOfCall { setId: id }, block).await?.len(),
            }),
            None => None,
        };
        let quorum =
            unless_reverted(rpc.call(contracts.attestation_center, &definitionNoticeEndsCall {}, block).await)?;
        let notice = unless_reverted(rpc.call(obls, &OBLS::nextSettleSecondsCall {}, block).await)?;
        Ok(Self {
            hook,
            set,
            quorum: quorum
                .map(|from| from.saturating_to())
                .filter(|from: &u64| *from != 0 && from.saturating_add(PROPOSAL_LIFETIME) > now),
            notice: notice.filter(|notice| notice.from > now).map(Into::into),
            power_source: rpc.call(obls, &OBLS::powerSourceCall {}, block).await?,
        })
    }
}

/// Turns a revert into `None`, because earlier releases' contracts lack some functions for notice periods.
fn unless_reverted<T>(answer: Result<T, RpcError>) -> Result<Option<T>, RpcError> {
    match answer {
        Err(RpcError::Reverted(_)) => Ok(None),
        answer => answer.map(Some),
    }
}
