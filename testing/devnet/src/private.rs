//! `--private`: the network announces a block builder, and all batches must reach the chain through it.

use std::collections::HashSet;

use alloy::primitives::{Address, B256};
use alloy::providers::Provider;
use alloy::rpc::types::Filter;
use ditto_support::builder::Builder;

use crate::anvil::Chain;

/// The builder loses one block in this many. That shares no factor with the usual slots, so it meets all their blocks.
const LOSES_EVERY: u64 = 5;

pub(crate) async fn start(node: &str) -> anyhow::Result<Builder> {
    let builder = Builder::start(node, ditto_daemon::ports::free_port()?).await?;
    builder.lose_every(LOSES_EVERY);
    Ok(builder)
}

/// Whether the builder has included every batch, and a line that says so.
pub(crate) async fn check(chain: &Chain, counter: Address, builder: &Builder) -> anyhow::Result<(bool, String)> {
    let logs = chain.provider.get_logs(&Filter::new().address(counter).from_block(0)).await?;
    let batches: HashSet<B256> = logs.iter().filter_map(|log| log.transaction_hash).collect();
    let public = batches.difference(&builder.included().await).count();
    let line = format!("{} batches in {} bundles; {public} through the public pool", batches.len(), builder.bundles());
    Ok((public == 0 && !batches.is_empty(), line))
}
