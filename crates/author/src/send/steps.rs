//! A plan as the command line sends it: its transactions with their gas, the deposit, and what they cost.

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::SolError;
use anyhow::bail;
use ditto_chain::bindings::registry::WorkflowRegistry::DeploymentFailed;
use ditto_chain::{Rpc, RpcError, StoragePrice};
use ditto_sandbox_api::Call;
use ditto_tx::sender::{Intent, Payer, TRANSACTION_GAS};
use ditto_tx::{Fees, Pool};
use serde_json::json;

use crate::chain::network::Network;
use crate::chain::repeated;
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::units::grouped;
use crate::send::gas_limit::{self, SMALLER_UPLOAD};
use crate::send::onchain::OnChain;
use crate::send::options::PublishOptions;
use crate::send::plan::{Inputs, Plan, Upload};
use crate::send::{gas, operation};

/// One transaction.
#[derive(Debug)]
pub(crate) enum Step {
    /// A transaction of the owner's own account.
    Transaction { intent: Intent, gas: u64 },
    /// An operation of the smart account.
    Operation {
        /// Purpose, for messages.
        what: String,
        /// The account's calls.
        calls: Vec<Call>,
        gas: u64,
    },
}

impl Step {
    /// Purpose, for messages.
    #[must_use]
    pub(crate) fn what(&self) -> &str {
        match self {
            Self::Transaction { intent, .. } => &intent.what,
            Self::Operation { what, .. } => what,
        }
    }

    /// Estimated gas.
    #[must_use]
    pub(crate) fn gas(&self) -> u64 {
        match self {
            Self::Transaction { gas, .. } | Self::Operation { gas, .. } => *gas,
        }
    }

    /// The account's calls, for owners who execute them with another tool.
    pub(crate) fn account_calls(&self) -> Vec<serde_json::Value> {
        let Self::Operation { calls, .. } = self else { return Vec::new() };
        calls
            .iter()
            .map(|call| {
                let to = Address::from(call.to);
                let value = U256::from_be_bytes(call.value);
                json!({ "to": to, "value": value.to_string(), "data": Bytes::from(call.data.clone()) })
            })
            .collect()
    }
}

/// The transactions of a plan.
pub(crate) struct Steps {
    /// In order.
    pub all: Vec<Step>,
    /// Whether the account's calls are sent as an operation, and not by a wallet.
    pub sends_operation: bool,
    /// The fees with which the account repays the sender for its operation. They are zero if the EntryPoint cannot
    /// measure its gas.
    pub operation_fees: Fees,
    storage: StoragePrice,
    fees: Fees,
    /// The wei that the steps deposit.
    value: U256,
}

impl Steps {
    /// Estimates a plan's gas, and adds the requested deposit.
    pub(crate) async fn estimate(
        plan: &Plan,
        inputs: Inputs<'_>,
        options: &PublishOptions,
        payer: &Payer,
    ) -> anyhow::Result<Self> {
        let Inputs { network, found, decoder, .. } = inputs;
        let account = plan.wanted.account;
        let storage = network.block.rules.storage;
        let mut all = Vec::new();
        for upload in &plan.uploads {
            all.push(Step::Transaction {
                intent: upload.intent.clone(),
                gas: upload_gas(upload, network, payer, decoder).await?,
            });
        }
        let mut operation_fees = payer.fees();
        if !plan.calls.is_empty() {
            let data = operation::call_data(&plan.calls);
            // The registry accepts a workflow only if it has the code. Until then the endpoint cannot estimate the gas.
            let gas = if found.has_code {
                operation_gas(network, account, &plan.what, &data, decoder).await?
            } else {
                gas::operation(storage, data.len())
            };
            if operation::reservoir_gas(storage, gas) > 0 || options.min_deposit.is_some() {
                operation_fees = Fees { max: 0, priority: 0 };
            }
            all.push(Step::Operation { what: plan.what.clone(), calls: plan.calls.clone(), gas });
        }
        let sends_operation = plan.wanted.wallet.signs_here() && options.signing.file().is_none();
        let mut steps = Self { all, sends_operation, operation_fees, storage, fees: payer.fees(), value: U256::ZERO };
        steps.check_account_can_pay(account, found, payer)?;
        let missing = options.added_deposit(found.deposit);
        if !missing.is_zero() {
            let entry_point = network.contracts.entry_point;
            let intent = repeated::deposit(entry_point, account, Amount(missing), plan.wanted.session_key);
            steps.value = missing;
            steps.all.insert(0, Step::Transaction { intent, gas: gas::deposit(storage) });
        }
        if options.signing.safe_file.is_some() && options.payer_key.is_none() && !plan.uploads.is_empty() {
            steps.check_batch_fits(&network.rpc).await?;
        }
        Ok(steps)
    }

