//! Builds the response of `/status`.
//!
//! It responds from the start, even while the operator waits for chains and peers; values that are not known yet
//! are left out.
//!
//! `docs/reference/status.md` documents the fields.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use alloy::primitives::{Address, B256, U256};
use ditto_chain::{Heads, LATEST, Rpc};
use ditto_daemon::stage::Depths;
use ditto_p2p::Network;
use ditto_p2p::admission::AcceptedSets;
use ditto_protocol::bls::PublicKey;
use ditto_protocol::clock::{Slot, SlotClock};
use ditto_protocol::election::performers;
use ditto_protocol::operators::OperatorSet;
use ditto_settlement::report::Report;
use ditto_telemetry::status::{BalanceStatus, ChainStatus, RoleStatus, SetStatus, Status, TurnStatus};
use ditto_telemetry::{Readiness, StatusFn};
use parking_lot::Mutex;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::config::OperatorConfig;
use crate::duties::stake;
use crate::keyring::Keys;
use crate::observe::income::Income;
use crate::observe::slot_stats::SlotStats;
use crate::pipeline::engine::engine_id;

/// How often the signer's balance is read.
const BALANCE_INTERVAL: Duration = Duration::from_secs(15);
/// Or once in this many slots, if that is longer.
const BALANCE_SLOTS: u64 = 10;
/// How many slots ahead to search for the next turn; an operator with less than a thousandth of the power may have
/// none.
const LOOK_AHEAD: Slot = 1_024;

/// The components from which `/status` reads. Clones share them.
#[derive(Clone)]
pub struct StatusSource(Arc<Inner>);

struct Inner {
    config: Arc<OperatorConfig>,
    clock: SlotClock,
    stats: Arc<SlotStats>,
    readiness: Readiness,
    key: PublicKey,
    signer: Address,
    engine: B256,
    started: Instant,
    heads: OnceLock<Arc<BTreeMap<u64, Heads>>>,
    sets: OnceLock<AcceptedSets>,
    network: OnceLock<Network>,
    stages: OnceLock<Depths>,
    standby: OnceLock<Report>,
    standby_ready: OnceLock<Readiness>,
    stake: OnceLock<stake::Report>,
    income: OnceLock<Income>,
    executor: OnceLock<(ditto_executor::service::Report, Depths)>,
    balance: Mutex<Option<(U256, Instant)>>,
    /// The last search for the next turn: the operator set and the result.
    turn: Mutex<Option<(Arc<OperatorSet>, TurnSearch)>>,
}

/// The slot from which the next turn was searched, and the result.
#[derive(Clone, Copy, Debug)]
struct TurnSearch {
    from: Slot,
    found: Option<Slot>,
}

impl StatusSource {
    /// The components that exist from the start.
    pub(crate) fn new(
        config: &Arc<OperatorConfig>,
        clock: &SlotClock,
        stats: &Arc<SlotStats>,
        readiness: &Readiness,
        keys: &Keys,
    ) -> Self {
        stats.follow(readiness);
        Self(Arc::new(Inner {
            config: config.clone(),
            clock: clock.clone(),
            stats: stats.clone(),
            readiness: readiness.clone(),
            key: keys.consensus.public(),
            signer: keys.signer.address(),
            engine: engine_id(&config.sandbox.limits),
            started: Instant::now(),
            heads: OnceLock::new(),
            sets: OnceLock::new(),
            network: OnceLock::new(),
            stages: OnceLock::new(),
            standby: OnceLock::new(),
            standby_ready: OnceLock::new(),
            stake: OnceLock::new(),
            income: OnceLock::new(),
            executor: OnceLock::new(),
            balance: Mutex::default(),
            turn: Mutex::default(),
        }))
    }

    /// Adds the chains. (A second call changes nothing, here and below.)
    pub fn chains(&self, heads: Arc<BTreeMap<u64, Heads>>) {
        self.0.heads.get_or_init(|| heads);
    }

    /// Adds operator sets and peers.
    pub fn peers(&self, sets: AcceptedSets, network: Network) {
        self.0.sets.get_or_init(|| sets);
        self.0.network.get_or_init(|| network);
    }

    /// Adds the pipeline's stages.
    pub fn stages(&self, stages: Depths) {
        self.0.stages.get_or_init(|| stages);
    }

    /// Adds the executor of vaults' workflows, with its stages.
    pub fn executor(&self, report: ditto_executor::service::Report, stages: Depths) {
        self.0.executor.get_or_init(|| (report, stages));
    }

