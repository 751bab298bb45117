//! How far the base fee can rise before a workflow's funds, or the nodes' cap on a transaction's fee, stop its runs.

use alloy::primitives::U256;
use ditto_evaluator::{Code, Diagnostic, Join};
use ditto_protocol::FeeCap;
use ditto_workflow::policy::Policy;
use ditto_workflow::registry::Workflow;
use ditto_workflow::with_margin;

use crate::chain::block::Block;
use crate::chain::cost;
use crate::chain::run_gas::RunGas;
use crate::model::amount::{Amount, ether};
use crate::model::units::grouped;

/// An operation offers this multiple of the base fee.
const OFFERED_BASE_FEES: u128 = 2;
/// Funds are low if a base fee of this multiple would exceed them. Six full blocks double it.
const NEAR: u128 = 2;
/// The multiple for an urgent workflow. It reacts to markets, so fees rise most when it becomes due.
const NEAR_IF_URGENT: u128 = 4;
/// The gas that is assumed for an urgent workflow's calls without a dry run: that of a swap or a loan's repayment.
const URGENT_CALL_GAS: u64 = 250_000;

/// What pays for gas, in wei. A paymaster has only a deposit.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct GasFunds {
    pub deposit: U256,
    pub balance: U256,
}

/// A workflow's funds and gas, from which the highest affordable base fee follows. Fees are in wei per gas.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Headroom {
    funds: U256,
    gas: RunGas,
    /// Without a measured run, the call gas that is assumed.
    assumed_call_gas: Option<u64>,
    base_fee: u128,
    /// Counted even for publications that tip only in crowded blocks, because blocks are crowded while fees rise.
    tip: u128,
    cap: u128,
    /// Whether it has a condition or a tip, and so probably reacts to markets.
    is_urgent: bool,
}

impl Headroom {
    #[must_use]
    pub(crate) fn new(
        workflow: &Workflow,
        policy: &Policy,
        measured: Option<RunGas>,
        funds: GasFunds,
        block: &Block,
    ) -> Self {
        let is_urgent = workflow.tip_wei().is_some() || workflow.conditions().next().is_some();
        let call_gas = with_margin(if is_urgent { URGENT_CALL_GAS } else { cost::LEAST_CALL_GAS })
            .saturating_add(workflow.spare_call_gas().unwrap_or_default())
            .min(u64::try_from(policy.maxCallGas).unwrap_or(u64::MAX));
        let gas = measured.unwrap_or_else(|| {
            let operation = cost::alone(block, call_gas, &[], workflow.paymaster());
            RunGas { prefunded: operation.gas(), ..RunGas::default() }
        });
        Self {
            funds: funds.deposit.saturating_add(funds.balance.saturating_sub(gas.sent)),
            gas,
            assumed_call_gas: measured.is_none().then_some(call_gas),
            base_fee: block.base_fee_per_gas.unwrap_or_default(),
            tip: workflow.tip_wei().unwrap_or_default().max(block.rules.terms.priority_fee_wei).into(),
            cap: policy.maxFeePerGas,
            is_urgent,
        }
    }

    /// The highest base fee at which this many wei cover a run; `None` if they do at any fee that the policy allows.
    fn max_base_fee(&self, wei: U256) -> Option<u128> {
        if self.needed(self.cap) <= wei {
            return None;
        }
        let mut covered = 0_u128;
        let mut too_high = self.cap;
        while covered + 1 < too_high {
            let middle = covered.midpoint(too_high);
            if self.needed(middle) <= wei {
                covered = middle;
            } else {
                too_high = middle;
            }
        }
        Some(covered)
    }

    /// The wei that a run needs at this base fee: an operation's prefund, and the cost of all operations.
    fn needed(&self, base_fee: u128) -> U256 {
        let fee = |multiple| base_fee.saturating_mul(multiple).saturating_add(self.tip).min(self.cap);
        (U256::from(self.gas.prefunded) * U256::from(fee(OFFERED_BASE_FEES))).max(self.gas.cost_at(fee(1)))
    }

    /// The wei that a run needs at the present base fee.
    pub(crate) fn needed_now(&self) -> U256 {
        self.needed(self.base_fee)
    }

    /// The highest base fee at which the funds suffice and the policy allows a run.
    #[must_use]
    pub(crate) fn funded_base_fee(&self) -> u128 {
        self.max_base_fee(self.funds).unwrap_or(self.cap)
    }

    /// The funds that a run needs at the policy's cap.
    fn needed_at_cap(&self) -> Amount {
        Amount(self.needed(self.cap)).rounded()
    }

