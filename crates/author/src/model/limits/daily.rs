//! The limits on a day's fees, ether and tokens, which every new publication needs.
//!
//! What steps and payrolls spend in a run is known, so their limits are derived if a schedule, `interval` or `count` bounds
//! the runs. Otherwise the author writes them.

use alloy::primitives::{Address, FixedBytes, U256};
use ditto_evaluator::MOST_REVERTS;
use ditto_sandbox_api::Call;
use ditto_workflow::registry::REVERTS;

use crate::model::amount::Amount;
use crate::model::daily_runs;
use crate::model::declared::declared;
use crate::model::erc20::TRANSFER;
use crate::model::limits::enforced::{Enforced, Reason, fee_limit};
use crate::model::limits::onchain::word;
use crate::model::limits::{Allowed, DAY_BITS, ETHER, Entry, entries};
use crate::model::manifest::{AfterReverts, AllowTable, BudgetTable, Manifest, ManifestError, function, selector_of};
use crate::model::payments::Summary;

/// The functions that give tokens away. The amount is their last argument.
const TOKEN_FUNCTIONS: [&str; 3] = [TRANSFER, APPROVE, "transferFrom(address from, address to, uint256 amount)"];
const APPROVE: &str = "approve(address spender, uint256 amount)";
/// Gas for a row of a payroll. It covers a first payment to a recipient under Glamsterdam.
const ROW_GAS: u64 = 300_000;

/// What a daily budget counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Spending {
    Fees,
    Ether,
    /// An argument of this contract's function.
    Argument(Address, FixedBytes<4>),
}

impl Spending {
    /// For a rule of the module with this target, function and `amountArgument`.
    pub(crate) fn of(target: Address, selector: FixedBytes<4>, argument: u16) -> Self {
        if target.is_zero() {
            Self::Fees
        } else if argument == ETHER {
            Self::Ether
        } else {
            Self::Argument(target, selector)
        }
    }
}

/// What each run does, if that is known in advance.
enum Work {
    Steps(Vec<Call>),
    Payroll(Summary),
}

impl Work {
    fn of(manifest: &Manifest) -> Option<Self> {
        match &manifest.payments {
            Some(table) => table.summary.map(Self::Payroll),
            // Invalid steps are refused elsewhere.
            None => declared(manifest).ok()?.map(|declared| Self::Steps(declared.calls)),
        }
    }

    /// The operations of a run in which nothing reverts.
    fn operations(&self, manifest: &Manifest) -> u64 {
        let for_calls = match self {
            Self::Steps(_) => 1,
            Self::Payroll(summary) => {
                (summary.recipients as u64).div_ceil((manifest.policy.max_call_gas / ROW_GAS).max(1))
            }
        };
        let for_rearming = manifest.triggers.iter().any(|table| table.is_crossing());
        for_calls + u64::from(for_rearming)
    }

    fn ether(&self) -> U256 {
        let Self::Steps(calls) = self else { return U256::ZERO };
        calls.iter().map(|call| U256::from_be_bytes(call.value)).fold(U256::ZERO, U256::saturating_add)
    }

    /// The sum of this argument in a run's calls through an entry.
    fn spent_through(&self, entry: &Entry, argument: u16) -> U256 {
        match self {
            Self::Steps(calls) => {
                let own = calls.iter().filter(|call| entry.allows(call));
                own.filter_map(|call| word(&call.data, argument)).fold(U256::ZERO, U256::saturating_add)
            }
            // A payroll's transfers have their budget already.
            Self::Payroll(_) => U256::ZERO,
        }
    }
}

/// Adds the daily limits that the manifest lacks, if it has steps or a payroll, a day's runs are bounded, and the chain
/// enforces its policy.
///
/// `charges_reverts`: whether a revert spends the budgets on this network. `raise` may return a higher limit than the derived one.
pub(crate) fn derive(
    manifest: &mut Manifest,
    charges_reverts: bool,
    raise: impl Fn(Spending, U256) -> U256,
) -> Result<(), ManifestError> {
    let Some(work) = Work::of(manifest) else { return Ok(()) };
    let Some(runs) = daily_runs::most(manifest) else { return Ok(()) };
    if matches!(Enforced::for_new_session(manifest)?, Enforced::Unlimited(_)) {
        return Ok(());
    }
    let attempts = if manifest.after_reverts == AfterReverts::Pause { MOST_REVERTS } else { REVERTS } as u64;
    let charged_attempts = manifest.attempts.map_or(attempts, |stated| stated.get().into());
    let charged_runs = if charges_reverts { runs.saturating_mul(charged_attempts) } else { runs };
    let limit = |spending, each: U256, times: u64| {
        // The module takes a daily budget of zero for none.
        let most = raise(spending, each.saturating_mul(U256::from(times))).max(U256::ONE);
        // An approval of the maximum is beyond that, for example.
        if most.bit_len() > DAY_BITS { Amount::UNLIMITED } else { Amount(most) }
    };

    if manifest.policy.max_fees_per_day.is_none() {
        let operations = runs.saturating_mul(work.operations(manifest)).saturating_mul(attempts);
        let operations = operations.min(daily_runs::most_operations(manifest));
        manifest.policy.max_fees_per_day = Some(limit(Spending::Fees, fee_limit(manifest), operations));
    }
    if lacks_ether_limit(manifest) {
        manifest.policy.max_value_per_day = Some(limit(Spending::Ether, work.ether(), charged_runs));
    }
    let entries = entries(&manifest.allowed_by_author())?;
    for (allow, entry) in manifest.policy.allow.iter_mut().zip(&entries) {
        let Some(argument) = unlimited_argument(allow, entry) else { continue };
        let each = entry.budget.as_ref().map_or_else(|| work.spent_through(entry, argument), |budget| budget.per_run);
        let per_day = limit(Spending::of(entry.target, entry.selector, argument), each, charged_runs);
        if allow.budget.is_none() {
            let per_run = per_day.bounded().and(Some(Amount(each)));
            allow.budget =
                Some(BudgetTable { amount: Some(amount_name(allow, argument)), per_run, ..BudgetTable::default() });
            // A selector does not say which arguments there are.
            if allow.function().is_none() {
                allow.call = token_function(entry).map(str::to_owned);
            }
        }
        allow.budget.get_or_insert_default().per_day = Some(per_day);
    }
    Ok(())
}

