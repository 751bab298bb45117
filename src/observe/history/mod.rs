//! Records on disk what happened to every occurrence, for `ditto-operator trace`.
//!
//! It writes lines of JSON to files of a few megabytes, and deletes the oldest file when all together are too
//! large. Nothing depends on the history: a full queue drops lines (counted), and a crash may lose the last ones.

pub mod chain;
pub mod ends;
mod trace;

use std::fs::{self, File, OpenOptions};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::{self, Thread};
use std::time::Duration;

use crossbeam_channel::{Receiver, RecvTimeoutError, Sender, bounded};
use ditto_daemon::owner;
use ditto_protocol::clock::{Clock, Slot, SystemClock};
use ditto_protocol::task::Occurrence;
pub use ditto_workflow::history::{Event, Line, recent};
use ends::OpenSlots;
pub use recent::Recent;
use serde::{Deserialize, Serialize};
pub use trace::{is_ended, trace};

/// Most lines that wait for the disk: some slots of a thousand workflows.
const QUEUE_CAPACITY: usize = 16_384;
/// Longest time until a line is on disk.
const FLUSH_INTERVAL: Duration = Duration::from_millis(500);
/// Time in which the writer lets more lines arrive after the first one. Otherwise almost each would have to wake it.
const BATCH_DELAY: Duration = Duration::from_millis(50);
/// A file may have an eighth of the total size, so that deleting the oldest loses little.
const FILES: u64 = 8;
/// Counts dropped lines.
pub const DROPPED: &str = "ditto_operator_history_dropped_total";

/// The `[history]` table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct HistoryConfig {
    /// Most bytes that are kept: about 1,500 per attempted occurrence. 0 disables the history.
    pub max_bytes: u64,
}

impl Default for HistoryConfig {
    fn default() -> Self {
        // Enough for ten hours of ten workflows in every slot of two seconds.
        Self { max_bytes: 268_435_456 }
    }
}

/// Records events. The default records none.
#[derive(Clone, Debug, Default)]
pub struct History {
    lines: Option<Sender<Line>>,
    /// Dropped after the last sender.
    _writer: Option<Arc<Writer>>,
    /// Recorded occurrences without a final result on the chain.
    open: Arc<OpenSlots>,
    /// The reports for authors, if they are on.
    recent: Option<Arc<Recent>>,
}

impl History {
    /// Starts writing below `state_dir`.
    ///
    /// # Errors
    /// When the directory or the thread cannot be created.
    pub fn start(state_dir: &Path, config: HistoryConfig) -> io::Result<Self> {
        if config.max_bytes == 0 {
            return Ok(Self::default());
        }
        let dir = directory(state_dir);
        owner::create_dir_all(&dir, 0o777)?;
        let (lines, queue) = bounded(QUEUE_CAPACITY);
        metrics::counter!(DROPPED).increment(0);
        let mut files = Files { dir, file: None, written: 0, max_bytes: config.max_bytes };
        let open = Arc::new(OpenSlots::default());
        let writer_open = open.clone();
        let writing = thread::Builder::new().name("history".into());
        let writer = writing.spawn(move || write(&queue, &mut files, &writer_open))?.thread().clone();
        Ok(Self { lines: Some(lines), _writer: Some(Arc::new(Writer(writer))), open, recent: None })
    }

    /// Also reports to authors.
    #[must_use]
    pub fn telling(self, recent: Arc<Recent>) -> Self {
        Self { recent: Some(recent), ..self }
    }

    /// Records what happened to an occurrence. Never waits.
    pub fn record(&self, occurrence: Occurrence, attempt: Slot, event: impl FnOnce() -> Event) {
        if self.lines.is_none() && self.recent.is_none() {
            return;
        }
        let Occurrence { workflow, slot } = occurrence;
        let line = Line { at_ms: SystemClock.now_ms(), workflow, slot, attempt, event: event() };
        if let Some(recent) = &self.recent {
            recent.note(&line);
        }
        if let Some(lines) = &self.lines
            && lines.try_send(line).is_err()
        {
            metrics::counter!(DROPPED).increment(1);
        }
    }
}

/// The thread that writes. Its pause ends with the last [`History`], because the process may end then, too.
#[derive(Debug)]
struct Writer(Thread);

impl Drop for Writer {
    fn drop(&mut self) {
        self.0.unpark();
    }
}

/// Directory of an operator's history.
fn directory(state_dir: &Path) -> PathBuf {
    state_dir.join("history")
}

/// The existing files, the oldest first.
fn files(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found: Vec<PathBuf> = fs::read_dir(dir)?
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| path.extension().is_some_and(|extension| extension == "jsonl"))
        .collect();
    // Their names are the time of their first line, with a fixed number of digits.
    found.sort();
    Ok(found)
}

fn write(queue: &Receiver<Line>, files: &mut Files, open: &OpenSlots) {
    let mut failing = false;
    loop {
        let result = match queue.recv_timeout(FLUSH_INTERVAL) {
            Ok(first) => {
                thread::park_timeout(BATCH_DELAY);
                std::iter::once(first).chain(queue.try_iter()).try_for_each(|line| {
                    open.note(&line);
                    files.append(&line)
                })
            }
            Err(RecvTimeoutError::Timeout) => files.flush(),
            Err(RecvTimeoutError::Disconnected) => {
                // There is no caller left to report an error to.
                drop(files.flush());
                return;
            }
        };
        match result {
            Ok(()) => failing = false,
            Err(error) => {
                metrics::counter!(DROPPED).increment(1);
                files.file = None;
                if !std::mem::replace(&mut failing, true) {
                    log_write_error(&error, &files.dir);
                }
            }
        }
    }
}

/// Nothing depends on the history. But the same cause may prevent writes to the journal, and then the operator signs
/// nothing.
fn log_write_error(error: &io::Error, dir: &Path) {
    let dir = dir.display();
    if matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded) {
        tracing::error!(%error, %dir, "the disk is full: free some space now. The journal is on the same disk, and \
            if it cannot grow, this operator signs nothing");
    } else {
        tracing::warn!(%error, %dir, "the history cannot be written; `trace` will miss current events");
    }
}

struct Files {
    dir: PathBuf,
    file: Option<BufWriter<File>>,
    written: u64,
    max_bytes: u64,
}

impl Files {
    fn append(&mut self, line: &Line) -> io::Result<()> {
        let mut bytes = serde_json::to_vec(line).map_err(io::Error::other)?;
        bytes.push(b'\n');
        if self.written.saturating_add(bytes.len() as u64) > self.max_bytes / FILES {
            self.flush()?;
            self.file = None;
        }
        if self.file.is_none() {
            let path = self.dir.join(format!("{:015}.jsonl", line.at_ms));
            self.file = Some(BufWriter::new(owner::open_or_create(OpenOptions::new().append(true), &path)?));
            self.written = 0;
            self.drop_oldest()?;
        }
        if let Some(file) = &mut self.file {
            file.write_all(&bytes)?;
            self.written += bytes.len() as u64;
        }
        Ok(())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.as_mut().map_or(Ok(()), Write::flush)
    }

    /// Deletes old files to make room for the new one.
    fn drop_oldest(&self) -> io::Result<()> {
        let files = files(&self.dir)?;
        let sizes: Vec<u64> = files.iter().map(|path| fs::metadata(path).map_or(0, |file| file.len())).collect();
        let mut total: u64 = sizes.iter().sum::<u64>() + self.max_bytes / FILES;
        for (path, size) in files.iter().zip(sizes) {
            if total <= self.max_bytes {
                break;
            }
            fs::remove_file(path)?;
            total -= size;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
