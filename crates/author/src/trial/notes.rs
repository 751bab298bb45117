//! Captures the warnings that the operator's components log during a run, so that the author sees them. They explain,
//! for example, why a read failed.

use std::sync::Arc;

use parking_lot::Mutex;
#[cfg(unix)]
use tracing::field::{Field, Visit};
#[cfg(unix)]
use tracing::{Event, Level, Subscriber};
#[cfg(unix)]
use tracing_subscriber::layer::{Context, Layer};

/// Maximum number of warnings that are kept.
const MAX_NOTES: usize = 32;

/// Keeps warnings and errors. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notes(Arc<Mutex<Vec<String>>>);

impl Notes {
    pub(crate) fn add(&self, text: String) {
        let mut kept = self.0.lock();
        if kept.len() < MAX_NOTES && !kept.contains(&text) {
            kept.push(text);
        }
    }

    /// Returns the captured messages, without duplicates.
    #[must_use]
    pub(crate) fn take(&self) -> Vec<String> {
        std::mem::take(&mut *self.0.lock())
    }
}

#[cfg(unix)]
impl<S: Subscriber> Layer<S> for Notes {
    fn on_event(&self, event: &Event<'_>, _context: Context<'_, S>) {
        if *event.metadata().level() > Level::WARN {
            return;
        }
        let mut text = Text::default();
        event.record(&mut text);
        self.add(text.error.unwrap_or(text.message));
    }
}

#[derive(Default)]
struct Text {
    message: String,
    error: Option<String>,
}

#[cfg(unix)]
impl Visit for Text {
    fn record_debug(&mut self, field: &Field, value: &dyn std::fmt::Debug) {
        match field.name() {
            "message" => self.message = format!("{value:?}"),
            // The field `error` completes the message.
            "error" => self.error = Some(format!("{value:?}")),
            name => self.message.push_str(&format!(" {name}={value:?}")),
        }
    }
}

#[cfg(test)]
mod tests {
    use tracing_subscriber::layer::SubscriberExt;

    use super::*;

    #[test]
    fn warnings_are_kept_once_and_the_rest_is_not() {
        let notes = Notes::default();
        tracing::subscriber::with_default(tracing_subscriber::registry().with(notes.clone()), || {
            for _ in 0..3 {
                tracing::warn!(error = %"the node is down", "a read failed");
            }
            tracing::info!("nothing to see");
            tracing::error!("worse");
        });
        assert_eq!(notes.take(), ["the node is down", "worse"]);
        assert!(notes.take().is_empty());
    }
}
