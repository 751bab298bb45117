//! Adds the evaluator's answer to a dry run's report.

use alloy::primitives::{Address, I256, U256};
use ditto_evaluator::{Built, Code, Diagnostic, Evaluation, Item, Join, List, Refusal, Severity};
use ditto_protocol::userop::UserOperation;
use ditto_sandbox_api::Call;
use ditto_workflow::policy::{Breach, Policy};

use super::estimate::{EMPTY_DEPOSIT_GAS, Estimate, charged_gas};
use super::run_limit::{Cause, RunLimits};
use super::{Evaluated, plain_calls, run_name};
use crate::chain::{cost, items};
use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::manifest::Manifest;
use crate::model::publication;
use crate::model::sentence::Payments;
use crate::model::units::{counted, grouped, item_key};
use crate::trial::call_check::{self, CheckedCalls, RunContext};
use crate::trial::hazards::size;
use crate::trial::policy_check;

/// Most skipped items that a report names.
const MAX_NAMED: usize = 5;

/// Checks the calls that a script returned.
pub(crate) async fn check_calls(
    manifest: &Manifest,
    returned: &[Call],
    evaluated: Option<&Evaluated>,
    policy: &Policy,
    decoder: &mut Decoder,
    context: &RunContext<'_>,
) -> CheckedCalls {
    let list = List::read(returned);
    let evaluation = evaluated.map(|evaluated| &evaluated.evaluation);
    let tried = match (&list, evaluation) {
        (None, _) => returned,
        (Some(_), Some(Evaluation::Operation(built))) => &built.calls,
        (Some(list), refused) => {
            let is_refused =
                |key| matches!(refused, Some(Evaluation::Refused(Refusal::At { key: at, .. })) if at == key);
            let item = list.items.iter().find(|item| is_refused(&item.key)).or(list.items.first());
            item.map_or(&[][..], |item| &item.calls)
        }
    };
    let accepted = evaluated.and_then(Evaluated::operation).filter(|built| built.calls == tried);
    // The measurement includes the cost of calling the account, which does not count against the limit.
    let measured = accepted.map(|built| built.call_gas_used.min(built.task.op.call_gas));
    let mut checked = match tried {
        [] => CheckedCalls::without_calls(),
        tried => call_check::check(manifest, tried, measured, policy, decoder, context).await,
    };
    if let Some(list) = &list {
        let tries_all = tried.len() == list.items.iter().map(|item| item.calls.len()).sum::<usize>();
        add_whole_list(&mut checked, &ListCheck { manifest, list, tries_all, evaluated, policy, context }, decoder)
            .await;
        if !tries_all && matches!(evaluation, Some(Evaluation::Refused(_))) {
            // One item's cost says nothing about the run's.
            checked.cost = None;
        }
    }
    let Some(evaluated) = evaluated else {
        if manifest.account.is_some() && manifest.contracts().is_some() && checked.trial.works == Some(true) {
            let message = "the endpoint could not try the whole operation, so its size and validation are unchecked";
            checked.warnings.push(Code::NotTried.warning(message));
        }
        return checked;
    };
    match &evaluated.evaluation {
        Evaluation::Operation(built) => add_operation(&mut checked, evaluated, built, decoder, context),
        Evaluation::Refused(refusal) => add_refusal(&mut checked, evaluated, refusal, returned.len(), decoder),
        Evaluation::Nothing | Evaluation::Trouble(_) => {}
    }
    checked
}

/// Inputs of the checks that cover a whole list.
struct ListCheck<'a> {
    manifest: &'a Manifest,
    list: &'a List,
    /// Whether the dry run has simulated all of its calls.
    tries_all: bool,
    evaluated: Option<&'a Evaluated>,
    policy: &'a Policy,
    context: &'a RunContext<'a>,
}

