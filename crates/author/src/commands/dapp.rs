//! `workflow network`: describes a network for the functions of `@ditto/workflow/actions`.

use anstream::println;
use anyhow::{Context, ensure};
use ditto_workflow::dry_run::with_margin;
use serde_json::json;

use crate::chain::cost;
use crate::chain::network::{NetworkFlags, announced_for};
use crate::commands::account::create::announced_factory;

/// Prints the description. It has no endpoints, because dapps publish it.
pub(crate) async fn describe(flags: &NetworkFlags) -> anyhow::Result<()> {
    let network = flags.open().await?;
    ensure!(network.is_in_second_edition(), "the npm package does not support networks of the first edition");
    let pace =
        network.pace().context("the network's slots are unknown: use `--node-url URL --contract-addr ADDRESS`")?;
    let (contracts, rules) = (network.contracts, network.block.rules);
    let announced = announced_for(&network.rpc, &contracts, &network.block).await.unwrap_or_default();
    let least = cost::operation(&network.block, with_margin(cost::LEAST_CALL_GAS), &[], None);
    let description = json!({
        "chainId": network.rpc.chain(),
        // The released package refuses a number above 3.
        "edition": rules.edition.min(ditto_protocol::network::Edition::Three) as u8 + 1,
        "protocolEdition": rules.edition as u8 + 1,
        "accountFactory": announced_factory(&network).await.ok(),
        "registry": contracts.registry,
        "validatorModule": contracts.validator_module,
        "entryPoint": contracts.entry_point,
        "hook": contracts.hook,
        "firstBlock": network.first_block,
        "genesisSeconds": pace.schedule.genesis_seconds,
        "slotSeconds": pace.schedule.slot_seconds,
        "pinLagSeconds": pace.pin_lag,
        "inFlightSeconds": network.under_way_seconds(),
        "verificationGas": rules.terms.verification_gas,
        "leastGas": least.gas(),
        "priorityFeeWei": rules.terms.priority_fee_wei,
        "chains": announced.chains,
    });
    println!("{description:#}");
    Ok(())
}
