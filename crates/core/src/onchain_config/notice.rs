//! Finds the last announcement whose [guarded values](super::guarded) have had their notice.
//!
//! The notice begins when these values last changed, so it starts again with each further change. The history comes from
//! the contract's events, so running nodes and new nodes agree.

use alloy::eips::BlockNumHash;
use alloy::primitives::{B256, U64};
use alloy::rpc::types::Log;
use alloy::sol_types::{SolCall, SolEvent};
use ditto_chain::bindings::attestation_center::AttestationCenter::{Announced, OwnershipTransferred, announcedAtCall};
use ditto_chain::bindings::obls::OBLS;
use ditto_chain::internal::{LastLog, last_log};
use ditto_chain::{Anchor, LogFilter, Request, Rpc, RpcError};
use ditto_protocol::clock::Slot;
use serde::Deserialize;
use serde_json::json;

use super::Announcement;
use super::guarded::{self, NOTICE_SECONDS};
use super::past::Text;
use super::validation::parse;

/// Requests for one text's log. A node's cover four years of Ethereum, or three months of Base, in pages of 2,000 blocks.
pub(super) const NODE_SEARCH: usize = 20_000;
/// Commands only report, so they give up early. This many also suffice for the text from before the first operator set.
pub(super) const QUICK_SEARCH: usize = 32;
/// Most texts that are read. Governance can only stop new nodes by announcing more within a notice.
const MAX_TEXTS: usize = 256;
/// The first step back in the search for a block from before the notice: two days of Ethereum.
const FIRST_STEP: u64 = 16_384;

/// A notice that has not ended.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Notice {
    /// Unix time.
    pub ends: u64,
    /// The text whose guarded values apply until then: empty if there was none, and `None` if the endpoint does not have it.
    pub settled: Option<String>,
    /// The first slots of editions 2 to 5, if one of these texts has let them begin.
    pub editions: [Option<Slot>; 4],
}

#[derive(Clone, Copy, Deserialize)]
pub(super) struct Block {
    pub number: U64,
    pub timestamp: U64,
}

impl Block {
    pub(super) async fn of(rpc: &Rpc, hash: B256) -> Result<Self, RpcError> {
        rpc.ask_for(Request::new("eth_getBlockByHash", &json!([hash, false])).anchored(Anchor::Hash(hash))).await
    }
}

/// `None` if the contract is from a release without this function.
pub(super) async fn optional<C: SolCall>(
    rpc: &Rpc,
    contract: alloy::primitives::Address,
    call: C,
    block: B256,
) -> Result<Option<C::Return>, RpcError> {
    match rpc.call(contract, &call, block).await {
        Err(RpcError::Reverted(_)) => Ok(None),
        answer => answer.map(Some),
    }
}

impl Announcement {
    /// The notice of this text at a block; `None` if it has ended, or the network gives none. `recent` receives the
    /// complete texts that were read for that, the newest first.
    pub(super) async fn find_notice(
        &self,
        rpc: &Rpc,
        hash: B256,
        requests: usize,
        recent: &mut Vec<Text>,
    ) -> Result<Option<Notice>, RpcError> {
        let parse = |text: &str| parse(self.contract, text, self.chain, self.schedule).ok();
        // Where sets do not wait, governance needs no announcement to take control.
        let waits = optional(rpc, self.obls, OBLS::settleSecondsCall {}, hash).await?.unwrap_or_default() != 0;
        let Some(current) = parse(self.text()).filter(|_| waits) else { return Ok(None) };
        let head = Block::of(rpc, hash).await?;
        let (anchor, now) = (BlockNumHash { number: head.number.to(), hash }, head.timestamp.to::<u64>());
        let announced_at = optional(rpc, self.contract, announcedAtCall {}, hash).await?;
        let is_recent = announced_at.map(|time| time.saturating_to::<u64>() + NOTICE_SECONDS > now);
        let first_set = optional(rpc, self.obls, OBLS::setOfCall { setId: 1 }, hash).await?;
        let Some(founded) = first_set.map(|set| set.createdAtBlock).filter(|_| is_recent != Some(false)) else {
            return Ok(None);
        };
        let mut texts = Texts { rpc, anchor, contract: self.contract, before: (anchor.number, u64::MAX), requests };
        // Earlier contracts do not store the time, and their last text may be years old.
        let mut first = if is_recent.is_some() { 0 } else { block_before(rpc, anchor.number, now).await? };
        let wanted = guarded::of(&current.announced);
        let mut notice = Notice { ends: now + NOTICE_SECONDS, settled: None, editions: [None; 4] };
        // The guarded values of the texts that were read last, when others replaced them, and when the last one began.
        let (mut values, mut replaced, mut later, mut is_current) = (wanted, now, now, true);
        for count in 0..MAX_TEXTS {
            let is_unknown = count == 0 && is_recent.is_none();
            let (text, block, time) = match texts.previous(first, founded).await {
                Ok(Previous::Text { text, block, time }) => (text, block, time),
                Ok(_) | Err(RpcError::Node { .. }) if is_unknown => return Ok(None),
                Ok(Previous::None) if count > 0 => return Ok(Some(Notice { settled: Some(String::new()), ..notice })),
                Ok(_) | Err(RpcError::Node { .. }) => break,
                Err(error) => return Err(error),
            };
            first = 0;
            // Nodes have skipped a broken text, and an incomplete one after a complete one.
            let Some(parsed) = parse(&text).filter(|it| it.missing.is_none() || current.missing.is_some()) else {
                continue;
            };
            let (own, rules) = (guarded::of(&parsed.announced), parsed.announced.network.later());
            if parsed.missing.is_none() {
                recent.push(Text { time, announced: parsed.announced });
            }
            if own != values {
                (values, replaced, is_current) = (own, later, false);
            }
            let starts = [rules.edition_2_from, rules.edition_3_from, rules.edition_4_from, rules.edition_5_from];
            for (kept, from) in notice.editions.iter_mut().zip(starts) {
                *kept = from.filter(|from| self.schedule.start_seconds(*from) <= later).or(*kept);
            }
            if time + NOTICE_SECONDS <= replaced || block <= founded {
                return Ok((!is_current).then_some(Notice { settled: Some(text), ..notice }));
            }
            if is_current {
                notice.ends = time + NOTICE_SECONDS;
            }
            later = time;
        }
        // The last text may have changed anything.
        let ends = announced_at.map_or(notice.ends, |time| time.saturating_to::<u64>() + NOTICE_SECONDS);
        Ok(Some(Notice { ends, ..notice }))
    }
}

