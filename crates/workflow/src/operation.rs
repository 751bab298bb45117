//! The rules that set an operation's gas limits and fees.
//!
//! Operators build operations with them, and the authors' tools use them to predict costs.

use alloy::primitives::{Address, Bytes, U256};
pub(crate) use ditto_chain::StoragePrice;
use ditto_protocol::CertificateCost;
use ditto_protocol::paymaster::Paymaster;
use ditto_protocol::terms::Terms;
use ditto_protocol::userop::UserOperation;

/// The size of the operator set that estimates assume. Each further member adds 850 gas to a lone run.
pub const ASSUMED_MEMBERS: usize = 16;
/// The base fee rises by at most an eighth per block, so twice the pin's fee lasts for six full blocks.
const BASE_FEE_FACTOR: u128 = 2;

/// The prices at a pin.
#[derive(Clone, Copy, Debug)]
pub struct Prices {
    /// The network's terms.
    pub terms: Terms,
    /// The block's base fee, in wei.
    pub base_fee: u128,
    /// The gas of a new storage slot.
    pub storage: StoragePrice,
}

/// The parts of an operation that come from its workflow.
#[derive(Clone, Debug)]
pub struct Draft<'a> {
    /// The account.
    pub sender: Address,
    /// The next nonce of the workflow's lane.
    pub nonce: U256,
    /// The encoded calls.
    pub call_data: Bytes,
    /// The gas limit of the calls.
    pub call_gas: u64,
    /// The highest fee per gas that the policy allows, in wei.
    pub fee_cap: u128,
    /// The paymaster, if the account does not pay.
    pub paymaster: Option<&'a Paymaster>,
}

impl Prices {
    /// Completes an operation.
    #[must_use]
    pub fn operation(&self, draft: Draft<'_>) -> UserOperation {
        let Draft { sender, nonce, call_data, call_gas, fee_cap, paymaster } = draft;
        let priority = u128::from(self.terms.priority_fee_wei);
        // The transaction contains the call data and the paymaster's data, so the operation pays for both.
        let published = [&call_data[..], &paymaster.map_or_default(Paymaster::encode)].concat();
        // The EntryPoint counts a lane's operations in the nonce's last 64 bits.
        let is_first_of_lane = nonce.as_limbs()[0] == 0;
        UserOperation {
            sender,
            nonce,
            call_data,
            verification_gas: self.storage.validation_gas(self.terms.verification_gas, is_first_of_lane),
            call_gas,
            pre_verification_gas: self.terms.pre_verification(&published, self.base_fee),
            max_fee: self.base_fee.saturating_mul(BASE_FEE_FACTOR).saturating_add(priority).min(fee_cap),
            max_priority_fee: priority,
            paymaster: paymaster.cloned(),
        }
    }

    /// An operation for estimates, without its account. It is the first one of its lane, which needs the most gas.
    #[must_use]
    pub fn first_operation(&self, call_gas: u64, call_data: &[u8], paymaster: Option<&Paymaster>) -> UserOperation {
        let call_data = Bytes::copy_from_slice(call_data);
        self.operation(Draft {
            sender: Address::ZERO,
            nonce: U256::ZERO,
            call_data,
            call_gas,
            fee_cap: u128::MAX,
            paymaster,
        })
    }

    /// As [`Self::first_operation`], with the surcharge for being alone in its batch.
    #[must_use]
    pub fn lone_operation(
        &self,
        chain: u64,
        call_gas: u64,
        call_data: &[u8],
        paymaster: Option<&Paymaster>,
    ) -> UserOperation {
        let mut lone = self.first_operation(call_gas, call_data, paymaster);
        let surcharge = self.certificate_cost(chain).surcharge(1);
        lone.pre_verification_gas = lone.pre_verification_gas.saturating_add(surcharge);
        lone
    }

    /// The cost of a certificate of [`ASSUMED_MEMBERS`].
    #[must_use]
    pub fn certificate_cost(&self, chain: u64) -> CertificateCost {
        CertificateCost::new(chain, &self.terms, self.base_fee, ASSUMED_MEMBERS, self.storage.validation_gas(0, false))
    }
}
