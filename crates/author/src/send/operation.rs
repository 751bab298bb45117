//! Operations of the account itself: ERC-4337 operations that the owner signs and the publisher submits to the
//! EntryPoint.
//!
//! The owner signs the plain userOpHash with ECDSA. DittoAccount, OpenZeppelin's accounts and Kernel check that under
//! the nonce key zero. A Nexus has the owner's validator in the key. A wallet that delegates to Kernel expects the
//! prefix of EIP-191.

use alloy::primitives::{Address, B256, Bytes, U64, U256, keccak256};
use alloy::rpc::types::TransactionReceipt;
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::{SolCall, SolError, SolValue};
use anyhow::{Context, bail};
use ditto_chain::bindings::EntryPoint as EntryPointReads;
use ditto_chain::{ContractsConfig, OperationFailure, OutcomeDecoder, Request, Rpc, RpcError, StoragePrice};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::userop::{UserOperation, handleOpsCall};
use ditto_sandbox_api::Call;
use ditto_tx::Fees;
use ditto_tx::sender::Intent;
use ditto_workflow::policy::account;
use serde_json::json;

use crate::chain::network::Network;
use crate::chain::owners::{self, optional};
use crate::chain::wallet::{Maker, Wallet};
use crate::model::decoder::Decoder;
use crate::send::direct::call_from;

/// Gas for checking the owner's signature; an ECDSA signer takes about 40,000.
const VERIFICATION_GAS: u64 = 150_000;
/// Gas of the bundle that the EntryPoint cannot measure, without the call data.
const PRE_VERIFICATION_GAS: u64 = 60_000;
/// Gas that the EntryPoint itself uses for each operation.
const HANDLING_GAS: u64 = 100_000;

/// The selector of an account's `validateUserOp`.
const VALIDATE: [u8; 4] = [0x19, 0x82, 0x2f, 0x7c];

/// A signed operation.
pub(crate) struct Signed {
    /// The transaction that submits it.
    pub intent: Intent,
    /// Gas limit of that transaction.
    pub gas: u64,
    hash: B256,
    entry_point: Address,
}

/// Bytes of the transaction that submits an operation, besides its call data.
const SUBMISSION_BYTES: u64 = 1_000;

/// Validation may create the nonce and the deposit, so its gas follows the price of storage.
fn verification_gas(storage: StoragePrice) -> u64 {
    storage.validation_gas(VERIFICATION_GAS, true)
}

/// Wei that the account needs for an operation with this much gas.
#[must_use]
pub(crate) fn prefund(storage: StoragePrice, call_gas: u64, call_data: &[u8], fees: Fees) -> U256 {
    let gas = call_gas + verification_gas(storage) + PRE_VERIFICATION_GAS + NetworkConfig::calldata_gas(call_data);
    U256::from(gas) * U256::from(fees.max)
}

/// Gas limit of the transaction that submits an operation with this much gas for its calls.
#[must_use]
pub(crate) fn submission_gas(storage: StoragePrice, call_gas: u64, call_data: &[u8]) -> u64 {
    with_handling(storage, call_gas, NetworkConfig::calldata_gas(call_data) + 16 * SUBMISSION_BYTES)
}

/// A call passes on 63 of 64 parts of its gas (EIP-150), so the transaction needs slightly more than the sum.
fn with_handling(storage: StoragePrice, call_gas: u64, data_gas: u64) -> u64 {
    let inner = call_gas + verification_gas(storage) + HANDLING_GAS;
    inner + inner / 32 + 21_000 + data_gas
}

/// Call data for the account itself.
#[must_use]
pub(crate) fn call_data(calls: &[Call]) -> Bytes {
    account::execute(calls)
}

/// Estimates the gas that the account's calls take, and adds a quarter.
///
/// # Errors
/// When the calls would fail.
pub(crate) async fn estimate(
    rpc: &Rpc,
    contracts: &ContractsConfig,
    account: Address,
    data: &Bytes,
) -> Result<u64, RpcError> {
    let request = json!([{ "from": contracts.entry_point, "to": account, "data": data }]);
    let gas = rpc.ask_for::<U64>(Request::new("eth_estimateGas", &request)).await?.to::<u64>();
    Ok(gas.saturating_add(gas / 4))
}