/// Checks what applies to all of a list's operations together: the policy's amounts, and the funds.
async fn add_whole_list(checked: &mut CheckedCalls, check: &ListCheck<'_>, decoder: &Decoder) {
    let ListCheck { manifest, list, tries_all, evaluated, policy, context } = *check;
    let calls = plain_calls(&list.calls());
    let executed = add_limits(checked, check).await;
    if executed.is_none() {
        let whole = policy_check::policy(manifest, policy, &calls, decoder);
        if !whole.allowed {
            checked.policy = whole;
            checked.refusal = Code::Policy;
            policy_check::caps(&mut checked.policy, policy, None, cost::least_fee(context.block));
        }
    }
    if !tries_all {
        // The dry run has the changes of the first operation only.
        let sums = Payments::from_calls(executed.as_ref().unwrap_or(&calls)).map_or_default(|payments| payments.sums);
        checked.changes.retain_mut(|change| {
            let sum = sums.get(&change.token).and_then(|sum| I256::try_from(*sum).ok());
            change.change = sum.map_or(change.change, |sum| -sum);
            sum.is_some()
        });
    }
    if manifest.payments.is_none() {
        let message = "the keys of its items become public, and so do the calls of skipped ones";
        checked.warnings.push(Code::ListIsPublic.warning(message));
    }
    if list.further > 0 {
        let further = counted(list.further, "further item");
        let message = format!("the list has {further}, which this dry run did not check");
        checked.warnings.push(Code::NotTried.warning(message).with("items", list.further));
    }
    // Skipped items need no funds.
    let stops = checked.warnings.iter().any(|warning| warning.code == Code::RunLimit);
    let funded = if stops { calls } else { executed.unwrap_or(calls) };
    let lacks_funds = evaluated.and_then(Evaluated::refusal).is_some_and(|refusal| refusal.code() == Code::LacksFunds);
    if checked.trial.works == Some(false) && !lacks_funds {
        return;
    }
    match call_check::shortfall(context, manifest.account.unwrap_or(Address::ZERO), &funded).await {
        Ok(None) => {}
        Ok(Some(lack)) => {
            let run = run_name(evaluated.is_some_and(|evaluated| evaluated.has_begun));
            let message = format!("{run} would stop and wait for funds: the whole list needs {lack}");
            checked.warnings.push(Code::LacksFunds.warning(message).with("needs", lack));
        }
        Err(error) => {
            let message = format!("it is unknown whether the account's funds cover the whole list: {error}");
            checked.warnings.push(Code::NotTried.warning(message).with("funds", true));
            checked.is_incomplete = true;
        }
    }
}

