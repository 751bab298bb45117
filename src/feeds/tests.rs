use std::assert_matches;
use std::time::{Duration, Instant};

use alloy::primitives::B256;
use ditto_daemon::store::{TableDefinition, redb};
use ditto_fixtures::{sign, signer, signer_key};
use ditto_protocol::paymaster::Payer;
use ditto_workflow::feeds::Source;
use ditto_workflow::feeds::signed::FeedValue;
use ditto_workflow::registry::options::Options;

use super::*;

/// Workflow `id`, whose feed `nav` has signer `id`.
pub(crate) fn workflow(id: u8) -> Arc<Workflow> {
    let feeds = [("nav".to_owned(), Source::Signer(signer(id.into())))].into();
    Arc::new(Workflow { options: Ok(Options { feeds, ..Options::default() }), ..Workflow::bare(id.into()) })
}

pub(crate) fn paid_by_accounts(workflows: &[Arc<Workflow>]) -> impl Iterator<Item = (&Workflow, Payer)> {
    workflows.iter().map(|workflow| (&**workflow, Payer::Account(workflow.account)))
}

/// A value for that workflow, on chain 1.
pub(crate) fn signed(id: u8, from: u64, until: u64, text: &str) -> Bytes {
    let value = FeedValue { feed: "nav".into(), validFrom: from, validUntil: until, value: text.into() };
    value.with_signature(&sign(&signer_key(id.into()), value.digest(1)))
}

fn feed(id: u8) -> B256 {
    workflow(id).feeds().next().unwrap().id()
}

fn store(config: FeedsConfig) -> (Feeds, Instant) {
    let feeds = Feeds::new(1, config);
    feeds.declare(paid_by_accounts(&[workflow(1), workflow(2)]));
    feeds.advance(100, 96);
    (feeds, Instant::now())
}

#[test]
fn only_current_values_of_declared_feeds_are_accepted() {
    let (feeds, now) = store(FeedsConfig::default());
    let refusal = |id, bytes: Bytes| feeds.add(feed(id), &bytes, now).err();
    assert_eq!(refusal(3, signed(3, 100, 110, "a")), Some(Refusal::Undeclared));
    assert_matches!(refusal(1, signed(2, 100, 110, "a")), Some(Refusal::Invalid(_)));
    assert_eq!(refusal(1, signed(1, 90, 96, "a")), Some(Refusal::OutOfTime));
    assert_eq!(refusal(1, signed(1, 900_000, 900_001, "a")), Some(Refusal::OutOfTime));
    assert_eq!(refusal(1, signed(1, 100, 110, "a")), None);
    assert_eq!(feeds.held(feed(1)).unwrap().current, [signed(1, 100, 110, "a")]);
    feeds.advance(114, 110);
    assert_eq!(feeds.held(feed(1)).unwrap().last, None);
}

#[test]
fn an_accepted_value_outlasts_a_cancellation_until_it_ends() {
    let (feeds, now) = store(FeedsConfig::default());
    let value = signed(1, 100, 200, "a");
    feeds.add(feed(1), &value, now).unwrap();
    let later = now + Duration::from_secs(40);
    feeds.peer_connected(later);

    feeds.declare(paid_by_accounts(&[workflow(2)]));
    assert_eq!(feeds.add(feed(1), &signed(1, 200, 300, "b"), now).err(), Some(Refusal::Undeclared));
    assert_eq!(feeds.repeat(later), []);

    feeds.declare(paid_by_accounts(&[workflow(1)]));
    assert_eq!(feeds.inputs(&workflow(1), 150).bytes(), std::slice::from_ref(&value));
    assert_eq!(feeds.repeat(later), [(feed(1), value)]);

    feeds.declare(paid_by_accounts(&[workflow(2)]));
    feeds.advance(204, 200);
    feeds.declare(paid_by_accounts(&[workflow(1)]));
    assert_eq!(feeds.held(feed(1)).unwrap().last, None);
}

