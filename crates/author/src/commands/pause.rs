//! `workflow pause` and `workflow resume`: the account closes a workflow's session for some time, and opens it again.
//!
//! They change the session's validity. So nothing executes from the next block on, whatever operators do, and nothing
//! is lost: earlier executions still count, and the limits stay.

use alloy::primitives::Uint;
use anyhow::bail;
use chrono::DateTime;
use clap::Args;
use ditto_chain::bindings::validator_module::DittoValidatorModule::Session;

use crate::chain::chosen::Chosen;
use crate::chain::network::Network;
use crate::chain::published::{self, Found};
use crate::chain::revision;
use crate::commands::sending::{OwnerFlags, nothing, send};
use crate::model::session::{NEVER, Opening};
use crate::model::units::date;
use crate::send::closing::sharing;

/// Options of `workflow pause`.
#[derive(Args)]
pub struct PauseOptions {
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
pub struct ResumeOptions {
    /// The workflow's number, as printed by `publish` and `list`; or its name, for one of the account in the directory
    pub id: Chosen,
    #[command(flatten)]
    pub flags: OwnerFlags,
}

fn time(text: &str) -> Result<u64, String> {
    if let Ok(seconds) = text.parse() {
        return Ok(seconds);
    }
    let parsed = DateTime::parse_from_rfc3339(text).ok().and_then(|time| u64::try_from(time.timestamp()).ok());
    parsed.ok_or_else(|| "write Unix seconds, or a time such as 2027-01-31T12:00:00Z".into())
}

/// Pauses a workflow.
///
/// # Errors
/// When there is nothing to pause, or the transaction fails.
pub async fn pause(options: &PauseOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    let network = flags.network.open().await?;
    let id = options.id.id(&network).await?;
    let found = published::find(&network, id).await?;
    let now = network.block.timestamp;
    let session = session(&network, &found).await?;
    let begin = match options.until {
        Some(until) if until <= now => bail!("--until: {} is in the past", date(until)),
        // The value is in milliseconds, or not a time.
        Some(until) if until >= NEVER / 1_000 => bail!("--until: this looks like milliseconds; write Unix seconds"),
        Some(until) => until,
        None => NEVER,
    };
    // A pause up to the session's end has no time of its own.
    let end = session.validUntil.to::<u64>();
    let [current, begin] =
        [session.validAfter.to(), begin].map(|time| if (1..=time).contains(&end) { NEVER } else { time });
    // Pausing again voids the files that were prepared to resume it.
    if current == begin && !crate::commands::sending::can_send(flags) {
        return nothing(flags, &format!("workflow {id} is paused already"), found.workflow.account);
    }
    let what = format!("pause workflow {id}{}", with_others(&network, &found).await);
    let paused = Session { validAfter: Uint::from(begin), ..session.clone() };
    let goes_on = match Opening::of(&paused, now) {
        Opening::Paused(Some(until)) => format!("It resumes at {}", date(until)),
        _ => format!("`ditto-operator workflow resume {id}{}` resumes it", network.flags),
    };
    let missed = match found.options().overlap {
        true => "only the runs of the last slots before that are then retried",
        false => "runs that were missed within `late_hours` before that are then made up for by one run",
    };
    let next = format!("From this block on, nothing executes for it. {goes_on}; {missed}.");
    let account = found.workflow.account;
    let calls = match begin < current {
        true => revision::start_at(&network, (account, session), begin).await?,
        false => revision::restrict(&network, (account, session), (begin, 0)).await?,
    };
    send(&network, flags, account, &what, calls, &next).await
}

/// Resumes a workflow.
///
/// # Errors
/// When there is nothing to resume, or the transaction fails.
pub async fn resume(options: &ResumeOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    let network = flags.network.open().await?;
    let id = options.id.id(&network).await?;
    let found = published::find(&network, id).await?;
    let session = session(&network, &found).await?;
    if session.validAfter.to::<u64>() <= network.block.timestamp {
        return nothing(flags, &format!("workflow {id} is not paused"), found.workflow.account);
    }
    let what = format!("resume workflow {id}{}", with_others(&network, &found).await);
    let next = format!("It runs when it is due. `ditto-operator workflow status {id}{}` shows when.", network.flags);
    let calls = revision::start_at(&network, (found.workflow.account, session), 0).await?;
    send(&network, flags, found.workflow.account, &what, calls, &next).await
}

async fn session<'a>(network: &Network, found: &'a Found) -> anyhow::Result<&'a Session> {
    if found.cancelled {
        bail!("workflow {} is cancelled", found.id);
    }
    match &found.session {
        Some(session) => Ok(session),
        None => match crate::chain::residence::Residence::of(network, found.workflow.account).await?.warning() {
            Some(warning) => bail!("{warning}"),
            None => bail!("the account has no session for workflow {}, so nothing executes for it", found.id),
        },
    }
}

/// Names the other workflows that the session's pause concerns.
async fn with_others(network: &Network, found: &Found) -> String {
    let others = sharing(network, found).await.unwrap_or_default();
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
        assert!(time("tomorrow").is_err());
    }
}
