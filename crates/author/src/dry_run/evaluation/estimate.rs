//! Estimates the gas that an operation is charged for, and the operations and gas of a list that needs several.

use ditto_evaluator::Built;

/// The gas of a dry run's `handleOps` that the EntryPoint does not measure, and that `preVerificationGas` pays for.
/// The job `predictions` compares the result with what accounts pay.
const UNMEASURED_GAS: u64 = 32_000;
/// Without a deposit, a dry run creates its storage slot twice: for the prefund and for the refund. Real runs find the
/// refund of the operation that published them.
pub(crate) const EMPTY_DEPOSIT_GAS: u64 = 37_000;
/// EntryPoint v0.7 charges this percentage of an operation's unused call gas.
const PENALTY_PERCENT: u64 = 10;

/// The gas that an operation's payer is charged for, without a surcharge.
pub(crate) fn charged_gas(built: &Built) -> u64 {
    let operation = &built.task.op;
    let measured = built.gas_used.saturating_sub(UNMEASURED_GAS).max(built.call_gas_used);
    let penalty = operation.call_gas.saturating_sub(built.call_gas_used) * PENALTY_PERCENT / 100;
    measured + penalty + operation.pre_verification_gas
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Estimate {
    pub operations: u64,
    /// Without their surcharges.
    pub gas: u64,
}

impl Estimate {
    /// Estimates the cost of `open` items from operations for different parts of the list. The module searches a session's recipients in
    /// order, so the last items can cost three times as much as the first.
    pub(crate) fn from_operations(open: u64, samples: &[&Built]) -> Option<Self> {
        let sample = |built: &&Built| {
            let items = built.trailer.part.as_ref()?.keys().count() as u64;
            (items > 0).then_some((items, charged_gas(built)))
        };
        Self::from_samples(open, &Vec::from_iter(samples.iter().filter_map(sample)))
    }

    /// Each sample has an operation's items and gas, and stands for an equal share of the list.
    fn from_samples(open: u64, samples: &[(u64, u64)]) -> Option<Self> {
        let shares = std::num::NonZero::new(samples.len() as u64)?.get();
        let thousandths: u64 = samples.iter().map(|(items, _)| 1_000 * open / (items * shares)).sum();
        let gas = samples.iter().map(|(items, gas)| gas * open / (items * shares)).sum();
        Some(Self { operations: thousandths.div_ceil(1_000), gas })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_dear_end_of_a_list_counts_as_much_as_the_cheap_one() {
        let estimate = Estimate::from_samples(700, &[(100, 5_000_000), (50, 7_500_000)]);
        assert_eq!(estimate, Some(Estimate { operations: 11, gas: 70_000_000 }));
        assert_eq!(Estimate::from_samples(700, &[]), None);
    }
}
