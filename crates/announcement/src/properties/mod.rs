//! Draws governance's texts, restarts and faulty endpoints, and judges an operator's rules from an owner's side.

mod catching_up;
mod chain;
mod fork;
mod old_chain;
mod postponing;

use std::collections::BTreeMap;

use alloy::primitives::Address;
use ditto_config::Layers;
use ditto_protocol::clock::Slot;
use ditto_protocol::network::NetworkConfig;
use proptest::prelude::*;
use serde_json::Value;

use self::chain::{BLOCKS_PER_DAY, CENTER, CHAIN, Chain, Endpoint, FOUNDED, GENESIS, REGISTRIES, SLOT_SECONDS, time};
use super::Announcement;
use super::follow::follow_announced_editions;
use super::guarded::FIRST_NOTICED_EDITION;
use super::search::Depth;
use super::tracker::Tracker;

const OTHER_CHAIN: u64 = 10;
const SLOTS_PER_DAY: u64 = 86_400 / SLOT_SECONDS;
/// Changes begin up to this day, so that they lie before and after their texts.
const DAYS: u64 = 30;
const REGISTRY: &str = "chains.1.contracts.registry";

fn slot_of(block: u64) -> Slot {
    (time(block) - GENESIS) / SLOT_SECONDS
}

type Lines = BTreeMap<String, String>;

fn founding() -> Lines {
    let lines = [
        ("network.name", "'test'".to_owned()),
        ("network.aggregator", format!("'{CENTER}'")),
        (REGISTRY, format!("'{}'", REGISTRIES[0])),
        ("chains.10.pin_lag_seconds", "5".to_owned()),
        ("#: network.edition_2_from", "0".to_owned()),
    ];
    lines.into_iter().map(|(key, value)| (key.to_owned(), value)).collect()
}

fn render(lines: &Lines) -> String {
    lines.iter().fold(format!("# founder: {CENTER}\n"), |text, (key, value)| format!("{text}{key} = {value}\n"))
}

fn founded() -> Chain {
    Chain { head: FOUNDED, texts: vec![(2, render(&founding()))], replaced_from: u64::MAX }
}

#[derive(Clone, Debug)]
enum Edit {
    Set(String, String),
    /// Removes one of the `#:` lines, or else repeats the text.
    Remove(usize),
    /// Announces a broken or an incomplete text.
    Raw(&'static str),
}

fn edit() -> impl Strategy<Value = Edit> {
    let rule = prop::sample::select(vec![
        ("network.", "priority_fee_wei", 10_000_000),
        ("network.", "pre_verification_gas", 30_000),
        ("network.", "event_catch_up_slots", 10),
        ("network.", "validity_slots", 1),
        ("", "chains.1.pin_lag_seconds", 3),
        ("", "chains.10.pin_lag_seconds", 100),
    ]);
    let slot = || (0..DAYS).prop_map(|day| day * SLOTS_PER_DAY);
    prop_oneof![
        6 => (rule, prop::option::weighted(0.7, slot()), 1..8_u64).prop_map(|((table, name, unit), slot, value)| {
            let key = slot.map_or(format!("{table}{name}"), |slot| format!("#: changes.{slot}.{name}"));
            Edit::Set(key, (value * unit).to_string())
        }),
        2 => (2..=FIRST_NOTICED_EDITION, slot()).prop_map(|(edition, slot)| Edit::Set(format!("#: network.edition_{edition}_from"), slot.to_string())),
        1 => (1..8_u64).prop_map(|tip| Edit::Set("#: network.edition_2_priority_fee_wei".into(), format!("{tip}0000000"))),
        2 => prop::sample::select(&REGISTRIES[..]).prop_map(|registry| Edit::Set(REGISTRY.into(), format!("'{registry}'"))),
        2 => (0..4_usize).prop_map(Edit::Remove),
        1 => prop::sample::select(vec!["[", "", "#: changes.0.priority_fee_wei = 90000000"]).prop_map(Edit::Raw),
    ]
}

fn endpoint() -> impl Strategy<Value = Endpoint> {
    let kept = prop::option::of(100..10 * BLOCKS_PER_DAY);
    let page = prop::option::weighted(0.3, 100..400_u64);
    (kept, any::<bool>(), page, any::<bool>()).prop_map(|(kept_blocks, reports_pruning, page_blocks, has_old_state)| {
        Endpoint { kept_blocks, reports_pruning, page_blocks, has_old_state, fails_after: None }
    })
}

/// What happens in one block, and the days until the next step.
#[derive(Clone, Debug)]
struct Step {
    edits: Vec<Edit>,
    /// The operator's new endpoint, and whether it keeps its state.
    restart: Option<(Endpoint, bool)>,
    days: u64,
}

fn step() -> impl Strategy<Value = Step> {
    let edits = prop_oneof![Just(Vec::new()), prop::collection::vec(edit(), 1..3)];
    (edits, prop::option::of((endpoint(), any::<bool>())), 1..6_u64).prop_map(|(edits, restart, days)| Step {
        edits,
        restart,
        days,
    })
}

/// An operator's configuration.
#[derive(Clone)]
struct Config {
    network: NetworkConfig,
    lags: [u64; 2],
    registry: Address,
}

impl Config {
    /// As an operator without a file loads it; `None` if that refuses to start.
    async fn load(chain: &Chain, endpoint: Endpoint) -> Option<Self> {
        Self::load_with(chain, endpoint, None).await
    }

