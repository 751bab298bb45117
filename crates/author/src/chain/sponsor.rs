//! The paymaster of a workflow's operations: its deposit, and whether it pays for a run.

use alloy::primitives::aliases::U48;
use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::EntryPoint;
use ditto_chain::{EthCall, Rpc, RpcError, at};
use ditto_protocol::paymaster::validatePaymasterUserOpCall;
use ditto_protocol::userop::UserOperation;
use serde::Serialize;

use crate::chain::owners::optional;
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::units::{date, digits};

/// A paymaster and its deposit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Sponsor {
    /// The contract.
    pub address: Address,
    /// Its deposit at the EntryPoint, in wei.
    #[serde(serialize_with = "digits")]
    pub deposit_wei: U256,
}

impl Sponsor {
    /// Reads a paymaster's deposit.
    ///
    /// # Errors
    /// When the endpoint does not respond, or there is no EntryPoint.
    pub(crate) async fn read(rpc: &Rpc, entry_point: Address, block: B256, address: Address) -> Result<Self, RpcError> {
        let deposit_wei = rpc.call(entry_point, &EntryPoint::balanceOfCall { account: address }, block).await?;
        Ok(Self { address, deposit_wei })
    }
}

/// Asks an operation's paymaster, as the EntryPoint will, whether it pays. Returns the reason if it does not.
pub(crate) async fn refusal(
    rpc: &Rpc,
    entry_point: Address,
    block: B256,
    operation: &UserOperation,
    decoder: &Decoder,
) -> Result<Option<String>, RpcError> {
    let Some(paymaster) = &operation.paymaster else { return Ok(None) };
    let cost = U256::from(operation.gas()).saturating_mul(U256::from(operation.max_fee));
    let sponsor = Sponsor::read(rpc, entry_point, block, paymaster.address).await?;
    if sponsor.deposit_wei < cost {
        return Ok(Some(format!(
            "it has a deposit of {} at the EntryPoint, and an operation needs {}",
            Amount(sponsor.deposit_wei).rounded(),
            Amount(cost).rounded()
        )));
    }
    let packed = operation.signed(vec![0; 64].into());
    let request = validatePaymasterUserOpCall {
        operation: (
            packed.sender,
            packed.nonce,
            packed.initCode,
            packed.callData,
            packed.accountGasLimits,
            packed.preVerificationGas,
            packed.gasFees,
            packed.paymasterAndData,
            packed.signature,
        ),
        userOpHash: operation.hash(entry_point, rpc.chain()),
        maxCost: cost,
    };
    let data = Bytes::from(request.abi_encode());
    let validate = async |gas: u64| {
        let call = EthCall::new(paymaster.address, data.clone()).sent_by(entry_point).with_gas(gas);
        rpc.execute(&call, at(block)).await
    };
    let answer = match validate(AMPLE_GAS).await {
        Ok(answer) => answer,
        Err(RpcError::Reverted(data)) => return Ok(Some(decoder.revert(&data))),
        Err(error) => return Err(error),
    };
    let Ok(answer) = validatePaymasterUserOpCall::abi_decode_returns(&answer) else {
        return Ok(Some("it does not answer like a paymaster of EntryPoint v0.7".into()));
    };
    let header = rpc.header(at(block)).await?;
    if let Some(reason) = invalidity(answer.validationData, header.timestamp) {
        return Ok(Some(reason));
    }
    // The same call has just worked, so a failed execution now means that it ran out of gas.
    let limited = validate(transaction_gas(&data, paymaster.verification_gas)).await;
    if optional(limited)?.is_some() {
        return Ok(None);
    }
    let gas = paymaster.verification_gas;
    Ok(Some(format!("its validation needs more than the {gas} gas of `paymaster.verification_gas`")))
}

/// More than any paymaster's validation may use in an operation.
const AMPLE_GAS: u64 = 10_000_000;

/// The gas limit of a transaction whose call gets `gas`, but at least the floor of EIP-7623.
fn transaction_gas(data: &[u8], gas: u64) -> u64 {
    let tokens: u64 = data.iter().map(|byte| if *byte == 0 { 1 } else { 4 }).sum();
    gas.saturating_add(4 * tokens).max(10 * tokens).saturating_add(21_000)
}

/// Why the EntryPoint refuses this `validationData` at a time. ERC-4337 packs `validAfter`, `validUntil` and an
/// aggregator into 6, 6 and 20 bytes; a paymaster's aggregator must be zero.
fn invalidity(data: U256, now: u64) -> Option<String> {
    let time = |shift: usize| (data >> shift).wrapping_to::<U48>().to::<u64>();
    let after = time(208);
    let until = time(160);
    if !Address::from_word(data.into()).is_zero() {
        Some("it does not accept the signature in `paymaster.data`".into())
    } else if until != 0 && now > until {
        Some(format!("its approval in `paymaster.data` ended at {}", date(until)))
    } else {
        (now < after).then(|| format!("its approval in `paymaster.data` begins only at {}", date(after)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn validation_data_is_judged_as_the_entry_point_does() {
        let packed = |after: u64, until: u64, aggregator: u64| {
            (U256::from(after) << 208) | (U256::from(until) << 160) | U256::from(aggregator)
        };
        let reason = |data| invalidity(data, 1_000).unwrap_or_default();
        assert_eq!([packed(0, 0, 0), packed(1_000, 1_000, 0)].map(reason), ["", ""]);
        assert!(reason(packed(0, 999, 0)).contains("ended"));
        assert!(reason(packed(1_001, 0, 0)).contains("begins"));
        assert!(reason(packed(0, 0, 1)).contains("signature") && reason(packed(0, 0, 2)).contains("signature"));
    }

    #[test]
    fn a_paymaster_gets_its_own_limit_and_no_more() {
        assert_eq!(transaction_gas(&[0, 1], 60_000), 21_000 + 4 + 16 + 60_000);
        assert_eq!(transaction_gas(&[1; 1_000], 1_000), 21_000 + 40_000);
    }
}
