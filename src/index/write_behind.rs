//! Writes entries of a cache to `index.redb` in the background. A lost entry costs requests after a restart.

use std::time::Duration;

use ditto_daemon::store::{ReadTransaction, WriteTransaction, Writer, redb};
use tokio::sync::mpsc;
use tokio_util::task::AbortOnDropHandle;

/// Capacity of the queue: more than the operations that a full chain executes during one [`PAUSE`].
const QUEUE: usize = 16_384;
/// Pause after a write, so that entries share a transaction.
const PAUSE: Duration = Duration::from_secs(1);

pub(super) struct WriteBehind<T> {
    writer: Writer,
    queue: mpsc::Sender<T>,
    _task: AbortOnDropHandle<()>,
}

impl<T: Send + 'static> WriteBehind<T> {
    /// Needs a tokio runtime.
    pub(super) fn start(writer: Writer, write: fn(&WriteTransaction, &[T]) -> Result<(), redb::Error>) -> Self {
        let (queue, mut waiting) = mpsc::channel(QUEUE);
        let task_writer = writer.clone();
        let task = tokio::spawn(async move {
            let mut entries = Vec::new();
            while waiting.recv_many(&mut entries, QUEUE).await > 0 {
                let entries = std::mem::take(&mut entries);
                if let Err(error) = task_writer.write(move |tx| write(tx, &entries)).await {
                    tracing::warn!(%error, "cannot write the index; the next start will take longer");
                }
                tokio::time::sleep(PAUSE).await;
            }
        });
        Self { writer, queue, _task: AbortOnDropHandle::new(task) }
    }

    pub(super) fn push(&self, entry: T) {
        if self.queue.try_send(entry).is_err() {
            tracing::debug!("the index's disk is behind; an entry is not stored");
        }
    }

    /// `None` if nothing has been written yet, or the file is unreadable.
    pub(super) fn read<R>(&self, read: impl Fn(&ReadTransaction) -> Result<R, redb::Error>) -> Option<R> {
        self.writer.store().read(|tx| Ok(read(tx).ok())).ok().flatten()
    }
}
