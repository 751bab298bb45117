//! Operations of the account itself: ERC-4337 operations that the owner signs and the publisher submits to the
//! EntryPoint.
//!
//! The owner signs the plain userOpHash with ECDSA. DittoAccount, OpenZeppelin's accounts and Kernel check that under
//! the nonce key zero. A Nexus has the owner's validator in the key. A wallet that delegates to Kernel expects the
//! prefix of EIP-191.
//!
//! Under Glamsterdam, contracts see at most 2^24 gas, and the rest of a transaction's gas is a reservoir for new state
//! (EIP-8037). A large operation therefore has a `callGasLimit` below its need, and takes the rest from the reservoir.

mod outcome;

use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy::signers::SignerSync;
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::{SolCall, SolValue};
use anyhow::Context;
use ditto_chain::bindings::EntryPoint as EntryPointReads;
use ditto_chain::{ContractsConfig, EthCall, LATEST, Rpc, RpcError, StoragePrice};
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::userop::{UserOperation, handleOpsCall};
use ditto_sandbox_api::Call;
use ditto_tx::Fees;
use ditto_tx::sender::{Intent, TRANSACTION_GAS};
use ditto_workflow::policy::account;

use crate::chain::network::Network;
use crate::chain::owners::{self, optional};
use crate::chain::wallet::{Maker, Wallet};
use crate::send::direct::call_from;
use crate::send::gas_limit;

/// Gas for checking the owner's signature; an ECDSA signer takes about 40,000.
const VERIFICATION_GAS: u64 = 150_000;
/// Gas of the bundle that the EntryPoint cannot measure, without the call data.
const PRE_VERIFICATION_GAS: u64 = 60_000;
/// Gas that the EntryPoint itself uses for each operation.
const HANDLING_GAS: u64 = 100_000;
/// The largest margin on an estimate. Larger operations mostly store data, whose gas does not vary.
const MOST_MARGIN: u64 = 3_000_000;

/// The selector of an account's `validateUserOp`.
const VALIDATE: [u8; 4] = [0x19, 0x82, 0x2f, 0x7c];

/// An operation of the account, before it has a nonce and a signature.
pub(crate) struct Draft {
    pub account: Address,
    pub call_data: Bytes,
    /// The gas that the calls need, including the reservoir's part.
    pub call_gas: u64,
    pub fees: Fees,
}

/// How an account accepts a key's signature.
#[derive(Clone, Copy, Default)]
struct SignatureScheme {
    /// The nonce key: a validator's address, or zero.
    lane: Address,
    /// Whether the hash gets the prefix of EIP-191 before it is signed.
    is_prefixed: bool,
}

/// A signed operation.
pub(crate) struct Signed {
    /// The transaction that submits it to the EntryPoint.
    pub intent: Intent,
    /// Gas limit of that transaction.
    pub gas: u64,
    hash: B256,
    storage: StoragePrice,
}

/// Bytes of the transaction that submits an operation, besides its call data.
const SUBMISSION_BYTES: u64 = 1_000;

/// Validation may create the nonce and the deposit, so its gas follows the price of storage.
fn verification_gas(storage: StoragePrice) -> u64 {
    storage.validation_gas(VERIFICATION_GAS, true)
}

/// The part of the calls' gas that comes from the reservoir. The EntryPoint cannot charge the account for it.
pub(crate) fn reservoir_gas(storage: StoragePrice, call_gas: u64) -> u64 {
    call_gas - storage.most_call_gas(call_gas)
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
    let reservoir = reservoir_gas(storage, call_gas);
    if reservoir > 0 {
        // Validation draws on the reservoir first.
        return reservoir.saturating_add(TRANSACTION_GAS + verification_gas(storage));
    }
    let inner = call_gas + verification_gas(storage) + HANDLING_GAS;
    inner + inner / 32 + 21_000 + data_gas
}

/// Call data for the account itself.
#[must_use]
pub(crate) fn call_data(calls: &[Call]) -> Bytes {
    account::execute(calls)
}

/// Estimates the gas that the account's calls take, and adds a margin of up to a quarter.
///
/// # Errors
/// When the calls would fail.
pub(crate) async fn estimate(
    rpc: &Rpc,
    contracts: &ContractsConfig,
    account: Address,
    data: &Bytes,
) -> Result<u64, RpcError> {
    let gas = rpc.estimate_gas(&EthCall::new(account, data.clone()).sent_by(contracts.entry_point), None).await?;
    Ok(gas.saturating_add(MOST_MARGIN.min(gas / 4)))
}

