//! Ends tasks: by their on-chain outcome, whoever submitted them, or when their validity is over.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::time::Instant;

use alloy::eips::BlockNumHash;
use alloy::primitives::{B256, U256};
use alloy::rpc::types::Log;
use ditto_chain::bindings::attestation_center::AttestationCenter;
use ditto_chain::{Anchor, EthCall, Head, Header, LATEST, LogFilter, OutcomeDecoder, Receipt, Request, RpcError};
use ditto_tx::Stage;

use super::note::{Note, encoded};
use super::outcome::{Outcomes, read, written_off};
use super::{Confirm, Flight, PollError};
use crate::batch::{Batch, Certified, PartId};
use crate::ledger::Unfinished;
use crate::submit::call;
use crate::task_state::TaskState;

/// Most batches written off per poll; the others follow at the next.
const MAX_WRITE_OFFS_PER_POLL: usize = 32;
/// Where the event search begins if a batch's age is unknown, in blocks before its end.
const MAX_SEARCH_BLOCKS: u64 = 256;

impl Confirm {
    /// Ends the batches whose validity the chain's time has passed.
    pub(super) async fn write_off(&mut self) -> Result<(), PollError> {
        // Blocks that may still be reorganised decide nothing: neither an outcome nor an expiry.
        let Some(confirmed) = self.heads.followed_by(self.config.confirmations) else { return Ok(()) };
        let before = confirmed.timestamp.saturating_sub(self.config.reorg_margin_seconds);
        // Wait for transactions that are mined but not deep enough yet.
        let is_mined = |flight: &&Flight| matches!(flight.in_flight.submission.stage, Stage::Mined { .. });
        let mined: HashSet<PartId> =
            self.watched.flights.iter().filter(is_mined).filter_map(|flight| flight.in_flight.batch()).collect();
        let due = self.watched.backoff.due(self.ledger.overdue(before), Instant::now());
        for id in due.into_iter().filter(|id| !mined.contains(id)).take(MAX_WRITE_OFFS_PER_POLL) {
            let Some(unfinished) = self.ledger.batch(id)? else { continue };
            match self.end(&unfinished, confirmed).await {
                // The nodes may have pruned that time, or the search is too slow for them. Other batches do not
                // wait for it.
                Err(PollError::Rpc(
                    error @ (RpcError::Node { .. }
                    | RpcError::TooLarge { .. }
                    | RpcError::Shape { .. }
                    | RpcError::Transport { .. }),
                )) => {
                    let pause = self.watched.backoff.record_failure(id, Instant::now());
                    tracing::warn!(batch = %id, %error, ?pause, "cannot read a batch's outcome from the nodes: it stays open and will be retried");
                    // A timeout takes long, and nodes that are down cannot answer for other batches either: those
                    // follow at the next poll.
                    if matches!(error, RpcError::Transport { .. }) {
                        return Err(error.into());
                    }
                }
                ended => ended?,
            }
        }
        Ok(())
    }

    /// Ends an expired part: with its on-chain outcome, or else with the locally recorded reason.
    async fn end(&mut self, unfinished: &Unfinished, confirmed: Head) -> Result<(), PollError> {
        let mut outcomes = self.search(unfinished, confirmed).await?;
        outcomes.notes.extend(unfinished.notes.iter().map(|(index, stored)| (*index, Note::decode(stored))));
        for (index, state) in self.ledger.states(unfinished.id())? {
            let verdict = unfinished
                .certified
                .as_ref()
                .and_then(|certified| certified.verdicts.0.get(usize::from(index)))
                .copied();
            let note = outcomes.notes.get(&index);
            let tally = self.vote_pool.tally(&unfinished.batch, index, &self.governance);
            let end = written_off(&state, verdict, note, tally);
            outcomes.ends.entry(index).or_insert(end);
        }
        self.settle(unfinished.id(), &unfinished.batch, outcomes).await?;
        // Certificates that waited for it may be valid for longer.
        match &unfinished.certified {
            Some(certified) => Ok(self.release_and_resume_twins(certified)?),
            None => Ok(()),
        }
    }

    /// Ends the tasks of a part that already have an on-chain outcome, whoever submitted them.
    pub(super) async fn settle_from_chain(&mut self, unfinished: &Unfinished) -> Result<(), PollError> {
        let Some(confirmed) = self.heads.followed_by(self.config.confirmations) else { return Ok(()) };
        let outcomes = self.search(unfinished, confirmed).await?;
        self.settle(unfinished.id(), &unfinished.batch, outcomes).await
    }

    pub(super) async fn settle(&mut self, id: PartId, batch: &Batch, outcomes: Outcomes) -> Result<(), PollError> {
        if !outcomes.notes.is_empty() {
            self.ledger.note(id, encoded(outcomes.notes)).await?;
        }
        if outcomes.ends.is_empty() {
            return Ok(());
        }
        let now_ms = self.clock.now_ms();
        let ended = self.ledger.end(batch, outcomes.ends.into_iter().collect(), now_ms).await?;
        self.ledger_check.ready();
        self.report.ended(&ended, now_ms);
        let mut reasons: BTreeMap<(&str, &str), usize> = BTreeMap::new();
        for transition in &ended {
            if let TaskState::FailedOnChain { reason } | TaskState::Expired { reason } = &transition.state {
                *reasons.entry((transition.state.label(), reason)).or_default() += 1;
            }
        }
        if !reasons.is_empty() {
            let tasks: usize = reasons.values().sum();
            let reasons: Vec<String> =
                reasons.iter().map(|((state, why), count)| format!("{count} {state}: {why}")).collect();
            tracing::warn!(batch = %id, slot = batch.slot(), tasks, reasons = reasons.join("; "), "tasks did not execute");
        }
        Ok(())
    }

