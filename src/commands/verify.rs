//! `ditto-operator workflow verify`: checks executions without a key or a stake.

use std::io::{stderr, stdout};
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256};
use alloy::rpc::types::Log;
use alloy::sol_types::SolEvent;
use anyhow::{Context, bail, ensure};
use clap::Args;
use ditto_announcement::Announcement;
use ditto_chain::bindings::attestation_center::AttestationCenter::BatchCertified;
use ditto_chain::{
    Batcher, ChainConfig, Heads, LATEST, LogFilter, LogPager, Request, Rpc, RpcUrl, first_block, read_head,
};
use ditto_config::address::parse_address;
use ditto_host::terminal::with_causes;
use ditto_host::with_priority;
use ditto_telemetry::{Metrics, Readiness, TelemetryConfig, serve};
use ditto_workflow::slot::Chains;
use futures::{StreamExt, stream};
use serde_json::json;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::Level;

use super::verify_position::Position;
use crate::config::OperatorConfig;
use crate::observe::checks::rules::Rules;
use crate::verification::{Batch, Finding, Location, NO_STATE, Verifier};

/// `--follow` stays this many blocks behind the head, which is replaced most often.
const CONFIRMATIONS: u64 = 2;
/// Batches that are checked at the same time. One takes about 16 round trips.
const CONCURRENCY: usize = 32;
/// The pause between two polls.
const PAUSE: Duration = Duration::from_secs(1);

#[derive(Args)]
pub struct VerifyOptions {
    /// The hash of a transaction that executed a batch
    #[arg(required_unless_present_any = ["follow", "from_block"], conflicts_with_all = ["follow", "from_block"])]
    transaction: Option<B256>,
    /// JSON-RPC endpoint of the chain on which the workflows execute. Old batches need an archive node
    #[arg(long, env = "DITTO_NODE_URL", hide_env_values = true, value_name = "URL")]
    node_url: String,
    /// The network's AttestationCenter. Default: the one that certified the transaction's batch
    #[arg(long, env = "DITTO_CONTRACT_ADDR", value_name = "ADDRESS", required_unless_present = "transaction", value_parser = parse_address)]
    contract_addr: Option<Address>,
    /// Endpoint of another chain that the network reads. Repeatable
    #[arg(long, value_name = "CHAIN=URL")]
    rpc: Vec<String>,
    /// Check every batch from this block on
    #[arg(long, value_name = "NUMBER")]
    from_block: Option<u64>,
    /// Keep checking new batches. Without --from-block, it continues where it stopped
    #[arg(long)]
    follow: bool,
    /// Directory for the last checked block. Default: ditto-verifier in $XDG_STATE_HOME or ~/.local/state
    #[arg(long, value_name = "DIRECTORY", requires = "follow")]
    state_dir: Option<PathBuf>,
    /// Serve metrics at this address, such as 127.0.0.1:9402
    #[arg(long, value_name = "ADDRESS", requires = "follow")]
    listen: Option<SocketAddr>,
    /// Print one line of JSON for each batch
    #[arg(long)]
    json: bool,
}

/// Returns whether every operation has the same calls as its run.
///
/// # Errors
/// When the transaction or the network cannot be read.
pub fn verify(options: &VerifyOptions) -> anyhow::Result<bool> {
    tokio::runtime::Builder::new_multi_thread().enable_all().build()?.block_on(async {
        let node = RpcUrl::from(options.node_url.as_str());
        let logs = match options.transaction {
            Some(hash) => batches_of(&node, hash, options.contract_addr).await?,
            None => Vec::new(),
        };
        let center = options.contract_addr.or(logs.first().map(Log::address)).context("give `--contract-addr`")?;
        let mut session = Session::open(options, &node, center).await?;
        if options.transaction.is_none() {
            return session.scan().await;
        }
        session.check(&logs).await;
        Ok(session.worst == Finding::Same)
    })
}

/// The `BatchCertified` logs of a transaction, all from one contract.
async fn batches_of(node: &RpcUrl, hash: B256, center: Option<Address>) -> anyhow::Result<Vec<Log>> {
    let config = ChainConfig::new(vec![node.clone()]);
    let chain = Rpc::new(0, &config)?.chain_id().await?;
    let rpc = Rpc::new(chain, &config)?;
    let receipt = rpc.receipt(hash).await?;
    let mut logs = receipt
        .with_context(|| format!("the endpoint does not know transaction {hash}: is it on another chain?"))?
        .logs;
    logs.retain(|log| log.topic0() == Some(&BatchCertified::SIGNATURE_HASH));
    // An operation's own calls come before the event of its batch, and could imitate it.
    let center = center.or(logs.last().map(Log::address));
    logs.retain(|log| Some(log.address()) == center);
    ensure!(!logs.is_empty(), "transaction {hash} executed no batch of this network");
    Ok(logs)
}

