//! `workflow curated`: shows the versions that a curator has announced, and what each of them may do.

use std::str::FromStr;

use alloy::primitives::{Address, B256};
use anyhow::{Context, bail};
use clap::Args;
use ditto_config::address::parse_address;
use ditto_host::Untrusted;
use ditto_host::terminal::{BOLD, DIM, WARNING};
use ditto_workflow::policy;
use serde_json::json;

use crate::chain::curators::{name, versions};
use crate::chain::locate::NetworkFlags;
use crate::chain::{following, run_report};
use crate::model::decoder::Decoder;
use crate::model::units::date;
use crate::send::permits;
use crate::system::println;

#[derive(Args)]
pub(crate) struct CuratedOptions {
    /// The curator's address and the name, as in 0x…/vault
    #[arg(value_name = "CURATOR/NAME")]
    pub publication: Publication,
    /// Print the code and the permitted calls of this version
    #[arg(long, value_name = "NUMBER")]
    pub version: Option<u64>,
    #[command(flatten)]
    pub network: NetworkFlags,
    /// Print everything as JSON
    #[arg(long)]
    pub json: bool,
}

/// `CURATOR/NAME`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Publication {
    curator: Address,
    name: B256,
    text: String,
}

impl FromStr for Publication {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts = text.split_once('/').and_then(|(curator, named)| Some((curator, name(named)?)));
        let (curator, name) = parts.ok_or("write the curator's address, a slash and the name: 0x…/vault")?;
        let curator = parse_address(curator).map_err(|error| format!("the curator: {error}"))?;
        Ok(Self { curator, name, text: text.to_owned() })
    }
}

/// Prints the versions, or one of them.
///
/// # Errors
/// When there is none, or the endpoint does not respond.
pub(crate) async fn run(options: &CuratedOptions) -> anyhow::Result<()> {
    let Publication { curator, name, text } = &options.publication;
    let network = options.network.open().await?;
    let rpc = &network.rpc;
    let registry = network.contracts.registry;
    let block = &network.block;
    let versions = versions(rpc, registry, *curator, *name, block).await?;
    if versions.is_empty() {
        bail!("{curator} has announced nothing under this name on this network");
    }
    let Some(number) = options.version else {
        let listed: Vec<_> = (1_u64..)
            .zip(&versions)
            .map(|(number, version)| {
                json!({
                    "version": number, "announced_at": version.announcedAt, "code_hash": version.codeHash,
                    "policy_hash": version.policyHash,
                    "withdrawn_at": (version.withdrawnAt != 0).then_some(version.withdrawnAt),
                })
            })
            .collect();
        if options.json {
            println!("{}", serde_json::to_string_pretty(&json!({ "curator": curator, "versions": listed }))?);
            return Ok(());
        }
        println!("{BOLD}{text}{BOLD:#}");
        for (number, version) in (1_u64..).zip(&versions) {
            let at = date(version.announcedAt);
            let withdrawn = match version.withdrawnAt {
                0 => String::new(),
                at => format!("  {WARNING}withdrawn {}{WARNING:#}", date(at)),
            };
            println!("  {number:>3}  announced {at}{withdrawn}");
            println!("       {DIM}code {}, policy {}{DIM:#}", version.codeHash, version.policyHash);
        }
        println!("\n{DIM}`--version NUMBER` shows what a version does{DIM:#}");
        return Ok(());
    };
    let version = number.checked_sub(1).and_then(|at| versions.get(usize::try_from(at).ok()?));
    let version =
        version.with_context(|| format!("there is no version {number}; the last one is {}", versions.len()))?;
    let code = following::content(rpc, registry, block, version.codeHash).await?;
    let allowed = policy::read(&following::content(rpc, registry, block, version.policyHash).await?)?;
    let mut decoder = Decoder::standard();
    let (script, declared) = crate::model::restored::text_or_calls(&code)?;
    decoder.learn_code(&script);
    let permitted: Vec<String> =
        crate::model::restored::policy(&allowed).allow.iter().map(|allow| permits::allowed(allow, &decoder)).collect();
    let calls = declared.map(|declared| run_report::of_calls(&declared.calls, &decoder));
    if options.json {
        let output = json!({ "version": number, "code": script, "calls": calls, "permits": permitted });
        println!("{}", serde_json::to_string_pretty(&output)?);
        return Ok(());
    }
    println!("{BOLD}{text}, version {number}, permits{BOLD:#}");
    for call in &permitted {
        println!("  {call}");
    }
    println!("\n{BOLD}and does{BOLD:#}");
    for call in calls.iter().flatten() {
        println!("  {}", crate::chain::run_report::in_words(call));
    }
    for line in script.lines() {
        println!("{}", Untrusted(line).multiline());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_publication_is_an_address_and_a_name() {
        let address = Address::repeat_byte(7);
        let read: Result<Publication, _> = format!("{address}/usdc vault").parse();
        assert!(read.is_ok_and(|read| read.curator == address && Some(read.name) == name("usdc vault")));
        for wrong in ["vault", "0x07/vault", &format!("{address}/"), &format!("{address}/{}", "a".repeat(33))] {
            assert!(wrong.parse::<Publication>().is_err(), "{wrong}");
        }
    }
}
