//! Tests the events' store: power cuts, the size of its writes, and its migration.

#![allow(clippy::unwrap_used)]

use std::sync::atomic::{AtomicU64, Ordering};

use alloy::primitives::{Address, B256};
use ditto_daemon::store::{StoreIdentity, WriterConfig};
use ditto_fixtures::stores::assert_reads_released;
use ditto_sandbox::Event;

use super::super::known::{Gap, KnownEvents};
use super::super::watches::Group;
use super::migration::OLD_TRIGGERS;
use super::*;
use crate::test_disk::{Disk, Power, Rng};

const CHAIN: u64 = 1;
/// More disk operations than a start and three writes take.
const LONGEST_LIFE: u64 = 110;

fn identity() -> StoreIdentity {
    StoreIdentity { network: "test".into(), key: "key".into(), kind: "index".into(), schema: 1 }
}

fn filter(workflow: u64) -> EventFilter {
    EventFilter {
        chain_id: CHAIN,
        emitter: Address::with_last_byte(workflow as u8),
        signature: B256::ZERO,
        topics: Vec::new(),
    }
}

/// Checks the stored triggers, and follows three more blocks. Each block has an event for one of three workflows.
async fn live(store: Store, saved: &mut u64) {
    let writer = Writer::start("index", Arc::new(store), &WriterConfig::default()).unwrap();
    let (mut store, mut watches) = EventStore::load(CHAIN, writer);
    let tip = watches.tip.map_or(0, |tip| tip.number);
    assert!(tip >= *saved, "block {saved} was stored, but the tip is {tip}");
    for workflow in 0..3 {
        if tip == 0 {
            watches.insert((workflow, 0), Watch::new(filter(workflow), KnownEvents::empty(0), true));
        }
        let known = watches.known((workflow, 0), &filter(workflow), 0);
        assert_eq!(known.to, tip);
        assert!(known.logs.iter().map(|log| log.block_number).eq((1..=tip).filter(|block| block % 3 == workflow)));
    }
    let watches = Mutex::new(watches);
    for block_number in tip + 1..=tip + 3 {
        let address = filter(block_number % 3).emitter;
        watches.lock().add(
            Group { emitter: address, signature: B256::ZERO, position: 0 },
            &Event { address, topics: vec![B256::ZERO], block_number, ..Event::default() },
        );
        watches.lock().reach(BlockNumHash::new(block_number, B256::ZERO));
        store.save(&watches).await;
        *saved = store.saved.map_or(*saved, |tip| tip.number);
    }
}

#[tokio::test]
async fn a_power_cut_leaves_exactly_the_events_up_to_the_stored_tip() {
    let power = Power(Arc::new(AtomicU64::new(0)));
    let [file, marks] = [(); 2].map(|()| Disk { contents: Arc::default(), power: power.clone() });
    let mut rng = Rng(7);
    let mut saved = 0;
    for operations in [u64::MAX].into_iter().chain(1..=LONGEST_LIFE) {
        power.0.store(operations, Ordering::SeqCst);
        match Store::open_with_marks_on(file.clone(), Box::new(marks.clone()), &identity(), 1 << 20) {
            Ok(store) => live(store, &mut saved).await,
            Err(error) => assert!(power.is_gone(), "{error}"),
        }
        for disk in [&file, &marks] {
            disk.contents.lock().unwrap().crash(&mut rng);
        }
    }
    assert!(saved > 30, "only {saved} writes completed");
}

#[test]
fn reads_the_rows_of_earlier_releases() {
    assert_reads_released("index", OLD_TRIGGERS);
    assert_reads_released("index", TIPS);
}

fn open(directory: &tempfile::TempDir) -> Writer {
    let store = Store::open(directory.path().join("index.redb"), &identity()).unwrap();
    Writer::start("index", Arc::new(store), &WriterConfig::default()).unwrap()
}

fn event(block_number: u64) -> Event {
    Event { chain_id: CHAIN, topics: vec![B256::ZERO], block_number, ..Event::default() }
}

fn stored_events(writer: &Writer) -> Vec<Event> {
    let (_, watches) = EventStore::load(CHAIN, writer.clone());
    watches.get((0, 0)).map_or_default(|watch| watch.known.logs.clone())
}

