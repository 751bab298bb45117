//! `workflow curate`: publishes a workflow's code and policy under a name of the curator's, or announces the next
//! version.
//!
//! The curator's own address sends all transactions, so its key controls the code that followers run after their notice
//! periods.

use std::path::PathBuf;

use alloy::primitives::{Address, B256, Bytes, U256, keccak256};
use alloy::sol_types::{SolCall, SolValue};
use anyhow::{Context, bail};
use clap::Args;
use ditto_chain::bindings::curators::{self, Curators};
use ditto_chain::bindings::registry::WorkflowRegistry;
use ditto_chain::{Request, Rpc, at};
use ditto_core::terminal::{BOLD, DIM, GOOD, WARNING, hanging};
use ditto_tx::sender::{Intent, Sender};
use serde_json::json;

use crate::chain::block::Block;
use crate::chain::curators::{name, versions};
use crate::chain::nodes::{self, At, RpcFlag};
use crate::commands::sending::confirmed;
use crate::model::decoder::Decoder;
use crate::model::project::Project;
use crate::model::publication;
use crate::model::units::counted;
use crate::send::options::SigningFlags;
use crate::send::owner;
use crate::send::steps::transaction_gas;
use crate::system::{PROGRAM, println};
use crate::trial::ScriptRunner;
use crate::trial::compile::build;
use crate::trial::expected;
use crate::trial::hazards::{self, Severity};

/// The notice period that followers are advised to sign: a week.
const NOTICE: u64 = 604_800;

#[derive(Args)]
pub struct CurateOptions {
    /// The workflow's directory, or its manifest
    #[arg(default_value = ".")]
    pub path: PathBuf,
    /// The name that accounts follow. Default: the workflow's
    #[arg(long)]
    pub name: Option<String>,
    /// File with the curator's key: a keystore or 64 hexadecimal digits, mode 600. Default: the variable OWNER_PRIVATE_KEY
    #[arg(long, value_name = "FILE")]
    pub key: Option<PathBuf>,
    #[command(flatten)]
    pub signing: SigningFlags,
    /// The curator's address, if no key is given
    #[arg(long, value_name = "ADDRESS", conflicts_with = "key")]
    pub curator: Option<Address>,
    /// Withdraw a version instead, by default the last one. Accounts that run it already keep it
    #[arg(long, value_name = "VERSION", num_args = 0..=1, require_equals = true)]
    pub withdraw: Option<Option<usize>>,
    /// Endpoint's URL for the target chain
    #[arg(long, value_name = "[CHAIN=]URL")]
    pub rpc: Vec<RpcFlag>,
    /// Print the steps without sending anything. Needs no key
    #[arg(long)]
    pub dry_run: bool,
    /// Send without asking
    #[arg(long, short)]
    pub yes: bool,
    /// Print the result as JSON; implies --yes
    #[arg(long)]
    pub json: bool,
    /// Set one key of the manifest. Repeatable
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = crate::model::manifest::pair)]
    pub overrides: Vec<(String, String)>,
}