/// Signs an operation of these calls. Its fee goes to `submitter`.
///
/// # Errors
/// When the endpoint does not respond.
pub(crate) async fn sign(
    network: &Network,
    account: Address,
    (owner, submitter): (&PrivateKeySigner, Address),
    what: String,
    data: Bytes,
    call_gas: u64,
    fees: Fees,
) -> anyhow::Result<Signed> {
    let (rpc, entry_point) = (&network.rpc, network.contracts.entry_point);
    // If no lane accepts the key, the EntryPoint's refusal explains it.
    let (lane, is_prefixed) =
        lane_for(rpc, (account, entry_point), owner, network.block.hash).await?.unwrap_or_default();
    let operation = unsigned(network, (account, lane), data, call_gas, fees).await?;
    let signature = signature(owner, operation.hash(entry_point, rpc.chain()), is_prefixed)?;
    Ok(with_signature(network, &operation, signature, submitter, what))
}

fn signature(key: &PrivateKeySigner, hash: B256, is_prefixed: bool) -> anyhow::Result<Bytes> {
    let hash = if is_prefixed { alloy::primitives::eip191_hash_message(hash) } else { hash };
    Ok(key.sign_hash_sync(&hash).context("the owner's key does not sign")?.as_bytes().into())
}

/// The nonce key under which the account accepts this key's signature, as a validator's address or zero, and whether
/// the signature needs the prefix.
pub(crate) async fn lane_for(
    rpc: &Rpc,
    (account, entry_point): (Address, Address),
    key: &PrivateKeySigner,
    block: B256,
) -> anyhow::Result<Option<(Address, bool)>> {
    // This is the hash of no operation, so the endpoint can do nothing with the signature.
    let hash = keccak256("Ditto: does this key own the account?");
    let lanes = [Address::ZERO].into_iter().chain(owners::validators(rpc, block, account).await?);
    for (lane, is_prefixed) in lanes.flat_map(|lane| [(lane, false), (lane, true)]).collect::<Vec<_>>() {
        let (nonce, free) = (U256::from_be_slice(lane.as_slice()) << 64, Fees { max: 0, priority: 0 });
        let data = account::executeCall::SELECTOR.to_vec().into();
        let trial = build(account, nonce, data, (0, 0), free).signed(signature(key, hash, is_prefixed)?);
        let data = Bytes::from([&VALIDATE[..], &(trial, hash, U256::ZERO).abi_encode_params()].concat());
        // The first 12 bytes of the answer are a period of validity.
        if optional(call_from(rpc, entry_point, account, &data, block).await)?
            .is_some_and(|answer| answer.get(12..) == Some(&[0_u8; 20][..]))
        {
            return Ok(Some((lane, is_prefixed)));
        }
    }
    Ok(None)
}

/// The account's next operation under a nonce key of its owner.
pub(crate) async fn unsigned(
    network: &Network,
    (account, lane): (Address, Address),
    data: Bytes,
    call_gas: u64,
    fees: Fees,
) -> anyhow::Result<UserOperation> {
    let next =
        EntryPointReads::getNonceCall { sender: account, key: alloy::primitives::Uint::from_be_slice(lane.as_slice()) };
    let request = json!([{ "to": network.contracts.entry_point, "data": Bytes::from(next.abi_encode()) }, "latest"]);
    let nonce = network.rpc.ask_for(Request::new("eth_call", &request)).await;
    let nonce = nonce.context("cannot fetch the nonce from the EntryPoint")?;
    Ok(build(account, nonce, data, (verification_gas(network.block.rules.storage), call_gas), fees))
}

fn build(
    sender: Address,
    nonce: U256,
    call_data: Bytes,
    (verification_gas, call_gas): (u64, u64),
    fees: Fees,
) -> UserOperation {
    UserOperation {
        sender,
        nonce,
        pre_verification_gas: PRE_VERIFICATION_GAS + NetworkConfig::calldata_gas(&call_data),
        call_data,
        verification_gas,
        call_gas,
        max_fee: fees.max.into(),
        max_priority_fee: fees.priority.into(),
        paymaster: None,
    }
}

/// The submission of an operation with its owner's signature.
pub(crate) fn with_signature(
    network: &Network,
    operation: &UserOperation,
    signature: Bytes,
    submitter: Address,
    what: String,
) -> Signed {
    let entry_point = network.contracts.entry_point;
    let call = handleOpsCall { ops: vec![operation.signed(signature)], beneficiary: submitter };
    let intent = Intent { what, to: entry_point, value: U256::ZERO, data: call.abi_encode().into() };
    let gas = with_handling(network.block.rules.storage, operation.call_gas, NetworkConfig::calldata_gas(&intent.data));
    Signed { intent, gas, hash: operation.hash(entry_point, network.rpc.chain()), entry_point }
}

