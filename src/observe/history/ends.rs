//! Adds to the history how occurrences ended on the target chain.
//!
//! When the chain's time has passed the validity of a slot's operations, their outcome is final: then one search
//! covers everything in the slot's history. If it is missing, because the endpoint did not answer or the operator
//! restarted, `trace` reads it from the chain.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ditto_chain::{ContractsConfig, Head, Heads, Rpc};
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use ditto_protocol::task::Occurrence;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::chain::{Hashes, search};
use super::{Event, History, Line};
use crate::observe::agreement::Agreement;

/// Slots remembered until their operations expire, by default after three slots.
const MAX_SLOTS: usize = 64;
/// Hashes remembered per slot: two for each of some thousand occurrences.
const MAX_HASHES: usize = 16_384;

/// The hashes to search for, by slot of the attempt.
#[derive(Debug, Default)]
pub(super) struct OpenSlots(Mutex<BTreeMap<Slot, Hashes>>);

impl OpenSlots {
    /// Adds the hashes in a history line.
    pub fn note(&self, line: &Line) {
        let mut slots = self.0.lock();
        if matches!(line.event, Event::Due { .. }) {
            slots.entry(line.attempt).or_default();
        }
        // A slot that was taken out is not searched again.
        if let Some(hashes) = slots.get_mut(&line.attempt).filter(|hashes| hashes.count() < MAX_HASHES) {
            hashes.note(line);
        }
        while slots.len() > MAX_SLOTS {
            slots.pop_first();
        }
    }

    /// Takes out the earliest slots that are over.
    pub fn take(&self, is_over: impl Fn(Slot) -> bool) -> BTreeMap<Slot, Hashes> {
        let mut slots = self.0.lock();
        let open = slots.keys().copied().find(|slot| !is_over(*slot));
        let rest = open.map_or_default(|slot| slots.split_off(&slot));
        std::mem::replace(&mut *slots, rest)
    }
}

/// Searches for outcomes and writes them to the history.
pub struct Endings {
    pub history: History,
    pub rpc: Arc<Rpc>,
    pub contracts: ContractsConfig,
    /// The validity of operations.
    pub network: NetworkConfig,
    /// Learns whether a quorum agreed with this operator.
    pub agreement: Arc<Agreement>,
}

impl Endings {
    /// Checks with every block of the target chain whether a slot is over, until `stop`.
    pub async fn follow(self, mut heads: Heads, stop: CancellationToken) {
        let polling = async {
            while heads.next_second().await {
                if let Some(head) = heads.latest() {
                    self.poll(head).await;
                }
            }
        };
        tokio::select! {
            () = stop.cancelled() => {}
            () = polling => {}
        }
    }

    async fn poll(&self, head: Head) {
        for (slot, hashes) in self.history.open.take(|slot| self.network.valid_until(slot) < head.timestamp) {
            // The last valid block is before the head, and by now every endpoint has that one.
            match search(&self.rpc, &self.contracts, &hashes, head.number.saturating_sub(1)).await {
                Ok(events) => self.record(slot, &hashes, events),
                Err(error) => {
                    tracing::debug!(slot, %error, "cannot add the outcomes of the slot's tasks to the history")
                }
            }
        }
    }