    /// Checks that all steps fit a block together, because a Safe sends them in one transaction.
    async fn check_batch_fits(&self, rpc: &Rpc) -> anyhow::Result<()> {
        let gas = self.all.iter().map(Step::gas).fold(0, u64::saturating_add);
        if self.storage.is_dear() && gas > gas_limit::block_room(rpc).await? {
            bail!(
                "--safe-file: the batch takes about {} gas, which is more than a block has. With `--payer-key FILE`, any \
                 funded key stores code and policy first",
                grouped(gas)
            );
        }
        Ok(())
    }

    /// Checks that the account can pay for its operation. With `--min-deposit`, the key pays for that.
    fn check_account_can_pay(&self, account: Address, found: &OnChain, payer: &Payer) -> anyhow::Result<()> {
        let needed = self.account_pays();
        let has = found.deposit.saturating_add(found.balance);
        if has < needed {
            // Without a key, and if the account does not expose its owner, the address is the account's own.
            let from = Some(payer.address()).filter(|address| *address != account);
            bail!(
                "account {} pays the gas of its operation, at most {}; it has {} and a deposit of {} at the EntryPoint. \
                 `--min-deposit \"{}\"` deposits from {}",
                account,
                Amount(needed),
                Amount(found.balance),
                Amount(found.deposit),
                Amount(round_up(needed - found.balance)),
                from.map_or_else(|| "the owner's own address".to_owned(), |address| address.to_string())
            );
        }
        Ok(())
    }

    /// Maximum wei that the sender needs. It usually gets the gas of the account's operation back.
    #[must_use]
    pub(crate) fn cost(&self) -> U256 {
        let sent = self.all.iter().filter(|step| self.sends_operation || matches!(step, Step::Transaction { .. }));
        self.price(sent.map(|step| self.limit(step)).fold(0, u64::saturating_add)).saturating_add(self.value)
    }

    /// The gas limit of a step's transaction.
    fn limit(&self, step: &Step) -> u64 {
        match step {
            Step::Operation { calls, gas, .. } if self.sends_operation => {
                operation::submission_gas(self.storage, *gas, &operation::call_data(calls))
            }
            _ => step.gas(),
        }
    }

    /// Warns before the first step if the endpoint may refuse a later one.
    pub(crate) fn above_fee_cap(&self, network: &Network) -> Option<String> {
        let gas = self.all.iter().map(|step| self.limit(step)).max()?;
        let most = Pool::new(&network.rpc).cap.most_fee(gas).saturating_sub(self.fees.priority);
        (network.block.base_fee_per_gas? > u128::from(most)).then(|| {
            format!(
                "the largest transaction takes up to {} gas, which fits a node's cap on one transaction's fee only up to \
                 a base fee of {}. Wait for that, or use a node with a higher `--rpc.txfeecap`",
                grouped(gas),
                Amount(U256::from(most)).rounded()
            )
        })
    }

    /// Maximum wei that the owner pays in the end: for its own transactions, and the deposit.
    #[must_use]
    pub(crate) fn owner_pays(&self) -> U256 {
        if self.operation_fees.max == 0 {
            return self.cost();
        }
        let gas = self.all.iter().map(|step| match step {
            Step::Transaction { gas, .. } => *gas,
            Step::Operation { .. } => 0,
        });
        self.price(gas.fold(0, u64::saturating_add)).saturating_add(self.value)
    }

    /// Maximum wei that the account pays for its operation.
    #[must_use]
    pub(crate) fn account_pays(&self) -> U256 {
        let costs = self.all.iter().map(|step| match step {
            Step::Transaction { .. } => U256::ZERO,
            Step::Operation { .. } if !self.sends_operation => U256::ZERO,
            Step::Operation { calls, gas, .. } => {
                operation::prefund(self.storage, *gas, &operation::call_data(calls), self.operation_fees)
            }
        });
        costs.fold(U256::ZERO, U256::saturating_add)
    }

    fn price(&self, gas: u64) -> U256 {
        U256::from(gas).saturating_mul(U256::from(self.fees.max))
    }

    /// Checks whether a balance is enough.
    ///
    /// # Errors
    /// When it is not.
    pub(crate) fn check_balance(&self, balance: U256) -> anyhow::Result<()> {
        let cost = self.cost();
        if cost > balance {
            bail!(
                "the sender has {}, and needs at most {} to send this: give it the difference",
                Amount(balance),
                Amount(cost)
            );
        }
        Ok(())
    }
}

