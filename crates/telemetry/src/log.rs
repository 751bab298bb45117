//! The log, written to standard error.

use std::io::{IsTerminal, stderr};
use std::sync::Arc;

use ditto_config::nearest;
use ditto_host::exposed::Hiding;
use ditto_host::journald::{Priorities, is_journal};
use tracing_subscriber::filter::Directive;
use tracing_subscriber::fmt::format::{DefaultFields, Format, Json, JsonFields};
use tracing_subscriber::fmt::{MakeWriter, SubscriberBuilder};
use tracing_subscriber::{EnvFilter, fmt};

use super::lossy::Lossy;
use super::{LogConfig, LogFormat, TelemetryError, spans};

/// Applies unless the filter names libp2p. Gossipsub warns of each message that was judged late, which is every one while
/// the endpoints are down.
const QUIET_GOSSIP: &str = "libp2p_gossipsub::behaviour[{message_id}]=error";

/// The installed log, whose filter can change while it runs.
#[derive(Clone)]
pub struct Log(Arc<dyn Fn(EnvFilter) -> Result<(), String> + Send + Sync>);

impl Log {
    /// Changes the filter.
    ///
    /// # Errors
    /// When the filter is invalid; the old one stays.
    pub fn set_filter(&self, text: &str) -> Result<(), TelemetryError> {
        let filter = filter(text)?;
        (self.0)(filter).map_err(TelemetryError::FilterChange)
    }

    /// A handle for a process without a log.
    #[cfg(test)]
    pub(super) fn none() -> Self {
        Self(Arc::new(|_| Ok(())))
    }
}

/// Installs the log for the whole process.
///
/// # Errors
/// When the filter is invalid, or the process already has a log.
pub fn install(config: &LogConfig) -> Result<Log, TelemetryError> {
    let filter = filter(&config.filter)?;
    let terminal = stderr().is_terminal();
    let json = match config.format {
        LogFormat::Auto => !terminal,
        LogFormat::Human => false,
        LogFormat::Json => true,
    };
    let output = Lossy::new(stderr());
    let writer = Priorities { output: move || Hiding(output.clone()), is_journal: is_journal(stderr()) };
    let (log, installed) = if json {
        let builder = json_subscriber(filter, writer).with_filter_reloading();
        let handle = builder.reload_handle();
        (reloadable_log(move |filter| handle.reload(filter)), builder.try_init())
    } else {
        let builder = human_subscriber(filter, writer).with_ansi(terminal).with_filter_reloading();
        let handle = builder.reload_handle();
        (reloadable_log(move |filter| handle.reload(filter)), builder.try_init())
    };
    installed.map_err(|_already| TelemetryError::LogInstalled)?;
    Ok(log)
}

/// Checks that a log can be installed with this configuration.
///
/// # Errors
/// When the filter is invalid.
pub fn check(config: &LogConfig) -> Result<(), TelemetryError> {
    filter(&config.filter).map(drop)
}

/// One line of text per event, preceded by its context ([`spans`]).
fn human_subscriber<W>(filter: EnvFilter, writer: W) -> SubscriberBuilder<DefaultFields, Format, EnvFilter, W>
where
    W: for<'w> MakeWriter<'w> + 'static,
{
    fmt().with_env_filter(filter).with_writer(writer).with_target(false)
}

/// One JSON object per event, with its context in `span`.
fn json_subscriber<W>(filter: EnvFilter, writer: W) -> SubscriberBuilder<JsonFields, Format<Json>, EnvFilter, W>
where
    W: for<'w> MakeWriter<'w> + 'static,
{
    let builder = fmt().with_env_filter(filter).with_writer(writer);
    builder.json().flatten_event(true).with_current_span(true).with_span_list(false)
}

fn reloadable_log<E: std::fmt::Display>(change: impl Fn(EnvFilter) -> Result<(), E> + Send + Sync + 'static) -> Log {
    Log(Arc::new(move |filter| change(filter).map_err(|error| error.to_string())))
}

