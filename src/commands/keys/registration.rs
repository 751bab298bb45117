//! Prints the call with which a controller registers this operator at OBLS.

use alloy::primitives::{Address, Bytes};
use alloy::sol_types::SolCall;
use anyhow::Context;
use clap::Args;
use ditto_config::address::parse_address;
use serde_json::json;

use crate::config::OperatorConfig;
use crate::keyring::Keys;
use crate::membership::registration;

#[derive(Args)]
pub struct RegistrationOptions {
    /// The controller's address: of an ECDSA key or a Safe. The proof of possession names it, and OBLS accepts the
    /// call from no other sender.
    #[arg(long, value_parser = parse_address)]
    pub controller: Address,
    /// Print JSON.
    #[arg(long)]
    pub json: bool,
}

pub(super) fn print(options: &RegistrationOptions, config: &OperatorConfig) -> anyhow::Result<()> {
    let keys = Keys::open(config)?;
    let contracts = config.contracts().context("the target chain names no contracts")?;
    let chain = config.network.target_chain;
    let signer = keys.signer.address();
    let call = registration(&keys.consensus, signer, options.controller, chain, contracts.obls);
    let data = Bytes::from(call.abi_encode());
    if options.json {
        let report =
            json!({ "chain": chain, "from": options.controller, "to": contracts.obls, "value": "0", "data": data });
        println!("{}", serde_json::to_string_pretty(&report)?);
        return Ok(());
    }
    println!("On chain {chain}, from the controller:\n");
    println!("  from   {}\n  to     {}   (OBLS)\n  value  0\n  data   {data}\n", options.controller, contracts.obls);
    println!(
        "It registers the signer {signer} and the configured consensus key, which it proves to have. Anybody may see",
    );
    println!("this; only the controller can send it. Then wait for voting power and for the next operator set:");
    println!("`ditto-operator doctor` shows the progress.");
    Ok(())
}
