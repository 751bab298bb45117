//! Makes a Safe an ERC-7579 account, with the Safe7579 adapter as its module and fallback handler. All steps are plain
//! calls, because the Transaction Builder cannot make a delegatecall.

use alloy::primitives::{Address, Bytes, U256, address, keccak256};
use alloy::sol_types::SolCall;
use anyhow::ensure;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{onUninstallCall, revokeAllSessionsCall};
use ditto_tx::sender::Intent;

use crate::chain::network::Network;
use crate::chain::owners::optional;
use crate::chain::wallet::accountIdCall;
use crate::send::direct::call_from;
use crate::send::modules::{self, storage};

/// Rhinestone's deployment of Safe7579 1.0, at the same address on all chains.
pub(crate) const ADAPTER: Address = address!("7579EE8307284F293B1927136486880611F20002");

alloy::sol! {
    struct Module { address module; bytes data; }
    struct Registry { address registry; address[] attesters; uint8 threshold; }
    function initializeAccount(Module[] validators, Module[] executors, Module[] fallbacks, Module[] hooks, Registry registry);
    struct TypedModule { address module; bytes data; uint256 moduleType; }
    /// In version 2, which still reports 1.0.0.
    function initializeAccount(TypedModule[] modules, Registry registry);
    function VERSION() external view returns (string);
    function isModuleEnabled(address module) external view returns (bool);
    function enableModule(address module);
    function setFallbackHandler(address handler);
    /// Safe's usual fallback handler has this.
    function getMessageHash(bytes message) external view returns (bytes32);
    /// Safe's module for ERC-4337 extends that handler.
    function SUPPORTED_ENTRYPOINT() external view returns (address);
}

/// The calls that the Safe still has to make, and warnings about their consequences. `replace` allows replacing a
/// custom fallback handler.
pub(crate) async fn plan(
    network: &Network,
    safe: Address,
    adapter: Address,
    replace: bool,
) -> anyhow::Result<(Vec<Intent>, Vec<String>)> {
    let rpc = &network.rpc;
    let block = network.block.hash;
    let module = network.contracts.validator_module;
    let version = optional(rpc.call(safe, &VERSIONCall {}, block).await)?.unwrap_or_default();
    ensure!(
        reports_senders(&version),
        "--account: this Safe has version {version:?}. Before 1.3.0, the adapter would let anybody control it: upgrade it first"
    );
    let handler_slot = keccak256("fallback_manager.handler.address");
    let handler = Address::from_word(storage(network, safe, handler_slot.into()).await?.into());
    let adapter = if is_adapter(network, handler).await? { handler } else { adapter };
    ensure!(
        is_adapter(network, adapter).await?,
        "--adapter: there is no Safe7579 at {adapter} on chain {}. Name the address of its deployment on this chain",
        rpc.chain()
    );
    let mut steps = Vec::new();
    let mut warnings = Vec::new();
    let mut add = |what: &str, to, data: Vec<u8>| {
        steps.push(Intent { what: what.to_owned(), to, value: U256::ZERO, data: data.into() });
    };
    // The adapter expects the Safe to append the sender.
    let ask = async |data: &[u8]| {
        optional(call_from(rpc, safe, adapter, &[data, safe.as_slice()].concat().into(), block).await)
    };
    let is_enabled = rpc.call(safe, &isModuleEnabledCall { module: adapter }, block).await?;
    let is_installed =
        ask(&modules::is_installed_call(network).abi_encode()).await?.is_some_and(|answer| answer.last() == Some(&1));
    if is_installed && (!is_enabled || handler != adapter) {
        add("end the sessions of an earlier installation", module, revokeAllSessionsCall {}.abi_encode());
    } else if !is_installed && modules::is_initialized(network, safe).await? {
        add("end an installation in another adapter", module, onUninstallCall::new((Bytes::new(),)).abi_encode());
    }
    if !is_enabled {
        add(
            &format!("enable the Safe7579 adapter {adapter} as a module"),
            safe,
            enableModuleCall { module: adapter }.abi_encode(),
        );
        warnings.push("a module has full control of the Safe, and a transaction guard does not check it: compare the adapter's address with Rhinestone's documentation".to_owned());
    }
    if handler != adapter {
        ensure!(
            replace || handler.is_zero() || has_usual_handler(network, safe).await?,
            "the adapter must replace the Safe's custom fallback handler {handler}, and what relies on that one stops working. \
             `--replace` accepts this; `workflow account new --owner {safe}` leaves the Safe as it is"
        );
        add("make the adapter the fallback handler", safe, setFallbackHandlerCall { handler: adapter }.abi_encode());
        warnings.push(format!(
            "the adapter expects signed messages (ERC-1271) in another format, so the Safe's logins, permits and off-chain \
             orders may fail. `workflow account new --owner {safe}` leaves the Safe as it is"
        ));
    }
    if !is_installed {
        let registry = Registry { registry: Address::ZERO, attesters: Vec::new(), threshold: 0 };
        let mut initialize =
            initializeAccount_0Call::new((vec![], vec![], vec![], vec![], registry.clone())).abi_encode();
        if ask(&initialize).await?.is_none() {
            initialize = initializeAccount_1Call::new((vec![], registry)).abi_encode();
        }
        if ask(&initialize).await?.is_some() {
            add("initialize the adapter", safe, initialize);
        } else {
            ensure!(
                handler == adapter || adapter == ADAPTER,
                "--adapter: {adapter} cannot be initialized; name a Safe7579 1.0 or 2.0"
            );
        }
        add(&format!("install the DittoValidatorModule {module}"), safe, modules::install(module, Bytes::new()));
    }
    Ok((steps, warnings))
}

/// Whether a Safe of this version appends the sender to calls of its fallback handler, on which the adapter relies.
fn reports_senders(version: &str) -> bool {
    let numbers: Vec<u32> = version.split('.').map_while(|number| number.parse().ok()).collect();
    numbers[..] >= [1, 3][..]
}

async fn is_adapter(network: &Network, contract: Address) -> anyhow::Result<bool> {
    let id = optional(network.rpc.call(contract, &accountIdCall {}, network.block.hash).await)?;
    Ok(id.is_some_and(|id| id.starts_with("rhinestone.safe7579.")))
}

async fn has_usual_handler(network: &Network, safe: Address) -> anyhow::Result<bool> {
    let rpc = &network.rpc;
    let block = network.block.hash;
    Ok(optional(rpc.call(safe, &getMessageHashCall { message: Bytes::new() }, block).await)?.is_some()
        && optional(rpc.call(safe, &SUPPORTED_ENTRYPOINTCall {}, block).await)?.is_none())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_and_unknown_versions_are_refused() {
        assert_eq!(["1.3.0", "1.4.1", "1.10.0", "2.0.0"].map(reports_senders), [true; 4]);
        assert_eq!(["1.2.0", "1.1.1", "0.9.0", "1", "", "new"].map(reports_senders), [false; 6]);
    }
}
