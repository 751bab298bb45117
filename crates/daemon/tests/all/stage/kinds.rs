//! Behaviour common to the three kinds of stage (metrics, panics), and the actor's timer.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use ditto_daemon::stage::{Actor, DONE, Deadline, Handler, Outcome, Pipeline, StageConfig, Work};
use tokio::sync::mpsc;
use tracing::{Instrument, Span, info_span};

use super::scrape::{Compute, Gated, Keep, Pass, assert_conserved, eventually, items, metrics, series, value};

#[tokio::test]
#[test_fork::fork]
async fn every_kind_exports_the_same_series_from_the_start_and_with_help() {
    metrics();
    let mut pipeline = Pipeline::new("test", Duration::from_secs(5));
    let (_io, inbox) = pipeline.queue("same_io", &StageConfig::waiting(7, 2));
    pipeline.io(inbox, Gated::new().0);
    let (_cpu, inbox) = pipeline.queue("same_cpu", &StageConfig::dropping(7, 2));
    pipeline.cpu(inbox, Compute::new(None, Duration::ZERO)).unwrap();
    let (_actor, inbox) = pipeline.queue("same_actor", &StageConfig::waiting(7, 1));
    pipeline.actor(inbox, Keep::default());
    let io = series("same_io");
    assert_eq!(io, series("same_cpu"));
    assert_eq!(io, series("same_actor"));
    for metric in [
        "ditto_stage_queue_depth",
        "ditto_stage_queue_capacity",
        "ditto_stage_items_in_total",
        "ditto_stage_items_total",
        "ditto_stage_wait_seconds_bucket",
        "ditto_stage_service_seconds_bucket",
        "ditto_stage_busy_workers",
        "ditto_stage_workers",
        "ditto_stage_drops_total",
        "ditto_stage_panics_total",
    ] {
        assert!(io.iter().any(|series| series.starts_with(&format!("{metric}{{"))), "no {metric} in {io:#?}");
        let name = metric.trim_end_matches("_bucket");
        assert!(metrics().render().contains(&format!("# HELP {name} ")), "no help for {name}");
    }
    assert!((value("ditto_stage_queue_capacity", "same_io", "") - 7.0).abs() < 0.5);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[test_fork::fork]
async fn a_panic_costs_one_item_and_is_counted() {
    metrics();
    let mut pipeline = Pipeline::new("test", Duration::from_secs(5));
    let (io, to_io) = pipeline.queue("panic_io", &StageConfig::waiting(8, 2));
    let (cpu, to_cpu) = pipeline.queue("panic_cpu", &StageConfig::waiting(8, 2));
    let (actor, to_actor) = pipeline.queue("panic_actor", &StageConfig::waiting(8, 1));
    let keep = Keep::default();
    let kept = keep.kept.clone();
    pipeline.io(to_io, Pass(actor.clone()));
    pipeline.cpu(to_cpu, Compute::new(Some(actor.clone()), Duration::ZERO)).unwrap();
    pipeline.actor(to_actor, keep);
    for n in [1, 13, 2, 13, 3] {
        io.send(n, Deadline::none()).await.unwrap();
        cpu.send(n + 100 * u64::from(n != 13), Deadline::none()).await.unwrap();
        actor.send(n + 200 * u64::from(n != 13), Deadline::none()).await.unwrap();
    }
    drop((io, cpu, actor));
    assert!(pipeline.shutdown().await.is_clean());
    let mut kept = kept.lock().unwrap().clone();
    kept.sort_unstable();
    assert_eq!(kept, [1, 2, 3, 101, 102, 103, 201, 202, 203]);
    for stage in ["panic_io", "panic_cpu", "panic_actor"] {
        assert!((items(stage, "panicked") - 2.0).abs() < 0.5, "{stage}");
        assert!((value("ditto_stage_panics_total", stage, "") - 2.0).abs() < 0.5, "{stage}");
        assert!(value("ditto_stage_busy_workers", stage, "").abs() < 0.5, "{stage}");
        assert_conserved(stage);
    }
}

/// Ticks every few milliseconds, or (when broken) panics in its tick and never changes its next tick.
struct Ticking {
    next: Instant,
    ticks: Arc<AtomicUsize>,
    broken: bool,
}

impl Actor for Ticking {
    type Item = u64;

    async fn handle(&mut self, _item: u64, _deadline: Deadline) -> Outcome {
        tokio::time::sleep(Duration::from_millis(2)).await;
        DONE
    }

    fn next_tick(&self) -> Option<Instant> {
        Some(self.next)
    }

    async fn tick(&mut self) {
        self.ticks.fetch_add(1, Ordering::SeqCst);
        assert!(!self.broken, "broken timer");
        self.next = Instant::now() + Duration::from_millis(5);
    }
}

#[tokio::test]
#[test_fork::fork]
async fn a_timer_runs_under_load_and_a_broken_one_does_not_stop_the_items() {
    metrics();
    for (stage, broken) in [("ticking", false), ("ticking_broken", true)] {
        let mut pipeline = Pipeline::new("test", Duration::from_secs(5));
        let (outbox, inbox) = pipeline.queue(stage, &StageConfig::waiting(64, 1));
        let ticks = Arc::new(AtomicUsize::new(0));
        pipeline.actor(inbox, Ticking { next: Instant::now(), ticks: ticks.clone(), broken });
        for n in 0..60 {
            outbox.send(n, Deadline::none()).await.unwrap();
        }
        eventually("all are handled", || items(stage, "done") > 59.5).await;
        let ticked = ticks.load(Ordering::SeqCst);
        assert!(if broken { ticked == 1 } else { ticked > 5 }, "{stage} ticked {ticked} times");
        drop(outbox);
        assert!(pipeline.shutdown().await.is_clean());
    }
}

/// Two halves that wait for each other, so a single thread would never finish.
struct Halves;

impl Work for Halves {
    type Item = u64;

    fn work(&self, _item: u64, _deadline: Deadline) -> Outcome {
        let barrier = std::sync::Barrier::new(2);
        rayon::join(|| barrier.wait(), || barrier.wait());
        DONE
    }
}

#[tokio::test]
#[test_fork::fork]
async fn idle_workers_take_part_of_an_item_that_is_split() {
    metrics();
    let mut pipeline = Pipeline::new("test", Duration::from_secs(5));
    let (outbox, inbox) = pipeline.queue("halves", &StageConfig::waiting(4, 2));
    pipeline.cpu(inbox, Halves).unwrap();
    outbox.send(1, Deadline::none()).await.unwrap();
    drop(outbox);
    assert!(pipeline.shutdown().await.is_clean());
}

/// Reports the span in which it handles an item.
#[derive(Clone)]
struct Within(mpsc::UnboundedSender<Option<tracing::span::Id>>);

impl Handler for Within {
    type Item = ();

    async fn handle(&self, (): (), _deadline: Deadline) -> Outcome {
        tokio::task::yield_now().await;
        self.0.send(Span::current().id()).unwrap();
        DONE
    }
}

impl Work for Within {
    type Item = ();

    fn work(&self, (): (), _deadline: Deadline) -> Outcome {
        self.0.send(Span::current().id()).unwrap();
        DONE
    }
}

impl Actor for Within {
    type Item = ();

    async fn handle(&mut self, (): (), deadline: Deadline) -> Outcome {
        <Self as Handler>::handle(self, (), deadline).await
    }
}

#[tokio::test]
async fn an_item_is_handled_in_the_span_that_it_was_sent_in() {
    // For the whole process, because a CPU stage has its own threads.
    tracing::subscriber::set_global_default(tracing_subscriber::registry()).unwrap();
    let (sender, mut receiver) = mpsc::unbounded_channel();
    let within = Within(sender);
    let mut pipeline = Pipeline::new("test", Duration::from_secs(5));
    let (io, to_io) = pipeline.queue("within_io", &StageConfig::waiting(8, 2));
    let (cpu, to_cpu) = pipeline.queue("within_cpu", &StageConfig::waiting(8, 2));
    let (actor, to_actor) = pipeline.queue("within_actor", &StageConfig::waiting(8, 1));
    pipeline.io(to_io, within.clone());
    pipeline.cpu(to_cpu, within.clone()).unwrap();
    pipeline.actor(to_actor, within);
    for stage in [&io, &cpu, &actor] {
        for span in [info_span!("one"), info_span!("two"), Span::none()] {
            let sent_in = span.id();
            stage.send((), Deadline::none()).instrument(span).await.unwrap();
            assert_eq!(receiver.recv().await, Some(sent_in), "{}", stage.stage());
        }
    }
    drop((io, cpu, actor));
    assert!(pipeline.shutdown().await.is_clean());
}

/// Lists items behind a fair lock.
struct InOrder(tokio::sync::Mutex<Vec<u64>>);

impl Handler for InOrder {
    type Item = u64;
    const BEGINS_IN_ORDER: bool = true;

    async fn handle(&self, item: u64, _deadline: Deadline) -> Outcome {
        let mut seen = self.0.lock().await;
        tokio::task::yield_now().await;
        seen.push(item);
        DONE
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_burst_begins_in_the_order_of_the_queue() {
    let mut pipeline = Pipeline::new("test", Duration::from_secs(60));
    let (outbox, inbox) = pipeline.queue("in_order", &StageConfig::waiting(2_000, 512));
    for item in 0..2_000 {
        outbox.send(item, Deadline::none()).await.unwrap();
    }
    let handler = Arc::new(InOrder(tokio::sync::Mutex::default()));
    pipeline.io(inbox, handler.clone());
    drop(outbox);
    assert!(pipeline.shutdown().await.is_clean());
    assert!(handler.0.lock().await.iter().copied().eq(0..2_000));
}
