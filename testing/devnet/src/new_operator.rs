//! Helps a new operator join a devnet that keeps running: addresses, ether, and voting power.

use std::path::Path;

use alloy::signers::local::PrivateKeySigner;

use crate::keys;
use crate::setup::Network;

/// Writes governance's key, if it can give voting power, and prints the commands to run.
///
/// # Errors
/// When the key cannot be written.
pub fn introduce(network: &Network, governance: Option<&PrivateKeySigner>, dir: &Path) -> anyhow::Result<String> {
    let (url, contracts) = (&network.chain.url, &network.contracts);
    let center = contracts.attestation_center;
    let joins = format!("An operator of your own joins with\n\x20 --node-url {url} --contract-addr {center}\n");
    let Some(governance) = governance else {
        return Ok(joins
            + "It only watches, because voting power follows stake here. Without `--move-stake-at` and `--byzantine`, governance can take it in.");
    };
    let key = dir.join("governance.key");
    keys::write(&key, &governance.to_bytes().0)?;
    let key = key.display();
    Ok(format!(
        "{joins}\
         `cast` (node_modules/.bin, or Foundry's) gives its controller and its signer ether, and governance gives it power:\n\
         \x20 cast rpc --rpc-url {url} anvil_setBalance ADDRESS 0x8ac7230489e80000\n\
         \x20 ditto-network power CONTROLLER=1000 --node-url {url} --contract-addr {center} --key {key}"
    ))
}
