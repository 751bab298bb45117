//! Stages: the abstraction on which every step of both binaries is built.
//!
//! A stage is a bounded queue and a handler of its items. Items enter through an [`Outbox`] (held by the previous
//! stage, or by a source), wait in the queue, and are handled by one of three kinds of stage:
//!
//! - a [`Handler`] does I/O: up to `workers` items at once, each a tokio task;
//! - a [`Work`] does computation: up to `workers` items at once, on the stage's own rayon pool, fed by a crossbeam
//!   channel. The pool is the stage's own, so a stage that waits for room downstream holds no thread but its own;
//! - an [`Actor`] owns state: one item after the other, and a timer.
//!
//! A [`Pipeline`] declares the stages of a binary, one after the other, and drains them.
//!
//! Every stage guarantees:
//!
//! - **Bounded.** No more than `queue` items wait. When it is full, the declared [`Overflow`] says whether the sender
//!   waits (back-pressure) or the item is dropped and counted.
//! - **In time.** Every item has a [`Deadline`]; an expired item is dropped and counted.
//! - **Counted.** Items offered = handled + dropped + waiting + in service, always; see [`meter`] for the metrics, which
//!   are the same for every stage and present from the start.
//! - **Recovers.** A panic while handling an item is logged and counted; the stage continues with the next item.
//! - **Drains.** A stage ends when its last outbox is gone and its queue is empty. A handler owns the outboxes of
//!   the stages after it, so an ended stage closes the next one, and the whole pipeline drains in order. For a way
//!   back to an earlier stage (a retry), use [`Outbox::feedback`], which does not keep that stage open.
//!
//! Install the metrics recorder (`ditto_telemetry`) before the pipeline is declared.

mod config;
mod deadline;
mod entry;
pub mod meter;
mod pipeline;
mod queue;
mod run;
mod status;

use std::future::Future;
use std::time::Instant;

pub use config::{Overflow, StageConfig};
pub use deadline::Deadline;
pub use meter::describe;
pub use pipeline::{Depths, Drained, LeftBehind, Pipeline, PoolError};
pub use queue::{Inbox, Outbox, Refused};
pub use status::StageStatus;

/// The outcome of a handled item: a static label of the outcome counter.
pub type Outcome = &'static str;

/// The outcome of a stage that only knows success.
pub const DONE: Outcome = "done";

/// The outcome of an item whose handling panicked.
pub const PANICKED: Outcome = "panicked";

/// A stage that does I/O: up to `workers` items are handled at once, in no particular order.
pub trait Handler: Send + Sync + 'static {
    type Item: Send + 'static;

    /// Every label `handle` returns, so that each is exported as zero before it first happens.
    const OUTCOMES: &'static [Outcome] = &[DONE];

    /// Whether items reach the first await of `handle` in the order of the queue. Tokio starts tasks in any order.
    const BEGINS_IN_ORDER: bool = false;

    /// Handles one item. It is not cancelled at the deadline: limit every await with [`Deadline::remaining`].
    fn handle(&self, item: Self::Item, deadline: Deadline) -> impl Future<Output = Outcome> + Send;
}

/// A handler that others use, too.
impl<H: Handler> Handler for std::sync::Arc<H> {
    type Item = H::Item;
    const OUTCOMES: &'static [Outcome] = H::OUTCOMES;
    const BEGINS_IN_ORDER: bool = H::BEGINS_IN_ORDER;

    fn handle(&self, item: Self::Item, deadline: Deadline) -> impl Future<Output = Outcome> + Send {
        H::handle(self, item, deadline)
    }
}

/// A stage that computes: up to `workers` items are worked on at once, on rayon, in no particular order.
///
/// Within `work`, rayon's parallel iterators use the stage's pool; send on with [`Outbox::send_blocking`].
pub trait Work: Send + Sync + 'static {
    type Item: Send + 'static;

    /// Every label `work` returns, so that each is exported as zero before it first happens.
    const OUTCOMES: &'static [Outcome] = &[DONE];

    /// Works on one item.
    fn work(&self, item: Self::Item, deadline: Deadline) -> Outcome;
}

/// A stage that owns state and a timer: one worker, items in order of arrival.
pub trait Actor: Send + 'static {
    type Item: Send + 'static;

    /// Every label `handle` returns, so that each is exported as zero before it first happens.
    const OUTCOMES: &'static [Outcome] = &[DONE];

    /// Handles one item. The stage runs nothing else meanwhile.
    fn handle(&mut self, item: Self::Item, deadline: Deadline) -> impl Future<Output = Outcome> + Send;

    /// When [`Actor::tick`] is due next; asked again after every item and every tick. `None`: not at all.
    ///
    /// A tick that is due goes before the next item, so a timer does not starve under load. Ticks are at least a
    /// millisecond apart, so that one that forgot to move its instant does not starve the queue either.
    fn next_tick(&self) -> Option<Instant> {
        None
    }

    /// Handles the timer.
    fn tick(&mut self) -> impl Future<Output = ()> + Send {
        async {}
    }

    /// Called when the queue is closed and empty: send on all items that are still held. Outboxes close when this
    /// returns.
    fn drained(&mut self) -> impl Future<Output = ()> + Send {
        async {}
    }
}
