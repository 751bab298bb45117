//! A plan as the command line sends it: its transactions with their gas, the deposit, and what they cost.

use alloy::primitives::{Address, Bytes, U256};
use anyhow::bail;
use ditto_chain::{RpcError, StoragePrice};
use ditto_sandbox_api::Call;
use ditto_tx::Fees;
use ditto_tx::sender::{Intent, Payer, TRANSACTION_GAS};
use serde_json::json;

use crate::chain::repeated;
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::units::grouped;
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
                let (to, value) = (Address::from(call.to), U256::from_be_bytes(call.value));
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
    storage: StoragePrice,
    fees: Fees,
    value: U256,
}

impl Steps {
    /// Estimates a plan's gas, and adds the requested deposit.
    pub(crate) async fn of(
        plan: &mut Plan,
        inputs: Inputs<'_>,
        options: &PublishOptions,
        payer: &Payer,
    ) -> anyhow::Result<Self> {
        let Inputs { network, found, known, .. } = inputs;
        let (account, storage) = (plan.wanted.account, network.block.rules.storage);
        let mut all = Vec::new();
        for upload in &plan.uploads {
            all.push(Step::Transaction {
                intent: upload.intent.clone(),
                gas: upload_gas(upload, storage, payer, known).await?,
            });
        }
        if !plan.calls.is_empty() {
            let data = operation::call_data(&plan.calls);
            // The registry accepts a workflow only if it has the code. Until then the gas can only be estimated.
            let gas = match found.code {
                true => operation::estimate(&network.rpc, &network.contracts, account, &data)
                    .await
                    .map_err(|error| would_fail(&plan.what, error, known))?,
                false => gas::operation(storage, data.len()),
            };
            all.push(Step::Operation { what: plan.what.clone(), calls: plan.calls.clone(), gas });
        }
        let sends_operation = plan.wanted.wallet.signs_here() && options.signing.file().is_none();
        let mut steps = Self { all, sends_operation, storage, fees: payer.fees(), value: U256::ZERO };
        let deposit = deposit(plan, inputs, options).await?;
        steps.pay(account, deposit, inputs, payer)?;
        Ok(steps)
    }

    /// Checks that the account can pay for its operation.
    fn pay(
        &mut self,
        account: Address,
        deposit: Option<Intent>,
        Inputs { found, .. }: Inputs<'_>,
        payer: &Payer,
    ) -> anyhow::Result<()> {
        let needed = self.all.iter().find_map(|step| match step {
            Step::Operation { calls, gas, .. } if self.sends_operation => {
                Some(operation::prefund(self.storage, *gas, &operation::call_data(calls), payer.fees()))
            }
            Step::Operation { .. } | Step::Transaction { .. } => None,
        });
        let given = deposit.as_ref().map_or(U256::ZERO, |intent| intent.value);
        let has = found.deposit.saturating_add(found.balance);
        if let Some(needed) = needed.filter(|needed| has.saturating_add(given) < *needed) {
            // Without a key, and if the account does not expose its owner, the address is the account's own.
            let from = Some(payer.address()).filter(|address| *address != account);
            bail!(
                "account {} pays the gas of its operation, at most {}; it has {} and a deposit of {} at the EntryPoint. \
                 `--deposit \"{}\"` deposits from {}",
                account,
                Amount(needed),
                Amount(found.balance),
                Amount(found.deposit),
                Amount(round_up(needed - has)),
                from.map_or_else(|| "the owner's own address".to_owned(), |address| address.to_string())
            );
        }
        if let Some(intent) = deposit {
            self.value = given;
            self.all.insert(0, Step::Transaction { intent, gas: gas::deposit(self.storage) });
        }
        Ok(())
    }

    /// Maximum wei that the sender needs. It gets the gas of the account's operation back.
    #[must_use]
    pub(crate) fn cost(&self) -> U256 {
        let gas = self.all.iter().map(|step| match step {
            Step::Transaction { gas, .. } => *gas,
            Step::Operation { .. } if !self.sends_operation => 0,
            Step::Operation { calls, gas, .. } => {
                operation::submission_gas(self.storage, *gas, &operation::call_data(calls))
            }
        });
        self.price(gas.fold(0, u64::saturating_add)).saturating_add(self.value)
    }

    /// Maximum wei that the owner pays in the end: for its own transactions, and the deposit.
    #[must_use]
    pub(crate) fn owner_pays(&self) -> U256 {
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
                operation::prefund(self.storage, *gas, &operation::call_data(calls), self.fees)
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
    pub(crate) fn affordable(&self, balance: U256) -> anyhow::Result<()> {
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

async fn upload_gas(upload: &Upload, storage: StoragePrice, payer: &Payer, known: &Decoder) -> anyhow::Result<u64> {
    const REMEDY: &str =
        "`publish = \"compiled\"` leaves types and comments out, and a list of payments can be split between workflows";
    let Upload { content: what, intent } = upload;
    let estimate = gas::content(storage, intent.data.len());
    // Under Glamsterdam, gas for state does not count towards the cap.
    if estimate > TRANSACTION_GAS && !storage.is_dear() {
        bail!(
            "{what}: storing it takes about {} gas, and a transaction may use at most {} (EIP-7825). {REMEDY}",
            grouped(estimate),
            grouped(TRANSACTION_GAS)
        );
    }
    payer.estimate(intent).await.map_err(|error| match would_fail(&intent.what, error, known) {
        error if estimate <= TRANSACTION_GAS => error,
        error => error.context(format!(
            "storing {what} takes about {} gas, more than the endpoint or a block allows. {REMEDY}",
            grouped(estimate)
        )),
    })
}

/// The requested deposit, unless an earlier run of this command has made it.
async fn deposit(
    plan: &mut Plan,
    Inputs { network, .. }: Inputs<'_>,
    options: &PublishOptions,
) -> anyhow::Result<Option<Intent>> {
    let Some(amount) = options.deposit.filter(|amount| !amount.0.is_zero()) else { return Ok(None) };
    let intent = repeated::deposit(network.contracts.entry_point, plan.wanted.account, amount, plan.wanted.session_key);
    if !options.again
        && let Some(hash) = repeated::earlier_deposit(network, plan.wanted.account, &intent).await?
    {
        plan.already.push(format!("the deposit of {amount}, from transaction {hash}; `--again` makes another one"));
        return Ok(None);
    }
    Ok(Some(intent))
}

/// Explains an endpoint's refusal to estimate gas.
pub(crate) fn would_fail(what: &str, error: RpcError, known: &Decoder) -> anyhow::Error {
    match error {
        RpcError::Reverted(data) => anyhow::anyhow!("{what}: it would revert: {}", known.revert(&data)),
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
    use super::*;

    #[test]
    fn amounts_are_rounded_up_to_two_digits() {
        let rounded = |wei: u64| round_up(U256::from(wei)).to_string();
        assert_eq!([0, 7, 99, 101, 12_345].map(rounded), ["0", "7", "99", "110", "13000"]);
    }
}