pub(super) fn filter(filter: &str) -> Result<EnvFilter, TelemetryError> {
    let invalid = |cause| TelemetryError::Filter { filter: filter.to_owned(), cause };
    for part in filter.split(',').map(str::trim).filter(|part| is_misspelt_level(part)) {
        // This provokes the parser's own message for an unknown level.
        format!("all={part}").parse::<Directive>().map_err(invalid)?;
    }
    let always: Directive = spans::ALWAYS.parse().map_err(invalid)?;
    let parsed = EnvFilter::builder().parse(filter).map_err(invalid)?.add_directive(always);
    if filter.contains("libp2p") {
        return Ok(parsed);
    }
    Ok(parsed.add_directive(QUIET_GOSSIP.parse().map_err(invalid)?))
}

/// Whether a word alone was meant as a level. The parser takes it for the name of a module, and then nothing else is logged.
fn is_misspelt_level(part: &str) -> bool {
    const LEVELS: [&str; 6] = ["off", "error", "warn", "info", "debug", "trace"];
    const OTHERS: [&str; 5] = ["warning", "verbose", "fatal", "critical", "all"];
    let word = part.to_ascii_lowercase();
    let is_level = LEVELS.contains(&word.as_str()) || word.parse::<u8>().is_ok();
    let is_name = |word: &str| word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-:".contains(&byte));
    !word.is_empty()
        && !is_level
        && !word.contains(['=', '['])
        && (!is_name(&word) || OTHERS.contains(&word.as_str()) || nearest(&word, LEVELS).is_some())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use ditto_protocol::task::Occurrence;
    use serde_json::{Value, json};
    use tracing::subscriber::with_default;

    use super::*;

    #[test]
    fn a_bad_filter_names_the_field() {
        let error = filter("ditto_telemetry=shouting").unwrap_err().to_string();
        assert!(error.contains("`telemetry.log.filter`") && error.contains("shouting"), "{error}");
        filter("info,ditto_p2p=debug").unwrap();
    }

    #[test]
    fn a_misspelt_level_does_not_silence_the_log() {
        for misspelt in ["inof", "warning", "verbose", "info;debug", "info, debg"] {
            let error = filter(misspelt).unwrap_err().to_string();
            assert!(error.contains("`telemetry.log.filter`") && error.contains("\"warn\""), "{misspelt}: {error}");
        }
        for good in ["", "INFO", "2", "hyper", "ditto_telemetry", "libp2p,warn", "info,[task]=debug", "off"] {
            assert!(filter(good).is_ok(), "{good}");
        }
    }

    #[test]
    fn gossipsub_s_warnings_about_single_messages_must_be_asked_for() {
        for (by, lines) in [("info", 1), ("info,libp2p_gossipsub=warn", 2)] {
            let file = tempfile::NamedTempFile::new().unwrap();
            with_default(human_subscriber(filter(by).unwrap(), file.reopen().unwrap()).finish(), || {
                tracing::warn!(target: "libp2p_gossipsub::behaviour", message_id = 1, "not in cache");
                tracing::warn!(target: "libp2p_gossipsub::behaviour", peer = 1, "queue is full");
            });
            assert_eq!(std::fs::read_to_string(file.path()).unwrap().lines().count(), lines, "{by}");
        }
    }

    /// The log line of a warning about a task.
    fn written(by: &str, machines: bool) -> String {
        let file = tempfile::NamedTempFile::new().unwrap();
        let (filter, writer) = (filter(by).unwrap(), file.reopen().unwrap());
        let log = || {
            let task = spans::task(7, Occurrence { workflow: 3, slot: 5 });
            // The parent span must not matter.
            spans::slot(6).in_scope(|| task.in_scope(|| tracing::warn!(kind = "busy", "no run")));
        };
        if machines {
            with_default(json_subscriber(filter, writer).finish(), log);
        } else {
            with_default(human_subscriber(filter, writer).with_ansi(false).finish(), log);
        }
        std::fs::read_to_string(file.path()).unwrap()
    }

    #[test]
    fn a_line_names_its_task_in_either_form_under_any_filter_that_lets_it_through() {
        for by in ["info", "warn", "ditto_telemetry::log=warn"] {
            let line = written(by, false);
            assert!(line.ends_with(" WARN task{slot=7 task=3@5}: no run kind=\"busy\"\n"), "{by}: {line}");
            let line: Value = serde_json::from_str(&written(by, true)).unwrap();
            assert_eq!(line["span"], json!({ "name": "task", "slot": 7, "task": "3@5" }), "{by}");
            assert_eq!((&line["message"], &line["kind"]), (&json!("no run"), &json!("busy")));
        }
        assert_eq!(written("error", false), "");
    }
}