#[test]
fn values_of_cancelled_workflows_make_room_for_funded_ones() {
    let (feeds, now) = store(FeedsConfig { max_values: 4, ..FeedsConfig::default() });
    let add = |id, from| feeds.add(feed(id), &signed(id, from, from + 1, "a"), now).is_ok();
    assert!((100..104).all(|from| add(1, from)));
    feeds.set_funded([(Payer::Account(workflow(2).account), true)].into_iter());
    feeds.declare(paid_by_accounts(&[workflow(2)]));
    assert!(add(2, 100) && add(2, 101));
    let held = |id| (100..104).filter(|time| feeds.inputs(&workflow(id), *time).missing.is_none()).count();
    assert_eq!([held(1), held(2)], [2, 2]);
}

#[test]
fn among_unfunded_payers_a_cancelled_workflow_loses_its_values_first() {
    let (feeds, now) = store(FeedsConfig { max_values: 4, ..FeedsConfig::default() });
    let add = |id, from| feeds.add(feed(id), &signed(id, from, from + 1, "a"), now).is_ok();
    assert!(add(1, 100));
    feeds.declare(paid_by_accounts(&[workflow(2)]));
    assert!((100..104).all(|from| add(2, from)));
    assert!(feeds.inputs(&workflow(1), 100).missing.is_some());
}

#[test]
fn conflicting_values_are_gossiped_and_neither_applies_where_they_overlap() {
    let (feeds, now) = store(FeedsConfig::default());
    let (first, second) = (signed(1, 100, 110, "a"), signed(1, 105, 120, "b"));
    let add = |bytes: &Bytes, now| feeds.add(feed(1), bytes, now).map(|added| (added.conflicts, added.gossip)).unwrap();
    assert_eq!([&first, &first, &second].map(|bytes| add(bytes, now)), [(false, true), (false, false), (true, true)]);
    assert_eq!(add(&first, now + Duration::from_secs(30)), (true, true), "again, for restarted operators");
    let at = |time| feeds.inputs(&workflow(1), time);
    assert_eq!([104, 105, 110].map(|time| at(time).bytes()), [vec![first], vec![], vec![second]]);
    assert!(at(105).missing.unwrap().contains("different values"));
}

#[test]
fn a_feed_beyond_its_rate_does_not_limit_another() {
    let (feeds, now) = store(FeedsConfig::default());
    let add = |id, from, now| feeds.add(feed(id), &signed(id, from, from + 1, "a"), now).is_ok();
    assert_eq!((100..130).filter(|from| add(1, *from, now)).count(), 16);
    assert!(add(2, 100, now));
    assert_eq!([130, 131].map(|from| add(1, from, now + Duration::from_secs(1))), [true, false]);
}

#[test]
fn a_full_feed_prefers_earlier_values_and_gossip_is_limited() {
    let (feeds, now) = store(FeedsConfig { max_values: 4, values_per_second: NonZeroU32::MIN });
    let add = |from| feeds.add(feed(1), &signed(1, from, from + 1, "a"), now).ok().map(|added| added.gossip);
    assert_eq!([201, 202, 203, 204, 205].map(add), [Some(true), Some(true), Some(false), Some(false), None]);
    assert!(add(100).is_some());
    assert_eq!([100, 203, 204].map(|time| feeds.inputs(&workflow(1), time).values.len()), [1, 1, 0]);
}

