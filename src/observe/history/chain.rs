//! Reads from the target chain which certificates decided an occurrence's batches, and how the occurrence ended.

use std::collections::{BTreeMap, BTreeSet};

use alloy::primitives::{B256, LogData};
use alloy::sol_types::SolEvent;
use ditto_chain::bindings::EntryPoint::{UserOperationEvent, UserOperationRevertReason};
use ditto_chain::bindings::attestation_center::AttestationCenter::{BatchCertified, TaskRejected};
use ditto_chain::{ContractsConfig, LogEntry, LogFilter, OperationFailure, OutcomeDecoder, Rejection, Rpc, RpcError};
use ditto_protocol::proposal::BatchId;
use ditto_protocol::task::Occurrence;
use futures::future::try_join_all;

use super::{Event, Line};
use ditto_workflow::dry_run::decode_revert;

/// Blocks after the pin that `trace` searches: minutes on any chain, far more than an operation's validity.
const SEARCH_BLOCKS: u64 = 256;
/// Most values in one `eth_getLogs`: geth accepts no more alternatives for a topic.
const MAX_TOPICS: usize = 1_000;
/// The events to search for. All four have the operation or the proposal in the same topic.
const EVENTS: [B256; 4] = [
    UserOperationEvent::SIGNATURE_HASH,
    UserOperationRevertReason::SIGNATURE_HASH,
    BatchCertified::SIGNATURE_HASH,
    TaskRejected::SIGNATURE_HASH,
];

/// The hashes by which the chain knows occurrences. An operation's hash does not contain its occurrence, so a
/// performer may propose one operation for several.
#[derive(Debug, Default)]
pub(super) struct Hashes {
    /// The earliest pin of the occurrences. Their events can only be in later blocks.
    pin: Option<u64>,
    operations: BTreeSet<(B256, Occurrence)>,
    batches: BTreeSet<(BatchId, Occurrence)>,
    /// This operator's verdicts by operation, without abstentions.
    verdicts: BTreeMap<B256, String>,
}

impl Hashes {
    /// Adds the hashes in a history line.
    pub fn note(&mut self, line: &Line) {
        let occurrence = line.occurrence();
        match &line.event {
            Event::Due { pin, .. } => self.pin = Some(self.pin.map_or(*pin, |first| first.min(*pin))),
            // Results other than operations have no hash.
            Event::Found { detail, .. } => {
                self.operations.extend(detail.parse::<B256>().map(|operation| (operation, occurrence)));
            }
            Event::Proposed { operation, .. } => {
                self.operations.insert((*operation, occurrence));
            }
            Event::Judged { operation, proposal, index, verdict, .. } => {
                if verdict != "abstain" {
                    self.verdicts.insert(*operation, verdict.clone());
                }
                self.operations.insert((*operation, occurrence));
                self.batches.insert((BatchId { proposal: *proposal, index: *index }, occurrence));
            }
            _ => {}
        }
    }

    /// This operator's verdict on an operation.
    pub fn verdict(&self, operation: B256) -> Option<&str> {
        self.verdicts.get(&operation).map(String::as_str)
    }

    /// Number of hashes.
    pub fn count(&self) -> usize {
        self.operations.len() + self.batches.len()
    }

    /// All occurrences that have an operation.
    pub fn occurrences(&self) -> BTreeSet<Occurrence> {
        self.operations.iter().map(|(_, occurrence)| *occurrence).collect()
    }
}

/// The occurrences that have this hash.
fn occurrences_with<H: Copy + Ord>(hash: H, hashes: &BTreeSet<(H, Occurrence)>) -> Vec<Occurrence> {
    let first = Occurrence { workflow: 0, slot: 0 };
    let from = hashes.range((hash, first)..);
    from.take_while(|(other, _)| *other == hash).map(|(_, occurrence)| *occurrence).collect()
}

