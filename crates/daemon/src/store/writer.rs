//! Group commit: one thread syncs the changes of many callers together.
//!
//! After one failed disk access, the database refuses all requests until its file is reopened. A process that cannot
//! work without the store watches [`Writer::failed`], exits, and is restarted. Other callers use
//! [`Writer::reopening`], which reopens the file automatically.

use std::fmt::Display;
use std::num::NonZeroUsize;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use metrics::{
    Counter, Gauge, Histogram, Unit, counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram,
};
use parking_lot::Mutex;
use redb::WriteTransaction;
use serde::{Deserialize, Serialize};
use tokio::sync::{mpsc, oneshot};
use tokio_util::sync::CancellationToken;

use super::{Store, StoreError};
use crate::threads;

/// Back-off after an attempt to reopen a store whose disk still fails: each attempt reads the whole file.
const REOPEN_BACKOFF: Duration = Duration::from_secs(10);

/// Limits of a writer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct WriterConfig {
    /// Most waiting changes. Further callers wait for room.
    pub queue: NonZeroUsize,
    /// Most changes in one sync.
    pub group: NonZeroUsize,
}

impl Default for WriterConfig {
    fn default() -> Self {
        // A sync takes milliseconds, so only bursts reach groups of this size, which limits their duration.
        let at_most = |n| NonZeroUsize::new(n).unwrap_or(NonZeroUsize::MIN);
        Self { queue: at_most(4096), group: at_most(1024) }
    }
}

/// Writes to a store for many callers at once. Clones share the thread, which ends and releases the store when the
/// last clone is dropped and all waiting changes are written.
#[derive(Clone)]
pub struct Writer(Arc<Shared>);

struct Shared {
    file: Arc<StoreFile>,
    // With threads, both are `Some` until dropped.
    changes: Option<mpsc::Sender<Box<dyn Change>>>,
    thread: Option<JoinHandle<()>>,
    waiting: Gauge,
    /// Without threads ([`crate::threads`]), the caller writes its change itself.
    inline: Option<Meter>,
}

impl Writer {
    /// Starts the thread. `name` is the metrics' label.
    ///
    /// # Errors
    /// When the operating system refuses the thread.
    pub fn start(name: &'static str, store: Arc<Store>, config: &WriterConfig) -> Result<Self, StoreError> {
        Self::with_file(name, StoreFile { store, failed: CancellationToken::new(), reopen: None }, config)
    }

    /// Opens a store that a process can do without for a while, and starts its thread. After a failure of the disk, the next
    /// change opens it again, with the same function; [`Writer::failed`] is never cancelled.
    ///
    /// # Errors
    /// When the store cannot be opened now, or the operating system refuses the thread.
    pub fn reopening(
        name: &'static str,
        config: &WriterConfig,
        open: impl Fn() -> Result<Store, StoreError> + Send + Sync + 'static,
    ) -> Result<Self, StoreError> {
        let store = Arc::new(open()?);
        let reopen = Some(Reopen { open: Box::new(open), not_before: Mutex::default() });
        Self::with_file(name, StoreFile { store, failed: CancellationToken::new(), reopen }, config)
    }

    fn with_file(name: &'static str, file: StoreFile, config: &WriterConfig) -> Result<Self, StoreError> {
        let file = Arc::new(file);
        let meter = Meter::new(name);
        let waiting = meter.waiting.clone();
        if !threads::enabled() {
            return Ok(Self(Arc::new(Shared { file, changes: None, thread: None, waiting, inline: Some(meter) })));
        }
        let (changes, queue) = mpsc::channel(config.queue.get());
        let max_group = config.group.get();
        let thread_file = file.clone();
        let thread = thread::Builder::new()
            .name(format!("store-{name}"))
            .spawn(move || write_groups(&thread_file, queue, max_group, &meter))
            .map_err(|cause| StoreError::File {
                action: "start the writer of",
                path: file.store.path().to_owned(),
                cause,
            })?;
        Ok(Self(Arc::new(Shared { file, changes: Some(changes), thread: Some(thread), waiting, inline: None })))
    }

    /// Writes a change, and returns its result once it is on disk.
    ///
    /// `change` may run more than once, because a group is written again without a change that failed; only its
    /// last run counts. It sees the changes before it, so it can decide by what it reads: *is there a verdict for
    /// this occurrence, and is it the same?* If the caller stops waiting, the change may still be written.
    ///
    /// # Errors
    /// When the change or the commit fails. Then the change may or may not be on disk.
    pub async fn write<R, F>(&self, change: F) -> Result<R, StoreError>
    where
        R: Send + 'static,
        F: Fn(&WriteTransaction) -> Result<R, redb::Error> + Send + 'static,
    {
        let (pending, mut answer) = pending(change);
        if let Some(meter) = &self.0.inline {
            return self.write_inline(meter, pending, &mut answer);
        }
        let Some(changes) = &self.0.changes else { return Err(self.closed()) };
        let Ok(room) = changes.reserve().await else { return Err(self.closed()) };
        self.0.waiting.increment(1.0);
        room.send(pending);
        answer.await.unwrap_or_else(|_gone| Err(self.closed()))
    }

