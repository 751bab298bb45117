//! Puts the evaluator's refusal into words.

use ditto_evaluator::{Code, Refusal};

use super::list::WholeList;
use super::rehearse::Rehearsed;
use super::run_limit::run_name;
use crate::chain::run_report::Trial;
use crate::dry_run::evaluation::Evaluated;
use crate::dry_run::evaluation::forecast::Forecast;
use crate::dry_run::policy_check;
use crate::model::decoder::Decoder;
use crate::model::units::item_key;

/// Explains a refusal of calls that the policy allows. It takes the finding about the whole list that has the same cause.
pub(super) fn explain(
    evaluated: &Evaluated,
    refusal: &Refusal,
    rehearsed: &Rehearsed,
    whole: &mut WholeList,
    calls: usize,
    decoder: &Decoder,
) -> (Trial, Code) {
    let subject = &evaluated.subject;
    let wait = || describe_wait(refusal, subject.owed.has_begun(), subject.workflow.skips_failures(), decoder);
    let mut explanation = match refusal.code() {
        // A rehearsal of atomic calls has more details.
        _ if !evaluated.is_divisible && rehearsed.trial.works == Some(false) => rehearsed.trial.explanation.clone(),
        Code::LacksFunds if let Some(lack) = whole.lack.take() => format!("{}. The open items need {lack}", wait()),
        Code::RunLimit if let Some(stop) = whole.stop.take() => stop.to_string(),
        _ => wait(),
    };
    explanation.extend(size_advice(&evaluated.forecast, calls).map(|advice| format!(". {advice}")));
    // A revert says less than the rehearsal's cause, such as missing funds.
    let code = if refusal.code() == Code::Reverts { rehearsed.code } else { refusal.code() };
    (Trial { works: Some(false), explanation, ..rehearsed.trial.clone() }, code)
}

/// The remedy for atomic calls that are too many for one operation.
pub(super) fn size_advice(forecast: &Forecast, calls: usize) -> Option<String> {
    Some(format!(
        "One operation takes the first {} of these {calls} calls. Calls that are returned together are atomic: return them \
         as `items` to spread them over several operations",
        forecast.fitting?
    ))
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
    use alloy::primitives::Address;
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