#[test]
fn unfunded_feeds_do_not_crowd_out_a_funded_one() {
    let feeds = Feeds::new(1, FeedsConfig { max_values: 8, values_per_second: NonZeroU32::new(10).unwrap() });
    let (workflows, now) = ((1..=40).map(workflow).collect::<Vec<_>>(), Instant::now());
    let payer = |id: u64| Payer::Account(signer(id as usize));
    let declare = || feeds.declare(workflows.iter().map(|workflow| (&**workflow, payer(workflow.id))));
    declare();
    feeds.set_funded(feeds.next_payers(40).into_iter().map(|of| (of, of == payer(1))));
    declare();
    let add = |id, from| feeds.add(feed(id), &signed(id, from, from + 1, "a"), now).is_ok();
    (2..=40).for_each(|id| _ = add(id, 100));
    assert_eq!([100, 101, 102, 103].map(|from| add(1, from)), [true; 4]);
    let held = |id| (100..104).filter(|time| feeds.inputs(&workflow(id), *time).missing.is_none()).count();
    assert_eq!((held(1), (2..=40).map(held).sum::<usize>()), (4, 4));
}

#[tokio::test]
async fn values_survive_a_restart_and_are_gossiped_to_returning_peers() {
    let state = tempfile::tempdir().unwrap();
    let network = serde_json::json!({
        "name": "n", "target_chain": 1, "genesis_seconds": 0, "slot_seconds": 2, "aggregator": signer(0),
    });
    let network = serde_json::from_value(network).unwrap();
    let start = |time| {
        let feeds = Arc::new(Feeds::new(1, FeedsConfig::default()));
        let file = FeedsFile::open(feeds.clone(), state.path(), &network);
        feeds.advance(time, time);
        feeds.declare(paid_by_accounts(&[workflow(1)]));
        (feeds, file)
    };
    let ((feeds, file), value, now) = (start(100), signed(1, 100, 900, "a"), Instant::now());
    feeds.add(feed(1), &value, now).unwrap();
    file.save().await;
    let repeated = |seconds| feeds.repeat(now + Duration::from_secs(seconds)).len();
    assert_eq!(repeated(40), 0);
    feeds.peer_connected(now + Duration::from_secs(40));
    assert_eq!([41, 42, 200, 300].map(repeated), [1, 0, 1, 0]);
    drop(file);
    assert_eq!(start(500).0.inputs(&workflow(1), 500).bytes(), [value]);
    start(900).1.save().await;
    assert!(start(500).0.inputs(&workflow(1), 500).missing.is_some(), "an expired value leaves the file");
}

#[test]
fn a_file_of_format_version_1_keeps_its_values() {
    assert_keeps_a_value(include_bytes!("../../tests/released/f9175a91/state/operator-0/feeds.redb"));
    assert_keeps_a_value(include_bytes!("../../tests/released/5a7c8152/state/operator-0/feeds.redb"));
}

/// The released files have no values, so this first stores one as those releases would. An operator replaces a file that it cannot
/// open, which would lose the value.
fn assert_keeps_a_value(released: &[u8]) {
    const RELEASED_TABLE: TableDefinition<'static, [u8; 32], Vec<Vec<u8>>> = TableDefinition::new("values");
    let state = tempfile::tempdir().unwrap();
    let path = state.path().join("feeds.redb");
    std::fs::write(&path, released).unwrap();
    let value = signed(1, 100, 900, "a");
    let database = redb::Database::open(&path).unwrap();
    let mut transaction = database.begin_write().unwrap();
    transaction.set_two_phase_commit(true);
    transaction.open_table(RELEASED_TABLE).unwrap().insert(feed(1).0, vec![value.to_vec()]).unwrap();
    transaction.commit().unwrap();
    drop(database);

    let network = serde_json::json!({
        "name": "devnet", "target_chain": 31_337, "genesis_seconds": 0, "slot_seconds": 4, "aggregator": signer(0),
    });
    let feeds = Arc::new(Feeds::new(1, FeedsConfig::default()));
    let _file = FeedsFile::open(feeds.clone(), state.path(), &serde_json::from_value(network).unwrap());
    feeds.advance(500, 500);
    feeds.declare(paid_by_accounts(&[workflow(1)]));
    assert_eq!(feeds.inputs(&workflow(1), 500).bytes(), [value]);
}