    /// As [`Writer::write`], for a thread that may block (not for async tasks, in which tokio panics).
    ///
    /// # Errors
    /// As [`Writer::write`].
    pub fn write_blocking<R, F>(&self, change: F) -> Result<R, StoreError>
    where
        R: Send + 'static,
        F: Fn(&WriteTransaction) -> Result<R, redb::Error> + Send + 'static,
    {
        let (pending, mut answer) = pending(change);
        if let Some(meter) = &self.0.inline {
            return self.write_inline(meter, pending, &mut answer);
        }
        let Some(changes) = &self.0.changes else { return Err(self.closed()) };
        self.0.waiting.increment(1.0);
        if changes.blocking_send(pending).is_err() {
            self.0.waiting.decrement(1.0);
            return Err(self.closed());
        }
        answer.blocking_recv().unwrap_or_else(|_gone| Err(self.closed()))
    }

    fn write_inline<R>(&self, meter: &Meter, change: Box<dyn Change>, answer: &mut Answer<R>) -> Result<R, StoreError> {
        self.0.file.write(&mut vec![change], meter);
        answer.try_recv().unwrap_or_else(|_gone| Err(self.closed()))
    }

    /// The store, for reading.
    #[must_use]
    pub fn store(&self) -> &Store {
        &self.0.file.store
    }

    /// Cancelled when the store accepts no more changes, even if the disk works again. A process that needs the store must
    /// end and be restarted.
    #[must_use]
    pub fn failed(&self) -> CancellationToken {
        self.0.file.failed.clone()
    }

    fn closed(&self) -> StoreError {
        StoreError::Closed { path: self.store().path().to_owned() }
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        drop(self.changes.take());
        // Waits for the present group and the queued changes at most. A change may own the last clone, and its
        // thread cannot wait for itself.
        if let Some(thread) = self.thread.take().filter(|thread| thread.thread().id() != thread::current().id())
            && thread.join().is_err()
        {
            tracing::error!(path = %self.file.store.path().display(), "the store's writer panicked; this is a bug");
        }
    }
}

impl std::fmt::Debug for Writer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Writer").field(self.store()).finish()
    }
}

/// A caller's change, with any type of result.
trait Change: Send {
    fn run(&mut self, tx: &WriteTransaction) -> Result<(), redb::Error>;
    fn answer(self: Box<Self>, result: Result<(), StoreError>);
}

struct Pending<R, F> {
    change: F,
    result: Option<R>,
    answer: oneshot::Sender<Result<R, StoreError>>,
}

type Answer<R> = oneshot::Receiver<Result<R, StoreError>>;

fn pending<R, F>(change: F) -> (Box<dyn Change>, Answer<R>)
where
    R: Send + 'static,
    F: Fn(&WriteTransaction) -> Result<R, redb::Error> + Send + 'static,
{
    let (answer, receiver) = oneshot::channel();
    (Box::new(Pending { change, result: None, answer }), receiver)
}

impl<R: Send, F: Fn(&WriteTransaction) -> Result<R, redb::Error> + Send> Change for Pending<R, F> {
    fn run(&mut self, tx: &WriteTransaction) -> Result<(), redb::Error> {
        self.result = Some((self.change)(tx)?);
        Ok(())
    }

    fn answer(self: Box<Self>, result: Result<(), StoreError>) {
        let answer = match (result, self.result) {
            (Ok(()), Some(result)) => Ok(result),
            (Err(error), _) => Err(error),
            // The change never ran, which cannot happen here. Dropping the sender reads as closed.
            (Ok(()), None) => return,
        };
        // The caller may have stopped waiting.
        drop(self.answer.send(answer));
    }
}

/// A store, and its recovery from a disk failure.
struct StoreFile {
    store: Arc<Store>,
    failed: CancellationToken,
    reopen: Option<Reopen>,
}

/// Opens a store again.
struct Reopen {
    open: Box<dyn Fn() -> Result<Store, StoreError> + Send + Sync>,
    /// Set after a failure: the earliest time of the next attempt.
    not_before: Mutex<Option<Instant>>,
}