    /// Records that this operator should be a standby; these checks show whether it could submit.
    pub fn stands_by(&self, ready: Readiness) {
        self.0.standby_ready.get_or_init(|| ready);
    }

    /// Records that the standby runs.
    pub fn standby(&self, report: Report) {
        self.0.standby.get_or_init(|| report);
    }

    /// Records that this operator certifies operator sets.
    pub fn stake(&self, report: stake::Report) {
        self.0.stake.get_or_init(|| report);
    }

    /// Adds what this operator earned.
    pub fn income(&self, income: Income) {
        self.0.income.get_or_init(|| income);
    }

    /// The handler of `/status`.
    #[must_use]
    pub fn answers(&self) -> StatusFn {
        let status = self.clone();
        // A status has only text and numbers, which always serialise.
        Arc::new(move || serde_json::to_value(status.show()).unwrap_or_default())
    }

    /// Reads the signer's balance periodically, until `stop`.
    pub fn follow_balance(&self, target: Arc<Rpc>, stop: CancellationToken) {
        let status = self.clone();
        tokio::spawn(async move {
            let slots = Duration::from_secs(BALANCE_SLOTS.saturating_mul(status.0.config.network.slot_seconds));
            let mut ticks = tokio::time::interval(BALANCE_INTERVAL.max(slots));
            loop {
                tokio::select! {
                    () = stop.cancelled() => return,
                    _ = ticks.tick() => {}
                }
                // The task that follows the chain reports an outage.
                if let Ok(wei) = target.balance(status.0.signer, LATEST).await {
                    metrics::gauge!("ditto_operator_balance_wei").set(f64::from(wei));
                    *status.0.balance.lock() = Some((wei, Instant::now()));
                }
            }
        });
    }

    fn show(&self) -> Status {
        let Inner { config, clock, .. } = &*self.0;
        let rules = &config.network;
        let ready = self.0.readiness.report();
        let slot = clock.current();
        let set = self.0.sets.get().and_then(|sets| sets.get().current().cloned());
        let executor = self.0.executor.get();
        let network = self.0.network.get();
        let stages = self.0.stages.get().into_iter().chain(executor.map(|(_, stages)| stages));
        let more = [
            ("consensus_key", json!(alloy::hex::encode_prefixed(self.0.key.to_bytes()))),
            ("waits", json!(self.0.readiness.waits())),
            ("signer", json!(self.0.signer)),
            ("workflows", json!(*self.0.stats.workflows.lock())),
            ("peer_id", json!(network.map(|network| network.local_peer_id().to_string()))),
        ];
        Status {
            binary: "ditto-operator".to_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            uptime_seconds: self.0.started.elapsed().as_secs(),
            ready: ready.ready,
            checks: ready.checks,
            standby: self.0.standby_ready.get().map_or_default(|ready| ready.report().checks),
            network: rules.name.clone(),
            network_id: config.chains.get(&rules.target_chain).map(|chain| rules.id(chain).to_string()),
            target_chain: rules.target_chain,
            engine_id: Some(self.0.engine.to_string()),
            slot,
            slot_elapsed_ms: slot.map_or(0, |slot| clock.since_ms(slot)),
            slot_seconds: rules.slot_seconds,
            role: slot.zip(set.as_ref()).map(|(slot, set)| role(set, &self.0.key, slot, rules.at(slot).ranks)),
            next_turn: slot.zip(set.as_ref()).and_then(|(slot, set)| self.next_turn(set, slot)),
            operator_set: set.as_ref().map(|set| {
                let own = set.by_key(&self.0.key);
                SetStatus {
                    id: set.id,
                    members: set.members.len(),
                    power: set.total_power.to_string(),
                    own_index: own.map(|(index, _)| index),
                    own_power: Some(own.map_or(0, |(_, member)| member.power).to_string()),
                }
            }),
            chains: config.chains.keys().map(|id| self.chain(*id)).collect(),
            peers: network
                .map_or_else(Vec::new, |network| network.peers().iter().map(|peer| peer.role.to_string()).collect()),
            listen: network
                .map_or_else(Vec::new, |network| network.listen_addresses().iter().map(ToString::to_string).collect()),
            balance: self.0.balance.lock().map(|(wei, at)| BalanceStatus {
                address: self.0.signer.to_string(),
                wei: wei.to_string(),
                age_seconds: at.elapsed().as_secs(),
            }),
            stages: stages.flat_map(Depths::read).collect(),
            last_vote: self.0.stats.last_vote(),
            last_certificate: self.0.stats.last_certificate(),
            last_submission: self.0.standby.get().and_then(|report| report.last().submission()),
            stake: self.0.stake.get().map(|report| report.show(clock.now_ms())),
            income: self.0.income.get().and_then(Income::show),
            slots: json!(self.0.stats.shown()),
            executor: executor.map(|(report, _)| report()),
            more: more.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
        }
    }

