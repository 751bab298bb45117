//! Gives a publication its daily limits, in view of the session that it continues.

use alloy::primitives::U256;
use ditto_chain::bindings::validator_module::DittoValidatorModule::{Budget, CallRule, Limits};
use ditto_evaluator::{Code, Diagnostic};

use crate::chain::numbering;
use crate::chain::session_id::SessionId;
use crate::model::amount::Amount;
use crate::model::daily_runs;
use crate::model::limits::daily::{self, Spending};
use crate::model::limits::enforced::Enforced;
use crate::model::manifest::{Manifest, ManifestError};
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
    let Inputs { manifest, choices, found, .. } = inputs;
    if daily::require(manifest).is_ok() {
        return Ok((manifest.clone(), None));
    }
    let session = Session::read(inputs, wanted, is_published).await?;
    let derived = session.derive(manifest, |spending, limit| session.with_room(spending, limit))?;
    let required = daily::require(&derived);
    if session.is_unchanged && !(required.is_ok() && gives_limits(&derived, &found.limits)) {
        let as_published =
            session.derive(manifest, |spending, limit| match amounts_of(&session.limits, spending).next() {
                Some(_) => session.with_room(spending, limit),
                None => Amount::UNLIMITED.0,
            })?;
        if gives_limits(&as_published, &found.limits) {
            let message = "it was published without some daily limits, and stays so until you change it. To limit it now, \
                           write `max_fees_per_day` in [policy]";
            return Ok((as_published, Some(Code::SessionLimits.warning(message))));
        }
    }
    if !choices.is_test {
        required?;
    }
    Ok((derived, None))
}

/// What derived limits depend on, besides the manifest.
struct Session {
    /// Whether it has the same workflow and policy already.
    is_unchanged: bool,
    /// Whether other versions stay in it, and spend from it too.
    is_shared: bool,
    charges_reverts: bool,
    /// Whether a further run today could only repeat the one that today's spending has paid for.
    would_repeat: bool,
    /// Its daily limits.
    limits: Vec<(Spending, U256)>,
    spent_today: Vec<(Spending, U256)>,
}

impl Session {
    async fn read(inputs: Inputs<'_>, wanted: &Target, is_published: bool) -> anyhow::Result<Self> {
        let Inputs { network, manifest, choices, found, .. } = inputs;
        let id = SessionId { account: wanted.account, session_key: wanted.session_key };
        let spent_today = numbering::spending(network, id, &found.limits).await?;
        let charges_reverts = found.charges_reverts;
        let has_policy = found.session.as_ref().is_some_and(|session| session.policyHash == wanted.policy_hash);
        let is_edit = !found.earlier.is_empty();
        Ok(Self {
            is_unchanged: is_published && has_policy,
            is_shared: choices.keep_earlier && found.earlier.len() > usize::from(is_published),
            charges_reverts,
            would_repeat: is_edit && !choices.pays_again && !charges_reverts && daily_runs::most(manifest) == Some(1),
            limits: daily_limits(&found.limits),
            spent_today,
        })
    }

    fn derive(&self, manifest: &Manifest, raise: impl Fn(Spending, U256) -> U256) -> Result<Manifest, ManifestError> {
        let mut manifest = manifest.clone();
        if !self.is_shared {
            daily::derive(&mut manifest, self.charges_reverts, raise)?;
        }
        Ok(manifest)
    }

    /// Adds what earlier versions have spent today, which counts against the limit and must not stop this one's runs.
    fn with_room(&self, spending: Spending, limit: U256) -> U256 {
        let raised = limit.saturating_add(amounts_of(&self.spent_today, spending).max().unwrap_or_default());
        if self.is_unchanged {
            // The room that an edit has added stays until the next publication, which removes it on a later day.
            let current = amounts_of(&self.limits, spending).filter(|current| *current >= limit).min();
            current.map_or(limit, |current| current.min(raised))
        } else if self.would_repeat && spending != Spending::Fees {
            limit
        } else {
            raised
        }
    }
}

/// Whether the manifest's limits are those that a session has.
fn gives_limits(manifest: &Manifest, current: &Limits) -> bool {
    let Ok(enforced) = Enforced::decide(manifest, current) else { return false };
    enforced.with_steps(manifest).limits().map_or_default(with_budgets) == with_budgets(current)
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
    with_budgets(limits).into_iter().filter_map(daily).filter(|(_, most)| !most.is_zero()).collect()
}

fn amounts_of(all: &[(Spending, U256)], spending: Spending) -> impl Iterator<Item = U256> {
    all.iter().filter(move |(own, _)| *own == spending).map(|(_, amount)| *amount)
}
