//! A plan: the transactions that a command needs, in order.

use std::fmt;

use alloy::primitives::{Address, Bytes, U256};
use ditto_tx::sender::Intent;
use serde::Serialize;

use crate::units::{duration, ether};

/// One transaction. It succeeded on a fork, after the steps before it.
#[derive(Clone, Debug, Serialize)]
pub struct Step {
    pub what: String,
    pub chain: u64,
    /// `None` if anybody may send it.
    pub sender: Option<Address>,
    pub to: Address,
    pub value: U256,
    pub data: Bytes,
    /// The decoded call.
    pub call: String,
    pub gas: u64,
    /// The fee at the current gas price, without a rollup's data fee.
    pub cost_wei: U256,
    /// The time from the transaction to its effect.
    pub delay_seconds: u64,
}

impl Step {
    #[must_use]
    pub fn intent(&self) -> Intent {
        Intent { what: self.what.clone(), to: self.to, value: self.value, data: self.data.clone() }
    }
}

/// Earnings that operators lose through a plan. It is sent only if the loss is accepted by name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
#[value(rename_all = "snake_case")]
pub enum Loss {
    /// What operators have earned in the running epoch
    RunningEpoch,
    /// What they have earned in ended epochs that can no longer be certified
    UncertifiedEpochs,
}

impl Loss {
    /// Why the plan is refused, and what to do.
    #[must_use]
    pub fn remedy(self) -> &'static str {
        match self {
            Self::RunningEpoch => {
                "operators would lose the running epoch's earnings. Replace Rewards just after an epoch was certified, with \
                 `apply --accept running_epoch`"
            }
            Self::UncertifiedEpochs => {
                "an ended epoch is not certified in full. Fund the Rewards in force, and wait until operators have certified \
                 it. Only if a fault prevents that, add `--accept uncertified_epochs` to `apply`, and pay them yourself"
            }
        }
    }
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct Plan {
    pub steps: Vec<Step>,
    /// Warnings, and work that has to wait.
    pub notes: Vec<String>,
    /// The notes describe them.
    #[serde(skip)]
    pub losses: Vec<Loss>,
}

impl Plan {
    /// Splits the steps into those that `sender` can send now, and the others. A step may depend on any earlier one
    /// on its chain, so it never overtakes one.
    #[must_use]
    pub fn split(&self, sender: Address) -> (Vec<Step>, Vec<Step>) {
        let mut own = Vec::new();
        let mut others = Vec::<Step>::new();
        for step in self.steps.iter().cloned() {
            let blocked = others.iter().any(|earlier| earlier.chain == step.chain);
            if blocked || step.sender.is_some_and(|required| required != sender) {
                others.push(step);
            } else {
                own.push(step);
            }
        }
        (own, others)
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut totals = std::collections::BTreeMap::<u64, (u64, U256)>::new();
        for (number, step) in (1..).zip(&self.steps) {
            let sender = step.sender.map_or_else(|| "anybody".to_owned(), |sender| sender.to_string());
            let delay = if step.delay_seconds == 0 { "none".to_owned() } else { duration(step.delay_seconds) };
            writeln!(out, "{number:>3}. {}\n     {}", step.what, step.call)?;
            writeln!(
                out,
                "     chain {}, from {sender}, {} gas, {}, delay {delay}",
                step.chain,
                step.gas,
                ether(step.cost_wei)
            )?;
            let (gas, cost) = totals.entry(step.chain).or_default();
            *gas += step.gas;
            *cost += step.cost_wei + step.value;
        }
        for (chain, (gas, cost)) in totals {
            writeln!(out, "Total on chain {chain}: {gas} gas, about {}", ether(cost))?;
        }
        if self.steps.is_empty() {
            writeln!(out, "Nothing to send.")?;
        }
        for note in &self.notes {
            writeln!(out, "note: {note}")?;
        }
        Ok(())
    }
}
