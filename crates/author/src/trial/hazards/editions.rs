//! Finds work that the rules before the seventh edition drop: a list's items while a contract is paused, and what a call
//! does with the gas that is left.

use ditto_evaluator::{Code, Diagnostic, Evaluation, Join, Refusal};
use ditto_protocol::network::Edition;
use ditto_workflow::policy::{Breach, Policy};
use ditto_workflow::registry::Workflow;
use ditto_workflow::with_margin;

use crate::chain::block::Rules;
use crate::model::manifest::{Manifest, OnFailure};
use crate::model::units::grouped;
use crate::system::PROGRAM;

/// The value that marks the warnings of [`CallGas`].
const DEPENDS_ON_GAS: &str = "depends_on_gas";

/// As [`skipping_list`], for a manifest and its code.
pub(crate) fn skipping_manifest(manifest: &Manifest, code: &str, edition: Edition) -> Option<Diagnostic> {
    let has_events = manifest.triggers.iter().any(|trigger| trigger.event.is_some());
    if manifest.on_failure == OnFailure::Skip && has_events { skipping_list(code, edition) } else { None }
}

/// Warns about the code of a workflow that has events and skips failures, if it may return a list.
#[must_use]
pub(crate) fn skipping_list(code: &str, edition: Edition) -> Option<Diagnostic> {
    if edition.rules().waiting_lists || !code.contains("items") {
        return None;
    }
    let message = "until the network follows the seventh edition, a paused contract can make this list skip the items of \
                   all events that arrive meanwhile";
    let remedy =
        "Without `on_failure = \"skip\"` they wait. Otherwise pause the workflow before the contract is paused";
    Some(Code::NeedsEdition.warning(message).remedy(Join::Sentence, remedy))
}

/// What decides how much gas a workflow's calls get.
pub(crate) struct CallGas {
    /// The most that they may get.
    limit: u64,
    published: Edition,
    network: Edition,
    /// `spare_call_gas` cannot be combined with it.
    overlap: bool,
}

impl CallGas {
    pub(crate) fn new(workflow: &Workflow, policy: &Policy, rules: &Rules) -> Self {
        let allowed = u64::try_from(policy.maxCallGas).unwrap_or(u64::MAX);
        Self {
            limit: rules.storage.most_call_gas(allowed.min(rules.batch_gas)),
            published: rules.edition_at(workflow.published_at),
            network: rules.edition,
            overlap: workflow.options.as_ref().is_ok_and(|options| options.overlap),
        }
    }

    /// Whether calls get the whole limit if their work depends on the gas that is left.
    pub(crate) fn may_use_all(&self) -> bool {
        self.published.rules().full_call_gas
    }

    /// Warns if the calls do less, or are refused, because they do not get the whole limit.
    pub(crate) fn warning(&self, evaluation: &Evaluation) -> Option<Diagnostic> {
        if self.may_use_all() {
            return None;
        }
        match evaluation {
            Evaluation::Operation(built) if built.depends_on_gas => {
                Some(self.starved("do less, or nothing,", built.task.op.call_gas))
            }
            Evaluation::Refused(refusal) => self.refused(refusal),
            _ => None,
        }
    }

    fn refused(&self, refusal: &Refusal) -> Option<Diagnostic> {
        match *refusal.cause() {
            // A revert on the chain has no gas.
            Refusal::Reverts { gas, .. } if (1..self.limit).contains(&gas) => Some(self.starved("revert", gas)),
            Refusal::Policy(Breach::Gas { .. }) => Some(self.with_remedy(
                "its calls leave no room for the margin on their gas, as a loop over a backlog does".to_owned(),
                "Let a call do less, or raise `policy.max_call_gas` until all of its work fits",
            )),
            _ => None,
        }
    }

    fn starved(&self, effect: &str, gas: u64) -> Diagnostic {
        let message = format!(
            "its calls depend on the gas that is left: they {effect} with the {} gas that operators give them",
            grouped(gas)
        );
        let spare = self.limit.saturating_sub(with_margin(0));
        let remedy = if !self.network.rules().urgency {
            "From the sixth edition on, `spare_call_gas` gives them more".to_owned()
        } else if self.overlap {
            format!("Remove `overlap`, and set `spare_call_gas = {spare}`")
        } else {
            format!("Set `spare_call_gas = {spare}`")
        };
        self.with_remedy(message, &remedy)
    }

    fn with_remedy(&self, message: String, remedy: &str) -> Diagnostic {
        let when =
            if self.network.rules().full_call_gas { "" } else { " once the network follows the seventh edition" };
        let renewal = format!("Or run `{PROGRAM} publish --renew`{when}: they then get all of `policy.max_call_gas`");
        Code::NeedsEdition
            .warning(message)
            .with(DEPENDS_ON_GAS, true)
            .command(Join::Sentence, format!("{remedy}. {renewal}"))
            .without_commands(Join::Sentence, remedy)
    }
}

/// Whether a diagnostic says that calls get less gas than their work needs.
#[must_use]
pub(crate) fn is_about_call_gas(found: &Diagnostic) -> bool {
    found.values.contains_key(DEPENDS_ON_GAS)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use alloy::primitives::Bytes;

    use super::*;
    use crate::fixtures::{GOOD, load};

    fn warning(published: Edition, network: Edition, refusal: Refusal) -> Option<String> {
        let call_gas = CallGas { limit: 500_000, published, network, overlap: false };
        call_gas.warning(&Evaluation::Refused(refusal)).map(|warning| warning.to_string())
    }

    fn reverts(gas: u64) -> Refusal {
        Refusal::Reverts { data: Bytes::new(), gas }
    }

    #[test]
    fn a_revert_below_the_limit_names_both_remedies() {
        let text = warning(Edition::Six, Edition::Six, reverts(45_000)).unwrap();
        assert!(text.contains("`spare_call_gas = 490000`") && text.contains("--renew` once the network"), "{text}");
        assert!(warning(Edition::Six, Edition::Seven, reverts(45_000)).unwrap().contains("--renew`: they"));
        assert_eq!(warning(Edition::Seven, Edition::Seven, reverts(45_000)), None);
        assert_eq!(warning(Edition::Six, Edition::Six, reverts(500_000)), None);
        assert_eq!(warning(Edition::Six, Edition::Six, reverts(0)), None);
    }

    #[test]
    fn spare_gas_is_not_advised_for_calls_without_a_margin() {
        let refusal = Refusal::Policy(Breach::Gas { gas: 600_000, cap: 500_000 });
        let text = warning(Edition::Six, Edition::Seven, refusal).unwrap();
        assert!(text.contains("--renew") && !text.contains("spare_call_gas"), "{text}");
    }

    #[test]
    fn only_a_skipping_list_of_events_is_at_risk_from_a_paused_contract() {
        let event =
            format!("event = {{ signature = 'Paid()', contractAddress = '0x{}', chainId = 1 }}", "1".repeat(40));
        let scheduled = load(&format!("on_failure = 'skip'\n{GOOD}")).unwrap();
        let skipping = Manifest { triggers: vec![toml::from_str(&event).unwrap()], ..scheduled.clone() };
        let waiting = Manifest { on_failure: OnFailure::Wait, ..skipping.clone() };
        let warns = |manifest, code, edition| skipping_manifest(manifest, code, edition).is_some();
        assert!(warns(&skipping, "return { items }", Edition::Six));
        assert!(!warns(&skipping, "return { items }", Edition::Seven));
        assert!(!warns(&skipping, "return calls", Edition::Six));
        assert!(!warns(&waiting, "return { items }", Edition::Six));
        assert!(!warns(&scheduled, "return { items }", Edition::Six));
    }
}
