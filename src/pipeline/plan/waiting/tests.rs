//! The plan stage in slots outside this release's edition.
//!
//! The endpoint has blocks and no contracts. So a slot inside the edition gets its pins, and then fails to open.
#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use alloy::primitives::{Address, B256};
use alloy::signers::local::PrivateKeySigner;
use ditto_chain::{Batcher, Heads, Rpc, SetReader};
use ditto_daemon::stage::{Deadline, Handler, Outcome, Pipeline, StageConfig};
use ditto_fixtures::{ManualClock, PATIENCE};
use ditto_p2p::NullTransport;
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::edition::{EDITION, EditionStarts};
use ditto_protocol::network::{NetworkConfig, set_rules_unknown_from};
use ditto_protocol::proposal::BatchId;
use ditto_telemetry::{Readiness, measured};
use ditto_workflow::reads::ReadCache;
use serde_json::json;
use tokio::sync::mpsc;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::*;
use crate::config::OperatorConfig;
use crate::duties::standby;
use crate::pipeline::plan::open::tests::stalled_at;
use crate::pipeline::plan::{Checks, Plan};
use crate::pipeline::script::NoScripts;
use crate::pipeline::wiring::{Deps, PlanInputs, Wiring};
use crate::slashing_protection::Journal;

const SLOT_SECONDS: u64 = 100;
const FIRST: Slot = 10;
const END: Slot = 20;

/// The plan stage of a running operator, on a network that has announced no edition yet.
struct Bench {
    plan: Arc<Plan>,
    clock: Arc<ManualClock>,
    _stop: DropGuard,
    _state: tempfile::TempDir,
}

impl Bench {
    /// The endpoint's last block is the pin of `last_slot`.
    async fn new(last_slot: Slot) -> Self {
        let state = tempfile::tempdir().unwrap();
        let nowhere = Address::ZERO;
        let config: OperatorConfig = serde_json::from_value(json!({
            "state_dir": state.path(),
            "network": {
                "name": "test", "target_chain": 1, "genesis_seconds": 0, "slot_seconds": SLOT_SECONDS, "aggregator": nowhere,
            },
            "chains": { "1": {
                "rpc": [stalled_at(last_slot * SLOT_SECONDS - 1).await], "pin_lag_seconds": 1,
                "contracts": {
                    "attestation_center": nowhere, "obls": nowhere, "hook": nowhere, "validator_module": nowhere,
                    "registry": nowhere,
                },
            } },
        }))
        .unwrap();
        let contracts = config.contracts().unwrap();
        let rpc = Arc::new(Rpc::new(1, &config.chains[&1]).unwrap());
        let stop = CancellationToken::new();
        let mut heads = Heads::follow(rpc.clone(), Duration::from_secs(60), stop.clone());
        assert!(heads.changed().await);
        let consensus = ditto_fixtures::secret(0);
        let identity = Journal::identity("test", 1, &consensus.public());
        Journal::init(state.path(), &identity, 0).unwrap();
        let clock = ManualClock::at(0);
        let readiness = Readiness::new();
        let deps = Deps {
            contracts,
            domain: ditto_fixtures::domain(),
            clock: SlotClock::new(config.network.schedule(), clock.clone()),
            chains: Arc::new(BTreeMap::from([(1, Batcher::start(rpc.clone(), 1))])),
            heads: Arc::new(BTreeMap::from([(1, heads)])),
            sets: SetReader::new(rpc, nowhere, 0),
            admitted: AcceptedSets::new(),
            set_changed: Arc::default(),
            sandbox: Arc::new(NoScripts),
            workers: None,
            consensus,
            signer: PrivateKeySigner::from_bytes(&ditto_fixtures::signer_key(0)).unwrap().into(),
            journal: Journal::open(state.path(), &identity, &config.journal, 0).unwrap(),
            turns: Arc::default(),
            transport: Arc::new(NullTransport::default()),
            events: mpsc::channel(1).1,
            deliveries: Arc::default(),
            stats: Arc::default(),
            evidence: None,
            checks: Checks { chain: readiness.check("chain"), set: readiness.check("operator_set") },
            standby: standby::Ends::none(),
            stake: None,
            config: Arc::new(config),
        };
        let wiring = Wiring::new(&deps);
        let mut pipeline = Pipeline::new("test", PATIENCE);
        let sizes = StageConfig::waiting(2, 1);
        let inputs = PlanInputs {
            reads: ReadCache::new(deps.chains, &deps.config.reads),
            sets: deps.sets,
            checks: deps.checks,
            simulate: pipeline.queue("simulate", &sizes).0,
            finish: wiring.finish(pipeline.queue("propose", &sizes).0, pipeline.queue("judge", &sizes).0),
        };
        Self { plan: wiring.plan(inputs).stage, clock, _stop: stop.drop_guard(), _state: state }
    }