    fn chain(&self, id: u64) -> ChainStatus {
        let head = self.0.heads.get().and_then(|heads| heads.get(&id)).and_then(Heads::latest);
        ChainStatus::of(id, head, self.0.clock.now_ms())
    }

    /// The next slot after this one in which this operator is the performer, if the set stays.
    fn next_turn(&self, set: &Arc<OperatorSet>, slot: Slot) -> Option<TurnStatus> {
        let mut last = self.0.turn.lock();
        // Computing a thousand elections takes a while, so the result is reused until that turn, or half of the
        // searched range, has passed.
        let cached = last.as_ref().filter(|(cached_set, turn)| {
            Arc::ptr_eq(cached_set, set)
                && turn.from <= slot
                && turn.found.map_or(slot < turn.from + LOOK_AHEAD / 2, |found| found > slot)
        });
        let found = match cached {
            Some((_, turn)) => turn.found,
            None => {
                let found = turn_after(set, &self.0.key, slot);
                *last = Some((set.clone(), TurnSearch { from: slot, found }));
                found
            }
        };
        let schedule = self.0.clock.schedule();
        let starts = |slot| schedule.start_seconds(slot).saturating_sub(self.0.clock.now_ms() / 1_000);
        found.map(|slot| TurnStatus { slot, in_seconds: starts(slot) })
    }
}

fn turn_after(set: &OperatorSet, key: &PublicKey, slot: Slot) -> Option<Slot> {
    let (own, _) = set.by_key(key).filter(|(_, member)| member.power > 0)?;
    (slot.saturating_add(1)..=slot.saturating_add(LOOK_AHEAD))
        .find(|slot| performers(set, *slot, 1).first() == Some(&own))
}

