//! Adds the evaluator's answer to a dry run's report.

use alloy::primitives::{Address, I256, U256};
use ditto_evaluator::internal::{Built, Evaluation, List, Refusal};
use ditto_sandbox_api::Call;
use ditto_workflow::policy::Policy;

use super::estimate::Estimate;
use super::{Evaluated, plain_calls};
use crate::chain::{cost, items};
use crate::model::decoder::Decoder;
use crate::model::manifest::Manifest;
use crate::model::sentence::Payments;
use crate::model::units::counted;
use crate::trial::judgement::{self, Judgement, RunContext};
use crate::trial::verdict;

/// Most skipped items that a report names.
const NAMED: usize = 5;

/// Judges the calls that a script returned.
pub(crate) async fn judge(
    manifest: &Manifest,
    returned: &[Call],
    evaluated: Option<&Evaluated>,
    policy: &Policy,
    known: &mut Decoder,
    context: &RunContext<'_>,
) -> Judgement {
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
    let mut judged = match tried {
        [] => Judgement::without_calls(),
        tried => judgement::of(manifest, tried, policy, known, context).await,
    };
    if let Some(list) = &list {
        let tries_all = tried.len() == list.items.iter().map(|item| item.calls.len()).sum::<usize>();
        add_whole_list(&mut judged, manifest, (list, tries_all), policy, known, context).await;
    }
    let Some(evaluated) = evaluated else { return judged };
    match &evaluated.evaluation {
        Evaluation::Operation(built) => add_operation(&mut judged, evaluated, built, known, context),
        Evaluation::Refused(refusal) => add_refusal(&mut judged, evaluated, refusal, returned.len(), known),
        Evaluation::Nothing | Evaluation::Trouble(_) => {}
    }
    judged
}

/// Checks what applies to all of a list's operations together: the policy's amounts, and the funds.
async fn add_whole_list(
    judged: &mut Judgement,
    manifest: &Manifest,
    (list, tries_all): (&List, bool),
    policy: &Policy,
    known: &Decoder,
    context: &RunContext<'_>,
) {
    let calls = plain_calls(&list.calls());
    let whole = verdict::policy(manifest, policy, &calls, known);
    if !whole.allowed {
        judged.policy = whole;
        verdict::caps(&mut judged.policy, policy, None, cost::least_fee(context.block));
    }
    if !tries_all {
        // The dry run has the changes of the first operation only.
        let sums = Payments::of(&calls).map(|payments| payments.sums).unwrap_or_default();
        judged.changes.retain_mut(|change| {
            let sum = sums.get(&change.token).and_then(|sum| I256::try_from(*sum).ok());
            change.change = sum.map_or(change.change, |sum| -sum);
            sum.is_some()
        });
    }
    if manifest.payments.is_none() {
        judged.warnings.push("the keys of its items become public, and so do the calls of skipped ones".to_owned());
    }
    if list.further > 0 {
        let further = counted(list.further, "further item");
        judged.warnings.push(format!("the list has {further}, which this dry run did not check"));
    }
    if judged.trial.works != Some(false)
        && let Some(lack) = judgement::shortfall(context, manifest.account.unwrap_or(Address::ZERO), &calls).await
    {
        judged.warnings.push(format!("the run would stop and wait for funds: the whole list needs {lack}"));
    }
}

fn add_operation(
    judged: &mut Judgement,
    evaluated: &Evaluated,
    built: &Built,
    known: &Decoder,
    context: &RunContext<'_>,
) {
    if !evaluated.is_validated && judged.trial.works == Some(true) {
        judged.trial.explanation += "; the account's validation of the operation could not be tried";
    }
    let Some(part) = &built.trailer.part else { return };
    let handled = part.keys().count() as u64;
    if let Some(Estimate { operations, gas }) = evaluated.estimate {
        let open = part.open_before();
        judged.trial.explanation +=
            &format!(". These are {handled} of {open} items, so the run needs about {operations} operations");
        if let Some(cost) = &mut judged.cost {
            let surcharges = cost::surcharge(context.block) * U256::from(operations);
            let whole = U256::from(gas) * U256::from(cost::least_fee(context.block)) + surcharges;
            cost.runs = cost.runs.saturating_mul(cost.run_wei).checked_div(whole).unwrap_or(cost.runs);
            cost.run_wei = whole;
            cost.most_wei = cost.most_wei.saturating_mul(U256::from(operations));
        }
    } else if part.end != built.trailer.cursor || built.task.terms.share.leaves_events() {
        judged.trial.explanation += ". The other events follow in further operations";
    }
    if let Some(first) = evaluated.later.first().filter(|_| !evaluated.skips_failures) {
        let remedy = "`on_failure = \"skip\"` lets the others continue";
        judged.warnings.push(format!("the run would stop and wait at {}; {remedy}", first.in_words(known)));
    }
    for failing in evaluated.later.iter().filter(|_| evaluated.skips_failures).take(NAMED) {
        judged.warnings.push(format!("a later operation would skip {}", failing.in_words(known)));
    }
    for skipped in part.skipped.iter().take(NAMED) {
        judged.warnings.push(format!("it would skip {:?}: {}", skipped.key.to_string(), items::reason(skipped, known)));
    }
    if part.skipped.len() > NAMED {
        judged.warnings.push(format!("its first operation would skip {} more", part.skipped.len() - NAMED));
    }
}

fn add_refusal(judged: &mut Judgement, evaluated: &Evaluated, refusal: &Refusal, calls: usize, known: &Decoder) {
    let advice = evaluated.fitting.map(|fitting| {
        format!(
            "One operation takes the first {fitting} of these {calls} calls. Calls that are returned together are atomic: \
             return them as `items` to spread them over several operations"
        )
    });
    if let Some(breach) = &mut judged.policy.breach {
        if evaluated.never_fits {
            breach.push_str("\nThey do not fit with a higher `max_call_gas` either");
            judged.policy.fix = None;
        }
        breach.extend(advice.map(|advice| format!("\n{advice}")));
        return;
    }
    // The dry run of atomic calls has more details about a revert.
    if evaluated.is_divisible || judged.trial.works != Some(false) {
        judged.trial.works = Some(false);
        judged.trial.explanation = in_words(refusal, known);
    }
    judged.trial.explanation.extend(advice.map(|advice| format!(". {advice}")));
}

fn in_words(refusal: &Refusal, known: &Decoder) -> String {
    match refusal {
        Refusal::Reverts { data, .. } if !data.is_empty() => format!("a call reverts: {}", known.revert(data)),
        Refusal::Validation { .. } => format!("the account's validation refuses the operation: {refusal}"),
        Refusal::Policy(breach) => verdict::in_words(breach, known),
        Refusal::At { key, cause } if !key.is_opening() => {
            let is_own = matches!(**cause, Refusal::Reverts { .. } | Refusal::ReturnsFalse { .. });
            let remedy = if is_own {
                ". With `on_failure = \"skip\"`, it passes a failure that the others do not share"
            } else {
                ""
            };
            format!("the run waits at {:?}: {}{remedy}", key.to_string(), in_words(cause, known))
        }
        other => other.to_string(),
    }
}
