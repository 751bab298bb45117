//! Expands a manifest's `[payments]` into the script, and the policy's entry for its transfers.

use std::path::Path;

use alloy::primitives::U256;
use alloy::sol_types::SolCall;
use serde_json::Value;

use crate::model::amount::Amount;
use crate::model::daily_runs;
use crate::model::erc20::{TRANSFER, transferCall};
use crate::model::manifest::{AllowTable, BudgetTable, Manifest, selector};
use crate::model::payments::error::{ListError, TotalError};
use crate::model::payments::list::List;
use crate::model::payments::script;

/// The name of the generated script in messages.
pub(crate) const SCRIPT: &str = "payments.ts";
/// The addresses that fit the module's storage for a session, besides the budget and a limit on fees.
pub(super) const MAX_LISTED: usize = 735;

#[derive(Debug, thiserror::Error)]
pub(crate) enum PaymentsError {
    #[error("`payments`: its script is generated, so remove {0}, or this table")]
    Excludes(&'static str),
    #[error(
        "`payments.token` is missing. A list cannot pay ether, because the chain could not give its recipients one \
         budget: name an ERC-20 token, such as wrapped ether"
    )]
    NoToken,
    #[error("`payments.decimals` is missing: write the token's decimals, such as 6 for USDC")]
    NoDecimals,
    #[error("`payments.total` is missing: with `pay_if`, it reveals a row that a mistyped value leaves out")]
    NoTotal,
    #[error(transparent)]
    List(#[from] ListError),
    #[error("`payments.total`: {0}")]
    Total(TotalError),
    #[error(transparent)]
    TooLong(#[from] script::TooLong),
    #[error(
        "`payments`: the chain can store {MAX_LISTED} recipients of a session, and the list has {0}. Split it between \
         several workflows, or let the chain limit only the total, with `--any-recipient` in the import or \
         `any_recipient = true` in [payments]"
    )]
    TooManyRecipients(usize),
}

/// Reads the list in `dir`, completes the policy, and returns the script; `None` without `[payments]`.
pub(crate) fn expand(manifest: &mut Manifest, dir: &Path, max_code: usize) -> Result<Option<String>, PaymentsError> {
    let Some(table) = &mut manifest.payments else { return Ok(None) };
    let others = [
        ("`code`", manifest.code.is_some()),
        ("[[steps]]", !manifest.steps.is_empty()),
        ("[follow]", manifest.follow.is_some()),
        ("[grant]", manifest.grant.is_some()),
    ];
    if let Some((other, _)) = others.into_iter().find(|(_, is_set)| *is_set) {
        return Err(PaymentsError::Excludes(other));
    }
    let token = table.token.ok_or(PaymentsError::NoToken)?;
    let decimals = table.decimals.ok_or(PaymentsError::NoDecimals)?;
    let file = dir.join(&table.file);
    let list = List::read(file.strip_prefix(".").unwrap_or(&file), token, decimals, &table.choices())?;
    match &table.total {
        Some(total) => list.check_total(total).map_err(PaymentsError::Total)?,
        None if table.pay_if.is_empty() => {}
        None => return Err(PaymentsError::NoTotal),
    }
    table.warnings.clone_from(&list.review.warnings);
    table.summary = Some(list.summary());
    table.stated = list.stated.clone();
    let code = script::generate(&list, table.packed, max_code)?;
    let any_recipient = table.any_recipient;
    complete_policy(manifest, &list, any_recipient)?;
    Ok(Some(code))
}

/// Allows the token's transfers. The author's own entries for them get the recipients and the budget that they lack.
/// A day's budget is derived later, from the triggers and the network's module.
fn complete_policy(manifest: &mut Manifest, list: &List, any_recipient: bool) -> Result<(), PaymentsError> {
    let summary = list.summary();
    let is_transfer =
        |allow: &AllowTable| allow.target == summary.token && selector(allow) == Ok(transferCall::SELECTOR.into());
    if !manifest.policy.allow.iter().any(is_transfer) {
        manifest.policy.allow.push(AllowTable::new(summary.token, TRANSFER));
    }
    // For a long list, the import of 1.0.0-rc.3 wrote a budget with room for the manifest's `attempts`.
    let attempts =
        if manifest.attempts.is_some() && daily_runs::most(manifest) == Some(1) { manifest.attempts } else { None };
    for allow in manifest.policy.allow.iter_mut().filter(|allow| is_transfer(allow)) {
        let [to, amount] = argument_names(allow);
        if !any_recipient && !allow.bounds.contains_key(&to) && !allow.bounds.contains_key("0") {
            if summary.recipients > MAX_LISTED {
                return Err(PaymentsError::TooManyRecipients(summary.recipients));
            }
            let recipients: Value = list.payments.rows.iter().map(|row| row.recipient.to_string()).collect();
            allow.bounds.insert(to, recipients);
        }
        let per_run = Some(Amount(summary.total));
        let budget = allow.budget.get_or_insert(BudgetTable { amount: Some(amount), per_run, per_day: None });
        if let Some(attempts) = attempts {
            remove_room(budget, attempts.get());
        }
    }
    Ok(())
}

/// How an entry refers to the two arguments of `transfer`. One with only the selector gets the signature.
fn argument_names(allow: &mut AllowTable) -> [String; 2] {
    if allow.function().is_none() {
        allow.call = Some(TRANSFER.into());
    }
    let inputs = allow.function().map_or_default(|function| function.inputs);
    [0, 1].map(|at| match inputs.get(at) {
        Some(input) if !input.name.is_empty() => input.name.clone(),
        _ => at.to_string(),
    })
}

/// Leaves `per_day` to be derived, if it allows exactly this many attempts at a run.
fn remove_room(budget: &mut BudgetTable, attempts: u8) {
    let with_room = budget.per_run.map(|run| Amount(run.0.saturating_mul(U256::from(attempts))));
    if budget.per_day == with_room {
        budget.per_day = None;
    }
}