    #[must_use]
    pub(crate) fn in_words(&self) -> String {
        let cap = Amount(U256::from(self.cap));
        let assumed = self.assumed_call_gas.map(|gas| format!(", if its calls get {} gas", grouped(gas)));
        let assumed = assumed.unwrap_or_default();
        match self.max_base_fee(self.funds) {
            None => format!("the funds suffice at any base fee up to the policy's cap of {cap}{assumed}"),
            Some(max_base_fee) => format!(
                "the funds suffice up to a base fee of about {}{assumed}; at the policy's cap of {cap}, a run needs {}",
                roughly(max_base_fee),
                self.needed_at_cap()
            ),
        }
    }

    /// Warns if the base fee is close to the one that the funds cover.
    #[must_use]
    pub(crate) fn nearly_reached(&self) -> Option<Diagnostic> {
        let multiple = if self.is_urgent { NEAR_IF_URGENT } else { NEAR };
        let max_base_fee = self
            .max_base_fee(self.funds)
            .filter(|max_base_fee| *max_base_fee < self.base_fee.saturating_mul(multiple))?;
        Some(self.low_funds(max_base_fee, &format!("the base fee is {} now", roughly(self.base_fee))))
    }

    /// The warnings for an owner who looks at the workflow.
    #[must_use]
    pub(crate) fn warnings(&self) -> Vec<Diagnostic> {
        self.funds_warning().into_iter().chain(self.transaction_cap()).collect()
    }

    /// Warns if rising fees may soon exceed the funds.
    pub(crate) fn funds_warning(&self) -> Option<Diagnostic> {
        // Every view has its own report of a payer without funds.
        if self.funds.is_zero() {
            return None;
        }
        if let Some(warning) = self.nearly_reached() {
            return Some(warning);
        }
        if !self.is_urgent {
            return None;
        }
        Some(self.low_funds(self.max_base_fee(self.funds)?, "fees rise when markets move"))
    }

    fn low_funds(&self, max_base_fee: u128, context: &str) -> Diagnostic {
        let has = ether(Amount(self.funds).rounded());
        let needed = self.needed_at_cap();
        Code::FeeHeadroom
            .warning(format!(
                "{has} for gas suffice only up to a base fee of about {}, and {context}",
                roughly(max_base_fee)
            ))
            .with("base_fee_wei", max_base_fee.to_string())
            .with("needed_wei", needed.0.to_string())
            .remedy(Join::Sentence, format!("With {needed}, it runs at any fee that its policy allows"))
    }

    /// Warns if a daily limit on fees stops an urgent workflow below the policy's cap.
    pub(crate) fn daily_limit(&self, limit: Amount) -> Option<Diagnostic> {
        if !self.is_urgent {
            return None;
        }
        let max_base_fee = roughly(self.max_base_fee(limit.0)?);
        let message = format!("`policy.max_fees_per_day` allows no run above a base fee of about {max_base_fee}");
        let remedy = format!("At the policy's cap, each attempt counts {}", self.needed_at_cap());
        Some(Code::FeeLimit.warning(message).remedy(Join::Sentence, remedy))
    }

    /// Warns if nodes refuse a run's transaction at a fee that the policy allows.
    #[must_use]
    pub(crate) fn transaction_cap(&self) -> Option<Diagnostic> {
        Some(transaction_cap(self.gas.transaction, self.capped_from()?, self.base_fee))
    }

    /// Whether default nodes refuse a run at the present fee.
    pub(crate) fn is_above_transaction_cap(&self) -> bool {
        self.capped_from().is_some_and(|from| self.base_fee >= from)
    }

    fn capped_from(&self) -> Option<u128> {
        let fee = u128::from(FeeCap::DEFAULT.most_fee(self.gas.transaction));
        (self.gas.transaction > 0 && fee < self.cap).then(|| fee.saturating_sub(self.tip))
    }
}

/// The warning for a transaction with this gas limit, which default nodes refuse from the base fee `from`.
#[must_use]
pub(crate) fn transaction_cap(gas: u64, from: u128, base_fee: u128) -> Diagnostic {
    let is_reached = base_fee >= from;
    let now = if is_reached { format!(". The base fee is {} now", roughly(base_fee)) } else { String::new() };
    let message = format!(
        "from a base fee of about {}, a run waits: its transaction needs about {} gas, and by default nodes refuse one \
         that offers more than 1 ether in fees{now}",
        roughly(from),
        grouped(gas.next_multiple_of(10_000)),
    );
    Code::TransactionFeeCap.warning(message).with("base_fee_wei", from.to_string()).with("reached", is_reached)
}

