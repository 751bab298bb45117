//! Interrupts a worker's poll for a new job, an answer or a shutdown.

use std::{
    collections::VecDeque,
    os::fd::{AsFd, BorrowedFd, OwnedFd},
    sync::atomic::{AtomicBool, Ordering},
};

use parking_lot::Mutex;
use rustix::event::{EventfdFlags, eventfd};

use crate::job::ReadAnswer;

/// An answer for a run.
pub(crate) struct Delivery {
    pub(crate) token: u64,
    pub(crate) index: usize,
    pub(crate) answer: ReadAnswer,
}

/// The part of a worker that other threads may access: its wake-up event (an eventfd), its flags and its inbox.
pub(crate) struct Bell {
    event: OwnedFd,
    /// The worker has room for a job, and is about to sleep.
    accepting: AtomicBool,
    /// The worker sleeps, or is about to.
    asleep: AtomicBool,
    stop: AtomicBool,
    /// Bounded by the reads that this worker's runs may request, because every read has one reply.
    deliveries: Mutex<VecDeque<Delivery>>,
}

impl Bell {
    pub(crate) fn new() -> Result<Bell, rustix::io::Errno> {
        let event = eventfd(0, EventfdFlags::CLOEXEC | EventfdFlags::NONBLOCK)?;
        Ok(Bell {
            event,
            accepting: AtomicBool::new(false),
            asleep: AtomicBool::new(false),
            stop: AtomicBool::new(false),
            deliveries: Mutex::new(VecDeque::new()),
        })
    }

    fn ring(&self) {
        // Fails only when the counter is full, and then the worker is awake.
        rustix::io::write(&self.event, &1u64.to_ne_bytes()).ok();
    }

    /// Wakes the worker if it waits for jobs; returns whether it did.
    pub(crate) fn offer(&self) -> bool {
        let waited = self.accepting.swap(false, Ordering::SeqCst);
        if waited {
            self.ring();
        }
        waited
    }

    /// The worker sets whether it would accept a job. After `true` it checks the queue once more before it sleeps,
    /// so that no job is missed.
    pub(crate) fn set_accepting(&self, accepting: bool) {
        self.accepting.store(accepting, Ordering::SeqCst);
    }

    pub(crate) fn deliver(&self, delivery: Delivery) {
        self.deliveries.lock().push_back(delivery);
        // An awake worker takes all deliveries before it sleeps: often it is the worker itself that gets an answer.
        if self.asleep.swap(false, Ordering::SeqCst) {
            self.ring();
        }
    }

    /// Called before the worker sleeps. Returns whether it may: every later delivery wakes it.
    pub(crate) fn sleep(&self) -> bool {
        self.asleep.store(true, Ordering::SeqCst);
        self.deliveries.lock().is_empty()
    }

    pub(crate) fn awake(&self) {
        self.asleep.store(false, Ordering::SeqCst);
    }

    pub(crate) fn take_delivery(&self) -> Option<Delivery> {
        self.deliveries.lock().pop_front()
    }

    pub(crate) fn stop(&self) {
        self.stop.store(true, Ordering::SeqCst);
        self.ring();
    }

    pub(crate) fn stopping(&self) -> bool {
        self.stop.load(Ordering::SeqCst)
    }

    /// Resets the wake-up event.
    pub(crate) fn reset(&self) {
        let mut count = [0u8; 8];
        // An empty counter is the desired result.
        rustix::io::read(&self.event, &mut count).ok();
    }

    pub(crate) fn fd(&self) -> BorrowedFd<'_> {
        self.event.as_fd()
    }
}