struct Session<'a> {
    options: &'a VerifyOptions,
    network: String,
    center: Address,
    rpc: Arc<Rpc>,
    verifier: Verifier,
    readiness: Readiness,
    /// The most severe finding so far.
    worst: Finding,
}

impl<'a> Session<'a> {
    async fn open(options: &'a VerifyOptions, node: &RpcUrl, center: Address) -> anyhow::Result<Self> {
        let announcement = Announcement::read(node, center).await?;
        let mut endpoints = vec![(format!("chains.{}.rpc", announcement.chain), json!([node.expose()]).to_string())];
        for flag in &options.rpc {
            let Some((chain, url)) = flag.split_once('=').filter(|(chain, _)| chain.parse::<u64>().is_ok()) else {
                bail!("`--rpc`: write CHAIN=URL, with the chain's id");
            };
            endpoints.push((format!("chains.{chain}.rpc"), json!([url]).to_string()));
        }
        let loaded = OperatorConfig::from_announcement(&announcement, &endpoints);
        let config =
            Arc::new(loaded.context("every chain that the network reads needs `--rpc CHAIN=URL`")?.into_value());
        let contracts = config.contracts().context("the network announces no contracts")?;
        let mut chains = Chains::new();
        for (id, settings) in &config.chains {
            let mut settings = settings.clone();
            settings.limits.concurrency = settings.limits.concurrency.max(2 * CONCURRENCY);
            let rpc = Arc::new(Rpc::new(*id, &settings)?).with_block_proofs(&settings).await?;
            chains.insert(*id, Batcher::start(rpc, settings.batch));
        }
        let rpc = chains[&announcement.chain].rpc().clone();
        let readiness = Readiness::new();
        let head = read_head(&rpc, Request::header(LATEST)).await?;
        let first = first_block(&rpc, &contracts, config.registry_first_block, (head.number, head.hash).into()).await?;
        let mut heads = Heads::follow(rpc.clone(), PAUSE, CancellationToken::new());
        while heads.latest().is_none() && heads.changed().await {}
        let check = readiness.check("rules");
        let announcement = readiness.check("announcement");
        let compared = watch::Sender::default();
        let rules =
            Rules { config: config.clone(), node: rpc.clone(), heads, contract: center, check, announcement, compared };
        rules.adopt(CancellationToken::new()).await;
        if !options.json {
            println!("network {} at {center}, on chain {}", config.network.name.escape_debug(), rpc.chain());
        }
        let verifier = Verifier::new(config.clone(), Arc::new(chains), contracts, first)?;
        let network = config.network.name.clone();
        Ok(Self { options, network, center, rpc, verifier, readiness, worst: Finding::Same })
    }

    /// Checks the batches of a range of blocks, or of all new ones.
    async fn scan(&mut self) -> anyhow::Result<bool> {
        let VerifyOptions { follow, from_block, listen, .. } = *self.options;
        let _serving = match listen {
            Some(listen) => {
                let metrics = Metrics::install("ditto-verifier", env!("CARGO_PKG_VERSION"))?;
                metrics.set_network(&self.network, self.rpc.chain());
                crate::observe::metrics::describe_verifier();
                let telemetry = TelemetryConfig { listen, ..TelemetryConfig::default() };
                Some(serve(&telemetry, metrics, self.readiness.clone(), Arc::new(|| json!({}))).await?)
            }
            None => None,
        };
        let end = read_head(&self.rpc, Request::header(LATEST)).await?.number;
        let directory = self.options.state_dir.as_deref();
        let mut position = follow.then(|| Position::new(directory, self.rpc.chain(), self.center));
        // A saved block beyond the head belongs to a local chain that has since been reset.
        let resumed = position.as_ref().and_then(Position::next_block).filter(|next| *next <= end + 1);
        let mut next = from_block.or(resumed).unwrap_or(end);
        let mut pager = LogPager::default();
        if let Some(position) = &mut position {
            position.save(next);
        }
        ensure!(follow || next <= end, "`--from-block`: the latest block is {end}");
        while follow || next <= end {
            match self.check_page(&mut pager, next, (!follow).then_some(end)).await {
                Ok(Some(last)) => {
                    next = last + 1;
                    if let Some(position) = &mut position {
                        position.save(next);
                    }
                }
                Ok(None) => tokio::time::sleep(PAUSE).await,
                Err(error) if follow => {
                    let message = format!("cannot read block {next}: {}", with_causes(&error));
                    eprintln!("{}", with_priority(stderr(), Level::WARN, &message));
                    tokio::time::sleep(PAUSE).await;
                }
                Err(error) => return Err(error),
            }
        }
        Ok(self.worst < Finding::Unknown(String::new()))
    }

