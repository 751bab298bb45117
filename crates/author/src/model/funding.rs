//! Expands a manifest's `[grant]` into the call that redeems it, and the policy's entry for that call.

use alloy::primitives::Bytes;
use alloy::sol_types::SolCall;
use ditto_workflow::registry::options::MAX_LATE_HOURS;
use serde_json::json;

use crate::model::due::DAY;
use crate::model::grant::{ARGUMENT, Grant, MANAGER, redeemDelegationsCall};
use crate::model::limits;
use crate::model::manifest::{AllowTable, Manifest, ManifestError};
use crate::model::sentence::Payments;

/// `steps` are the calls that the manifest declares, if it has no script.
pub(crate) fn add_grant(
    manifest: &mut Manifest,
    steps: Option<&[ditto_sandbox_api::Call]>,
) -> Result<(), ManifestError> {
    let Some(table) = manifest.grant.clone() else { return Ok(()) };
    let refuse = |key: &str, problem: String| Err(ManifestError::new(key, problem));
    let grant = Grant::read(&table.context).map_err(|why| ManifestError::new("grant.context", why.to_string()))?;
    let delegate = grant.delegation.delegate;
    if manifest.account.is_some_and(|account| account != delegate) {
        return refuse("grant.context", format!("it was granted to {delegate}, which is not this workflow's account"));
    }
    if manifest.follow.is_some() || manifest.policy.enforce_on_chain == Some(false) {
        return refuse("grant", "it needs limits of your own: remove `follow` and `enforce_on_chain = false`".into());
    }
    if let Some(open) = limits::steps::open_recipients(&limits::from_policy(manifest)?.encoded).first() {
        return refuse("policy.allow", format!("a quorum of operators could send the granted funds to {open}"));
    }
    let paid = || Payments::from_calls(steps?)?.sums.get(&grant.token).copied();
    let Some(amount) = table.amount.map(|amount| amount.0).or_else(paid) else {
        return refuse(
            "grant.amount",
            "write how much of the granted token a run takes from the wallet, or 0 if a script chooses that".into(),
        );
    };
    if (amount.is_zero() && steps.is_some()) || amount > grant.allowance {
        return refuse(
            "grant.amount",
            format!(
                "a run takes {amount} in the smallest unit: write more than 0, and at most the wallet's allowance of {}",
                grant.allowance
            ),
        );
    }
    let call = json!({ "data": Bytes::from(grant.redemption(amount).abi_encode()), "to": MANAGER.to_string() });
    if steps.is_some() {
        manifest.steps.insert(0, grant.step(amount));
    } else if manifest.args.insert(ARGUMENT.into(), call).is_some() {
        return refuse("args.grant", "[grant] sets it: choose another name".into());
    }
    manifest.args.sort_keys();
    if is_monthly(manifest, &grant) && !manifest.overlap {
        manifest.late_hours.get_or_insert(MAX_LATE_HOURS);
    }
    manifest.policy.enforce_on_chain = Some(true);
    manifest.policy.allow.push(AllowTable::new(MANAGER, redeemDelegationsCall::SIGNATURE));
    Ok(())
}

/// Whether it runs on days of the month, from a grant with a period of about a month. Two runs around February can then
/// fall into one period, and the second has to wait for the next one.
pub(crate) fn is_monthly(manifest: &Manifest, grant: &Grant) -> bool {
    let names_days = |cron: &str| match cron.split_whitespace().nth(2) {
        Some(days) => days != "*",
        None => cron.trim().eq_ignore_ascii_case("@monthly"),
    };
    grant.period_seconds.is_some_and(|period| (28 * DAY..=31 * DAY).contains(&period))
        && manifest.triggers.iter().filter_map(|table| table.cron.as_deref()).any(names_days)
}
