//! Finds the vaults that follow a name through `CuratedCalls`, and tries an update for one of them.

use std::collections::BTreeSet;

use alloy::primitives::{Address, Bytes, U256};
use alloy::sol_types::{SolEvent, SolValue};
use ditto_announcement::{Announcement, AnnouncementError};
use ditto_chain::{LogFilter, RpcError};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::account;

use super::{Candidate, Follower, Outcome, Update};
use crate::chain::curated_calls::CuratedCalls::{Followed, callsAtCall, checkCall, followingOfCall};
use crate::chain::following::NEVER;
use crate::chain::network::Network;
use crate::chain::nodes::{self, At};
use crate::chain::rehearsal::{self, SentCall};
use crate::chain::{logs, pruning};
use crate::model::decoder::Decoder;
use crate::model::restored::text_or_calls;

/// Most requests for logs: more than a year of Ethereum's blocks, at 10,000 a request.
const MAX_PAGES: usize = 300;

/// The vaults that have ever followed the name. Only logs show them, so this adds a gap where the endpoint lacks some.
pub(super) async fn candidates(
    network: &Network,
    update: &Update<'_>,
    gaps: &mut Vec<String>,
) -> anyhow::Result<Vec<Candidate>> {
    let Network { rpc, contracts, block, first_block, .. } = network;
    let announced = match Announcement::at(rpc, contracts.attestation_center, block.hash).await {
        Err(error @ AnnouncementError::Node(_)) => return Err(error.into()),
        announcement => announcement.ok().and_then(|announcement| announcement.addresses().curated_calls),
    };
    let Some(curated_calls) = announced else { return Ok(Vec::new()) };
    let before = nodes::block(rpc, At::Time(update.since.saturating_sub(1))).await;
    // If that block cannot be found, the search only begins earlier.
    let first = before.map_or(*first_block, |before| before.number);
    let followed = LogFilter::new([curated_calls]).topic([Followed::SIGNATURE_HASH]).any_topic();
    let filter = followed.topic([update.curator.into_word()]).topic([update.name]);
    let found = logs::logs(rpc, &filter, (first, block.number), MAX_PAGES).await?;
    if found.from > first {
        gaps.push(format!("vaults at the DittoEntryPoint were searched only from block {} on", found.from));
    } else if pruning::warning(network).await.is_some() {
        gaps.push("the endpoint has pruned old logs, so vaults at the DittoEntryPoint may be missing".to_owned());
    }
    let vaults = BTreeSet::from_iter(found.logs.iter().filter_map(|log| log.topics().get(1).copied()));
    Ok(vaults.into_iter().map(|word| Candidate::Vault { address: Address::from_word(word), curated_calls }).collect())
}

/// Fills in the follower as far as it gets. `Ok(false)` if the vault has left.
pub(super) async fn try_update(
    network: &Network,
    update: &Update<'_>,
    curated_calls: Address,
    vault: Address,
    follower: &mut Follower,
) -> anyhow::Result<bool> {
    let Network { rpc, block, .. } = network;
    let Update { curator, name, .. } = *update;
    let terms = rpc.call(curated_calls, &followingOfCall { follower: vault, curator, name }, block.hash).await?;
    if terms.number.is_zero() {
        return Ok(false);
    }
    follower.notice_seconds = Some(terms.notice);
    let request = callsAtCall { follower: vault, curator, name, time: U256::from(block.timestamp) };
    let present = match rpc.call(curated_calls, &request, block.hash).await {
        Err(RpcError::Reverted(_)) => None,
        present => Some(present?),
    };
    follower.version = present.as_ref().map(|present| present.number.saturating_to());
    if terms.notice >= NEVER {
        follower.outcome = Outcome::Pinned;
        return Ok(true);
    }

    let (_, declared) = text_or_calls(update.code)?;
    let refusal = match &declared {
        None => Some("the update is a script, and such a vault follows only declared steps".to_owned()),
        Some(declared) => {
            let request = checkCall { limits: terms.limits, callData: account::execute(&declared.calls) };
            match rpc.call(curated_calls, &request, block.hash).await {
                Ok(_) if update.policy.check(&declared.calls, &[]).is_err() => {
                    Some("the curator's policy refuses the steps".to_owned())
                }
                Ok(_) => None,
                Err(RpcError::Reverted(data)) => {
                    Some(format!("its own limits refuse the steps: {}", Decoder::standard().revert(&data)))
                }
                Err(error) => return Err(error.into()),
            }
        }
    };
    if let Some(refusal) = refusal {
        follower.problems.push(refusal);
        follower.outcome = if present.is_some() { Outcome::Stops } else { Outcome::Failing };
        return Ok(true);
    }
    let calls = declared.map_or_default(|declared| declared.calls);
    follower.problems.extend(first_revert(network, vault, calls).await?);
    follower.outcome = match present {
        _ if follower.problems.is_empty() => Outcome::Works,
        Some(present) if first_revert(network, vault, decode_batch(&present.calls)?).await?.is_none() => Outcome::Stops,
        _ => Outcome::Failing,
    };
    Ok(true)
}

/// Why the calls would fail if the vault made them now.
async fn first_revert(network: &Network, vault: Address, calls: Vec<Call>) -> Result<Option<String>, RpcError> {
    let Network { rpc, block, .. } = network;
    let sent = Vec::from_iter(calls.into_iter().map(|call| SentCall { from: vault, call }));
    let results = rehearsal::simulate(rpc, block.hash, block.timestamp + 1, &sent).await?;
    let failed = results.iter().enumerate().find(|(_, result)| !result.works());
    Ok(failed.map(|(index, result)| format!("call {index} reverts: {}", Decoder::standard().revert(&result.reason()))))
}

/// Reads a batch of ERC-7579.
fn decode_batch(batch: &[u8]) -> anyhow::Result<Vec<Call>> {
    let executions = Vec::<(Address, U256, Bytes)>::abi_decode(batch)?.into_iter();
    Ok(executions
        .map(|(to, value, data)| Call { to: to.into(), value: value.to_be_bytes(), data: data.into() })
        .collect())
}