impl StoreFile {
    fn write(&self, group: &mut Vec<Box<dyn Change>>, meter: &Meter) {
        let Some(reopen) = &self.reopen else {
            if write_group(&self.store, group, meter).is_err() {
                self.failed.cancel();
            }
            return;
        };
        // Only the writer locks it.
        let mut not_before = reopen.not_before.lock();
        // After a first failure, the next change reopens the store at once. Further attempts back off.
        let mut pause = Duration::ZERO;
        if let Some(time) = not_before.take() {
            let now = Instant::now();
            pause = REOPEN_BACKOFF;
            if now < time {
                *not_before = Some(time);
                meter.failed.increment(group.len() as u64);
                return refuse(&self.store, group, &"its disk failed a moment ago");
            }
            self.store.close();
            match (reopen.open)() {
                Ok(opened) => self.store.adopt(opened),
                Err(error) => {
                    *not_before = Some(now + pause);
                    meter.failed.increment(group.len() as u64);
                    return refuse(&self.store, group, &error);
                }
            }
        }
        if write_group(&self.store, group, meter).is_err() {
            *not_before = Some(Instant::now() + pause);
        } else if !pause.is_zero() {
            tracing::info!(path = %self.store.path().display(), "the store can be written again");
        }
    }
}

fn write_groups(file: &StoreFile, mut queue: mpsc::Receiver<Box<dyn Change>>, at_most: usize, meter: &Meter) {
    let mut group = Vec::with_capacity(at_most);
    while let Some(first) = queue.blocking_recv() {
        group.push(first);
        while group.len() < at_most
            && let Ok(next) = queue.try_recv()
        {
            group.push(next);
        }
        #[allow(clippy::cast_precision_loss)] // groups are small
        meter.waiting.decrement(group.len() as f64);
        file.write(&mut group, meter);
    }
}

/// The store accepts no more changes.
struct Failed;

/// Writes all changes of the group in one transaction, and answers each. If a change fails, it is answered and
/// removed, and the others start again, so a transaction contains only complete changes.
fn write_group(store: &Store, group: &mut Vec<Box<dyn Change>>, meter: &Meter) -> Result<(), Failed> {
    while !group.is_empty() {
        let tx = match store.begin() {
            Ok(tx) => tx,
            Err(cause) => return fail(store, group, &cause, meter),
        };
        let refused = group.iter_mut().enumerate().find_map(|(at, change)| {
            match catch_unwind(AssertUnwindSafe(|| change.run(&tx))) {
                Ok(Ok(())) => None,
                Ok(Err(cause)) => Some((at, store.failed("write to", cause))),
                Err(_payload) => Some((at, StoreError::Panicked { path: store.path().to_owned() })),
            }
        });
        if let Some((at, error)) = refused {
            if tx.abort().is_err() {
                // The change noticed the disk's failure first, and its error has more detail.
                return fail(store, group, &error, meter);
            }
            meter.refused.increment(1);
            group.remove(at).answer(Err(error));
            continue;
        }
        let began = Instant::now();
        if let Err(cause) = store.commit(tx) {
            return fail(store, group, &cause, meter);
        }
        meter.commit.record(began.elapsed().as_secs_f64());
        #[allow(clippy::cast_precision_loss)] // groups are small
        meter.group.record(group.len() as f64);
        meter.written.increment(group.len() as u64);
        for change in group.drain(..) {
            change.answer(Ok(()));
        }
    }
    Ok(())
}

fn fail(store: &Store, group: &mut Vec<Box<dyn Change>>, cause: &dyn Display, meter: &Meter) -> Result<(), Failed> {
    tracing::error!(path = %store.path().display(), %cause, changes = group.len(), "cannot write to the store");
    meter.failed.increment(group.len() as u64);
    refuse(store, group, cause);
    Err(Failed)
}

fn refuse(store: &Store, group: &mut Vec<Box<dyn Change>>, cause: &dyn Display) {
    for change in group.drain(..) {
        change.answer(Err(StoreError::Commit { path: store.path().to_owned(), cause: cause.to_string() }));
    }
}

struct Meter {
    waiting: Gauge,
    commit: Histogram,
    group: Histogram,
    written: Counter,
    refused: Counter,
    failed: Counter,
}

/// Help texts and units of the metrics that every store has.
pub fn describe() {
    describe_gauge!("ditto_store_queue_depth", Unit::Count, "Changes that wait to be written to the store.");
    describe_histogram!("ditto_store_commit_seconds", Unit::Seconds, "Time to sync one group of changes to disk.");
    describe_histogram!("ditto_store_group_changes", Unit::Count, "Changes that were synced to disk together.");
    describe_counter!(
        "ditto_store_changes_total",
        Unit::Count,
        "Changes by outcome: written, refused (by the change itself), failed (because of the disk or the database)."
    );
}

