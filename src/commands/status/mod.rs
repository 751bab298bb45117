//! `ditto-operator status`: shows an operator's registration, its signer's balance and its earnings. Reads the chain,
//! so it works on any machine, and also queries a running local operator.

mod consensus;
mod vaults;

use std::net::SocketAddr;

use alloy::primitives::{Address, U256};
use anstream::println;
use anyhow::anyhow;
use clap::Args;
use ditto_chain::{Rpc, Stall, stall};
use ditto_config::address::parse_address;
use ditto_host::Untrusted;
use ditto_host::terminal::{BOLD, DIM, GOOD, WARNING, hanging, with_causes};
use ditto_service::doctor::ports;
use ditto_service::exact_ether;
use ditto_telemetry::STARTING;
use ditto_telemetry::status::Status;
use serde_json::{Value, json};

use super::doctor::membership::{NOT_RUNNING, START};
use super::executor::{ExecutorTarget, Settings, settings};
use super::source::Source;
use crate::config::OperatorConfig;
use crate::transactions::block_on;

/// The hint for when the chain cannot be read.
const OFFLINE_HINT: &str = "`ditto-operator top` shows a running operator, `ditto-operator doctor` what is wrong";

/// Options of `status`.
#[derive(Args)]
pub struct StatusOptions {
    /// The delegated signer's address. Default: the address of the configured key (`keys.signer`).
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    pub address: Option<Address>,
    /// Print JSON.
    #[arg(long)]
    pub json: bool,
}

/// Prints the state of the operator, as tables or as JSON: its part in the consensus, and in running vaults' workflows.
///
/// # Errors
/// When the configuration or the key cannot be read, or the node does not answer.
pub fn act(source: &Source, options: &StatusOptions) -> anyhow::Result<()> {
    show(source, options).map_err(|error| anyhow!("{}. {OFFLINE_HINT}", with_causes(&error).trim_end_matches('.')))
}

fn show(source: &Source, options: &StatusOptions) -> anyhow::Result<()> {
    let (config, executor_target, Settings { keys, telemetry, executor, .. }) = match source.entry_point()? {
        // With the address of a DittoEntryPoint, there is no consensus part.
        Some(target) => (None, Some(target), settings(source.overrides())?),
        None => {
            let config = source.load()?;
            let target = ExecutorTarget::of(&config);
            let OperatorConfig { keys, telemetry, executor, .. } = config.clone();
            (Some(config), target, Settings { state_dir: None, keys, telemetry, executor })
        }
    };
    let listen_address = telemetry.listen;
    let address = match options.address {
        Some(address) => address,
        None => keys.open_signer()?.address(),
    };
    block_on(async {
        let running = ports::answers("ditto-operator", listen_address).await;
        let mut report = json!({ "running": running.as_ref().map(|status| json!({ "ready": status.ready, "checks": status.checks })) });
        let mut add = |more: Value| {
            if let (Value::Object(report), Value::Object(more)) = (&mut report, more) {
                report.extend(more);
            }
        };
        if !options.json {
            print_process(listen_address, running.as_ref());
        }
        let target = config.as_ref().and_then(|config| config.chains.get_key_value(&config.network.target_chain));
        let (chain, endpoints) = match (&executor_target, target) {
            (Some(executor_target), _) => (executor_target.chain, &executor_target.endpoints),
            (None, Some((chain, endpoints))) => (*chain, endpoints),
            (None, None) => anyhow::bail!("the target chain has no table"),
        };
        let still = stall(&Rpc::new(chain, endpoints)?).await;
        if let Some(still) = still {
            add(json!({ "no_block_since": still.since }));
            if !options.json {
                print_stalled(chain, &still);
            }
        }
        let mut wrong_signer = false;
        if let Some(config) = &config {
            let standing = consensus::ConsensusStatus::read(config, address, options.address.is_none()).await?;
            wrong_signer = standing.has_wrong_signer();
            if options.json {
                add(json!({ "consensus": standing.as_json() }));
            } else {
                standing.print();
                // The local process is irrelevant for another operator's address.
                if options.address.is_none()
                    && standing.has_power()
                    && running.is_none()
                    && ports::is_free(listen_address)
                {
                    println!("{WARNING}not running{WARNING:#}: {}\n", hanging(&format!("{NOT_RUNNING}. {START}"), 2));
                }
            }
        }
        // For a wrong signer, this section could only advise registering it.
        if let Some(executor_target) = &executor_target
            && (options.json || !wrong_signer)
        {
            let vaults_status = vaults::VaultsStatus::read(
                executor_target,
                address,
                &executor,
                running.and_then(|status| status.executor),
                still,
            )
            .await?;
            if options.json {
                add(vaults_status.as_json());
            } else {
                vaults_status.print();
            }
        }
        if options.json {
            println!("{}", serde_json::to_string_pretty(&report)?);
        }
        Ok(())
    })
}

/// Warns that the chain has stalled, so the rest of the output is stale.
fn print_stalled(chain: u64, still: &Stall) {
    let message = format!(
        "chain {chain} has had {still}. What follows is as of block {}; `ditto-operator doctor` says what to do",
        still.newest
    );
    println!("{WARNING}frozen{WARNING:#}: {}\n", hanging(&message, 2));
}

/// Prints whether an operator runs on this machine, and why it is not ready.
fn print_process(listen_address: SocketAddr, running: Option<&Status>) {
    let Some(status) = running else {
        let held = if ports::is_free(listen_address) {
            ""
        } else {
            ", but a process listens there: `ditto-operator doctor` says more"
        };
        println!("{BOLD}Operator{BOLD:#}  {DIM}none answers at {listen_address}{held}{DIM:#}\n");
        return;
    };
    let ready = if status.ready { format!("{GOOD}ready{GOOD:#}") } else { format!("{WARNING}not ready{WARNING:#}") };
    println!("{BOLD}Operator{BOLD:#}  {ready}  {DIM}at {listen_address}{DIM:#}");
    let reasons = || status.checks.iter().filter_map(|(name, check)| Some((name, check.reason.as_ref()?)));
    let are_all_starting = reasons().all(|(_, reason)| reason == STARTING);
    for (name, reason) in reasons() {
        // Checks that are merely starting would hide the real problems.
        if are_all_starting || reason != STARTING {
            println!("  {WARNING}{name}{WARNING:#}: {}", Untrusted(reason));
        }
    }
    println!();
}

/// Formats an amount with its unit.
fn ether(wei: U256) -> String {
    format!("{} ether", exact_ether(wei))
}

/// Prints a row of a table.
fn row(name: &str, value: &str, more: &str) {
    println!("  {name:<12} {value:<44} {DIM}{more}{DIM:#}");
}

/// Prints a row for a state that should be `true`, with the hint `otherwise` if it is not.
fn flag_row(name: &str, value: bool, otherwise: &str) {
    if value {
        println!("  {name:<12} {GOOD}yes{GOOD:#}");
    } else {
        println!("  {name:<12} {WARNING}no{WARNING:#}{}  {DIM}{otherwise}{DIM:#}", " ".repeat(41));
    }
}