/// Searches the target chain for the occurrence with this history.
///
/// # Errors
/// When no endpoint answers.
pub async fn ask(contracts: &ContractsConfig, rpc: &Rpc, lines: &[Line]) -> Result<Vec<Event>, RpcError> {
    let mut hashes = Hashes::default();
    for line in lines {
        hashes.note(line);
    }
    let pins = lines.iter().filter_map(|line| if let Event::Due { pin, .. } = line.event { Some(pin) } else { None });
    let Some(last) = pins.max() else { return Ok(Vec::new()) };
    if hashes.operations.is_empty() {
        return Ok(Vec::new());
    }
    // Some nodes refuse to search beyond their latest block.
    let head = rpc.block_number().await?;
    let until = last.saturating_add(SEARCH_BLOCKS).min(head);
    let events = search(rpc, contracts, &hashes, until).await?;
    Ok(events.into_iter().map(|(_, event)| event).collect())
}

/// The events on the chain up to a block, in chronological order.
pub(super) async fn search(
    rpc: &Rpc,
    contracts: &ContractsConfig,
    hashes: &Hashes,
    until: u64,
) -> Result<Vec<(Occurrence, Event)>, RpcError> {
    let Some(from) = hashes.pin.map(|pin| pin.saturating_add(1)).filter(|from| *from <= until) else {
        return Ok(Vec::new());
    };
    let operations = hashes.operations.iter().map(|(operation, _)| *operation);
    let topics: BTreeSet<B256> = operations.chain(hashes.batches.iter().map(|(batch, _)| batch.proposal)).collect();
    let topics: Vec<B256> = topics.into_iter().collect();
    if topics.is_empty() {
        return Ok(Vec::new());
    }
    let anchor = rpc.log_anchor(until).await?;
    let address = vec![contracts.entry_point, contracts.attestation_center];
    let filter = |topics: &[B256]| LogFilter {
        address: address.clone(),
        topics: vec![EVENTS.to_vec(), topics.to_vec()],
        from,
        to: until,
    };
    let filters: Vec<LogFilter> = topics.chunks(MAX_TOPICS).map(filter).collect();
    let found = try_join_all(filters.iter().map(|filter| rpc.logs(anchor, filter))).await?;
    let logs: Vec<LogEntry> = found.into_iter().flatten().filter_map(LogEntry::from_log).collect();
    Ok(decode_events(&logs, contracts, hashes))
}

fn decode_events(logs: &[LogEntry], contracts: &ContractsConfig, hashes: &Hashes) -> Vec<(Occurrence, Event)> {
    let mut decoder = OutcomeDecoder::default();
    let mut events = Vec::new();
    for log in logs {
        let Some(data) = LogData::new(log.topics.clone(), log.data.clone()) else { continue };
        let block = log.block_number;
        let transaction = log.transaction_hash;
        let (occurrences, event) = if log.address == contracts.entry_point {
            let Some(outcome) = decoder.decode(&log.topics, &log.data) else { continue };
            let operation = outcome.operation;
            let reverted = |reason| Event::Reverted { operation, reason, block, transaction };
            let end = match outcome.failure {
                None => Event::Executed { operation, block, transaction },
                Some(OperationFailure::Calls(data)) => reverted(decode_revert(&data)),
                Some(_) => reverted(String::new()),
            };
            (occurrences_with(operation, &hashes.operations), end)
        } else if log.address != contracts.attestation_center {
            continue;
        } else if let Ok(event) = BatchCertified::decode_log_data(&data) {
            let proposal = event.proposal;
            let index = event.index;
            let signers = event.signers.iter().map(|byte| byte.count_ones()).sum();
            let certified = Event::Certified { proposal, index, signers, block, transaction };
            (occurrences_with(BatchId { proposal, index }, &hashes.batches), certified)
        } else if let Some(Rejection { operation, reason, .. }) = Rejection::decode(&log.topics, &log.data) {
            (occurrences_with(operation, &hashes.operations), Event::Rejected { operation, reason, block, transaction })
        } else {
            continue;
        };
        events.extend(occurrences.into_iter().map(|occurrence| (block, occurrence, event.clone())));
    }
    // The contract emits a certificate's event after those of its tasks.
    events.sort_by_key(|(block, _, event)| (*block, event.is_end()));
    events.into_iter().map(|(_, occurrence, event)| (occurrence, event)).collect()
}