    /// Checks some blocks from `from` on, and returns the last one; `None` if there is no new block.
    async fn check_page(&mut self, pager: &mut LogPager, from: u64, end: Option<u64>) -> anyhow::Result<Option<u64>> {
        let head = read_head(&self.rpc, Request::header(LATEST)).await?;
        let to = end.unwrap_or(head.number.saturating_sub(CONFIRMATIONS));
        metrics::gauge!("ditto_verifier_blocks_behind").set(head.number.saturating_sub(from) as f64);
        if to < from {
            return Ok(None);
        }
        let mut filter =
            LogFilter { address: vec![self.center], topics: vec![vec![BatchCertified::SIGNATURE_HASH]], from, to };
        let anchor = (head.number, head.hash).into();
        let (has_logs, without_state) = tokio::join!(
            ditto_chain::require_logs(&self.rpc, from, head.number),
            self.verifier.last_without_state(from, head.number)
        );
        has_logs?;
        let last = if let Some(last) = without_state {
            filter.to = last.min(to);
            let mut batches = 0;
            while filter.from <= filter.to {
                let page = pager.page(&self.rpc, anchor, &filter).await?;
                batches += page.logs.len();
                filter.from = page.last.number + 1;
            }
            self.report_unverified(from..=filter.to, batches);
            filter.to
        } else {
            let page = pager.page(&self.rpc, anchor, &filter).await?;
            self.check(&page.logs).await;
            page.last.number
        };
        metrics::gauge!("ditto_verifier_block").set(last as f64);
        Ok(Some(last))
    }

    fn report_unverified(&mut self, blocks: RangeInclusive<u64>, batches: usize) {
        if batches == 0 {
            return;
        }
        let (from, to) = blocks.into_inner();
        let line = if self.options.json {
            json!({ "block": from, "to_block": to, "batches": batches, "error": NO_STATE }).to_string()
        } else {
            format!("blocks {from} to {to}, with {batches} of the batches: NOT VERIFIED: {NO_STATE}")
        };
        println!("{}", with_priority(stdout(), Level::WARN, &line));
        record(&mut self.worst, Finding::Unknown(NO_STATE.to_owned()), batches);
    }

    async fn check(&mut self, logs: &[Log]) {
        let verify = async |log: &Log| {
            let (transaction, block) = log.transaction_hash.zip(log.block_number).unwrap_or_default();
            let result = match BatchCertified::decode_log(&log.inner) {
                Ok(event) => self.verifier.verify(&Location { event: event.data, transaction, block }).await,
                Err(error) => Err(error.into()),
            };
            (transaction, block, result)
        };
        let mut results = stream::iter(logs).map(verify).buffered(CONCURRENCY);
        while let Some((transaction, block, result)) = results.next().await {
            let findings = match result {
                Ok(batch) => {
                    show(&batch, self.options.json);
                    batch.operations.into_iter().map(|operation| operation.finding).collect()
                }
                Err(error) => {
                    let problem = with_causes(&error);
                    let line = if self.options.json {
                        json!({ "transaction": transaction, "block": block, "error": problem }).to_string()
                    } else {
                        format!("batch {transaction} in block {block}: NOT VERIFIED: {problem}")
                    };
                    println!("{}", with_priority(stdout(), Level::WARN, &line));
                    vec![Finding::Unknown(problem)]
                }
            };
            for finding in findings {
                record(&mut self.worst, finding, 1);
            }
        }
    }
}

fn record(worst: &mut Finding, finding: Finding, count: usize) {
    metrics::counter!("ditto_verifier_operations_total", "result" => <&str>::from(&finding)).increment(count as u64);
    *worst = finding.max(worst.clone());
}

fn show(batch: &Batch, as_json: bool) {
    let level = match batch.operations.iter().map(|operation| &operation.finding).max() {
        Some(Finding::Different(_)) => Level::ERROR,
        Some(Finding::Unknown(_)) => Level::WARN,
        _ => Level::INFO,
    };
    let print = |line: String| println!("{}", with_priority(stdout(), level, &line));
    if as_json {
        return print(json!(batch).to_string());
    }
    let Batch { transaction, block, slot, signers, operations } = batch;
    print(format!("batch {transaction} in block {block}, slot {slot}: its certificate is valid"));
    for operation in operations {
        let result = match &operation.finding {
            Finding::Same => "same calls".to_owned(),
            Finding::Unverifiable(why) | Finding::Unknown(why) => format!("NOT VERIFIED: {why}"),
            Finding::Different(why) => format!("DIFFERENT: {why}"),
        };
        print(format!("  workflow {} of {}: {result}", operation.workflow, operation.account));
    }
    if operations.iter().any(|operation| matches!(operation.finding, Finding::Different(_))) {
        for signer in signers {
            print(format!("  signed by operator {signer}"));
        }
    }
}
