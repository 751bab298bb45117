//! Installs validators in ERC-7579 accounts.

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::{SolCall, SolValue};
use ditto_chain::bindings::validator_module::DittoValidatorModule::isInitializedCall;
use ditto_chain::{RpcError, at};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::account::executeCall;

use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::chain::wallet::{Maker, Wallet};

/// The module type of validators.
const VALIDATOR: U256 = U256::ONE;

alloy::sol! {
    function installModule(uint256 kind, address module, bytes data) external;
    function isModuleInstalled(uint256 kind, address module, bytes context) external view returns (bool);
}

/// The account's call to itself that installs a validator.
pub(crate) fn install(module: Address, data: Bytes) -> Vec<u8> {
    installModuleCall { kind: VALIDATOR, module, data }.abi_encode()
}

/// The same for the network's module, with the data that this kind of account expects.
pub(crate) fn installation(network: &Network, account: Address, wallet: &Wallet) -> Call {
    let data = if wallet.maker == Maker::Kernel { kernel_install_data() } else { Bytes::new() };
    Call { to: account.into(), value: [0; 32], data: install(network.contracts.validator_module, data) }
}

/// Kernel's installation data: no hook, no data for validator and hook, and the function that the validator may use.
fn kernel_install_data() -> Bytes {
    let rest = (Bytes::new(), Bytes::new(), Bytes::from(executeCall::SELECTOR)).abi_encode_params();
    [Address::ZERO.as_slice(), &rest].concat().into()
}

/// The call that asks an account whether it has the network's module.
pub(crate) fn is_installed_call(network: &Network) -> isModuleInstalledCall {
    isModuleInstalledCall { kind: VALIDATOR, module: network.contracts.validator_module, context: Bytes::new() }
}

/// Whether the account's present code has the network's module.
pub(crate) async fn is_installed(network: &Network, account: Address) -> Result<bool, RpcError> {
    Ok(optional(network.rpc.call(account, &is_installed_call(network), network.block.hash).await)?.unwrap_or(false))
}

/// Whether the module records the account as installed. That outlasts a change of the account's code, and so do the
/// sessions.
pub(crate) async fn is_initialized(network: &Network, account: Address) -> Result<bool, RpcError> {
    network.rpc.call(network.contracts.validator_module, &isInitializedCall { account }, network.block.hash).await
}

pub(crate) async fn storage(network: &Network, account: Address, slot: U256) -> Result<U256, RpcError> {
    network.rpc.storage(account, slot, at(network.block.hash)).await
}

/// The creation code of DittoAccount, for addresses that have no code to install a validator in.
pub(crate) fn account_code(entry_point: Address) -> anyhow::Result<Vec<u8>> {
    #[derive(serde::Deserialize)]
    struct Artifact {
        bytecode: Bytes,
    }
    let artifact: Artifact = serde_json::from_str(include_str!("../../../../abi/DittoAccount.json"))?;
    Ok([&artifact.bytecode[..], entry_point.into_word().as_slice()].concat())
}