#[cfg(test)]
pub(super) mod tests {
    #![allow(clippy::unwrap_used)]
    use super::*;
    use alloy::primitives::{Address, Bytes, U256};
    use alloy::sol_types::{Revert, SolError};
    use ditto_protocol::verdict::Reason;

    pub const CENTER: Address = Address::repeat_byte(1);
    pub const ENTRY_POINT: Address = Address::repeat_byte(2);

    pub fn contracts() -> ContractsConfig {
        let other = Address::repeat_byte(3);
        ContractsConfig {
            attestation_center: CENTER,
            obls: other,
            hook: other,
            validator_module: other,
            registry: other,
            entry_point: ENTRY_POINT,
        }
    }

    pub fn log(address: Address, block: u64, event: &impl SolEvent) -> LogEntry {
        let data = event.encode_log_data();
        let topics = data.topics().to_vec();
        let transaction_hash = B256::with_last_byte(0xee);
        let block_hash = B256::ZERO;
        let data = data.data;
        LogEntry { address, topics, data, block_number: block, block_hash, transaction_hash, log_index: 0 }
    }

    pub fn ended(operation: B256, success: bool) -> UserOperationEvent {
        let sender = Address::ZERO;
        let paymaster = Address::ZERO;
        let none = U256::ZERO;
        UserOperationEvent {
            userOpHash: operation,
            sender,
            paymaster,
            nonce: none,
            success,
            actualGasCost: none,
            actualGasUsed: none,
        }
    }

    pub fn certified(proposal: B256, index: u16) -> BatchCertified {
        BatchCertified {
            proposal,
            index,
            slot: 7,
            setId: 1,
            signers: Bytes::from(vec![0b111, 0b1]),
            handedOver: U256::ZERO,
        }
    }

    #[test]
    fn only_the_occurrence_s_own_events_are_returned_in_order() {
        let ours = B256::repeat_byte(5);
        let theirs = B256::repeat_byte(6);
        let proposal = B256::repeat_byte(7);
        let judged = Event::Judged {
            performer: Address::ZERO,
            proposal,
            index: 1,
            operation: ours,
            verdict: "approve".to_owned(),
        };
        let mut hashes = Hashes::default();
        hashes.note(&Line { at_ms: 0, workflow: 3, slot: 7, attempt: 7, event: judged });
        let why = UserOperationRevertReason {
            userOpHash: ours,
            sender: Address::ZERO,
            nonce: U256::ZERO,
            revertReason: Revert::from("too poor").abi_encode().into(),
        };
        let refused = |operation| TaskRejected { proposal, userOpHash: operation, reason: Reason::Policy as u8 };
        let logs = [
            log(CENTER, 8, &refused(theirs)),
            log(CENTER, 8, &refused(ours)),
            log(CENTER, 8, &certified(proposal, 1)),
            log(CENTER, 9, &certified(proposal, 0)),
            log(CENTER, 9, &certified(theirs, 1)),
            log(ENTRY_POINT, 9, &why),
            log(ENTRY_POINT, 9, &ended(ours, false)),
            log(ENTRY_POINT, 9, &ended(theirs, true)),
            log(Address::ZERO, 9, &ended(ours, true)),
            log(ENTRY_POINT, 10, &ended(ours, true)),
        ];
        let events = decode_events(&logs, &contracts(), &hashes);
        assert!(events.iter().all(|(occurrence, _)| *occurrence == Occurrence { workflow: 3, slot: 7 }));
        let events: Vec<Event> = events.into_iter().map(|(_, event)| event).collect();
        let transaction = B256::with_last_byte(0xee);
        let expected = [
            format!("certified   batch 07070707/1, by 4 operators; block 8, transaction {transaction}"),
            format!("rejected    policy; block 8, transaction {transaction}"),
            format!("executed    its calls reverted: too poor; block 9, transaction {transaction}"),
            format!("executed    its calls went through; block 10, transaction {transaction}"),
        ];
        assert_eq!(events.iter().map(ToString::to_string).collect::<Vec<_>>(), expected);
        assert_eq!(events.iter().map(Event::is_end).collect::<Vec<_>>(), [false, true, true, true]);
    }
}
