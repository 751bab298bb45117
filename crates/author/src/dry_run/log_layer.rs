//! Captures the warnings that the operator's components log during a run.

use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::layer::{Context, Layer};

use crate::dry_run::notes::Notes;

/// Adds logged warnings and errors to the notes.
pub(crate) struct LogNotes(pub Notes);

impl<S: Subscriber> Layer<S> for LogNotes {
    fn on_event(&self, event: &Event<'_>, _context: Context<'_, S>) {
        if *event.metadata().level() > Level::WARN {
            return;
        }
        let mut text = Text::default();
        event.record(&mut text);
        self.0.add(text.error.unwrap_or(text.message));
    }
}

#[derive(Default)]
struct Text {
    message: String,
    error: Option<String>,
}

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
        tracing::subscriber::with_default(tracing_subscriber::registry().with(LogNotes(notes.clone())), || {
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