    async fn load_with(chain: &Chain, endpoint: Endpoint, state_dir: Option<&std::path::Path>) -> Option<Self> {
        let rpc = chain.rpc(endpoint);
        let head = chain.hash(chain.head);
        let stored = Announcement::stored(&rpc, CENTER, head).await.unwrap();
        let mut layers = Layers::new();
        stored.in_force(&rpc, head, Depth::Node, state_dir).await.unwrap().lay(&mut layers).ok()?;
        let loaded = layers.load::<Value>().unwrap();
        let mut network = serde_json::from_value(loaded.value["network"].clone()).ok()?;
        follow_announced_editions(&mut network, &loaded.origins);
        let chains = &loaded.value["chains"];
        let lags = [CHAIN, OTHER_CHAIN].map(|id| chains[id.to_string()]["pin_lag_seconds"].as_u64().unwrap_or(1));
        Some(Self { network, lags, registry: chains["1"]["contracts"]["registry"].as_str()?.parse().unwrap() })
    }

    /// Polls once, and returns whether the operator signs.
    async fn poll(&self, tracker: &mut Tracker, chain: &Chain, endpoint: Endpoint) -> bool {
        let rpc = chain.rpc(endpoint);
        let head = chain.hash(chain.head);
        let stored = Announcement::stored(&rpc, CENTER, head).await.unwrap();
        let announcement = tracker.read(&rpc, &stored, head).await.unwrap();
        if !announcement.lacks_history() {
            announcement.adopt(&self.network);
        }
        !announcement.lacks_history()
    }

    /// What decides which events and executions belong to a slot. If it changes later, an event can be paid again.
    fn timing(&self, slot: Slot) -> (u32, [u64; 5]) {
        let network = &self.network;
        let target = network.pin_times(CHAIN, self.lags[0]).at(slot);
        let other = network.pin_times(OTHER_CHAIN, self.lags[1]).at(slot);
        let period_ends = (0..10).filter(|workflow| network.ends_period(*workflow, slot)).count() as u64;
        (
            network.edition(slot),
            [target, other, period_ends, network.expiry(slot), network.at(slot).event_catch_up_slots],
        )
    }

