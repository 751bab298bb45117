//! Priorities for systemd's journal, which reads them from a prefix of each line: see sd-daemon(3).
//!
//! Without a prefix, every line has the priority `info`, and `journalctl -p warning` shows none of them.

use std::io::{self, Write};
use std::os::fd::AsFd;

use tracing::{Level, Metadata};
use tracing_subscriber::fmt::MakeWriter;

/// Whether a stream is connected to the journal. The variable alone does not tell: a service's children inherit it, even
/// if their output is redirected.
pub fn is_journal(stream: impl AsFd) -> bool {
    std::env::var("JOURNAL_STREAM").is_ok_and(|id| has_id(stream, &id))
}

fn has_id(stream: impl AsFd, id: &str) -> bool {
    rustix::fs::fstat(stream).is_ok_and(|stat| id == format!("{}:{}", stat.st_dev, stat.st_ino))
}

/// Prepares a message that is printed to `stream` outside the log. It changes only if that stream is the journal.
#[must_use]
pub fn with_priority(stream: impl AsFd, level: Level, message: &str) -> String {
    if is_journal(stream) { prefixed(level, message) } else { message.to_owned() }
}

/// Prints a warning to standard error, while there is no log yet.
pub fn print_warning(message: &str) {
    eprintln!("{}", with_priority(io::stderr(), Level::WARN, &format!("warning: {message}")));
}

/// The journal makes an entry of each line, so each needs the prefix.
fn prefixed(level: Level, message: &str) -> String {
    let prefix = match level {
        Level::ERROR => "<3>",
        Level::WARN => "<4>",
        Level::INFO => "<6>",
        _ => "<7>",
    };
    message.split_inclusive('\n').flat_map(|line| [prefix, line]).collect()
}

/// The log's output, with priorities if it is the journal.
pub struct Priorities<M> {
    pub output: M,
    pub is_journal: bool,
}

/// Expects a whole event in each write.
pub struct EventWriter<W> {
    output: W,
    level: Option<Level>,
}

impl<'a, M: MakeWriter<'a>> MakeWriter<'a> for Priorities<M> {
    type Writer = EventWriter<M::Writer>;

    fn make_writer(&'a self) -> Self::Writer {
        EventWriter { output: self.output.make_writer(), level: None }
    }

    fn make_writer_for(&'a self, event: &Metadata<'_>) -> Self::Writer {
        EventWriter { output: self.output.make_writer(), level: self.is_journal.then_some(*event.level()) }
    }
}

impl<W: Write> Write for EventWriter<W> {
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        let Some(level) = self.level else { return self.output.write(event) };
        self.output.write_all(prefixed(level, &String::from_utf8_lossy(event)).as_bytes())?;
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.output.flush()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    fn log(is_journal: bool) -> String {
        let file = tempfile::NamedTempFile::new().unwrap();
        let writer = Priorities { output: file.reopen().unwrap(), is_journal };
        let plain = tracing_subscriber::fmt().without_time().with_level(false).with_target(false).with_ansi(false);
        tracing::subscriber::with_default(plain.with_max_level(Level::DEBUG).with_writer(writer).finish(), || {
            tracing::error!("a");
            tracing::warn!("b\nc");
            tracing::info!("d");
            tracing::debug!("e");
        });
        std::fs::read_to_string(file.path()).unwrap()
    }

    #[test]
    fn only_the_journal_gets_a_priority_before_each_line() {
        assert_eq!(log(true), "<3>a\n<4>b\n<4>c\n<6>d\n<7>e\n");
        assert_eq!(log(false), "a\nb\nc\nd\ne\n");
    }

    #[test]
    fn a_redirected_stream_is_not_the_journal() {
        let stream = tempfile::tempfile().unwrap();
        let metadata = stream.metadata().unwrap();
        let id = format!("{}:{}", metadata.dev(), metadata.ino());
        assert!(has_id(&stream, &id));
        assert!(!has_id(tempfile::tempfile().unwrap(), &id));
    }
}
