//! Records how a call depended on its gas, which can save the caller a second run with less gas.

/// Gas that a contract briefly needs beyond its consumption: SSTORE requires this much to be left (EIP-2200), and a
/// call with value pays it in advance.
const STIPEND: u64 = 2_300;

/// The gas profile of one call. Its first contract has depth 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct GasProfile {
    /// The depth of the deepest contract.
    pub(crate) deepest: usize,
    /// The greatest depth at which a contract halted, or read its gas for another purpose than to pass it on.
    pub(crate) gas_sensitive_depth: Option<usize>,
    pub(crate) spent: u64,
    /// State gas returns when a write is undone (EIP-8037), so a contract may need much more than it uses.
    pub(crate) has_state_gas: bool,
}

impl GasProfile {
    /// The gas that the call spent, before refunds.
    #[must_use]
    pub fn spent(&self) -> u64 {
        self.spent
    }

    /// Whether more gas might give another answer.
    #[must_use]
    pub fn depends_on_gas(&self) -> bool {
        self.gas_sensitive_depth.is_some()
    }

    pub(crate) fn record_gas_read(&mut self, depth: usize) {
        self.gas_sensitive_depth = self.gas_sensitive_depth.max(Some(depth));
    }

    /// A gas limit from which on (up to the original limit) the contract at `depth` behaves identically, given that it and
    /// its callees used `used` gas. `None` when that cannot be known without running it.
    #[must_use]
    pub fn enough_gas(&self, depth: usize, used: u64) -> Option<u64> {
        if self.has_state_gas || self.gas_sensitive_depth >= Some(depth) {
            return None;
        }
        // Each call keeps a 64th of the gas for the caller (EIP-150).
        let caller_needs = |gas: u64| gas.checked_add(STIPEND + 1)?.checked_add(gas.div_ceil(63));
        (depth..self.deepest).try_fold(used.checked_add(STIPEND + 1)?, |gas, _| caller_needs(gas))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use alloy_core::primitives::{Address, U256};
    use proptest::prelude::*;
    use revm::bytecode::opcode::{
        CALL, GAS, INVALID, ISZERO, JUMPDEST, JUMPI, MSTORE, POP, PUSH0, PUSH1, PUSH2, PUSH3, RETURN, REVERT, SSTORE,
    };

    use super::*;
    use crate::{Block, Call, Code, EmptyState, Fork, Limits, Outcome, Override, Rules, call_with_gas_profile};

    /// A contract's actions before it calls the next one.
    #[derive(Clone, Copy, Debug)]
    struct Step {
        stores: u8,
        wei: u8,
        /// The gas that it offers; without it, all.
        offers: Option<u32>,
    }

    fn at(depth: usize) -> u16 {
        0xc000 + depth as u16
    }

    /// Calls the contract at a depth, and leaves on the stack whether that succeeded.
    fn calls(depth: usize, wei: u8, offers: Option<u32>) -> Vec<u8> {
        let [high, low] = at(depth).to_be_bytes();
        let gas = offers.map_or(vec![GAS], |gas| [&[PUSH3], &gas.to_be_bytes()[1..]].concat());
        [&[PUSH0, PUSH0, PUSH0, PUSH0, PUSH1, wei, PUSH2, high, low], &gas[..], &[CALL]].concat()
    }

    /// Runs these contracts with `gas` from depth 1 on. Returns whether all succeeded, and the gas profile.
    fn run(steps: &[Step], last: &[u8], gas: u32) -> (bool, GasProfile) {
        let mut codes = vec![[&calls(1, 0, Some(gas))[..], &[PUSH0, MSTORE, PUSH1, 32, PUSH0, RETURN]].concat()];
        for step in steps {
            let mut code: Vec<u8> = (0..step.stores).flat_map(|slot| [PUSH1, 1, PUSH1, slot, SSTORE]).collect();
            code.extend(calls(codes.len() + 1, step.wei, step.offers));
            let failed = u8::try_from(code.len() + 5).unwrap();
            code.extend([ISZERO, PUSH1, failed, JUMPI, 0, JUMPDEST, PUSH0, PUSH0, REVERT]);
            codes.push(code);
        }
        codes.push(last.to_vec());
        let address = |depth| Address::left_padding_from(&at(depth).to_be_bytes());
        let contract = |(depth, code): (usize, Vec<u8>)| {
            let (code, balance) = (Some(Code::new(code.into())), Some(U256::from(1_000)));
            (address(depth), Override { code, balance, ..Override::default() })
        };
        let overrides = codes.into_iter().enumerate().map(contract).collect();
        let call = Call { to: Some(address(0)), gas: Some(20_000_000), overrides, ..Call::default() };
        let rules = Rules::anvil(31_337, Fork::Prague);
        let (outcome, gas_profile) =
            call_with_gas_profile(&call, &Block::default(), rules, &EmptyState, &Limits::default());
        let Outcome::Returned(succeeded) = outcome else { panic!("{outcome:?}") };
        (succeeded.last() == Some(&1), gas_profile)
    }

    /// The gas that these contracts use, by the prices of Prague, and that of a last one that writes nothing new.
    fn used(steps: &[Step]) -> u64 {
        let of = |step: &Step| {
            let call = 2_600 + 17 + if step.wei > 0 { 9_000 - STIPEND } else { 0 };
            u64::from(step.stores) * 22_106 + call + 16 - u64::from(step.offers.is_none())
        };
        steps.iter().map(of).sum::<u64>() + 2_204
    }

    const LAST: [u8; 3] = [PUSH0, PUSH0, SSTORE];

    proptest! {
        #[test]
        fn enough_gas_is_enough(
            steps in prop::collection::vec((0u8..4, 0u8..2, prop::option::of(2_000_000u32..9_000_000)), 0..20),
        ) {
            let steps: Vec<_> = steps.into_iter().map(|(stores, wei, offers)| Step { stores, wei, offers }).collect();
            let (succeeded, gas_profile) = run(&steps, &LAST, 10_000_000);
            prop_assume!(succeeded);
            let enough = gas_profile.enough_gas(1, used(&steps)).unwrap();
            prop_assert!(run(&steps, &LAST, enough.try_into().unwrap()).0);
            prop_assert!(!run(&steps, &LAST, (used(&steps) - 1).try_into().unwrap()).0);
        }
    }

    #[test]
    fn no_gas_limit_is_derived_for_a_contract_that_reads_its_gas_or_halts() {
        let step = [Step { stores: 0, wei: 0, offers: None }];
        for last in [&[GAS, POP][..], &[INVALID]] {
            let (_, gas_profile) = run(&step, last, 100_000);
            assert_eq!([1, 2, 3].map(|depth| gas_profile.enough_gas(depth, 0).is_some()), [false, false, true]);
        }
    }
}
