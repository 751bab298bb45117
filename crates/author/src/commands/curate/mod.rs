//! `workflow curate`: publishes a workflow's code and policy under a name of the curator's, or announces the next
//! version.
//!
//! The curator's own address sends all transactions, so its key controls the code that followers run after their notice
//! periods.

mod followers;
mod plan;
mod report;
mod warnings;

use std::path::PathBuf;

use alloy::primitives::Address;
use anyhow::{Context, bail};
use clap::Args;
use ditto_config::address::parse_address;
use ditto_evaluator::Code;
use ditto_tx::sender::Sender;

use self::plan::Curated;
use self::report::{Progress, Report, show_progress};
use crate::chain::curators::{name, versions};
use crate::chain::nodes::{self, At, RpcFlag};
use crate::commands::sending::{confirm, sender_for};
use crate::model::decoder::Decoder;
use crate::model::project::Project;
use crate::send::options::SigningFlags;
use crate::send::steps::transaction_gas;
use crate::send::{network_override, owner, preparation, risks};
use crate::system::println;

/// A trial takes about a second, and anybody can become a follower.
const MAX_TRIALS: usize = 1_000;

#[derive(Args)]
pub(crate) struct CurateOptions {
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
    #[arg(long, value_name = "ADDRESS", conflicts_with = "key", value_parser = parse_address)]
    pub curator: Option<Address>,
    /// Withdraw a version instead, by default the last one. Accounts that run it already keep it
    #[arg(long, value_name = "VERSION", num_args = 0..=1, require_equals = true)]
    pub withdraw: Option<Option<usize>>,
    /// Announce on the network of this file instead of the manifest's: a workflow's directory, or a node's configuration
    #[arg(long, value_name = "FILE")]
    pub network: Option<PathBuf>,
    /// Endpoint's URL for the target chain
    #[arg(long, value_name = "[CHAIN=]URL")]
    pub rpc: Vec<RpcFlag>,
    /// Print the steps without sending anything. Needs no key
    #[arg(long)]
    pub dry_run: bool,
    /// Announce although a refusal has named this risk of a wrong payment. Repeatable, or separated by commas
    #[arg(long, value_name = "CODE", value_delimiter = ',', value_parser = risks::parse)]
    pub accept: Vec<Code>,
    /// Send without asking. This accepts no risk
    #[arg(long, short)]
    pub yes: bool,
    /// Print the result as JSON; implies --yes
    #[arg(long)]
    pub json: bool,
    /// Set one key of the manifest. Repeatable
    #[arg(long = "set", value_name = "KEY=VALUE", value_parser = ditto_config::parse_key_value)]
    pub overrides: Vec<(String, String)>,
    /// Try the update for at most this many followers. With 0, they are not even searched
    #[arg(long, value_name = "NUMBER", default_value_t = MAX_TRIALS)]
    pub max_trials: usize,
    /// Announce nothing if the update would stop a follower, or if that is unknown
    #[arg(long)]
    pub strict: bool,
}

/// Announces a version, or withdraws one.
///
/// # Errors
/// When a setting is missing or a step fails. The error gives the fix.
pub(crate) async fn run(options: CurateOptions) -> anyhow::Result<()> {
    if options.json {
        let report = curate(&options, |_| {}).await?;
        println!("{:#}", report.to_json());
    } else {
        curate(&options, show_progress).await?.show(&options);
    }
    Ok(())
}

async fn curate(options: &CurateOptions, progress: fn(Progress<'_>)) -> anyhow::Result<Report> {
    let mut project = Project::open(&options.path, &options.overrides)?;
    project.has_own_code()?;
    if let Some(file) = &options.network {
        network_override::apply(&mut project.manifest, file, &options.rpc).await?;
    }
    nodes::apply(&mut project.manifest, &options.rpc)?;
    let target = project.manifest.target_chain;
    let contracts = nodes::contracts(&project.manifest)?;
    let text = options.name.as_ref().unwrap_or(&project.manifest.name).clone();
    let name = name(&text).context("--name: a name has 1 to 32 bytes")?;
    // Only dry runs need the other chains' endpoints.
    let mut target_only = project.manifest.clone();
    target_only.chains.retain(|id, _| *id == target);
    let key = owner::load_if_needed(options.dry_run, options.key.as_ref(), &options.signing)?;
    let rpc = nodes::connect(&target_only).await?.remove(&target).context("the target chain is not connected")?;
    let block = nodes::block(&rpc, At::Latest).await?;
    let network = preparation::network(&project, &rpc, contracts, block);
    let sender = match key {
        Some(key) => Some(sender_for(&network, key).await?),
        None => None,
    };
    let curator = sender.as_ref().map(Sender::address).or(options.curator);
    let versions = match curator {
        Some(curator) => versions(&rpc, contracts.registry, curator, name, &block).await?,
        None => Vec::new(),
    };
    progress(Progress::Found { curator, name: &text, versions: versions.len() });
    let curated = Curated { network: &network, curator, name, versions: &versions };
    let plan = match options.withdraw {
        Some(number) => curated.withdrawal(number)?,
        None => Box::pin(curated.announcement(&project, &options.accept, options.max_trials, options.dry_run)).await?,
    };
    progress(Progress::Planned(&plan));
    if options.strict
        && let Some(survey) = &plan.survey
        && !survey.is_clear()
    {
        bail!("{}\nNothing was sent or written, because of `--strict`", followers::warnings(survey).join("\n"));
    }
    let mut written = None;
    if options.signing.file().is_some() {
        let from = curator.context("name the address that will send the transactions: `--curator ADDRESS`")?;
        written = options.signing.write_once(&rpc, from, &plan.steps).await?;
    }
    let mut transactions = Vec::new();
    if let Some(sender) = &sender
        && !options.dry_run
        && !plan.steps.is_empty()
    {
        confirm(options.yes || options.json)?;
        for step in &plan.steps {
            // A step can be estimated only after the earlier ones are mined.
            let gas = transaction_gas(&rpc, step, sender.payer(), &Decoder::standard()).await?;
            let hash = sender.send(step, gas).await?.transaction_hash;
            progress(Progress::Sent(step, hash));
            transactions.push(hash);
        }
    }
    Ok(Report { curator, name: text, versions: versions.len(), plan, written, transactions })
}
