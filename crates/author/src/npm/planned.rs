//! A plan as the package returns it.

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::SolCall;
use ditto_chain::Intent;
use ditto_evaluator::Diagnostic;
use ditto_protocol::task::WorkflowId;
use ditto_sandbox_api::Call;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::wording;
use crate::chain::network::Network;
use crate::chain::open_grants::OpenGrant;
use crate::chain::repeated::depositToCall;
use crate::model::amount::Amount;
use crate::send::direct;

#[derive(Clone, Deserialize, Serialize)]
pub(super) struct Transaction {
    pub to: Address,
    pub value: Amount,
    pub data: Bytes,
    /// The gas limit, if a wallet may be unable to estimate it.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub gas: Option<u64>,
}

impl From<Intent> for Transaction {
    fn from(Intent { to, value, data, .. }: Intent) -> Self {
        Self { to, value: Amount(value), data, gas: None }
    }
}

/// `Plan` in `workflows/sdk/actions/index.d.ts`.
#[derive(Default, Deserialize, Serialize)]
pub(super) struct Planned {
    pub account: Address,
    pub from: Address,
    pub uploads: Vec<Transaction>,
    pub calls: Vec<Transaction>,
    pub transactions: Vec<Transaction>,
    pub permits: Vec<String>,
    pub warnings: Vec<String>,
    /// The same warnings with their codes and values.
    #[serde(skip_deserializing)]
    pub diagnostics: Vec<Diagnostic>,
    /// The workflow, if it is published already.
    #[serde(skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub id: Option<WorkflowId>,
    /// The grants that stay open.
    #[serde(skip_deserializing)]
    pub grants: Vec<Value>,
    /// The fields that only this kind of plan has.
    #[serde(skip_deserializing)]
    pub details: Value,
}

impl Planned {
    /// An account's calls, as its owner sends them. `permit` is left out if there are none.
    pub(super) async fn for_calls(
        network: &Network,
        account: Address,
        calls: &[Call],
        permit: String,
    ) -> anyhow::Result<Self> {
        let (from, intents) = direct::account_calls(network, account, "", calls).await?;
        let permits = Vec::from_iter((!calls.is_empty()).then_some(permit));
        Ok(Self {
            from,
            transactions: intents.into_iter().map(Transaction::from).collect(),
            permits,
            ..Self::unsent(account, calls)
        })
    }

    /// An account's calls, without a sender.
    pub(super) fn unsent(account: Address, calls: &[Call]) -> Self {
        let calls = direct::plain_intents("", calls).into_iter().map(Transaction::from).collect();
        Self { account, calls, ..Self::default() }
    }

    pub(super) fn with_warnings(self, warnings: impl IntoIterator<Item = Diagnostic>) -> Self {
        let diagnostics = wording::for_dapp(warnings);
        Self { warnings: diagnostics.iter().map(wording::sentence).collect(), diagnostics, ..self }
    }

    /// Lists the grants that stay open, and returns their warnings. With `ends`, the sender ends its unused ones.
    pub(super) fn add_grants(&mut self, grants: &[OpenGrant], ends: bool) -> Vec<Diagnostic> {
        let mut warnings = Vec::new();
        for grant in grants {
            if ends && grant.can_end(self.from) {
                let ending = grant.ending();
                self.permits.push(format!("You {}.", ending.what));
                self.transactions.push(ending.into());
            } else {
                self.grants.push(grant.to_json());
                warnings.push(grant.warning(""));
            }
        }
        warnings
    }

    /// Adds a transaction that anybody can send, before the account's calls.
    pub(super) fn upload(&mut self, transaction: Transaction) {
        self.transactions.insert(self.uploads.len(), transaction.clone());
        self.uploads.push(transaction);
    }

    /// Adds a deposit for the account's gas.
    pub(super) fn deposit(&mut self, network: &Network, value: U256) {
        let data = depositToCall { account: self.account }.abi_encode().into();
        self.upload(Transaction { to: network.contracts.entry_point, value: Amount(value), data, gas: None });
        self.permits
            .push(format!("You deposit {} for the account's gas. Its owner can withdraw what is left.", Amount(value)));
    }
}
