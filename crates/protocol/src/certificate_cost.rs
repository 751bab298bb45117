//! How the operations of a batch pay for its certificate: `docs/spec/protocol.md`, "The price of a batch".
//!
//! An operator builds an operation before it knows the batch, with the terms' `preVerificationGas`. That is the *usual*
//! amount. The performer then adds a surcharge in a small batch, or subtracts a discount in a large one.

use crate::chains::Chain;
use crate::edition::Edition;
use crate::proposal::{MAX_TASKS, ProposedBatch};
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

/// The properties of a batch that set its price.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchSize {
    /// The number of its tasks.
    pub tasks: usize,
    /// Whether its proposal has no other batch. Before the seventh edition, a surcharge that is not binding applies only
    /// then.
    pub is_only_batch: bool,
}

impl BatchSize {
    /// The size of a proposed batch.
    #[must_use]
    pub fn new(batch: &ProposedBatch) -> Self {
        Self { tasks: batch.tasks.len(), is_only_batch: batch.batch_hashes.len() == 1 }
    }
}

/// The cost of a certificate at a pin, as one operation shares it. With the default, it always pays the usual amount.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CertificateCost {
    /// The gas of a batch besides its operations.
    gas: u64,
    /// `gas` by the fourth edition's estimate, which counts two new storage slots instead of one.
    earlier_gas: u64,
    /// The part of the batch's gas that one operation's usual amount covers.
    usual_share: u64,
    has_surcharge: bool,
    has_surcharge_when_split: bool,
    has_discount: bool,
    is_binding: bool,
}

impl CertificateCost {
    /// Larger batches pay no surcharge, unless it is [binding](Self::binding).
    pub const MOST_SURCHARGED: usize = 8;

    /// `storage_gas` is what the chain's price of storage adds to two new slots.
    #[must_use]
    pub fn new(chain: u64, edition: Edition, terms: &Terms, base_fee: u128, members: usize, storage_gas: u64) -> Self {
        let rules = edition.rules();
        let usual = Chain::for_terms(chain, edition);
        let parts = [MEMBER_GAS.saturating_mul(members as u64), terms.data_gas(CERTIFICATE_BYTES, base_fee)];
        let without_storage = parts.into_iter().fold(usual.certificate_gas, u64::saturating_add);
        Self {
            gas: without_storage.saturating_add(storage_gas / 2),
            earlier_gas: without_storage.saturating_add(storage_gas),
            // Gas that governance adds to the terms is for the service fee.
            usual_share: terms.pre_verification_gas.min(usual.pre_verification_gas).saturating_sub(UNMEASURED_GAS),
            has_surcharge: rules.surcharges,
            has_surcharge_when_split: rules.surcharges_in_split_batches,
            has_discount: rules.discounts,
            is_binding: false,
        }
    }

    /// The cost for an operation that is exempt from the surcharge.
    #[must_use]
    pub fn without_surcharge(self) -> Self {
        Self { has_surcharge: false, ..self }
    }

    /// The cost for a publication of the sixth edition: it pays the surcharge of any batch, and no performer can waive it.
    #[must_use]
    pub fn binding(self) -> Self {
        Self { is_binding: true, ..self }
    }

    /// Whether it is [`Self::binding`].
    #[must_use]
    pub fn is_binding(self) -> bool {
        self.is_binding
    }

    /// The gas that each operation adds in a proposal of one batch with this many tasks.
    #[must_use]
    pub fn surcharge(self, tasks: usize) -> u64 {
        if !self.has_surcharge || (tasks > Self::MOST_SURCHARGED && !self.is_binding) {
            return 0;
        }
        // A new edition has no timelock, so it must not raise a price: the fourth edition's share is the cap.
        let cap = self.earlier_gas.div_ceil(tasks.max(1) as u64);
        let share = if self.has_discount { self.share(tasks).min(cap) } else { cap };
        share.saturating_sub(self.usual_share)
    }

    /// The gas that each operation saves in a batch with this many tasks.
    #[must_use]
    pub fn discount(self, tasks: usize) -> u64 {
        if !self.has_discount {
            return 0;
        }
        self.usual_share.saturating_sub(self.share(tasks))
    }

    /// The `preVerificationGas` in a batch, for an operation with this usual amount.
    #[must_use]
    pub fn price(self, usual: u64, batch: BatchSize) -> u64 {
        let is_surcharged = batch.is_only_batch || self.is_binding || self.has_surcharge_when_split;
        let surcharge = if is_surcharged { self.surcharge(batch.tasks) } else { 0 };
        usual.saturating_add(surcharge).saturating_sub(self.discount(batch.tasks))
    }

    /// Whether a performer may propose this amount in a batch. It may keep the usual one, unless that waives a binding
    /// surcharge.
    #[must_use]
    pub fn allows(self, usual: u64, proposed: u64, batch: BatchSize) -> bool {
        let price = self.price(usual, batch);
        proposed == price || (proposed == usual && (price <= usual || !self.is_binding))
    }