/// Warns if the run reaches a limit, and returns the calls that execute until then. `None` unless each item that it
/// does not skip is known to be allowed.
async fn add_limits(checked: &mut CheckedCalls, check: &ListCheck<'_>) -> Option<Vec<Call>> {
    let ListCheck { manifest, list, evaluated, policy, context, .. } = *check;
    let evaluated = evaluated?;
    let limits = RunLimits { policy, limits: &evaluated.limits };
    let privileged = publication::privileged(manifest);
    let store = manifest.store();
    let refuse = |item: &Item| {
        // The limits name the cause if the item sends too much ether in all.
        let is_allowed = matches!(policy.check(&item.calls, &privileged), Ok(()) | Err(Breach::Total { .. }))
            && store.is_none_or(|store| store.check(&item.calls).is_ok());
        if is_allowed { limits.refuse(item) } else { Some(Cause::NotAllowed) }
    };
    let may_skip = evaluated.skips_failures && evaluated.operation().is_some();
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
    checked.warnings.extend(later_skips(&skipped));
    let executed = match limits.stop(evaluated.spent.clone(), items.iter().copied()) {
        None => items.iter().flat_map(|item| item.calls.clone()).collect(),
        Some(stop) => {
            let units = call_check::read_units(context, &Payments::from_calls(&stop.calls).unwrap_or_default()).await;
            let open = list.items.iter().filter(|item| !item.key.is_opening()).count() + list.further;
            checked.warnings.push(stop.warning(open, evaluated.has_begun, manifest.payments.is_some(), &units));
            stop.calls
        }
    };
    (!has_forbidden).then_some(executed)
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

/// Warns if the payer has less than the run needs. Operators then make a divisible run's operations smaller.
fn lack_of_gas_funds(
    evaluated: &Evaluated,
    operation: &UserOperation,
    funds: U256,
    needed: U256,
) -> Option<Diagnostic> {
    if evaluated.is_divisible && funds < needed {
        let message = format!(
            "{} may pay only a part, and then wait for gas funds: its payer has {}, and it needs about {}",
            run_name(evaluated.has_begun),
            Amount(funds),
            Amount(needed).rounded()
        );
        return Some(Code::LacksFunds.warning(message).remedy(Join::Sentence, "Send it ether, or deposit for it"));
    }
    let paymaster = operation.paymaster.as_ref().map(|paymaster| paymaster.address);
    Some(cost::lacks_prefund(funds, needed, paymaster, cost::ENTRY_POINT)?.with_severity(Severity::Warning))
}

/// Prices the whole run, and compares that with the payer's funds. `excess` is the gas that only a dry run uses.
fn add_cost(checked: &mut CheckedCalls, evaluated: &Evaluated, built: &Built, excess: u64, context: &RunContext<'_>) {
    let Some(cost) = &mut checked.cost else { return };
    let operation = &built.task.op;
    let funds =
        cost.paymaster.map_or(cost.deposit_wei.saturating_add(cost.balance_wei), |paymaster| paymaster.deposit_wei);
    let mut needed = cost::lone_prefund(built);
    let fee = cost::effective_fee(built, context.block);
    if evaluated.is_validated {
        cost.run_wei = U256::from(charged_gas(built).saturating_sub(excess) + built.certificate.surcharge(1)) * fee;
    }
    if let Some(Estimate { operations, gas }) = evaluated.estimate
        && built.trailer.part.is_some()
    {
        let surcharges = built.certificate.surcharge(1).saturating_mul(operations);
        let gas = gas.saturating_sub(excess.saturating_mul(operations));
        let whole = U256::from(gas.saturating_add(surcharges)) * fee;
        // The last operation needs its prefund after the others have been paid for.
        needed = needed.saturating_add(whole.saturating_sub(cost.run_wei));
        cost.run_wei = whole;
        cost.most_wei = cost.most_wei.saturating_mul(U256::from(operations));
    }
    cost.runs = cost::runs(funds, cost.run_wei, needed);
    // Every view reports a payer that cannot afford even the smallest operation.
    let least = cost::least_prefund(built, context.block);
    if evaluated.is_validated && funds >= least {
        checked.warnings.extend(lack_of_gas_funds(evaluated, operation, funds, needed));
    }
}

fn add_operation(
    checked: &mut CheckedCalls,
    evaluated: &Evaluated,
    built: &Built,
    decoder: &Decoder,
    context: &RunContext<'_>,
) {
    if !evaluated.is_validated && checked.trial.works == Some(true) {
        checked.trial.explanation += "; the account's validation of the operation could not be tried";
    }
    if evaluated.gets_all_gas() {
        checked.trial.explanation += &format!(
            ". Their work depends on the gas that is left, so they get all {}, which counts against `max_fees_per_day`",
            grouped(built.task.op.call_gas)
        );
    }
    checked.warnings.extend(size::above_limit(context.rpc.chain(), &built.task.op.call_data));
    let lacks_deposit =
        checked.cost.as_ref().is_some_and(|cost| cost.paymaster.is_none() && cost.deposit_wei.is_zero());
    let excess = if lacks_deposit && evaluated.is_validated { EMPTY_DEPOSIT_GAS } else { 0 };
    add_cost(checked, evaluated, built, excess, context);
    let Some(part) = &built.trailer.part else { return };
    let handled = part.keys().count() as u64;
    if let Some(Estimate { operations, .. }) = evaluated.estimate {
        let open = part.open_before();
        checked.trial.explanation +=
            &format!(". These are {handled} of {open} items, so the list needs about {operations} operations");
        checked.trial.explanation += ". Later operations were tried on the present state. This does not check whether \
                                      earlier ones use up what they need, such as a contract's funds";
    } else if part.end != built.trailer.cursor || built.task.terms.share.leaves_events() {
        checked.trial.explanation += ". The other events follow in further operations";
    }
    if evaluated.skips_failures {
        for failing in evaluated.later.iter().take(MAX_NAMED) {
            let message = format!("a later operation would skip {}", failing.in_words(decoder));
            checked.warnings.push(Code::ItemsSkipped.warning(message).with("key", failing.key.clone()));
        }
    } else if let Some(first) = evaluated.later.first() {
        let run = run_name(evaluated.has_begun);
        let stops = Code::Reverts.warning(format!("{run} would stop and wait at {}", first.in_words(decoder)));
        let remedy = "`on_failure = \"skip\"` lets the others continue";
        checked.warnings.push(stops.with("key", first.key.clone()).remedy(Join::Semicolon, remedy));
    }
    for skipped in part.skipped.iter().take(MAX_NAMED) {
        let key = skipped.key.to_string();
        let message = format!("it would skip {key:?}: {}", items::reason(skipped, decoder));
        checked.warnings.push(Code::ItemsSkipped.warning(message).with("key", key));
    }
    if part.skipped.len() > MAX_NAMED {
        let message = format!("its first operation would skip {} more", part.skipped.len() - MAX_NAMED);
        checked.warnings.push(Code::ItemsSkipped.warning(message));
    }
}

fn add_refusal(checked: &mut CheckedCalls, evaluated: &Evaluated, refusal: &Refusal, calls: usize, decoder: &Decoder) {
    let advice = evaluated.fitting.map(|fitting| {
        format!(
            "One operation takes the first {fitting} of these {calls} calls. Calls that are returned together are atomic: \
             return them as `items` to spread them over several operations"
        )
    });
    // A revert says less than the dry run's cause, such as missing funds.
    if refusal.code() != Code::Reverts {
        checked.refusal = refusal.code();
    }
    if let Some(breach) = &mut checked.policy.breach {
        // The module refuses such calls in its validation, which says nothing about their size.
        if checked.breaks_limits {
            return;
        }
        if evaluated.never_fits {
            breach.push_str("\nThey do not fit with a higher `max_call_gas` either");
            checked.policy.fix = None;
        }
        breach.extend(advice.map(|advice| format!("\n{advice}")));
        return;
    }
    // The dry run of atomic calls has more details about a revert.
    if evaluated.is_divisible || checked.trial.works != Some(false) {
        checked.trial.works = Some(false);
        checked.trial.explanation = describe_wait(refusal, evaluated.has_begun, evaluated.skips_failures, decoder);
        // The warning about the whole list has the same cause, with amounts and a remedy.
        if let Some(index) = checked.warnings.iter().position(|warning| warning.code == refusal.code()) {
            let warning = checked.warnings.remove(index);
            checked.trial.explanation = match warning.values.get("needs").and_then(|needs| needs.as_str()) {
                Some(needs) => format!("{}. The open items need {needs}", checked.trial.explanation),
                None => warning.to_string(),
            };
        }
    }
    checked.trial.explanation.extend(advice.map(|advice| format!(". {advice}")));
}

/// As [`in_words`], with the item at which the run waits.
fn describe_wait(refusal: &Refusal, has_begun: bool, skips_failures: bool, decoder: &Decoder) -> String {
    let (key, cause) = match refusal {
        Refusal::At { key, cause } if !key.is_opening() => (key.to_string(), &**cause),
        other => return in_words(other, decoder),
    };
    let is_own = matches!(cause, Refusal::Reverts { .. } | Refusal::ReturnsFalse { .. });
    let remedy = match (is_own, skips_failures) {
        (false, _) => "",
        (true, true) => ". It is skipped only once another item works, at the same contract if others call that",
        (true, false) => {
            ". An item is skipped only with `on_failure = \"skip\"`, and only if the other items do not fail likewise"
        }
    };
    let waits = if has_begun { "waits" } else { "would wait" };
    format!("{} {waits} at {}: {}{remedy}", run_name(has_begun), item_key(&key), in_words(cause, decoder))
}

/// Describes a refusal, with its revert data decoded.
pub(crate) fn in_words(refusal: &Refusal, decoder: &Decoder) -> String {
    match refusal {
        Refusal::Reverts { data, .. } if !data.is_empty() => format!("a call reverts: {}", decoder.revert(data)),
        Refusal::Validation { .. } => format!("the account's validation refuses the operation: {refusal}"),
        Refusal::Policy(breach) => policy_check::in_words(breach, decoder),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use ditto_evaluator::Key;

    use super::*;

    fn words(has_begun: bool, skips_failures: bool) -> String {
        let cause = Box::new(Refusal::ReturnsFalse { token: Address::ZERO });
        describe_wait(&Refusal::At { key: Key::new("a"), cause }, has_begun, skips_failures, &Decoder::standard())
    }

    #[test]
    fn only_a_run_that_has_begun_waits() {
        assert!(words(true, false).starts_with("the run waits at \"a\""));
        assert!(words(false, false).starts_with("the next run would wait at \"a\""));
    }

    #[test]
    fn an_event_is_named_as_one() {
        let cause = Box::new(Refusal::ReturnsFalse { token: Address::ZERO });
        let words =
            describe_wait(&Refusal::At { key: Key::new("31337:38:0"), cause }, true, false, &Decoder::standard());
        assert!(
            words.starts_with("the run waits at the event \"31337:38:0\" (chain 31337, block 38, log 0): "),
            "{words}"
        );
    }

    #[test]
    fn skipping_is_advised_only_if_it_is_off() {
        assert!(words(true, false).contains("on_failure"));
        assert!(!words(true, true).contains("on_failure"));
    }
}
