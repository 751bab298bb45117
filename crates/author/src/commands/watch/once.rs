//! The messages about what has no recovery. Each is sent once.

use ditto_evaluator::Code;
use ditto_host::{Untrusted, counted};

use super::delivery::{Notification, with_codes};
use crate::model::state::State;
use crate::model::trouble::{Kind, Open};
use crate::model::units::date;
use crate::status::losses::retry_advice;
use crate::status::{Finding, Report, open_items};

/// Announces a pause after reverts, whose failure is already open, and asks for a publication that chooses how long triggers
/// on another chain wait.
pub(super) fn notices(report: &Report, name: &str, open: &mut Open) -> Vec<Notification> {
    let mut messages = Vec::new();
    for found in &report.findings {
        let (what, kind) = match found {
            Finding::RevertPause { until, .. } => (format!("pause {until}"), Kind::Failed),
            _ if found.code() == Code::WaitNotChosen => ("wait".to_owned(), Kind::Update),
            _ => continue,
        };
        let message = open.once(report.status.found.id, &what, kind, format!("{name}: {found}"));
        messages.extend(with_codes(message, &[found.code()]));
    }
    messages
}

/// Announces what a workflow has skipped, given up, or may not have paid.
pub(super) fn losses(report: &Report, name: &str, open: &mut Open) -> Vec<Notification> {
    let Report { status, losses, .. } = report;
    let id = status.found.id;
    let mut messages = Vec::new();
    let mut announce =
        |what: &str, kind, code, text| messages.extend(with_codes(open.once(id, what, kind, text), &[code]));
    // The version that replaced it reports them.
    for found in report.findings.iter().filter(|_| status.state != State::Cancelled) {
        if matches!(found, Finding::Unconfirmed { .. }) {
            announce(&found.diagnostic().message, Kind::Failed, Code::Unconfirmed, format!("{name}: {found}"));
        } else if let Finding::LeftOpen { due, .. } = found {
            announce(&format!("revoked {due}"), Kind::Missed, found.code(), format!("{name} is revoked, and {found}"));
        }
    }
    for run in losses.ledger.runs.iter().filter(|_| status.state == State::Paused) {
        if let Some(waiting) = open_items::in_words(run) {
            announce(
                &format!("paused {}", run.due),
                Kind::Missed,
                Code::Paused,
                format!("{name} is paused, and {waiting}"),
            );
        }
    }
    for items in losses.skipped.chunk_by(|one, other| one.due == other.due) {
        let first = &items[0];
        // Another run may be the latest by the time that somebody reads this.
        let advice = retry_advice(items, &format!("workflow retry {id}{}", first.due_flag));
        let text = format!(
            "{name} skipped {} in the run that was due at {}, first {:?}: {}. `workflow status {id} --csv FILE` lists all, \
             and {advice}",
            counted(items.len(), "item"),
            date(first.due),
            first.key,
            Untrusted(&first.reason),
        );
        // A later operation of the run may skip further items.
        announce(&format!("skipped {} {}", first.due, first.skipped_in_run), Kind::Failed, Code::ItemsSkipped, text);
    }
    for loss in &losses.given_up {
        announce(&format!("{} {}", loss.code(), loss.from), Kind::Missed, Code::GivenUp, format!("{name}: {loss}"));
    }
    messages
}
