//! `workflow cancel` and `workflow revoke`: let the account's owner end one workflow, or everything at once.
//!
//! Ending a workflow also closes its session ([`closing`](crate::send::closing)).
//!
//! Both are operations of the account, like publishing. They offer no payment for their gas, because the owner's
//! own account pays. So an account without a deposit can be stopped too.

use std::time::Duration;

use alloy::primitives::{Address, U256};
use anyhow::ensure;
use clap::Args;
use ditto_host::counted;
use ditto_host::terminal::{WARNING, hanging};
use ditto_protocol::task::WorkflowId;
use serde_json::{Value, json};

use crate::chain::cache::Cache;
use crate::chain::chosen::Chosen;
use crate::chain::network::Network;
use crate::chain::residence::Residence;
use crate::chain::{open_grants, published};
use crate::commands::pause::{show_open_items, warn};
use crate::commands::sending::{AccountFlags, OwnerCalls, OwnerFlags, can_send, nothing, send};
use crate::model::amount::Amount;
use crate::send::closing::{self, Closing};
use crate::send::stopping::{self, Revocation};
use crate::system::{self, PROGRAM, eprintln, println};
use crate::vaults::scheduled;

#[derive(Args)]
pub(crate) struct CancelOptions {
    /// The workflow's number, as printed by `publish` and `list`; or its name, for one of the account in the directory
    pub id: Chosen,
    #[command(flatten)]
    pub flags: OwnerFlags,
}

/// Cancels a workflow, and returns once nothing can execute for it.
///
/// # Errors
/// When there is no such workflow, or the transaction cannot be sent.
pub(crate) async fn cancel(options: &CancelOptions) -> anyhow::Result<()> {
    let flags = &options.flags;
    let network = flags.network.open().await?;
    let _cache = Cache::open(&network);
    let id = options.id.id(&network).await?;
    let found = published::read(&network, id).await?;
    let account = found.workflow.account;
    let closing = Closing::of(&network, &found).await?;
    let stays_open = closing.stays_open(&network);
    let calls = stopping::cancel(&network, &found, &closing).await?;
    let mut fields = grants_after(&network, flags, account, &|user| user == id).await;
    fields.push(show_open_items(&network, flags, &found, true).await);
    if let Some(stays_open) = &stays_open {
        warn(flags, &stays_open.to_string());
    }
    if calls.is_empty() {
        nothing(flags, &format!("workflow {id} is cancelled already"), account)?;
    } else {
        let what = match closing {
            Closing::Ends if found.cancelled => format!("close the session of cancelled workflow {id}"),
            Closing::Ends => format!("close the session and cancel workflow {id}"),
            _ => format!("cancel workflow {id}"),
        };
        let next = if stays_open.is_some() {
            "It is not due any more."
        } else {
            "From this block on, nothing executes for it."
        };
        send(&network, flags, OwnerCalls { account, what: &what, calls, next, fields: &fields, once: false }).await?;
    }
    // An earlier cancellation may be as recent as this one.
    let is_cancelled = found.cancelled || flags.signing.file().is_none();
    if stays_open.is_some() && is_cancelled && !flags.dry_run {
        let seconds = closing::in_flight_seconds(&network);
        eprintln!("waiting {seconds} seconds, until no operation can be in flight");
        system::sleep(Duration::from_secs(seconds)).await;
    }
    Ok(())
}

/// Shows the grants that stay open when these workflows end, and returns the JSON's fields about them.
async fn grants_after(
    network: &Network,
    flags: &OwnerFlags,
    account: Address,
    ends: &(dyn Fn(WorkflowId) -> bool + Sync),
) -> Vec<(&'static str, Value)> {
    let (mut grants, unread) = open_grants::or_warning(network, account).await;
    open_grants::release(&mut grants, ends);
    let warnings = Vec::from_iter(grants.iter().map(|grant| grant.warning(&network.flags)).chain(unread));
    if !flags.json {
        for warning in &warnings {
            println!("{WARNING}warning{WARNING:#}  {}", hanging(&warning.to_string(), 9));
        }
    }
    vec![("grants", grants.iter().map(open_grants::OpenGrant::to_json).collect()), ("diagnostics", json!(warnings))]
}

/// Ends all sessions of an account, and with them everything that Ditto may do for it.
///
/// # Errors
/// When the account is unknown, or the transaction cannot be sent.
pub(crate) async fn revoke(options: &AccountFlags) -> anyhow::Result<()> {
    let flags = &options.owner;
    let (network, account) = options.open().await?;
    let Revocation { calls, sessions, ends_all, residence } = stopping::revoke(&network, account).await?;
    // The deposit only adds a hint, so a failed read must not prevent the revocation.
    let deposit = crate::chain::network::deposit(&network, account).await.unwrap_or_default();
    let deposit_hint = if deposit.is_zero() {
        String::new()
    } else {
        let account_flag = options.account.map_or_else(String::new, |account| format!(" --account {account}"));
        format!(
            " The account still has {} at the EntryPoint: `{PROGRAM} withdraw{}{account_flag}` takes it out.",
            Amount(deposit),
            network.flags
        )
    };
    // A failed read must not prevent a revocation. The warning then covers any workflows that the account may have.
    let active = scheduled::active(&network, &flags.network, account).await.unwrap_or_default();
    let mut fields = grants_after(&network, flags, account, &|_| true).await;
    fields.push(("still_active", json!(active)));
    // Without a session, it still voids the files that were prepared to open one.
    let voids_files = ends_all && can_send(flags) && residence != Residence::Elsewhere;
    if sessions == 0 && !voids_files {
        if let Some(warning) = residence.warning() {
            let all = crate::chain::index::from_state(&network, account).await?;
            ensure!(all.iter().all(|one| one.cancelled), "nothing was revoked: {warning}");
        }
        let ids: Option<Vec<U256>> = active.as_ref().map(|all| all.iter().map(|one| one.workflow).collect());
        flags.signing.discard()?;
        let warning = scheduled::warning(ids.as_deref());
        if flags.json {
            let output = json!({
                "account": account, "transaction": Value::Null, "still_active": active, "warning": warning,
            });
            println!("{}", serde_json::to_string_pretty(&output)?);
            return Ok(());
        }
        nothing(
            flags,
            "no published workflow has a session of this account; with a key, this voids prepared files",
            account,
        )?;
        let text = format!("{}{deposit_hint}", warning.unwrap_or_default());
        if !text.is_empty() {
            println!("{WARNING}warning{WARNING:#}  {}", hanging(text.trim_start(), 9));
        }
        return Ok(());
    }
    let what = match sessions {
        0 if residence == Residence::Here => "void the prepared files".to_owned(),
        0 => "revoke the preceding network's sessions".to_owned(),
        count => format!("revoke {}", counted(count, "session")),
    };
    let next = format!(
        "From this block on operators execute no published workflow for the account. `workflow publish` opens a workflow's session \
         again.{deposit_hint} What the account scheduled at a DittoEntryPoint goes on, until it calls `cancel` there. \
         Allowances that its workflows approved stay: only `approve` with 0 ends them."
    );
    send(&network, flags, OwnerCalls { account, what: &what, calls, next: &next, fields: &fields, once: false }).await
}