/// Signs an operation. Its fee goes to `submitter`.
///
/// # Errors
/// When the endpoint does not respond.
pub(crate) async fn sign(
    network: &Network,
    draft: Draft,
    owner: &PrivateKeySigner,
    submitter: Address,
    what: String,
) -> anyhow::Result<Signed> {
    let rpc = &network.rpc;
    let entry_point = network.contracts.entry_point;
    let call_gas = draft.call_gas;
    // If no scheme accepts the key, the EntryPoint's refusal explains it.
    let scheme = find_scheme(rpc, draft.account, entry_point, owner, network.block.hash).await?.unwrap_or_default();
    let operation = unsigned(network, draft, scheme.lane).await?;
    let signature = signature(owner, operation.hash(entry_point, rpc.chain()), scheme.is_prefixed)?;
    let mut signed = with_signature(network, &operation, call_gas, signature, submitter, what);
    if signed.gas > TRANSACTION_GAS {
        // The rehearsal shows whether this takes more than the margin.
        signed.gas = signed.gas.min(gas_limit::block_room(rpc).await?);
    }
    Ok(signed)
}

fn signature(key: &PrivateKeySigner, hash: B256, is_prefixed: bool) -> anyhow::Result<Bytes> {
    let hash = if is_prefixed { alloy::primitives::eip191_hash_message(hash) } else { hash };
    Ok(key.sign_hash_sync(&hash).context("the owner's key does not sign")?.as_bytes().into())
}

/// Tries each scheme against the account's `validateUserOp`. `None` if it accepts this key in none.
async fn find_scheme(
    rpc: &Rpc,
    account: Address,
    entry_point: Address,
    key: &PrivateKeySigner,
    block: B256,
) -> anyhow::Result<Option<SignatureScheme>> {
    // This is the hash of no operation, so the endpoint can do nothing with the signature.
    let hash = keccak256("Ditto: does this key own the account?");
    let lanes = [Address::ZERO].into_iter().chain(owners::validators(rpc, block, account).await?);
    for lane in lanes {
        for is_prefixed in [false, true] {
            let nonce = U256::from_be_slice(lane.as_slice()) << 64;
            let free = Fees { max: 0, priority: 0 };
            let data = account::executeCall::SELECTOR.to_vec().into();
            let trial = build(account, nonce, data, 0, 0, free).signed(signature(key, hash, is_prefixed)?);
            let data = Bytes::from([&VALIDATE[..], &(trial, hash, U256::ZERO).abi_encode_params()].concat());
            let answer = optional(call_from(rpc, entry_point, account, &data, block).await)?;
            // The first 12 bytes of the answer are a period of validity.
            if answer.is_some_and(|answer| answer.get(12..) == Some(&[0_u8; 20][..])) {
                return Ok(Some(SignatureScheme { lane, is_prefixed }));
            }
        }
    }
    Ok(None)
}

/// The account's next operation under a nonce key of its owner.
pub(crate) async fn unsigned(network: &Network, draft: Draft, lane: Address) -> anyhow::Result<UserOperation> {
    let Draft { account, call_data, call_gas, fees } = draft;
    let next =
        EntryPointReads::getNonceCall { sender: account, key: alloy::primitives::Uint::from_be_slice(lane.as_slice()) };
    let nonce = network.rpc.view(network.contracts.entry_point, &next, LATEST).await;
    let nonce = nonce.context("cannot fetch the nonce from the EntryPoint")?;
    let storage = network.block.rules.storage;
    Ok(build(account, nonce, call_data, verification_gas(storage), storage.most_call_gas(call_gas), fees))
}

fn build(
    sender: Address,
    nonce: U256,
    call_data: Bytes,
    verification_gas: u64,
    call_gas: u64,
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

/// The submission of an operation with its owner's signature. `call_gas` includes the reservoir's part.
pub(crate) fn with_signature(
    network: &Network,
    operation: &UserOperation,
    call_gas: u64,
    signature: Bytes,
    submitter: Address,
    what: String,
) -> Signed {
    let entry_point = network.contracts.entry_point;
    let call = handleOpsCall { ops: vec![operation.signed(signature)], beneficiary: submitter };
    let intent = Intent { what, to: entry_point, value: U256::ZERO, data: call.abi_encode().into() };
    let storage = network.block.rules.storage;
    let gas = with_handling(storage, call_gas, NetworkConfig::calldata_gas(&intent.data));
    Signed { intent, gas, hash: operation.hash(entry_point, network.rpc.chain()), storage }
}

/// Asks a Kernel or Nexus whether this key can sign its operations.
pub(crate) async fn try_key(
    wallet: &mut Wallet,
    rpc: &Rpc,
    key: Option<&PrivateKeySigner>,
    block: B256,
) -> anyhow::Result<()> {
    if matches!(wallet.maker, Maker::Kernel | Maker::Nexus)
        && let Some(key) = key
        && let Some(entry_point) = wallet.entry_point
    {
        wallet.accepts_key = find_scheme(rpc, wallet.address, entry_point, key, block).await?.is_some();
    }
    Ok(())
}

#[cfg(test)]
mod fork_tests;
#[cfg(test)]
mod tests;
