//! Checks whether an account's balances cover its payments.

use alloy::primitives::{Address, B256, U256};
use ditto_chain::{Rpc, RpcError, at};
use ditto_sandbox_api::Call;

use crate::chain::grant::GrantStatus;
use crate::chain::inspect::WorkflowStatus;
use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::model::erc20::balanceOfCall;
use crate::model::grant::Grant;
use crate::model::sentence::{self, Payments};
use crate::model::tokens::Units;

/// An account at a block.
pub(crate) struct Payer<'a> {
    pub rpc: &'a Rpc,
    pub block: B256,
    pub account: Address,
    /// The ether that an operation takes from its balance before the calls.
    pub for_gas: U256,
    /// The wallet's grant from which a run draws, if any.
    pub grant: Option<&'a GrantStatus>,
}

impl<'a> Payer<'a> {
    /// An account whose gas is checked elsewhere.
    pub(crate) fn without_gas(rpc: &'a Rpc, block: B256, account: Address) -> Self {
        Self { rpc, block, account, for_gas: U256::ZERO, grant: None }
    }

    /// What the account lacks for these calls, if they are plain payments that include a token. It is unknown for calls that
    /// draw on a grant which the payer lacks.
    pub(crate) async fn lacks_tokens(&self, calls: &[Call]) -> Result<Option<String>, RpcError> {
        let needs_grant = self.grant.is_none() && calls.iter().any(|call| Grant::redeemed_by(call).is_some());
        match Payments::from_calls(calls) {
            Some(payments) if !needs_grant && payments.sums.keys().any(Option::is_some) => {
                self.shortfall(&payments, &units(self.rpc, self.block, &payments).await).await
            }
            _ => Ok(None),
        }
    }

    /// The account of a published workflow.
    pub(crate) fn new(network: &'a Network, status: &'a WorkflowStatus) -> Self {
        let found = &status.found;
        Self {
            rpc: &network.rpc,
            block: network.block.hash,
            account: found.workflow.account,
            for_gas: if found.paymaster.is_some() { U256::ZERO } else { status.prefund.saturating_sub(found.deposit) },
            grant: status.grant.as_ref(),
        }
    }

    /// Describes the first payment that the account cannot make, and what it has. Fails if a balance is unknown, and the
    /// others suffice.
    pub(crate) async fn shortfall(&self, payments: &Payments, units: &Units) -> Result<Option<String>, RpcError> {
        let Self { rpc, block, account, for_gas, grant } = *self;
        let mut outcome = Ok(None);
        for (token, needed) in &payments.sums {
            let balance: Result<Option<U256>, RpcError> = match token {
                Some(token) => optional(rpc.call(*token, &balanceOfCall { account }, block).await),
                None => rpc.balance(account, at(block)).await.map(Some),
            };
            let balance = match balance {
                Ok(Some(balance)) => balance,
                // The contract is no token.
                Ok(None) => continue,
                Err(error) => {
                    outcome = Err(error);
                    continue;
                }
            };
            // Without an amount per run, the script chooses how much to take.
            let per_run = |grant: &GrantStatus| if grant.per_run.is_zero() { grant.left } else { grant.per_run };
            let granted = grant.filter(|grant| grant.token == *token).map(per_run);
            let for_gas = if token.is_none() { for_gas } else { U256::ZERO };
            let available = balance.saturating_sub(for_gas).saturating_add(granted.unwrap_or_default());
            if available >= *needed {
                continue;
            }
            let holder = if granted.is_some() {
                "with what a run takes from the wallet, the account has"
            } else {
                "the account has"
            };
            let after = if for_gas.is_zero() || balance.is_zero() { "" } else { " after paying for gas" };
            let [needed, available] = [*needed, available].map(|amount| sentence::amount(*token, amount, units));
            return Ok(Some(format!("{needed}, and {holder} only {available}{after}")));
        }
        outcome
    }
}

/// The units of the paid tokens. Messages need them also where the calls are reported in raw units.
pub(crate) async fn units(rpc: &Rpc, block: B256, payments: &Payments) -> Units {
    let mut units = Units::on(rpc.chain());
    units.learn(rpc, block, Vec::from_iter(payments.sums.keys().flatten().copied())).await;
    units
}
