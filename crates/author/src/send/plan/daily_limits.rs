//! Gives a publication its daily limits, in view of the session that it continues.

use alloy::primitives::U256;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{Budget, CallRule, Limits};
use ditto_evaluator::{Code, Diagnostic};

use crate::chain::session_id::SessionId;
use crate::chain::{daily_budgets, numbering};
use crate::model::limits::daily::{self, Spending};
use crate::model::limits::enforced::Enforced;
use crate::model::manifest::Manifest;
use crate::send::plan::{Inputs, Target};

/// The manifest with its derived limits, and a warning if a published workflow stays without them. `is_published`: whether
/// the same workflow runs already.
///
/// # Errors
/// When a limit is missing and cannot be derived, or a read fails.
pub(super) async fn complete(
    inputs: Inputs<'_>,
    wanted: &Target,
    is_published: bool,
) -> anyhow::Result<(Manifest, Option<Diagnostic>)> {
    let Inputs { network, choices, found, .. } = inputs;
    let mut manifest = inputs.manifest.clone();
    if daily::require(&manifest).is_ok() {
        return Ok((manifest, None));
    }
    let is_unchanged =
        is_published && found.session.as_ref().is_some_and(|session| session.policyHash == wanted.policy_hash);
    if is_unchanged && has_written_limits(&manifest, &found.limits) {
        let message = "it was published without some daily limits, and stays so until you change it. To limit it now, write \
                       them in [policy], beginning with `max_fees_per_day`";
        return Ok((manifest, Some(Code::SessionLimits.warning(message))));
    }
    // Versions that stay share the session, and spend from it too.
    if !choices.keep_earlier || found.earlier.len() <= usize::from(is_published) {
        let module = network.contracts.validator_module;
        let charges_reverts = daily_budgets::contract(&network.rpc, module, network.block.hash).await?.is_none();
        if is_unchanged {
            // A limit that an edit has raised stays as it is.
            let current = daily_limits(&found.limits);
            daily::derive(&mut manifest, charges_reverts, |spending, limit| {
                amounts_of(&current, spending).filter(|raised| *raised >= limit).min().unwrap_or(limit)
            })?;
        } else {
            // What earlier versions have spent today counts against the limits, and must not stop this one's runs.
            let session = SessionId { account: wanted.account, session_key: wanted.session_key };
            let spent = numbering::spending(network, session, &found.limits).await?;
            daily::derive(&mut manifest, charges_reverts, |spending, limit| {
                limit.saturating_add(amounts_of(&spent, spending).max().unwrap_or_default())
            })?;
        }
    }
    if !choices.is_test {
        daily::require(&manifest)?;
    }
    Ok((manifest, None))
}

/// Whether a session's limits are those of the manifest without derived ones.
fn has_written_limits(manifest: &Manifest, current: &Limits) -> bool {
    let Ok(written) = Enforced::decide(manifest, current) else { return false };
    written.with_steps(manifest).limits().map_or_default(with_budgets) == with_budgets(current)
}

/// Each rule with its budget, instead of the budget's number.
fn with_budgets(limits: &Limits) -> Vec<(CallRule, Option<Budget>)> {
    let budget = |rule: &CallRule| limits.budgets.get(usize::from(rule.budget).checked_sub(1)?).cloned();
    limits.rules.iter().map(|rule| (CallRule { budget: 0, ..rule.clone() }, budget(rule))).collect()
}

fn daily_limits(limits: &Limits) -> Vec<(Spending, U256)> {
    let daily = |(rule, budget): (CallRule, Option<Budget>)| {
        Some((Spending::of(rule.target, rule.selector, rule.amountArgument), budget?.maxPerDay))
    };
    with_budgets(limits).into_iter().filter_map(daily).collect()
}

fn amounts_of(all: &[(Spending, U256)], spending: Spending) -> impl Iterator<Item = U256> {
    all.iter().filter(move |(own, _)| *own == spending).map(|(_, amount)| *amount)
}
