//! A stage's bounded queue and its two ends.
//!
//! Items wait in a crossbeam channel, which threads and tasks can both read. A semaphore with one permit per item
//! enforces the capacity, so that async and blocking senders wait in one fair line. The channel itself is unbounded:
//! otherwise it would reserve the memory of a full queue at the start.

use std::fmt;
use std::future::Future;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};

use crossbeam_channel::{Receiver, Sender};
use tokio::sync::{Notify, Semaphore, TryAcquireError};

use super::entry::Entry;
use super::meter::{DropReason, Meter};
use super::{Deadline, Overflow, StageConfig, StageStatus};

/// The sending end of a stage's queue. The stage stays open while an outbox exists.
pub struct Outbox<T> {
    queue: Arc<Queue<T>>,
    /// Whether this outbox keeps the stage open.
    keeps_open: bool,
}

/// The receiving end of a stage's queue. Pass it to [`Pipeline`](super::Pipeline) together with the handler.
pub struct Inbox<T> {
    pub(super) queue: Arc<Queue<T>>,
    receiver: Receiver<Entry<T>>,
    pub(super) workers: usize,
}

/// The stage refused the item. The refusal is already counted, and the item is returned.
#[derive(Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refused<T> {
    /// The queue is full, and the stage or the sender does not wait.
    #[error("the stage's queue is full")]
    Full(T),
    /// The item's deadline passed before there was room.
    #[error("the item's deadline passed before the stage had room")]
    Expired(T),
    /// The stage has ended.
    #[error("the stage has ended")]
    Closed(T),
}

pub(super) struct Queue<T> {
    sender: Sender<Entry<T>>,
    room: Semaphore,
    capacity: usize,
    arrived: Notify,
    /// Outboxes that keep the stage open.
    holders: AtomicUsize,
    stopped: AtomicBool,
    overflow: Overflow,
    pub(super) meter: Arc<Meter>,
}

pub(super) fn queue<T>(stage: &'static str, config: &StageConfig) -> (Outbox<T>, Inbox<T>) {
    let capacity = config.queue.get().min(Semaphore::MAX_PERMITS);
    let (sender, receiver) = crossbeam_channel::unbounded();
    let queue = Arc::new(Queue {
        sender,
        room: Semaphore::new(capacity),
        capacity,
        arrived: Notify::new(),
        holders: AtomicUsize::new(1),
        stopped: AtomicBool::new(false),
        overflow: config.overflow,
        meter: Arc::new(Meter::new(stage, capacity)),
    });
    (Outbox { queue: queue.clone(), keeps_open: true }, Inbox { queue, receiver, workers: config.workers.get() })
}

impl<T> Outbox<T> {
    /// Sends an item. If the overflow policy is to wait, waits for room until the item's deadline.
    ///
    /// # Errors
    /// The item, and why it was refused.
    pub async fn send(&self, item: T, deadline: Deadline) -> Result<(), Refused<T>> {
        self.queue.meter.offered();
        match self.try_enqueue(item, deadline) {
            Err(Refused::Full(item)) if self.queue.overflow == Overflow::Wait => {
                let waiting = WaitingSender(&self.queue.meter);
                let acquired = deadline.within(self.queue.room.acquire()).await;
                std::mem::forget(waiting);
                let Some(acquired) = acquired else { return self.refuse(Refused::Expired(item)) };
                let Ok(permit) = acquired else { return self.refuse(Refused::Closed(item)) };
                permit.forget();
                self.enqueue(item, deadline).or_else(|refused| self.refuse(refused))
            }
            done => done.or_else(|refused| self.refuse(refused)),
        }
    }

    /// Like [`Outbox::send`], for threads that may block, such as a rayon worker: needs no runtime.
    ///
    /// # Errors
    /// The item, and why it was refused.
    pub fn send_blocking(&self, item: T, deadline: Deadline) -> Result<(), Refused<T>> {
        self.queue.meter.offered();
        match self.try_enqueue(item, deadline) {
            Err(Refused::Full(item)) if self.queue.overflow == Overflow::Wait => {
                match block_until(deadline, self.queue.room.acquire()) {
                    None => self.refuse(Refused::Expired(item)),
                    Some(Err(_closed)) => self.refuse(Refused::Closed(item)),
                    Some(Ok(permit)) => {
                        permit.forget();
                        self.enqueue(item, deadline).or_else(|refused| self.refuse(refused))
                    }
                }
            }
            done => done.or_else(|refused| self.refuse(refused)),
        }
    }

    /// Sends an item without waiting, whatever the overflow policy: for event loops that must not block.
    ///
    /// # Errors
    /// The item, and why it was refused.
    pub fn try_send(&self, item: T, deadline: Deadline) -> Result<(), Refused<T>> {
        self.queue.meter.offered();
        self.try_enqueue(item, deadline).or_else(|refused| self.refuse(refused))
    }

    /// Sends an item and ignores a refusal, which the stage has already counted with its reason.
    pub async fn offer(&self, item: T, deadline: Deadline) {
        drop(self.send(item, deadline).await);
    }

    /// Like [`Outbox::offer`], for threads that may block.
    pub fn offer_blocking(&self, item: T, deadline: Deadline) {
        drop(self.send_blocking(item, deadline));
    }

    /// Like [`Outbox::offer`], without waiting.
    pub fn offer_now(&self, item: T, deadline: Deadline) {
        drop(self.try_send(item, deadline));
    }

    /// An outbox for a way back to an earlier stage, or to the stage itself. It does not keep the stage open: two
    /// stages that keep each other open would never drain.
    #[must_use]
    pub fn feedback(&self) -> Self {
        Self { queue: self.queue.clone(), keeps_open: false }
    }