    fn fees(&self, slot: Slot) -> [u64; 2] {
        let terms = self.network.at(slot).terms();
        [terms.pre_verification_gas, terms.priority_fee_wei]
    }
}

/// The kinds of changes that `watch` has reported, by block.
#[derive(Default)]
struct Watch(BTreeMap<u64, Vec<&'static str>>);

impl Watch {
    async fn look(&mut self, chain: &Chain, endpoint: Endpoint) {
        let announcement = Announcement::at(&chain.rpc(endpoint), CENTER, chain.hash(chain.head)).await.unwrap();
        self.0.insert(chain.head, announcement.noticed(time(chain.head)).iter().map(|change| change.kind).collect());
    }

    /// Whether it has reported this kind, or a change that it could not explain, for seven days.
    fn has_given_notice(&self, kind: &str, now: u64) -> bool {
        let week = 7 * BLOCKS_PER_DAY;
        let reports = |(_, kinds): (_, &Vec<&str>)| kinds.contains(&kind) || kinds.contains(&"announcement");
        self.0.keys().any(|first| first + week <= now && self.0.range(*first..first + week).all(reports))
    }
}

fn announce(chain: &mut Chain, lines: &mut Lines, edit: Edit) {
    match edit {
        Edit::Raw(text) => return chain.texts.push((chain.head, text.to_owned())),
        Edit::Set(key, value) => drop(lines.insert(key, value)),
        Edit::Remove(index) => {
            let key = lines.keys().filter(|key| key.starts_with("#:")).nth(index).cloned();
            lines.remove(&key.unwrap_or_default());
        }
    }
    chain.texts.push((chain.head, render(lines)));
}

async fn run(steps: Vec<Step>, has_file: bool, watched_at: Endpoint) {
    let directory = tempfile::tempdir().unwrap();
    let state = directory.path().join("announcements.json");
    let mut chain = founded();
    let mut lines = founding();
    let mut endpoint = Endpoint::default();
    let file = Config::load(&chain, endpoint).await.unwrap();
    // This one runs from the founding on, and has every log.
    let veteran = Config::load(&chain, endpoint).await.unwrap();
    let mut veteran_tracker = Tracker::new(None, Depth::Node);
    let mut config = Some(file.clone());
    let mut tracker = Tracker::new(Some(state.clone()), Depth::Whole);
    // Whether the operator had to read a text whose predecessor its endpoint may have pruned.
    let mut may_lack_texts = false;
    let mut watch = Watch::default();
    let mut past = BTreeMap::new();
    let first_fees = file.fees(0);
    for Step { edits, restart, days } in steps {
        veteran.poll(&mut veteran_tracker, &chain, Endpoint::default()).await;
        let signed = match &config {
            Some(config) => config.poll(&mut tracker, &chain, endpoint).await,
            None => false,
        };
        chain.head += 1;
        let now = slot_of(chain.head);
        for slot in (0..now).step_by(SLOTS_PER_DAY as usize / 2).chain([now]) {
            past.entry(slot).or_insert_with(|| veteran.timing(slot));
        }
        for edit in edits {
            announce(&mut chain, &mut lines, edit);
        }
        watch.look(&chain, watched_at).await;
        if let Some((next, keeps_state)) = restart {
            endpoint = next;
            if !keeps_state {
                std::fs::remove_file(&state).ok();
            }
            may_lack_texts |= endpoint.kept_blocks.is_some() && !(keeps_state && signed);
            tracker = Tracker::new(Some(state.clone()), Depth::Whole);
            config = if has_file {
                Some(file.clone())
            } else {
                Config::load_with(&chain, endpoint, Some(directory.path())).await
            };
            let names_foreign_registry = chain.texts.iter().any(|(_, text)| text.contains(&REGISTRIES[2].to_string()));
            assert!(
                config.is_some() || may_lack_texts || names_foreign_registry,
                "an operator that can know the rules starts"
            );
        }
        assert!(veteran.poll(&mut veteran_tracker, &chain, Endpoint::default()).await);
        let mut signers = vec![(&veteran, false)];
        if let Some(config) = &config {
            let signs = config.poll(&mut tracker, &chain, endpoint).await;
            assert!(signs || may_lack_texts, "an operator that can know the rules signs");
            signers.extend(signs.then_some((config, may_lack_texts)));
        }
        for (config, may_lack_texts) in signers {
            let had_notice = |kind| watch.has_given_notice(kind, chain.head);
            let changed = past.iter().find(|(slot, timing)| config.timing(**slot) != **timing);
            assert!(changed.is_none() || (may_lack_texts && had_notice("pin_lag")), "the past changed: {changed:?}");
            // The text applies by then.
            let fees = config.fees(now + 10);
            assert!((fees[0] <= first_fees[0] && fees[1] <= first_fees[1]) || had_notice("fees"), "it pays {fees:?}");
            assert!(may_lack_texts || fees == veteran.fees(now + 10), "operators that know the texts agree");
            assert!(config.registry == REGISTRIES[0] || (config.registry == REGISTRIES[1] && had_notice("registry")));
        }
        chain.head += days * BLOCKS_PER_DAY;
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: ProptestConfig::default().cases / 2, ..ProptestConfig::default() })]

