#![allow(clippy::unwrap_used)]

use futures::FutureExt;

use super::*;
use crate::load::resource::BASE;
use crate::load::room::Supply;

/// No permit times out during a test.
const SLOT: Duration = Duration::from_secs(1_000);

fn occurrence(workflow: u64) -> Occurrence {
    Occurrence { workflow, slot: 7 }
}

/// `None` if the occurrence has to wait.
async fn acquire(load: &Arc<LoadControl>, workflow: u64) -> Option<Result<Permit, Deferral>> {
    // Lets dropped permits return.
    tokio::task::yield_now().await;
    load.admit(7, occurrence(workflow), Deadline::none(), Deadline::none()).now_or_never()
}

async fn all_permits(load: &Arc<LoadControl>) -> Vec<Permit> {
    let mut held = Vec::new();
    while let Some(permit) = acquire(load, 0).await {
        held.push(permit.unwrap());
    }
    held
}

#[tokio::test]
async fn the_next_slot_defers_waiting_occurrences_that_are_not_proposed() {
    let load = LoadControl::with_permits(4, SLOT);
    load.begin(7);
    let mut held = all_permits(&load).await;
    assert_eq!(held.len(), 4);
    load.proposed(7, [occurrence(5)].into_iter());
    load.begin(8);
    assert_eq!(acquire(&load, 4).await.unwrap().err(), Some(Deferral::NoTime));
    assert!(acquire(&load, 5).await.is_none(), "the proposal still needs votes");
    held.pop();
    assert!(acquire(&load, 5).await.unwrap().is_ok());
}

#[tokio::test]
async fn concurrency_follows_the_work_that_a_slot_completes() {
    let load = LoadControl::with_permits(512, SLOT);
    assert_eq!(all_permits(&load).await.len(), BASE);
    assert_eq!(all_permits(&load).await.len(), 2 * BASE);
    tokio::task::yield_now().await;
    load.begin(7);
    assert_eq!(all_permits(&load).await.len(), BASE + 3 * BASE / QUEUE_SLOT_DIVISOR as usize);
}

#[tokio::test]
async fn runs_that_miss_their_deadline_do_not_raise_the_concurrency() {
    let load = LoadControl::with_permits(512, SLOT);
    let passed = Deadline::after(Duration::ZERO);
    for workflow in 0..100 {
        drop(load.admit(7, occurrence(workflow), Deadline::none(), passed).await.unwrap());
    }
    assert_eq!(all_permits(&load).await.len(), BASE);
}

#[tokio::test]
async fn only_operations_use_up_the_room_and_proposed_ones_still_run() {
    let (load, room) = (LoadControl::with_permits(512, SLOT), Arc::new(Room::default()));
    load.limit_to(7, room.clone(), 2);
    room.set(Supply { per_block: 1_000_000, per_slot: 1_000_000 });
    for idle in 0..100 {
        assert!(acquire(&load, idle).await.unwrap().is_ok());
    }
    room.add(occurrence(100), 2_000_000);
    assert_eq!(acquire(&load, 101).await.unwrap().err(), Some(Deferral::NoRoom));
    load.proposed(7, [occurrence(102)].into_iter());
    assert!(acquire(&load, 102).await.unwrap().is_ok());
}

#[tokio::test]
async fn a_script_holds_its_place_in_the_sandbox_until_it_ends() {
    let load = LoadControl::new(Machine { processors: 1, runs: 512, scripts: 2 }, None, SLOT);
    let mut held = all_permits(&load).await;
    assert_eq!(held.len(), 2);
    held[0].end_script();
    assert_eq!(all_permits(&load).await.len(), 1);
}

#[tokio::test]
async fn a_script_that_waits_for_a_read_leaves_its_processor_to_another() {
    let load = LoadControl::new(Machine { processors: 1, runs: 512, scripts: 64 }, None, SLOT);
    let computing = all_permits(&load).await;
    assert_eq!(computing.len(), 4);
    let _reading = load.suspend();
    assert_eq!(all_permits(&load).await.len(), 1);
}

#[tokio::test]
async fn a_late_run_of_an_earlier_slot_begins_if_it_need_not_wait() {
    let load = LoadControl::with_permits(4, SLOT);
    load.begin(8);
    assert!(acquire(&load, 1).await.unwrap().is_ok());
}

#[tokio::test]
#[test_fork::fork]
async fn a_slot_that_defers_runs_names_the_resource() {
    let counted =
        |resource| ditto_telemetry::measured("ditto_operator_limited_slots_total", &[("resource", resource)]) as u64;
    assert_eq!(counted("processor"), 0);
    let load = LoadControl::with_permits(512, SLOT);
    assert!(!load.has_recently_deferred());
    load.note_shortage(6, Deferral::NoTime);
    load.state.lock().slot(7).waited.insert(Resource::Memory, SLOT);
    load.note_shortage(7, Deferral::NoTime);
    load.note_shortage(7, Deferral::NoRoom);
    load.note_shortage(8, Deferral::NoRoom);
    assert!(load.has_recently_deferred());
    assert_eq!(["processor", "memory", "block_space"].map(counted), [1; 3]);
}

#[tokio::test]
#[test_fork::fork]
async fn the_quota_is_what_an_overloaded_operator_completed_in_the_previous_slot() {
    let quota = || ditto_telemetry::measured("ditto_operator_quota", &[]) as usize;
    assert_eq!(quota(), 0);
    for (is_overloaded, expected) in [(true, 4), (false, 0)] {
        let load = LoadControl::with_permits(4, SLOT);
        load.begin(7);
        drop(all_permits(&load).await);
        // Lets the dropped permits return.
        tokio::task::yield_now().await;
        if is_overloaded {
            load.note_shortage(7, Deferral::NoTime);
        }
        load.begin(8);
        assert_eq!(quota(), expected);
    }
}