/// Follows one trigger, which has an event in each block up to `tip`.
async fn saved_up_to(tip: u64, writer: &Writer) -> (EventStore, Mutex<Watches>) {
    let (mut store, mut watches) = EventStore::load(CHAIN, writer.clone());
    let known = KnownEvents { logs: (1..=tip).map(event).collect(), to: tip, ..KnownEvents::empty(0) };
    watches.insert((0, 0), Watch::new(filter(0), known, true));
    watches.reach(BlockNumHash::new(tip, B256::ZERO));
    let watches = Mutex::new(watches);
    store.save(&watches).await;
    (store, watches)
}

#[tokio::test]
async fn a_new_event_does_not_rewrite_the_waiting_ones() {
    const PAGE: usize = 4096;
    let directory = tempfile::tempdir().unwrap();
    let writer = open(&directory);
    let (mut store, watches) = saved_up_to(900, &writer).await;
    let file = || std::fs::read(directory.path().join("index.redb")).unwrap();
    let before = file();

    watches.lock().edit((0, 0), |known| known.logs.push(event(901)));
    store.save(&watches).await;

    let after = file();
    let is_written = |(number, page): &(usize, &[u8])| {
        page.iter().any(|byte| *byte != 0) && before.chunks(PAGE).nth(*number) != Some(*page)
    };
    let written = after.chunks(PAGE).enumerate().filter(is_written).count();
    assert!(written < 20, "{written} pages were written, and the events fill about 100");
    assert_eq!(stored_events(&writer).len(), 901);
}

#[tokio::test]
async fn dropped_and_replaced_events_leave_the_store() {
    let directory = tempfile::tempdir().unwrap();
    let writer = open(&directory);
    let (mut store, watches) = saved_up_to(4, &writer).await;
    let replacement = Event { block_hash: B256::repeat_byte(1), ..event(3) };
    watches.lock().edit((0, 0), |known| known.logs = vec![event(2), replacement.clone()]);
    store.save(&watches).await;
    assert_eq!(stored_events(&writer), [event(2), replacement]);

    watches.lock().retire((0, 0));
    store.save(&watches).await;
    assert_eq!(writer.store().read(|tx| Ok(tx.open_table(rows::EVENTS)?.iter()?.count())).unwrap(), 0);
}

#[tokio::test]
async fn the_table_of_rc3_is_migrated_for_all_chains() {
    let directory = tempfile::tempdir().unwrap();
    let writer = open(&directory);
    // Rows that a downgrade has left behind.
    saved_up_to(2, &writer).await;
    let logs = vec![event(6), Event { log_index: 1, ..event(6) }, event(300)];
    let trigger = json(&serde_json::json!({
        "emitter": Address::ZERO, "signature": B256::ZERO, "topics": [], "is_live": true,
        "known": { "after": 5, "to": 300, "logs": logs, "gaps": [{ "after": 7, "to": 9 }] },
    }));
    let tip = BlockNumHash::new(300, B256::repeat_byte(3));
    let write_old_rows = |tx: &redb::WriteTransaction| -> Result<(), redb::Error> {
        for (chain, row) in [(1, trigger.as_str()), (2, trigger.as_str()), (3, "unreadable")] {
            tx.open_table(OLD_TRIGGERS)?.insert((chain, 7, 1), row.as_bytes())?;
            tx.open_table(TIPS)?.insert(chain, json(&StoredTip { tip, checkpoints: vec![tip] }).as_bytes())?;
        }
        Ok(())
    };
    writer.store().write(write_old_rows).unwrap();

    let expected = KnownEvents { after: 5, to: 300, logs, gaps: vec![Gap { after: 7, to: 9, is_pruned: false }] };
    for chain in [1, 2] {
        let (_, watches) = EventStore::load(chain, writer.clone());
        assert!(!writer.store().read(migration::is_needed).unwrap());
        assert_eq!(watches.tip, Some(tip));
        assert_eq!(watches.ids(), BTreeSet::from([(7, 1)]));
        let watch = watches.get((7, 1)).unwrap();
        assert!(watch.is_live);
        assert_eq!(watch.known, expected);
    }
    assert_eq!(EventStore::load(3, writer).1.tip, None, "a chain with an unreadable row is searched again");
}