    #[test]
    fn no_owner_pays_more_pays_twice_or_trusts_another_registry_without_notice(
        steps in prop::collection::vec(step(), 2..10),
        has_file: bool,
        watched_at in prop_oneof![Just(Endpoint::default()), endpoint()],
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(run(steps, has_file, watched_at));
    }
}

#[tokio::test]
async fn an_operator_that_missed_pruned_texts_signs_nothing_for_seven_days() {
    let directory = tempfile::tempdir().unwrap();
    let state = directory.path().join("announcements.json");
    let restarted = || Tracker::new(Some(state.clone()), Depth::Whole);
    let mut chain = founded();
    let config = Config::load(&chain, Endpoint::default()).await.unwrap();
    assert!(config.poll(&mut restarted(), &chain, Endpoint::default()).await);
    chain.head += 3 * BLOCKS_PER_DAY;
    announce(&mut chain, &mut founding(), Edit::Set("#: changes.1.ranks".into(), "9".into()));
    let pruned = Endpoint { kept_blocks: Some(100), ..Endpoint::default() };
    for (days, signs) in [(0, false), (6, false), (1, true)] {
        chain.head += days * BLOCKS_PER_DAY;
        assert_eq!(config.poll(&mut restarted(), &chain, pruned).await, signs);
    }
    assert_eq!([1, slot_of(chain.head)].map(|slot| config.network.at(slot).ranks), [3, 9]);

    let stored = std::fs::read(&state).unwrap();
    // With all logs, it closes the gap, and replaces a damaged file.
    for length in [stored.len(), stored.len() / 2] {
        std::fs::write(&state, &stored[..length]).unwrap();
        assert!(config.poll(&mut restarted(), &chain, Endpoint::default()).await);
        assert_eq!([2, 4].map(|day| config.network.at(day * SLOTS_PER_DAY).ranks), [3, 9]);
    }
}

#[tokio::test]
async fn a_text_that_nodes_have_skipped_does_not_count_as_notice() {
    let mut chain = founded();
    let mut lines = founding();
    let name = lines.remove("network.name").unwrap();
    chain.head += 1;
    announce(&mut chain, &mut lines, Edit::Set("network.priority_fee_wei".into(), "90000000".into()));
    chain.head += 30 * BLOCKS_PER_DAY;
    announce(&mut chain, &mut lines, Edit::Set("network.name".into(), name));
    let mut watch = Watch::default();
    watch.look(&chain, Endpoint::default()).await;
    assert!(watch.0[&chain.head].contains(&"fees"));
}

#[tokio::test]
async fn a_chain_that_returns_with_another_lag_waits_for_its_notice() {
    const LAG: &str = "chains.10.pin_lag_seconds";
    let mut chain = founded();
    let config = Config::load(&chain, Endpoint::default()).await.unwrap();
    let mut lines = founding();
    lines.remove(LAG);
    chain.texts.push((FOUNDED + 1, render(&lines)));
    chain.head += 8 * BLOCKS_PER_DAY;
    announce(&mut chain, &mut lines, Edit::Set(LAG.into(), "600".into()));
    assert!(config.poll(&mut Tracker::new(None, Depth::Node), &chain, Endpoint::default()).await);
    let lag_on = |day| config.network.pin_times(OTHER_CHAIN, 5).announced_lag(day * SLOTS_PER_DAY);
    assert_eq!([15, 16].map(lag_on), [5, 600]);
    let mut watch = Watch::default();
    watch.look(&chain, Endpoint::default()).await;
    assert!(watch.0[&chain.head].contains(&"pin_lag"));
}

#[tokio::test]
async fn a_text_that_a_reorganisation_removes_is_forgotten() {
    let mut chain = founded();
    let config = Config::load(&chain, Endpoint::default()).await.unwrap();
    let mut tracker = Tracker::new(None, Depth::Node);
    chain.head += 100;
    let slot = slot_of(chain.head) + 10;
    announce(&mut chain, &mut founding(), Edit::Set(format!("#: changes.{slot}.ranks"), "9".into()));
    config.poll(&mut tracker, &chain, Endpoint::default()).await;
    assert_eq!(config.network.at(slot).ranks, 9);
    chain = Chain { head: chain.head + 1, replaced_from: chain.head, ..founded() };
    config.poll(&mut tracker, &chain, Endpoint::default()).await;
    assert_eq!(config.network.at(slot).ranks, 3);
}