    fn record(&self, attempt: Slot, hashes: &Hashes, events: Vec<(Occurrence, Event)>) {
        let mut open: BTreeSet<Occurrence> = hashes.occurrences();
        for (occurrence, event) in events {
            if event.is_end() {
                open.remove(&occurrence);
            }
            if let Some((operation, approved)) = event.decision()
                && let Some(own) = hashes.verdict(operation)
            {
                self.agreement.decided(attempt, own, approved);
            }
            self.history.record(occurrence, attempt, || event);
        }
        for occurrence in open {
            self.history.record(occurrence, attempt, || Event::Expired);
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use alloy::primitives::{Address, B256};
    use axum::routing::post;
    use axum::{Json, Router};
    use ditto_chain::{ChainConfig, LogEntry};
    use serde_json::{Value, json};

    use super::super::chain::tests::{CENTER, ENTRY_POINT, certified, contracts, ended, log};
    use super::*;

    const OURS: B256 = B256::repeat_byte(5);
    const LATE: B256 = B256::repeat_byte(6);
    const PROPOSAL: B256 = B256::repeat_byte(7);

    /// An endpoint that has these logs and the blocks up to 20; and the requests that it received.
    async fn node(logs: Vec<LogEntry>) -> (Arc<Rpc>, Arc<Mutex<Vec<Value>>>) {
        let asked = Arc::new(Mutex::new(Vec::new()));
        let noted = asked.clone();
        let answer = move |Json(requests): Json<Value>| async move {
            let one = |request: &Value| {
                let result = match request["method"].as_str().unwrap() {
                    "eth_chainId" => json!("0x1"),
                    "eth_getBlockByNumber" if request["params"][0] == "0x14" => {
                        json!({ "number": "0x14", "hash": B256::ZERO, "timestamp": "0x1" })
                    }
                    "eth_getBlockByNumber" => Value::Null,
                    _ => {
                        noted.lock().push(request["params"][0].clone());
                        let mut logs = json!(logs);
                        for log in logs.as_array_mut().unwrap() {
                            log["transactionIndex"] = json!("0x0");
                        }
                        logs
                    }
                };
                json!({ "jsonrpc": "2.0", "id": request["id"], "result": result })
            };
            Json(requests.as_array().unwrap().iter().map(one).collect::<Value>())
        };
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, Router::new().route("/", post(answer))).await });
        let mut config = ChainConfig::new(vec![url.into()]);
        config.timeout_ms = ditto_fixtures::PATIENCE_MS;
        (Arc::new(Rpc::new(1, &config).unwrap()), asked)
    }

    fn network() -> NetworkConfig {
        serde_json::from_value(json!({
            "name": "test", "target_chain": 1, "genesis_seconds": 0, "slot_seconds": 2, "aggregator": Address::ZERO,
        }))
        .unwrap()
    }

    /// The head with this number; one block per second.
    fn head(number: u64) -> Head {
        Head { number, hash: B256::ZERO, parent: B256::ZERO, timestamp: number, base_fee: 0 }
    }

    fn line(workflow: u64, slot: Slot, event: Event) -> Line {
        Line { at_ms: 0, workflow, slot, attempt: slot, event }
    }

    fn judged(workflow: u64, operation: B256) -> Line {
        let (performer, verdict) = (Address::ZERO, "approve".to_owned());
        line(workflow, 7, Event::Judged { performer, proposal: PROPOSAL, index: 0, operation, verdict })
    }

    #[tokio::test]
    async fn a_finished_slot_is_searched_once_and_every_occurrence_gets_its_outcome() {
        let certificate = LogEntry { log_index: 1, ..log(CENTER, 16, &certified(PROPOSAL, 0)) };
        let logs = vec![log(ENTRY_POINT, 16, &ended(OURS, true)), certificate];
        let (rpc, asked) = node(logs).await;
        let (lines, receiver) = crossbeam_channel::bounded(16);
        let history = History { lines: Some(lines), ..History::default() };
        let agreement = Arc::<Agreement>::default();
        let ends = Endings {
            history: history.clone(),
            rpc,
            contracts: contracts(),
            network: network(),
            agreement: agreement.clone(),
        };
        let due = |slot: Slot| Event::Due { pin: slot * 2 - 1, code: B256::ZERO };
        for line in [line(1, 7, due(7)), judged(1, OURS), judged(2, LATE), line(3, 7, due(7)), line(1, 8, due(8))] {
            history.open.note(&line);
        }
        // Slot 7 begins at second 14, and its operations are valid until 20.
        ends.poll(head(20)).await;
        assert!(asked.lock().is_empty() && receiver.is_empty(), "the operations may still execute");
        ends.poll(head(21)).await;
        let (block, transaction) = (16, B256::with_last_byte(0xee));
        let found: Vec<(u64, Event)> = receiver.try_iter().map(|line| (line.workflow, line.event)).collect();
        let certified = Event::Certified { proposal: PROPOSAL, index: 0, signers: 4, block, transaction };
        let executed = Event::Executed { operation: OURS, block, transaction };
        assert_eq!(found, [(1, certified.clone()), (2, certified), (1, executed), (2, Event::Expired)]);
        history.open.note(&judged(2, LATE));
        ends.poll(head(22)).await;
        assert!(receiver.is_empty(), "the outcome is already recorded");
        let asked = asked.lock();
        assert_eq!(asked.len(), 1, "one request covers all tasks: {asked:#?}");
        assert_eq!((&asked[0]["fromBlock"], &asked[0]["toBlock"]), (&json!("0xe"), &json!("0x14")));
        assert_eq!(asked[0]["topics"][1], json!([OURS, LATE, PROPOSAL]));
    }

    #[tokio::test]
    async fn an_operation_is_not_reported_as_expired_while_the_node_lags() {
        let (rpc, asked) = node(Vec::new()).await;
        let (lines, receiver) = crossbeam_channel::bounded(16);
        let history = History { lines: Some(lines), ..History::default() };
        let agreement = Arc::<Agreement>::default();
        let ends = Endings {
            history: history.clone(),
            rpc,
            contracts: contracts(),
            network: network(),
            agreement: agreement.clone(),
        };
        history.open.note(&line(1, 7, Event::Due { pin: 13, code: B256::ZERO }));
        history.open.note(&judged(1, OURS));
        // The previous block is the 21st, and the endpoint has 20.
        ends.poll(head(22)).await;
        assert_eq!((asked.lock().len(), receiver.len()), (0, 0));
    }

    #[test]
    fn the_number_of_remembered_slots_is_bounded() {
        let open = OpenSlots::default();
        for slot in 0..MAX_SLOTS as u64 + 5 {
            open.note(&line(1, slot, Event::Due { pin: slot, code: B256::ZERO }));
            open.note(&line(1, slot, Event::Expired));
        }
        assert_eq!(open.take(|slot| slot < 10).into_keys().collect::<Vec<_>>(), [5, 6, 7, 8, 9]);
        assert_eq!(open.take(|_| true).len(), MAX_SLOTS - 5);
        assert!(open.take(|_| true).is_empty());
    }
}
