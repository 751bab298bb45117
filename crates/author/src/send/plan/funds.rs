//! The deposit, and what a plan costs the sender and the account.

use alloy::primitives::U256;
use anyhow::bail;
use ditto_tx::sender::Intent;

use crate::chain::repeated;
use crate::model::amount::Amount;
use crate::send::plan::{Inputs, Plan, Step};
use crate::send::{gas, operation};

impl Plan {
    /// The requested deposit, unless an earlier run of this command has made it.
    async fn deposit(&mut self, Inputs { network, options, .. }: Inputs<'_>) -> anyhow::Result<Option<Intent>> {
        let Some(amount) = options.deposit.filter(|amount| !amount.0.is_zero()) else { return Ok(None) };
        let intent =
            repeated::deposit(network.contracts.entry_point, self.wanted.account, amount, self.wanted.session_key);
        if !options.again
            && let Some(hash) = repeated::earlier_deposit(network, self.wanted.account, &intent).await?
        {
            self.already.push(format!("the deposit of {amount}, from transaction {hash}; `--again` makes another one"));
            return Ok(None);
        }
        Ok(Some(intent))
    }

    /// Checks that the account can pay for its operation.
    pub(crate) async fn pay(&mut self, inputs: Inputs<'_>) -> anyhow::Result<()> {
        let Inputs { found, payer, .. } = inputs;
        let deposit = self.deposit(inputs).await?;
        let needed = self.steps.iter().find_map(|step| match step {
            Step::Operation { calls, gas, .. } if self.sends_operation => {
                Some(operation::prefund(self.storage, *gas, &operation::call_data(calls), payer.fees()))
            }
            Step::Operation { .. } | Step::Transaction { .. } => None,
        });
        let given = deposit.as_ref().map_or(U256::ZERO, |intent| intent.value);
        let has = found.deposit.saturating_add(found.balance);
        if let Some(needed) = needed.filter(|needed| has.saturating_add(given) < *needed) {
            // Without a key, and if the account does not expose its owner, the address is the account's own.
            let from = Some(payer.address()).filter(|address| *address != self.wanted.account);
            bail!(
                "account {} pays the gas of its operation, at most {}; it has {} and a deposit of {} at the EntryPoint. \
                 `--deposit \"{}\"` deposits from {}",
                self.wanted.account,
                Amount(needed),
                Amount(found.balance),
                Amount(found.deposit),
                Amount(round_up(needed - has)),
                from.map_or_else(|| "the owner's own address".to_owned(), |address| address.to_string())
            );
        }
        if let Some(intent) = deposit {
            self.value = given;
            self.steps.insert(0, Step::Transaction { intent, gas: gas::deposit(self.storage) });
        }
        Ok(())
    }

    /// Maximum wei that the sender needs. It gets the gas of the account's operation back.
    #[must_use]
    pub(crate) fn cost(&self) -> U256 {
        let gas = self.steps.iter().map(|step| match step {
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
        let gas = self.steps.iter().map(|step| match step {
            Step::Transaction { gas, .. } => *gas,
            Step::Operation { .. } => 0,
        });
        self.price(gas.fold(0, u64::saturating_add)).saturating_add(self.value)
    }

    /// Maximum wei that the account pays for its operation.
    #[must_use]
    pub(crate) fn account_pays(&self) -> U256 {
        let costs = self.steps.iter().map(|step| match step {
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
