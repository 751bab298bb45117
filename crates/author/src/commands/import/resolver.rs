//! `workflow import resolver ADDRESS`: creates a workflow that replaces a Gelato task, for unchanged contracts.
//!
//! The resolver decides whether there is something to do, and returns the data of the call. A target that accepts only
//! its creator's dedicated proxy is called through that proxy, which also obeys its owner.

use alloy::dyn_abi::JsonAbiExt;
use alloy::json_abi::Function;
use alloy::primitives::{Address, Bytes, hex};
use anyhow::{bail, ensure};
use clap::Args;
use ditto_config::address::parse_address;
use ditto_host::terminal::hanging;
use serde_json::json;

use crate::commands::import::destination::{Destination, directory_in, keep_if_valid};
use crate::commands::import::endpoint::Endpoint;
use crate::commands::import::fee_cap::FeeCap;
use crate::commands::placeholders::quoted;
use crate::commands::scaffold::{self, Network};
use crate::model::manifest::function;
use crate::system::println;

const SCRIPT: &str = include_str!("../template/resolver.ts");
const TABLE: &str = include_str!("../template/resolver.toml");
/// The function of Gelato's `OpsProxy` that forwards one call.
const EXECUTE_CALL: &str = "executeCall(address target, bytes data, uint256 value)";
/// The name that Gelato's interface and examples use.
const CHECKER: &str = "checker()";

alloy::sol! {
    function owner() external view returns (address);
}

#[derive(Args)]
pub(crate) struct ResolverFlags {
    /// The contract whose checker returns `(bool canExec, bytes execPayload)`
    #[arg(value_parser = parse_address)]
    resolver: Address,
    /// The resolver's function. Default: "checker()"
    #[arg(long, value_name = "SIGNATURE", value_parser = signature)]
    checker: Option<Function>,
    /// For a checker with arguments: the whole encoded call, with its selector
    #[arg(long, value_name = "HEX")]
    checker_data: Option<Bytes>,
    /// The contract that the task calls
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    target: Address,
    /// The target's function that the payload calls, such as "increase(uint256)"
    #[arg(long, value_name = "SIGNATURE", value_parser = signature)]
    function: Function,
    /// Call through this proxy of Gelato's (`dedicatedMsgSender`), which the account must own
    #[arg(long, value_name = "ADDRESS", value_parser = parse_address)]
    proxy: Option<Address>,
    #[command(flatten)]
    fee_cap: FeeCap,
}

fn signature(text: &str) -> Result<Function, &'static str> {
    function(text).ok_or("write a function with its parameters' types, such as \"increase(uint256)\"")
}

pub(super) async fn run(flags: &ResolverFlags, destination: &Destination) -> anyhow::Result<()> {
    let ResolverFlags { resolver, target, proxy, .. } = *flags;
    ensure!(proxy != Some(target), "`--target` is the proxy: name the contract that the proxy calls");
    let checker_data = checker_data(flags)?;
    let network = destination.network()?;
    let warnings = check_contracts(flags, &network, destination).await?;
    let called = flags.function.signature();
    let entry = match proxy {
        Some(proxy) => format!(
            "target = \"{proxy}\"\ncall = \"{EXECUTE_CALL}\"\n# The chain limits what the proxy forwards.\n\
             where.target = \"{target}\"\nwhere.data = {{ call = {} }}\nwhere.value = 0",
            quoted(&called)
        ),
        None => format!("target = \"{target}\"\ncall = {}", quoted(&called)),
    };
    let values = [
        ("RESOLVER", resolver.to_string()),
        ("CHECKERDATA", checker_data.to_string()),
        ("CALLED", target.to_string()),
        ("PROXY", proxy.map_or_default(|proxy| format!("proxy = \"{proxy}\"\n"))),
        ("FEECAP", flags.fee_cap.line()),
        ("ENTRY", entry),
    ];
    let script = SCRIPT.replace("\"@FUNCTION@\"", &json!(format!("function {called}")).to_string());
    let directory = directory_in(&destination.out, &format!("resolver-{}", hex::encode(&resolver[..4])));
    scaffold::make(&directory, &network, destination.account, &script, TABLE, &values)?;
    keep_if_valid(&directory)?;
    let through = proxy.map_or_default(|proxy| format!(" through {proxy}"));
    let does = format!("it asks {resolver}, and calls {called} of {target}{through} when that says so");
    let note = flags.fee_cap.note();
    let fields = json!({ "resolver": resolver, "target": target, "proxy": proxy, "notes": note.as_slice() });
    destination.report(&directory, &does, fields, &warnings);
    if !destination.json
        && let Some(note) = note
    {
        println!("\n{}", hanging(note, 0));
    }
    Ok(())
}

/// The call that asks the resolver.
fn checker_data(flags: &ResolverFlags) -> anyhow::Result<Bytes> {
    match (&flags.checker, &flags.checker_data) {
        (None, None) => Ok(Bytes::copy_from_slice(&alloy::primitives::keccak256(CHECKER)[..4])),
        (Some(checker), None) if checker.inputs.is_empty() => Ok(checker.selector().into()),
        (Some(checker), None) => {
            bail!("{} has arguments: pass the whole encoded call as `--checker-data`", checker.signature())
        }
        (None, Some(data)) => {
            ensure!(data.len() >= 4, "`--checker-data` is the whole encoded call, which begins with a selector");
            Ok(data.clone())
        }
        (Some(checker), Some(data)) => {
            let arguments = data.strip_prefix(checker.selector().as_slice());
            ensure!(
                arguments.is_some_and(|arguments| checker.abi_decode_input(arguments).is_ok()),
                "`--checker-data` is not a call of {}: pass its selector {} and all its arguments",
                checker.signature(),
                checker.selector()
            );
            Ok(data.clone())
        }
    }
}

/// Refuses addresses without a contract, and returns warnings.
async fn check_contracts(
    flags: &ResolverFlags,
    network: &Network,
    destination: &Destination,
) -> anyhow::Result<Vec<String>> {
    let unchecked = |error: anyhow::Error| Ok(vec![format!("the contracts were not checked: {error:#}")]);
    let endpoint = match Endpoint::new(network, &destination.rpc) {
        Ok(endpoint) => endpoint,
        Err(error) => return unchecked(error),
    };
    for contract in [flags.resolver, flags.target].into_iter().chain(flags.proxy) {
        match endpoint.code(contract).await {
            Ok(code) => ensure!(!code.is_empty(), "there is no contract at {contract} on chain {}", network.target),
            Err(error) => return unchecked(error),
        }
    }
    let Some(proxy) = flags.proxy else { return Ok(Vec::new()) };
    Ok(match endpoint.call(proxy, &ownerCall {}).await {
        Ok(owner) if Some(owner) == destination.account => Vec::new(),
        Ok(owner) => vec![format!(
            "the proxy obeys only its owner {owner}, which is not the workflow's account, so every call would revert. \
             Prepare that wallet with `workflow account prepare`, and make it the `account`"
        )],
        Err(error) => vec![format!("the proxy's owner is unknown, so it may not be Gelato's: {error:#}")],
    })
}
