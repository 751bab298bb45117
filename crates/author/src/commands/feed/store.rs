//! Keeps the webhook's queue on disk, in files whose names begin with that of the feed's record.
//!
//! | Ending | Content |
//! |---|---|
//! | `.queue` | the queue, which each change replaces atomically |
//! | `.set-aside/` | a file for each message that was set aside |
//! | `.lock` | nothing; a listener locks it exclusively, and other signing commands share it |
//! | `.keys` | the receipts of 1.0.0-rc.3 and earlier, with which the first queue begins |

use std::fs::{File, TryLockError};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail, ensure};
use ditto_keys::keystore::replace;
use serde::de::DeserializeOwned;

use crate::commands::feed::queue::{Queue, SetAside};

pub(super) struct Store {
    record: PathBuf,
    queue: Queue,
    _lock: File,
}

impl Store {
    /// Opens the queue for a listener.
    pub(super) fn open(record: &Path) -> anyhow::Result<Self> {
        Self::open_with(record, File::try_lock)
    }

    /// Keeps listeners away while the result lives. A run for another value would look like one for a queued message.
    pub(super) fn exclude_listeners(record: &Path) -> anyhow::Result<Self> {
        let store = Self::open_with(record, File::try_lock_shared)?;
        ensure!(
            store.queue.len() == 0,
            "a webhook's messages still wait for this feed: run this command with `--listen` until it prints that none is left"
        );
        Ok(store)
    }

    fn open_with(record: &Path, lock: fn(&File) -> Result<(), TryLockError>) -> anyhow::Result<Self> {
        let path = record.with_added_extension("lock");
        let file = File::create(&path).with_context(|| format!("cannot create {}", path.display()))?;
        match lock(&file) {
            Err(TryLockError::WouldBlock) => {
                bail!("another command signs this feed's values, and `--listen` must be the only one: stop it first")
            }
            locked => locked.with_context(|| format!("cannot lock {}", path.display()))?,
        }
        let queue = match read(&record.with_added_extension("queue"))? {
            Some(queue) => queue,
            None => Queue::with_receipts(read(&record.with_added_extension("keys"))?.unwrap_or_default()),
        };
        Ok(Self { record: record.to_owned(), queue, _lock: file })
    }

    pub(super) fn queue(&self) -> &Queue {
        &self.queue
    }

    /// Replaces the queue, once the new one is on the disk. Returns the files of the messages that it has set aside.
    ///
    /// Those are written first. After a crash in between, the old queue sets them aside again, under the same names.
    pub(super) fn save(&mut self, queue: Queue, set_aside: &[SetAside]) -> anyhow::Result<Vec<PathBuf>> {
        let mut paths = Vec::new();
        for message in set_aside {
            let path = self.record.with_added_extension("set-aside").join(format!("{}.json", message.valid_from));
            replace(&path, &serde_json::to_vec_pretty(message)?)?;
            paths.push(path);
        }
        if queue != self.queue {
            replace(&self.record.with_added_extension("queue"), &serde_json::to_vec(&queue)?)?;
            self.queue = queue;
        }
        Ok(paths)
    }
}

/// A file's JSON; `None` if there is no such file.
fn read<T: DeserializeOwned>(path: &Path) -> anyhow::Result<Option<T>> {
    let content = match std::fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        read => read.map_err(anyhow::Error::from).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)),
    };
    content.map(Some).with_context(|| format!("cannot read {}, which records the webhook's messages", path.display()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::fs;

    use alloy::primitives::keccak256;
    use serde_json::json;

    use super::*;
    use crate::commands::feed::queue::{Receipt, Refusal};

    fn accept(store: &Store, text: &str) -> Result<Queue, Refusal> {
        let mut queue = store.queue().clone();
        queue.accept(Receipt { key: keccak256(text), text: keccak256(text) }, text, true).map(|()| queue)
    }

    #[test]
    fn the_messages_of_rc_3_are_still_recognised() {
        let dir = tempfile::tempdir().unwrap();
        let record = dir.path().join(".feed-order");
        let stored = json!([{ "key": keccak256("old"), "text": keccak256("old"), "from": 100, "until": 160 }]);
        fs::write(dir.path().join(".feed-order.keys"), stored.to_string()).unwrap();
        let mut store = Store::open(&record).unwrap();
        assert_eq!(accept(&store, "old"), Err(Refusal::Repeat));
        store.save(accept(&store, "new").unwrap(), &[]).unwrap();
        drop(store);

        let store = Store::open(&record).unwrap();
        assert_eq!(["old", "new"].map(|text| accept(&store, text)), [Err(Refusal::Repeat), Err(Refusal::Repeat)]);
        assert_eq!(store.queue().len(), 1);
    }

    /// A directory in the place of a draft stops the change at that write.
    #[test]
    fn a_change_that_stops_at_any_write_keeps_the_message() {
        let draft = |name: &str| format!("{name}.{}.new", std::process::id());
        for stop in [draft("feed.set-aside/.7.json"), draft(".feed.queue")] {
            let dir = tempfile::tempdir().unwrap();
            let record = dir.path().join("feed");
            let mut store = Store::open(&record).unwrap();
            store.save(accept(&store, "order").unwrap(), &[]).unwrap();
            let not_executed = BTreeMap::new();
            let aside = [SetAside { text: "order".into(), valid_from: 7, executed_by_others: false, not_executed }];

            let stop = dir.path().join(stop);
            fs::create_dir_all(&stop).unwrap();
            assert!(store.save(Queue::default(), &aside).is_err());
            assert_eq!(store.queue().len(), 1);
            drop(store);
            fs::remove_dir(&stop).unwrap();
            fs::write(&stop, "{\"half").unwrap();

            let mut store = Store::open(&record).unwrap();
            assert_eq!(store.queue().len(), 1);
            let paths = store.save(Queue::default(), &aside).unwrap();
            drop(store);
            assert_eq!(Store::open(&record).unwrap().queue().len(), 0);
            assert!(fs::read_to_string(&paths[0]).unwrap().contains("order"));
            assert_eq!(fs::read_dir(paths[0].parent().unwrap()).unwrap().count(), 1);
        }
    }

    #[test]
    fn a_damaged_queue_is_not_replaced() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("feed.queue"), "").unwrap();
        assert!(Store::open(&dir.path().join("feed")).is_err_and(|error| error.to_string().contains("feed.queue")));
    }

    #[test]
    fn no_other_command_signs_between_a_listeners_messages() {
        let dir = tempfile::tempdir().unwrap();
        let record = dir.path().join("feed");
        let others = [(); 2].map(|()| Store::exclude_listeners(&record).unwrap());
        assert!(Store::open(&record).is_err());
        drop(others);

        let mut listener = Store::open(&record).unwrap();
        assert!(Store::open(&record).is_err() && Store::exclude_listeners(&record).is_err());
        listener.save(accept(&listener, "order").unwrap(), &[]).unwrap();
        drop(listener);
        assert!(Store::exclude_listeners(&record).is_err_and(|error| error.to_string().contains("still wait")));
    }
}
