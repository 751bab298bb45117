//! Checks what applies to all of a list's operations together: the policy's amounts, the funds, and failing items.

use alloy::primitives::I256;
use ditto_evaluator::{Code, Diagnostic, Item, Join, List};
use ditto_host::counted;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Breach;

use super::CheckedCalls;
use super::run_limit::{Cause, RunLimits, run_name};
use crate::chain::items;
use crate::dry_run::evaluation::{Case, Evaluated, plain_calls};
use crate::dry_run::payer::{self, Payer};
use crate::model::decoder::Decoder;
use crate::model::publication;
use crate::model::sentence::Payments;

/// Most skipped items that a report names.
const MAX_NAMED: usize = 5;

#[derive(Default)]
pub(super) struct WholeList {
    /// The calls that execute until the run ends or stops. `None` unless each item that it does not skip is known to be allowed.
    pub executed: Option<Vec<Call>>,
    /// The limit at which the run stops.
    pub stop: Option<Diagnostic>,
    /// What the account lacks for its open items.
    pub lack: Option<String>,
    pub is_incomplete: bool,
    has_begun: bool,
    others: Vec<Diagnostic>,
}

impl WholeList {
    pub(super) async fn read(case: &Case<'_>, list: &List, evaluated: Option<&Evaluated>) -> Self {
        let has_begun = evaluated.is_some_and(|evaluated| evaluated.subject.owed.has_begun());
        let mut whole = Self { has_begun, ..Self::default() };
        if let Some(evaluated) = evaluated {
            whole.check_limits(case, list, evaluated).await;
        }
        if case.manifest.payments.is_none() {
            let message = "the keys of its items become public, and so do the calls of skipped ones";
            whole.others.push(Code::ListIsPublic.warning(message));
        }
        if list.further > 0 {
            let message =
                format!("the list has {}, which this dry run did not check", counted(list.further, "further item"));
            whole.others.push(Code::NotTried.warning(message).with("items", list.further));
        }
        if evaluated.and_then(Evaluated::refusal).is_some_and(|refusal| refusal.code() != Code::LacksFunds) {
            return whole;
        }
        // Skipped items need no funds.
        let all = plain_calls(&list.calls());
        let funded = whole.executed.as_ref().filter(|_| whole.stop.is_none()).unwrap_or(&all);
        let account = case.manifest.account.unwrap_or_default();
        match Payer::without_gas(case.rpc, case.block.hash, account).lacks_tokens(funded).await {
            Ok(lack) => whole.lack = lack,
            Err(error) => {
                let message = format!("it is unknown whether the account's funds cover the whole list: {error}");
                whole.others.push(Code::NotTried.warning(message).with("funds", true));
                whole.is_incomplete = true;
            }
        }
        whole
    }

    async fn check_limits(&mut self, case: &Case<'_>, list: &List, evaluated: &Evaluated) {
        let Case { manifest, policy, rpc, block, .. } = *case;
        let subject = &evaluated.subject;
        let limits = RunLimits { policy, limits: &subject.limits };
        let privileged = publication::privileged(manifest);
        let store = manifest.store();
        let refuse = |item: &Item| {
            // The limits name the cause if the item sends too much ether in all.
            let is_allowed = matches!(policy.check(&item.calls, &privileged), Ok(()) | Err(Breach::Total { .. }))
                && store.is_none_or(|store| store.check(&item.calls).is_ok());
            if is_allowed { limits.refuse(item) } else { Some(Cause::NotAllowed) }
        };
        let may_skip = subject.workflow.skips_failures() && evaluated.operation().is_some();
        let mut items = Vec::new();
        let mut skipped = Vec::new();
        let mut has_forbidden = false;
        for item in list.items.iter().filter(|item| !evaluated.skips_item(&item.key)) {
            match refuse(item) {
                Some(cause) if may_skip => skipped.push((item.key.to_string(), cause)),
                cause => {
                    has_forbidden |= matches!(cause, Some(Cause::NotAllowed));
                    items.push(item);
                }
            }
        }
        self.others.extend(later_skips(&skipped));
        let spent = subject.owed.progress.as_ref().map_or_default(|progress| progress.spent.clone());
        let executed = match limits.stop(spent, items.iter().copied()) {
            None => items.iter().flat_map(|item| item.calls.clone()).collect(),
            Some(stop) => {
                let units = payer::units(rpc, block.hash, &Payments::from_calls(&stop.calls).unwrap_or_default()).await;
                let open = list.items.iter().filter(|item| !item.key.is_opening()).count() + list.further;
                self.stop = Some(stop.warning(open, self.has_begun, manifest.payments.is_some(), &units));
                stop.calls
            }
        };
        self.executed = (!has_forbidden).then_some(executed);
    }