/// The role of this key's owner in a slot.
fn role(set: &OperatorSet, key: &PublicKey, slot: Slot, ranks: usize) -> RoleStatus {
    let Some((own, _)) = set.by_key(key).filter(|(_, member)| member.power > 0) else {
        return RoleStatus { name: "watcher".to_owned(), rank: None };
    };
    let rank = performers(set, slot, ranks).iter().position(|index| *index == own);
    RoleStatus { name: if rank.is_some() { "performer" } else { "attester" }.to_owned(), rank }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use ditto_protocol::bls::SecretKey;
    use ditto_protocol::operators::Member;

    use super::*;
    use crate::keyring::Keys;

    fn set(powers: &[u128]) -> (Vec<PublicKey>, OperatorSet) {
        let keys: Vec<_> =
            (1..=powers.len() as u8).map(|n| SecretKey::from_bytes(&[n; 32]).unwrap().public()).collect();
        let member = |(key, power): (&PublicKey, &u128)| Member {
            controller: Address::ZERO,
            signer: Address::ZERO,
            power: *power,
            key: *key,
        };
        let members = keys.iter().zip(powers).map(member).collect();
        (keys, OperatorSet::new(1, members, B256::repeat_byte(7)))
    }

    #[test]
    fn roles_and_turns_are_those_of_the_election() {
        let (keys, set) = set(&[100, 100, 100, 0]);
        for slot in 0..50 {
            let drawn = performers(&set, slot, 2);
            for (index, key) in keys[..3].iter().enumerate() {
                let found = role(&set, key, slot, 2);
                assert_eq!(found.rank, drawn.iter().position(|own| *own == index));
                assert_eq!(found.name == "performer", found.rank.is_some());
                let turn = turn_after(&set, key, slot).unwrap();
                assert!(turn > slot && performers(&set, turn, 1) == [index]);
                assert!((slot + 1..turn).all(|slot| performers(&set, slot, 1) != [index]));
            }
        }
        // Jailed, or not a member.
        assert_eq!(role(&set, &keys[3], 1, 2).name, "watcher");
        assert_eq!(turn_after(&set, &keys[3], 1), None);
        assert_eq!(turn_after(&set, &SecretKey::from_bytes(&[9; 32]).unwrap().public(), 1), None);
    }

    /// An endpoint that knows its chain id and one balance.
    async fn node(wei: &'static str) -> String {
        use axum::Json;
        use axum::routing::post;
        use serde_json::Value;
        let one = move |request: &Value| {
            let result = if request["method"] == "eth_chainId" { "0x7a69" } else { wei };
            json!({ "jsonrpc": "2.0", "id": request["id"], "result": result })
        };
        let answer = move |Json(request): Json<Value>| async move {
            Json(request.as_array().map_or_else(|| one(&request), |all| all.iter().map(one).collect()))
        };
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        tokio::spawn(async move { axum::serve(listener, axum::Router::new().route("/", post(answer))).await });
        url
    }

    #[tokio::test]
    #[test_fork::fork]
    async fn known_values_are_reported_and_unknown_ones_are_omitted() {
        use ditto_fixtures::{PATIENCE, PATIENCE_MS};
        use ditto_protocol::clock::SystemClock;
        use ditto_telemetry::measured;
        let url = node("0x16345785d8a0000").await;
        let text = format!(
            r#"
            [network]
            name = "test"
            target_chain = 31337
            genesis_seconds = 1
            slot_seconds = 2
            aggregator = "0x0000000000000000000000000000000000000001"
            [chains.31337]
            rpc = ["{url}"]
            timeout_ms = {PATIENCE_MS}
            "#
        );
        let table: toml::Table = text.parse().unwrap();
        let config: OperatorConfig = serde_json::from_value(serde_json::to_value(table).unwrap()).unwrap();
        let rpc = Arc::new(Rpc::new(31_337, &config.chains[&31_337]).unwrap());
        let config = Arc::new(config);
        let clock = SlotClock::new(config.network.schedule(), Arc::new(SystemClock));
        let (stats, readiness) = (Arc::new(SlotStats::default()), Readiness::new());
        let consensus = SecretKey::from_bytes(&[1; 32]).unwrap();
        let signer = alloy::signers::local::PrivateKeySigner::from_bytes(&B256::repeat_byte(2)).unwrap();
        let check = readiness.check("chain");
        // Installs the metrics recorder.
        assert!(!measured("ditto_operator_balance_wei", &[]).is_nan(), "another test has installed its own recorder");
        let status = StatusSource::new(&config, &clock, &stats, &readiness, &Keys { consensus, signer: signer.into() });

        let early = (status.answers())();
        assert_eq!((&early["ready"], &early["checks"]["chain"]["reason"]), (&json!(false), &json!("starting")));
        for absent in ["operator_set", "role", "next_turn", "balance", "last_vote", "last_certificate"] {
            assert!(early.get(absent).is_none(), "{early:#}");
        }
        check.ready();
        let stop = CancellationToken::new();
        status.follow_balance(rpc, stop.clone());
        let patience = Instant::now() + PATIENCE;
        while status.show().balance.is_none() {
            assert!(Instant::now() < patience, "the balance is not read");
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        stop.cancel();
        let batch = ditto_protocol::proposal::BatchId { proposal: B256::repeat_byte(3), index: 1 };
        stats.voted(7, batch, "direct");
        for slot in [6, 5] {
            stats.certified(slot, batch);
        }
        assert!(status.show().standby.is_empty());
        let standing_by = Readiness::new();
        standing_by.check("standby_ledger").not_ready("the disk is full");
        status.stands_by(standing_by);
        let shown = (status.answers())();
        assert_eq!(shown["standby"]["standby_ledger"]["reason"], "the disk is full");
        assert_eq!(shown["balance"]["wei"], "100000000000000000");
        assert!((measured("ditto_operator_balance_wei", &[]) - 1e17).abs() < 1.0);
        // A problem of the standby does not affect the operator's readiness.
        assert_eq!((&shown["ready"], &shown["last_vote"]["slot"]), (&json!(true), &json!(7)));
        assert_eq!(shown["last_vote"]["outcome"], "direct");
        assert_eq!(shown["last_certificate"]["slot"], 6, "an earlier slot's certificate may arrive later");
        // `top` reads this format.
        let read: Status = serde_json::from_value(shown.clone()).unwrap();
        assert_eq!(serde_json::to_value(&read).unwrap(), shown);
    }
}
