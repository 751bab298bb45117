//! Checks for each trigger whether it holds now: why the workflow would run, or would not.

use std::collections::BTreeMap;
use std::sync::Arc;

use alloy::primitives::Bytes;
use alloy::rpc::types::Log;
use ditto_chain::{LogFilter, Request, Rpc, RpcError};
use ditto_evaluator::{Code, Diagnostic};
use ditto_host::counted;
use ditto_sandbox_api::event::{Event, first_events};
use ditto_workflow::registry::triggers::{Condition, EventFilter, Trigger};
use serde::Serialize;

use crate::chain::block::Block;
use crate::chain::logs::{FoundLogs, logs};
use crate::model::decoder::Decoder;
use crate::model::manifest::Manifest;
use crate::model::publication::Validity;
use crate::model::tokens::Unit;
use crate::model::units::grouped;
use crate::model::{describe, due, publication};

const NO_RESULT: &str = "the call returns no value: is there a contract at this address?";
const REVERTS: &str = "the call reverts";

/// A trigger and its current state.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Holding {
    pub trigger: String,
    /// Whether it fires at the run's block and slot; `None` if that is unknown.
    pub holds: Option<bool>,
    /// Since when, until when, or why not.
    pub detail: String,
    /// Whether it is a condition whose call gives no value.
    #[serde(skip)]
    pub is_broken: bool,
}

/// A condition's present state.
pub(crate) struct Compared {
    /// `None` if that is unknown.
    pub holds: Option<bool>,
    /// The value that it reads, or why it has none.
    detail: String,
    is_broken: bool,
}

impl Holding {
    pub(crate) fn as_warning(&self) -> Diagnostic {
        Code::InvalidTrigger.warning(format!("its trigger cannot be evaluated: {}: {}", self.trigger, self.detail))
    }
}

/// Checks every trigger.
pub(crate) async fn triggers(
    manifest: &Manifest,
    chains: &BTreeMap<u64, Arc<Rpc>>,
    blocks: &BTreeMap<u64, Block>,
    slot: u64,
    decoder: &Decoder,
) -> Vec<Holding> {
    // `check` and `publish` report invalid triggers.
    let Ok(published) = publication::triggers(manifest) else { return Vec::new() };
    let now = blocks.get(&manifest.target_chain).map_or(0, |block| block.timestamp);
    let mut signatures = Decoder::default();
    signatures.learn_triggers(manifest);
    // A published trigger has no signature text that could be wrong.
    let declared = |signature| signatures.event(signature).map(|_| signatures.indexed(signature).len());
    let mut holdings = Vec::new();
    for ((mut words, one), table) in describe::triggers(manifest).into_iter().zip(&published).zip(&manifest.triggers) {
        let Ok(trigger) = Trigger::parse(one.kind, &one.data) else { continue };
        let unit = match &trigger {
            Trigger::Condition(condition) => describe::unit(condition, decoder),
            _ => None,
        };
        if unit.is_some() || table.published.is_some() {
            words = describe::published(one.kind, &one.data, decoder) + &describe::crossing(table);
        }
        let at = |chain: u64| chains.get(&chain).zip(blocks.get(&chain));
        let mut is_broken = false;
        let (holds, detail) = match &trigger {
            _ if table.feed.is_some() => (None, "this run treats its value as new".into()),
            Trigger::Event(event) => match at(event.chain_id) {
                Some((rpc, block)) => emitted(rpc, block, event, declared(event.signature)).await,
                None => (None, format!("chain {} is not connected", event.chain_id)),
            },
            Trigger::Condition(condition) => match at(condition.chain_id) {
                Some((rpc, block)) => {
                    let compared = compared(rpc, block, condition, unit).await;
                    is_broken = compared.is_broken;
                    (compared.holds, compared.detail)
                }
                None => (None, format!("chain {} is not connected", condition.chain_id)),
            },
            trigger => {
                let holds = manifest.network.map(|schedule| trigger.fires(slot, &schedule));
                // `count` and the validity period apply to the whole workflow. With several triggers, each one shows
                // its own dates without them.
                let next = match manifest.triggers.len() {
                    1 => due::next(manifest, &published, now, 3),
                    _ => {
                        due::next_unpublished(std::slice::from_ref(one), Validity::default(), manifest.network, now, 3)
                    }
                };
                let next = next.map(|next| {
                    format!(
                        "next at {} UTC{}",
                        due::in_words(&next, false),
                        due::in_zone(&next, std::slice::from_ref(one))
                    )
                });
                (holds, next.unwrap_or_else(|| "the times are unknown without `[network]`".into()))
            }
        };
        holdings.push(Holding { trigger: words, holds, detail, is_broken });
    }
    holdings
}

/// `ctx.events` in a dry run: the last events that would have triggered the workflow, as if they had just happened.
/// The flag says whether there are more than a run receives.
pub(crate) async fn events(
    manifest: &Manifest,
    chains: &BTreeMap<u64, Arc<Rpc>>,
    blocks: &BTreeMap<u64, Block>,
) -> (Vec<Event>, bool) {
    let published = publication::triggers(manifest).unwrap_or_default();
    let mut found = Vec::new();
    for one in &published {
        let Ok(Trigger::Event(filter)) = Trigger::parse(one.kind, &one.data) else { continue };
        let Some((rpc, block)) = chains.get(&filter.chain_id).zip(blocks.get(&filter.chain_id)) else { continue };
        // The trigger's own line in the report shows a failed search.
        let Ok(FoundLogs { logs, .. }) = last(rpc, block, &filter).await else { continue };
        let latest = logs.last().and_then(|log| log.block_number);
        let of_block = logs.iter().filter(|log| log.block_number == latest);
        found.extend(of_block.map(|log| as_event(filter.chain_id, log)));
    }
    first_events(found)
}

