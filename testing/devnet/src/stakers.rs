//! Governance on L1 pays stakers for their operators' earnings on the target chain, through a mock of EigenLayer.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, U256, Uint};
use alloy::providers::{DynProvider, Provider};
use alloy::rpc::types::Filter;
use alloy::sol_types::{SolEvent, SolValue};
use anyhow::{Context, ensure};
use ditto_chain::Rpc;
use ditto_network::spec::Stakers;
use ditto_network::{Kind, govern};
use ditto_stake::stakers::StakerPay;
use serde_json::json;

use crate::bindings::rewards_coordinator::DevnetRewardsCoordinator;
use crate::bindings::token::DemoToken;
use crate::governance::Governance;
use crate::l1::{ETHER, GOVERNANCE, TIMEOUT, deploy, send, time};

/// Short, so that a run has some payments. EigenLayer's last a week.
const INTERVAL_SECONDS: u32 = 20;
/// Interval between polls of L1.
const POLL: Duration = Duration::from_millis(200);

/// The payment of stakers on L1.
#[derive(Clone, Copy, Debug)]
pub struct StakerFund {
    governance: Address,
    coordinator: Address,
}

impl StakerFund {
    /// Adds `[stakers]` to the network's file, and allows the payments.
    pub(crate) async fn enable(
        provider: &DynProvider,
        founder: &Governance,
        allocations: Address,
        strategy: Address,
    ) -> anyhow::Result<Self> {
        let table = Self::table(provider, allocations, strategy, founder.founder()).await?;
        founder.apply(json!({ "stakers": table })).await?;
        founder.govern(|planner, deployment| govern::allow_staker_pay(planner, deployment, U256::from(ETHER))).await?;
        Ok(Self { governance: founder.address(Kind::Avs)?, coordinator: table.rewards_coordinator })
    }

    /// Deploys a token and the stand-in for EigenLayer's RewardsCoordinator. The payer pays one unit for each wei that
    /// operators earn.
    async fn table(
        provider: &DynProvider,
        allocations: Address,
        strategy: Address,
        payer: Address,
    ) -> anyhow::Result<Stakers> {
        let arguments = (allocations, INTERVAL_SECONDS, 100 * INTERVAL_SECONDS, 1_000 * INTERVAL_SECONDS);
        let code = &DevnetRewardsCoordinator::BYTECODE;
        let coordinator = deploy(provider, code, arguments.abi_encode_params()).await?;
        let call = DevnetRewardsCoordinator::addStrategiesToDepositWhitelistCall { strategies: vec![strategy] };
        send(provider, GOVERNANCE, coordinator, &call).await?;
        let token = deploy(provider, &DemoToken::BYTECODE, ("Pay", "PAY").abi_encode_params()).await?;
        send(provider, GOVERNANCE, token, &DemoToken::mintCall { to: payer, amount: U256::from(ETHER) }).await?;
        Ok(Stakers {
            rewards_coordinator: coordinator,
            token,
            payer,
            units_per_ether: Uint::from(ETHER),
            protocol_fee: false,
        })
    }

    /// Waits until L1 has paid for everything that was certified up to `now` on the target chain, and returns the tokens for each
    /// operator's stakers.
    ///
    /// # Errors
    /// When the operators do not trigger the payment, or a chain does not respond.
    pub async fn paid(
        &self,
        (provider, l1): (&DynProvider, &Arc<Rpc>),
        rewards: (u64, Address),
        now: u64,
    ) -> anyhow::Result<BTreeMap<Address, u64>> {
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        loop {
            let block = time(provider).await?.0;
            let pay = StakerPay::find(l1, self.governance, block, rewards).await?.context("L1 pays no stakers")?;
            let due = pay.due().await?;
            if due > now {
                break;
            }
            ensure!(tokio::time::Instant::now() < deadline, "L1 has paid no stakers since {due}, and it is {now}");
            tokio::time::sleep(POLL).await;
        }
        let event = DevnetRewardsCoordinator::OperatorDirectedOperatorSetRewardsSubmissionCreated::SIGNATURE_HASH;
        let filter = Filter::new().address(self.coordinator).event_signature(event).from_block(0);
        let mut paid = BTreeMap::new();
        for log in provider.get_logs(&filter).await? {
            let submitted =
                DevnetRewardsCoordinator::OperatorDirectedOperatorSetRewardsSubmissionCreated::decode_log_data(
                    log.data(),
                )?;
            for reward in submitted.operatorDirectedRewardsSubmission.operatorRewards {
                *paid.entry(reward.operator).or_default() += reward.amount.saturating_to::<u64>();
            }
        }
        Ok(paid)
    }
}
