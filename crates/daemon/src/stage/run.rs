//! The loops that take items from a queue, one for each kind of stage.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::FutureExt;
use rayon::ThreadPool;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::task::coop::{consume_budget, unconstrained};
use tokio::time::sleep_until;
use tracing::Instrument;

use super::entry::{Entry, log_panic};
use super::queue::Inbox;
use super::{Actor, Handler, Work};

/// Least time between two ticks, so that a timer that does not advance leaves time for items.
const TICK_GAP: Duration = Duration::from_millis(1);
/// Pause of the timer after a panic, because the same state would cause it again.
const TICK_GAP_AFTER_PANIC: Duration = Duration::from_secs(1);

/// I/O: one async task per item, `workers` at once.
pub(super) async fn io<H: Handler>(inbox: Inbox<H::Item>, handler: H) {
    let handler = Arc::new(handler);
    let mut running = JoinSet::new();
    loop {
        // First waits for a free worker, then takes an item. So waiting items stay in the queue, where they are
        // visible and limited.
        while running.len() >= inbox.workers {
            log_task_failure(running.join_next().await);
        }
        let entry = tokio::select! {
            entry = inbox.next() => entry,
            Some(joined) = running.join_next() => {
                log_task_failure(Some(joined));
                continue;
            }
        };
        let Some(entry) = entry else { break };
        let Some((item, service)) = entry.take() else { continue };
        let handler = handler.clone();
        let span = service.span.clone();
        let handling = async move {
            let handled = AssertUnwindSafe(handler.handle(item, service.deadline)).catch_unwind().await;
            service.end(handled);
        };
        let mut handling = Box::pin(handling.instrument(span));
        // Unconstrained, because a task without budget would not join a lock's queue.
        if H::BEGINS_IN_ORDER && unconstrained(&mut handling).now_or_never().is_some() {
            consume_budget().await;
        } else {
            running.spawn(handling);
        }
    }
    while let Some(joined) = running.join_next().await {
        log_task_failure(Some(joined));
    }
}

fn log_task_failure(joined: Option<Result<(), tokio::task::JoinError>>) {
    // The handler's own panics are caught inside, so this can only be a panic in the stage itself.
    if let Some(Err(error)) = joined {
        tracing::error!(%error, "a stage's task failed");
    }
}

/// CPU: jobs on the stage's rayon pool. A job continues with the next waiting item, so under load the threads take
/// their items directly from the channel; this task only wakes idle ones.
pub(super) async fn cpu<W: Work>(inbox: Inbox<W::Item>, work: W, pool: ThreadPool) {
    let workers = inbox.workers;
    let idle = Arc::new(Semaphore::new(workers));
    let stage = Arc::new((inbox, work));
    loop {
        let Ok(permit) = idle.clone().acquire_owned().await else { break };
        let Some(entry) = stage.0.next().await else { break };
        let stage = stage.clone();
        pool.spawn(move || {
            let (inbox, work) = &*stage;
            let mut next = Some(entry);
            while let Some(entry) = next {
                work_on(work, entry);
                next = inbox.try_next();
            }
            // Dropped before the permit: when all permits are back, no job holds the stage's outboxes.
            drop(stage);
            drop(permit);
        });
    }
    let all = u32::try_from(workers).unwrap_or(u32::MAX);
    // Fails only if the semaphore is closed, which never happens.
    drop(idle.acquire_many(all).await);
}

/// Runs CPU work without threads ([`crate::threads`]): one job after the other, on the runtime.
pub(super) async fn cpu_inline<W: Work>(inbox: Inbox<W::Item>, work: W) {
    while let Some(entry) = inbox.next().await {
        work_on(&work, entry);
        // Lets other tasks run between two jobs.
        tokio::task::yield_now().await;
    }
}

fn work_on<W: Work>(work: &W, entry: Entry<W::Item>) {
    let Some((item, service)) = entry.take() else { return };
    let _entered = service.span.clone().entered();
    let deadline = service.deadline;
    service.end(catch_unwind(AssertUnwindSafe(|| work.work(item, deadline))));
}

/// Actor: one item or one tick at a time.
pub(super) async fn actor<A: Actor>(inbox: Inbox<A::Item>, mut actor: A) {
    let meter = inbox.queue.meter.clone();
    let mut earliest = Instant::now();
    loop {
        let tick = actor.next_tick().map(|at| at.max(earliest));
        let entry = tokio::select! {
            biased;
            () = async { sleep_until(tick.unwrap_or(earliest).into()).await }, if tick.is_some() => None,
            entry = inbox.next() => match entry {
                Some(entry) => Some(entry),
                None => break,
            },
        };
        let Some(entry) = entry else {
            let ticked = AssertUnwindSafe(actor.tick()).catch_unwind().await;
            earliest = Instant::now() + TICK_GAP;
            if let Err(payload) = ticked {
                log_panic(&meter, "tick", payload.as_ref());
                earliest += TICK_GAP_AFTER_PANIC;
            }
            continue;
        };
        let Some((item, service)) = entry.take() else { continue };
        let span = service.span.clone();
        let handling = AssertUnwindSafe(actor.handle(item, service.deadline)).catch_unwind();
        let handled = handling.instrument(span.clone()).await;
        span.in_scope(|| service.end(handled));
    }
    if let Err(payload) = AssertUnwindSafe(actor.drained()).catch_unwind().await {
        log_panic(&meter, "drain", payload.as_ref());
    }
}