    /// The operator adopts an announcement: the edition begins in [`FIRST`], and the next one in `end`.
    fn announce(&self, end: Option<Slot>) {
        let mut announced = NetworkConfig::clone(&self.plan.network);
        EditionStarts::from_fn(|edition| if edition > EDITION { end } else { Some(FIRST) }).configure(&mut announced);
        self.plan.network.adopt_table(&announced);
    }

    /// The stage's outcome for a slot. It has no time to wait for anything.
    async fn handle(&self, slot: Slot) -> Outcome {
        self.clock.set(slot * SLOT_SECONDS * 1_000);
        self.plan.handle(slot.into(), Deadline::after(Duration::ZERO)).await
    }

    async fn has_pins(&self, slot: Slot) -> bool {
        self.clock.set(slot * SLOT_SECONDS * 1_000);
        self.plan.opener.pins(slot, Deadline::after(PATIENCE)).await.is_ok()
    }

    fn reason(&self) -> Option<OutsideEdition> {
        *self.plan.waiting.0.lock()
    }
}

fn missed_slots() -> u64 {
    measured("ditto_operator_slots_missed_total", &[]) as u64
}

#[tokio::test]
#[test_fork::fork]
async fn an_operator_waits_for_an_edition_that_is_announced_while_it_runs() {
    assert_eq!(missed_slots(), 0);
    let bench = Bench::new(FIRST).await;
    assert_eq!(bench.handle(0).await, "outside_edition");
    assert_eq!(bench.reason(), Some(OutsideEdition::Unannounced));
    assert!(!bench.has_pins(FIRST).await);

    bench.announce(None);
    let stats = &bench.plan.stats;
    for slot in 1..FIRST {
        assert_eq!(bench.handle(slot).await, "outside_edition");
        // The operators that have not upgraded yet get batches certified.
        stats.participation.close(slot, &[BatchId { proposal: B256::ZERO, index: 0 }].into());
    }
    assert_eq!(bench.reason(), Some(OutsideEdition::NotBegun { from: FIRST }));
    assert_eq!(missed_slots(), 0);
    assert_eq!(stats.recent(), [], "it had no role, and missed no turn");
    assert_eq!(stats.participation.problem(SLOT_SECONDS), None);
    assert!(stats.overload().is_none() && !bench.plan.budget.control.has_recently_deferred());

    assert!(bench.has_pins(FIRST).await);
    assert_ne!(bench.handle(FIRST).await, "outside_edition");
    assert_eq!(missed_slots(), 1, "inside the edition, a slot that does not open is missed");
}

#[tokio::test]
#[test_fork::fork]
async fn an_operator_stops_when_a_later_edition_begins() {
    assert_eq!(missed_slots(), 0);
    let before = Bench::new(END - 1).await;
    before.announce(Some(END));
    assert!(before.has_pins(END - 1).await);

    let bench = Bench::new(END).await;
    bench.announce(None);
    assert!(bench.has_pins(END).await);

    bench.announce(Some(END));
    assert!(!bench.has_pins(END).await);
    assert_eq!(bench.handle(END).await, "outside_edition");
    assert_eq!(bench.reason(), Some(OutsideEdition::Ended { from: END }));
    // The endpoint has no block for this slot, so the announcement is not read either.
    set_rules_unknown_from(&bench.plan.network, Some(END + 5));
    assert_eq!(bench.handle(END + 5).await, "outside_edition");
    assert_eq!(missed_slots(), 0);
}

#[test]
fn a_lasting_reason_is_new_only_once() {
    let waiting = Waiting::default();
    assert!(!waiting.end());
    let announced = OutsideEdition::NotBegun { from: FIRST };
    let postponed = OutsideEdition::NotBegun { from: END };
    let reasons = [OutsideEdition::Unannounced, OutsideEdition::Unannounced, announced, announced, postponed];
    assert_eq!(reasons.map(|reason| waiting.extend(reason)), [true, false, true, false, true]);
    assert!(waiting.end() && !waiting.end());
}
