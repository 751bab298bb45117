//! Expands a manifest's `[payments]` into the script, and the policy's entry for its transfers.

use std::path::Path;

use alloy::primitives::U256;
use alloy::sol_types::SolCall;
use serde_json::Value;

use crate::model::amount::Amount;
use crate::model::attempts;
use crate::model::erc20::transferCall;
use crate::model::manifest::{AllowTable, BudgetTable, Manifest, selector};
use crate::model::payments::error::{ListError, TotalError};
use crate::model::payments::list::List;
use crate::model::payments::{Summary, script};

/// The name of the generated script in messages.
pub(crate) const SCRIPT: &str = "payments.ts";
/// The addresses that fit the module's storage for a session, besides the budget and a limit on fees.
pub(crate) const MAX_LISTED: usize = 735;
const TRANSFER: &str = "transfer(address to, uint256 amount)";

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
    #[error(transparent)]
    List(#[from] ListError),
    #[error("`payments.total`: {0}")]
    Total(TotalError),
    #[error(transparent)]
    TooLong(#[from] script::TooLong),
    #[error(
        "`payments`: the chain can store {MAX_LISTED} recipients of a session, and the list has {}. Split it between \
         several workflows, or add this entry, with which the chain limits only the total:\n{}",
        .summary.recipients,
        budget_entry(.summary)
    )]
    TooManyRecipients { summary: Summary },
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
    let list = List::read(file.strip_prefix(".").unwrap_or(&file), token, decimals, table.id_column.as_deref())?;
    if let Some(total) = &table.total {
        list.check_total(total).map_err(PaymentsError::Total)?;
    }
    table.warnings.clone_from(&list.review.warnings);
    let summary = list.summary();
    table.summary = Some(summary);
    table.stated = list.stated.clone();
    let code = script::generate(&list, table.packed, max_code)?;
    let is_own = |allow: &AllowTable| allow.target == token && selector(allow) == Ok(transferCall::SELECTOR.into());
    if manifest.policy.allow.iter().any(is_own) {
        // For a long list, the import of 1.0.0-rc.3 wrote a budget with room for the manifest's `attempts`.
        if let Some(attempts) = manifest.attempts.filter(|_| attempts::is_paced(manifest)) {
            let own = manifest.policy.allow.iter_mut().filter(|allow| is_own(allow));
            own.filter_map(|allow| allow.budget.as_mut()).for_each(|budget| adopt(budget, attempts.get()));
        }
    } else if summary.recipients > MAX_LISTED {
        return Err(PaymentsError::TooManyRecipients { summary });
    } else {
        manifest.policy.allow.push(entry(&list));
    }
    Ok(Some(code))
}

/// Treats a written budget as generated, if a day allows exactly this many attempts at a run.
fn adopt(budget: &mut BudgetTable, attempts: u8) {
    let Some(run) = budget.per_run else { return };
    if budget.per_day == Some(Amount(run.0.saturating_mul(U256::from(attempts)))) {
        budget.per_day = Some(run);
        budget.is_generated = true;
    }
}

fn entry(list: &List) -> AllowTable {
    let recipients: Value = list.payments.rows.iter().map(|row| row.recipient.to_string()).collect();
    let total = Some(Amount(list.summary().total));
    AllowTable {
        target: list.payments.token,
        call: Some(TRANSFER.into()),
        max_value: Amount::default(),
        bounds: [("to".to_owned(), recipients)].into_iter().collect(),
        budget: Some(BudgetTable { amount: Some("amount".into()), per_run: total, per_day: total, is_generated: true }),
    }
}

/// The entry that limits the total but not the recipients, as TOML.
pub(crate) fn budget_entry(Summary { token, total, .. }: &Summary) -> String {
    format!(
        "[[policy.allow]]\ntarget = \"{token}\"\ncall = \"{TRANSFER}\"\n\
         budget = {{ amount = \"amount\", per_run = \"{total}\", per_day = \"{total}\" }}"
    )
}
