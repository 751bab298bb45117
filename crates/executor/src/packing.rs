//! Selects the workflows of one transaction and computes its gas limit. Pure functions.
//!
//! The entry point starts a workflow only if enough gas remains for its whole limit plus a reserve. Unused gas is free,
//! but the signer's balance must cover the full limit, which EIP-7825 also caps. A transaction therefore requests the
//! gas used in the simulation plus the limit of the running workflow, not the sum of all limits. Workflows with the
//! lowest limits run first, so that one with a high limit cannot use up their gas.
//!
//! `eth_estimateGas` does not work here: a run that is skipped for lack of gas does not revert, so the estimate would
//! be a limit at which no workflow runs.

use alloy::primitives::U256;

use crate::contracts::Workflow;

/// Maximum gas of a transaction (EIP-7825).
pub const MOST_GAS: u64 = ditto_protocol::network::NetworkConfig::TRANSACTION_GAS;

/// Gas of a transaction without workflows, and of paying the executor.
const BASE_GAS: u64 = 60_000;
/// Gas that the entry point reserves for the work after a run, and gas that it requires before calling a vault.
const RESERVE_GAS: u64 = 300_000;
const MIN_GAS_TO_START: u64 = 410_000;
/// Maximum gas of a run on top of its limit: the prefund, the refund and the entry point's own work.
pub(crate) const RUN_OVERHEAD_GAS: u64 = 150_000;
/// The lowest gas limit at which a transaction can run a workflow.
pub const LEAST_GAS: u64 = BASE_GAS + MIN_GAS_TO_START;
/// Margin over the simulated gas usage, in percent.
const MARGIN_PERCENT: u64 = 10;

/// A workflow that succeeded in the simulation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Success {
    pub workflow: Workflow,
    pub gas_used: u64,
    /// The gas that its vault allows.
    pub gas_limit: u64,
}

/// The highest gas limit that this balance pays for at this fee.
#[must_use]
pub fn affordable(balance: U256, max_fee: u64) -> u64 {
    let gas = balance.checked_div(U256::from(max_fee)).unwrap_or(U256::from(MOST_GAS));
    gas.saturating_to::<u64>().min(MOST_GAS)
}

/// The gas of the smallest transaction that runs one of these.
#[must_use]
pub fn smallest(found: &[Success]) -> u64 {
    found.iter().map(|success| required_gas(&[success])).min().unwrap_or(LEAST_GAS)
}

/// Adds as many of the `others`, in their order, as fit behind the `first`. They run in the order of their limits.
pub(crate) fn take<'a>(
    first: &[&'a Success],
    others: impl IntoIterator<Item = &'a Success>,
    most: u64,
) -> Vec<&'a Success> {
    let mut taken = first.to_vec();
    for success in others {
        let place = first.len() + taken[first.len()..].partition_point(|other| other.gas_limit <= success.gas_limit);
        taken.insert(place, success);
        if required_gas(&taken) > most {
            taken.remove(place);
        }
    }
    taken
}

/// The gas limit at which every workflow can start, even if all use their whole limits.
pub(crate) fn worst_case_gas(taken: &[&Success]) -> u64 {
    let runs: u64 = taken.iter().map(|success| success.gas_limit + RUN_OVERHEAD_GAS).sum();
    let all = BASE_GAS + runs + RESERVE_GAS;
    all + all / 63
}

/// The gas limit at which every workflow can start, even if the last one uses its whole limit.
pub(crate) fn required_gas(taken: &[&Success]) -> u64 {
    let mut used = BASE_GAS;
    let mut required = 0;
    for success in taken {
        // EIP-150 withholds 1/64 of the remaining gas.
        let run = success.gas_limit.saturating_add(RESERVE_GAS);
        let run = success.gas_used.min(RUN_OVERHEAD_GAS).saturating_add(run + run / 63);
        required = required.max(used.saturating_add(run.max(MIN_GAS_TO_START)));
        used = used.saturating_add(success.gas_used + success.gas_used * MARGIN_PERCENT / 100);
    }
    required
}

#[cfg(test)]
mod tests {
    use alloy::primitives::Address;

    use super::*;

    fn found(id: u64, gas_used: u64, gas_limit: u64) -> Success {
        let workflow = Workflow { vaultAddress: Address::ZERO, workflowId: U256::from(id) };
        Success { workflow, gas_used, gas_limit }
    }

    fn pack(all: &[Success], most: u64) -> Vec<&Success> {
        take(&[], all, most)
    }

    fn ids(packed: &[&Success]) -> Vec<u64> {
        packed.iter().map(|run| run.workflow.workflowId.to()).collect()
    }

    #[test]
    fn a_transaction_needs_one_limit_and_not_their_sum() {
        let all: Vec<_> = (0..150).map(|id| found(id, 60_000, 1_000_000)).collect();
        let packed = pack(&all, MOST_GAS);
        assert_eq!(packed.len(), 150, "fifteen would fit if every limit counted");
        assert!(required_gas(&packed) <= MOST_GAS);
    }

    #[test]
    fn packing_stays_within_the_cap_and_the_signers_balance() {
        let all: Vec<_> = (0..500).map(|id| found(id, 60_000, 200_000)).collect();
        let packed = pack(&all, MOST_GAS);
        assert!(required_gas(&packed) <= MOST_GAS && packed.len() > 200 && packed.len() < 500);
        let gwei = 1_000_000_000;
        let poor = affordable(U256::from(gwei) * U256::from(1_000_000), gwei);
        assert_eq!(poor, 1_000_000);
        let packed = pack(&all, poor);
        assert!(required_gas(&packed) <= poor && !packed.is_empty(), "some run even so");
        assert!(pack(&all, 100_000).is_empty());
        assert_eq!(required_gas(&[]), 0);
        let least = smallest(&all);
        assert!(least >= LEAST_GAS && pack(&all, least - 1).is_empty());
        assert_eq!(pack(&all, least).len(), 1);
        assert_eq!(affordable(U256::MAX, 1), MOST_GAS);
        assert_eq!(affordable(U256::ONE, 0), MOST_GAS);
    }

    #[test]
    fn an_oversized_workflow_does_not_block_others() {
        let all = [found(1, 60_000, 200_000), found(2, 60_000, 10_000_000), found(3, 60_000, 300_000)];
        assert_eq!(ids(&pack(&all, 2_000_000)), [1, 3]);
        assert_eq!(ids(&pack(&all, MOST_GAS)), [1, 3, 2], "the highest limit runs last");
    }
}