    pub(super) fn into_findings(self) -> impl Iterator<Item = Diagnostic> {
        let lack = self.lack.map(|lack| {
            let message =
                format!("{} would stop and wait for funds: the whole list needs {lack}", run_name(self.has_begun));
            Code::LacksFunds.warning(message).with("needs", lack)
        });
        self.stop.into_iter().chain(self.others).chain(lack)
    }
}

/// Extends the effects of a list's first operation to all the calls that execute.
pub(super) fn extend_effects(checked: &mut CheckedCalls, executed: &[Call], evaluated: Option<&Evaluated>) {
    let sums = Payments::from_calls(executed).map_or_default(|payments| payments.sums);
    checked.changes.retain_mut(|change| {
        let sum = sums.get(&change.token).and_then(|sum| I256::try_from(*sum).ok());
        change.change = sum.map_or(change.change, |sum| -sum);
        sum.is_some()
    });
    if evaluated.and_then(Evaluated::refusal).is_some() {
        // One item's cost says nothing about the run's.
        checked.cost = None;
    }
}

/// Names the first items that later operations would skip because of the policy, and counts the others.
fn later_skips(skipped: &[(String, Cause)]) -> Vec<Diagnostic> {
    let named = |(key, cause): &(String, Cause)| {
        let message = format!("a later operation would skip {key:?}: {}", cause.in_words());
        Code::ItemsSkipped.warning(message).with("key", key.clone())
    };
    let mut warnings = Vec::from_iter(skipped.iter().take(MAX_NAMED).map(named));
    if skipped.len() > MAX_NAMED {
        let message = format!("later operations would skip {} more because of the policy", skipped.len() - MAX_NAMED);
        warnings.push(Code::ItemsSkipped.warning(message));
    }
    warnings
}

/// Names the items that the run would skip, or at which it would wait, because they fail.
pub(super) fn failures(evaluated: &Evaluated, decoder: &Decoder) -> Vec<Diagnostic> {
    let failing = &evaluated.forecast.failing;
    let mut warnings = Vec::new();
    if evaluated.subject.workflow.skips_failures() {
        for failing in failing.iter().take(MAX_NAMED) {
            let message = format!("a later operation would skip {}", failing.in_words(decoder));
            warnings.push(Code::ItemsSkipped.warning(message).with("key", failing.key.clone()));
        }
    } else if let Some(first) = failing.first() {
        let run = run_name(evaluated.subject.owed.has_begun());
        let stops = Code::Reverts.warning(format!("{run} would stop and wait at {}", first.in_words(decoder)));
        let remedy = "`on_failure = \"skip\"` lets the others continue";
        warnings.push(stops.with("key", first.key.clone()).remedy(Join::Semicolon, remedy));
    }
    let skipped = evaluated.skipped();
    for skipped in skipped.iter().take(MAX_NAMED) {
        let key = skipped.key.to_string();
        let message = format!("it would skip {key:?}: {}", items::reason(skipped, decoder));
        warnings.push(Code::ItemsSkipped.warning(message).with("key", key));
    }
    if skipped.len() > MAX_NAMED {
        let message = format!("its first operation would skip {} more", skipped.len() - MAX_NAMED);
        warnings.push(Code::ItemsSkipped.warning(message));
    }
    warnings
}
