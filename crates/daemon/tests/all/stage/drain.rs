//! Shutdown with items in flight.

use std::assert_matches;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Barrier};
use std::time::Duration;

use ditto_daemon::stage::{DONE, Deadline, Handler, LeftBehind, Outbox, Outcome, Pipeline, Refused, StageConfig, Work};

use super::scrape::{Compute, Gated, Keep, Pass, assert_conserved, drops, eventually, items, metrics, value};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[test_fork::fork]
async fn draining_flows_down_and_loses_nothing() {
    metrics();
    let mut pipeline = Pipeline::new("test", Duration::from_secs(20));
    let (io, to_io) = pipeline.queue("flow_io", &StageConfig::waiting(16, 4));
    let (cpu, to_cpu) = pipeline.queue("flow_cpu", &StageConfig::waiting(2, 2));
    let (actor, to_actor) = pipeline.queue("flow_actor", &StageConfig::waiting(1, 1));
    let keep = Keep::default();
    let (kept, drained) = (keep.kept.clone(), keep.drained.clone());
    let sent = Arc::new(std::sync::atomic::AtomicU64::new(1000));
    let sending = sent.clone();
    pipeline.source("numbers", move |stopping| async move {
        while !stopping.is_cancelled() && io.send(sending.load(Ordering::SeqCst), Deadline::none()).await.is_ok() {
            sending.fetch_add(1, Ordering::SeqCst);
        }
    });
    pipeline.io(to_io, Pass(cpu));
    pipeline.cpu(to_cpu, Compute::new(Some(actor), Duration::from_micros(200))).unwrap();
    pipeline.actor(to_actor, keep);
    eventually("items are in flight", || sent.load(Ordering::SeqCst) > 1050).await;
    let drained_well = pipeline.shutdown().await;
    assert!(drained_well.is_clean(), "{drained_well:?}");
    let mut kept = kept.lock().unwrap().clone();
    kept.sort_unstable();
    let sent = sent.load(Ordering::SeqCst);
    assert_eq!(kept, (1000..sent).collect::<Vec<_>>());
    assert_eq!(drained.load(Ordering::SeqCst), 1);
    for stage in ["flow_io", "flow_cpu", "flow_actor"] {
        assert_conserved(stage);
        assert!(value("ditto_stage_queue_depth", stage, "").abs() < 0.5);
    }
}

#[tokio::test(start_paused = true)]
#[test_fork::fork]
async fn a_stage_that_hangs_is_named_and_its_items_are_counted() {
    metrics();
    let mut pipeline = Pipeline::new("test", Duration::from_millis(100));
    let (outbox, inbox) = pipeline.queue("hangs", &StageConfig::waiting(8, 2));
    let (gated, _gate) = Gated::new();
    pipeline.io(inbox, gated);
    for n in 0..5 {
        outbox.send(n, Deadline::none()).await.unwrap();
    }
    eventually("two are in service", || outbox.depth() == 3).await;
    let feedback = outbox.feedback();
    drop(outbox);
    let drained = tokio::time::timeout(Duration::from_millis(110), pipeline.shutdown()).await.unwrap();
    assert_eq!(drained.left_behind, [LeftBehind { stage: "hangs", items: 5 }]);
    eventually("the held items are counted", || drops("hangs", "abandoned") > 4.5).await;
    assert_matches!(feedback.send(6, Deadline::none()).await, Err(Refused::Closed(6)));
    assert_conserved("hangs");
}

/// Holds item 0 until the test reaches the barrier too.
struct HoldsFirst(Arc<Barrier>);

impl Work for HoldsFirst {
    type Item = u64;

