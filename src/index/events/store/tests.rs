//! Cuts the power at every write of the events' store.

#![allow(clippy::unwrap_used)]

use std::sync::atomic::{AtomicU64, Ordering};

use ditto_daemon::store::{Store, StoreIdentity, WriterConfig};
use ditto_fixtures::stores::assert_reads_released;
use ditto_sandbox::Event;

use super::super::watches::Group;
use super::*;
use crate::test_disk::{Disk, Power, Rng};

const CHAIN: u64 = 1;
/// More disk operations than a start and three writes take.
const LONGEST_LIFE: u64 = 90;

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
    let identity = StoreIdentity { network: "test".into(), key: "key".into(), kind: "index".into(), schema: 1 };
    let power = Power(Arc::new(AtomicU64::new(0)));
    let [file, marks] = [(); 2].map(|()| Disk { contents: Arc::default(), power: power.clone() });
    let mut rng = Rng(7);
    let mut saved = 0;
    for operations in [u64::MAX].into_iter().chain(1..=LONGEST_LIFE) {
        power.0.store(operations, Ordering::SeqCst);
        match Store::open_with_marks_on(file.clone(), Box::new(marks.clone()), &identity, 1 << 20) {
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
    assert_reads_released("index", TRIGGERS);
    assert_reads_released("index", TIPS);
}
