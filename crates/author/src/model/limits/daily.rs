//! The limits on a day's fees, ether and tokens, which every new publication needs.
//!
//! What steps and payrolls spend in a run is known, so their limits are derived from the triggers. A script's author writes them.

use alloy::primitives::{Address, FixedBytes, U256};
use ditto_evaluator::MOST_REVERTS;
use ditto_sandbox_api::Call;
use ditto_workflow::registry::REVERTS;

use crate::model::amount::Amount;
use crate::model::daily_runs;
use crate::model::declared::declared;
use crate::model::limits::encoded::fee_limit;
use crate::model::limits::{Allowed, ETHER, Entry, entries};
use crate::model::manifest::{AfterReverts, AllowTable, BudgetTable, Manifest, ManifestError, function, selector_of};
use crate::model::payments::Summary;

/// The functions that give tokens away. The amount is their last argument.
const TOKEN_FUNCTIONS: [&str; 3] = [TRANSFER, APPROVE, "transferFrom(address from, address to, uint256 amount)"];
const TRANSFER: &str = "transfer(address to, uint256 amount)";
const APPROVE: &str = "approve(address spender, uint256 amount)";
/// Gas for a row of a payroll. It covers a first payment to a recipient under Glamsterdam.
const ROW_GAS: u64 = 300_000;
/// The module counts a day's spending in so many bits.
pub(super) const DAY_BITS: usize = 224;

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

    /// What a run takes from the entry's budget.
    fn spent_through(&self, entry: &Entry) -> U256 {
        match self {
            Self::Steps(calls) => entry.spent_by(calls),
            Self::Payroll(summary) if entry.target == summary.token && is_call_of(entry, TRANSFER) => summary.total,
            Self::Payroll(_) => U256::ZERO,
        }
    }
}

/// Adds the daily limits that the manifest lacks, if it has steps or a payroll.
///
/// `charges_reverts`: whether a revert spends the budgets on this network. `raise` may return a higher limit than the derived one.
pub(crate) fn derive(
    manifest: &mut Manifest,
    charges_reverts: bool,
    raise: impl Fn(Spending, U256) -> U256,
) -> Result<(), ManifestError> {
    let Some(work) = Work::of(manifest) else { return Ok(()) };
    let runs = daily_runs::most(manifest);
    let attempts = if manifest.after_reverts == AfterReverts::Pause { MOST_REVERTS } else { REVERTS } as u64;
    let charged_runs = if charges_reverts { runs.saturating_mul(attempts) } else { runs };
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
    let open = Vec::from_iter(manifest.policy.allow.iter_mut().map(prepare_budget));
    let entries = entries(&manifest.allowed_by_author())?;
    for ((allow, entry), is_open) in manifest.policy.allow.iter_mut().zip(&entries).zip(open) {
        let Some(budget) = allow.budget.as_mut().filter(|_| is_open) else { continue };
    }
    Ok(())
}
