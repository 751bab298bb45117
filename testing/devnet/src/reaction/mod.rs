//! `--reaction`: counts the blocks from a change to its execution, for the network and for a keeper bot beside it.

mod keeper;
mod workflows;

use std::path::Path;
use std::time::Duration;

use alloy::primitives::{Address, U256};
use alloy::providers::Provider;
use alloy::rpc::types::Filter;
use alloy::signers::local::PrivateKeySigner;
use alloy::sol_types::{SolCall, SolEvent};
use anyhow::{Context, ensure};
use serde_json::json;
use tokio::time::{sleep, timeout};

use self::workflows::KINDS;
use crate::bindings::token::DemoToken;
use crate::options::Options;
use crate::process::Children;
use crate::random::Random;
use crate::setup::{self, Network};
use crate::transactions::{Sender, TxGroup};
use crate::{anvil, blocks, directory, nodes, remote, run};

const MINT_GAS: u64 = 80_000;
const KEEPER: &str = "keeper bot";
/// Slots after which a change counts as lost: several attempts.
const PATIENCE_SLOTS: u32 = 40;
const POLL: Duration = Duration::from_millis(100);

/// An address that passes on the tokens that it receives.
struct Subject {
    name: &'static str,
    address: Address,
    recipient: Address,
}

/// Prints a row for each kind of trigger. It fails unless every change is paid exactly once, however late.
///
/// # Errors
/// When the network cannot be started, or a change is not paid once.
pub async fn show(options: &Options, changes: usize) -> anyhow::Result<bool> {
    let (dir, keep_dir) = directory::prepare(options)?;
    let mut children = Children::default();
    let measured = tokio::select! {
        measured = measure(options, changes, &dir, &mut children) => measured,
        () = run::interrupted() => Err(anyhow::anyhow!("interrupted")),
    };
    children.end().await;
    let delays = measured.with_context(|| format!("configurations and logs are in {}", dir.display()))?;
    if !keep_dir {
        std::fs::remove_dir_all(&dir)?;
    }
    report(options, delays).map(|()| true)
}

async fn measure(
    options: &Options,
    changes: usize,
    dir: &Path,
    children: &mut Children,
) -> anyhow::Result<Vec<(&'static str, Vec<u64>)>> {
    let chain = anvil::start(children, options.anvil.as_deref(), dir).await?;
    chain.set_block_gas(options.block_gas).await?;
    let mut network = setup::prepare(chain, options).await?;
    let watchers = options.watchers.unwrap_or_default();
    if watchers > 0 {
        setup::watchers::publish(&mut network, watchers).await?;
    }
    let accounts = workflows::publish(&mut network).await?;
    let _remote = remote::move_away(&mut network, options).await?;
    let nodes = nodes::start(children, options, dir, &network, None)?;
    nodes::ready(children, &nodes, Duration::from_secs(options.ready_seconds)).await?;
    if options.block_seconds > 1 {
        network.chain.mine_aligned(options.block_seconds).await?;
    }

    let bot = Sender::funded(&network.chain, PrivateKeySigner::random()).await?;
    let subjects = KINDS.iter().zip(&accounts);
    let subjects =
        subjects.map(|(name, account)| Subject { name, address: account.address, recipient: account.recipient });
    let mut subjects: Vec<Subject> = subjects.collect();
    let schedule = subjects.pop().context("no workflows")?;
    let recipient = PrivateKeySigner::random().address();
    subjects.push(Subject { name: KEEPER, address: bot.address(), recipient });
    let beside = async {
        let touching = setup::watchers::touch(&network, if options.still_watchers { 0 } else { watchers });
        tokio::try_join!(
            keeper::run(&network, bot, recipient),
            touching,
            blocks::quickly(&network.chain, options.block_ms)
        )
    };
    let first = tokio::select! {
        first = change(options, &network, &subjects, changes) => first?,
        ended = beside => return Err(ended.err().unwrap_or_else(|| anyhow::anyhow!("the keeper bot has ended"))),
    };

    let mut delays = Vec::new();
    for Subject { name, address, recipient } in subjects {
        let (changed, paid) =
            (transfers(&network, address, first).await?, transfers(&network, recipient, first).await?);
        ensure!(
            changed.len() == changes && paid.len() == changes,
            "{name}: {} payments for {changes} changes",
            paid.len()
        );
        delays.push((name, changed.iter().zip(paid).map(|(changed, paid)| paid - changed).collect()));
    }
    let mut late = Vec::new();
    for block in transfers(&network, schedule.recipient, first).await? {
        late.push(blocks_after_the_minute(&network, block).await?);
    }
    delays.push((schedule.name, late));
    Ok(delays)
}