/// What precedes an announcement.
enum Previous {
    Text {
        text: String,
        block: u64,
        time: u64,
    },
    /// The search has reached the log of the contract's creation, so no log was pruned.
    None,
    Unknown,
}

/// Reads a contract's announcements, the newest first.
struct Texts<'a> {
    rpc: &'a Rpc,
    anchor: BlockNumHash,
    contract: alloy::primitives::Address,
    /// The block and log index of the last one read.
    before: (u64, u64),
    requests: usize,
}

impl Texts<'_> {
    /// The next text from block `first` on. `founded` is the block of the first operator set.
    async fn previous(&mut self, first: u64, founded: u64) -> Result<Previous, RpcError> {
        let before = self.before;
        let earlier = |log: &Log| {
            let position = log.block_number.zip(log.log_index).filter(|position| *position < before)?;
            // Only the constructor transfers the ownership from nobody.
            if log.topics().starts_with(&[OwnershipTransferred::SIGNATURE_HASH, B256::ZERO]) {
                return Some(None);
            }
            // The decoder replaces bytes that are no UTF-8, as it does for the stored text.
            Some(Some((Announced::decode_log_data(log.data()).ok()?.text, position)))
        };
        let topics = vec![vec![Announced::SIGNATURE_HASH, OwnershipTransferred::SIGNATURE_HASH]];
        let ranges = [(founded.max(first), before.0, self.requests), (first, founded.min(before.0), QUICK_SEARCH)];
        let mut has_gap = false;
        for (from, to, requests) in ranges.into_iter().filter(|(from, to, _)| from <= to) {
            let filter = LogFilter { address: vec![self.contract], topics: topics.clone(), from, to };
            match last_log(self.rpc, self.anchor, &filter, requests, earlier).await? {
                LastLog::Found(Some((text, position))) => {
                    self.before = position;
                    let block: Block = self.rpc.ask_for(Request::block(position.0)).await?;
                    return Ok(Previous::Text { text, block: position.0, time: block.timestamp.to() });
                }
                LastLog::Found(None) if !has_gap => return Ok(Previous::None),
                LastLog::Found(None) | LastLog::NotReturned => {}
                LastLog::Abandoned => has_gap = true,
            }
        }
        Ok(Previous::Unknown)
    }
}

/// A block that is at least a notice older than `now`, or the first one.
async fn block_before(rpc: &Rpc, head: u64, now: u64) -> Result<u64, RpcError> {
    let mut step = FIRST_STEP;
    while step < head {
        let block: Option<Block> = rpc.ask_for(Request::block(head - step)).await?;
        if block.is_none_or(|block| block.timestamp.to::<u64>() + NOTICE_SECONDS <= now) {
            break;
        }
        step *= 2;
    }
    Ok(head.saturating_sub(step))
}