    /// Whether some batch allows this amount.
    #[must_use]
    pub fn allows_in_any_batch(self, usual: u64, proposed: u64) -> bool {
        (1..=MAX_TASKS).any(|tasks| self.allows(usual, proposed, BatchSize { tasks, is_only_batch: true }))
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

    fn on_ethereum(edition: Edition, pre_verification_gas: u64) -> CertificateCost {
        CertificateCost::new(1, edition, &Terms { pre_verification_gas, ..Terms::default() }, 1, 4, 0)
    }

    fn only(tasks: usize) -> BatchSize {
        BatchSize { tasks, is_only_batch: true }
    }

    #[test]
    fn the_price_falls_with_the_size_of_the_batch() {
        let prices = |edition| [1, 4, 5, 24].map(|tasks| on_ethereum(edition, USUAL).price(USUAL, only(tasks)));
        assert_eq!(prices(Edition::Three), [USUAL; 4]);
        assert_eq!(prices(Edition::Four), [293_400, 84_600, USUAL, USUAL]);
        assert_eq!(prices(Edition::Five), [293_400, 84_600, 76_680, 32_600]);
    }

    #[test]
    fn with_expensive_storage_a_batch_pays_for_one_new_slot() {
        let terms = Terms { pre_verification_gas: USUAL, ..Terms::default() };
        let prices = |edition| {
            let cost = CertificateCost::new(1, edition, &terms, 1, 4, 176_000);
            [1, 6, 24].map(|tasks| cost.price(USUAL, only(tasks)))
        };
        assert_eq!(prices(Edition::Four), [469_400, 90_734, USUAL]);
        assert_eq!(prices(Edition::Five), [387_400, 82_067, 36_267]);
    }

    #[test]
    fn a_proposal_of_several_batches_has_discounts_and_no_surcharge() {
        let price = |tasks| on_ethereum(Edition::Five, USUAL).price(USUAL, BatchSize { tasks, is_only_batch: false });
        assert_eq!([1, 24].map(price), [USUAL, 32_600]);
    }

    #[test]
    fn from_the_seventh_edition_on_a_split_batch_costs_what_a_lone_one_does() {
        let cost = on_ethereum(Edition::Seven, USUAL);
        for tasks in 1..=MAX_TASKS {
            let split = cost.price(USUAL, BatchSize { tasks, is_only_batch: false });
            assert_eq!(split, on_ethereum(Edition::Six, USUAL).price(USUAL, only(tasks)));
        }
    }

    #[test]
    fn an_operation_without_a_surcharge_keeps_its_discount() {
        let cost = on_ethereum(Edition::Five, USUAL).without_surcharge();
        assert_eq!([1, 24].map(|tasks| cost.price(USUAL, only(tasks))), [USUAL, 32_600]);
    }

    #[test]
    fn gas_that_governance_adds_for_a_service_fee_is_not_discounted() {
        assert_eq!(on_ethereum(Edition::Five, 100_000).price(100_000, only(24)), 52_600);
    }

    proptest! {
        #[test]
        fn every_binding_price_covers_the_certificate(
            chain in 0..CHAINS.len(), members in 1..1_000_usize, tasks in 1..=MAX_TASKS, is_only_batch: bool,
        ) {
            let terms = Terms { pre_verification_gas: USUAL, ..Terms::default() };
            let cost = CertificateCost::new(CHAINS[chain].id, Edition::Six, &terms, 1, members, 0).binding();
            let batch = BatchSize { tasks, is_only_batch };
            prop_assert!(cost.allows(USUAL, cost.price(USUAL, batch), batch));
            for amount in [USUAL, cost.price(USUAL, batch)] {
                let covers = (amount - UNMEASURED_GAS) * tasks as u64 >= cost.gas;
                prop_assert!(covers || !cost.allows(USUAL, amount, batch));
            }
        }

        #[test]
        fn no_price_rises_and_a_discounted_batch_covers_its_certificate(
            chain in 0..CHAINS.len(),
            pre_verification_gas in 0..200_000_u64,
            data_wei in 0..1_000_u128,
            members in 1..=512_usize,
            storage_gas in prop_oneof![Just(0), Just(176_000)],
            tasks in 1..=MAX_TASKS,
            is_only_batch: bool,
        ) {
            let terms = Terms { pre_verification_gas, data_wei, ..Terms::default() };
            let cost = |edition| CertificateCost::new(CHAINS[chain].id, edition, &terms, 100, members, storage_gas);
            let batch = BatchSize { tasks, is_only_batch };
            let fifth = cost(Edition::Five);
            let price = fifth.price(pre_verification_gas, batch);
            prop_assert!(price <= cost(Edition::Four).price(pre_verification_gas, batch));
            prop_assert!(fifth.allows_in_any_batch(pre_verification_gas, price));
            if price < pre_verification_gas {
                let tasks = tasks as u64;
                prop_assert!(price * tasks >= fifth.gas + tasks * (UNMEASURED_GAS + MARGIN_GAS));
            }
        }
    }
}
