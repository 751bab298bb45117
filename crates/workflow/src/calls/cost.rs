//! The most that an operation with some calls costs if it is alone in its batch.

use alloy::primitives::{Address, Bytes, U128, U256};
use ditto_chain::storage_price::{PROBE, PROBE_ADDRESS, PROBE_GAS, StoragePrice};
use ditto_protocol::paymaster::Paymaster;
use ditto_protocol::terms::Terms;
use ditto_sandbox_api::calls::OneCall;
use ditto_sandbox_api::{Read, ReadAnswer};
use serde::Deserialize;

use super::{Source, Unanswered, decode, result_of};
use crate::margin::with_margin;
use crate::operation::Prices;
use crate::registry::Workflow;

/// The gas of the account's `execute`, the charge of daily budgets and the logging of the trailer, with room to spare.
const OPERATION_GAS: u64 = 80_000;
/// The gas with which the account makes one call, and the module validates it.
const GAS_PER_CALL: u64 = 10_000;
/// The call data of an operation besides its calls, and of each call besides its own data.
const OPERATION_BYTES: usize = 512;
const BYTES_PER_CALL: usize = 192;

/// What determines the price of a workflow's operations in a slot, besides the pin.
#[derive(Clone, Debug, Default)]
pub struct RunTerms {
    /// The target chain.
    pub chain: u64,
    pub terms: Terms,
    /// The workflow's options.
    pub tip_wei: u64,
    pub spare_call_gas: u64,
    pub paymaster: Option<Paymaster>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Fees {
    base_fee_per_gas: Option<U128>,
}

impl RunTerms {
    #[must_use]
    pub fn new(chain: u64, terms: Terms, workflow: &Workflow) -> Self {
        Self {
            chain,
            terms,
            tip_wei: workflow.tip_wei().unwrap_or_default(),
            spare_call_gas: workflow.spare_call_gas().unwrap_or_default(),
            paymaster: workflow.paymaster().cloned(),
        }
    }

    pub(super) async fn prices(&self, source: &impl Source) -> Result<Prices, Unanswered> {
        let block = result_of::<Fees>(source, Read::Block { number: None });
        let (block, storage) = futures::try_join!(block, storage_price(source))?;
        Ok(Prices { terms: self.terms, base_fee: block.base_fee_per_gas.unwrap_or_default().to(), storage })
    }

    /// All gas limits of the operation, at the highest fee that it offers. The calls have used `gas` together.
    pub(super) fn max_cost(&self, prices: Prices, calls: &[OneCall], gas: u64) -> U256 {
        let data_bytes: usize = calls.iter().map(|call| BYTES_PER_CALL + call.data.len()).sum();
        let call_gas = with_margin(gas + OPERATION_GAS + GAS_PER_CALL * calls.len() as u64);
        let call_gas = call_gas.saturating_add(self.spare_call_gas);
        let call_data = vec![u8::MAX; OPERATION_BYTES + data_bytes];
        let operation = prices.lone_operation(self.chain, call_gas, &call_data, self.paymaster.as_ref());
        let further_tip = self.tip_wei.saturating_sub(self.terms.priority_fee_wei);
        let fee = U256::from(operation.max_fee) + U256::from(further_tip);
        U256::from(operation.gas()) * fee
    }
}

async fn storage_price(source: &impl Source) -> Result<StoragePrice, Unanswered> {
    let probe = Read::CallWith {
        from: Address::ZERO,
        to: PROBE_ADDRESS,
        data: Bytes::new(),
        gas: PROBE_GAS,
        codes: vec![(PROBE_ADDRESS, PROBE.into())],
    };
    let output = match source.read(probe).await {
        ReadAnswer::Reverted(_) => None,
        answer => Some(decode(answer)?),
    };
    StoragePrice::from_probe(output).ok_or(Unanswered::Failed)
}