/// Announces a version, or withdraws one.
///
/// # Errors
/// When a setting is missing or a step fails. The error gives the fix.
pub async fn run(options: CurateOptions) -> anyhow::Result<()> {
    let mut project = Project::open(&options.path, &options.overrides)?;
    project.has_own_code()?;
    nodes::apply(&mut project.manifest, &options.rpc)?;
    let target = project.manifest.target_chain;
    let registry = nodes::contracts(&project.manifest)?.registry;
    let text = options.name.as_ref().unwrap_or(&project.manifest.name).clone();
    let name = name(&text).context("--name: a name has 1 to 32 bytes")?;
    let everywhere = project.clone();
    project.manifest.chains.retain(|id, _| *id == target);
    let key = owner::load_unless(options.dry_run, options.key.as_ref(), &options.signing)?;
    let rpc = nodes::connect(&project.manifest).await?.remove(&target).context("the target chain is not connected")?;
    let block = nodes::blocks(&[(target, rpc.clone())].into(), target, At::Latest, &[]).await?[&target];
    let sender = match key {
        Some(key) => {
            Some(Sender::new(rpc.clone(), key, block.base_fee_per_gas.unwrap_or_default()).await?.for_command())
        }
        None => None,
    };
    let curator = sender.as_ref().map(Sender::address).or(options.curator);
    let versions = match curator {
        Some(curator) => versions(&rpc, registry, (curator, name), &block).await?,
        None => Vec::new(),
    };
    let mut warnings = Vec::new();
    let steps = if let Some(number) = options.withdraw {
        let number = number.unwrap_or(versions.len());
        match number.checked_sub(1).and_then(|index| versions.get(index)) {
            Some(_) if number == 1 => bail!("version 1 stays: it was in force at once"),
            Some(version) if version.withdrawnAt != 0 => bail!("version {number} is withdrawn already"),
            Some(_) => {}
            None => bail!("there is no version {number} to withdraw"),
        }
        let call = Curators::withdrawCall { registry, name, number: U256::from(number) }.abi_encode();
        vec![step(format!("withdraw version {number} from accounts that do not run it yet"), curators::ADDRESS, call)]
    } else {
        let steps = announcing(&project, &rpc, registry, &block, name, &versions).await?;
        if !steps.is_empty() {
            warnings = waiting(&versions, block.timestamp);
            let expected = expected::of::<ScriptRunner>(&everywhere, &block, Default::default(), false).await;
            warnings.extend(expected.warnings.iter().map(ToString::to_string));
        }
        steps
    };
    if !options.json {
        match curator {
            Some(curator) => {
                println!("{BOLD}{curator}/{text}{BOLD:#} has {}", counted(versions.len(), "version"));
            }
            None => {
                println!("{BOLD}{text}{BOLD:#}, as if it were new: the curator's address is unknown without its key")
            }
        }
        steps.iter().for_each(|step| println!("  {WARNING}send{WARNING:#}     {}", step.what));
        warnings.iter().for_each(|output| println!("  {WARNING}warning{WARNING:#}  {}", hanging(output, 11)));
    }
    if options.signing.file().is_some() {
        let from = curator.context("name the address that will send the transactions: `--curator ADDRESS`")?;
        options.signing.write_once(&rpc, from, &steps, options.json).await?;
    }
    let mut transactions = Vec::new();
    if let Some(sender) = sender.as_ref().filter(|_| !options.dry_run && !steps.is_empty()) {
        if !options.yes && !options.json && !confirmed()? {
            bail!("nothing was sent");
        }
        for step in &steps {
            // Earlier steps are needed for later ones.
            let gas = transaction_gas(&rpc, step, sender.payer(), &Decoder::standard()).await?;
            let hash = sender.send(step, gas).await?.transaction_hash;
            if !options.json {
                println!("  {GOOD}done{GOOD:#}  {}  {hash}", step.what);
            }
            transactions.push(json!({ "what": step.what, "transaction": hash }));
        }
    }
    let steps: Vec<&String> = steps.iter().map(|step| &step.what).collect();

    if options.json {
        let output = json!({
            "curator": curator, "name": text, "versions": versions.len(), "steps": steps, "transactions": transactions,
            "warnings": warnings,
        });
        println!("{}", serde_json::to_string_pretty(&output)?);
    } else if options.dry_run {
        println!("\n{DIM}nothing was sent (--dry-run){DIM:#}");
    } else if steps.is_empty() {
        println!("\n{GOOD}nothing to do: this is the last version{GOOD:#}");
    } else if let Some(curator) = curator.filter(|_| options.withdraw.is_none()) {
        println!(
            "\n{DIM}accounts follow it with this table in workflow.toml, and run updates after their own notice period:{DIM:#}"
        );
        println!("[follow]\ncurator = \"{curator}\"\nname = \"{text}\"\nnotice = {NOTICE} # seconds");
    }
    Ok(())
}

/// Earlier versions that followers will still run before a new one, because each has its own notice period.
fn waiting(versions: &[Curators::Version], now: u64) -> Vec<String> {
    let waits = |version: &Curators::Version| version.withdrawnAt == 0 && version.announcedAt + NOTICE > now;
    let numbered = (1..).zip(versions).skip(1).filter(|(_, version)| waits(version));
    numbered
        .map(|(number, _): (u64, _)| {
            format!(
                "accounts that do not run version {number} yet will run it before this one. If this one corrects it, \
                 take it back with `--withdraw={number}`"
            )
        })
        .collect()
}

/// The transactions that make the project the name's latest version. Empty if it already is.
async fn announcing(
    project: &Project,
    rpc: &Rpc,
    registry: Address,
    block: &Block,
    name: B256,
    versions: &[Curators::Version],
) -> anyhow::Result<Vec<Intent>> {
    let wrong = hazards::of(project).into_iter().find(|hazard| hazard.severity == Severity::Error);
    if let Some(wrong) = wrong {
        bail!("{}\n`{PROGRAM} check` shows where", wrong.problem);
    }
    let built = build(project)?;
    let policy = Bytes::from(publication::policy(&project.manifest)?.abi_encode());
    let (code_hash, policy_hash) = (built.hash, keccak256(&policy));
    let is_last = |last: &Curators::Version| {
        last.codeHash == code_hash && last.policyHash == policy_hash && last.withdrawnAt == 0
    };
    if versions.last().is_some_and(is_last) {
        return Ok(Vec::new());
    }
    let mut steps = Vec::new();
    let has =
        async |hash| rpc.call(registry, &WorkflowRegistry::codeOfCall { codeHash: hash }, block.hash).await.is_ok();
    if !has(code_hash).await {
        let call = WorkflowRegistry::publishCodeCall { code: built.code.into() }.abi_encode();
        steps.push(step("publish the code".into(), registry, call));
    }
    if !has(policy_hash).await {
        let call = WorkflowRegistry::publishPolicyCall { policy }.abi_encode();
        steps.push(step("publish the policy".into(), registry, call));
    }
    let contract: Bytes = rpc.ask_for(Request::new("eth_getCode", &json!([curators::ADDRESS, at(block.hash)]))).await?;
    if contract.is_empty() {
        let deploy = [&B256::ZERO[..], &Curators::BYTECODE].concat();
        steps.push(step("deploy the contract for curators, once for this chain".into(), curators::DEPLOYER, deploy));
    }
    let call = Curators::announceCall { registry, name, codeHash: code_hash, policyHash: policy_hash }.abi_encode();
    steps.push(step(format!("announce version {}", versions.len() + 1), curators::ADDRESS, call));
    Ok(steps)
}

fn step(what: String, to: Address, data: Vec<u8>) -> Intent {
    Intent { what, to, value: U256::ZERO, data: data.into() }
}
