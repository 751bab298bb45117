//! How the operations of a batch pay for its certificate: `docs/spec/protocol.md`, "The price of a batch".
//!
//! An operator builds an operation before it knows the batch, with the terms' `preVerificationGas`. That is the *usual*
//! amount. The performer then adds a surcharge in a small batch, or subtracts a discount in a large one.

use crate::chains::Chain;
use crate::proposal::MAX_TASKS;
use crate::terms::Terms;

/// The part of an operation's cost in the transaction that the EntryPoint does not measure: 10,000 to 14,000 gas.
const UNMEASURED_GAS: u64 = 15_000;
/// The gas that a discounted operation still pays beyond its cost, for the submitter and the service fee. `make forks`
/// checks that a transfer then pays at most 1.2 times its gas.
const MARGIN_GAS: u64 = 6_000;
/// A certificate's gas for each member of the set, if a third of them does not sign.
const MEMBER_GAS: u64 = 850;
/// The compressed size of a transaction without its operations.
const CERTIFICATE_BYTES: u128 = 1_000;

/// The service fee of a new network with rewards: half of the margin on a transfer in a batch of 24.
pub const DEFAULT_SERVICE_GAS: u16 = 4_000;

/// The cost of a certificate at a pin, as one operation shares it. With the default, it always pays the usual amount.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CertificateCost {
    /// The gas of a batch besides its operations.
    gas: u64,
    /// `gas` with two new storage slots instead of one. No operation's surcharge exceeds its part of this.
    most_gas: u64,
    /// The part of the batch's gas that one operation's usual amount covers.
    usual_share: u64,
}

impl CertificateCost {
    /// Batches of more tasks than this pay little or no surcharge.
    pub const MOST_SURCHARGED: usize = 8;

    /// `storage_gas` is what the chain's price of storage adds to two new slots.
    #[must_use]
    pub fn new(chain: u64, terms: &Terms, base_fee: u128, members: usize, storage_gas: u64) -> Self {
        let usual = Chain::for_terms(chain);
        let parts = [MEMBER_GAS.saturating_mul(members as u64), terms.data_gas(CERTIFICATE_BYTES, base_fee)];
        let without_storage = parts.into_iter().fold(usual.certificate_gas, u64::saturating_add);
        Self {
            gas: without_storage.saturating_add(storage_gas / 2),
            most_gas: without_storage.saturating_add(storage_gas),
            // Gas that governance adds to the terms is for the service fee.
            usual_share: terms.pre_verification_gas.min(usual.pre_verification_gas).saturating_sub(UNMEASURED_GAS),
        }
    }

    /// The gas that each operation adds in a batch with this many tasks.
    #[must_use]
    pub fn surcharge(self, tasks: usize) -> u64 {
        let cap = self.most_gas.div_ceil(tasks.max(1) as u64);
        self.share(tasks).min(cap).saturating_sub(self.usual_share)
    }

    /// The gas that each operation saves in a batch with this many tasks.
    #[must_use]
    pub fn discount(self, tasks: usize) -> u64 {
        self.usual_share.saturating_sub(self.share(tasks))
    }

    /// The `preVerificationGas` in a batch with this many tasks, for an operation with this usual amount.
    #[must_use]
    pub fn price(self, usual: u64, tasks: usize) -> u64 {
        usual.saturating_add(self.surcharge(tasks)).saturating_sub(self.discount(tasks))
    }

    /// Whether a performer may propose this amount in a batch with this many tasks. It may keep the usual one, unless
    /// that waives a surcharge.
    #[must_use]
    pub fn allows(self, usual: u64, proposed: u64, tasks: usize) -> bool {
        let price = self.price(usual, tasks);
        proposed == price || (proposed == usual && price <= usual)
    }

    /// Whether some batch allows this amount.
    #[must_use]
    pub fn allows_in_any_batch(self, usual: u64, proposed: u64) -> bool {
        (1..=MAX_TASKS).any(|tasks| self.allows(usual, proposed, tasks))
    }

    /// An operation's part of the certificate, with the margin.
    fn share(self, tasks: usize) -> u64 {
        self.gas.div_ceil(tasks.max(1) as u64).saturating_add(MARGIN_GAS)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::chains::CHAINS;

    const USUAL: u64 = 80_000;

    fn on_ethereum(pre_verification_gas: u64, storage_gas: u64) -> CertificateCost {
        CertificateCost::new(1, &Terms { pre_verification_gas, ..Terms::default() }, 1, 4, storage_gas)
    }

    #[test]
    fn the_price_falls_with_the_size_of_the_batch() {
        let prices = [1, 4, 5, 24].map(|tasks| on_ethereum(USUAL, 0).price(USUAL, tasks));
        assert_eq!(prices, [293_400, 84_600, 76_680, 32_600]);
    }

    #[test]
    fn with_expensive_storage_a_batch_pays_for_one_new_slot() {
        let prices = [1, 6, 24].map(|tasks| on_ethereum(USUAL, 176_000).price(USUAL, tasks));
        assert_eq!(prices, [387_400, 82_067, 36_267]);
    }

    #[test]
    fn gas_that_governance_adds_for_a_service_fee_is_not_discounted() {
        assert_eq!(on_ethereum(100_000, 0).price(100_000, 24), 52_600);
    }

    proptest! {
        #[test]
        fn every_allowed_price_covers_the_certificate(
            chain in 0..CHAINS.len(), members in 1..1_000_usize, tasks in 1..=MAX_TASKS,
        ) {
            let terms = Terms { pre_verification_gas: USUAL, ..Terms::default() };
            let cost = CertificateCost::new(CHAINS[chain].id, &terms, 1, members, 0);
            prop_assert!(cost.allows(USUAL, cost.price(USUAL, tasks), tasks));
            for amount in [USUAL, cost.price(USUAL, tasks)] {
                let covers = (amount - UNMEASURED_GAS) * tasks as u64 >= cost.gas;
                prop_assert!(covers || !cost.allows(USUAL, amount, tasks));
            }
        }

        #[test]
        fn a_discounted_batch_covers_its_certificate_with_the_margin(
            chain in 0..CHAINS.len(),
            pre_verification_gas in 0..200_000_u64,
            data_wei in 0..1_000_u128,
            members in 1..=512_usize,
            storage_gas in prop_oneof![Just(0), Just(176_000)],
            tasks in 1..=MAX_TASKS,
        ) {
            let terms = Terms { pre_verification_gas, data_wei, ..Terms::default() };
            let cost = CertificateCost::new(CHAINS[chain].id, &terms, 100, members, storage_gas);
            let price = cost.price(pre_verification_gas, tasks);
            prop_assert!(cost.allows_in_any_batch(pre_verification_gas, price));
            if price < pre_verification_gas {
                let tasks = tasks as u64;
                prop_assert!(price * tasks >= cost.gas + tasks * (UNMEASURED_GAS + MARGIN_GAS));
            }
        }
    }
}