/// A log as a script receives it.
pub(crate) fn as_event(chain_id: u64, log: &Log) -> Event {
    Event {
        chain_id,
        address: log.address(),
        topics: log.topics().to_vec(),
        data: log.data().data.clone(),
        block_number: log.block_number.unwrap_or_default(),
        block_hash: log.block_hash.unwrap_or_default(),
        log_index: log.log_index.unwrap_or_default(),
        transaction_hash: log.transaction_hash.unwrap_or_default(),
    }
}

/// The logs that match an event trigger.
pub(crate) fn filter(event: &EventFilter) -> LogFilter {
    event.topics.iter().cloned().fold(LogFilter::new([event.emitter]).topic([event.signature]), LogFilter::topic)
}

/// The logs of the last blocks, as many as a few requests return.
pub(crate) async fn last(rpc: &Rpc, block: &Block, event: &EventFilter) -> Result<FoundLogs, RpcError> {
    /// The first pages may be smaller than the endpoint allows.
    const PAGES: usize = 3;
    logs(rpc, &filter(event), (first_recent(block), block.number), PAGES).await
}

/// The block at which a complete search by [`last`] begins.
pub(crate) fn first_recent(block: &Block) -> u64 {
    /// One event suffices as an example, and a busy contract has megabytes of them in this many blocks.
    const BLOCKS: u64 = 2_000;
    (block.number + 1).saturating_sub(BLOCKS)
}

/// An event triggers a workflow only in the slot that contains it, so this reports when the last one occurred. `declared`
/// is the number of indexed parameters in the manifest's signature.
async fn emitted(rpc: &Rpc, block: &Block, event: &EventFilter, declared: Option<usize>) -> (Option<bool>, String) {
    match last(rpc, block, event).await {
        Ok(found) => match found.logs.last() {
            Some(last) => {
                let number = last.block_number.unwrap_or_default();
                let given = "`ctx.events` has it here";
                (
                    Some(number == block.number),
                    format!("the last one was in block {number}, this is {}; {given}", block.number),
                )
            }
            None => {
                let none = format!(
                    "none in the last {} blocks. If the contract is behind a proxy, name the proxy, which emits its events",
                    grouped(block.number + 1 - found.from)
                );
                (Some(false), explain_mismatch(rpc, block, event, declared).await.unwrap_or(none))
            }
        },
        Err(error) => (None, format!("the endpoint does not return its logs: {error}")),
    }
}

/// Explains why existing events do not match the filter: the contract indexes different parameters than the manifest's
/// signature. `None` if the latest event does not show this.
async fn explain_mismatch(rpc: &Rpc, block: &Block, event: &EventFilter, declared: Option<usize>) -> Option<String> {
    if event.topics.is_empty() {
        return None;
    }
    let declared = declared?;
    // This only improves a message, so a failed search is not reported.
    let Ok(Some(indexed)) = indexed(rpc, block, event).await else { return None };
    (indexed != declared).then(|| {
        format!(
            "none fits, and none will: the signature marks {} as `indexed`, and this contract's events have {indexed}. Copy it from the \
             contract's source. `filter` finds indexed parameters only; compare others in the code",
            counted(declared, "parameter")
        )
    })
}

/// Whether a condition holds, and the value that it reads.
pub(crate) async fn compared(rpc: &Rpc, block: &Block, condition: &Condition, unit: Option<&Unit>) -> Compared {
    let returned: Result<Bytes, RpcError> =
        rpc.ask_for(Request::call(condition.target, &condition.data, block.hash)).await;
    match returned {
        Ok(returned) => {
            let value = describe::compared(condition, &returned, unit);
            let is_broken = value.is_none();
            let detail = value.map_or_else(|| NO_RESULT.into(), |value| format!("it is {value}"));
            Compared { holds: Some(condition.holds(&returned)), detail, is_broken }
        }
        Err(RpcError::Reverted(_)) => Compared { holds: Some(false), detail: REVERTS.into(), is_broken: true },
        Err(error) => Compared { holds: None, detail: error.to_string(), is_broken: false },
    }
}

/// The number of indexed parameters in the contract's latest event with this signature; `None` without a recent one.
pub(crate) async fn indexed(rpc: &Rpc, block: &Block, event: &EventFilter) -> Result<Option<usize>, RpcError> {
    let unfiltered = EventFilter { topics: Vec::new(), ..event.clone() };
    let found = last(rpc, block, &unfiltered).await?;
    Ok(found.logs.last().and_then(|log| log.topics().len().checked_sub(1)))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::fixtures::{GOOD, load};

    #[tokio::test]
    async fn the_dates_of_a_schedule_keep_to_the_limits() {
        let dates = async |text: &str| {
            let message =
                triggers(&load(text).unwrap(), &BTreeMap::new(), &BTreeMap::new(), 0, &Decoder::standard()).await;
            message[0].detail.matches("00:00").count()
        };
        let daily = GOOD.replace("0 * * * *", "0 0 * * *");
        assert_eq!(dates(&daily).await, 3);
        assert_eq!(dates(&daily.replace("target_chain = 31337", "target_chain = 31337\ncount = 1")).await, 1);
    }
}