async fn upload_gas(upload: &Upload, network: &Network, payer: &Payer, decoder: &Decoder) -> anyhow::Result<u64> {
    let storage = network.block.rules.storage;
    let Upload { content: what, intent } = upload;
    let estimate = gas::content(storage, intent.data.len());
    // Under Glamsterdam, gas for state does not count towards the cap.
    if estimate > TRANSACTION_GAS && !storage.is_dear() {
        bail!(
            "{what}: storing it takes about {} gas, and a transaction may use at most {} (EIP-7825). {SMALLER_UPLOAD}",
            grouped(estimate),
            grouped(TRANSACTION_GAS)
        );
    }
    transaction_gas(&network.rpc, intent, payer, decoder).await
}

/// The gas limit of a transaction that may store content.
pub(crate) async fn transaction_gas(
    rpc: &Rpc,
    intent: &Intent,
    payer: &Payer,
    decoder: &Decoder,
) -> anyhow::Result<u64> {
    match gas_limit::large_upload_limit(rpc, intent).await? {
        Some(gas) => Ok(gas),
        None => payer.estimate(intent).await.map_err(|error| would_fail(&intent.what, error, decoder)),
    }
}

/// The gas for the account's calls of a publication.
pub(crate) async fn operation_gas(
    network: &Network,
    account: Address,
    what: &str,
    data: &Bytes,
    decoder: &Decoder,
) -> anyhow::Result<u64> {
    let estimate = operation::estimate(&network.rpc, &network.contracts, account, data).await;
    estimate.map_err(|error| match error {
        // The contracts store data as code, which fails only for lack of gas.
        RpcError::Reverted(reason) if reason.starts_with(&DeploymentFailed::SELECTOR) => {
            let most = gas::operation(network.block.rules.storage, data.len());
            anyhow::anyhow!("{what}: it would run out of gas, and may need {}. {}", grouped(most), gas::LIMITS)
        }
        error => would_fail(what, error, decoder),
    })
}

/// Explains an endpoint's refusal to estimate gas.
pub(crate) fn would_fail(what: &str, error: RpcError, decoder: &Decoder) -> anyhow::Error {
    match error {
        RpcError::Reverted(data) => anyhow::anyhow!("{what}: it would revert: {}", decoder.revert(&data)),
        error => anyhow::Error::new(error).context(format!("{what}: the endpoint does not estimate it")),
    }
}

/// Rounds up to two digits, so that the amount is easy to read and type.
fn round_up(wei: U256) -> U256 {
    let digits = wei.to_string().len();
    let grain = U256::from(10).pow(U256::from(digits.saturating_sub(2)));
    wei.div_ceil(grain).saturating_mul(grain)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::{B256, U64};
    use alloy::sol_types::SolCall;
    use ditto_chain::bindings::registry::WorkflowRegistry::publishCodeCall;

    use super::*;
    use crate::fixtures::{GLAMSTERDAM, endpoint, revert};

    #[tokio::test]
    async fn an_upload_beyond_the_endpoint_s_gas_cap_is_limited_only_by_the_block() {
        let rpc = std::sync::Arc::new(endpoint(|method, _| match method {
            "eth_getBlockByNumber" => Ok(
                json!({ "number": "0x1", "hash": B256::ZERO, "timestamp": "0x1", "gasLimit": U64::from(60_000_000) }),
            ),
            "eth_call" => Ok(json!(B256::from(U256::from(GLAMSTERDAM.0)))),
            "eth_estimateGas" => Err(revert(&DeploymentFailed::SELECTOR)),
            _ => Ok(json!("0x1")),
        }));
        let payer = Payer::new(rpc.clone(), Address::ZERO, 1).await;
        let gas = async |bytes: usize| {
            let data = publishCodeCall { code: vec![1; bytes].into() }.abi_encode().into();
            let intent = Intent { what: "publish".into(), to: Address::ZERO, value: U256::ZERO, data };
            transaction_gas(&rpc, &intent, &payer, &Decoder::standard()).await
        };
        assert!((56_700_000..57_500_000).contains(&gas(36_000).await.unwrap()));
        assert!(gas(40_000).await.unwrap_err().to_string().contains("a block of this chain"));
    }

    #[test]
    fn amounts_are_rounded_up_to_two_digits() {
        let rounded = |wei: u64| round_up(U256::from(wei)).to_string();
        assert_eq!([0, 7, 99, 101, 12_345].map(rounded), ["0", "7", "99", "110", "13000"]);
    }
}