impl Signed {
    /// Tries the submission with `eth_call`, which changes nothing.
    ///
    /// # Errors
    /// When the EntryPoint would reject the operation. The error gives the reason and the fix.
    pub(crate) async fn rehearse(&self, rpc: &Rpc, from: Address) -> anyhow::Result<()> {
        let request = json!([{ "from": from, "to": self.intent.to, "data": self.intent.data }, "latest"]);
        match rpc.ask(Request::new("eth_call", &request)).await {
            Ok(_) => Ok(()),
            Err(RpcError::Reverted(data)) => bail!("{}: {}", self.intent.what, refusal(&data)),
            Err(error) => Err(error).with_context(|| self.intent.what.clone()),
        }
    }

    /// Checks that the account's calls succeeded: a transaction succeeds even when the operation in it reverts.
    ///
    /// # Errors
    /// When the calls reverted. The error gives the reason.
    pub(crate) fn succeeded(&self, receipt: &TransactionReceipt, known: &Decoder) -> anyhow::Result<()> {
        let mut decoder = OutcomeDecoder::default();
        let logs = receipt.logs().iter().filter(|log| log.address() == self.entry_point);
        let outcome = logs
            .filter_map(|log| decoder.decode(log.topics(), &log.data().data))
            .find(|outcome| outcome.operation == self.hash)
            .context("the receipt holds no result of the operation from the EntryPoint")?;
        let why = match outcome.failure {
            None => return Ok(()),
            Some(OperationFailure::Calls(data) | OperationFailure::Paymaster(data)) => known.revert(&data),
            Some(OperationFailure::NoReason) => "it ran out of gas".to_owned(),
        };
        bail!("{}: the account's calls reverted: {why}", self.intent.what)
    }
}

/// Explains the EntryPoint's error codes.
fn refusal(data: &[u8]) -> String {
    let (reason, inner) =
        match (EntryPointReads::FailedOp::abi_decode(data), EntryPointReads::FailedOpWithRevert::abi_decode(data)) {
            (Ok(failed), _) => (failed.reason, Bytes::new()),
            (_, Ok(failed)) => (failed.reason, failed.inner),
            _ => return format!("the EntryPoint refuses the operation: {}", Decoder::default().revert(data)),
        };
    let meaning = match reason.get(..4) {
        Some("AA20") => "there is no account at that address; is it deployed on this chain?",
        Some("AA21") => "the account cannot pay for its gas; give it a deposit with `--deposit AMOUNT`",
        Some("AA23") => {
            "the account does not accept a signature of this kind; is it a DittoAccount, or one whose ECDSA owner signs? Others make \
             the calls with their own wallet: `--unsigned FILE` writes them"
        }
        Some("AA24") => "this is not the key of the account's owner",
        Some("AA25") => "another operation of the account used the nonce; try again",
        _ => "see EIP-4337 for what the code means",
    };
    let inner = if inner.is_empty() { String::new() } else { format!(" ({})", Decoder::default().revert(&inner)) };
    format!("the EntryPoint says {reason:?}{inner}: {meaning}")
}

/// Asks a Kernel or Nexus whether this key can sign its operations.
pub(crate) async fn try_key(
    wallet: &mut Wallet,
    rpc: &Rpc,
    key: Option<&PrivateKeySigner>,
    block: B256,
) -> anyhow::Result<()> {
    if let (Maker::Kernel | Maker::Nexus, Some(key), Some(entry_point)) = (wallet.maker, key, wallet.entry_point) {
        wallet.accepts_key = lane_for(rpc, (wallet.address, entry_point), key, block).await?.is_some();
    }
    Ok(())
}

#[cfg(test)]
mod fork_tests;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn entry_point_error_codes_are_explained() {
        let failed =
            |reason: &str| EntryPointReads::FailedOp { opIndex: U256::ZERO, reason: reason.into() }.abi_encode();
        assert!(refusal(&failed("AA24 signature error")).contains("owner"));
        assert!(refusal(&failed("AA21 didn't pay prefund")).contains("--deposit"));
        let inner = EntryPointReads::FailedOpWithRevert {
            opIndex: U256::ZERO,
            reason: "AA23 reverted".into(),
            inner: vec![1, 2].into(),
        };
        assert!(refusal(&inner.abi_encode()).contains("0x0102"));
        assert!(refusal(&[]).contains("refuses"));
        assert!(refusal(&failed("ä")).contains("EIP-4337"), "the message has no code");
    }
}