/// Rounds a fee down to two digits.
fn roughly(fee: u128) -> Amount {
    let grain = 10_u128.pow(fee.checked_ilog10().unwrap_or_default().saturating_sub(1));
    Amount(U256::from(fee / grain * grain))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::B256;
    use ditto_workflow::registry::options::Options;

    use super::*;
    use crate::chain::block::Rules;

    const GWEI: u128 = 1_000_000_000;
    const SALE: RunGas = RunGas {
        prefunded: 1_000_000,
        charged: 500_000,
        transaction: 1_000_000,
        sent: U256::ZERO,
        parts: None,
        full_prefund: None,
    };
    const TIPPED: &str = r#"{"$ditto":{"tip_wei":3000000000}}"#;

    fn block(base_fee: u128) -> Block {
        Block { number: 1, hash: B256::ZERO, timestamp: 1, base_fee_per_gas: Some(base_fee), rules: Rules::default() }
    }

    fn wei(amount: &str) -> U256 {
        amount.parse::<Amount>().unwrap().0
    }

    fn headroom(args: &str, gas: Option<RunGas>, balance: &str, gwei: u128) -> Headroom {
        let workflow =
            Workflow { options: Options::read(args), ..crate::model::due::unpublished(&[], Default::default()) };
        let policy =
            Policy { rules: Vec::new(), maxValuePerOp: U256::ZERO, maxCallGas: 500_000, maxFeePerGas: 800 * GWEI };
        let funds = GasFunds { deposit: U256::ZERO, balance: wei(balance) };
        Headroom::new(&workflow, &policy, gas, funds, &block(gwei * GWEI))
    }

    #[test]
    fn the_stated_fee_is_the_last_whose_prefund_the_funds_cover() {
        let stated = headroom("{}", None, "0.05 ether", 1).funded_base_fee();
        let is_covered = |fee| cost::prefund(&block(fee), cost::LEAST_CALL_GAS, &[], None) <= wei("0.05 ether");
        assert!(is_covered(stated) && !is_covered(stated + 1));
    }

    #[test]
    fn the_cap_the_whole_run_and_the_sent_ether_count() {
        let gwei = |gas| headroom(TIPPED, Some(gas), "0.8 ether", 1).funded_base_fee() / GWEI;
        assert_eq!(gwei(SALE), 800);
        assert_eq!(gwei(RunGas { charged: 8_000_000, ..SALE }), 97);
        assert_eq!(gwei(RunGas { sent: wei("0.75 ether"), ..SALE }), 23);
    }

    #[test]
    fn only_an_urgent_workflow_must_be_funded_up_to_its_cap() {
        let warnings = |args, funds| headroom(args, Some(SALE), funds, 1).warnings();
        let warning = warnings(TIPPED, "0.05 ether")[0].to_string();
        assert!(warning.contains("about 23 gwei") && warning.contains("With 0.8 ether"), "{warning}");
        assert!(warnings(TIPPED, "0.8 ether").is_empty() && warnings("{}", "0.05 ether").is_empty());
        let is_limited = |limit| headroom(TIPPED, Some(SALE), "5 ether", 1).daily_limit(Amount(wei(limit))).is_some();
        assert_eq!(["0.7 ether", "0.8 ether"].map(is_limited), [true, false]);
    }

    #[test]
    fn the_alarm_comes_before_the_fee_but_not_at_ordinary_ones() {
        let first =
            |args, funds| (1..800).find(|gwei| headroom(args, Some(SALE), funds, *gwei).nearly_reached().is_some());
        assert_eq!(first(TIPPED, "0.05 ether"), Some(6));
        assert_eq!(first("{}", "0.05 ether"), Some(13));
        assert_eq!(first(TIPPED, "0.8 ether"), None);
    }

    #[test]
    fn a_large_transaction_names_the_fee_from_which_nodes_refuse_it() {
        let at = |gwei| {
            headroom(TIPPED, Some(RunGas { transaction: 10_000_000, ..SALE }), "5 ether", gwei).transaction_cap()
        };
        assert!(at(1).unwrap().message.starts_with("from a base fee of about 97 gwei"));
        assert_eq!([96, 97].map(|gwei| at(gwei).unwrap().values["reached"] == true), [false, true]);
        assert_eq!(headroom(TIPPED, Some(SALE), "5 ether", 700).transaction_cap(), None);
    }
}
