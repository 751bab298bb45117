//! `workflow pause` and `workflow resume`: the account closes a workflow's session for some time, and opens it again.
//!
//! They change the session's validity. So nothing executes from the next block on, whatever operators do, and nothing
//! is lost: earlier executions still count, and the limits stay.

use chrono::DateTime;
use clap::Args;
use ditto_host::terminal::{WARNING, hanging};
use serde_json::{Value, json};

use crate::chain::chosen::Chosen;
use crate::chain::network::Network;
use crate::chain::published::{self, Registered};
use crate::chain::read_error::brief_cause;
use crate::commands::sending::{OwnerCalls, OwnerFlags, as_flag, can_send, nothing, send};
use crate::model::units::date;
use crate::send::closing::sharing;
use crate::send::stopping::{self, Pause};
use crate::status::open_items::Notice;
use crate::system::{PROGRAM, eprintln, println};

/// Options of `workflow pause`.
#[derive(Args)]
pub(crate) struct PauseOptions {
    /// The workflow's number, as printed by `publish` and `list`; or its name, for one of the account in the directory
    pub id: Chosen,
    /// Resume it by itself at this time: Unix seconds, or 2027-01-31T12:00:00Z. Default: when `workflow resume` is
    /// called
    #[arg(long, value_name = "TIME", value_parser = time)]
    pub until: Option<u64>,
    #[command(flatten)]
    pub flags: OwnerFlags,
}

/// Options of `workflow resume`.
#[derive(Args)]
pub(crate) struct ResumeOptions {
    /// The workflow's number, as printed by `publish` and `list`; or its name, for one of the account in the directory
    pub id: Chosen,
    #[command(flatten)]
    pub flags: OwnerFlags,
}

fn time(text: &str) -> Result<u64, String> {
    if let Ok(seconds) = text.parse() {
        return Ok(seconds);
    }
    let without_seconds = |_| DateTime::parse_from_str(&text.to_uppercase().replace(' ', "T"), "%Y-%m-%dT%H:%M%#z");
    let parsed = DateTime::parse_from_rfc3339(text)
        .or_else(without_seconds)
        .ok()
        .and_then(|time| u64::try_from(time.timestamp()).ok());
    parsed.ok_or_else(|| "write Unix seconds, or a time such as 2027-01-31T12:00:00Z".into())
}

/// Pauses a workflow.
///
/// # Errors
/// When there is nothing to pause, or the transaction fails.
pub(crate) async fn pause(options: &PauseOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    let network = flags.network.open().await?;
    let id = options.id.id(&network).await?;
    let found = published::read(&network, id).await?;
    let Pause { calls, until, is_unchanged } =
        stopping::pause(&network, &found, options.until).await.map_err(as_flag)?;
    if is_unchanged && !can_send(flags) {
        return nothing(flags, &format!("workflow {id} is paused already"), found.workflow.account);
    }
    let what = format!("pause workflow {id}{}", others_in_session(&network, flags, &found).await);
    let resumption = match until {
        Some(until) => format!("It resumes at {}", date(until)),
        None => format!("`{PROGRAM} resume {id}{}` resumes it", network.flags),
    };
    let missed = if found.options().overlap {
        "only the runs of the last slots before that are then retried"
    } else {
        "runs that were missed within `late_hours` before that are then made up for by one run"
    };
    let next = format!("From this block on, nothing executes for it. {resumption}; {missed}.");
    let fields = [show_open_items(&network, flags, &found, false).await];
    let account = found.workflow.account;
    send(&network, flags, OwnerCalls { account, what: &what, calls, next: &next, fields: &fields, once: false }).await
}

/// Resumes a workflow.
///
/// # Errors
/// When there is nothing to resume, or the transaction fails.
pub(crate) async fn resume(options: &ResumeOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    let network = flags.network.open().await?;
    let id = options.id.id(&network).await?;
    let found = published::read(&network, id).await?;
    let calls = stopping::resume(&network, &found).await.map_err(as_flag)?;
    if calls.is_empty() {
        return nothing(flags, &format!("workflow {id} is not paused"), found.workflow.account);
    }
    let what = format!("resume workflow {id}{}", others_in_session(&network, flags, &found).await);
    let next = format!("It runs when it is due. `{PROGRAM} status {id}{}` shows when.", network.flags);
    let fields = [show_open_items(&network, flags, &found, false).await];
    let account = found.workflow.account;
    send(&network, flags, OwnerCalls { account, what: &what, calls, next: &next, fields: &fields, once: false }).await
}

/// Names the open items, and returns the JSON's field for them.
pub(super) async fn show_open_items(
    network: &Network,
    flags: &OwnerFlags,
    found: &Registered,
    cancels: bool,
) -> (&'static str, Value) {
    let notice = Notice::read(network, found, cancels).await;
    for warning in &notice.warnings {
        warn(flags, warning);
    }
    ("open_items", json!(notice.keys))
}

pub(super) fn warn(flags: &OwnerFlags, warning: &str) {
    if flags.json {
        eprintln!("warning: {warning}");
    } else {
        println!("{WARNING}warning{WARNING:#}  {}", hanging(warning, 9));
    }
}

/// Names the other workflows that the session's pause concerns. A failed read only warns, because it must not prevent a pause.
async fn others_in_session(network: &Network, flags: &OwnerFlags, found: &Registered) -> String {
    let others = match sharing(network, found).await {
        Ok(others) => others,
        Err(error) => {
            let cause = brief_cause(&error);
            let warning = format!(
                "it is unknown whether other workflows share its session ({cause}). This applies to all that do"
            );
            warn(flags, &warning);
            return String::new();
        }
    };
    let others: Vec<String> = others.iter().map(|other| other.id.to_string()).collect();
    if others.is_empty() { String::new() } else { format!(", and {}, which share its session", others.join(", ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_is_read_as_in_manifests() {
        assert_eq!(time("1800000000"), Ok(1_800_000_000));
        assert_eq!(time("2027-01-15T08:00:00Z"), Ok(1_800_000_000));
        assert_eq!(time("2027-01-15 08:00Z"), Ok(1_800_000_000));
        assert!(time("tomorrow").is_err());
    }
}
