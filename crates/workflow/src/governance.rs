//! Reads governance's pending changes to who can approve operations. Owners can leave until they take effect.

use alloy::primitives::{Address, B256, U256};
use ditto_chain::bindings::attestation_center::AttestationCenter::definitionNoticeEndsCall;
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::bindings::validator_module::DittoValidatorModule::nextHookCall;
use ditto_chain::{ContractsConfig, Rpc, RpcError};

/// Seconds for which a proposed quorum rule stays applicable.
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
        let (next_hook, id, quorum_from, notice, power_source) = futures::try_join!(
            rpc.call(contracts.validator_module, &nextHookCall {}, block),
            rpc.call(obls, &OBLS::currentSetIdCall {}, block),
            rpc.call(contracts.attestation_center, &definitionNoticeEndsCall {}, block),
            rpc.call(obls, &OBLS::nextSettleSecondsCall {}, block),
            rpc.call(obls, &OBLS::powerSourceCall {}, block),
        )?;
        let (hook, hook_from): (Address, U256) = next_hook.into();
        let from = rpc.call(obls, &OBLS::countsFromCall { setId: id }, block).await?;
        // A withdrawn set never comes into force.
        let set = if from > now && from != u64::MAX {
            let members = rpc.call(obls, &OBLS::membersOfCall { setId: id }, block).await?.len();
            Some(PendingSet { id, from, members })
        } else {
            None
        };
        let quorum_from: u64 = quorum_from.saturating_to();
        Ok(Self {
            hook: (!hook.is_zero()).then(|| (hook, hook_from.saturating_to())),
            set,
            quorum: (quorum_from != 0 && quorum_from.saturating_add(PROPOSAL_LIFETIME) > now).then_some(quorum_from),
            notice: (notice.from > now).then(|| notice.into()),
            power_source,
        })
    }
}