    /// Number of waiting items.
    #[must_use]
    pub fn depth(&self) -> usize {
        self.queue.sender.len()
    }

    /// Most items that can wait.
    #[must_use]
    pub fn capacity(&self) -> usize {
        self.queue.capacity
    }

    /// The stage's name.
    #[must_use]
    pub fn stage(&self) -> &'static str {
        self.queue.meter.stage
    }

    fn try_enqueue(&self, item: T, deadline: Deadline) -> Result<(), Refused<T>> {
        if deadline.expired() {
            return Err(Refused::Expired(item));
        }
        match self.queue.room.try_acquire() {
            Ok(permit) => {
                permit.forget();
                self.enqueue(item, deadline)
            }
            Err(TryAcquireError::NoPermits) => Err(Refused::Full(item)),
            Err(TryAcquireError::Closed) => Err(Refused::Closed(item)),
        }
    }

    /// Enqueues an item whose permit was already acquired and forgotten.
    fn enqueue(&self, item: T, deadline: Deadline) -> Result<(), Refused<T>> {
        let entry = Entry::new(self.queue.meter.clone(), item, deadline);
        // Fails only when the receiver is gone.
        self.queue.sender.try_send(entry).map_err(|refused| Refused::Closed(refused.into_inner().refused()))?;
        self.queue.arrived.notify_one();
        Ok(())
    }

    fn refuse(&self, refused: Refused<T>) -> Result<(), Refused<T>> {
        self.queue.meter.dropped(match &refused {
            Refused::Full(_) => DropReason::Full,
            Refused::Expired(_) => DropReason::Deadline,
            Refused::Closed(_) => DropReason::Closed,
        });
        Err(refused)
    }
}

/// Counts the item of a sender that is cancelled while it waits for room.
struct WaitingSender<'a>(&'a Meter);

impl Drop for WaitingSender<'_> {
    fn drop(&mut self) {
        self.0.dropped(DropReason::Closed);
    }
}

impl<T> Clone for Outbox<T> {
    fn clone(&self) -> Self {
        if self.keeps_open {
            self.queue.holders.fetch_add(1, Ordering::Relaxed);
        }
        Self { queue: self.queue.clone(), keeps_open: self.keeps_open }
    }
}

impl<T> Drop for Outbox<T> {
    fn drop(&mut self) {
        // Release: a reader that sees zero also sees all items sent before.
        if self.keeps_open && self.queue.holders.fetch_sub(1, Ordering::AcqRel) == 1 {
            self.queue.arrived.notify_one();
        }
    }
}

impl<T> Inbox<T> {
    /// The next item; `None` when the queue is empty and closed. Only one task at a time may wait here.
    pub(super) async fn next(&self) -> Option<Entry<T>> {
        loop {
            if let Some(entry) = self.try_next() {
                return Some(entry);
            }
            if self.queue.stopped.load(Ordering::Acquire) || self.queue.holders.load(Ordering::Acquire) == 0 {
                return self.try_next();
            }
            self.queue.arrived.notified().await;
        }
    }

    /// The next item, if there is one and the stage is not stopped.
    pub(super) fn try_next(&self) -> Option<Entry<T>> {
        if self.queue.stopped.load(Ordering::Acquire) {
            return None;
        }
        let entry = self.receiver.try_recv().ok()?;
        self.queue.room.add_permits(1);
        Some(entry)
    }
}

impl<T> Drop for Inbox<T> {
    fn drop(&mut self) {
        // Wakes senders that wait for room, who find the stage closed; waiting items are dropped and counted as
        // abandoned.
        self.queue.room.close();
        while self.receiver.try_recv().is_ok() {}
    }
}

/// The view of a queue that does not depend on its item type.
pub(super) trait Probe: Send + Sync {
    fn stage(&self) -> &'static str;
    fn unfinished(&self) -> usize;
    fn status(&self) -> StageStatus;
    fn stop(&self);
}

impl<T: Send> Probe for Queue<T> {
    fn stage(&self) -> &'static str {
        self.meter.stage
    }

    fn unfinished(&self) -> usize {
        self.sender.len() + self.meter.in_service()
    }

    fn status(&self) -> StageStatus {
        self.meter.status(self.sender.len(), self.capacity)
    }

    fn stop(&self) {
        self.stopped.store(true, Ordering::Release);
        self.room.close();
        self.arrived.notify_one();
    }
}

// Written by hand, because items need not implement `Debug`.
impl<T> fmt::Debug for Refused<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Full(_) => "Full",
            Self::Expired(_) => "Expired",
            Self::Closed(_) => "Closed",
        })
    }
}

impl<T> fmt::Debug for Outbox<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Outbox").field("stage", &self.stage()).field("depth", &self.depth()).finish_non_exhaustive()
    }
}

/// Runs a future on this thread until the deadline.
fn block_until<F: Future>(deadline: Deadline, future: F) -> Option<F::Output> {
    struct Unpark(Thread);
    impl Wake for Unpark {
        fn wake(self: Arc<Self>) {
            self.0.unpark();
        }
    }
    let waker = Waker::from(Arc::new(Unpark(thread::current())));
    let mut context = Context::from_waker(&waker);
    let mut future = pin!(future);
    loop {
        if let Poll::Ready(output) = future.as_mut().poll(&mut context) {
            return Some(output);
        }
        match deadline.remaining() {
            None => thread::park(),
            Some(left) if left.is_zero() => return None,
            Some(left) => thread::park_timeout(left),
        }
    }
}
