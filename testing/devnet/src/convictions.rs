//! Slashing in a run: a proven fault convicts an operator on the target chain, and L1 slashes its stake.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256, U256};
use alloy::providers::{DynProvider, Provider};
use alloy::rpc::types::Filter;
use alloy::sol_types::SolEvent;
use anyhow::{Context, ensure};
use ditto_chain::Rpc;
use ditto_network::{Kind, govern};
use ditto_stake::L1Block;
use ditto_stake::bindings::governance::AvsGovernance::barredCall;
use ditto_stake::convictions::convictions;
use serde_json::json;

use crate::bindings::allocation_manager::DevnetAllocationManager::OperatorSlashed;
use crate::bindings::delegation_manager::DevnetDelegationManager::getOperatorsSharesCall;
use crate::l1::{ETHER, TIMEOUT, time};
use crate::setup::Network;
use crate::transactions::Sender;

/// Longer than a whole run.
const CHALLENGEABLE_SECONDS: u64 = 600;
/// Short, so that a run includes the slashing. Governance refuses nothing here.
const REFUSABLE_SECONDS: u64 = 2;
/// A convicted operator loses a tenth of its stake, and its challenger gets a hundredth of that.
const LOSS_BPS: u16 = 1_000;
/// The most that the optional penalties can take. They stay off unless a run enables them.
const PENALTY_CAP_BPS: u16 = 100;
const BOUNTY: u64 = ETHER / 1_000;
/// Interval between polls of L1.
const POLL: Duration = Duration::from_millis(200);

/// The network file's `[challenges]`.
pub(crate) fn table() -> serde_json::Value {
    json!({
        "challengeable_seconds": CHALLENGEABLE_SECONDS, "refusable_seconds": REFUSABLE_SECONDS,
        "slash_bps": LOSS_BPS, "bounty_wei": BOUNTY, "penalty_cap_bps": PENALTY_CAP_BPS,
    })
}

/// Enables the penalties for dissent and for rejected proposals. They apply to slots from 18 days later.
pub(crate) async fn enable_penalties(network: &Network, bps: u16) -> anyhow::Result<()> {
    let mut table = table();
    table["dissent_bps"] = json!(bps);
    table["rejected_bps"] = json!(bps);
    network.chain.automining(network.governance.apply(json!({ "challenges": table }))).await
}

/// The contracts that convict and slash operators.
#[derive(Clone, Debug)]
pub struct SlashingContracts {
    manager: Address,
    l1: Arc<Rpc>,
    governance: Address,
    allocations: Address,
}

impl SlashingContracts {
    /// Deploys the ChallengeManager unless it exists, and funds the challengers' bounties.
    ///
    /// # Errors
    /// Names the step that failed.
    pub async fn open(
        owner: &mut Sender,
        network: &Network,
        (l1, governance, allocations): (Arc<Rpc>, Address, Address),
    ) -> anyhow::Result<Self> {
        network.governance.apply(json!({ "challenges": table() })).await?;
        let (kind, wei) = (Kind::Challenges, U256::from(10 * BOUNTY));
        network
            .governance
            .govern(move |planner, deployment| govern::fund(planner, deployment, kind, None, wei))
            .await?;
        owner.read_nonce().await?;
        let manager = network.governance.address(kind)?;
        Ok(Self { manager, l1, governance, allocations })
    }

    /// Waits until L1 has slashed every convicted operator, and returns the amounts in wei, by operator.
    ///
    /// # Errors
    /// When the operators do not trigger the slashing, or a chain does not respond.
    pub async fn slashed(
        &self,
        (target, target_provider): (&Rpc, &DynProvider),
        l1: &DynProvider,
        (delegation, strategy): (Address, Address),
    ) -> anyhow::Result<BTreeMap<Address, u64>> {
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        let convicted = convictions(target, self.manager, 1, time(target_provider).await?.0).await?;
        for (_, conviction) in &convicted {
            while !self.is_barred(conviction.keyHash).await? {
                let late = tokio::time::Instant::now() >= deadline;
                ensure!(!late, "L1 has not slashed {}, although it is convicted", conviction.operator);
                tokio::time::sleep(POLL).await;
            }
        }
        let filter = Filter::new().address(self.allocations).event_signature(OperatorSlashed::SIGNATURE_HASH);
        let mut slashed = BTreeMap::new();
        for log in l1.get_logs(&filter.from_block(0)).await? {
            let operator = OperatorSlashed::decode_log_data(log.data())?.operator;
            let block = log.block_number.context("a slashing without a block")?;
            let mut shares = [U256::ZERO; 2];
            for (number, shares) in [block - 1, block].into_iter().zip(&mut shares) {
                let hash = L1Block::read(&self.l1, number).await?.hash;
                let call = getOperatorsSharesCall { operators: vec![operator], strategies: vec![strategy] };
                let read = self.l1.call(delegation, &call, hash).await?;
                *shares = read.first().and_then(|of| of.first()).copied().unwrap_or_default();
            }
            *slashed.entry(operator).or_default() += shares[0].saturating_sub(shares[1]).saturating_to::<u64>();
        }
        Ok(slashed)
    }

    /// Only a slashing bars an operator in a devnet.
    async fn is_barred(&self, key: B256) -> anyhow::Result<bool> {
        let block = L1Block::finalized(&self.l1).await?;
        Ok(self.l1.call(self.governance, &barredCall {}, block.hash).await?.iter().any(|stake| stake.keyHash == key))
    }
}