/// Sends tokens to all subjects at random times, and waits until each has passed them on. The first time warms the nodes
/// up. Returns the first block after that.
async fn change(options: &Options, network: &Network, subjects: &[Subject], changes: usize) -> anyhow::Result<u64> {
    let mut minter = Sender::funded(&network.chain, PrivateKeySigner::random()).await?;
    let (token, slot) =
        (DemoToken::new(network.demo.token, &network.chain.provider), Duration::from_secs(options.slot_seconds));
    let (mut random, mut first) = (Random::new(&options.seed), 0);
    for round in 0..=changes {
        let mut group = TxGroup::new(&network.chain);
        for subject in subjects {
            let data = DemoToken::mintCall { to: subject.address, amount: U256::ONE }.abi_encode();
            group.add(minter.call("a change", network.demo.token, U256::ZERO, data, MINT_GAS).await?).await?;
        }
        for Subject { name, recipient, .. } in subjects {
            let paid = async {
                while token.balanceOf(*recipient).call().await? <= U256::from(round) {
                    sleep(POLL).await;
                }
                anyhow::Ok(())
            };
            let patience = slot * PATIENCE_SLOTS + Duration::from_secs(options.ready_seconds);
            timeout(patience, paid).await.with_context(|| format!("{name}: change {round} is not paid"))??;
        }
        if round == 0 {
            first = network.chain.provider.get_block_number().await? + 1;
        }
        // Long enough for the workflows to sleep again.
        sleep(slot + Duration::from_millis(random.below(options.slot_seconds * 1_000))).await;
    }
    Ok(first)
}

/// The blocks of an address's incoming transfers.
async fn transfers(network: &Network, to: Address, first: u64) -> anyhow::Result<Vec<u64>> {
    let filter = Filter::new().address(network.demo.token).event_signature(DemoToken::Transfer::SIGNATURE_HASH);
    let logs = network.chain.provider.get_logs(&filter.topic2(to.into_word()).from_block(first)).await?;
    Ok(logs.iter().filter_map(|log| log.block_number).collect())
}

/// The number of earlier blocks in a block's minute.
async fn blocks_after_the_minute(network: &Network, block: u64) -> anyhow::Result<u64> {
    let minute = async |number: u64| {
        let block = network.chain.provider.get_block_by_number(number.into()).await?;
        anyhow::Ok(block.context("a block is missing")?.header.timestamp / 60)
    };
    let (own, mut earlier) = (minute(block).await?, 0);
    while earlier < block && minute(block - earlier - 1).await? == own {
        earlier += 1;
    }
    Ok(earlier)
}

fn report(options: &Options, mut delays: Vec<(&'static str, Vec<u64>)>) -> anyhow::Result<()> {
    delays.retain(|(_, blocks)| !blocks.is_empty());
    for (_, blocks) in &mut delays {
        blocks.sort_unstable();
    }
    let quantile = |blocks: &[u64], percent: usize| blocks[(blocks.len() * percent).div_ceil(100) - 1];
    let peer = delays.iter().find(|(name, _)| *name == KEEPER).map_or(1, |(_, blocks)| quantile(blocks, 50));
    let block_ms = options.block_ms.unwrap_or(options.block_seconds * 1_000);
    println!("Blocks of {block_ms} ms. A schedule counts from the first block at or after its time.");
    println!("| Trigger | Runs | Median, blocks | 99%, blocks | Median, s | 99%, s | Median ÷ the bot's |");
    let mut rows = Vec::new();
    for (name, blocks) in &delays {
        let [median, most] = [50, 99].map(|percent| quantile(blocks, percent));
        let [seconds, most_seconds] = [median, most].map(|blocks| (blocks * block_ms) as f64 / 1_000.0);
        let ratio = median as f64 / peer as f64;
        let shown = if *name == "schedule" { String::new() } else { format!("{ratio:.1}") };
        println!("| {name} | {} | {median} | {most} | {seconds:.1} | {most_seconds:.1} | {shown} |", blocks.len());
        if KINDS[..3].contains(name) {
            let note = "the median number of blocks from a change to its execution; lower is better";
            let distance = options.endpoint_ms.map_or_default(|ms| format!("_endpoint_{ms}_ms"));
            let late = options.block_delay_ms.map_or_default(|ms| format!("_late_{ms}_ms"));
            let name = format!("reaction_{name}_{block_ms}_ms{distance}{late}");
            rows.push(json!({ "name": name, "value": median, "unit": "blocks", "peer": KEEPER, "peer_value": peer, "ratio": ratio, "note": note }));
        }
    }
    run::write(options, &rows)
}