impl Meter {
    fn new(store: &'static str) -> Self {
        describe();
        let changes = |outcome| {
            let counter = counter!("ditto_store_changes_total", "store" => store, "outcome" => outcome);
            counter.increment(0);
            counter
        };
        let waiting = gauge!("ditto_store_queue_depth", "store" => store);
        waiting.set(0.0);
        Self {
            waiting,
            commit: histogram!("ditto_store_commit_seconds", "store" => store),
            group: histogram!("ditto_store_group_changes", "store" => store),
            written: changes("written"),
            refused: changes("refused"),
            failed: changes("failed"),
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]
    use std::sync::atomic::{AtomicBool, Ordering};
    use std::{assert_matches, io};

    use parking_lot::Mutex;
    use redb::backends::InMemoryBackend;
    use redb::{BackendError, StorageBackend, TableDefinition};

    use super::*;
    use crate::store::{Marks, StoreIdentity};

    const NUMBERS: TableDefinition<'static, u64, u64> = TableDefinition::new("numbers");

    /// A disk that refuses one write and works again afterwards.
    #[derive(Clone, Debug)]
    struct Disk(Arc<InMemoryBackend>, Arc<AtomicBool>);

    impl StorageBackend for Disk {
        fn len(&self) -> Result<u64, BackendError> {
            self.0.len()
        }
        fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
            self.0.read(offset, out)
        }
        fn set_len(&self, len: u64) -> Result<(), BackendError> {
            self.0.set_len(len)
        }
        fn sync_data(&self) -> Result<(), BackendError> {
            if self.1.swap(false, Ordering::SeqCst) { Err(io::Error::other("no space left").into()) } else { Ok(()) }
        }
        fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
            self.0.write(offset, data)
        }
    }

    #[derive(Clone, Default)]
    struct MemoryMarks(Arc<Mutex<Vec<u8>>>);

    impl Marks for MemoryMarks {
        fn read(&mut self) -> io::Result<Vec<u8>> {
            Ok(self.0.lock().clone())
        }
        fn write(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
            let (mut all, from) = (self.0.lock(), usize::try_from(offset).unwrap());
            let length = all.len().max(from + bytes.len());
            all.resize(length, 0);
            all[from..from + bytes.len()].copy_from_slice(bytes);
            Ok(())
        }
    }

    fn put(writer: &Writer, number: u64) -> Result<(), StoreError> {
        writer.write_blocking(move |tx| {
            tx.open_table(NUMBERS)?.insert(number, number)?;
            Ok(())
        })
    }

    #[test]
    fn a_disk_that_failed_once_is_written_to_again_after_reopening() {
        let disk = Disk(Arc::default(), Arc::default());
        let marks = MemoryMarks::default();
        let identity = StoreIdentity { network: "test".into(), key: "00".into(), kind: "numbers".into(), schema: 1 };
        let open = || {
            let store = Store::open_with_marks_on(disk.clone(), Box::new(marks.clone()), &identity, 1 << 20).unwrap();
            Writer::start("failing", Arc::new(store), &WriterConfig::default()).unwrap()
        };
        let writer = open();
        put(&writer, 1).unwrap();
        let refused = writer.write_blocking(|_| -> Result<(), _> { Err(redb::Error::Corrupted("refuses".into())) });
        assert!(
            refused.is_err() && !writer.failed().is_cancelled(),
            "a change that fails by itself does not mean that the disk failed"
        );

        disk.1.store(true, Ordering::SeqCst);
        let error = put(&writer, 2).unwrap_err();
        assert_matches!(&error, StoreError::Commit { cause, .. } if cause.contains("no space left"), "{error}");
        assert!(!disk.1.load(Ordering::SeqCst), "the disk works again");
        assert!(put(&writer, 3).is_err(), "the database does not try the disk again");
        assert!(writer.failed().is_cancelled());
        drop(writer);

        let writer = open();
        assert!(!writer.failed().is_cancelled());
        put(&writer, 4).unwrap();
        let kept = |number| writer.store().get(NUMBERS, number, |kept| kept).unwrap();
        assert_eq!([kept(1), kept(3), kept(4)], [Some(1), None, Some(4)]);
    }

    #[test]
    fn a_store_that_reopens_works_again_when_its_disk_does() {
        let (disk, marks) = (Disk(Arc::default(), Arc::default()), MemoryMarks::default());
        let identity = StoreIdentity { network: "test".into(), key: "00".into(), kind: "numbers".into(), schema: 1 };
        let on = disk.clone();
        let open = move || Store::open_with_marks_on(on.clone(), Box::new(marks.clone()), &identity, 1 << 20);
        let writer = Writer::reopening("reopening", &WriterConfig::default(), open).unwrap();
        put(&writer, 1).unwrap();
        disk.1.store(true, Ordering::SeqCst);
        assert!(put(&writer, 2).is_err(), "a failed write is not confirmed");
        put(&writer, 3).unwrap();
        let kept = |number| writer.store().get(NUMBERS, number, |kept| kept).unwrap();
        assert_eq!((kept(1), kept(3)), (Some(1), Some(3)), "readers see the new one, too");
        assert!(!writer.failed().is_cancelled());
    }
}