/// Refuses a manifest whose day the chain would not limit, unless it says so by name.
///
/// # Errors
/// Names every key that is missing.
pub(crate) fn require(manifest: &Manifest) -> Result<(), ManifestError> {
    match Enforced::for_new_session(manifest)? {
        Enforced::Unlimited(Reason::Requested) => return Ok(()),
        Enforced::Unlimited(reason) => {
            let problem = format!(
                "the chain would enforce nothing. {reason}. To rely on the operators alone, write `enforce_on_chain = false` \
                 in [policy]"
            );
            return Err(ManifestError::new("policy.allow", problem));
        }
        Enforced::Limited(_) => {}
    }
    let mut missing = Vec::new();
    if manifest.policy.max_fees_per_day.is_none() {
        let most = Amount(fee_limit(manifest)).rounded();
        missing.push(format!("`max_fees_per_day` in [policy], for gas. One operation can count up to {most}"));
    }
    if lacks_ether_limit(manifest) {
        missing.push("`max_value_per_day` in [policy], for the ether that it sends".to_owned());
    }
    let entries = entries(&manifest.allowed_by_author())?;
    for (allow, entry) in manifest.policy.allow.iter().zip(&entries) {
        let Some(argument) = unlimited_argument(allow, entry) else { continue };
        if allow.budget.is_some() {
            missing.push(format!("`budget.per_day` in the entry for {}", entry.called()));
        } else if !approves_limited_spenders(entry, &entries) {
            let name = amount_name(allow, argument);
            missing
                .push(format!("`budget = {{ amount = \"{name}\", per_day = … }}` in the entry for {}", entry.called()));
        }
    }
    if missing.is_empty() {
        return Ok(());
    }
    let alternative = if Work::of(manifest).is_some() && daily_runs::most(manifest).is_none() {
        "\nOr limit its runs at the top of the manifest, and these are derived: `interval = 3600` allows one an hour, and \
         `count = 10` ten in all"
    } else {
        ""
    };
    let problem = format!(
        "the chain must limit what the workflow spends in a day, or repeated runs could empty the account. Write an amount, \
         or \"unlimited\", for:\n- {}{alternative}",
        missing.join("\n- ")
    );
    Err(ManifestError::new("policy", problem))
}

/// Whether an entry without a budget may send ether, and the manifest says nothing about a day's total.
fn lacks_ether_limit(manifest: &Manifest) -> bool {
    let sends_ether = |allow: &AllowTable| allow.budget.is_none() && !allow.max_value.0.is_zero();
    manifest.policy.max_value_per_day.is_none() && manifest.policy.allow.iter().any(sends_ether)
}

/// The word with an entry's amount, if it is known to have one and lacks `per_day`.
fn unlimited_argument(allow: &AllowTable, entry: &Entry) -> Option<u16> {
    if allow.budget.as_ref().is_some_and(|budget| budget.per_day.is_some()) {
        return None;
    }
    match &entry.budget {
        Some(budget) => Some(budget.word()),
        None => u16::try_from(function(token_function(entry)?)?.inputs.len() - 1).ok(),
    }
}

/// Whether an entry approves only contracts whose allowed calls all have daily budgets, as for a swap.
fn approves_limited_spenders(entry: &Entry, entries: &[Entry]) -> bool {
    let is_limited = |spender: &U256| {
        let calls =
            Vec::from_iter(entries.iter().filter(|other| other.target == Address::from_word((*spender).into())));
        !calls.is_empty()
            && calls.iter().all(|call| call.budget.as_ref().is_some_and(|budget| budget.per_day.is_some()))
    };
    let spenders = entry.bounds.iter().find(|bound| bound.argument.word == 0).map(|bound| &bound.allowed);
    token_function(entry) == Some(APPROVE)
        && matches!(spenders, Some(Allowed::OneOf(all)) if all.iter().all(is_limited))
}

fn token_function(entry: &Entry) -> Option<&'static str> {
    TOKEN_FUNCTIONS.into_iter().find(|signature| selector_of(signature) == Ok(entry.selector))
}

/// The name of a token function's amount in the entry's signature, or else its index.
fn amount_name(allow: &AllowTable, argument: u16) -> String {
    let name = allow.function().and_then(|mut function| function.inputs.pop()).map(|last| last.name);
    name.filter(|name| !name.is_empty()).unwrap_or_else(|| argument.to_string())
}

#[cfg(test)]
mod tests;