    /// The outcomes of a part, from the EntryPoint's events up to this block, whoever submitted it.
    async fn search(&mut self, unfinished: &Unfinished, until: Head) -> Result<Outcomes, PollError> {
        let from = self.first_search_block(unfinished, until);
        if from > until.number {
            return Ok(Outcomes::default());
        }
        // A node that lacks this block would wrongly report, without an error, that nothing happened.
        let anchor = BlockNumHash { number: until.number, hash: until.hash };
        let logs = self.events(unfinished, from, anchor).await?;
        let mut outcomes = read(&unfinished.batch, &self.domain, &self.contracts, &logs);
        if outcomes.ends.values().any(|end| matches!(end, TaskState::Executed { .. })) {
            // Executed, but not in this batch: another batch carried the operation.
            let batch = unfinished.batch.id;
            let call = AttestationCenter::doneCall { proposal: batch.proposal, index: batch.index };
            let request = Request::execute(&EthCall::function(self.contracts.attestation_center, &call), LATEST);
            let done: U256 = self.rpc.ask_for(request.anchored(Anchor::Chain(anchor))).await?;
            for (task_index, end) in &mut outcomes.ends {
                if let TaskState::Executed { tx } = end
                    && !done.bit(usize::from(*task_index))
                {
                    *end = TaskState::Superseded { tx: *tx };
                }
            }
        }
        // Each part ends only its own tasks.
        let own_tasks = self.ledger.states(unfinished.id())?;
        outcomes.ends.retain(|task_index, _| own_tasks.contains_key(task_index));
        Ok(outcomes)
    }

    /// The first block that matters for a batch. An operation may have lost its nonce in the block right after the
    /// pin, before any node heard of the batch. The proposal names its own pin, so the search is limited.
    fn first_search_block(&self, unfinished: &Unfinished, until: Head) -> u64 {
        if unfinished.since_block == 0 {
            return until.number.saturating_sub(MAX_SEARCH_BLOCKS);
        }
        let pins = &unfinished.batch.proposed.pins;
        let pin = pins.iter().find(|pin| pin.chain_id == self.domain.chain_id).map(|pin| pin.number.saturating_add(1));
        let since = unfinished.since_block;
        pin.map_or(since, |pin| pin.clamp(since.saturating_sub(MAX_SEARCH_BLOCKS), since))
    }

    /// The EntryPoint's events about the accounts of a batch. After days offline this covers more blocks than a
    /// node searches at once, but never more than the operations' validity, after which none can execute.
    async fn events(&mut self, unfinished: &Unfinished, from: u64, anchor: BlockNumHash) -> Result<Vec<Log>, RpcError> {
        let accounts: BTreeSet<B256> = unfinished.batch.nonces().map(|nonce| nonce.account.into_word()).collect();
        let topics = vec![OutcomeDecoder::EVENTS.into(), Vec::new(), accounts.into_iter().collect()];
        let mut filter = LogFilter { address: vec![self.contracts.entry_point], topics, from, to: anchor.number };
        let mut logs = Vec::new();
        loop {
            let page = self.watched.pager.page(&self.rpc, anchor, &filter).await?;
            logs.extend(page.logs);
            if page.last.number >= filter.to {
                return Ok(logs);
            }
            let last: Header =
                self.rpc.ask_for(Request::block(page.last.number).anchored(Anchor::Chain(anchor))).await?;
            if last.timestamp > unfinished.batch.valid_until() {
                return Ok(logs);
            }
            filter.from = page.last.number + 1;
        }
    }

    /// Finds out why a mined transaction reverted: simulates it at the previous block, and at its own, where other
    /// transactions may have come first.
    pub(super) async fn revert_reason(&self, certified: &Certified, gas: u64, receipt: &Receipt) -> String {
        let simulate_at = |block: u64| {
            let call = EthCall::new(self.contracts.attestation_center, call::submit(certified));
            self.rpc.ask(Request::execute(&call.sent_by(self.account.address()).with_gas(gas), block.into()))
        };
        if let Err(RpcError::Reverted(data)) = simulate_at(receipt.block_number.saturating_sub(1)).await {
            return call::reason(&data);
        }
        if receipt.gas_used.saturating_mul(64) >= gas.saturating_mul(63) {
            return "it ran out of gas".to_owned();
        }
        let block = self.rpc.header(receipt.block_number.into()).await;
        if block.is_ok_and(|block| block.timestamp > certified.batch.valid_until()) {
            return "it was mined after its operations had expired".to_owned();
        }
        match simulate_at(receipt.block_number).await {
            Err(RpcError::Reverted(data)) => {
                format!("another transaction of its block came first: {}", call::reason(&data))
            }
            _ => "it reverted on the chain, but not when simulated".to_owned(),
        }
    }
}
