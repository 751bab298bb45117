//! The paymaster of a workflow's operations: its deposit, and whether it pays for a run.

use alloy::primitives::{Address, B256, Bytes, U256};
use alloy::sol_types::SolCall;
use ditto_chain::bindings::EntryPoint;
use ditto_chain::{Request, Rpc, RpcError, at};
use ditto_protocol::paymaster::validatePaymasterUserOpCall;
use ditto_protocol::userop::UserOperation;
use serde::Serialize;
use serde_json::json;

use super::amount::Amount;
use super::decoder::Decoder;
use super::units::digits;

/// A paymaster and its deposit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Sponsor {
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
    pub async fn read(rpc: &Rpc, entry_point: Address, block: B256, address: Address) -> Result<Self, RpcError> {
        let deposit_wei = rpc.call(entry_point, &EntryPoint::balanceOfCall { account: address }, block).await?;
        Ok(Self { address, deposit_wei })
    }
}

/// Asks an operation's paymaster, as the EntryPoint will, whether it pays. Returns the reason if it does not.
pub async fn refusal(
    rpc: &Rpc,
    entry_point: Address,
    block: B256,
    operation: &UserOperation,
    known: &Decoder,
) -> Option<String> {
    let paymaster = operation.paymaster.as_ref()?;
    let cost = U256::from(operation.gas()).saturating_mul(U256::from(operation.max_fee));
    let sponsor = Sponsor::read(rpc, entry_point, block, paymaster.address).await.ok()?;
    if sponsor.deposit_wei < cost {
        return Some(format!(
            "it has a deposit of {} at the EntryPoint, and an operation needs {}",
            Amount(sponsor.deposit_wei).rounded(),
            Amount(cost).rounded()
        ));
    }
    let packed = operation.signed(vec![0; 64].into());
    let asked = validatePaymasterUserOpCall {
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
    let gas = format!("0x{:x}", paymaster.verification_gas.saturating_add(AROUND));
    let call =
        json!({ "from": entry_point, "to": paymaster.address, "data": Bytes::from(asked.abi_encode()), "gas": gas });
    let answer: Result<Bytes, RpcError> = rpc.ask_for(Request::new("eth_call", &json!([call, at(block)]))).await;
    match answer {
        Ok(answer) => match validatePaymasterUserOpCall::abi_decode_returns(&answer) {
            // ERC-4337: the last 20 bytes are 1 if a signature is wrong.
            Ok(said) if Address::from_word(said.validationData.into()) == Address::with_last_byte(1) => {
                Some("it does not accept the signature in `paymaster.data`".into())
            }
            Ok(_) => None,
            Err(_) => Some("it does not answer like a paymaster of EntryPoint v0.7".into()),
        },
        Err(RpcError::Reverted(data)) => Some(known.revert(&data)),
        // The failure is not the paymaster's.
        Err(_) => None,
    }
}

/// Gas of the call itself and its data, which the EntryPoint does not count for the paymaster.
const AROUND: u64 = 150_000;
