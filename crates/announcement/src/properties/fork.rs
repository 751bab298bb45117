//! The notice of a hard fork, which nodes enforce whatever governance announces.

use ditto_protocol::clock::Slot;

use super::chain::{BLOCKS_PER_DAY, Endpoint, time};
use super::{Config, SLOTS_PER_DAY, founded, founding, render};
use crate::Announcement;
use crate::guarded::FIRST_NOTICED_EDITION;
use crate::search::Depth;
use crate::tracker::Tracker;

/// On each of these days, governance announces the fork for another day, or withdraws it. Returns the day of the fork for an
/// operator that has run throughout and for a new one, after checking that owners are told of that time.
async fn fork_day(announcements: &[(u64, Option<u64>)]) -> [Option<u64>; 2] {
    let endpoint = Endpoint::default();
    let mut chain = founded();
    let veteran = Config::load(&chain, endpoint).await.unwrap();
    let mut tracker = Tracker::new(None, Depth::Whole);
    for (day, fork_day) in announcements {
        let mut lines = founding();
        if let Some(fork_day) = fork_day {
            let slot = (fork_day * SLOTS_PER_DAY).to_string();
            lines.extend((3..=FIRST_NOTICED_EDITION).map(|edition| (key(edition), slot.clone())));
        }
        chain.head = day * BLOCKS_PER_DAY;
        chain.texts.push((chain.head, render(&lines)));
        assert!(veteran.poll(&mut tracker, &chain, endpoint).await);
    }
    let newcomer = Config::load(&chain, endpoint).await.unwrap();
    assert!(newcomer.poll(&mut Tracker::new(None, Depth::Whole), &chain, endpoint).await);

    let first_slot = |config: &Config| config.network.editions().first_slot(FIRST_NOTICED_EDITION);
    let report = Announcement::at(&chain.rpc(endpoint), super::CENTER, chain.hash(chain.head)).await.unwrap();
    let told: Vec<u64> = report.noticed(time(chain.head)).iter().map(|change| change.from).collect();
    let begins = first_slot(&veteran).map(|slot| veteran.network.schedule().start_seconds(slot));
    assert_eq!(told, Vec::from_iter(begins));
    [&veteran, &newcomer].map(|config| first_slot(config).map(whole_day))
}

fn key(edition: u32) -> String {
    format!("#: network.edition_{edition}_from")
}

fn whole_day(slot: Slot) -> u64 {
    assert_eq!(slot % SLOTS_PER_DAY, 0);
    slot / SLOTS_PER_DAY
}

#[tokio::test]
async fn a_fork_begins_at_least_seven_days_after_its_announcement() {
    assert_eq!(fork_day(&[(10, Some(11))]).await, [Some(17); 2]);
    assert_eq!(fork_day(&[(10, Some(17))]).await, [Some(17); 2]);
    assert_eq!(fork_day(&[(10, Some(30))]).await, [Some(30); 2]);
}

#[tokio::test]
async fn repeating_or_postponing_a_fork_does_not_restart_its_notice() {
    assert_eq!(fork_day(&[(10, Some(17)), (16, Some(17))]).await, [Some(17); 2]);
    assert_eq!(fork_day(&[(10, Some(17)), (16, Some(18))]).await, [Some(18); 2]);
}

#[tokio::test]
async fn an_earlier_slot_or_a_withdrawn_fork_needs_a_new_notice() {
    assert_eq!(fork_day(&[(10, Some(30)), (20, Some(21))]).await, [Some(27); 2]);
    assert_eq!(fork_day(&[(10, Some(17)), (11, None), (16, Some(17))]).await, [Some(23); 2]);
    assert_eq!(fork_day(&[(10, Some(17)), (11, None)]).await, [None; 2]);
}
