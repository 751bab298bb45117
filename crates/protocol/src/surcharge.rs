//! What the operations of a small batch pay in addition, so that it covers its certificate: `docs/protocol.md`, Terms.

use crate::chains::Chain;
use crate::edition::Edition;
use crate::terms::Terms;

/// The part of an operation's cost in the transaction that the EntryPoint does not measure: 10,000 to 14,000 gas.
const UNMEASURED_GAS: u64 = 15_000;
/// A certificate's gas for each member of the set, if a third of them does not sign.
const MEMBER_GAS: u64 = 850;
/// The compressed size of a transaction without its operations.
const CERTIFICATE_BYTES: u128 = 1_000;

/// An addition to `preVerificationGas` that depends on the size of the batch. The default is none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Surcharge {
    /// The gas of a batch besides its operations.
    certificate: u64,
    /// The part of it that every operation pays anyway.
    usual_share: u64,
}

impl Surcharge {
    /// Larger batches pay none. This bounds the variants of an operation that a later rank must recognise.
    pub const MOST_OPERATIONS: usize = 8;

    /// The surcharge at a pin. `storage_gas` is what the chain's price of storage adds to a batch.
    #[must_use]
    pub fn new(chain: u64, edition: Edition, terms: &Terms, base_fee: u128, members: usize, storage_gas: u64) -> Self {
        if !edition.rules().surcharges {
            return Self::default();
        }
        let usual = Chain::for_terms(chain, edition);
        let parts =
            [MEMBER_GAS.saturating_mul(members as u64), storage_gas, terms.data_gas(CERTIFICATE_BYTES, base_fee)];
        // Gas that governance adds to the terms is for the service fee.
        let usual_share = terms.pre_verification_gas.min(usual.pre_verification_gas).saturating_sub(UNMEASURED_GAS);
        Self { certificate: parts.into_iter().fold(usual.certificate_gas, u64::saturating_add), usual_share }
    }

    /// The gas that each operation adds in a proposal of one batch with this many operations.
    #[must_use]
    pub fn of(self, operations: usize) -> u64 {
        match operations {
            1..=Self::MOST_OPERATIONS => self.certificate.div_ceil(operations as u64).saturating_sub(self.usual_share),
            _ => 0,
        }
    }

    /// The sizes of batches that pay it, each with its amount.
    pub fn amounts(self) -> impl Iterator<Item = (usize, u64)> {
        (1..=Self::MOST_OPERATIONS).map(move |count| (count, self.of(count))).take_while(|(_, gas)| *gas > 0)
    }
}
