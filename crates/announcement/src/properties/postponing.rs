//! What running and restarted operators do when governance moves an edition's first slot.

use ditto_protocol::clock::Slot;

use super::chain::{BLOCKS_PER_DAY, Endpoint};
use super::{Config, Edit, Watch, announce, founded, founding, render, slot_of};
use crate::NOTICE_SLOTS;
use crate::past::DELAY_SLOTS;
use crate::search::Depth;
use crate::tracker::Tracker;

const FIFTH: &str = "#: network.edition_5_from";
/// The block of the text that moves the edition.
const MOVED_AT: u64 = 10 * BLOCKS_PER_DAY;

struct Outcome {
    /// The edition's first slot for an operator that restarted with its state after the change, one that started before the
    /// edition was announced, one that started in between, and a new one.
    first_slots: Vec<Option<Slot>>,
    /// The kinds of changes that owners are told of.
    reported: Vec<&'static str>,
}

async fn move_fifth_edition(from: Slot, to: Option<Slot>) -> Outcome {
    let directory = tempfile::tempdir().unwrap();
    let with_state = || Tracker::new(Some(directory.path().join("announcements.json")), Depth::Whole);
    let endpoint = Endpoint::default();
    let mut chain = founded();
    let mut lines = founding();
    let mut operators = vec![(Config::load(&chain, endpoint).await.unwrap(), Tracker::new(None, Depth::Whole))];

    chain.head += 1;
    lines.extend((3..=4).map(|edition| (format!("#: network.edition_{edition}_from"), "1000".to_owned())));
    announce(&mut chain, &mut lines, Edit::Set(FIFTH.into(), from.to_string()));
    operators.push((Config::load(&chain, endpoint).await.unwrap(), with_state()));
    for (config, tracker) in &mut operators {
        assert!(config.poll(tracker, &chain, endpoint).await);
        assert_eq!(config.network.edition(from), 5);
    }

    chain.head = MOVED_AT;
    lines.remove(FIFTH);
    lines.extend(to.map(|to| (FIFTH.to_owned(), to.to_string())));
    chain.texts.push((chain.head, render(&lines)));
    // The restarted operator comes first, so that it finds the history from before the change.
    operators.insert(0, (Config::load_with(&chain, endpoint, Some(directory.path())).await.unwrap(), with_state()));
    operators.push((Config::load(&chain, endpoint).await.unwrap(), Tracker::new(None, Depth::Whole)));
    let mut first_slots = Vec::new();
    for (config, tracker) in &mut operators {
        assert!(config.poll(tracker, &chain, endpoint).await);
        first_slots.push(config.network.editions().get(5));
    }
    let mut watch = Watch::default();
    watch.look(&chain, endpoint).await;
    Outcome { first_slots, reported: watch.0[&chain.head].clone() }
}

#[tokio::test]
async fn running_and_restarted_operators_follow_a_postponed_or_withdrawn_edition() {
    // The shortest notice that `ditto-network` plans, and the shortest that a Safe's batch executes with.
    for notice in [NOTICE_SLOTS, DELAY_SLOTS] {
        let from = slot_of(MOVED_AT) + notice;
        for to in [Some(from + 50_000), None] {
            let outcome = move_fifth_edition(from, to).await;
            assert_eq!(outcome.first_slots, [to; 4]);
            assert_eq!(outcome.reported, [""; 0], "it starts no notice");
        }
    }
}

#[tokio::test]
async fn a_postponement_that_comes_too_late_is_ignored_and_reported() {
    let from = slot_of(MOVED_AT) + DELAY_SLOTS - 1;
    for to in [Some(from + 50_000), None] {
        let outcome = move_fifth_edition(from, to).await;
        assert_eq!(outcome.first_slots, [Some(from); 4]);
        assert_eq!(outcome.reported, ["announcement"]);
    }
}