    fn work(&self, item: u64, _deadline: Deadline) -> Outcome {
        if item == 0 {
            self.0.wait();
        }
        DONE
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[test_fork::fork]
async fn a_cpu_stage_that_is_stopped_takes_no_more_items() {
    metrics();
    let mut pipeline = Pipeline::new("test", Duration::from_millis(50));
    let (outbox, inbox) = pipeline.queue("stopped", &StageConfig::waiting(100, 1));
    let release = Arc::new(Barrier::new(2));
    pipeline.cpu(inbox, HoldsFirst(release.clone())).unwrap();
    for n in 0..100 {
        outbox.send(n, Deadline::none()).await.unwrap();
    }
    eventually("the first is in service", || value("ditto_stage_busy_workers", "stopped", "") > 0.5).await;
    drop(outbox);
    let drained = pipeline.shutdown().await;
    release.wait();
    assert_eq!(drained.left_behind, [LeftBehind { stage: "stopped", items: 100 }]);
    eventually("the rest is counted", || drops("stopped", "abandoned") > 98.5).await;
    eventually("all is accounted for", || value("ditto_stage_busy_workers", "stopped", "").abs() < 0.5).await;
    assert!((items("stopped", "done") - 1.0).abs() < 0.5);
    assert_conserved("stopped");
}

/// Sends an item back to an earlier stage until it reaches zero.
struct Retry {
    again: Outbox<u64>,
}

impl Handler for Retry {
    type Item = u64;

    async fn handle(&self, item: u64, deadline: Deadline) -> Outcome {
        if item > 0 && self.again.send(item - 1, deadline).await.is_err() {
            return "refused";
        }
        DONE
    }
}

#[tokio::test]
#[test_fork::fork]
async fn feedback_does_not_keep_a_pipeline_from_draining() {
    metrics();
    let mut pipeline = Pipeline::new("test", Duration::from_secs(5));
    let (first, to_first) = pipeline.queue("back_first", &StageConfig::waiting(8, 1));
    let (second, to_second) = pipeline.queue("back_second", &StageConfig::waiting(8, 1));
    pipeline.io(to_first, Pass(second));
    pipeline.io(to_second, Retry { again: first.feedback() });
    first.send(5, Deadline::none()).await.unwrap();
    eventually("it went round", || items("back_second", "done") > 5.5).await;
    drop(first);
    assert!(pipeline.shutdown().await.is_clean());
}

#[tokio::test]
#[test_fork::fork]
async fn a_task_that_ends_early_is_named_and_an_ended_stage_refuses_items() {
    metrics();
    let mut pipeline = Pipeline::new("test", Duration::from_secs(5));
    let (outbox, inbox) = pipeline.queue("early", &StageConfig::waiting(8, 1));
    let feedback = outbox.feedback();
    pipeline.actor(inbox, Keep::default());
    pipeline.source("broken", move |_stopping| async move {
        let _outbox = outbox;
        panic!("the source breaks");
    });
    assert_eq!(pipeline.first_to_end().await, "broken");
    assert!(pipeline.shutdown().await.is_clean());
    assert_matches!(feedback.send(1, Deadline::none()).await, Err(Refused::Closed(1)));
    assert_matches!(feedback.try_send(2, Deadline::none()), Err(Refused::Closed(2)));
    assert!((drops("early", "closed") - 2.0).abs() < 0.5);
    assert_conserved("early");
}

#[tokio::test]
#[test_fork::fork]
async fn a_pipeline_drains_despite_a_stuck_source_and_an_external_outbox() {
    metrics();
    let mut pipeline = Pipeline::new("test", Duration::from_secs(4));
    let (outbox, inbox) = pipeline.queue("entered", &StageConfig::waiting(8, 1));
    let (deaf, outside) = (outbox.clone(), pipeline.entrance(outbox));
    pipeline.io(inbox, Gated::new().0);
    pipeline.source("deaf", move |_stopping| async move {
        let _held = deaf;
        std::future::pending::<()>().await;
    });
    let drained = pipeline.shutdown().await;
    assert!(drained.is_clean(), "{drained:?}");
    assert_matches!(outside.send(1, Deadline::none()).await, Err(Refused::Closed(1)));
}
